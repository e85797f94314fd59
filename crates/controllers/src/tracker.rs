//! Issues in GitHub, GitLab and Gitea. People open them through any replica, and the controller
//! `issue-tracker` follows them.

mod controller;
mod deploys;
mod following;
mod linking;
pub mod opening;
pub mod text;
pub mod topic;

pub(crate) use controller::Follower;

use crate::{
    remediation::{Latest, access::general_credential},
    source_code::Grants,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    phrase,
    tracker::{IssueRepository, TrackerIssue, TrackerState},
};
use opsdeck_cluster::{executor::FixCluster, journal::Journal};
use opsdeck_diagnosis::{Cluster, REPOSITORY_ANNOTATION, ResourceRef};
use opsdeck_domain::{
    fixes::signature::Signer,
    postmortem::tracker::{Rule, Tracked},
};
use opsdeck_gitops::{
    Error,
    forge::{Issues, NewIssue, RemoteIssue},
    url::RepositoryUrl,
};
use opsdeck_outgoing::Client;
use opsdeck_resources::moment;
use opsdeck_store::fixes::FixStore;
use std::{sync::Arc, time::Duration};
use tokio::{sync::watch, time::timeout};

pub const NO_REPOSITORIES: &str =
    "No repositories are set up for issues. An admin can add them to the chart value gitops.issues.";
/// A page waits for this check.
const DESCRIBE_TIMEOUT: Duration = Duration::from_secs(10);
/// Shorter than the time after which another request may continue.
const OPEN_TIMEOUT: Duration = Duration::from_secs(90);

/// The access to the repositories of `--issue-repositories`.
#[derive(Debug)]
pub struct Tracker {
    pub rules: Vec<Rule>,
    /// Further repositories whose pull requests can be linked.
    pub source_code: Grants,
    /// The time for which a fault must stay away before its issue is closed.
    pub quiet_time: SignedDuration,
    pub latest: watch::Receiver<Latest>,
    /// Names of the Secrets with the tokens.
    pub secrets: Vec<String>,
    pub cluster: Arc<dyn FixCluster>,
    pub journal: Journal,
    /// Has the key that signs the records.
    pub fixes: Arc<FixStore>,
}

/// The object of an incident, with the repository that it or its namespace names.
#[derive(Clone, Debug)]
pub struct Target {
    pub workload: ResourceRef,
    pub repository: Option<String>,
}

/// Parses the JSON of `--issue-repositories`.
pub fn parse_rules(text: &str) -> Result<Vec<Rule>, String> {
    const EXAMPLE: &str = r#"Example: [{"namespaces": ["shop"], "url": "https://github.com/acme"}]"#;
    let rules: Vec<Rule> = serde_json::from_str(text).map_err(|error| format!("{error}. {EXAMPLE}"))?;
    for (rule, number) in rules.iter().zip(1_usize..) {
        let mut names = rule.namespaces.iter().chain(&rule.labels).chain(&rule.assignees);
        let problem = if RepositoryUrl::parse(&rule.url).is_none() {
            "url must be that of a repository, an owner or a server, without credentials"
        } else if rule.default && RepositoryUrl::parse(&rule.url).is_some_and(|url| url.segments.len() < 2) {
            "the url of a default must be that of one repository"
        } else if rule.namespaces.is_empty() {
            "namespaces is empty. Use * for all"
        } else if names.any(|name| name.trim().is_empty() || name.contains(',')) {
            "a namespace, label or assignee is empty, or has a comma"
        } else {
            continue;
        };
        return Err(format!("entry {number}: {problem}. {EXAMPLE}"));
    }
    Ok(rules)
}

// === impl Target ===

impl Target {
    /// The root of an incident counts only in the incident's namespace, because anybody can name
    /// any object in an Issue.
    pub fn new(cluster: Option<&Cluster>, namespace: &str, root: &opsdeck_resources::ResourceRef) -> Self {
        let of_namespace = ResourceRef::new("Namespace", "", namespace);
        let workload = if root.namespace == namespace {
            ResourceRef::new(&root.kind, namespace, &root.name)
        } else {
            of_namespace.clone()
        };
        let named_by = |object| annotation(cluster?, object, REPOSITORY_ANNOTATION);
        let repository = named_by(&workload).or_else(|| named_by(&of_namespace));
        Self { workload, repository }
    }
}

fn annotation(cluster: &Cluster, object: &ResourceRef, key: &str) -> Option<String> {
    let mut custom = cluster.dynamic_objects.iter().map(|it| (&it.kind, &it.metadata));
    let metadata = cluster.find_metadata(object).or_else(|| {
        let (_, metadata) = custom.find(|(kind, it)| {
            **kind == object.kind
                && it.namespace.as_ref() == Some(&object.namespace)
                && it.name.as_ref() == Some(&object.name)
        })?;
        Some(metadata)
    })?;
    metadata.annotations.as_ref()?.get(key).cloned()
}

// === impl Tracker ===

impl Tracker {
    pub async fn signer(&self) -> Result<Signer, Error> {
        self.fixes.load_key().await;
        let signer = self.fixes.control().map(|control| control.signer());
        signer.ok_or_else(|| Error::Unavailable("The signing key has not been read. Try again.".into()))
    }

    /// Returns the address of the target's repository, and the rule that allows it.
    pub fn repository_of(&self, target: &Target, namespace: &str) -> Result<(String, &Rule), Error> {
        let named = target.repository.as_deref();
        let Some(named) = named.or_else(|| self.default_repository(namespace)) else {
            return Err(Error::Refused(phrase!(
                "The workload names no repository. Give it or its namespace the annotation {REPOSITORY_ANNOTATION}."
            )));
        };
        self.allowed(named, namespace)
    }

    /// Returns the repository for the workloads of a namespace that name none.
    pub fn default_repository(&self, namespace: &str) -> Option<&str> {
        let mut rules = self.rules.iter();
        Some(&rules.find(|rule| rule.default && rule.applies_to(namespace))?.url)
    }

    /// Checks the access to the issues of a repository.
    pub async fn check(&self, url: &str) -> Result<(), Error> {
        let connected = timeout(DESCRIBE_TIMEOUT, self.connect(url)).await;
        connected.map_err(|_| too_slow())?.map(drop)
    }

    /// The most specific URL wins. The message leaves out `remote`, which can contain a password.
    fn allowed(&self, remote: &str, namespace: &str) -> Result<(String, &Rule), Error> {
        let rules = self.rules.iter().rev().filter(|rule| rule.applies_to(namespace));
        let covering = rules.filter_map(|rule| {
            let allowed = RepositoryUrl::parse(&rule.url)?;
            Some((allowed.segments.len(), allowed.resolve(remote.trim())?, rule))
        });
        let (_, url, rule) = covering.max_by_key(|(length, ..)| *length).ok_or_else(|| {
            Error::Refused(phrase!(
                "The namespace {namespace} may not use the repository in the annotation {REPOSITORY_ANNOTATION}. \
                 Check its URL, or ask an admin to add it to the chart value gitops.issues."
            ))
        })?;
        Ok((url.to_string(), rule))
    }

    /// Checks the access to the target's repository.
    pub async fn describe(&self, target: &Target, namespace: &str) -> Result<IssueRepository, Error> {
        let (url, rule) = self.repository_of(target, namespace)?;
        let issues = timeout(DESCRIBE_TIMEOUT, self.connect(&url))
            .await
            .map_err(|_| too_slow())??;
        Ok(IssueRepository {
            url,
            public: issues.is_public(),
            labels: rule.labels.clone(),
            assignees: rule.assignees.clone(),
        })
    }

    /// Opens the issue of a request, or finds that of an earlier one from after `since`. `url` is a
    /// result of [`Self::repository_of`].
    pub async fn open(
        &self,
        url: &str,
        new: NewIssue<'_>,
        request: &Tracked,
        namespace: &str,
        since: Timestamp,
    ) -> Result<TrackerIssue, Error> {
        let open = async {
            self.connect(url)
                .await?
                .open(new, &request.marker(namespace), since)
                .await
        };
        let remote = timeout(OPEN_TIMEOUT, open).await.map_err(|_| too_slow())??;
        // GitHub drops these without an error if the token lacks the right.
        let lacks = |set: &[String], name: &str| !set.iter().any(|it| it.eq_ignore_ascii_case(name));
        let labels = new.labels.iter().filter(|name| lacks(&remote.labels, name));
        // An app is requested by the name of its bot, and listed under another.
        let has_all = remote.assignees.len() >= new.assignees.len();
        let assignees = new
            .assignees
            .iter()
            .filter(|name| !has_all && lacks(&remote.assignees, name));
        let mut issue = TrackerIssue {
            repository: url.to_owned(),
            number: remote.number,
            url: remote.url.clone(),
            opened_at: moment::format(request.requested_at),
            quiet_seconds: Some(self.quiet_time.as_secs()),
            ignored: labels.chain(assignees).cloned().collect(),
            ..TrackerIssue::default()
        };
        set_state(&mut issue, Some(&remote));
        Ok(issue)
    }

    async fn connect(&self, url: &str) -> Result<Issues, Error> {
        let (credential, registration) = general_credential(&self.secrets, url, &*self.cluster).await?;
        let client = Client::from_environment().map_err(|error| Error::Refused(error.phrase()))?;
        Issues::connect(client, &registration, &credential.login(&registration.url)?).await
    }
}

fn set_state(issue: &mut TrackerIssue, remote: Option<&RemoteIssue>) {
    issue.closed_at = remote.and_then(|it| it.closed_at).map(moment::format);
    issue.state = remote.map_or(TrackerState::Deleted, |it| it.state);
}

fn too_slow() -> Error {
    Error::Unavailable("The Git server has not responded in time. Try again.".into())
}
