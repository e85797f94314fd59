//! Instances of the ChatCLI server.

use crate::rest::{Error, listing::object_body, request::ApiRequest, response::json_bytes};
use axum::{extract::Path, response::Response};
use jiff::Timestamp;
use opsdeck_api::{
    List, Phrases, Single,
    instance::{InstanceDetail, InstanceItem},
};
use opsdeck_domain::{access::audit::AuditAction, instances::reprobe, storage::wire::resource_meta};
use opsdeck_resources::{Instance, Typed as _};
use opsdeck_store::catalog::{Snapshot, project::instance_detail};

const SECONDS_PER_HOUR: i64 = 3600;

/// List instances
#[utoipa::path(get, path = "/instances", responses((status = 200, body = List<InstanceItem>)))]
pub(crate) async fn list_instances(request: ApiRequest) -> Result<Response, Error> {
    request.list::<Instance>().await
}

/// Get an instance
#[utoipa::path(get, path = "/instances/{name}", responses((status = 200, body = Single<InstanceDetail>)))]
pub(crate) async fn get_instance(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    // The checklist changes without a write when the certificate comes close to its expiry.
    let hour = Timestamp::from_second(request.now.as_second() / SECONDS_PER_HOUR * SECONDS_PER_HOUR).ok();
    request.conditional_until(
        &[Instance::KIND],
        |_| hour,
        |snapshot| {
            let row = request.find::<Instance>(snapshot, &name)?;
            detail(&request, snapshot, &row.object, &row.item)
        },
    )
}

/// Probe an instance now
///
/// The controller otherwise probes at regular intervals.
#[utoipa::path(post, path = "/instances/{name}/reprobe", responses((status = 200, body = Single<InstanceDetail>)))]
pub(crate) async fn reprobe_instance(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let rule = |instance: &Instance, now| Ok(reprobe::reprobe(instance, now));
    let instance = request.update(&name, AuditAction::InstanceReprobed, rule).await?;
    let snapshot = request.snapshot();
    detail(
        &request,
        &snapshot,
        &instance,
        &snapshot.item(&*instance, Timestamp::now()),
    )
}

/// Takes the English item, because its messages select the commands of the detail.
fn detail(request: &ApiRequest, snapshot: &Snapshot, instance: &Instance, item: &[u8]) -> Result<Response, Error> {
    let (_, phrases) = Phrases::record(|| snapshot.item(instance, request.now));
    let item = phrases
        .restore(|| serde_json::from_slice(item))
        .map_err(Error::internal)?;
    let detail = request.to_json(&instance_detail(instance, item, request.now));
    let meta = resource_meta(instance.meta());
    Ok(json_bytes(object_body::<Instance>(&detail, Some(&detail), Some(&meta))))
}
