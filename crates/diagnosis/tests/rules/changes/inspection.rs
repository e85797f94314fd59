//! The changes and the rollback of a workload that looks healthy.

use opsdeck_diagnosis::{Inspection, ResourceRef, inspect};
use serde_json::json;

use super::{
    ago, cluster,
    workload::{DAY, State, Workload, deployment},
};
use crate::NOW;

/// The minutes since the start of the problem.
const SINCE: i64 = 10;

fn problem(kind: &str, name: &str) -> (ResourceRef, jiff::Timestamp) {
    let object = json!({"kind": kind, "namespace": "shop", "name": name});
    (serde_json::from_value(object).unwrap(), ago(SINCE).parse().unwrap())
}

fn inspection(workload: Workload) -> Inspection {
    let problems = ["Deployment", "StatefulSet", "DaemonSet", "Rollout"].map(|kind| problem(kind, "web"));
    let cluster = cluster(&workload.pod(5, State::Ready).objects());
    let inspections = inspect(&cluster, &problems, 1, NOW.parse().unwrap());
    inspections.into_values().next().unwrap()
}

fn released(workload: Workload, minutes_ago: i64) -> Workload {
    workload.set(minutes_ago, "image", format!("shop/web:at-{minutes_ago}").into())
}

#[test]
fn only_rollout_shortly_before_is_suspect() {
    let at = |minutes_ago| released(deployment(), minutes_ago);
    let image = json!({"f:image": {}});
    for (case, workload, revision) in [
        ("deployment", at(15), Some(1)),
        ("stateful set", released(Workload::new("StatefulSet"), 15), Some(1)),
        ("daemon set", released(Workload::new("DaemonSet"), 15), Some(1)),
        ("two rollouts", released(at(30), 15), Some(2)),
        ("restarted since", at(15).restart(6), Some(1)),
        ("start of the window", at(SINCE + 60), Some(1)),
        ("before the window", at(SINCE + 61), None),
        ("no rollout", deployment(), None),
        ("restart", deployment().restart(15), None),
        ("after the start", at(SINCE - 1), None),
        ("replaced after the start", released(at(15), 6), None),
        ("rollback", at(30).undo().managed_by("kubectl", 15, image.clone()), None),
        ("own fix", at(15).managed_by("opsdeck", 15, image), None),
        ("operator", released(Workload::new("Rollout"), 15), None),
    ] {
        let suspect = inspection(workload).suspect;
        assert_eq!(suspect.map(|suspect| suspect.earlier_revision), revision, "{case}");
    }
}

#[test]
fn changes_are_of_the_day_before() {
    let workload = released(deployment().limit(2 * DAY, "96Mi").limit(180, "64Mi"), 15);
    let inspection = inspection(workload.limit(6, "256Mi"));
    let changes: Vec<_> = inspection.changes.iter().map(|change| change.summary()).collect();
    assert_eq!(
        changes,
        [
            "container app: image shop/web:1 → shop/web:at-15",
            "container app: memory limit 96Mi → 64Mi"
        ]
    );
    assert_eq!(inspection.situation.pods[0].name, "web-0");
}

#[test]
fn unknown_workloads_do_not_count() {
    let problems = [problem("Deployment", "missing"), problem("Deployment", "web")];
    let inspections = inspect(&cluster(&deployment().objects()), &problems, 1, NOW.parse().unwrap());
    assert_eq!(Vec::from_iter(inspections.keys()), [&problems[1].0]);
}
