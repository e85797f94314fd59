//! Service level objectives.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    List, Single,
    slo::{SloBudget, SloItem},
};
use opsdeck_resources::{Kind, ServiceLevelObjective};
use opsdeck_store::catalog::project::slo_budget;

/// List service level objectives
#[utoipa::path(get, path = "/slos", responses((status = 200, body = List<SloItem>)))]
pub(crate) async fn list_slos(request: ApiRequest) -> Result<Response, Error> {
    request.list::<ServiceLevelObjective>().await
}

/// Get a service level objective
#[utoipa::path(get, path = "/slos/{name}", responses((status = 200, body = Single<SloItem>)))]
pub(crate) async fn get_slo(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.object::<ServiceLevelObjective>(&name)
}

/// Get the error budget of a service level objective
#[utoipa::path(get, path = "/slos/{name}/budget", responses((status = 200, body = Single<SloBudget>)))]
pub(crate) async fn get_slo_budget(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.conditional(&[Kind::ServiceLevelObjective], |snapshot| {
        let row = request.find::<ServiceLevelObjective>(snapshot, &name)?;
        request.json(&Single::<_, ()>::report("SLOBudget", slo_budget(&row.object)))
    })
}
