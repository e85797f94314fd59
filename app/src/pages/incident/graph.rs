//! The graph of an incident. The server has drawn its lines and formatted its numbers.

use super::outages::outages;
use crate::{
    components::{
        details::figures::collapsed,
        text::{
            format::{capitalize, format_percent},
            time::{Clock, parse_time, short_time_view},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_router::hooks::use_location;
use opsdeck_api::{
    Number, Query,
    diagnosis::{EvidenceOrigin, IncidentDiagnosis},
    fix::IncidentFixes,
    graph::{HEIGHT, IncidentGraph, IncidentSeries, SeriesView, WIDTH},
    incident::{IncidentItem, IncidentStatus},
};
use serde_json::json;

const LOG_ERRORS: &str = "log_errors_per_minute";
/// In percent of the width.
const MIN_LABELED_GAP: i64 = 8;

/// The class, the label and the time of a vertical line.
pub(crate) type Mark = (&'static str, &'static str, i64);

pub(super) fn fix_times(fixes: &IncidentFixes) -> Vec<String> {
    Vec::from_iter(fixes.items.iter().rev().filter_map(|it| it.applied_at.clone()))
}

pub(super) fn of_incident(item: &IncidentItem, diagnosis: &IncidentDiagnosis, fix_times: &[String]) -> Option<AnyView> {
    let change = diagnosis
        .changes
        .iter()
        .filter(|it| it.is_suspect())
        .take(1)
        .filter_map(|it| it.time.as_ref());
    let applied = fix_times.iter().map(|at| ("at-fix", tr("Fix"), at));
    let marks = change.map(|at| ("at-change", tr("Change"), at)).chain(applied);
    let marks = marks.filter_map(|(class, label, at)| Some((class, label, parse_time(at)?)));
    let shown = beside_clues(diagnosis.graph.as_ref()?, diagnosis)?;
    graph(&shown, Some(item), marks.collect())
}

/// Omits a count of errors that stays at 0 although a clue quotes a log. Such a count lacks the
/// failing pods. Returns None if no series remains.
pub(super) fn beside_clues(graph: &IncidentGraph, diagnosis: &IncidentDiagnosis) -> Option<IncidentGraph> {
    let mut graph = graph.clone();
    if diagnosis.clues.iter().any(|clue| clue.origin == EvidenceOrigin::Log) {
        let has_errors = |series: &IncidentSeries| series.values.iter().flatten().any(|count| count.0 > 0.0);
        graph.series.retain(|it| it.signal != LOG_ERRORS || has_errors(it));
    }
    (!graph.series.is_empty()).then_some(graph)
}

/// Turns successful requests into failed ones, which the other parts of the pages name.
fn with_failures(graph: &IncidentGraph) -> IncidentGraph {
    let mut graph = graph.clone();
    for series in graph.series.iter_mut().filter(|it| is_mirrored(it)) {
        let failed = |share: Option<Number>| share.map(|it| Number(1.0 - it.0));
        series.values = series.values.iter().map(|it| failed(*it)).collect();
        let shares = [series.before, series.worst, series.latest];
        if let Some(view) = &mut series.view {
            view.title = "failed requests".into();
            [view.before, view.worst, view.latest] = shares.map(|it| failed(it).map(|it| format_percent(it.0)));
        }
    }
    graph
}

/// Only a view with a unit has a scale from 0 to 100 %, in which the line can be mirrored.
fn is_mirrored(series: &IncidentSeries) -> bool {
    series.signal == "success_ratio" && series.view.as_ref().is_some_and(|it| it.unit.is_some())
}

/// Returns whether a series shows the problem. One that begins after its start has only bad values.
fn has_moved(series: &IncidentSeries) -> bool {
    let mut values = series.values.iter().flatten().map(|it| it.0);
    let usual = match series.signal.as_str() {
        "ready_replicas" if series.worst == Some(Number(0.0)) => return true,
        _ if is_mirrored(series) => Some(0.0),
        _ => series.before.map(|it| it.0).or(values.next()),
    };
    values.any(|value| Some(value) != usual)
}

/// Returns the periods in which no line has a value, as shares of the width in percent.
fn gaps(lines: &[&IncidentSeries], (from, until): (i64, i64), step: u32) -> Vec<(i64, i64)> {
    let percent = |index: usize| (index as i64 * i64::from(step) * 100 / (until - from).max(1)).min(100);
    let count = lines.iter().map(|it| it.values.len()).max().unwrap_or_default();
    let is_known = |index: &usize| lines.iter().any(|it| matches!(it.values.get(*index), Some(Some(_))));
    // The latest value continues its line to the end.
    let end = lines.iter().all(|it| it.latest.is_none()).then_some(count);
    let (mut gaps, mut start) = (Vec::new(), 0);
    for index in (0..count).filter(is_known).chain(end) {
        gaps.extend((index > start).then(|| (percent(start), percent(index))));
        start = index + 1;
    }
    gaps
}

/// Returns the data from which `app/js/readout.js` shows the values under the pointer.
fn readout(lines: &[&IncidentSeries], (from, until): (i64, i64), step: u32) -> Option<String> {
    let unit = lines.first()?.view.as_ref()?.unit.as_ref()?;
    let line = |series: &&IncidentSeries| {
        let values = series
            .values
            .iter()
            .map(|it| it.map(|it| (it.0 / unit.size.0 * 100.0).round() / 100.0));
        json!([series.resource.name, values.collect::<Vec<_>>()])
    };
    let lines: Vec<_> = lines.iter().map(line).collect();
    Some(json!({"from": from, "until": until, "step": step, "suffix": unit.suffix, "lines": lines}).to_string())
}

/// Shows one signal at a time. The parameter `graph` of the page selects it.
pub(crate) fn graph(graph: &IncidentGraph, incident: Option<&IncidentItem>, mut marks: Vec<Mark>) -> Option<AnyView> {
    let graph = &with_failures(graph);
    let period = (parse_time(&graph.from)?, parse_time(&graph.until)?);
    marks.retain(|(.., at)| *at >= period.0);
    let is_open = incident.is_none_or(IncidentItem::is_open);
    let mut signals: Vec<&IncidentSeries> = Vec::new();
    for series in &graph.series {
        if signals.iter().all(|known| known.signal != series.signal) {
            signals.push(series);
        }
    }
    let is_steady = |signal: &str| !graph.series.iter().any(|it| it.signal == signal && has_moved(it));
    signals.sort_by_key(|it| (is_steady(&it.signal), it.limit.is_none(), it.signal == "ready_replicas"));
    let location = use_location();
    let names = Vec::from_iter(signals.iter().map(|it| it.signal.clone()));
    let (page, query) = (location.pathname, move || Query::parse(&location.search.get()));
    let is_selected = move |name: &String| query().first("graph") == Some(name.as_str());
    let selected = move || names.iter().position(is_selected).unwrap_or(0);
    let parts = signals.iter().enumerate().filter_map(|(index, first)| {
        let (view, of_tab, of_plot) = (first.view.as_ref()?, selected.clone(), selected.clone());
        let href = untrack(|| query().with("graph", &first.signal).on(&page.get()));
        let tab = view! { <a href=href aria-current=move || (of_tab() == index).then_some("true") data-noscroll="">{capitalize(tr(&view.title))}</a> };
        let lines = Vec::from_iter(graph.series.iter().filter(|it| it.signal == first.signal));
        let plot = plot(&lines, view, period, graph.step_seconds, incident.map(|it| &it.status), &marks);
        // Opsdeck counts only in ready pods, but a team's own query can cover all pods.
        let caveat = (first.signal == LOG_ERRORS).then(|| {
            let of_caveat = selected.clone();
            view! { <p class="caveat dim" hidden=move || of_caveat() != index>{tr("May omit the errors of pods that are not ready.")}</p> }
        });
        Some((tab, view! { <div class="plot" role="img" aria-label=numbers(view, is_open) hidden=move || of_plot() != index>{plot}</div> {caveat} }))
    });
    let (tabs, plots): (Vec<_>, Vec<_>) = parts.unzip();
    let rows = graph.views().map(|view| view! { <li>{numbers(view, is_open)}</li> });
    let marks = (marks.into_iter()).map(|(_, label, at)| view! { <li>{label} " " {short_time_view(at)}</li> });
    Some(view! {
        <section class="panel graph" aria-label=tr("Graph")>
            <header><div class="tabs">{tabs}</div></header>
            {plots}
            {collapsed(tr("Values"), view! { <ol>{rows.collect_view()}</ol> <ol class="marks">{marks.collect_view()}</ol> })}
        </section>
    })
}

fn plot(
    lines: &[&IncidentSeries],
    first: &SeriesView,
    (from, until): (i64, i64),
    step: u32,
    status: Option<&IncidentStatus>,
    marks: &[Mark],
) -> AnyView {
    // A fix can be newer than the last update of the graph.
    let x = |at: i64| (at.min(until) - from).max(0) * WIDTH / (until - from).max(1);
    let outages = status.map(outages).unwrap_or_default().into_iter();
    let outages = Vec::from_iter(outages.map(|(start, end)| (x(start), end.map_or(WIDTH, x))));
    let (start, end) = outages.last().copied().unwrap_or((0, WIDTH));
    let bands = String::from_iter(
        outages
            .iter()
            .map(|(start, end)| format!("M{start} 0H{end}V{HEIGHT}H{start}z")),
    );
    let missing = gaps(lines, (from, until), step).into_iter().map(|(start, end)| {
        let label = (end - start >= MIN_LABELED_GAP).then(|| view! { <p>{tr("no data")}</p> });
        view! { <foreignObject x=format!("{start}%") width=format!("{}%", end - start) height="100%">{label}</foreignObject> }
    });
    let line = |class: &'static str, path: String| view! { <path class=class d=path /> };
    let steps = (first.scale.len() as i64 - 1).max(1);
    let grid = (0..=steps).map(|index| format!("M0 {}H{WIDTH}", index * HEIGHT / steps));
    // The limit is known only for the time of the problem.
    let limit = (first.limit.as_ref()).map(|it| line("limit", format!("M{start} {}H{end}", it.y)));
    let limit_label = first
        .limit
        .as_ref()
        .map(|it| match status.and_then(|it| it.ended_at.as_ref()) {
            Some(_) => tr_format!("Limit during the outage: {}", decimals(&it.label)),
            None => tr_format!("Total limit {}", decimals(&it.label)),
        });
    let names = lines.iter().map(|it| view! { <li>{it.resource.name.clone()}</li> });
    let mirror = lines
        .iter()
        .any(|it| is_mirrored(it))
        .then(|| format!("matrix(1 0 0 -1 0 {HEIGHT})"));
    // Each label has its own row, so that close marks do not overlap.
    let labels = marks.iter().map(|&(class, label, at)| {
        let (clock, side) = (Clock::current(), if 2 * x(at) > WIDTH { "end" } else { "start" });
        view! {
            <svg class=class><svg x=format!("{}%", (100 * x(at)) as f64 / WIDTH as f64)>
                <polygon points="0,3 5,8 0,13 -5,8" /> <text class=side y="12">{move || format!("{label} {}", clock.short_time(at))}</text>
            </svg></svg>
        }
    });
    view! {
        <div class="flags">{labels.collect_view()}</div>
        <div class="scale">{first.scale.iter().map(|label| view! { <span>{decimals(label)}</span> }).collect_view()}</div>
        <svg viewBox=format!("0 0 {WIDTH} {HEIGHT}") preserveAspectRatio="none" aria-hidden="true" data-series=readout(lines, (from, until), step)>
            {(!bands.is_empty()).then(|| line("outage", bands))}
            {line("rules", grid.collect())} {limit}
            {marks.iter().map(|(class, _, at)| line(class, format!("M{} 0V{HEIGHT}", x(*at)))).collect_view()}
            <g transform=mirror>{lines.iter().flat_map(|it| &it.view).map(|view| line("values", view.path.clone())).collect_view()}</g>
        </svg>
        <svg class="gaps">{missing.collect_view()}</svg>
        <p class="axis">{short_time_view(from)} " " {short_time_view(from.midpoint(until))} " " {short_time_view(until)}</p>
        <ul class="lines">
            {names.collect_view()}
            {limit_label.map(|label| view! { <li class="limit">{label}</li> })}
        </ul>
    }
}

/// Returns the text alternative of a line: "Memory 90 MiB before, 20 MiB at worst, 80 MiB now".
fn numbers(series: &SeriesView, is_open: bool) -> String {
    let title = match &series.object {
        Some(object) => format!("{object}: {}", tr(&series.title)),
        None => capitalize(tr(&series.title)),
    };
    let mut parts = Vec::from_iter(series.before.iter().map(|it| tr_format!("{} before", it)));
    parts.extend(series.worst.iter().map(|it| tr_format!("{} at worst", it)));
    parts.extend(series.overall.iter().map(|it| tr_format!("{} overall", it)));
    parts.push(match &series.latest {
        None => tr("no recent data").to_owned(),
        Some(latest) if is_open => tr_format!("{} now", latest),
        Some(latest) => tr_format!("{} at the end", latest),
    });
    format!("{title} {}", decimals(&parts.join(", ")))
}

/// Some languages use a decimal comma.
fn decimals(numbers: &str) -> String {
    numbers.replace('.', tr("."))
}
