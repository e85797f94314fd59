//! Runbooks.

use crate::rest::{Error, json::Json, listing::object_body, request::ApiRequest, response::json_bytes};
use axum::{extract::Path, response::Response};
use http::StatusCode;
use opsdeck_api::{
    List, ResourceMeta, Single, Status,
    request::{RunbookBody, StepBody},
    runbook::RunbookItem,
};
use opsdeck_domain::{
    access::{audit::AuditAction, visibility::changes_node},
    fixes::{
        self,
        runbook_edits::{self, RunbookInput},
    },
    storage::wire::resource_meta,
};
use opsdeck_resources::{
    Action, Address, Issue, Kind, NamedStep, Runbook, Severity, Signal, Typed as _, runbook::RunbookTrigger,
};
use opsdeck_store::{catalog::project::runbook_item, json::to_masked_bytes};

/// Clients of upstream match the text before the colon.
const RUN_ANYWHERE: &str = "insufficient permissions: the ChatCLI operator runs a runbook for incidents of all \
                            namespaces, so this needs the operator role for the whole cluster";

/// List runbooks
#[utoipa::path(get, path = "/runbooks", responses((status = 200, body = List<RunbookItem>)))]
pub(crate) async fn list_runbooks(request: ApiRequest) -> Result<Response, Error> {
    request.list::<Runbook>().await
}

/// Get a runbook
#[utoipa::path(get, path = "/runbooks/{name}", responses((status = 200, body = Single<RunbookItem>)))]
pub(crate) async fn get_runbook(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.object_with::<Runbook, _>(&name, |_, item| Ok((item.to_vec(), None::<Vec<u8>>)))
}

/// Create a runbook
#[utoipa::path(post, path = "/runbooks", responses((status = 201, body = Single<RunbookItem>)))]
pub(crate) async fn create_runbook(request: ApiRequest, Json(mut body): Json<RunbookBody>) -> Result<Response, Error> {
    let non_empty = |text: Option<String>| text.filter(|text| !text.is_empty());
    let address = Address {
        kind: Kind::Runbook,
        namespace: non_empty(body.namespace.take())
            .unwrap_or_else(|| request.scope().only_namespace().unwrap_or("default").into()),
        name: non_empty(body.name.take()).ok_or_else(|| Error::invalid("name", "name is required"))?,
    };
    create(&request, address, &runbook_input(&request, body)?).await
}

/// Save a proven fix as a runbook
///
/// The runbook gets the name and the namespace of the plan. A fix with a credential is refused.
#[utoipa::path(post, path = "/remediations/{name}/runbook", responses((status = 201, body = Single<RunbookItem>)))]
pub(crate) async fn save_fix_as_runbook(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let plan = request.find_fix(&name).await?;
    request.require_role_for_fix(&plan)?;
    authorize(&request, &plan.record.proposal.actions)?;
    let (snapshot, namespace) = (request.snapshot(), plan.object.namespace());
    let issue = snapshot.table::<Issue>().get(namespace, &plan.record.incident.name);
    let issue = issue.ok_or_else(|| Error::not_possible("the incident of the fix was deleted"))?;
    let input = fixes::runbook::of_fix(&plan.record, &issue.object).map_err(Error::not_possible)?;
    create(&request, Address::new(Kind::Runbook, namespace, name), &input).await
}

async fn create(request: &ApiRequest, address: Address, input: &RunbookInput) -> Result<Response, Error> {
    let planned = input.create(&address)?;
    request.require_role_in(&address.namespace)?;
    // Every cluster has this namespace, but Opsdeck may know only those with workloads.
    if address.namespace != "default" {
        let unknown = || request.check_names(|names| names.namespace(&address.namespace));
        request.confirmation.require(unknown)?;
    }
    let created = request.create(address, AuditAction::RunbookCreated, planned).await?;
    let mut response = runbook_response(request, &created);
    *response.status_mut() = StatusCode::CREATED;
    Ok(response)
}

/// Update a runbook
#[utoipa::path(put, path = "/runbooks/{name}", responses((status = 200, body = Single<RunbookItem>)))]
pub(crate) async fn update_runbook(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<RunbookBody>,
) -> Result<Response, Error> {
    let input = runbook_input(&request, body)?;
    let rule = move |runbook: &Runbook, _| Ok(input.replace(runbook)?);
    let updated = request.update(&name, AuditAction::RunbookUpdated, rule).await?;
    Ok(runbook_response(&request, &updated))
}

/// Delete a runbook
#[utoipa::path(delete, path = "/runbooks/{name}", responses((status = 200, body = Status)))]
pub(crate) async fn delete_runbook(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let rule = |runbook: &Runbook, _| Ok(runbook_edits::delete(runbook));
    let deleted = request.update(&name, AuditAction::RunbookDeleted, rule).await?;
    request.json(&Status::deleted(deleted.name()))
}

fn authorize(request: &ApiRequest, actions: &[Action]) -> Result<(), Error> {
    // The ChatCLI operator can run a runbook without an approval, and in any namespace.
    if request.app.controllers.report().operator_active {
        request
            .require_role_in("")
            .map_err(|_| Error::forbidden(RUN_ANYWHERE))?;
    }
    if changes_node(actions) {
        request.require_role_in("")?;
    }
    Ok(())
}

fn runbook_input(request: &ApiRequest, body: RunbookBody) -> Result<RunbookInput, Error> {
    let action = |step: &StepBody| Action {
        action: step.action.as_str().into(),
        ..Action::default()
    };
    authorize(request, &body.steps.iter().map(action).collect::<Vec<_>>())?;
    let step = |step: StepBody| NamedStep {
        name: step.name,
        action: step.action,
        description: step.description,
        params: step.params,
    };
    Ok(RunbookInput {
        description: body.description.unwrap_or_default(),
        trigger: RunbookTrigger {
            signal_type: Signal::from(&*body.trigger.signal_type),
            severity: Severity::from(&*body.trigger.severity),
            resource_kind: body.trigger.resource_kind,
        },
        steps: body.steps.into_iter().map(step).collect(),
        max_attempts: body.max_attempts.unwrap_or_default(),
        labels: body.labels,
    })
}

/// Returns the response to a write. Like upstream, it has no annotations.
fn runbook_response(request: &ApiRequest, runbook: &Runbook) -> Response {
    let meta = ResourceMeta {
        annotations: Default::default(),
        ..resource_meta(runbook.meta())
    };
    let item = to_masked_bytes(&runbook_item(runbook));
    request.with_warnings(json_bytes(object_body::<Runbook>(&item, None, Some(&meta))))
}
