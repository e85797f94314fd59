//! The workloads of the latest diagnosis, which every replica has.

pub(in crate::rest) mod fixes;
pub(in crate::rest) mod logs;
mod mentions;
pub(in crate::rest) mod objects;
pub(in crate::rest) mod source;

use super::diagnosis::current_status;
use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use jiff::Timestamp;
use opsdeck_api::{
    API_VERSION, Single,
    overview::IncidentBrief,
    phrase,
    workload::{HealthCounts, WorkloadDetail, WorkloadHealth, WorkloadItem, WorkloadList},
};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::{
    fixes::Observed,
    views::{
        changes::Change,
        workloads::{self, LogAccess, Row, View},
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

const MAX_CHANGES: usize = 20;
const INVALID_HEALTH: &str = "it is not Failing, Affected, Silenced, Unknown, RollingOut or Healthy";
const INVALID_SORT: &str = "it is not health, namespace, name, owner, memory or restarts, with - for the reverse order";

/// List workloads
///
/// The list is empty while the server reads no cluster; `GET /diagnosis` tells why.
#[utoipa::path(
    get,
    path = "/workloads",
    params(
        ("health" = Option<Vec<WorkloadHealth>>, Query),
        ("owner" = Option<Vec<String>>, Query),
        ("search" = Option<String>, Query, description = "A part of the name."),
        ("namespaces" = Option<bool>, Query, description = "Adds the counts of each namespace."),
        ("sort" = Option<String>, Query, pattern = "^(-?(health|namespace|name|owner|memory|restarts))?$", description = "`health` puts the worst first. The default is `namespace`."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, body = WorkloadList)),
)]
pub(crate) async fn list_workloads(request: ApiRequest) -> Result<Response, Error> {
    let respond = |request: &ApiRequest| {
        let known = request.with_workloads(|view| list(request, Some(view)));
        Ok(request.with_warnings(request.json(&known.unwrap_or_else(|| list(request, None))?)?))
    };
    request.run_blocking(respond).await
}

fn list(request: &ApiRequest, view: Option<&View<'_>>) -> Result<WorkloadList, Error> {
    let params = &request.params;
    let healths = serde_json::from_value::<Vec<WorkloadHealth>>(params.get_all("health").into_iter().collect());
    let wanted = healths.as_deref().unwrap_or_default();
    let mut rows = matching(request, view);
    let search = params.get("search").unwrap_or_default().to_lowercase();
    rows.retain(|row| row.member.resource.name.contains(&search));
    let namespaces = match params.flag("namespaces") {
        Some(true) => counts_by_namespace(&rows),
        _ => BTreeMap::new(),
    };
    let counts = rows.iter().map(|row| row.health).collect();
    rows.retain(|row| wanted.is_empty() || wanted.contains(&row.health));
    let is_sorted = workloads::sort(&mut rows, params.get("sort").unwrap_or("namespace"));
    let (metadata, page) = params.page_of(rows)?;
    // Only now, because `page_of` refuses all ignored parameters.
    if healths.is_err() {
        params.warn_ignored("health", INVALID_HEALTH);
    }
    if !is_sorted {
        params.warn_ignored("sort", INVALID_SORT);
    }
    if params.get("strict") == Some("true") {
        params.reject_ignored()?;
    }
    Ok(WorkloadList {
        api_version: API_VERSION.into(),
        kind: "WorkloadList".into(),
        metadata,
        items: view.map_or(Vec::new(), |view| items(request, view, &page)),
        counts,
        namespaces,
    })
}

fn counts_by_namespace(rows: &[Row<'_>]) -> BTreeMap<String, HealthCounts> {
    let mut namespaces = BTreeMap::<_, HealthCounts>::new();
    for row in rows {
        let counts = namespaces.entry(row.member.resource.namespace.clone()).or_default();
        *counts.0.entry(row.health).or_default() += 1;
    }
    namespaces
}

fn matching<'a>(request: &ApiRequest, view: Option<&View<'a>>) -> Vec<Row<'a>> {
    let (matches, owners) = (request.params.object_filter(), request.params.get_all("owner"));
    let mut rows = view.map_or(Vec::new(), View::workloads);
    rows.retain(|Row { member, .. }| {
        let (kind, namespace, name) = member.resource.key();
        matches(kind, namespace, name) && (owners.is_empty() || member.owner.iter().any(|it| owners.contains(it)))
    });
    rows
}

fn items(request: &ApiRequest, view: &View<'_>, rows: &[Row<'_>]) -> Vec<WorkloadItem> {
    let mut items = Vec::from_iter(rows.iter().map(|row| WorkloadItem {
        failed_percent: view.failed_percent(row),
        incident: request.incident_of(view, row),
        ..view.item(row)
    }));
    let changed: Vec<_> = items.iter().map(changed_object).collect();
    let wanted = BTreeSet::from_iter(changed.iter().map(|it| (&*it.kind, &*it.namespace, &*it.name)));
    let (mut entries, mut seen) = (
        request.journal_entries(|it| wanted.contains(&it.resource.key())),
        BTreeSet::new(),
    );
    entries.retain(|entry| seen.insert(entry.change.resource.clone()));
    let mut changes = request.masked_changes(&entries);
    changes.iter_mut().for_each(|change| change.diff.clear());
    for (item, object) in items.iter_mut().zip(&changed) {
        item.last_change = changes.iter().find(|it| it.resource == *object).cloned();
    }
    items
}

/// Returns the object whose newest change a workload's row shows.
fn changed_object(item: &WorkloadItem) -> opsdeck_api::ResourceRef {
    // The incident of a group names the change of only one member.
    if item.health == WorkloadHealth::Failing
        && let Some(incident) = &item.incident
        && !incident.resource.is_group()
        && let Some(change) = &incident.change
    {
        return change.resource.clone();
    }
    item.resource()
}

/// Get a workload
///
/// Returns its graph, pods, changes and calls. Objects outside the caller's namespaces are left
/// out.
#[utoipa::path(
    get,
    path = "/workloads/{name}",
    params(
        ("kind" = Option<String>, Query, description = "Required if workloads of several kinds have the name."),
        ("mentions" = Option<bool>, Query, description = "Adds `mentionedBy`, for callers who may read the YAML."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, body = Single<WorkloadDetail>)),
)]
pub(crate) async fn get_workload(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let (request, mentioned_by) = mentions::find(request, name.clone()).await?;
    let respond = move |request: &ApiRequest| {
        let detail = request.with_workloads(|view| find(request, view, &name).map(|row| view.detail(&row)));
        let mut detail = detail.ok_or_else(no_diagnosis)??.ok_or_else(|| not_found(&name))?;
        let mut entries = request.journal_entries(|Change { resource, .. }| {
            let mut objects = detail.parts.iter().chain([&detail.resource]);
            objects.any(|it| it.name == resource.name && it.namespace == resource.namespace && it.kind == resource.kind)
        });
        entries.truncate(MAX_CHANGES);
        detail.changes = request.masked_changes(&entries);
        detail.coverage = request.change_coverage(Some(&detail.resource.namespace), Timestamp::MIN);
        detail.mentioned_by = mentioned_by;
        detail.links = request.workload_links(&detail.resource, &detail.pods);
        request.json(&Single::<_, ()>::report("Workload", detail))
    };
    request.run_blocking(respond).await
}

pub(super) fn no_diagnosis() -> Error {
    Error::not_found("workload not found: this server has not read a cluster yet")
}

fn not_found(name: &str) -> Error {
    Error::not_found(phrase!(
        "workload not found: the latest diagnosis has no {name} that fits the query"
    ))
}

pub(super) fn find<'a>(request: &ApiRequest, view: &View<'a>, name: &str) -> Result<Row<'a>, Error> {
    let mut found = matching(request, Some(view));
    found.retain(|row| row.member.resource.name == name);
    match found.as_slice() {
        [] => Err(not_found(name)),
        [workload] => Ok(*workload),
        [first, .., last] if first.member.group == last.member.group => {
            let kind = &first.member.resource.kind;
            let message = phrase!("several workloads have this name; add a kind, such as ?kind={kind}");
            Err(Error::invalid("kind", message))
        }
        several => Err(Error::ambiguous(
            "workload",
            name,
            several.iter().map(|row| row.member.group.as_str()),
        )),
    }
}

/// The workload that a request names.
struct Target {
    observed: Arc<Observed>,
    resource: ResourceRef,
    log_access: Option<LogAccess>,
}

impl Target {
    /// Can block, because the first request after a diagnosis computes its workloads.
    fn find(request: &ApiRequest, name: &str) -> Result<Self, Error> {
        let found = request.with_workloads(|view| {
            find(request, view, name).map(|row| (row.member.resource.clone(), view.log_access(&row)))
        });
        let (resource, log_access) = found.ok_or_else(no_diagnosis)??;
        Ok(Self {
            observed: request.app.observed().ok_or_else(no_diagnosis)?,
            resource,
            log_access,
        })
    }
}

impl ApiRequest {
    /// Returns the incident that explains the health of a workload or a node.
    pub(super) fn incident_of(&self, view: &View<'_>, row: &Row<'_>) -> Option<IncidentBrief> {
        let (incident, snapshot) = (view.incident(row)?, self.snapshot());
        self.brief(snapshot.incidents().get(incident.namespace(), incident.name())?)
    }

    /// Returns None while the server reads no cluster.
    pub(super) fn with_workloads<T>(&self, read: impl FnOnce(&View<'_>) -> T) -> Option<T> {
        let (observed, snapshot) = (self.app.observed()?, self.snapshot());
        Some(read(&View {
            observed: &observed,
            scope: &self.scope(),
            silences: snapshot.silences(),
            incidents: snapshot.open_incidents().collect(),
            is_stale: current_status(self).stale,
            now: self.now,
        }))
    }
}
