//! Registered clusters.

use super::{Cell, KindView, ObjectView, convert};
use crate::{
    components::details::{
        badge::StateLabel,
        field::{date, facts, mono, number, plain, state, words},
        panel::panel,
    },
    tr,
};
use opsdeck_api::cluster::{CLUSTERS, ClusterItem};

pub(crate) static VIEW: KindView = KindView {
    row: |item, _| convert(item).map(row),
    page: |object, _| convert(&object.spec).map(page),
    empty_hint: "A ClusterRegistration in the namespace of this server adds the incidents of another cluster.",
    ..KindView::new(&CLUSTERS, "cluster", "clusters")
};

fn row(item: ClusterItem) -> Vec<Cell> {
    vec![
        Cell::state("", StateLabel::cluster(item.connected, item.degraded)),
        Cell::link("Cluster", mono(&item.name)).detail(plain(&item.display_name)),
        Cell::new("Environment", "", "c-res", words(&item.environment)).detail(plain(&item.tier)),
        Cell::new("Region", "", "c-fact c-wide", plain(&item.region)),
        Cell::number("Nodes", "", item.node_count.into()),
        Cell::number("Incidents", "", item.active_issues.into()),
        Cell::new("Kubernetes", "", "c-fact c-wide", plain(&item.version)),
        Cell::since("Last check", "", &item.last_health_check),
    ]
}

fn page(item: ClusterItem) -> ObjectView {
    let summary = match (item.connected, item.degraded) {
        (false, _) => tr("The cluster does not respond. The numbers are from the last successful check."),
        (true, true) => tr("The cluster responds, but some nodes are not ready."),
        (true, false) => tr("The cluster responds and all nodes are ready."),
    };
    let counts = [
        ("Nodes", item.node_count),
        ("Namespaces", item.namespace_count),
        ("Active incidents", item.active_issues),
        ("Active fixes", item.active_remediations),
    ];
    let counts = counts.map(|(label, count)| (label, Some(number(count.into(), ""))));
    ObjectView {
        badges: vec![state(StateLabel::cluster(item.connected, item.degraded))],
        summary: summary.to_owned(),
        body: Some(panel(tr("Resources"), "", facts(counts.into()))),
        facts: vec![
            ("Name", plain(&item.display_name)),
            ("Region", plain(&item.region)),
            ("Environment", words(&item.environment)),
            ("Tier", plain(&item.tier)),
            ("Kubernetes", mono(&item.version)),
            ("Last check", date(&item.last_health_check)),
            ("Registered", date(&item.creation_timestamp)),
        ],
        ..ObjectView::default()
    }
}
