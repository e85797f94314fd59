//! The source code of workloads. Any replica reads it, and the controller `source-repositories`
//! reports whether that works.

mod controller;

pub(crate) use controller::SourceRepositories;
pub use opsdeck_gitops::code::grant::Grants;

use crate::{
    remediation::access::{connect, general_credential},
    tracker::Target,
};
use opsdeck_api::{phrase, stored_log::PodRelease};
use opsdeck_cluster::{blocking, executor::FixCluster};
use opsdeck_diagnosis::{COMMIT_ANNOTATION, Cluster, ResourceRef, workload_versions};
use opsdeck_domain::{fixes::Observed, storage::object::resource, views::workloads::revisions::possible_commit_in_tag};
use opsdeck_gitops::{
    Error,
    code::{Code, Release, grant::Grant},
    registration::Registration,
};
use opsdeck_resources::SourceRepository;
use opsdeck_store::catalog::Snapshot;
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};
use tokio::time::timeout;

/// Shorter than the timeout of a request to the API.
const READ_TIMEOUT: Duration = Duration::from_secs(20);

/// The access to the repositories of `--source-code`.
#[derive(Debug)]
pub struct SourceCode {
    pub grants: Grants,
    /// Names of the Secrets with the tokens.
    pub secrets: Vec<String>,
    pub cluster: Arc<dyn FixCluster>,
}

impl SourceCode {
    /// Returns the code of a workload. `snapshot` must include Opsdeck's namespace.
    pub fn grant(&self, workload: &ResourceRef, cluster: &Cluster, snapshot: &Snapshot) -> Result<Grant, Error> {
        let (kind, namespace, name) = workload.key();
        let named = Target::new(Some(cluster), namespace, &resource(kind, namespace, name)).repository;
        let repositories = snapshot.objects::<SourceRepository>();
        self.grants
            .of_workload(workload, named.as_deref(), repositories, snapshot.own_namespace())
    }

    pub async fn open(&self, grant: Grant) -> Result<Code, Error> {
        let (credential, general) = general_credential(&self.secrets, &grant.url.to_string(), &*self.cluster).await?;
        let registration = Registration {
            branch: grant.branch,
            paths: grant.paths,
            is_for_code: true,
            ..general
        };
        Code::open(connect(&credential, registration).await?).await
    }
}

/// Returns the revisions of a workload with their commits, newest first. There is at least one.
pub fn releases(observed: &Observed, workload: &ResourceRef) -> Vec<Release> {
    let versions = workload_versions(&observed.cluster, workload, observed.time);
    if !versions.is_empty() {
        return versions
            .iter()
            .map(|version| of_template(version.number, &version.template))
            .collect();
    }
    // A Job has a template, but no revisions.
    let job = observed.cluster.jobs.iter().find(|job| {
        let [namespace, name] =
            [&job.metadata.namespace, &job.metadata.name].map(|text| text.as_deref().unwrap_or_default());
        workload.key() == ("Job", namespace, name)
    });
    let template = job.and_then(|job| job.spec.as_ref()).map(|spec| &spec.template);
    vec![of_template(None, &json!(template))]
}

pub(crate) fn of_template(revision: Option<i64>, template: &Value) -> Release {
    let text = |value: &Value| value.as_str().map(str::to_owned);
    release(&PodRelease {
        revision,
        image: text(&template["spec"]["containers"][0]["image"]).unwrap_or_default(),
        commit: text(&template["metadata"]["annotations"][COMMIT_ANNOTATION]),
    })
}

pub fn release(pod: &PodRelease) -> Release {
    let commit = pod.commit.as_deref().or(possible_commit_in_tag(&pod.image));
    Release {
        number: pod.revision,
        commit: commit.map(str::to_owned),
        tag: pod.tag().map(str::to_owned),
    }
}

/// Limits the time of all requests of one read together.
pub async fn in_time<T>(read: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    within(READ_TIMEOUT, read).await
}

/// Cancels a read from a Git server after `limit`. The future must not write.
pub(crate) async fn within<T>(limit: Duration, read: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    // Parsing and searching the lists of files takes too long for a worker of the runtime.
    timeout(limit, blocking::drive(read)).await.map_err(|_| {
        let seconds = limit.as_secs();
        Error::Unavailable(phrase!(
            "The Git server needs more than {seconds} seconds. In a large repository, narrower paths help."
        ))
    })?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn endless_read_names_its_limit() {
        let result = within::<()>(Duration::from_secs(7), std::future::pending()).await;
        assert!(matches!(result, Err(Error::Unavailable(reason)) if reason.contains("more than 7 seconds")));
    }
}
