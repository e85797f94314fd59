//! Every proposer meets the same holds and rejections, and no fix starts on outdated objects.

use super::{
    approved, fix, mira, opened_at_noon,
    opinions::with_plans,
    record,
    remarks::{of_rules, remark},
    restraint::with_finding,
    stored, with_incident,
};
use jiff::SignedDuration;
use opsdeck_api::{
    access::Scope,
    fix::{Freeze, Suggester},
    remark::RemarkKind::{Event, Job, Log, Note},
};
use opsdeck_diagnosis::{Cluster, Diagnosis, Finding, Hold, Remark};
use opsdeck_domain::fixes::{
    FixRecord, FixState, ForbiddenTransition, Observed, Origin,
    incident::Incident,
    names::new_request_name,
    remarks::{QuoteRights, Remarks},
    waiting,
};
use opsdeck_remediation::{FieldChange, PathSegment, PreparedFix, Request, Risk};
use opsdeck_resources::{
    ActionType, ApprovalRequest, AuditEvent, AuditEventSpec, approval_request::ApprovalDecision,
    audit_event::AuditedResource,
};
use opsdeck_testkit::fixtures::{self, force_state, noon};
use serde_json::json;
use std::panic::{AssertUnwindSafe, catch_unwind};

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
fn forbidden_transition_is_kept_for_log() {
    for (from, to) in [
        (FixState::Rejected, FixState::Approved),
        (FixState::Approved, FixState::Applying),
    ] {
        let mut record = record(Origin::Rules);
        force_state(&mut record, from);
        let result = catch_unwind(AssertUnwindSafe(|| record.set_state(to, "")));
        assert_eq!(result.is_err(), cfg!(debug_assertions));
        assert_eq!(
            (record.state(), record.forbidden_transition),
            (from, Some(ForbiddenTransition { from, to }))
        );
    }
}

/// The terminal and the route of pull requests have no Issue.
#[test]
fn hold_of_finding_needs_no_issue() {
    let hold = |finding: &mut Finding| {
        finding.holds = vec![Hold {
            remedy: finding.remedies.remove(0),
            text: "It would lose unsaved data.".into(),
            does_harm: true,
        }];
    };
    with_finding(hold, &[], |incident| {
        let record = prepared(&record(Origin::Rules), fix(Risk::Low), incident);
        let incident = Incident::without_subject(incident.settings, incident.observed, noon());
        assert_eq!(
            incident.clear(&record, true).unwrap_err(),
            "It would lose unsaved data."
        );
        assert_eq!(
            incident.clear_pull_request(&record).unwrap_err(),
            "It would lose unsaved data."
        );
    });
}

#[test]
fn pull_request_meets_rejections_and_freezes() {
    with_incident(&[], |incident| {
        let change = || setting(&[("replicas", 3)]);
        let [of_rules, of_person] =
            [Origin::Rules, Origin::Person(mira())].map(|it| prepared(&record(it), change(), &incident));
        let refusal = |record: &FixRecord, incident: &Incident<'_>| {
            let reason = incident.clear_pull_request(record).err();
            reason.map(String::from).unwrap_or_default()
        };
        assert_eq!(refusal(&of_rules, &incident), "");

        let mut voted = of_person.clone();
        voted.approval.as_mut().unwrap().votes.push(ApprovalDecision {
            approver: "ines".into(),
            decision: "rejected".into(),
            ..ApprovalDecision::default()
        });
        assert_eq!(refusal(&voted, &incident), "Rejected by ines.");
        // The vote can also come while the Git server responds.
        voted.add_pull_request(opened_at_noon(), &mira(), noon());
        let plans = [stored(waiting::next(&stored(voted, 1), &incident), 1)];
        let after_rejection = with_plans(&plans, &incident);
        assert!(refusal(&of_rules, &after_rejection).ends_with("had the same change. Rejected by ines."));
        assert_eq!(refusal(&of_person, &after_rejection), "");

        let mut other = incident.clone();
        other.observed = None;
        assert!(refusal(&of_rules, &other).contains("can read the cluster"));
        other.freezes.push(Freeze {
            namespace: Some("shop".into()),
            ..Freeze::default()
        });
        // The plan is in another namespace than the object that it changes.
        other.namespace = "opsdeck";
        assert!(refusal(&of_person, &other).contains("has frozen"));
    });
}

#[test]
fn request_name_stands_for_one_diff() {
    const USUAL: &str = "approval-checkout-oom-plan-1";
    with_incident(&[], |incident| {
        let plan = stored(record(Origin::Manifest), 1);
        let name = |requests: &[&ApprovalRequest], events: &[&AuditEvent]| {
            new_request_name(&plan, &incident, requests, events)
        };
        assert_eq!(name(&[], &[]), USUAL);

        let mut given = ApprovalRequest::clone(&fixtures::request().named(USUAL));
        given.spec.remediation_plan_ref = "checkout-oom-plan-1".into();
        given.spec.requested_actions.clone_from(&plan.record.proposal.actions);
        assert_eq!(name(&[&given], &[]), USUAL);
        given.spec.requested_actions[0].action = ActionType::DeletePod;
        assert_ne!(name(&[&given], &[]), USUAL);

        let of_deleted_plan = AuditedResource::new("ApprovalRequest", "shop", USUAL);
        let event = AuditEvent::new(
            "audit",
            AuditEventSpec::new("approval_requested", of_deleted_plan, noon()),
        );
        assert_ne!(name(&[], &[&event]), USUAL);
    });
}
