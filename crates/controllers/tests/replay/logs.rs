//! Answers requests for logs as the kubelet does. Repeated lines are computed when they are read.

use super::{
    behavior::{Behavior, Period},
    cluster::Cluster,
    objects::{items, text, time},
    timeline::Texts,
};
use http::StatusCode;
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use std::{collections::BTreeMap, fmt::Write as _, iter::successors, ops::Range};

/// The single lines of each container, by `namespace/pod/container`.
pub(super) type Lines = BTreeMap<String, Vec<(Timestamp, String)>>;

pub(super) fn read(cluster: &Cluster, pod: &Value, query: &Texts, now: Timestamp) -> (StatusCode, String) {
    let parameter = |name: &str| query.get(name).map_or("", String::as_str);
    let limit = |name: &str| parameter(name).parse().unwrap_or(usize::MAX);
    let node = text(&pod["spec"]["nodeName"]);
    if cluster.nodes.is_down(node) || cluster.nodes.unreachable.contains(node) {
        return (StatusCode::INTERNAL_SERVER_ERROR, "no route to host".into());
    }
    let Some(run) = run(pod, parameter("container"), parameter("previous") == "true") else {
        return (StatusCode::BAD_REQUEST, "the container has no such run".into());
    };
    let started = time(&run["startedAt"]).unwrap_or_default();
    let since = started.max(parameter("sinceTime").parse().unwrap_or_default());
    let (finished, metadata) = (time(&run["finishedAt"]), &pod["metadata"]);
    let (namespace, labels) = (text(&metadata["namespace"]), &metadata["labels"]);
    let workload = format!("{namespace}/{}", text(&labels["app"]));
    if cluster.without_logs.contains(&workload) {
        return (StatusCode::OK, String::new());
    }
    let periods = cluster.periods(&workload);
    let periods = Vec::from_iter(
        periods
            .iter()
            .filter(|it| it.covers(text(&labels["pod-template-hash"]))),
    );
    let mut lines = repeated(
        &periods,
        since..finished.unwrap_or(now),
        limit("tailLines").min(limit("limitBytes")),
    );
    // The status has only whole seconds.
    let end = finished.unwrap_or(now) + SignedDuration::from_secs(1);
    let container = format!("{namespace}/{}/{}", text(&metadata["name"]), parameter("container"));
    let single = cluster.lines.get(&container).into_iter().flatten();
    let single = single.filter(|(time, _)| (since..end).contains(time));
    lines.extend(single.map(|(time, line)| (*time, line.as_str())));
    lines.sort_by_key(|(time, _)| *time);
    let (mut log, has_times) = (String::new(), parameter("timestamps") == "true");
    for (time, line) in &lines[lines.len().saturating_sub(limit("tailLines"))..] {
        if has_times {
            write!(log, "{time:.9} ").unwrap();
        }
        writeln!(log, "{line}").unwrap();
    }
    log.truncate(log.floor_char_boundary(limit("limitBytes")));
    (StatusCode::OK, log)
}

/// Returns the state of the run whose log is requested.
fn run<'a>(pod: &'a Value, container: &str, is_previous: bool) -> Option<&'a Value> {
    let statuses = ["containerStatuses", "initContainerStatuses"].map(|list| items(&pod["status"][list]));
    let status = statuses.into_iter().flatten().find(|it| it["name"] == container)?;
    let current = status["state"].get("running").or(status["state"].get("terminated"));
    current
        .filter(|_| !is_previous)
        .or(status["lastState"].get("terminated"))
}

/// Returns the lines of the steps `log` within a time. Each step is written at most `max` times.
fn repeated<'a>(periods: &[&'a Period], range: Range<Timestamp>, max: usize) -> Vec<(Timestamp, &'a str)> {
    let mut lines = Vec::new();
    for period in periods {
        let Behavior::Log(log) = &period.behavior else { continue };
        if log.instead {
            lines.retain(|(time, _)| !period.includes(*time));
        }
        let end = range.end.min(period.until);
        let last = log.every.map_or(period.from, |every| {
            let count = (end.duration_since(period.from).as_millis() - 1) / every.as_millis();
            period.from + every * i32::try_from(count).unwrap()
        });
        let times = successors(Some(last), |time| Some(*time - log.every?));
        let times = times.take_while(|time| (range.start.max(period.from)..end).contains(time));
        for time in times.take(max) {
            lines.extend(log.lines.iter().map(|line| (time, line.as_str())));
        }
    }
    lines
}
