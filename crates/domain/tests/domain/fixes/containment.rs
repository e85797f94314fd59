//! Fixes that scale a workload to zero.

use super::{fix, record, stored, with_incident};
use jiff::SignedDuration;
use opsdeck_diagnosis::{Cluster, Diagnosis};
use opsdeck_domain::fixes::{
    Execution, FixRecord, FixState, FixSubject, Observed, Origin, incident::Incident, mirror, waiting,
};
use opsdeck_remediation::{Progress, Risk};
use opsdeck_resources::{
    ActionType,
    IssueState::{self, Contained, Detected, Remediating},
    Verb,
};
use opsdeck_testkit::fixtures::{self, action, noon};
use serde_json::json;

fn containment() -> FixRecord {
    let mut record = record(Origin::Rules);
    record.proposal.actions = vec![action(
        ActionType::ScaleDeployment,
        &[("replicas", "0"), ("containment", "true")],
    )];
    record
}

/// Calls `check` some minutes after noon. Without `replicas`, the cluster cannot be read.
fn with<T>(
    state: IssueState,
    replicas: Option<i32>,
    minutes: i64,
    earlier: Option<FixRecord>,
    check: impl Fn(Incident<'_>) -> T,
) -> T {
    let issue = (fixtures::incident().state(state)).with(|issue| issue.metadata.uid = Some(String::new()));
    let now = noon() + SignedDuration::from_mins(minutes);
    let observed = replicas.map(|replicas| {
        let mut cluster = Cluster::default();
        (cluster.add("Deployment", vec![json!(*fixtures::deployment(replicas, &["app"]))])).unwrap();
        Observed::new(cluster, Diagnosis::default(), Vec::new(), now)
    });
    let all_plans = &Vec::from_iter(earlier.map(|record| stored(record, 1)));
    with_incident(&[], |incident| {
        check(Incident {
            subject: Some(FixSubject::Incident(&issue)),
            observed: observed.as_ref(),
            all_plans,
            now,
            ..incident
        })
    })
}

/// Applies a fix at noon, and checks its proof once.
fn checked(mut record: FixRecord, progress: &Progress, incident: &Incident<'_>) -> FixRecord {
    record.change = Some(Execution::new(fix(Risk::High)));
    incident.start_proof(&mut record);
    fixtures::force_state(&mut record, FixState::Applying);
    record.finish_operation(None, noon());
    incident.check_proof(&mut record, Some(progress));
    record
}

fn stopped_for(minutes: i64) -> FixRecord {
    with(Contained, Some(0), minutes, None, |it| {
        checked(containment(), &Progress::Done, &it)
    })
}

#[test]
fn containment_is_never_automatic() {
    assert!(!with_incident(&[], |it| it.terms(&containment(), &fix(Risk::Low))).allows_automatic);
}

#[test]
fn containment_ends_after_soak_time() {
    assert_eq!(stopped_for(1).state(), FixState::Verifying);
    assert!(stopped_for(2).is_contained());
}

#[test]
fn slow_containment_is_not_undone() {
    let pending = Progress::Pending("1 replicas exist".into());
    let record = with(Contained, Some(0), 5, None, |it| checked(containment(), &pending, &it));
    assert!(record.is_contained() && record.message.contains("has not stopped in time"));
}

#[test]
fn incident_is_contained_until_replicas_return() {
    let mut reverted = stopped_for(1);
    reverted.overwritten("", Some("Argo CD has reverted the change.".into()), noon());
    for (state, replicas, record, expected) in [
        (Remediating, Some(2), Some(stopped_for(1)), Contained),
        (Remediating, Some(0), Some(stopped_for(2)), Contained),
        (Contained, None, Some(stopped_for(2)), Contained),
        (Contained, Some(2), Some(stopped_for(2)), Detected),
        (Contained, Some(2), Some(reverted), Detected),
        // The ChatCLI operator leaves no record.
        (Contained, Some(0), None, Contained),
        (Contained, Some(2), None, Detected),
        (Detected, Some(0), None, Detected),
    ] {
        let mut writes = with(state.clone(), replicas, 3, record, |it| mirror::issue_writes(&it));
        let next = match writes.pop().map(|write| write.verb) {
            Some(Verb::PatchStatus(mut patch)) => patch["status"]["state"].take(),
            _ => json!(state),
        };
        assert_eq!(next, json!(expected), "{state} with {replicas:?}");
    }
}

#[test]
fn history_leaves_out_containments() {
    let mut scale = containment();
    scale.proposal.actions = vec![action(ActionType::ScaleDeployment, &[("replicas", "3")])];
    let record = with(Contained, Some(0), 3, Some(stopped_for(2)), |it| {
        waiting::prepared(&scale, Ok(fix(Risk::Low)), "a".into(), &it)
    });
    assert_eq!(record.history, None);
}

#[test]
fn repair_of_stopped_workload_stays() {
    let repair = with(Contained, Some(0), 0, Some(stopped_for(2)), |it| {
        checked(record(Origin::Manifest), &Progress::Done, &it)
    });
    assert_eq!((repair.state(), repair.has_contained), (FixState::Inconclusive, false));
}

#[test]
fn other_incident_starts_no_stopped_workload() {
    let mut earlier = stopped_for(2);
    (earlier.incident.name, earlier.incident.uid) = ("earlier".into(), "earlier".into());
    with(Detected, Some(0), 3, Some(earlier), |incident| {
        let record = waiting::prepared(&record(Origin::Rules), Ok(fix(Risk::Low)), "a".into(), &incident);
        let next = waiting::next(&stored(record, 1), &incident);
        assert!(
            next.message.starts_with("An earlier fix has stopped"),
            "{}",
            next.message
        );
    });
}
