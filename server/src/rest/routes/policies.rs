//! Policies of four kinds. Responses contain the stored objects, with masked secrets.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{List, Single, kinds::KINDS, phrase, policy::PolicyItem};
use opsdeck_resources::{ApprovalPolicy, EscalationPolicy, IncidentSLA, NotificationPolicy};
use opsdeck_store::{
    catalog::{
        Indexed,
        project::{Policy, policy_item},
    },
    json::to_masked_bytes,
};
use serde_json::Value;

/// Returns the values of `{kind}` in the path.
pub(crate) fn policy_kinds() -> Vec<&'static str> {
    KINDS
        .iter()
        .filter_map(|info| info.list.strip_prefix("/policies/"))
        .collect()
}

/// List the policies of one kind
///
/// `kind` is `approval`, `notification`, `escalation` or `sla`.
#[utoipa::path(get, path = "/policies/{kind}", responses((status = 200, body = List<PolicyItem>)))]
pub(crate) async fn list_policies(Path(kind): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    match kind.as_str() {
        "approval" => request.list::<ApprovalPolicy>().await,
        "notification" => request.list::<NotificationPolicy>().await,
        "escalation" => request.list::<EscalationPolicy>().await,
        "sla" => request.list::<IncidentSLA>().await,
        _ => Err(unknown(&kind)),
    }
}

/// Get a policy
///
/// Returns the specification and status of the custom resource. Secrets are masked.
#[utoipa::path(get, path = "/policies/{kind}/{name}", responses((status = 200, body = Single<Value, Value>)))]
pub(crate) async fn get_policy(
    Path((kind, name)): Path<(String, String)>,
    request: ApiRequest,
) -> Result<Response, Error> {
    match kind.as_str() {
        "approval" => policy_response::<ApprovalPolicy>(&request, &name),
        "notification" => policy_response::<NotificationPolicy>(&request, &name),
        "escalation" => policy_response::<EscalationPolicy>(&request, &name),
        "sla" => policy_response::<IncidentSLA>(&request, &name),
        _ => Err(unknown(&kind)),
    }
}

fn policy_response<P: Policy + Indexed>(request: &ApiRequest, name: &str) -> Result<Response, Error> {
    request.object_with::<P, _>(name, |row, _| {
        let item = request.translated(|| policy_item(&*row.object));
        Ok((to_masked_bytes(&item.spec), to_masked_bytes(&item.status)))
    })
}

fn unknown(kind: &str) -> Error {
    Error::not_found(phrase!("unknown policy kind: {kind}"))
}
