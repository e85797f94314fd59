//! The list of workloads, and the page of one.

pub(crate) mod calls;
mod table;

pub(crate) use table::workloads;

use crate::{
    changes::{change_list, gaps},
    client::{Api, ApiError},
    components::{
        badge::{State, StateLabel},
        health,
        incident_summary::headline,
        link::{encode_segment, href, object_href, resource_link, use_object_name, use_query},
        resource::{POLL_INTERVAL, use_api_with},
        time::{Ago, DateTime},
    },
    pages::incident::{
        diagnosis::{items, panel, pod},
        graph::graph,
    },
    shell::set_status,
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    List, Query,
    diagnosis::ReplicaCount,
    incident::{IncidentItem, unresolved},
    workload::WorkloadDetail,
};

const PATH: &str = "/workloads";

fn readiness(count: ReplicaCount) -> String {
    tr_format!("{} of {} replicas ready", count.ready, count.desired)
}

pub(crate) fn workload() -> AnyView {
    let (object, query) = (use_object_name(), use_query());
    let kind = move || query.get().first("kind").unwrap_or_default().to_owned();
    let in_namespace = move || Query::default().with("namespace", &object.get().0);
    let selector = move || in_namespace().with("kind", &kind()).with("name", &object.get().1);
    let data = use_api_with(
        move || selector().to_string(),
        |api, query, _| load(api, Query::parse(&query)),
    );
    let content =
        (data.reload_every(POLL_INTERVAL)).view_or_error(tr("this workload"), move |(detail, incidents): Loaded| {
            let all_changes = href(&untrack(selector).with("since", "7d").on("/changes"));
            let link = view! { <a class="go" href=all_changes>{tr("All changes")}</a> };
            match detail {
                Some(detail) => details(detail, &incidents, link),
                None => unknown(&incidents, link),
            }
        });
    let title = move || format!("{} {}", kind(), object.get().1);
    view! {
        <Title text=title />
        <div class="head">
            <p class="crumbs">
                <a href=href(PATH)>{tr("Workloads")}</a> " / "
                <a href=move || href(&in_namespace().on(PATH))>{move || object.get().0}</a>
            </p>
            <div class="title"><h1>{title}</h1></div>
        </div>
        <div class="stack">{content}</div>
    }
}

/// The workload, if it exists, and the incidents of the workload, its parts and its problem.
type Loaded = (Option<WorkloadDetail>, List<IncidentItem>);

async fn load(api: Api, query: Query) -> Result<Loaded, ApiError> {
    let name = query.first("name").unwrap_or_default();
    let detail: Option<WorkloadDetail> = match api.spec(&query.on(&format!("{PATH}/{}", encode_segment(name)))).await {
        Err(error) if error.status == 404 => None,
        response => response?,
    };
    let objects = Vec::from_iter(detail.iter().flat_map(|it| it.parts.iter().chain([&it.resource])));
    let filter = query.clone().without("name").with("resource", name);
    let filter = (objects.iter()).fold(filter, |filter, it| {
        filter.and("kind", &it.kind).and("resource", &it.name)
    });
    let mut incidents: List<IncidentItem> = api.get(&filter.with("sort", "need").on("/incidents")).await?;
    let root = detail.as_ref().and_then(|it| it.problem.as_ref()?.resource.as_ref());
    if let Some(root) = root.filter(|root| !objects.contains(root)) {
        let mut causes: List<IncidentItem> = api
            .get(&unresolved().with("resource", &root.name).on("/incidents"))
            .await?;
        causes.items.retain(|it| it.resource == *root);
        incidents.items.splice(..0, causes.items);
    }
    Ok((detail, incidents))
}

/// Incidents and changes outlive their workload.
fn unknown(incidents: &List<IncidentItem>, all_changes: AnyView) -> AnyView {
    if incidents.items.is_empty() {
        set_status(404);
    }
    view! {
        <p class="notice">{tr("Opsdeck does not see this workload. It may be deleted, or Opsdeck does not read its cluster.")} " " {all_changes}</p>
        {incident_panel(incidents)}
    }
}

fn details(detail: WorkloadDetail, incidents: &List<IncidentItem>, all_changes: AnyView) -> AnyView {
    let pods = rows_or(detail.pods.iter().map(pod), tr("No pods."));
    let calls = calls::calls(&detail);
    let changes = match detail.changes.is_empty() {
        true => view! { <p class="dim">{tr("No recorded changes.")}</p> },
        false => change_list(detail.changes),
    };
    let parts = detail
        .parts
        .iter()
        .map(|object| view! { <li>{resource_link(object)}</li> });
    let parts = rows_or(parts, tr("No Service, ConfigMap or autoscaler."));
    let owner = detail.owner.map(|owner| format!(" · {}: {owner}", tr("Owner")));
    view! {
        <p>{health::label(detail.health)} " · " <b>{detail.replicas.map(readiness)}</b> " " <span class="dim">{tr("as of ")} <DateTime at=detail.checked_at /> {owner}</span></p>
        {calls}
        <div class="two">
            <div class="stack">
                {detail.graph.as_ref().and_then(|it| graph(it, None, Vec::new()))}
                {incident_panel(incidents)}
                {panel(tr("Changes"), all_changes, view! { {changes} {gaps(&detail.coverage)} })}
            </div>
            <div class="stack">
                {panel(tr("Pods"), shown_part(detail.pods.len(), detail.pod_count as u64), pods)}
                {panel(tr("Related objects"), ().into_any(), parts)}
            </div>
        </div>
    }
}

fn incident_panel(incidents: &List<IncidentItem>) -> AnyView {
    let rows = incidents.items.iter().map(|incident| {
        view! {
            <li>
                <a class="go" href=object_href("/incidents", &incident.namespace, &incident.name)>{headline(incident)}</a>
                <p class="dim">
                    <State label=StateLabel::incident(incident.status.stage, &incident.state) /> " "
                    <Ago at=incident.status.ended_at.clone().unwrap_or(incident.status.began_at.clone()) />
                </p>
            </li>
        }
    });
    let note = shown_part(rows.len(), incidents.metadata.total_count);
    panel(tr("Incidents"), note, rows_or(rows, tr("No incidents.")))
}

/// Empty if all items are shown.
fn shown_part(shown: usize, total: u64) -> AnyView {
    (total > shown as u64)
        .then(|| tr_format!("{} of {}", shown, total))
        .into_any()
}

fn rows_or(rows: impl ExactSizeIterator<Item = AnyView>, none: &'static str) -> AnyView {
    match rows.len() {
        0 => view! { <p class="dim">{none}</p> },
        _ => items(rows.collect()),
    }
}
