//! Finds the repository of a fix, and the files that its pull request changes.

use super::access::Access;
use crate::{source_code::within, sources};
use opsdeck_api::phrase;
use opsdeck_cluster::executor::FixCluster;
use opsdeck_domain::{fixes::revert::Revert, masking::Credentials};
use opsdeck_gitops::{
    Error,
    commits::{Changeset, Reader},
    differences::in_git,
    edit,
    forge::Repository,
    registration::Registration,
    sources::{Checkout, Revision, Sources},
};
use opsdeck_remediation::PreparedFix;
use std::{sync::Arc, time::Duration};

/// The time for all reads before the first write of a pull request.
const PLAN_TIMEOUT: Duration = Duration::from_secs(120);
const NO_OWNER: &str = "The object no longer comes from the repository of these commits.";

/// A fix that is to become a pull request.
pub(super) struct GitFix<'a> {
    pub fix: &'a PreparedFix,
    pub revert: Option<&'a Revert>,
    pub cluster: &'a dyn FixCluster,
    pub access: Access<'a>,
    /// Masked in the diff.
    pub credentials: Arc<Credentials>,
}

/// A commit that is not written yet.
pub(super) struct PlannedCommit {
    pub repository: Repository,
    pub parent: String,
    pub changeset: Changeset,
}

impl GitFix<'_> {
    pub(super) async fn plan(&self) -> Result<PlannedCommit, Error> {
        within(PLAN_TIMEOUT, Box::pin(self.search())).await
    }

    async fn search(&self) -> Result<PlannedCommit, Error> {
        let operations = match self.revert {
            Some(_) => self.fix.operations.clone(),
            None => in_git(self.fix)?.operations,
        };
        let object = operations.into_iter().next().unwrap_or_default().object;
        let mut refusal = None;
        if let Some(sources) = sources::read(self.cluster, &object).await?
            && (self.revert.is_some() || !self.access.ignores(&sources, self.cluster).await?)
        {
            let mut checkouts = sources.checkouts();
            checkouts.retain(|checkout| self.revert.is_none_or(|revert| revert.repository == checkout.url));
            for checkout in checkouts {
                match self.in_checkout(&sources, checkout).await {
                    Err(Error::Refused(reason)) => refusal = refusal.or(Some(reason)),
                    result => return result,
                }
            }
        }
        match refusal.or(self.revert.map(|_| NO_OWNER.into())) {
            Some(reason) => Err(Error::Refused(reason)),
            None => self.in_registered_files().await,
        }
    }

    async fn in_checkout(&self, sources: &Sources, checkout: &Checkout) -> Result<PlannedCommit, Error> {
        let (repository, checkout) = self.access.open_sources(sources, checkout, self.cluster).await?;
        let parent = branch_head(&repository, &checkout).await?;
        let mut reader = Reader::new(&repository, sources, &checkout);
        reader.namespace_credentials = self.credentials.clone();
        reader.found_files = self.revert.map(|it| it.found_files.clone()).unwrap_or_default();
        let changeset = match self.revert {
            Some(revert) => reader.revert(&revert.ranges, &parent).await?,
            None => reader.edit(self.fix, &parent).await?,
        };
        Ok(PlannedCommit {
            changeset: within_paths(changeset, repository.registration())?,
            repository,
            parent,
        })
    }

    /// Searches a SourceRepository for an object whose sources the cluster does not name.
    async fn in_registered_files(&self) -> Result<PlannedCommit, Error> {
        let repository = self.access.open_registered(self.cluster).await?;
        let parent = repository.base_commit().await?;
        let (files, mut changeset) = (repository.manifests(&parent).await?, Changeset::default());
        for (path, text) in edit::apply(self.fix, &files, repository.registration().scope)? {
            let before = files.get(&path).map_or("", String::as_str);
            changeset.add(path, before, Some(text), &self.credentials);
        }
        Ok(PlannedCommit {
            repository,
            parent,
            changeset,
        })
    }
}

/// Returns the newest commit of the branch that an owner follows.
pub(super) async fn branch_head(repository: &Repository, checkout: &Checkout) -> Result<String, Error> {
    match &checkout.revision {
        Revision::Pinned(revision) => Err(Error::Refused(phrase!(
            "{} is pinned to {revision}, so no pull request would reach the cluster. Change that revision.",
            checkout.named_by
        ))),
        Revision::Branch(_) | Revision::DefaultBranch => repository.base_commit().await,
    }
}

/// Refuses a change of files that the SourceRepository does not allow.
pub(super) fn within_paths(changeset: Changeset, registration: &Registration) -> Result<Changeset, Error> {
    match changeset.files.keys().find(|file| !registration.allows(file)) {
        Some(file) => Err(Error::Refused(phrase!(
            "The change belongs into {file}, which is outside spec.paths of the SourceRepository."
        ))),
        None => Ok(changeset),
    }
}
