//! Every proposer meets the same holds and rejections, and no fix starts on outdated objects.

use super::{
    approved, fix, mira,
    opinions::with_plans,
    record,
    remarks::{of_rules, remark},
    restraint::with_finding,
    stored, with_incident,
};
use jiff::SignedDuration;
use opsdeck_api::{
    access::Scope,
    fix::Suggester,
    remark::RemarkKind::{Event, Job, Log, Note},
};
use opsdeck_diagnosis::{Cluster, Diagnosis, Remark};
use opsdeck_domain::fixes::{
    FixRecord, FixState, Observed, Origin,
    incident::Incident,
    remarks::{QuoteRights, Remarks},
    waiting,
};
use opsdeck_remediation::{FieldChange, PathSegment, PreparedFix, Request, Risk};
use opsdeck_testkit::fixtures::{force_state, noon};
use serde_json::json;

/// Returns a proposal of the rules, a runbook, a model's run and an agent.
fn of_programs() -> [FixRecord; 4] {
    let mut all = [
        Origin::Rules,
        Origin::Manifest,
        Origin::Person(mira()),
        Origin::Person(mira()),
    ]
    .map(record);
    all[1].proposal.runbook = Some("restart".into());
    all[2].proposal.run = Some("one".into());
    all[3].proposal.suggested_by = Some(Suggester::Agent);
    all
}

fn setting(fields: &[(&str, i32)]) -> PreparedFix {
    let change = |(name, value): &(&str, i32)| FieldChange {
        path: vec![PathSegment::Key("spec".into()), PathSegment::Key((*name).into())],
        from: None,
        to: Some(json!(value)),
    };
    let mut fix = fix(Risk::Low);
    fix.operations[0].request = Request::Patch {
        fields: fields.iter().map(change).collect(),
    };
    fix
}

fn prepared(record: &FixRecord, fix: PreparedFix, incident: &Incident<'_>) -> FixRecord {
    waiting::prepared(record, Ok(fix), "a".into(), incident)
}

#[test]
fn hold_without_finding_stops_all_programs() {
    let held = PreparedFix {
        is_held: true,
        ..fix(Risk::Low)
    };
    with_incident(&[], |incident| {
        for record in of_programs() {
            let record = prepared(&record, held.clone(), &incident);
            assert!(record.has_ended(), "{:?}", record.proposal);
            assert!(record.message.contains("opsdeck.io/hold"), "{}", record.message);
        }
        let requested = prepared(&record(Origin::Person(mira())), held.clone(), &incident);
        assert_eq!(requested.state(), FixState::WaitingForApproval);
    });
}

#[test]
fn rejection_covers_the_value_for_an_hour() {
    with_incident(&[], |incident| {
        for (minutes_ago, fields, is_stopped) in [
            (59, [("replicas", 3), ("minReadySeconds", 5)], true),
            (59, [("replicas", 4), ("minReadySeconds", 3)], false),
            (61, [("replicas", 3), ("minReadySeconds", 5)], false),
        ] {
            let mut rejected = prepared(&record(Origin::Person(mira())), setting(&[("replicas", 3)]), &incident);
            rejected.incident.uid = "another incident".into();
            let at = noon() - SignedDuration::from_mins(minutes_ago);
            rejected.end(FixState::Rejected, "Rejected by ines.", at);
            let plans = [stored(rejected, 1)];
            let incident = with_plans(&plans, &incident);
            for record in of_programs() {
                let mut record = prepared(&record, setting(&fields), &incident);
                if !record.has_ended() {
                    record = waiting::next(&stored(record, 2), &incident);
                }
                let names_rejection = record.has_ended() && record.message.contains("by ines");
                assert_eq!(names_rejection, is_stopped, "{}", record.message);
            }
            let requested = prepared(&record(Origin::Person(mira())), setting(&fields), &incident);
            let requested = waiting::next(&stored(requested, 2), &incident);
            let remarks = requested.remarks.shown(&Scope::Cluster, &QuoteRights::NONE);
            assert_eq!(requested.state(), FixState::WaitingForApproval);
            assert_eq!(remarks.iter().any(|it| it.source.contains("by ines")), is_stopped);
        }
    });
}

#[test]
fn approved_fix_waits_for_current_objects() {
    let mut outdated = Observed::new(Cluster::default(), Diagnosis::default(), Vec::new(), noon());
    outdated.is_outdated = true;
    with_incident(&[], |incident| {
        let blind = Incident {
            observed: Some(&outdated),
            ..with_plans(&[], &incident)
        };
        let waiting = waiting::next(&approved(fix(Risk::Low), &incident), &blind);
        assert_eq!(waiting.state(), FixState::Approved);
        assert!(waiting.message.contains("can read the cluster"), "{}", waiting.message);
        let started = waiting::next(&stored(waiting, 1), &incident);
        assert_eq!(started.state(), FixState::Applying);
    });
}

fn routine(remark: Remark) -> Remark {
    Remark {
        is_routine: true,
        ..remark
    }
}

#[test]
fn only_routine_work_stops_automatic_approval() {
    for (kind, state) in [(Event, FixState::Applying), (Job, FixState::WaitingForApproval)] {
        with_finding(
            |_| {},
            &[],
            |incident| {
                let mut record = of_rules(fix(Risk::Low), incident);
                record.add_remarks(&[routine(remark(kind, "as always"))], "shop", noon());
                assert!(!record.remarks.has_unfolded());
                assert_eq!(record.remarks.routine(&Scope::Cluster, &QuoteRights::ALL).len(), 1);
                assert_eq!(waiting::next(&stored(record, 1), incident).state(), state);
            },
        );
    }
}

#[test]
fn each_kind_of_remark_keeps_a_place() {
    let mut found: Vec<_> = (0..6).map(|number| remark(Note, &format!("note {number}"))).collect();
    found.extend([remark(Event, "audit"), remark(Job, "migrate"), remark(Log, "line")]);
    let mut remarks = Remarks::default();
    remarks.add(&found, "shop", noon());
    let shown = remarks.shown(&Scope::Cluster, &QuoteRights::ALL);
    for kind in [Note, Event, Job, Log] {
        assert!(shown.iter().any(|it| it.kind == kind), "{kind:?}");
    }
    let further = remarks.further(&Scope::Cluster, &QuoteRights::ALL);
    assert_eq!([shown.len(), further.len(), remarks.more()], [5, 4, 4]);
}

#[test]
#[should_panic(expected = "cannot go from Rejected to Approved")]
fn rejected_fix_cannot_be_approved() {
    let mut record = record(Origin::Rules);
    force_state(&mut record, FixState::Rejected);
    record.set_state(FixState::Approved, "");
}
