//! Proposals for a workload without an incident.

use super::Target;
use crate::rest::{
    Error,
    json::{Json, reason},
    request::ApiRequest,
};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Single,
    fix::{Fix, ProposalBody},
};
use opsdeck_domain::fixes::{Proposed, standalone};
use opsdeck_resources::RemediationPlan;

/// Propose a fix of a workload
///
/// Needs no incident. The fix has the same approval, proof and undo as that of an incident. The
/// response comes after the dry run.
#[utoipa::path(
    post,
    path = "/workloads/{name}/fixes",
    params(("kind" = Option<String>, Query, description = "Required if workloads of several kinds have the name.")),
    responses((status = 200, body = Single<Fix>)),
)]
pub(crate) async fn propose_workload_fix(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(mut body): Json<ProposalBody>,
) -> Result<Response, Error> {
    body.reason = Some(reason(body.reason.as_deref())?);
    request.require_synced::<RemediationPlan>()?;
    let find = move |request: &ApiRequest| Target::find(request, &name).map(|target| target.resource);
    let (request, workload) = request.prepare_blocking(find).await?;
    request.require_role_in(&workload.namespace)?;
    let authorize = |proposal: &Proposed| {
        if proposal.target.key() != workload.key() {
            let message = "the target is not the workload in the path; leave it out";
            return Err(Error::invalid("target", message));
        }
        request.require_role_for_proposal(proposal)
    };
    let issue = standalone::issue_of(&workload);
    request.fix_response(&request.fixes().propose(&issue, body, false, authorize).await?)
}
