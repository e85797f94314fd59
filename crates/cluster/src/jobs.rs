//! The Jobs that Opsdeck runs in one namespace.

use crate::client::root_cause;
use k8s_openapi::api::{batch::v1::Job, core::v1::Pod};
use kube::{
    Api, Client,
    api::{ListParams, Patch, PatchParams, PostParams},
};
use opsdeck_macros::OpaqueDebug;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::timeout;

const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(OpaqueDebug)]
pub struct Jobs {
    jobs: Api<Job>,
    pods: Api<Pod>,
}

#[derive(Debug, thiserror::Error)]
pub enum JobError {
    /// A retry does not help.
    #[error("{0}")]
    Refused(String),
    /// A write can have happened.
    #[error("{0}")]
    Unavailable(String),
}

impl Jobs {
    pub fn new(client: Client, namespace: &str) -> Self {
        Self {
            jobs: Api::namespaced(client.clone(), namespace),
            pods: Api::namespaced(client, namespace),
        }
    }

    /// Returns the Jobs and the pods that have a label. The pods are read last, so that the pod of
    /// a failed Job has its exit code.
    pub async fn list(&self, label: &str) -> Result<(Vec<Job>, Vec<Pod>), JobError> {
        let selector = ListParams::default().labels(label);
        let jobs = in_time(self.jobs.list(&selector)).await?;
        Ok((jobs.items, in_time(self.pods.list(&selector)).await?.items))
    }

    /// Succeeds if a Job of this name exists already.
    pub async fn create(&self, manifest: Value) -> Result<(), JobError> {
        self.post(manifest, PostParams::default()).await
    }

    /// Sends a Job as a dry run. The API server checks the pod of a Job only when that is created.
    pub async fn try_create(&self, manifest: Value) -> Result<(), JobError> {
        let params = PostParams {
            dry_run: true,
            ..PostParams::default()
        };
        self.post(manifest, params).await
    }

    async fn post(&self, manifest: Value, params: PostParams) -> Result<(), JobError> {
        let job: Job = serde_json::from_value(manifest).map_err(|error| JobError::Refused(error.to_string()))?;
        let create = async {
            match self.jobs.create(&params, &job).await {
                Err(kube::Error::Api(status)) if status.reason == "AlreadyExists" => Ok(()),
                result => result.map(drop),
            }
        };
        in_time(create).await
    }

    /// Lets a Job fail, which ends its pod. A suspended Job would never be deleted.
    pub async fn end(&self, name: &str) -> Result<(), JobError> {
        let patch = Patch::Merge(json!({"spec": {"activeDeadlineSeconds": 1}}));
        in_time(self.jobs.patch(name, &PatchParams::default(), &patch))
            .await
            .map(drop)
    }
}

async fn in_time<T>(request: impl Future<Output = Result<T, kube::Error>>) -> Result<T, JobError> {
    match timeout(TIMEOUT, request).await {
        Ok(Ok(result)) => Ok(result),
        Ok(Err(kube::Error::Api(status))) if matches!(status.code, 400 | 403 | 404 | 422) => {
            Err(JobError::Refused(status.message.clone()))
        }
        Ok(Err(error)) => Err(JobError::Unavailable(root_cause(&error))),
        Err(elapsed) => Err(JobError::Unavailable(elapsed.to_string())),
    }
}
