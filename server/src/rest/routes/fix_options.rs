//! The choices of the form that proposes a fix.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{Single, fix_options::FixOptions};
use opsdeck_cluster::executor::FixCluster as _;
use opsdeck_domain::fixes::{IncidentRef, options};
use opsdeck_remediation::{ObjectRef, Query, workload};
use opsdeck_resources::{ActionType, Issue};
use serde_json::{Value, json};

/// Get the options for a fix
///
/// Returns the actions that this installation may apply to the object of an incident, with the
/// present values of their parameters, and the files of its ConfigMaps.
#[utoipa::path(
    get,
    path = "/incidents/{name}/fix-options",
    params(("fix" = Option<String>, Query, description = "Name of a fix whose target replaces the object of the incident.")),
    responses((status = 200, body = Single<FixOptions>)),
)]
pub(crate) async fn get_fix_options(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    let issue = request.find::<Issue>(&request.snapshot(), &name)?.object.clone();
    request.require_role_for(&*issue)?;
    let target = match request.params.get("fix") {
        Some(fix) => request.find_fix(fix).await?.record.proposal.target.clone(),
        None => IncidentRef::of(&issue).problem,
    };
    // An Issue can name an object of any namespace.
    request.require_role_in(&target.namespace)?;
    let object = read(&request, ObjectRef::new(&target.kind, &target.namespace, &target.name)).await;
    let object = object.or_else(|| workload(&request.app.observed()?.cluster, &target));
    let object = object.unwrap_or_else(|| json!({"kind": target.kind, "metadata": {"name": target.name}}));
    let settings = &request.app.fixes.settings;
    let mut options = options::of(&target, &object, settings);
    let may_edit = (options.actions.iter()).any(|action| action.kind == ActionType::PatchConfig.as_str());
    if may_edit && target.namespace != settings.own_namespace {
        for config_map in &mut options.config_maps {
            let found = read(
                &request,
                ObjectRef::new("ConfigMap", &target.namespace, &config_map.name),
            )
            .await;
            config_map.files = options::files(&found.unwrap_or_default(), &object);
        }
    }
    request.json(&Single::<_, ()>::report("FixOptions", options))
}

/// Returns None after an error, because the form also works without present values.
async fn read(request: &ApiRequest, object: ObjectRef) -> Option<Value> {
    let executor = request.app.executor.as_ref().filter(|_| object.kind != "Secret")?;
    executor.query(&Query::Get(object)).await.ok()?.pop()
}
