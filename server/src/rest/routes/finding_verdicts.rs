//! The route with which a person judges the finding of a model.

use crate::rest::{Error, json::Json, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{Single, finding::FindingVerdict, investigation::Investigation, request::FindingVerdictBody};
use opsdeck_controllers::investigations::runs;
use opsdeck_domain::{
    access::audit::AuditAction,
    investigations::{Run, verdict},
};
use opsdeck_resources::{Issue, Typed as _, moment};

const NO_RUN: &str = "The incident has no investigation of this name. List its investigations for the names.";
const NO_FINDING: &str = "This investigation has no finding. Wait for its end, or start another one.";

/// Judge the finding of an investigation
///
/// `correct` also states its sentence as the cause, which viewers and channels get, unless a person
/// has stated one. For a run that has read source code, that cause only names the run. `wrong` and
/// `none` remove such a cause.
#[utoipa::path(
    post,
    path = "/incidents/{name}/investigations/{run}/verdict",
    responses((status = 200, body = Single<Investigation>)),
)]
pub(crate) async fn judge_finding(
    Path((name, run)): Path<(String, String)>,
    request: ApiRequest,
    Json(body): Json<FindingVerdictBody>,
) -> Result<Response, Error> {
    let (correct, action) = match body.verdict.as_str() {
        "correct" => (Some(true), AuditAction::FindingConfirmed),
        "wrong" => (Some(false), AuditAction::FindingRejected),
        "none" => (None, AuditAction::FindingVerdictWithdrawn),
        _ => return Err(Error::invalid("verdict", "verdict must be correct, wrong or none")),
    };
    let issue = request.find_for_write::<Issue>(&name)?;
    let cipher = request.run_cipher().await?;
    let stored = runs(&issue, &request.snapshot(), &cipher)
        .into_iter()
        .find(|it| it.object.name() == run);
    let stored = stored.ok_or_else(|| Error::not_found(NO_RUN))?;
    let cause = verdict::stated_cause(&stored.run, &run).ok_or_else(|| Error::not_possible(NO_FINDING))?;

    // The verdict is written last, so that the page offers the same button again after a failure.
    let by = request.caller.principal.name.clone();
    let state_cause = move |issue: &Issue, now| {
        let write = if correct == Some(true) {
            verdict::confirm(issue, &cause, &by, now)
        } else {
            verdict::withdraw(issue, &cause)
        };
        write.map_err(Error::not_possible)
    };
    request
        .update_object(issue, AuditAction::IssueCorrected, state_cause)
        .await?;

    let by = request.caller.principal.name.clone();
    let judge = move |run: Option<Run>, now| {
        let mut run = run?;
        let finding = run.finding.as_mut()?;
        if finding.verdict.as_ref().map(|it| it.correct) == correct {
            return None;
        }
        finding.verdict = correct.map(|correct| FindingVerdict {
            correct,
            by: by.clone(),
            at: moment::format(now),
        });
        Some(run)
    };
    request.update_run(stored.object, cipher, action, judge).await
}
