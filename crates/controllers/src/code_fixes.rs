//! Runs the coding agents of teams. Any replica takes the requests of people and of pods. The leader
//! creates the Jobs, and opens the pull requests that people have approved.

mod controller;
pub mod doctor;
mod publishing;

pub(crate) use controller::CodeFixes;

use crate::{
    Name,
    remediation::access::{connect, general_credential},
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, code_fix::CodeFixState, phrase};
use opsdeck_cluster::{executor::FixCluster, jobs::Jobs};
use opsdeck_code_fixes::{
    job::Server,
    record::{self, StoredRun},
    run::{Run, Unexpected},
    settings::{Agent, Settings},
};
use opsdeck_domain::{
    access::audit::{AuditAction, Author},
    fixes::freeze_of,
    storage::{cipher::Cipher, object::conditional, stored},
};
use opsdeck_gitops::{Error, forge::Repository, registration::Registration};
use opsdeck_model::Endpoint;
use opsdeck_outgoing::Client;
use opsdeck_resources::{AIInsight, Address, Issue, Typed as _};
use opsdeck_store::{
    catalog::Snapshot,
    fixes::FixStore,
    source::WriteError,
    writer::{ConflictRetries, Writer},
};
use std::{net::SocketAddr, sync::Arc};
use tokio::net::lookup_host;

/// The access that the runs of `--code-fixes` need.
#[derive(Debug)]
pub struct Runner {
    pub settings: Settings,
    /// The port for the pods, which the Service has under the same number.
    pub port: u16,
    pub dashboard_port: u16,
    pub model: Endpoint,
    pub client: Client,
    /// Names of the Secrets with the tokens.
    pub secrets: Vec<String>,
    pub cluster: Arc<dyn FixCluster>,
    pub jobs: Jobs,
    /// Has the signing key and the freezes.
    pub fixes: Arc<FixStore>,
}

#[derive(Debug, thiserror::Error)]
pub enum ChangeError {
    #[error(transparent)]
    Unexpected(#[from] Unexpected),
    #[error(transparent)]
    Record(#[from] stored::WriteError),
    #[error(transparent)]
    Write(#[from] WriteError),
}

/// Returns None while the key cannot be read.
pub async fn cipher(fixes: &FixStore) -> Option<Cipher> {
    fixes.load_key().await;
    Some(fixes.control()?.signer().code_fix_cipher())
}

/// Returns the runs of an incident, newest first.
pub fn runs(issue: &Issue, snapshot: &Snapshot, cipher: &Cipher) -> Vec<StoredRun> {
    let read = |address: &Address| StoredRun::read(snapshot.object(address)?, cipher);
    let addresses = record::addresses(issue.namespace(), issue.name());
    addresses.iter().rev().filter_map(read).collect()
}

/// Returns the number and the place of the next run. Requests at the same time get the same one.
pub fn next_place(issue: &Issue, snapshot: &Snapshot) -> Option<(usize, Address)> {
    let is_free = |address: &Address| (snapshot.object::<AIInsight>(address)).is_none_or(|it| !record::is_taken(it));
    let addresses = record::addresses(issue.namespace(), issue.name());
    (1..).zip(addresses).find(|(_, address)| is_free(address))
}

/// Describes the freeze that holds back the runs of a namespace, as last read.
pub fn freeze(fixes: &FixStore, namespace: &str) -> Option<Phrase> {
    freeze_of(&fixes.control()?.freezes, namespace)
}

/// Stores a change that no person has made. After a conflict, `change` gets the newer run.
pub async fn change<T>(
    writer: &Writer,
    mut stored: StoredRun,
    cipher: &Cipher,
    now: Timestamp,
    change: impl Fn(&mut Run) -> Result<T, Unexpected>,
) -> Result<T, ChangeError> {
    let mut retries = ConflictRetries::start();
    loop {
        let mut run = stored.run.clone();
        let result = change(&mut run)?;
        if run == stored.run {
            return Ok(result);
        }
        let (object, write) = (stored.object.clone(), record::write(&stored.object, &run, cipher)?);
        let written = match audit_action(stored.run.state.name(), run.state.name()) {
            Some(action) => {
                let by = Author::Controller(Name::CodeFixes.as_str());
                writer.apply(object, by, action, write, now).await
            }
            None => writer.write(conditional(&*object, write.verb)).await,
        };
        match written {
            Ok(_) => return Ok(result),
            Err(WriteError::Conflict(_, current)) if retries.try_again() => {
                let current = serde_json::from_value(*current).ok().map(Arc::new);
                let current = current.and_then(|object| StoredRun::read(&object, cipher));
                stored = (current.filter(|current| current.id() == stored.id())).ok_or(Unexpected::Changed)?;
            }
            Err(error) => return Err(error.into()),
        }
    }
}

fn audit_action(before: CodeFixState, after: CodeFixState) -> Option<AuditAction> {
    match (before, after) {
        _ if before == after => None,
        (CodeFixState::Publishing, CodeFixState::Ready) | (_, CodeFixState::Working) => None,
        (_, CodeFixState::Opened) => Some(AuditAction::CodeFixPublished),
        _ => Some(AuditAction::CodeFixFinished),
    }
}

impl Runner {
    /// Connects to an agent's repository. An empty `branch` stands for the default one.
    pub async fn repository(&self, agent: &Agent, branch: &str) -> Result<Repository, Error> {
        let (credential, general) = general_credential(&self.secrets, &agent.repository(), &*self.cluster).await?;
        let registration = Registration {
            branch: branch.to_owned(),
            ..general
        };
        Ok(connect(&credential, registration).await?.or_default_branch())
    }

    /// Returns the name of an agent's branch, and its newest commit.
    pub async fn head(&self, agent: &Agent) -> Result<(String, String), Error> {
        let repository = self.repository(agent, &agent.grant.branch).await?;
        let branch = repository.registration().branch.clone();
        match repository.commit_of_branch(&branch).await? {
            Some(commit) => Ok((branch, commit)),
            None => Err(Error::Refused(phrase!(
                "{} has no branch {branch}. Correct the agent's branch in the chart's values.",
                agent.repository()
            ))),
        }
    }

    /// Resolves the name of the Service, because the pods have no DNS.
    async fn server(&self) -> Result<Server, Phrase> {
        let service = &self.settings.service;
        let found = lookup_host((service.as_str(), self.port)).await;
        let Some(port) = found.ok().and_then(|mut addresses| addresses.next()) else {
            return Err(phrase!(
                "Opsdeck cannot resolve the name of its Service {service}, so no pod can start."
            ));
        };
        let dashboard = SocketAddr::new(port.ip(), self.dashboard_port);
        Ok(Server { port, dashboard })
    }

    pub fn model_of<'a>(&'a self, agent: &'a Agent) -> &'a str {
        agent.model.as_deref().unwrap_or(&self.model.model)
    }
}
