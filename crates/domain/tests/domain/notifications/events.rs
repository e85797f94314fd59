//! The events of an incident, and those of the past that are not sent.

use super::{Case, Route, minutes};
use crate::fixes::remarks::{remark, requested};
use opsdeck_api::{
    notification::{DeliveryState, EventKind::*},
    remark::RemarkKind,
};
use opsdeck_domain::storage::stored::keys;
use opsdeck_domain::{
    fixes::{FixRecord, FixState, IncidentRef, Origin, Plan, Proposed, mirror},
    notifications::{outbox, record::DeliveryRecord},
    storage::imported,
};
use opsdeck_resources::{
    ApprovalRequest, ApprovalState,
    ChannelType::{Pagerduty, Slack, Webhook},
    Issue, IssueState, PlanState, RemediationPlan, Severity,
    issue::annotation,
    moment,
};
use opsdeck_testkit::fixtures::{self, noon};
use serde_json::{Value, json};

const OPERATOR_STATE: &str = "platform.chatcli.io/last-notified-state";

#[test]
fn each_change_is_one_event() {
    let mut case = Case::new(&[Webhook]);
    assert_eq!(case.send(), [Opened]);
    assert_eq!(case.set_state(IssueState::Analyzing).send(), []);
    case.issue.spec.severity = Severity::Critical;
    assert_eq!(case.send(), [MoreSevere]);
    case.issue.spec.severity = Severity::High;
    assert_eq!(case.acknowledge().send(), [Acknowledged]);
    assert_eq!(case.set_state(IssueState::Escalated).send(), [Escalated]);
    assert_eq!(case.set_state(IssueState::Resolved).send(), [Resolved]);
    assert_eq!(case.set_state(IssueState::Detected).send(), [Reopened]);
    assert_eq!(case.set_state(IssueState::Failed).send(), [Resolved]);
    let mut ids: Vec<_> = case.record.deliveries.iter().map(|entry| &entry.id).collect();
    ids.sort();
    ids.dedup();
    assert_eq!(ids.len(), 7);
}

#[test]
fn unseen_incident_gets_start_and_end() {
    let mut case = Case::new(&[Webhook, Pagerduty]);
    case.at(1).acknowledge().set_state(IssueState::Resolved).at(5);
    // An outage that is over wakes nobody.
    assert_eq!(case.send_all(), [vec![Opened, Acknowledged, Resolved], vec![]]);
    assert_eq!(case.record.deliveries[0].incident_state, IssueState::Detected);
}

#[test]
fn approval_is_announced_and_then_warns() {
    let mut case = Case::new(&[Webhook, Pagerduty]);
    case.requests.push(ApprovalRequest::clone(&fixtures::request()));
    assert_eq!(case.send_all(), [vec![Opened, ApprovalWaiting], vec![Opened]]);
    assert_eq!(case.next_at, Some(minutes(20)));
    assert_eq!(case.at(19).send_all()[0], []);
    assert_eq!(case.at(20).send(), [ApprovalExpiring]);
}

#[test]
fn decided_approval_is_not_announced() {
    let mut case = Case::new(&[Webhook]);
    let approved = fixtures::request().state(ApprovalState::Approved);
    let without_plan = fixtures::request()
        .named("other")
        .labelled("app.kubernetes.io/managed-by", "opsdeck");
    case.requests = vec![ApprovalRequest::clone(&approved), ApprovalRequest::clone(&without_plan)];
    assert_eq!(case.at(25).send(), [Opened]);
}

#[test]
fn ended_approval_edits_only_open_buttons() {
    for state in [
        FixState::Approved,
        FixState::Rejected,
        FixState::Expired,
        FixState::Withdrawn,
    ] {
        let mut record: FixRecord = serde_json::from_str(include_str!("../fixes/released_record.json")).unwrap();
        fixtures::force_state(&mut record, state);
        let plan = |name| {
            RemediationPlan::clone(
                &fixtures::plan()
                    .named(name)
                    .annotated(keys::FIX, &json!(record).to_string()),
            )
        };
        let mut case = Case::new(&[Slack, Webhook]);
        case.routes[0].has_buttons = true;
        case.send();
        case.plans.push(plan("first"));
        let reason = Vec::from_iter((state == FixState::Rejected).then_some(Commented));
        assert_eq!(case.at(1).send_all(), [[&[ApprovalEnded], &*reason].concat(), reason]);
        assert_eq!(case.set_state(IssueState::Resolved).send(), [Resolved, Resolved]);
        case.plans.push(plan("second"));
        assert_eq!(case.send(), []);
    }
}

#[test]
fn plan_of_operator_has_results() {
    for (state, expected) in [
        (PlanState::Executing, vec![Opened]),
        (PlanState::Completed, vec![Opened, FixSucceeded]),
        (PlanState::Failed, vec![Opened, FixFailed]),
        (PlanState::RolledBack, vec![Opened, FixFailed, FixUndone]),
    ] {
        let mut case = Case::new(&[Webhook]);
        case.plans.push(RemediationPlan::clone(&fixtures::plan().state(state)));
        assert_eq!(case.send(), expected);
        // The catalog of a new leader lacks the plan for a moment.
        let plans = std::mem::take(&mut case.plans);
        case.send();
        case.plans = plans;
        assert_eq!(case.send(), []);
    }
}

#[test]
fn only_applied_fix_has_results() {
    for (state, undoes, expected) in [
        (FixState::Fixed, None, vec![Opened, FixSucceeded]),
        (FixState::Failed, None, vec![Opened, FixFailed]),
        (FixState::Undone, Some("plan-0".to_owned()), vec![Opened, FixUndone]),
        (FixState::Undone, None, vec![Opened]),
        (FixState::Withdrawn, None, vec![Opened]),
        (FixState::Rejected, None, vec![Opened, Commented]),
    ] {
        let mut case = Case::new(&[Webhook]);
        let incident = IncidentRef::of(&case.issue);
        let proposal = Proposed {
            origin: Origin::Rules,
            target: incident.problem.clone(),
            actions: Vec::new(),
            reason: String::new(),
            undoes,
            revert: None,
            runbook: None,
            suggested_by: None,
            steps_of: None,
            is_prepared: false,
            seat: None,
            run: None,
            phrases: Default::default(),
        };
        let mut record = FixRecord::new(incident, proposal, noon());
        fixtures::force_state(&mut record, state);
        record.end(state, "", noon());
        let plan = fixtures::plan()
            .state(PlanState::Failed)
            .annotated(keys::FIX, &json!(record).to_string());
        case.plans.push(RemediationPlan::clone(&plan));
        assert_eq!(case.send(), expected, "{state:?}");
    }
}

#[test]
fn snooze_delays_what_still_matters() {
    let mut case = Case::new(&[Slack, Pagerduty]);
    case.send();
    case.annotate(annotation::SNOOZED_UNTIL, &moment::format(minutes(10)));
    case.issue.spec.severity = Severity::Critical;
    case.requests.push(ApprovalRequest::clone(&fixtures::request()));
    assert_eq!(case.at(1).acknowledge().send_all(), [vec![], vec![Acknowledged]]);
    assert_eq!(case.next_at, Some(minutes(10)));
    assert_eq!(case.at(10).send_all(), [vec![MoreSevere, ApprovalWaiting], vec![]]);
}

#[test]
fn snoozed_end_needs_a_start() {
    let mut case = Case::new(&[Slack, Pagerduty, Webhook]);
    case.routes[2].rules[0].states = vec![IssueState::Resolved];
    case.send();
    case.annotate(annotation::SNOOZED_UNTIL, &moment::format(minutes(10)));
    assert_eq!(
        case.set_state(IssueState::Resolved).send_all(),
        [vec![Resolved], vec![Resolved], vec![]]
    );
    assert_eq!(case.at(11).send(), []);
}

#[test]
fn snooze_holds_back_pending_start() {
    let mut case = Case::new(&[Pagerduty]);
    case.advance();
    case.annotate(annotation::SNOOZED_UNTIL, &moment::format(minutes(10)));
    assert_eq!(case.at(1).send(), []);
    assert_eq!(case.at(10).send(), [Opened]);
}

#[test]
fn new_channel_gets_only_new_events() {
    let mut case = Case::new(&[Webhook]);
    case.routes[0].since = minutes(5);
    case.requests.push(ApprovalRequest::clone(&fixtures::request()));
    assert_eq!(case.acknowledge().set_state(IssueState::Escalated).at(6).send(), []);
    case.issue.spec.severity = Severity::High;
    assert_eq!(case.send(), [MoreSevere]);
    assert_eq!(case.set_state(IssueState::Resolved).send(), [Resolved]);
}

#[test]
fn past_incident_gets_no_record() {
    let mut case = Case::new(&[Webhook]);
    case.routes[0].since = minutes(5);
    case.set_state(IssueState::Resolved).at(6).advance();
    assert_eq!(case.record, DeliveryRecord::default());
}

#[test]
fn takeover_repeats_nothing_and_resolves_pages() {
    let mut case = Case::new(&[Webhook, Pagerduty]);
    case.routes[1].rules[0].states = vec![IssueState::Escalated];
    case.acknowledge().set_state(IssueState::Escalated);
    assert_eq!(case.annotate(OPERATOR_STATE, "Escalated").send(), []);
    assert_eq!(
        case.set_state(IssueState::Resolved).send_all(),
        [[Resolved], [Resolved]]
    );
    // The operator has run again in the meantime.
    case.set_state(IssueState::Analyzing);
    assert_eq!(case.annotate(OPERATOR_STATE, "Analyzing").send(), []);
}

#[test]
fn end_by_operator_resolves_own_pages() {
    for is_paged in [true, false] {
        let mut case = Case::new(&[Webhook, Pagerduty]);
        if is_paged {
            case.send();
        }
        case.set_state(IssueState::Resolved)
            .annotate(OPERATOR_STATE, "Resolved");
        assert_eq!(
            case.send_all(),
            [vec![], if is_paged { vec![Resolved] } else { vec![] }]
        );
    }
}

#[test]
fn imported_copy_sends_only_new_events() {
    let mut original = Case::new(&[Webhook, Pagerduty]);
    original.acknowledge().advance();
    for record in [DeliveryRecord::default(), original.record] {
        let mut case = Case::new(&[Webhook, Pagerduty]);
        case.record = record;
        case.requests.push(ApprovalRequest::clone(&fixtures::request()));
        case.acknowledge()
            .annotate(keys::IMPORTED_AT, &moment::format(minutes(1)));
        assert_eq!(case.at(25).send(), []);
        assert_eq!(
            case.set_state(IssueState::Resolved).send_all(),
            [vec![Resolved], vec![]]
        );
    }
}

#[test]
fn imported_incident_pages_when_found_again() {
    let (mut case, imported_at) = (Case::new(&[Pagerduty]), moment::format(minutes(1)));
    assert_eq!(case.annotate(keys::IMPORTED_AT, &imported_at).at(2).send(), []);
    assert_eq!(
        case.annotate(annotation::IMPORT_CONFIRMED, &imported_at).send(),
        [Opened]
    );
    super::routing::escalate(case.at(7), 2);
    assert_eq!(case.send(), [Escalated]);
}

#[test]
fn import_marks_copies_and_old_incidents() {
    let (now, earlier) = (moment::format(noon()), moment::format(minutes(-2)));
    for (mut manifest, expected) in [
        (json!({"metadata": {}}), Value::Null),
        (json!({"metadata": {"creationTimestamp": now}}), Value::Null),
        (json!({"metadata": {"creationTimestamp": earlier}}), json!(now)),
        (json!({"metadata": {}, "status": {"resolvedAt": earlier}}), json!(now)),
        (json!({"metadata": {"uid": "a"}}), json!(now)),
        (
            json!({"metadata": {"uid": "a"}, "status": {"resolvedAt": now}}),
            json!("2026-09-23T12:00:01Z"),
        ),
    ] {
        imported::prepare(&mut manifest, None, noon());
        assert_eq!(manifest["metadata"]["annotations"][keys::IMPORTED_AT], expected);
    }
}

#[test]
fn only_newer_copy_gets_new_mark() {
    let copy = |severity| json!({"metadata": {"uid": "a"}, "spec": {"severity": severity}});
    let mut stored = copy("low");
    imported::prepare(&mut stored, None, noon());
    for (mut manifest, expected) in [(copy("low"), noon()), (copy("high"), minutes(5))] {
        imported::prepare(&mut manifest, Some(&stored), minutes(5));
        assert_eq!(
            manifest["metadata"]["annotations"][keys::IMPORTED_AT],
            moment::format(expected)
        );
    }
}

#[test]
fn deleted_incident_ends_its_alert() {
    let mut case = Case::new(&[Pagerduty]);
    case.send();
    assert!(case.record.is_awaited());
    case.issue = outbox::as_deleted(&case.issue, noon());
    assert_eq!(case.send(), [Resolved]);
    assert!(!case.record.is_awaited());
}

#[test]
fn pending_delivery_ends_after_a_day() {
    let mut case = Case::new(&[Webhook, Slack]);
    case.advance();
    assert_eq!(case.next_at, Some(minutes(24 * 60)));
    case.routes.pop();
    case.at(24 * 60).advance();
    let states: Vec<_> = case.record.deliveries.iter().map(|entry| entry.state).collect();
    assert_eq!(states, [DeliveryState::Failed, DeliveryState::Skipped]);
}

#[test]
fn flapping_keeps_the_record_small() {
    let mut case = Case::new(&[Webhook, Pagerduty]);
    for _ in 0..50 {
        case.set_state(IssueState::Detected).advance();
        case.set_state(IssueState::Resolved).advance();
    }
    assert!(json!(case.record).to_string().len() <= 24_000);
    for events in case.send_all() {
        assert_eq!(events.last(), Some(&Resolved));
    }
}

#[test]
fn unknown_event_keeps_history() {
    let mut case = Case::new(&[Webhook]);
    assert_eq!(case.acknowledge().send(), [Opened, Acknowledged]);
    let later = serde_json::to_string(&case.record)
        .unwrap()
        .replace("\"opened\"", "\"future\"");
    case.record = DeliveryRecord::of(&case.annotate(keys::DELIVERIES, &later).issue);
    assert_eq!(case.set_state(IssueState::Resolved).send(), [Resolved]);
    let stored = json!(case.record)["deliveries"].take();
    let events = Vec::from_iter(stored.as_array().unwrap().iter().map(|entry| &entry["event"]));
    assert_eq!(events, ["future", "acknowledged", "resolved"]);
}

#[test]
fn claim_of_operator_silences_no_own_incident() {
    let mut case = Case::new(&[Pagerduty]);
    case.issue = Issue::clone(&fixtures::incident().labelled("app.kubernetes.io/managed-by", "opsdeck"));
    assert_eq!(case.annotate(OPERATOR_STATE, "Detected").send(), [Opened]);
}

#[test]
fn local_channels_displace_no_others() {
    let mut case = Case::new(&[Pagerduty]);
    case.send();
    case.routes.extend((0..50).map(|number| Route {
        id: format!("shop/team/{number:0>100}"),
        ..super::route(Webhook)
    }));
    for state in [IssueState::Escalated, IssueState::Resolved, IssueState::Detected] {
        case.set_state(state).send();
    }
    case.advance();
    let first = &case.record.deliveries[0];
    assert_eq!((first.channel.as_str(), first.event), ("pagerduty", Opened));
    assert!(json!(case.record).to_string().len() <= 24_000);
}

#[test]
fn remark_edits_message_and_note_asks_again() {
    let (mut case, mut record) = (Case::new(&[Slack]), requested());
    case.routes[0].has_buttons = true;
    case.send();
    for (found, expected) in [
        (None, vec![ApprovalWaiting]),
        (Some(remark(RemarkKind::Job, "a")), vec![ApprovalEnded]),
        (
            Some(remark(RemarkKind::Note, "b")),
            vec![ApprovalEnded, ApprovalWaiting],
        ),
        (Some(remark(RemarkKind::Note, "c")), vec![ApprovalEnded]),
    ] {
        record.add_remarks(found.as_slice(), "shop", noon());
        let object = fixtures::plan().annotated(keys::FIX, &json!(record).to_string());
        case.plans = vec![RemediationPlan::clone(&object)];
        let plan = Plan {
            object: case.plans[0].clone().into(),
            record: record.clone().into(),
            is_intact: true,
        };
        case.requests = mirror::request(&plan).into_iter().collect();
        assert_eq!(case.send(), expected);
    }
}
