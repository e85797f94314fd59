//! Fixes of objects that come from Git: a pull request, or a patch to download.

use crate::rest::{Error, request::ApiRequest};
use axum::{
    extract::Path,
    response::{IntoResponse as _, Response},
};
use http::header;
use opsdeck_api::{
    Single,
    approval::LineChange,
    fix::{Fix, GitOps},
};
use opsdeck_controllers::remediation::{connect, registration_for};
use opsdeck_domain::{
    fixes::{FixRecord, Plan, freeze_of, pull_request::PullRequest, view},
    incidents::report,
};
use opsdeck_gitops::{
    Error as GitError, description::Description, differences::in_git, patch::Patch, registration::Registration,
};
use opsdeck_remediation::{Operation, PreparedFix};
use opsdeck_resources::{AIInsight, Issue, Typed as _};
use opsdeck_store::source::kubernetes::operator_namespace;

const NO_CLUSTER: &str = "This server changes no cluster.";
const NO_REPOSITORY: &str = "No usable repository is registered for this object. Ask an admin of the cluster.";
/// Git servers store the name of a branch as the name of a file.
const MAX_BRANCH_NAME_CHARS: usize = 80;

/// Open a pull request with a fix
///
/// Changes the values in the repository that is registered for the object. A repeated request
/// returns the same pull request.
#[utoipa::path(post, path = "/remediations/{name}/pull-request", responses((status = 200, body = Single<Fix>)))]
pub(crate) async fn open_pull_request(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let plan = request.find_fix(&name).await?;
    request.require_role_for_fix(&plan)?;
    if plan.record.pull_request.is_some() {
        return request.fix_response(&plan);
    }
    // The task continues if the client disconnects, so that no pull request lacks its audit event.
    let opened = tokio::spawn(async move { request.fix_response(&request.open_and_record(plan).await?) });
    opened.await.map_err(Error::internal)?
}

/// Download a fix as a patch
///
/// The first line is a comment with the kubectl command that applies the file.
#[utoipa::path(
    get,
    path = "/remediations/{name}/patch",
    responses((status = 200, body = String, content_type = "text/yaml")),
)]
pub(crate) async fn get_patch(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let plan = request.find_fix(&name).await?;
    let fix = prepared(&plan.record).and_then(in_git)?;
    let patch = Patch::of(&fix)?;
    let content = match (patch.strategic(), &request.app.executor) {
        (Some(content), _) => content,
        (None, None) => return Err(Error::not_possible(NO_CLUSTER)),
        (None, Some(executor)) => {
            let live = executor.read(patch.object).await;
            patch.json(
                &live
                    .map_err(|error| Error::unavailable(error.to_string()))?
                    .unwrap_or_default(),
            )?
        }
    };
    if view::usable_commands(&fix, &[content.to_string()]).is_empty() {
        return Err(Error::not_possible(
            "the patch would contain a credential; make the change by hand",
        ));
    }
    let headers = [
        (header::CONTENT_TYPE, "text/yaml".to_owned()),
        (
            header::CONTENT_DISPOSITION,
            format!("attachment; filename={}", patch.file_name()),
        ),
    ];
    Ok((headers, patch.file(&content)).into_response())
}

impl ApiRequest {
    /// Tells whether the fix can become a pull request.
    pub(super) fn describe_gitops(&self, gitops: &mut GitOps, plan: &Plan) {
        let record = &plan.record;
        gitops.pull_request_url = record.pull_request.as_ref().map(|opened| opened.url.clone());
        if record.is_waiting() {
            let obstacle = self.registration(plan).err().map(|error| error.to_string());
            gitops.can_open_pull_request = obstacle.is_none();
            gitops.pull_request_refusal = obstacle.or_else(|| record.pull_request_refusal.clone());
        }
    }

    /// Returns the repository for a fix, unless something prevents a pull request.
    fn registration(&self, plan: &Plan) -> Result<Registration, GitError> {
        let fix = prepared(&plan.record).and_then(in_git)?;
        if fix.manager.is_none() {
            return Err(GitError::Refused(
                "Neither Argo CD, Flux nor Helm manages the object. Apply the fix directly.".into(),
            ));
        }
        let control = self.app.fixes.control().unwrap_or_default();
        let is_open = plan.is_intact && plan.record.is_waiting();
        let obstacle = (!is_open).then(|| "Only a fix that waits can become a pull request.".to_owned());
        match obstacle
            .or_else(|| self.why_no_fixes())
            .or_else(|| freeze_of(&control.freezes, plan.object.namespace()))
        {
            Some(obstacle) => Err(GitError::Refused(obstacle)),
            None => self.repository_of(&fix),
        }
    }

    /// Finds the registration in the namespace of Opsdeck, which only some callers may see.
    fn repository_of(&self, fix: &PreparedFix) -> Result<Registration, GitError> {
        let found = registration_for(&fix.target, &self.unrestricted_catalog().snapshot());
        match self.scope().contains(&operator_namespace()) {
            true => found,
            false => found.map_err(|_| GitError::Refused(NO_REPOSITORY.into())),
        }
    }

    async fn open_and_record(&self, plan: Plan) -> Result<Plan, Error> {
        self.refresh_control().await;
        let registration = self.registration(&plan)?;
        let (repository, by) = (registration.url.to_string(), &self.caller.principal);
        let opened = self.open(&plan, registration).await;
        let rule = |plan: &Plan, now| {
            let mut record = FixRecord::clone(&plan.record);
            match opened.clone() {
                _ if !plan.is_intact => return Err(Error::not_possible("the plan was changed outside of Opsdeck")),
                Ok((number, url)) => {
                    let repository = repository.clone();
                    let pull_request = PullRequest {
                        repository,
                        number,
                        url,
                        opened_at: now,
                        merged_at: None,
                    };
                    record.add_pull_request(pull_request, by, now);
                }
                Err(GitError::Refused(reason)) => record.refuse_pull_request(&view::masked(&reason), by, now),
                Err(error) => return Err(error.into()),
            }
            Ok(record)
        };
        let plan = self.update_fix(plan, rule).await?;
        Ok(opened.map(|_| plan)?)
    }

    /// Returns the number and the URL of the pull request.
    async fn open(&self, plan: &Plan, registration: Registration) -> Result<(u64, String), GitError> {
        let executor = (self.app.executor.as_ref()).ok_or_else(|| GitError::Refused(NO_CLUSTER.into()))?;
        let fix = prepared(&plan.record)?;
        let description = self.description(plan, fix)?;
        let repository = connect(registration, executor).await?;
        let opened = repository.propose(fix, &branch(plan), &description).await;
        // A refusal can quote the values of the fix.
        let opened = opened.map_err(|error| match error {
            GitError::Refused(reason) => GitError::Refused(fix.credentials.mask(&reason)),
            error => error,
        })?;
        Ok((opened.number, opened.url))
    }

    fn description(&self, plan: &Plan, fix: &PreparedFix) -> Result<Description, GitError> {
        let (snapshot, namespace, name) = (self.snapshot(), plan.object.namespace(), &plan.record.incident.name);
        let issue = snapshot.table::<Issue>().get(namespace, name).map(|row| &*row.object);
        let insight = issue.and_then(|issue| {
            snapshot
                .table::<AIInsight>()
                .get(namespace, &report::insight_name(issue))
        });
        let report = insight.map(|row| report::stored(&row.object)).unwrap_or_default();
        let summary = issue.map_or("", |issue| &issue.spec.description);
        let cause = [summary, &report.cause, &plan.record.proposal.reason].join("\n");
        let evidence = report
            .evidence
            .iter()
            .map(|fact| format!("{}: {}", fact.source, fact.text));
        let committed = in_git(fix)?.operations;
        let is_committed = |operation: &&Operation| committed.iter().any(|other| other.title == operation.title);
        let remaining = fix.operations.iter().filter(|operation| !is_committed(operation));
        Ok(Description {
            title: view::masked(&fix.title),
            incident: format!("{namespace}/{name}"),
            requested_by: self.caller.principal.name.clone(),
            cause: fix.credentials.mask(cause.trim()),
            evidence: evidence.map(|fact| fix.credentials.mask(&fact)).collect(),
            diff: committed.iter().flat_map(|operation| diff(fix, operation)).collect(),
            remaining_steps: remaining.map(|operation| view::masked(&operation.title)).collect(),
        })
    }
}

impl From<GitError> for Error {
    fn from(error: GitError) -> Self {
        match error {
            GitError::Refused(reason) => Self::not_possible(view::masked(&reason)),
            GitError::Unavailable(reason) => Self::unavailable(view::masked(&reason)),
        }
    }
}

fn prepared(record: &FixRecord) -> Result<&PreparedFix, GitError> {
    record
        .fix()
        .ok_or_else(|| GitError::Refused("This fix has no change, because its dry run has not succeeded.".into()))
}

/// Returns the same branch for each attempt, and another one for a later plan of the same name.
fn branch(plan: &Plan) -> String {
    let name: String = plan.object.name().chars().take(MAX_BRANCH_NAME_CHARS).collect();
    let uid = plan.object.metadata.uid.as_deref().unwrap_or_default();
    format!("opsdeck/{name}-{}", uid.get(..8).unwrap_or(uid))
}

fn diff(fix: &PreparedFix, operation: &Operation) -> Vec<String> {
    let lines = view::operation(fix, operation)
        .diff
        .into_iter()
        .map(|line| match line.change {
            LineChange::Unchanged => format!(" {}", line.text),
            LineChange::Removed => format!("-{}", line.text),
            LineChange::Added => format!("+{}", line.text),
        });
    [format!(" # {}", operation.object)].into_iter().chain(lines).collect()
}
