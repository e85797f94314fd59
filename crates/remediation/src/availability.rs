//! Number of replicas that keep serving while a workload changes.

use crate::object::Object as _;
use opsdeck_api::{Phrase, WorkloadKind, phrase};
use serde_json::Value;

/// Describes the effect of a change on the serving replicas. None for other kinds than Deployments,
/// StatefulSets and DaemonSets.
pub fn describe(before: &Value, after: &Value) -> Option<Phrase> {
    let (wanted, available, strategy) = match WorkloadKind::of(after.kind())? {
        WorkloadKind::Deployment => (after.replicas(), "/status/availableReplicas", "/spec/strategy"),
        WorkloadKind::StatefulSet => (after.replicas(), "/status/readyReplicas", "/spec/updateStrategy"),
        WorkloadKind::DaemonSet => (
            before.number("/status/desiredNumberScheduled"),
            "/status/numberAvailable",
            "/spec/updateStrategy",
        ),
        WorkloadKind::ReplicaSet | WorkloadKind::Job | WorkloadKind::CronJob => return None,
    };
    let (available, strategy) = (before.number(available), after.at(strategy));
    if wanted == 0 {
        return Some("No replicas stay available.".into());
    }
    if before.template() == after.template() {
        return Some(match (wanted < available, available) {
            (true, _) => phrase!("{} of {} replicas stay available.", wanted, available),
            (false, 0) => "No pod is available right now.".into(),
            (false, _) => phrase!("All {} available replicas stay up.", available),
        });
    }
    if *after.at("/spec/paused") == true {
        return Some("The rollout is paused, so the change has no effect until somebody resumes it.".into());
    }
    let serving = available.min(wanted - max_unavailable(after.kind(), strategy, wanted));
    Some(match strategy.text("/type") {
        "Recreate" => "No pod is available until the new pods are ready (strategy Recreate).".into(),
        "OnDelete" => "Running pods get the change only when somebody deletes them (strategy OnDelete).".into(),
        _ if serving <= 0 => "All pods may be unavailable while they are replaced.".into(),
        _ => phrase!(
            "At least {} of {} replicas stay available while the pods are replaced.",
            serving,
            wanted
        ),
    })
}

/// Describes the effect of deleting some of the pods of a workload.
pub(crate) fn without_pods(pods: &[&Value], deleted: &[&Value]) -> Phrase {
    let remaining = pods.iter().filter(|pod| !deleted.contains(pod));
    match remaining.filter(|pod| pod.condition("Ready").is_some()).count() {
        0 => "No pod is available until a new pod is ready.".into(),
        serving => phrase!("{} of {} replicas stay available.", serving, pods.len()),
    }
}

/// A Deployment rounds percentages down, the other kinds round up.
pub(crate) fn max_unavailable(kind: &str, strategy: &Value, replicas: i64) -> i64 {
    let limit = strategy.at("/rollingUpdate/maxUnavailable");
    let (default, rounding) = if kind == "Deployment" {
        (replicas / 4, 0)
    } else {
        (1, 99)
    };
    let percent = limit.as_str().and_then(|text| text.trim_end_matches('%').parse().ok());
    let share = percent.map(|percent| replicas.saturating_mul(percent).saturating_add(rounding) / 100);
    limit.as_i64().or(share).unwrap_or(default)
}
