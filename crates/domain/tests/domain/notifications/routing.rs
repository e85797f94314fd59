//! The channels that get an event.

use super::{Case, minutes};
use opsdeck_api::notification::EventKind::*;
use opsdeck_domain::{
    notifications::{outbox, record::unsent::Reason, routing::Mismatch, view},
    storage::stored::keys,
};
use opsdeck_resources::{
    ChannelType::{Pagerduty, Slack, Webhook},
    IssueState, Severity,
    notification_policy::Throttle,
};
use opsdeck_testkit::fixtures::noon;
use serde_json::json;

#[test]
fn rule_needs_all_of_its_lists() {
    for (rule, is_selected) in [
        (
            json!({"severities": ["low", "high"], "namespaces": ["shop"], "resourceKinds": ["Deployment"]}),
            true,
        ),
        (json!({"severities": ["critical"], "namespaces": ["shop"]}), false),
        (json!({"namespaces": ["bank"]}), false),
        (json!({"resourceKinds": ["Node"]}), false),
        (json!({"signalTypes": ["oom_kill"]}), true),
        (json!({"signalTypes": ["latency"]}), false),
        (json!({"states": ["Detected"]}), true),
        (json!({"states": ["Analyzing"]}), true),
        (json!({"states": ["Escalated", "Resolved"]}), false),
    ] {
        let mut case = Case::new(&[Webhook]);
        case.issue.spec.signal_type = "oom_kill".into();
        case.routes[0].rules = vec![serde_json::from_value(rule.clone()).unwrap()];
        assert_eq!(case.send() == [Opened], is_selected, "{rule}");
    }
}

#[test]
fn rule_selects_cluster_objects_by_incident() {
    for (stored_in, [kind, namespace, name], expected) in [
        ("opsdeck", ["Node", "", "one"], &["opsdeck"][..]),
        ("opsdeck", ["Host", "", "db.example.com"], &["opsdeck"]),
        ("opsdeck", ["Cluster", "", "prod"], &["opsdeck"]),
        // The ChatCLI operator gives a node a namespace.
        ("opsdeck", ["Node", "default", "one"], &["opsdeck", "default"]),
        ("shop", ["Namespace", "", "shop"], &["shop"]),
        ("opsdeck", ["Deployment", "shop", "web"], &["shop"]),
    ] {
        let mut selecting = vec!["opsdeck", "default", "shop"];
        selecting.retain(|of_rule| {
            let mut case = Case::new(&[Pagerduty]);
            case.routes[0].rules[0].namespaces = vec![(*of_rule).into()];
            case.issue.metadata.namespace = Some(stored_in.into());
            case.issue.spec.resource = opsdeck_domain::storage::object::resource(kind, namespace, name);
            case.send() == [Opened]
        });
        assert_eq!(selecting, expected, "{kind} {name}");
    }
}

#[test]
fn unsent_message_names_nearest_mismatch() {
    let (bank, critical) = (json!({"namespaces": ["bank"]}), json!({"severities": ["critical"]}));
    for (rules, mismatch) in [
        (json!([]), Mismatch::NoRule),
        (json!([bank]), Mismatch::Namespace),
        (json!([critical, bank]), Mismatch::Severity(Severity::Low)),
        (json!([bank, {"states": ["Escalated"]}]), Mismatch::State),
    ] {
        let mut case = Case::new(&[Webhook]);
        case.routes[0].rules = serde_json::from_value(rules).unwrap();
        let advanced = outbox::advance(
            &mut case.record.clone(),
            &case.incident(),
            &case.routes,
            &mut Default::default(),
            case.now,
        );
        let reasons: Vec<_> = advanced.unsent.into_iter().map(|it| (it.event, it.reason)).collect();
        assert_eq!(reasons, [(Some(Opened), Reason::NotSelected(mismatch))]);
    }
}

#[test]
fn signals_of_operator_select_crash() {
    for (signal, is_selected) in [("pod_not_ready", true), ("deploy_failing", true), ("oom_kill", false)] {
        let mut case = Case::new(&[Webhook]);
        let labels =
            json!({"app.kubernetes.io/managed-by": "opsdeck", "platform.chatcli.io/cause": "ApplicationCrash"});
        case.issue.metadata.labels = serde_json::from_value(labels).unwrap();
        case.issue.spec.signal_type = "crashloop_backoff".into();
        case.routes[0].rules[0].signal_types = vec![signal.into()];
        assert_eq!(case.send() == [Opened], is_selected, "{signal}");
    }
}

#[test]
fn namespaced_channel_gets_only_its_own() {
    for (stored_in, kind, about, is_selected) in [
        ("shop", "Deployment", "shop", true),
        ("bank", "Deployment", "bank", false),
        ("bank", "Deployment", "shop", false),
        ("shop", "Deployment", "bank", false),
        ("shop", "Node", "", false),
    ] {
        let mut case = Case::new(&[Webhook]);
        case.routes[0].namespaces = Some(vec!["shop".into()]);
        case.issue.metadata.namespace = Some(stored_in.into());
        (case.issue.spec.resource.kind, case.issue.spec.resource.namespace) = (kind.into(), about.into());
        assert_eq!(case.send() == [Opened], is_selected, "{kind} of {about} in {stored_in}");
    }
}

#[test]
fn team_channel_covers_its_patterns() {
    for (stored_in, about, is_selected) in [
        ("shop", "shop", true),
        ("shop-eu", "shop-eu", true),
        ("shopping", "shopping", false),
        ("shop-eu", "shop", false),
        ("bank", "shop-eu", false),
    ] {
        let mut case = Case::new(&[Webhook]);
        case.routes[0].namespaces = Some(vec!["shop".into(), "shop-*".into()]);
        case.issue.metadata.namespace = Some(stored_in.into());
        case.issue.spec.resource.namespace = about.into();
        assert_eq!(case.send() == [Opened], is_selected, "{about} in {stored_in}");
    }
}

#[test]
fn pager_gets_the_end_despite_states() {
    let mut case = Case::new(&[Pagerduty, Webhook]);
    for route in &mut case.routes {
        route.rules[0].states = vec![IssueState::Escalated];
    }
    assert_eq!(case.send(), []);
    assert_eq!(
        case.set_state(IssueState::Escalated).send_all(),
        [[Escalated], [Escalated]]
    );
    assert_eq!(case.acknowledge().send_all(), [vec![Acknowledged], vec![]]);
    assert_eq!(
        case.set_state(IssueState::Resolved).send_all(),
        [vec![Resolved], vec![]]
    );
}

#[test]
fn end_follows_start_despite_severity() {
    let mut case = Case::new(&[Slack]);
    case.routes[0].rules[0].severities = vec![Severity::Low];
    case.send();
    case.issue.spec.severity = Severity::Critical;
    assert_eq!(case.set_state(IssueState::Resolved).send(), [Resolved]);
}

pub(super) fn escalate(case: &mut Case, number: u32) {
    escalate_to(case, number, &["slack", "pagerduty"]);
}

pub(super) fn escalate_to(case: &mut Case, number: u32, channels: &[&str]) {
    let reminder = json!({
        "number": number, "kind": "escalated", "topic": "escalation", "at": case.now, "text": "Level",
        "audience": {"channels": channels}, "isFirstLevel": number == 1,
    });
    let escalation = json!({
        "policy": {"namespace": "shop", "name": "ladder"}, "level": 0, "levels": 3, "name": "team", "state": "running",
        "reachedAt": case.now, "since": case.now, "notifiedAt": case.now,
    });
    let record = json!({"escalation": escalation, "history": [reminder]});
    case.annotate(keys::REMINDERS, &record.to_string());
}

#[test]
fn escalation_reaches_channels_without_rules() {
    let mut case = Case::new(&[Slack, Pagerduty, Webhook]);
    case.routes[1].rules.clear();
    escalate(&mut case, 1);
    assert_eq!(case.send_all(), [[Opened], [Escalated], [Opened]]);
    escalate(case.at(5), 2);
    assert_eq!(case.send_all(), [vec![Escalated], vec![Escalated], vec![]]);
    escalate(case.at(10), 3);
    case.advance();
    // The third level has not left, and has replaced the alert of the second.
    assert_eq!(
        case.acknowledge().send_all(),
        [vec![Acknowledged], vec![Resolved, Acknowledged], vec![Acknowledged]]
    );
}

#[test]
fn throttle_drops_repeats_but_no_page() {
    let mut case = Case::new(&[Slack, Pagerduty]);
    case.issue.spec.severity = Severity::Critical;
    for route in &mut case.routes {
        route.throttle = Some(Throttle {
            max_per_hour: 6,
            deduplication_window: "5m".into(),
            ..Throttle::default()
        });
    }
    case.send();
    case.set_state(IssueState::Resolved).send();
    for (minute, is_sent) in [(1, true), (2, false), (7, true), (20, false), (70, true)] {
        let mut sent = case.at(minute).set_state(IssueState::Detected).send_all();
        let ends = case.set_state(IssueState::Resolved).send_all();
        sent.iter_mut().zip(ends).for_each(|(start, end)| start.extend(end));
        let both = vec![Reopened, Resolved];
        assert_eq!(
            sent,
            [if is_sent { both.clone() } else { vec![] }, both],
            "minute {minute}"
        );
    }
}

#[test]
fn throttled_reopening_is_sent_later() {
    let mut case = Case::new(&[Pagerduty]);
    case.routes[0].throttle = Some(Throttle::default());
    for state in [IssueState::Resolved, IssueState::Detected, IssueState::Resolved] {
        case.set_state(state).send();
    }
    assert_eq!(case.at(2).set_state(IssueState::Detected).send(), []);
    assert_eq!(case.next_at, Some(minutes(5)));
    assert_eq!(case.at(5).send(), [Reopened]);
    assert_eq!(case.acknowledge().send(), [Acknowledged]);
}

#[test]
fn old_incident_escalates_only_after_worsening() {
    let mut case = Case::new(&[Slack]);
    case.routes[0].rules.clear();
    case.routes[0].since = minutes(60);
    for (minute, number) in [(60, 1), (75, 2)] {
        escalate(case.at(minute), number);
        assert_eq!(case.send(), []);
    }
    case.issue.spec.severity = Severity::Critical;
    escalate(case.at(90), 3);
    assert_eq!(case.send(), [Escalated]);
}

#[test]
fn unknown_escalation_channel_falls_back() {
    let mut case = Case::new(&[Webhook]);
    case.send();
    escalate(case.at(15), 2);
    assert_eq!(case.send(), [Escalated]);
}

#[test]
fn silence_has_a_reason() {
    type Change = fn(&mut Case);
    let cases: [(Change, &str); 5] = [
        (|case| case.routes.clear(), "no notification channel"),
        (
            |case| case.routes[0].namespaces = Some(vec!["bank".into()]),
            "covers the namespace",
        ),
        (|case| case.routes[0].rules.clear(), "No rule"),
        (
            |case| case.routes[0].since = minutes(1),
            "before the channel was turned on",
        ),
        (
            |case| _ = case.annotate("aiops.chatcli.io/snoozed-until", "2027-01-01T00:00:00Z"),
            "snoozed",
        ),
    ];
    for (change, expected) in cases {
        let mut case = Case::new(&[Slack]);
        change(&mut case);
        case.advance();
        assert!(!view::Deliveries::of(&case.issue).is_anybody_told());
        let reason = view::why_nobody(&case.issue, &[], &case.routes, noon());
        assert!(reason.contains(expected), "{reason}");
    }
}
