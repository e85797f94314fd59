//! The limits of attempts and of automatic approval, and the time limits of a running fix.

use super::{applied, approved, fix, record, stored, with_incident};
use jiff::SignedDuration;
use opsdeck_domain::fixes::{
    AutomaticFixes, FixRecord, FixState, Observed, Origin, Settings, incident::Incident, mirror, waiting,
};
use opsdeck_remediation::{Progress, Risk};
use opsdeck_resources::Verb;
use opsdeck_testkit::fixtures::noon;
use serde_json::json;
use std::sync::Arc;

#[test]
fn namespace_gets_half_of_hourly_limit() {
    let (mut started, settings) = (AutomaticFixes::default(), Settings::default());
    let mut start = |namespace, plan, minutes| {
        started.add(namespace, plan, &settings, noon() + SignedDuration::from_mins(minutes));
        started.has(plan)
    };
    assert_eq!(
        ["a", "a", "b", "c", "d"].map(|plan| start("shop", plan, 0)),
        [true, true, true, true, false]
    );
    assert_eq!(["e", "f", "g"].map(|plan| start("bank", plan, 59)), [true, true, false]);
    assert!(start("shop", "h", 60));
}

#[test]
fn deleted_plan_prevents_automatic_approval() {
    with_incident(&[], |incident| {
        let record = waiting::prepared(&record(Origin::Rules), Ok(fix(Risk::Low)), "a".into(), &incident);
        let automatic = &mut AutomaticFixes::default();
        automatic.add("shop", "deleted", incident.settings, noon());
        let next = waiting::next(&stored(record, 1), &Incident { automatic, ..incident });
        assert!(next.message.starts_with("An earlier plan"), "{}", next.message);
    });
}

#[test]
fn outage_does_not_end_waiting_undo() {
    with_incident(&[], |incident| {
        let mut record = FixRecord::clone(&approved(fix(Risk::Low), &incident).record);
        opsdeck_testkit::fixtures::force_state(&mut record, FixState::Undoing);
        record.set_state(FixState::Undoing, "");
        let mut seconds = (0..=30).chain(5000..6000);
        let ended = seconds.find(|second| {
            let now = noon() + SignedDuration::from_secs(*second);
            record.wait_for("no response".into(), SignedDuration::from_secs(60), now);
            record.has_ended()
        });
        assert_eq!(ended, Some(5030));
    });
}

#[test]
fn unreadable_kind_ends_proof_in_time() {
    with_incident(&[], |incident| {
        let mut record = FixRecord::clone(&approved(fix(Risk::Low), &incident).record);
        incident.start_proof(&mut record);
        opsdeck_testkit::fixtures::force_state(&mut record, FixState::Applying);
        record.finish_operation(None, noon());
        let ended = (0..900).step_by(10).find(|second| {
            let now = noon() + SignedDuration::from_secs(*second);
            let observed = Observed::new(Default::default(), Default::default(), vec!["Deployment".into()], now);
            let later = Incident {
                observed: Some(&observed),
                policies: Vec::new(),
                now,
                ..incident.clone()
            };
            later.check_proof(&mut record, Some(&Progress::Done));
            record.has_ended()
        });
        assert_eq!((ended, record.state()), (Some(300), FixState::Inconclusive));
    });
}

#[test]
fn third_unfinished_dry_run_refuses_fix() {
    let records = std::iter::successors(Some(record(Origin::Manifest)), |record| {
        Some(waiting::before_dry_run(record, noon()))
    });
    let states: Vec<_> = records.skip(3).take(2).map(|record| record.state()).collect();
    assert_eq!(states, [FixState::Preparing, FixState::Refused]);
}

#[test]
fn three_recent_failures_stop_automatic_approval() {
    let ended = |namespace: &str, state, minutes_ago| {
        let mut other = record(Origin::Rules);
        (other.incident.name, other.incident.uid) = ("cart".into(), "cart".into());
        other.incident.problem.name = "cart".into();
        let mut plan = applied(other, state, minutes_ago);
        Arc::make_mut(&mut plan.object).metadata.namespace = Some(namespace.into());
        plan
    };
    let failed = |minutes_ago| ended("shop", FixState::Failed, minutes_ago);
    for (third, is_stopped) in [
        (failed(59), true),
        (failed(60), false),
        (ended("bank", FixState::Failed, 1), false),
        (ended("shop", FixState::Inconclusive, 1), false),
    ] {
        let all_plans = &[failed(1), failed(2), third];
        let request = with_incident(&[], |incident| {
            let record = waiting::prepared(&record(Origin::Rules), Ok(fix(Risk::Low)), "a".into(), &incident);
            let next = waiting::next(&stored(record, 1), &Incident { all_plans, ..incident });
            mirror::request(&stored(next, 1)).unwrap()
        });
        let reason = request.status.unwrap().conditions.remove(0).message;
        assert_eq!(reason.starts_with("3 fixes have failed"), is_stopped, "{reason}");
    }
}

#[test]
fn instance_sets_attempts_before_escalation() {
    for (given, failures, state, max) in [
        (json!(null), 1, "Detected", 2),
        (json!(null), 2, "Escalated", 2),
        (json!({}), 4, "Detected", 5),
        (json!({"maxRemediationAttempts": 1}), 1, "Escalated", 1),
    ] {
        let aiops = serde_json::from_value::<Option<_>>(given).unwrap();
        let (aiops, all_plans) = (
            aiops.as_ref(),
            &vec![applied(record(Origin::Rules), FixState::Failed, 1); failures],
        );
        let mut writes = with_incident(&[], |incident| {
            mirror::issue_writes(&Incident {
                all_plans,
                aiops,
                ..incident
            })
        });
        let Verb::PatchStatus(patch) = writes.pop().unwrap().verb else {
            panic!("the status is not the last write")
        };
        let expected = json!({"state": state, "remediationAttempts": failures, "maxRemediationAttempts": max});
        assert_eq!(patch["status"], expected);
    }
}
