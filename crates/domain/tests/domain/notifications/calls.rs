//! Escalations and failed fixes, which ring with a key of their own.

use super::{
    routing::{escalate, escalate_to},
    *,
};
use EventKind::{Acknowledged, Escalated, FixFailed, Opened, Resolved};
use opsdeck_domain::notifications::record::alert::AlertKey;
use opsdeck_resources::{
    ChannelType::{Opsgenie, Pagerduty, Webhook},
    PlanState,
};

impl Case {
    /// Returns the requests to the only channel. Each key is numbered by its first use in `keys`.
    fn requests(&mut self, keys: &mut Vec<Option<AlertKey>>) -> Vec<(EventKind, usize)> {
        self.advance();
        let mut requests = Vec::new();
        for entry in self.record.pending() {
            if !keys.contains(&entry.alert) {
                keys.push(entry.alert.clone());
            }
            requests.push((entry.event, keys.iter().position(|key| *key == entry.alert).unwrap()));
        }
        self.send();
        requests
    }

    fn fail_fix(&mut self) -> &mut Self {
        let mut plan = RemediationPlan::clone(&fixtures::plan().state(PlanState::Failed));
        plan.status.as_mut().unwrap().completed_at = Some(self.now);
        self.plans = vec![plan];
        self
    }
}

#[test]
fn each_level_rings_with_a_new_key() {
    let (mut case, keys) = (Case::new(&[Pagerduty]), &mut Vec::new());
    escalate(&mut case, 1);
    assert_eq!(case.requests(keys), [(Opened, 0)]);
    escalate(case.at(5), 2);
    assert_eq!(case.requests(keys), [(Escalated, 1)]);
    escalate(case.at(10), 3);
    assert_eq!(case.requests(keys), [(Escalated, 2), (Resolved, 1)]);
    case.at(11).acknowledge();
    assert_eq!(case.requests(keys), [(Acknowledged, 0), (Acknowledged, 2)]);
    case.at(12).set_state(IssueState::Resolved);
    assert_eq!(case.requests(keys), [(Resolved, 0), (Resolved, 2)]);
}

#[test]
fn failed_fix_needs_a_later_acknowledgement() {
    let (mut case, keys) = (Case::new(&[Opsgenie]), &mut Vec::new());
    case.requests(keys);
    assert_eq!(case.at(1).acknowledge().requests(keys), [(Acknowledged, 0)]);
    assert_eq!(case.at(5).fail_fix().requests(keys), [(FixFailed, 1)]);
    assert_eq!(case.at(6).set_state(IssueState::Escalated).requests(keys), []);
    assert_eq!(case.at(30).requests(keys), []);
    assert!(case.record.has_further_alert());
    assert_eq!(case.acknowledge().requests(keys), [(Acknowledged, 1)]);
    assert!(!case.record.has_further_alert());
}

#[test]
fn refused_escalation_of_acknowledged_incident_is_retried() {
    let mut case = Case::new(&[Pagerduty]);
    case.routes[0].rules[0].states = vec![IssueState::Escalated];
    case.routes[0].settings = "wrong".into();
    case.acknowledge().send();
    case.at(5).set_state(IssueState::Escalated).advance();
    let ids = case.record.pending().map(|entry| entry.id.clone()).collect();
    case.record.apply(&Attempted {
        channel: case.routes[0].id.clone(),
        ids,
        at: case.now,
        state: DeliveryState::Failed,
        retry_at: None,
        message: "400".into(),
        reference: None,
    });
    assert_eq!(case.send(), []);
    assert_eq!(case.next_at, Some(minutes(5) + SignedDuration::from_secs(15)));
    case.routes[0].settings = "right".into();
    assert_eq!(case.send(), [Escalated]);
}

#[test]
fn new_pager_gets_level_that_named_it() {
    let mut case = Case::new(&[Pagerduty]);
    case.routes[0].rules.clear();
    case.routes[0].since = minutes(60);
    escalate(case.at(15), 2);
    assert_eq!(case.at(60).send(), [Escalated]);
    assert_eq!(case.at(61).send(), []);
}

#[test]
fn paging_webhook_still_gets_end_of_repair() {
    let (mut case, keys) = (Case::new(&[Webhook]), &mut Vec::new());
    case.issue.spec.severity = opsdeck_resources::Severity::Critical;
    case.routes[0].rules[0].severities = vec![case.issue.spec.severity.clone()];
    assert_eq!(case.requests(keys), [(Opened, 0)]);
    case.at(5).set_state(IssueState::Escalated);
    assert_eq!(case.requests(keys), [(Escalated, 0)]);
}

/// The previous release has answered the level with a trigger of the same key.
#[test]
fn upgrade_repeats_no_escalation() {
    let mut case = Case::new(&[Pagerduty]);
    escalate(case.at(10), 2);
    let key = serde_json::json!({"summary": {"storm": noon()}});
    let alert = serde_json::json!({"key": key, "openedAt": noon(), "severity": case.issue.spec.severity,
        "state": {"open": {"repeatAt": minutes(25)}}, "triggeredAt": minutes(10)});
    let record = serde_json::json!({"seen": {"phase": "open", "severity": case.issue.spec.severity},
        "followers": ["pagerduty"], "pagers": {"pagerduty": {"alert": alert}}});
    case.record = DeliveryRecord::of(&case.annotate(DELIVERIES, &record.to_string()).issue);
    case.routes[0].installation = "0a1b2c3d".into();
    assert_eq!(case.at(12).send(), []);
    assert_eq!(case.set_state(IssueState::Resolved).send(), [Resolved]);
    let key = case.record.deliveries[0].alert.as_ref().unwrap();
    assert_eq!(key.id(), format!("-summary-{}", noon().as_second()));
}

#[test]
fn named_webhook_gets_the_end() {
    let (mut case, keys) = (Case::new(&[Webhook]), &mut Vec::new());
    case.issue.spec.severity = opsdeck_resources::Severity::Critical;
    case.routes[0].rules[0].severities = vec![case.issue.spec.severity.clone()];
    case.routes[0].rules[0].states = vec![IssueState::Detected];
    assert_eq!(case.requests(keys), [(Opened, 0)]);
    escalate_to(case.at(5), 2, &["webhook"]);
    assert_eq!(case.requests(keys), [(Escalated, 1)]);
    case.at(6).set_state(IssueState::Resolved);
    assert_eq!(case.requests(keys), [(Resolved, 0), (Resolved, 1)]);
}

#[test]
fn stored_keys_keep_their_form() {
    for stored in [
        serde_json::json!({"summary": {"storm": noon()}}),
        serde_json::json!({"summary": {"installation": noon()}}),
        serde_json::json!({"affected": "msg_ff82_1790164830"}),
    ] {
        let key: AlertKey = serde_json::from_value(stored.clone()).unwrap();
        assert_eq!(serde_json::json!(key), stored);
    }
}
