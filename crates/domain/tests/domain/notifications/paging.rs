//! Old problems, and alerts that stand for several incidents.

use super::*;
use opsdeck_domain::{
    incidents::record::responses::Responder, notifications::record::alert::AlertState, storage::stored::keys::IMPACT,
};
use opsdeck_resources::{
    ChannelType::{Pagerduty, Slack},
    Severity,
    issue::annotation::OWN_CAUSE,
};
use serde_json::json;

#[test]
fn more_severe_old_problem_leaves_summary() {
    let mut case = Case::new(&[Pagerduty]);
    case.annotate(IMPACT, r#"{"old": {"severity": "high", "affected": 0}}"#);
    for (severity, expected) in [
        (Severity::High, vec![(EventKind::Opened, true)]),
        (
            Severity::Critical,
            vec![(EventKind::MoreSevere, false), (EventKind::Resolved, true)],
        ),
    ] {
        case.issue.spec.severity = severity;
        case.advance();
        assert_eq!(
            Vec::from_iter(case.record.pending().map(|it| (it.event, it.alert.is_some()))),
            expected
        );
        case.send();
    }
}

#[test]
fn root_continues_only_a_ringing_alert() {
    for (is_acknowledged, expected) in [(false, EventKind::CauseFound), (true, EventKind::Opened)] {
        let [mut root, mut joined] = [(); 2].map(|()| Case::new(&[Pagerduty]));
        root.annotate(IMPACT, r#"{"spread": {"root": "a", "isOfTenant": true}}"#);
        root.issue.metadata.namespace = Some("data".into());
        root.issue.spec.resource.namespace = "data".into();
        joined.send();
        if is_acknowledged {
            joined.acknowledge();
        }
        joined.send();
        (root.joined, root.pagers) = (vec![joined.issue], joined.pagers);
        assert_eq!(root.at(2).send()[0], expected);
        let key = |record: &DeliveryRecord| record.pagers["pagerduty"].alert.clone().unwrap().key;
        assert_eq!(key(&root.record) == key(&joined.record), !is_acknowledged);
    }
}

#[test]
fn root_continues_no_alert_of_another_fault() {
    let [mut root, mut joined] = [(); 2].map(|()| Case::new(&[Pagerduty]));
    root.annotate(IMPACT, r#"{"spread": {"root": "a", "isOfTenant": true}}"#);
    root.issue.metadata.name = Some("postgres".into());
    joined.annotate(OWN_CAUSE, "true").send();
    joined.send();
    (root.joined, root.pagers) = (vec![joined.issue], joined.pagers);
    assert_eq!(root.at(3).send(), [EventKind::Opened]);
    let key = |record: &DeliveryRecord| record.pagers["pagerduty"].alert.clone().unwrap().key;
    assert_ne!(key(&root.record), key(&joined.record));
}

/// The records have the form in which c64e7583 and fd1759bc store them.
#[test]
fn released_records_keep_their_keys() {
    let group = json!({"id": "msg_1", "channel": "pagerduty", "people": "", "number": "INC-1", "severity": "high",
        "key": {"namespace": "bank", "name": "api_17", "pageKey": "plain"}, "openedAt": noon(), "hasOwnCause": false,
        "isAcknowledged": true});
    let spread = r#"{"spread": {"root": "a", "namespaces": {"bank": [["Deployment", "web"]]}}}"#;
    let own = format!("shop-{}", fixtures::incident().metadata.name.clone().unwrap());
    for (members, expected) in [
        (json!({}), own),
        (
            json!({"hasSeparateKey": true}),
            format!("shop_-{}", fixtures::incident().metadata.name.clone().unwrap()),
        ),
        (
            json!({"groups": {"msg_1": {"group": group, "joinedAt": noon(), "isAnswered": true}}}),
            "bank-api_17".into(),
        ),
        (
            json!({"summaries": {"pagerduty": {"summary": {"storm": noon()}}}}),
            format!("-summary-{}", noon().as_second()),
        ),
        (
            json!({"followers": [], "notices": {"pagerduty": {"affected": "msg_2"}}}),
            "-affected-msg_2".into(),
        ),
    ] {
        let mut case = Case::new(&[Pagerduty]);
        case.routes[0].namespaces = members.get("notices").map(|_| vec!["bank".into()]);
        let seen = json!({"phase": "open", "severity": case.issue.spec.severity});
        let mut record = json!({"seen": seen, "events": 1, "deliveries": [], "followers": ["pagerduty"]});
        record
            .as_object_mut()
            .unwrap()
            .extend(members.as_object().unwrap().clone());
        case.annotate(IMPACT, spread).annotate(DELIVERIES, &record.to_string());
        case.record = DeliveryRecord::of(&case.issue);
        assert_eq!([case.at(1).send(), case.at(60).send()], [[], []], "{members}");
        let alert = case.record.pagers["pagerduty"].alert.clone().unwrap();
        assert_eq!(
            (alert.key.id(), alert.state),
            (expected, AlertState::Open { repeat_at: None })
        );
        let stored = json!(case.record);
        assert!(stored["groups"].is_null() && stored["summaries"].is_null(), "{stored}");
    }
}

#[test]
fn covered_root_of_a_release_pages_nobody() {
    let [mut root, mut merged] = [(); 2].map(|()| Case::new(&[Pagerduty]));
    root.issue.metadata.name = Some("root".into());
    root.annotate(IMPACT, r#"{"spread": {"root": "a"}}"#);
    for (case, member) in [(&mut merged, "followers"), (&mut root, "covered")] {
        let record = json!({"seen": {"phase": "open", "severity": case.issue.spec.severity}, member: ["pagerduty"]});
        case.record = DeliveryRecord::of(&case.annotate(DELIVERIES, &record.to_string()).issue);
    }
    assert_eq!(merged.send(), []);
    (root.joined, root.pagers) = (vec![merged.issue], merged.pagers);
    assert_eq!(root.at(60).send(), []);
    assert_eq!(root.set_state(IssueState::Resolved).send(), [EventKind::Resolved]);
}

#[test]
fn policy_of_affected_team_escalates_notice() {
    use EventKind::{Escalated, Opened, Resolved};
    let levels = json!([
        {"name": "team", "timeoutMinutes": 10, "targets": []},
        {"name": "lead", "targets": [], "notifyChannels": [Pagerduty.to_string()]},
    ]);
    let [owner, admin] = [Scope::Namespaces(vec!["shop".into()]), Scope::Cluster].map(|scope| Responder::from(&scope));
    for (namespace, acknowledger, is_escalated) in [
        ("bank", None, true),
        ("bank", Some(owner), true),
        ("bank", Some(Responder::in_pager(&Scope::Cluster)), true),
        ("bank", Some(admin), false),
        ("blog", None, false),
    ] {
        let policy =
            json!({"metadata": {"name": "own", "namespace": namespace}, "spec": {"enabled": true, "levels": levels}});
        let policy: Arc<EscalationPolicy> = Arc::new(serde_json::from_value(policy).unwrap());
        let mut case = Case::new(&[Slack, Pagerduty]);
        case.routes
            .iter_mut()
            .for_each(|route| route.namespaces = Some(vec!["bank".into()]));
        case.routes[1].rules.clear();
        case.escalations = vec![policy];
        let send = Case::send_all;
        let mut spread =
            json!({"severity": "critical", "isOfTenant": true, "namespaces": {"bank": [["Deployment", "web"]]}});
        case.annotate(IMPACT, &json!({"spread": spread}).to_string());
        assert_eq!(send(&mut case), [vec![Opened], vec![]]);
        assert!(send(case.at(9)).concat().is_empty());
        if let Some(rights) = &acknowledger {
            case.decide(&Triage::Acknowledge, rights.clone());
        }
        let if_escalated = |event| if is_escalated { vec![event] } else { vec![] };
        let in_chat = Vec::from_iter(acknowledger.is_some().then_some(EventKind::Acknowledged));
        assert_eq!(send(case.at(10)), [in_chat, if_escalated(Escalated)]);
        assert!(send(case.at(20)).concat().is_empty());
        assert_eq!(send(case.at(60)), [vec![], if_escalated(Opened)], "a repetition");
        spread["endedAt"] = json!(minutes(60));
        case.annotate(IMPACT, &json!({"spread": spread}).to_string());
        assert_eq!(send(case.at(70)), [vec![Resolved], if_escalated(Resolved)]);
    }
}

/// Returns a case in which two teams are affected, and their policies, which name the same pager.
fn two_affected_teams() -> (Case, [Arc<EscalationPolicy>; 2]) {
    let levels = json!([
        {"name": "team", "timeoutMinutes": 10, "targets": []},
        {"name": "lead", "targets": [], "notifyChannels": [Pagerduty.to_string()]},
    ]);
    let policies = ["bank", "blog"].map(|namespace| {
        let policy =
            json!({"metadata": {"name": "own", "namespace": namespace}, "spec": {"enabled": true, "levels": levels}});
        Arc::new(serde_json::from_value::<EscalationPolicy>(policy).unwrap())
    });
    let mut case = Case::new(&[Pagerduty]);
    case.routes[0].rules.clear();
    let namespaces = json!({"bank": [["Deployment", "web"]], "blog": [["Deployment", "web"]]});
    let spread = json!({"severity": "critical", "isOfTenant": true, "namespaces": namespaces});
    case.annotate(IMPACT, &json!({"spread": spread}).to_string());
    (case, policies)
}

/// Returns the number of notices so far.
fn escalate(case: &mut Case, policies: &[Arc<EscalationPolicy>]) -> usize {
    case.escalations = policies.to_vec();
    case.advance();
    case.record.deliveries.iter().filter(|it| it.is_notice).count()
}

#[test]
fn shared_channel_gets_one_escalation() {
    let (mut case, policies) = two_affected_teams();
    assert_eq!(escalate(&mut case, &policies), 0);
    assert_eq!(escalate(case.at(10), &policies), 1);
    // A time without policies does not restart the levels.
    assert_eq!(escalate(case.at(11), &[]), 1);
    assert_eq!(escalate(case.at(12), &policies), 1);
    assert_eq!(escalate(case.at(30), &policies), 1);
}

#[test]
fn channel_of_root_gets_no_escalated_notice() {
    let (mut case, policies) = two_affected_teams();
    case.record.followers.extend([case.routes[0].id.clone()]);
    assert_eq!(escalate(&mut case, &policies), 0);
    assert_eq!(escalate(case.at(10), &policies), 0);
}
