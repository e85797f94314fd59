//! The health of the workloads by namespace, and of the nodes by zone.

use crate::{
    components::{
        details::{
            figures::collapsed,
            health::{counted, describe, shape, tile, word},
        },
        text::{
            format::plural,
            link::{href, node_href},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    overview::{HealthGroup, NodeItem, Overview},
    workload::{HealthCounts, WorkloadHealth as Health},
};

/// In a larger cluster, each namespace is a bar.
const MAX_TILES: usize = 400;
pub(super) const MAX_UNFOLDED: usize = 20;

/// Shows the first `unfolded` namespaces, and folds the others.
pub(crate) fn workloads(overview: &Overview, unfolded: usize) -> Option<AnyView> {
    let total = Some(overview.workloads.total()).filter(|total| *total > 0)?;
    let legend = overview.workloads.0.iter().map(|(&health, &count)| {
        let page = href(&format!("/workloads?health={health:?}"));
        view! { <li><a href=page>{shape(health)} {counted(health, count)}</a></li> }
    });
    let list = |groups: &[HealthGroup]| {
        view! { <ul class="areas">{groups.iter().map(|it| namespace(it, overview)).collect_view()}</ul> }
    };
    let (first, rest) = overview.namespaces.split_at(unfolded.min(overview.namespaces.len()));
    let rest = (!rest.is_empty()).then(|| {
        let all = view! { {list(rest)} <a class="go" href=href("/workloads")>{tr("All workloads")}</a> };
        collapsed(&tr_format!("{} more", overview.namespace_count - first.len()), all)
    });
    Some(view! {
        <section class="panel map" aria-label=tr("Workloads")>
            <header>
                <h2>{plural(total as u64, "workload", "workloads")} " " <small>{tr("by namespace")}</small></h2>
                <ul class="key">{legend.collect_view()}</ul>
            </header>
            <div class="body">{list(first)} {rest}</div>
        </section>
    })
}

fn namespace(group: &HealthGroup, overview: &Overview) -> AnyView {
    let named = Vec::from_iter(overview.named.iter().filter(|it| it.namespace == group.name));
    let others = group.counts.0.iter().flat_map(|(&health, &count)| {
        (named.iter().filter(|it| it.health == health).count()..count).map(move |_| shape(health))
    });
    let drawing = match overview.workloads.total() {
        ..=MAX_TILES => {
            view! { <span class="vh">{describe(&group.counts)}</span> <span class="shapes">{others.collect_view()}</span> }
        }
        _ => bar(&group.counts),
    };
    let tiles = Vec::from_iter(named.iter().map(|it| tile(it, &group.name)));
    view! {
        <li>
            <a href=href(&Query::default().with("namespace", &group.name).on("/workloads"))>
                <span>{group.name.clone()} <span class="vh">": "</span></span> {drawing}
            </a>
            {(!tiles.is_empty()).then(|| view! { <div class="tiles">{tiles}</div> })}
        </li>
    }
}

fn bar(counts: &HealthCounts) -> AnyView {
    // One failure among a thousand must stay visible.
    let weight = |count: &usize| (count * 100 / counts.total().max(1)).max(4);
    let (total, mut end) = (counts.0.values().map(weight).sum::<usize>(), 0);
    let parts = counts.0.iter().map(|(health, count)| {
        end += weight(count);
        view! { <rect class=format!("{health:?}") x={end - weight(count)} width=weight(count) height="1" /> }
    });
    let parts = parts.collect_view();
    view! {
        <svg class="proportions" viewBox=format!("0 0 {total} 1") preserveAspectRatio="none" aria-hidden="true">{parts}</svg>
        <small>{describe(counts)}</small>
    }
}

pub(super) fn nodes(overview: &Overview) -> Option<AnyView> {
    let total = overview.zones.iter().map(|it| it.counts.total()).reduce(|a, b| a + b)?;
    let has_zones = overview.zones.iter().any(|it| !it.name.is_empty());
    let has_all = overview.nodes.len() == total;
    let zones = overview.zones.iter().map(|zone| {
        let nodes = || overview.nodes.iter().filter(|it| it.zone == zone.name);
        let unhealthy = nodes().filter(|it| it.health != Health::Healthy);
        let names = unhealthy.map(|it| view! { <b>{shape(it.health)} " " <a href=node_href(&it.name)>{it.name.clone()}</a></b> });
        let name = if zone.name.is_empty() && has_zones { tr("No zone") } else { &zone.name };
        let drawing = match has_all {
            true => view! { <small>{describe(&zone.counts)}</small> <div class="machines">{nodes().map(node).collect_view()}</div> },
            false => bar(&zone.counts),
        };
        view! { <li><span>{name.to_owned()}</span> {drawing} {names.collect_view()}</li> }
    });
    let has_memory = has_all && overview.nodes.iter().any(|it| it.memory_percent.is_some());
    Some(view! {
        <section class="panel map" id="nodes" aria-label=tr("Nodes")>
            <header><h2>{plural(total as u64, "node", "nodes")} " " <small>{has_zones.then(|| tr("by zone"))}</small></h2></header>
            <ul class="body zones">{zones.collect_view()}</ul>
            {has_memory.then(|| view! { <footer>{tr("Fill: memory in use, 0 to 100%")}</footer> })}
        </section>
    })
}

fn node(node: &NodeItem) -> AnyView {
    let mut text = format!("{}: {}", node.name, word(node.health));
    text.extend(node.memory_percent.map(|it| tr_format!(", memory {}%", it)));
    let drawing = match node.memory_percent.filter(|_| node.health == Health::Healthy) {
        Some(percent) => view! { <svg><rect width="100%" height=format!("{percent}%") /></svg> },
        None => shape(node.health),
    };
    view! { <a class=format!("{:?}", node.health) href=node_href(&node.name) title=text>{drawing}</a> }
}
