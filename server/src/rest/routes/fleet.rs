//! The incidents of this cluster and its members. Only for callers with a cluster-wide role.

use crate::rest::{Error, listing::list_start, params::Params, request::ApiRequest, response::json_bytes};
use axum::response::Response;
use opsdeck_api::{
    List, Single,
    access::Scope,
    fleet::{FleetIncident, FleetStatus},
    incident::INCIDENTS,
    kinds::{Filter, NAMESPACE},
};
use opsdeck_domain::fleet::{Row, View};
use opsdeck_resources::Kind;
use opsdeck_store::{catalog::Snapshot, json::to_bytes};
use std::borrow::Cow;

type FilterValue = for<'a> fn(&'a View, &'a Row) -> Cow<'a, str>;

pub(super) const FILTERS: [(&str, FilterValue); 7] = [
    ("cluster", |view, row| Cow::from(&view.cluster(row).name)),
    ("stage", |_, row| row.stage.as_str().into()),
    ("severity", |_, row| Cow::from(&row.summary.item.severity)),
    ("namespace", |_, row| Cow::from(&row.summary.item.namespace)),
    ("cause", |_, row| Cow::from(&row.summary.item.cause)),
    ("resource", |_, row| Cow::from(&row.summary.item.resource.name)),
    ("group", |view, row| view.group(row).unwrap_or_default().into()),
];

/// Get the state of the watched clusters, and the causes that they share
#[utoipa::path(get, path = "/fleet", responses((status = 200, body = Single<FleetStatus>)))]
pub(crate) async fn get_fleet(request: ApiRequest) -> Result<Response, Error> {
    let render =
        |request: &ApiRequest, view: &View| request.json(&Single::<_, ()>::report("FleetStatus", view.status()));
    request.run_blocking(move |request| with_view(request, render)).await
}

/// List the open incidents of all clusters
///
/// Most severe first. `GET /fleet` tells which clusters are stale.
#[utoipa::path(get, path = "/fleet/incidents", responses((status = 200, body = List<FleetIncident>)))]
pub(crate) async fn list_fleet_incidents(request: ApiRequest) -> Result<Response, Error> {
    match request.app.fleet.cached_view(&request.snapshot()) {
        Some(_) => with_view(&request, page),
        None => request.run_blocking(|request| with_view(request, page)).await,
    }
}

fn with_view(
    request: &ApiRequest,
    render: fn(&ApiRequest, &View) -> Result<Response, Error>,
) -> Result<Response, Error> {
    let fleet = &request.app.fleet;
    request.conditional_until(
        &[Kind::Issue],
        |_| fleet.published_at(),
        |snapshot| render(request, &fleet.view(snapshot)),
    )
}

/// Like [`ApiRequest::conditional`], for routes that limited callers use too. They get no view, and
/// their entity tags do not depend on other clusters.
pub(super) fn with_members(
    request: &ApiRequest,
    kinds: &[Kind],
    render: impl FnOnce(&Snapshot, Option<&View>) -> Result<Response, Error>,
) -> Result<Response, Error> {
    let fleet = &request.app.fleet;
    let published_at = fleet.published_at().filter(|_| request.scope() == Scope::Cluster);
    let render = |snapshot: &Snapshot| render(snapshot, published_at.map(|_| fleet.view(snapshot)).as_deref());
    request.conditional_until(kinds, |_| published_at, render)
}

fn page(request: &ApiRequest, view: &View) -> Result<Response, Error> {
    let (meta, rows) = request.params.page_of(matching(&request.params, view))?;
    // The texts were masked when they arrived.
    let items = rows
        .iter()
        .map(|row| &row.json.get_or_init(|| to_bytes(&view.item(row)))[..]);
    let items = items.collect::<Vec<_>>().join(&b',');
    let mut body = list_start("FleetIncident", meta, items.len());
    body.extend(items);
    body.extend(b"]}\n");
    Ok(json_bytes(body))
}

/// Returns a filter with the same values. Only two have a fixed list.
pub(super) fn definition(name: &str) -> &'static Filter {
    let filter = INCIDENTS.filter(name).filter(|_| matches!(name, "severity" | "stage"));
    filter.unwrap_or(&NAMESPACE)
}

fn matching<'a>(params: &Params, view: &'a View) -> Vec<&'a Row> {
    let mut rows: Vec<_> = view.open().iter().collect();
    for (name, value) in FILTERS {
        let wanted = params.get_all(name);
        let allowed: Vec<_> = definition(name).choices().iter().map(|(value, _)| *value).collect();
        if !allowed.is_empty() && wanted.iter().any(|value| !allowed.contains(&value.as_str())) {
            params.warn_ignored(name, &format!("it is not one of {}", allowed.join(", ")));
        }
        if !wanted.is_empty() {
            rows.retain(|row| wanted.contains(&*value(view, row)));
        }
    }
    rows
}
