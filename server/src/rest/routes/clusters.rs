//! Registered clusters.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    List, Single,
    cluster::{ClusterItem, GlobalClusterStatus},
};
use opsdeck_domain::fleet::federation;
use opsdeck_resources::{ClusterRegistration, Kind};
use opsdeck_store::catalog::project::cluster_item;

/// List clusters
#[utoipa::path(get, path = "/clusters", responses((status = 200, body = List<ClusterItem>)))]
pub(crate) async fn list_clusters(request: ApiRequest) -> Result<Response, Error> {
    request.list::<ClusterRegistration>().await
}

/// Get the status of all clusters
#[utoipa::path(get, path = "/clusters/global-status", responses((status = 200, body = Single<GlobalClusterStatus>)))]
pub(crate) async fn get_global_status(request: ApiRequest) -> Result<Response, Error> {
    request.conditional(&[Kind::ClusterRegistration], |snapshot| {
        let rows = snapshot.table::<ClusterRegistration>();
        let clusters = || rows.iter().map(|row| &*row.object);
        let counts = federation::count_by_health(clusters());
        let status = GlobalClusterStatus {
            total_clusters: counts.total(),
            healthy_clusters: counts.healthy,
            degraded_clusters: counts.degraded,
            offline_clusters: counts.offline,
            clusters: clusters().map(cluster_item).collect(),
        };
        request.json(&Single::<_, ()>::report("GlobalClusterStatus", status))
    })
}

/// Get a cluster
#[utoipa::path(get, path = "/clusters/{name}", responses((status = 200, body = Single<ClusterItem>)))]
pub(crate) async fn get_cluster(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.object::<ClusterRegistration>(&name)
}
