//! Fixes of objects that come from Git: a pull request, or a patch to download.

use super::{FixError, Workflow};
use crate::remediation::{access::Access, changesets::GitFix};
use jiff::Timestamp;
use opsdeck_api::{Phrase, Phrases, fix::GitOps};
use opsdeck_cluster::executor::FixCluster as _;
use opsdeck_diagnosis::Cause;
use opsdeck_domain::{
    fixes::{
        FixRecord, Plan,
        gate::PullRequestClearance,
        incident::Incident,
        pull_request::{self, PullRequest},
        view,
    },
    incidents::evidence::report,
    masking::Credentials,
};
use opsdeck_gitops::{
    Error as GitError, commits::Changeset, description::Description, differences::in_git, patch::Patch,
};
use opsdeck_remediation::{DiffLine, Operation, PreparedFix, stated};
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::{catalog::Snapshot, source::kubernetes::operator_namespace};
use std::sync::Arc;

const NO_CLUSTER: &str = "This server changes no cluster.";
const NO_REPOSITORY: &str = "No usable repository is registered for this object. Ask an admin of the cluster.";
const ONLY_IN_GIT: &str = "a revert changes files, so it has no patch; open its pull request";
const HAS_CREDENTIAL: &str = "the patch would contain a credential; make the change by hand";

impl Workflow<'_> {
    /// Opens the pull request of a fix, unless it has one. A refusal is recorded, too.
    pub async fn open_pull_request(&self, plan: Plan, of_namespace: &Credentials) -> Result<Plan, FixError> {
        if plan.record.pull_request.is_some() {
            return Ok(plan);
        }
        self.store.try_refresh().await;
        let clearance = self.check(&plan)?;
        let fix = prepared(&plan.record)?;
        let opened = self
            .open(&plan, fix, of_namespace, clearance)
            .await
            .map_err(|error| match error {
                // A refusal can quote the values of the fix.
                GitError::Refused(reason) => GitError::Refused(reason.with_text(fix.credentials.mask(&reason))),
                error => error,
            });
        let rule = |plan: &Plan, now| {
            let mut record = FixRecord::clone(&plan.record);
            match opened.clone() {
                _ if !plan.is_intact => {
                    return Err(FixError::NotPossible("the plan was changed outside of Opsdeck".into()));
                }
                Ok(pull_request) => record.add_pull_request(pull_request, self.caller, now),
                Err(GitError::Refused(reason)) => {
                    record.refuse_pull_request(view::masked_phrase(&reason), self.caller, now)
                }
                Err(error) => return Err(error.into()),
            }
            Ok(record)
        };
        let plan = self.update(plan, rule).await?;
        Ok(opened.map(|_| plan)?)
    }

    /// Returns the name and the text of the patch file.
    pub async fn patch(&self, plan: &Plan) -> Result<(String, String), FixError> {
        if plan.record.is_revert() {
            return Err(FixError::NotPossible(ONLY_IN_GIT.into()));
        }
        let fix = prepared(&plan.record).and_then(in_git)?;
        let patch = Patch::of(&fix)?;
        let content = match (patch.strategic(), self.executor) {
            (Some(content), _) => content,
            (None, None) => return Err(FixError::NotPossible(NO_CLUSTER.into())),
            (None, Some(executor)) => {
                let live = executor.read(patch.object).await;
                let live = live.map_err(|error| FixError::Unavailable(error.into()))?;
                patch.json(&live.unwrap_or_default())?
            }
        };
        if view::usable_commands(&fix, &[content.to_string()]).is_empty() {
            return Err(FixError::NotPossible(HAS_CREDENTIAL.into()));
        }
        Ok((patch.file_name(), patch.file(&content)))
    }

    /// Tells whether the fix can become a pull request.
    pub(super) fn describe_gitops(&self, gitops: &mut GitOps, phrases: &mut Phrases, plan: &Plan) {
        let record = &plan.record;
        gitops.pull_request_url = record.pull_request.as_ref().map(|opened| opened.url.clone());
        if record.is_waiting() {
            let obstacle = self.check(plan).err().map(|error| phrases.add(error.into()));
            gitops.can_open_pull_request = obstacle.is_none();
            gitops.pull_request_refusal = obstacle.or_else(|| record.pull_request_refusal.clone());
        }
    }

    /// Fails if something prevents a pull request, as far as that is known without a request.
    fn check(&self, plan: &Plan) -> Result<PullRequestClearance, GitError> {
        let fix = prepared(&plan.record)?;
        if !plan.record.is_revert() {
            in_git(fix)?;
        }
        let obstacle = pull_request::refusal(plan).map(Phrase::from).or_else(|| self.why_off());
        if let Some(obstacle) = obstacle {
            return Err(GitError::Refused(obstacle));
        }
        // The registration is in the namespace of Opsdeck, which only some callers may see.
        let snapshot = self.catalog.snapshot();
        match self.git_access(fix, &snapshot).check() {
            Err(_) if !self.scope.contains(&operator_namespace()) => {
                return Err(GitError::Refused(NO_REPOSITORY.into()));
            }
            found => found?,
        }
        let incident = Incident {
            namespace: plan.object.namespace(),
            all_plans: &self.store.plans(&snapshot),
            freezes: self.store.control().unwrap_or_default().freezes,
            ..Incident::without_subject(&self.store.settings, self.observed.as_deref(), Timestamp::now())
        };
        let clearance = incident.clear_pull_request(&plan.record);
        clearance.map_err(|reason| GitError::Refused(view::masked_phrase(&reason)))
    }

    fn git_access<'a>(&'a self, fix: &'a PreparedFix, snapshot: &'a Snapshot) -> Access<'a> {
        Access {
            target: &fix.target,
            secrets: &self.store.settings.git_secrets,
            snapshot,
        }
    }

    async fn open(
        &self,
        plan: &Plan,
        fix: &PreparedFix,
        of_namespace: &Credentials,
        _: PullRequestClearance,
    ) -> Result<PullRequest, GitError> {
        let snapshot = self.catalog.snapshot();
        let guesses = stated::repeated(&fix.actions, of_namespace);
        let change = GitFix {
            fix,
            revert: plan.record.proposal.revert.as_ref(),
            cluster: self.executor.ok_or_else(|| GitError::Refused(NO_CLUSTER.into()))?,
            access: self.git_access(fix, &snapshot),
            credentials: Arc::new(of_namespace.without(&guesses)).and(&fix.credentials),
        };
        let mut commit = change.plan().await?;
        stated::mask_existing(&mut commit.changeset.diff, &guesses);
        let (branch, description) = (
            pull_request::branch(plan),
            self.description(plan, fix, &commit.changeset),
        );
        let opened = (commit.repository).propose(&commit.parent, &commit.changeset.files, &branch, &description);
        let opened = opened.await?;
        Ok(PullRequest {
            repository: commit.repository.registration().url.to_string(),
            number: opened.number,
            url: opened.url,
            opened_at: Timestamp::now(),
            merged_at: None,
            synced_at: None,
        })
    }

    fn description(&self, plan: &Plan, fix: &PreparedFix, changeset: &Changeset) -> Description {
        let (snapshot, namespace, name) = (self.snapshot(), plan.object.namespace(), &plan.record.incident.name);
        let issue = snapshot.get::<Issue>(namespace, name);
        let insight = issue.and_then(|issue| snapshot.insight_of(issue));
        let report = insight.map(report::stored).unwrap_or_default();
        // The shared incident of a part tells of other teams, so it is not quoted.
        let incident = &plan.record.incident;
        let cause = Cause::ALL
            .iter()
            .find(|it| Some(it.name()) == incident.cause.as_deref());
        let of_record = cause
            .map(|it| format!("{}: {}", incident.problem.name, it.title()))
            .unwrap_or_default();
        let summary: &str = issue.map_or(&of_record, |issue| &issue.spec.description);
        let (reason, commits) = match &plan.record.proposal.revert {
            Some(revert) => ("", revert.commits.as_slice()),
            None => (plan.record.proposal.reason.as_str(), &[][..]),
        };
        let cause = [summary, &report.cause, reason].join("\n");
        let evidence = report
            .evidence
            .iter()
            .map(|fact| format!("{}: {}", fact.source, fact.text));
        let committed = in_git(fix).unwrap_or_else(|_| fix.clone()).operations;
        let is_committed = |operation: &&Operation| committed.iter().any(|other| other.title == operation.title);
        let remaining = fix.operations.iter().filter(|operation| !is_committed(operation));
        let line = |line: &DiffLine| format!("{}{}", view::sign(line.change), fix.credentials.mask(&line.text));
        let doubt = plan.record.proposal.revert.as_ref().and_then(|revert| revert.doubt());
        Description {
            agent: None,
            title: view::masked(&fix.title),
            incident: format!("{namespace}/{name}"),
            requested_by: self.caller.name.clone(),
            cause: fix.credentials.mask(cause.trim()),
            evidence: evidence.map(|fact| fix.credentials.mask(&fact)).collect(),
            commits: commits.iter().map(|commit| commit.summary()).collect(),
            warnings: (doubt.as_deref().into_iter())
                .chain(changeset.warnings.iter().map(Phrase::as_str))
                .map(|text| fix.credentials.mask(text))
                .collect(),
            diff: changeset.diff.iter().map(line).collect(),
            remaining_steps: remaining.map(|operation| view::masked(&operation.title)).collect(),
        }
    }
}

impl From<GitError> for FixError {
    fn from(error: GitError) -> Self {
        match error {
            GitError::Refused(reason) => Self::NotPossible(view::masked_phrase(&reason)),
            GitError::Unavailable(reason) => Self::Unavailable(view::masked_phrase(&reason)),
        }
    }
}

fn prepared(record: &FixRecord) -> Result<&PreparedFix, GitError> {
    record
        .fix()
        .ok_or_else(|| GitError::Refused("This fix has no change, because its dry run has not succeeded.".into()))
}
