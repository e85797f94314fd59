//! Collects the facts of the cluster that tell which revision was the last good one.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::diagnosis::IncidentDiagnosis;
use opsdeck_diagnosis::{Cause, Change};
use opsdeck_domain::{
    fixes::FixSubject,
    incidents::{evidence::report::deciding_line, record::annotations},
};
use opsdeck_gitops::commits::suspects::{Clues, is_by_owner, only_starts_pods};
use opsdeck_remediation::{Query, Selector};
use serde_json::Value;
use std::collections::BTreeSet;

/// A pod that ran for this long before the problem has worked.
const STABLE_TIME: SignedDuration = SignedDuration::from_mins(15);

pub(super) fn of_report(
    subject: &FixSubject<'_>,
    changes: Vec<Change>,
    signal: &str,
    report: &IncidentDiagnosis,
    onset: Timestamp,
) -> Clues {
    let last_served = subject
        .issue()
        .and_then(|issue| annotations::served_periods(issue).pop());
    let is_from_git = changes.iter().any(|it| is_by_owner(it) && !only_starts_pods(it));
    let is_limit = subject.reference().cause.as_deref() == Some(Cause::OutOfMemory.name()) && is_from_git;
    let is_scheduled = report.pods.is_empty() || report.pods.iter().all(|pod| pod.node.is_some());
    Clues {
        onset,
        recovered_at: last_served.map(|(from, _)| from),
        changes,
        depends_on_config: is_scheduled && !is_limit && signal != Cause::ImageNotFound.signal(),
        evidence: deciding_line(report).to_owned(),
        ..Clues::default()
    }
}

/// Counts the values of the likeliest field. A further one conflicts with the revert of the first.
pub(super) fn suspected_changes(all: &[Change]) -> usize {
    let of_field = all.iter().filter(|change| change.field == all[0].field);
    BTreeSet::from_iter(of_field.map(|change| &change.to)).len()
}

/// Returns the query for the pods of a workload.
pub(super) fn pods_of(live: &Value) -> Option<Query> {
    let labels = live["spec"]["selector"]["matchLabels"].as_object()?.iter();
    let labels = labels.filter_map(|(name, value)| Some(format!("{name}={}", value.as_str()?)));
    Some(Query::List {
        kind: "Pod",
        namespace: live["metadata"]["namespace"].as_str()?.to_owned(),
        selector: Selector::Labels(Vec::from_iter(labels).join(",")),
    })
}

/// Returns the start of the newest pod that has worked.
pub(super) fn worked_at(pods: &[Value], onset: Timestamp) -> Option<Timestamp> {
    let is_healthy = |pod: &Value| {
        let containers = pod["status"]["containerStatuses"].as_array();
        containers.is_some_and(|all| all.iter().all(|it| it["ready"] == true && it["restartCount"] == 0))
    };
    // If all pods are ready during the problem, readiness proves nothing.
    let has_failing = !pods.iter().all(is_healthy);
    let starts = pods.iter().filter_map(|pod| {
        let start = created_at(pod).filter(|start| *start < onset)?;
        let has_lasted = onset.duration_since(start) >= STABLE_TIME;
        (has_lasted || (has_failing && is_healthy(pod))).then_some(start)
    });
    starts.max()
}

pub(super) fn began_with_new_pod(pods: &[Value], onset: Timestamp) -> bool {
    (pods.iter().filter_map(created_at)).any(|start| start <= onset && onset.duration_since(start) < STABLE_TIME)
}

pub(super) fn created_at(object: &Value) -> Option<Timestamp> {
    object["metadata"]["creationTimestamp"].as_str()?.parse().ok()
}
