//! Remediation plans.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    List, Single,
    remediation::{RemediationDetail, RemediationItem},
};
use opsdeck_resources::{PlanState, RemediationPlan};
use opsdeck_store::{
    catalog::project::{remediation_detail, remediation_status},
    json::to_masked_bytes,
};
use serde_json::Value;

/// List remediation plans
#[utoipa::path(
    get,
    path = "/remediations",
    params(("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences.")),
    responses((status = 200, body = List<RemediationItem>)),
)]
pub(crate) async fn list_remediations(request: ApiRequest) -> Result<Response, Error> {
    // Like upstream, only this list ignores the case of `state`.
    let states = request.params.get_all("state").into_iter().map(canonical);
    request
        .list_where::<RemediationPlan>(|selection| selection.without("state").filter("state", states))
        .await
}

/// Get a remediation plan
///
/// `status` is the status of the custom resource.
#[utoipa::path(
    get,
    path = "/remediations/{name}",
    params(("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences.")),
    responses((status = 200, body = Single<RemediationDetail, Value>)),
)]
pub(crate) async fn get_remediation(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.object_with::<RemediationPlan, _>(&name, |row, _| {
        Ok((
            request.to_json(&remediation_detail(&row.object)),
            to_masked_bytes(&remediation_status(&row.object)),
        ))
    })
}

fn canonical(state: String) -> String {
    let known = PlanState::KNOWN.iter().find(|known| known.eq_ignore_ascii_case(&state));
    known.map_or(state, ToString::to_string)
}
