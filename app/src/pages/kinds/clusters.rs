//! Registered clusters.

use super::{Column, KindView};
use crate::{
    components::{
        badge::StateLabel,
        field::{Field, Format, count, facts, is_true},
        format::format_count,
        panel::panel,
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::cluster::CLUSTERS;
use serde_json::Value;

const STATE: Format =
    Format::State(|item| StateLabel::cluster(is_true(item, "/connected"), is_true(item, "/degraded")));
const NODES: Format = Format::Custom(|item| number(item, "/nodeCount"));
const ACTIVE_INCIDENTS: Format = Format::Custom(|item| number(item, "/activeIssues"));

pub(crate) static VIEW: KindView = KindView {
    columns: &[
        Column::new("State", "/connected", "c-state", STATE),
        Column::name("Cluster").with_detail("/displayName", Format::Text),
        Column::new("Environment", "/environment", "c-res", Format::Words).with_detail("/tier", Format::Text),
        Column::new("Region", "/region", "c-fact c-wide", Format::Text),
        Column::new("Nodes", "/nodeCount", "c-fact num", NODES),
        Column::new("Incidents", "/activeIssues", "c-fact num", ACTIVE_INCIDENTS),
        Column::new("Kubernetes", "/version", "c-fact c-wide", Format::Text),
        Column::new("Last check", "/lastHealthCheck", "c-age num dim", Format::Age),
    ],
    default_sort: "name",
    default_order: "By name",
    empty_hint: "A ClusterRegistration in the namespace of this server adds the incidents of another cluster.",
    badges: &[Field::new("", "", STATE)],
    summary: |item| {
        let summary = match (is_true(item, "/connected"), is_true(item, "/degraded")) {
            (false, _) => tr("The cluster does not respond. The numbers are from the last successful check."),
            (true, true) => tr("The cluster responds, but some nodes are not ready."),
            (true, false) => tr("The cluster responds and all nodes are ready."),
        };
        summary.to_owned()
    },
    body: |item| {
        let fields = [
            Field::new("Nodes", "", NODES),
            Field::new("Namespaces", "", Format::Custom(|item| number(item, "/namespaceCount"))),
            Field::new("Active incidents", "", ACTIVE_INCIDENTS),
            Field::new(
                "Active fixes",
                "",
                Format::Custom(|item| number(item, "/activeRemediations")),
            ),
        ];
        panel(tr("Resources"), "", facts(&fields, item))
    },
    facts: &[
        Field::new("Name", "/displayName", Format::Text),
        Field::new("Region", "/region", Format::Text),
        Field::new("Environment", "/environment", Format::Words),
        Field::new("Tier", "/tier", Format::Text),
        Field::new("Kubernetes", "/version", Format::Mono),
        Field::new("Last check", "/lastHealthCheck", Format::DateTime),
        Field::new("Registered", "/creationTimestamp", Format::DateTime),
    ],
    ..KindView::new(&CLUSTERS, "cluster", "clusters")
};

/// Shows a count. The API omits counts of 0.
fn number(item: &Value, pointer: &str) -> Option<AnyView> {
    let count = count(item, pointer);
    Some(view! { <span class:faint={count == 0}>{format_count(count)}</span> })
}
