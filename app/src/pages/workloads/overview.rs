//! The first tab of a workload: its calls, graph, incidents, changes and pods.

use super::{Loaded, Page, calls, selector};
use crate::{
    base::page::set_status,
    components::{
        data::resource::{POLL_INTERVAL, use_spec},
        details::{
            badge::{State, StateLabel},
            why::why_panel,
        },
        text::{
            format::resource_label,
            link::{href, object_href, state_href},
            time::{Ago, DateTime},
            title::headline,
        },
    },
    pages::{
        changes::{change_list, gaps},
        incident::{
            diagnosis::{items, panel, pod},
            graph::graph,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{List, incident::IncidentItem, why::Why, workload::WorkloadDetail};

pub(super) fn overview(page: Page) -> AnyView {
    let why = use_spec(move || page.api_path("why", &[]));
    let why = why
        .reload_every(POLL_INTERVAL)
        .view_or_empty(|why: Why| why_panel(&why).into_any());
    let content = page
        .data
        .view_or_error(tr("this workload"), move |(detail, incidents): Loaded| {
            let selector = untrack(|| selector(page.object, page.query));
            let all_changes = href(&selector.with("since", "7d").on("/changes"));
            let link = view! { <a class="go" href=all_changes>{tr("All changes")}</a> };
            match detail {
                Some(detail) => details(detail, &incidents, link),
                None => unknown(&incidents, link),
            }
        });
    view! { <div class="stack">{why} {content}</div> }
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
    let workload = &detail.resource;
    let pods = rows_or(
        detail.pods.iter().map(|it| pod(it, workload, &workload.namespace)),
        tr("No pods."),
    );
    let calls = calls::calls(&detail, &[]);
    let changes = match detail.changes.is_empty() {
        true => view! { <p class="dim">{tr("No recorded changes.")}</p> },
        false => change_list(detail.changes),
    };
    let parts = detail
        .parts
        .iter()
        .map(|object| view! { <li><a class="go" href=state_href(workload, object)>{resource_label(object)}</a></li> });
    let parts = rows_or(parts, tr("No Service, ConfigMap or autoscaler."));
    view! {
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
        <p class="dim small">{tr("as of ")} <DateTime at=detail.checked_at /></p>
    }
}

fn incident_panel(incidents: &List<IncidentItem>) -> AnyView {
    let rows = incidents.items.iter().map(|incident| {
        view! {
            <li>
                <a class="go" href=object_href("/incidents", &incident.namespace, &incident.name)>{headline(incident)}</a>
                <p class="dim">
                    <State label=StateLabel::incident_status(&incident.status, &incident.state) /> " "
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
