//! Status and incidents across clusters. Like upstream, these routes ignore `namespace`.

use super::fleet::with_members;
use crate::rest::{Error, csv, items::Items, listing::page_start, request::ApiRequest};
use axum::response::Response;
use opsdeck_api::{
    List, Single,
    cluster::{ClusterItem, CorrelationItem, FederationStatus},
    fleet::FleetGroup,
};
use opsdeck_domain::{
    fleet::{
        View,
        federation::{self, Correlation},
    },
    incidents::record::status::CLOSED_STATES,
};
use opsdeck_resources::{ClusterRegistration, Kind, Typed as _};
use opsdeck_store::{
    catalog::{Mark, Page, Row, Selection, Snapshot},
    json::to_bytes,
};

/// Get the number of clusters and active incidents
///
/// Same as `/federation/status`.
#[utoipa::path(get, path = "/federation", responses((status = 200, body = Single<FederationStatus>)))]
pub(crate) async fn get_federation(request: ApiRequest) -> Result<Response, Error> {
    get_federation_status(request).await
}

/// Get the number of clusters and active incidents
#[utoipa::path(get, path = "/federation/status", responses((status = 200, body = Single<FederationStatus>)))]
pub(crate) async fn get_federation_status(request: ApiRequest) -> Result<Response, Error> {
    request.run_blocking(status).await
}

fn status(request: &ApiRequest) -> Result<Response, Error> {
    with_members(request, &[Kind::ClusterRegistration, Kind::Issue], |snapshot, fleet| {
        let clusters = snapshot.objects::<ClusterRegistration>();
        let (stale, others): (Vec<_>, Vec<_>) = clusters.partition(|cluster| is_stale(cluster, snapshot, fleet));
        let mut counts = federation::count_by_health(others);
        counts.offline += stale.len() as u64;
        let ended = CLOSED_STATES.iter().map(|state| state.as_str());
        let ended = snapshot.incidents().count(&Selection::default().filter("state", ended));
        let status = FederationStatus {
            total_clusters: counts.total(),
            connected_clusters: counts.connected(),
            degraded_clusters: counts.degraded,
            disconnected_clusters: counts.offline,
            total_active_issues: (snapshot.count(Kind::Issue) - ended) as u64,
        };
        request.json(&Single::<_, ()>::report("FederationStatus", status))
    })
}

/// List clusters on one page
#[utoipa::path(get, path = "/federation/clusters", responses((status = 200, body = List<ClusterItem>)))]
pub(crate) async fn list_federation_clusters(request: ApiRequest) -> Result<Response, Error> {
    request.run_blocking(clusters).await
}

fn clusters(request: &ApiRequest) -> Result<Response, Error> {
    with_members(request, &[Kind::ClusterRegistration], |snapshot, fleet| {
        let selection = request.selection::<ClusterRegistration>().without("namespace");
        let rows = snapshot.table::<ClusterRegistration>().all(&selection)?;
        let stale = rows.iter().filter(|row| is_stale(&row.object, snapshot, fleet));
        let stale = Vec::from_iter(stale.map(|row| row.object.address()));
        let items = Items::new(&rows, move |_, _, row: &Row<ClusterRegistration>| {
            if stale.contains(&row.object.address()) {
                disconnected(row).into()
            } else {
                row.item.clone()
            }
        });
        if request.wants_csv {
            return csv::response(request, ClusterRegistration::info(), items);
        }
        let total = rows.len();
        Ok(items.into_list(request, snapshot, page_start(&Page { total, rows }, 1, total)))
    })
}

/// The stored status can be outdated, or come from the ChatCLI operator.
fn is_stale(cluster: &ClusterRegistration, snapshot: &Snapshot, fleet: Option<&View>) -> bool {
    cluster.namespace() == snapshot.own_namespace() && fleet.is_some_and(|fleet| fleet.is_member_stale(cluster.name()))
}

fn disconnected(row: &Row<ClusterRegistration>) -> Vec<u8> {
    let mut item: ClusterItem = serde_json::from_slice(&row.item).unwrap_or_default();
    (item.connected, item.degraded) = (false, false);
    to_bytes(&item)
}

/// List signals that several clusters report
#[utoipa::path(get, path = "/federation/correlations", responses((status = 200, body = List<CorrelationItem>)))]
pub(crate) async fn list_correlations(request: ApiRequest) -> Result<Response, Error> {
    request.run_blocking(correlations).await
}

fn correlations(request: &ApiRequest) -> Result<Response, Error> {
    with_members(request, &[Kind::Issue], |snapshot, fleet| {
        let of_operator = federation::correlations(snapshot.issues_with(&[Mark::Correlated]));
        let groups = fleet.into_iter().flat_map(|fleet| fleet.status().groups);
        let items = of_operator.iter().map(item).chain(groups.map(group_item)).collect();
        request.json(&List::whole("FederationCorrelations", items))
    })
}

fn group_item(group: FleetGroup) -> CorrelationItem {
    CorrelationItem {
        correlation_id: group.id,
        issue: group.first.name,
        namespace: group.first.namespace,
        severity: group.severity,
        signal_type: group.first.signal_type,
        correlated_clusters: group.clusters.len().to_string(),
        ..CorrelationItem::default()
    }
}

fn item(correlation: &Correlation<'_>) -> CorrelationItem {
    let issue = correlation.issue;
    CorrelationItem {
        correlation_id: correlation.id.to_owned(),
        issue: issue.name().to_owned(),
        namespace: issue.namespace().to_owned(),
        severity: issue.spec.severity.to_string(),
        signal_type: issue.spec.signal_type.clone(),
        correlated_clusters: correlation.clusters().to_owned(),
        elevated: correlation.elevated(),
        cascade: correlation.cascade(),
    }
}
