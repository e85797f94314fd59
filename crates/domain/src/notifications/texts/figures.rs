//! The impact of an incident in numbers that are true when a message is sent.

use crate::incidents::evidence::graph;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    diagnosis::IncidentDiagnosis,
    graph::{IncidentGraph, IncidentSeries},
};
use opsdeck_diagnosis::{MAX_TRENDS, Signal};

/// An older measurement is not called "now". Sources measure at least once a minute.
const MAX_FIGURE_AGE: SignedDuration = SignedDuration::from_secs(90);

/// Returns a text such as `1 of 3 replicas ready; memory: 90 MiB before, 180 MiB at worst`.
pub(super) fn impact(report: &IncidentDiagnosis, now: Timestamp) -> String {
    let affected = match report.affected_count {
        0 => None,
        1 => Some("1 other object affected".to_owned()),
        count => Some(format!("{count} other objects affected")),
    };
    let counts: Vec<_> = replicas(report).into_iter().chain(affected).collect();
    let mut parts = vec![counts.join(", ")];
    parts.extend(trends(report, &[], now));
    parts.retain(|part| !part.is_empty());
    parts.join("; ")
}

/// Returns the replicas, and the first series that has moved. The cause tells of restarts, and the
/// list of affected workloads of their replicas.
pub(super) fn main_impact(report: &IncidentDiagnosis, now: Timestamp) -> String {
    let trend = trends(report, &[Signal::ReadyReplicas, Signal::Restarts], now)
        .into_iter()
        .next();
    Vec::from_iter(replicas(report).into_iter().chain(trend)).join("; ")
}

fn replicas(report: &IncidentDiagnosis) -> Option<String> {
    (report.replicas).map(|count| format!("{} of {} replicas ready", count.ready, count.desired))
}

fn trends(report: &IncidentDiagnosis, left_out: &[Signal], now: Timestamp) -> Vec<String> {
    let Some(graph) = &report.graph else {
        return Vec::new();
    };
    let is_wanted = |series: &&IncidentSeries| !left_out.iter().any(|it| series.signal == it.name());
    let series = graph.series.iter().take(MAX_TRENDS).filter(is_wanted);
    series
        .filter_map(|series| figures(series, graph, report, now))
        .collect()
}

/// Returns None if a series tells nothing about the problem.
fn figures(
    series: &IncidentSeries,
    graph: &IncidentGraph,
    report: &IncidentDiagnosis,
    now: Timestamp,
) -> Option<String> {
    let mut view = series.view.clone()?;
    // The counts already have the ready replicas.
    if report.replicas.is_some() && series.signal == Signal::ReadyReplicas.name() {
        return None;
    }
    let is_down = view.object.is_none() && report.replicas.is_some_and(|count| count.ready == 0);
    let is_fresh = graph::measured_at(graph, series).is_some_and(|at| now.duration_since(at) <= MAX_FIGURE_AGE);
    if !is_fresh || (is_down && graph::tells_of_serving(series)) {
        view.latest = None;
    }
    let mut since_start = [&view.worst, &view.latest].into_iter().flatten();
    let has_moved = since_start.any(|figure| Some(figure) != view.before.as_ref());
    has_moved.then(|| view.summary())
}
