//! Follows the pull request of a fix until the cluster has its change.

use super::{
    access::Access,
    reconcile::{Interruption, Worker},
};
use crate::sources;
use opsdeck_cluster::executor::ExecutorError;
use opsdeck_domain::{
    fixes::{
        Plan,
        incident::Incident,
        pull_request::{self, PullRequest, Review},
    },
    storage::object::uid,
};
use opsdeck_gitops::{
    Error,
    differences::in_git,
    forge::{Repository, State},
    sources::Sources,
};
use opsdeck_remediation::PreparedFix;
use std::time::Duration;
use tokio::time::timeout;

/// The other fixes of the incident wait during a check.
const REVIEW_TIMEOUT: Duration = Duration::from_secs(10);
const CLOSING_COMMENT: &str = "The incident is resolved without this change, so Opsdeck closes the pull request. \
                               Reopen it if the cluster was repaired by hand and Git still has the cause.";

impl Worker<'_> {
    pub(super) async fn await_merge(&self, plan: &Plan, incident: &Incident<'_>) -> Result<(), Interruption> {
        let record = &plan.record;
        let (Some(pull_request), Some(fix)) = (&record.pull_request, record.fix()) else {
            return Ok(());
        };
        // A change of the incident can follow from the sync, or end the wait.
        let state = incident
            .issue()
            .and_then(|issue| Some(issue.status.as_ref()?.state.as_str()));
        let is_open = incident.open_subject().is_some();
        let state = (state, is_open, incident.finding().is_some(), incident.plans().count());
        let check = format!("merge {} {state:?}", uid(&*plan.object));
        if !self.is_check_due(check, pull_request.poll_interval(incident.now)) {
            return Ok(());
        }
        // The cluster comes first, so that a change in it is never newer than the review.
        let Ok(synced) = self.synced(fix).await else {
            return Ok(());
        };
        let is_needless = pull_request::is_needless(plan, incident);
        let review = match pull_request.synced_at {
            Some(_) => None,
            None => Some(
                match timeout(REVIEW_TIMEOUT, self.review(pull_request, fix, is_needless)).await {
                    Ok(review) => review.unwrap_or_else(|error| Review::Unknown(error.phrase())),
                    Err(_) => Review::Unknown("The Git server does not respond.".into()),
                },
            ),
        };
        self.save(plan, pull_request::next(plan, review, synced, incident))
            .await
            .map(drop)
    }

    /// Returns the part of the fix that is in Git, if the cluster has all of it.
    async fn synced(&self, fix: &PreparedFix) -> Result<Option<PreparedFix>, ExecutorError> {
        let Ok(fix) = in_git(fix) else { return Ok(None) };
        for operation in &fix.operations {
            match self.cluster.is_applied(operation).await {
                Ok(true) => {}
                Ok(false) | Err(ExecutorError::Refused(_)) => return Ok(None),
                Err(error) => return Err(error),
            }
        }
        Ok(Some(fix))
    }

    /// Reads the state of the pull request, and closes one that is no longer needed.
    async fn review(&self, pull_request: &PullRequest, fix: &PreparedFix, is_needless: bool) -> Result<Review, Error> {
        let snapshot = self.context.catalog.snapshot();
        let access = Access {
            target: &fix.target,
            secrets: &self.store.settings.git_secrets,
            snapshot: &snapshot,
        };
        let repository = access.reopen(&pull_request.repository, self.cluster).await?;
        let Some(found) = repository.pull_request(pull_request.number).await? else {
            return Ok(Review::Closed);
        };
        Ok(match (found.state, found.merge_commit) {
            (State::Open, _) if is_needless && self.sources_of(fix).await?.is_some_and(|it| it.owner.has_failed) => {
                Review::StillNeeded
            }
            (State::Open, _) if is_needless && self.context.may_write() => {
                match repository.close(found.number, CLOSING_COMMENT).await {
                    Ok(()) => Review::Closed,
                    Err(error) => {
                        tracing::warn!(%error, "cannot close a pull request with a comment");
                        Review::Open
                    }
                }
            }
            (State::Open, _) => Review::Open,
            (State::Closed, _) => Review::Closed,
            // The next check asks for the sync again.
            (State::Merged, Some(commit)) => self.sync_of(&commit, &repository, fix).await.unwrap_or(Review::Merged),
            (State::Merged, None) => Review::Merged,
        })
    }

    /// Tells whether the owner of the object has synced a revision with the merge.
    async fn sync_of(&self, merge: &str, repository: &Repository, fix: &PreparedFix) -> Result<Review, Error> {
        let Some(sources) = self.sources_of(fix).await? else {
            return Ok(Review::Merged);
        };
        for checkout in sources.checkouts() {
            let mut checkout = checkout.clone();
            checkout.history.clear();
            if repository.registration().url.has_path_of(&checkout.url)
                && let Some(revision) = checkout.with_dry_commits(repository).await?.synced
                && repository.is_ancestor(merge, &revision).await?
            {
                return Ok(Review::Synced {
                    is_direct: sources.is_direct(),
                });
            }
        }
        Ok(Review::Merged)
    }

    async fn sources_of(&self, fix: &PreparedFix) -> Result<Option<Sources>, Error> {
        let fix = in_git(fix).unwrap_or_else(|_| fix.clone());
        match fix.operations.first() {
            Some(operation) => sources::read(self.cluster, &operation.object).await,
            None => Ok(None),
        }
    }
}
