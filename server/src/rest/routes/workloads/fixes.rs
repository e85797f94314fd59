//! Proposals for a workload without an incident.

use super::Target;
use crate::rest::{Error, json::Json, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Single,
    fix::{Fix, ProposalBody},
};
use opsdeck_domain::fixes::{FixSubject, Proposed};
use opsdeck_resources::{Action, ActionType, RemediationPlan};

const OTHER_TARGET: &str = "the target is not the workload in the path; leave it out";
const NEEDS_MCP: &str = "insufficient permissions: without an incident, the agent role needs a server with --mcp";
const NEEDS_OBJECTS: &str = "insufficient permissions: this diff would show a ConfigMap or a Secret. Without an incident, \
                             an agent needs a server with --read-objects for that";

/// Propose a fix of a workload
///
/// Needs no incident. The fix has the same approval, proof and undo as that of an incident. The
/// response comes after the dry run. The role agent needs `--mcp`.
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
    request.require_synced::<RemediationPlan>()?;
    let find = move |request: &ApiRequest| Target::find(request, &name).map(|target| target.resource);
    let (request, workload) = request.prepare_blocking(find).await?;
    request.require_role_in(&workload.namespace)?;
    // The diff shows a part of the manifest.
    if !request.may_read_manifests(&workload.namespace) {
        return Err(Error::forbidden(NEEDS_MCP));
    }
    let is_agent = request.caller.is_agent_in(&workload.namespace);
    body.reason = Some(request.masked_reason(body.reason.as_deref(), &workload.namespace)?);
    // The general check of the scope would speak of an incident.
    if names_other_namespace(&body, &workload.namespace) {
        return Err(Error::invalid("target", OTHER_TARGET));
    }
    let subject = FixSubject::standalone(&workload);
    let authorize = |proposal: &Proposed| {
        if proposal.target.key() != workload.key() {
            return Err(Error::invalid("target", OTHER_TARGET));
        }
        if is_agent && !request.app.read_objects && proposal.actions.iter().any(reads_configuration) {
            return Err(Error::forbidden(NEEDS_OBJECTS));
        }
        request.require_role_for_proposal(proposal)?;
        request.confirm_proposal(&subject, &proposal.actions)
    };
    request.fix_response(&request.fixes().propose(&subject, body, is_agent, authorize).await?)
}

fn reads_configuration(action: &Action) -> bool {
    use ActionType::{ApplyManifest, PatchConfig, RotateSecret};
    matches!(action.action, ApplyManifest | PatchConfig | RotateSecret) || action.params.contains_key("configmap")
}

fn names_other_namespace(body: &ProposalBody, own: &str) -> bool {
    let of_actions = body.actions.iter().filter_map(|action| action.target.as_ref());
    let mut targets = of_actions.chain(&body.target);
    targets.any(|it| !it.namespace.is_empty() && it.namespace != own)
}
