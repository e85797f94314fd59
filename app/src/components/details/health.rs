//! The shapes and words for the health of workloads and nodes.

use crate::{
    components::text::{
        format::{capitalize, format_count},
        link::workload_href,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    diagnosis::ReplicaCount,
    workload::{HealthCounts, WorkloadHealth as Health, WorkloadItem, WorkloadProblem},
};

/// More replicas are drawn as a share of this number.
const MAX_PIPS: i64 = 8;

pub(crate) fn word(health: Health) -> &'static str {
    tr(health.label())
}

/// Renders the shape alone, so a text must name the health.
pub(crate) fn shape(health: Health) -> AnyView {
    view! { <i class=format!("shape {health:?}")></i> }
}

pub(crate) fn label(health: Health) -> AnyView {
    view! { <span class=format!("health {health:?}")>{shape(health)} {word(health)}</span> }
}

/// Like [`label`], but a workload that wants no replicas is not called healthy.
pub(crate) fn workload_label(health: Health, replicas: Option<ReplicaCount>) -> AnyView {
    if health == Health::Healthy && replicas.is_some_and(|count| count.desired == 0) {
        return view! { <span class="health Unknown">{shape(Health::Unknown)} {tr("Scaled to 0")}</span> };
    }
    label(health)
}

/// Returns a text such as `1 failing, 17 healthy`.
pub(crate) fn describe(counts: &HealthCounts) -> String {
    Vec::from_iter(counts.0.iter().map(|(health, count)| counted(*health, *count))).join(", ")
}

pub(crate) fn counted(health: Health, count: usize) -> String {
    let count = format_count(count as u64);
    match health {
        // Other languages have a plural of these words.
        Health::Affected if count != "1" => tr_format!("{} affected", count),
        Health::Silenced if count != "1" => tr_format!("{} silenced", count),
        Health::Unknown if count != "1" => tr_format!("{} unknown", count),
        Health::Healthy if count != "1" => tr_format!("{} healthy", count),
        _ => format!("{count} {}", word(health).to_lowercase()),
    }
}

/// Tells why a workload is not healthy, as far as that is known.
pub(crate) fn reason(item: &WorkloadItem) -> Option<String> {
    let progress = || Some(tr_format!("{} of {} updated", item.updated?, item.replicas?.desired));
    (item.problem.as_ref().map(|it| problem(it, &item.name))).or_else(progress)
}

pub(crate) fn problem(problem: &WorkloadProblem, workload: &str) -> String {
    match &problem.resource {
        None => tr("Cause outside your namespaces").into(),
        Some(root) if root.is_group() => crate::components::text::title::translate_title(&problem.title),
        Some(root) if root.name == workload => capitalize(tr(&problem.title)),
        Some(root) if problem.calls => tr_format!("Calls {}", root.name),
        Some(root) => format!("{}: {}", root.name, tr(&problem.title)),
    }
}

/// Renders a link to a workload. Its namespace is named unless it is `within`.
pub(crate) fn tile(item: &WorkloadItem, within: &str) -> AnyView {
    tile_with_note(item, within, reason(item))
}

pub(crate) fn tile_with_note(item: &WorkloadItem, within: &str, note: Option<String>) -> AnyView {
    let namespace = (item.namespace != within).then(|| format!("{}/", item.namespace));
    view! {
        <a class=format!("tile {:?}", item.health) href=workload_href(&item.resource())>
            {shape(item.health)} <span>{namespace} <b>{item.name.clone()}</b></span>
            <span class="vh">{format!(": {}. ", word(item.health))}</span>
            {note.map(|text| view! { <small>{text}</small> })}
        </a>
    }
}

/// Draws a number of replicas. A text must give the numbers.
pub(crate) fn pips(part: i64, whole: i64) -> AnyView {
    let shown = whole.min(MAX_PIPS);
    let pips = (0..shown).map(|at| view! { <i class:on={at < part * shown / whole}></i> });
    view! { <span class="pips" class:partial={part < whole}>{pips.collect_view()}</span> }
}

pub(crate) fn gauge(percent: u8) -> AnyView {
    view! {
        <span class="gauge" class:near={percent >= 75}>
            <svg aria-hidden="true"><rect width=format!("{percent}%") height="100%" /></svg> {format!("{percent}%")}
        </span>
    }
}
