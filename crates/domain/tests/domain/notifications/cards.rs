//! The facts that a chat gets: on a card, in an update, and as an affected team.

use super::{
    Case,
    messages::{last_facts, last_message},
    minutes,
};
use opsdeck_api::{
    incident::NUMBER_LABEL,
    notification::{DeliveryState, EventKind::*},
};
use opsdeck_domain::{
    notifications::texts::message::{FixStage, Subject},
    shares,
    storage::stored::keys,
};
use opsdeck_resources::{
    AIInsight,
    ChannelType::{self, Slack, Webhook},
    IssueState,
    issue::annotation,
};
use opsdeck_testkit::fixtures::{self, noon};
use serde_json::{Value, json};

fn insight(report: &Value) -> AIInsight {
    AIInsight::clone(&fixtures::insight().annotated(keys::REPORT, &report.to_string()))
}

/// Returns an incident in `shop` that breaks `bank/teller` and `mail/inbox`, with its report. The
/// channels are those of `namespace`.
fn spread(kinds: &[ChannelType], namespace: &str) -> (Case, AIInsight) {
    let mut case = Case::new(kinds);
    let namespaces = json!({"bank": [["Deployment", "teller"]], "mail": [["Deployment", "inbox"]]});
    let impact = json!({"spread": {"root": "a", "severity": "critical", "namespaces": namespaces}});
    case.annotate(keys::IMPACT, &impact.to_string());
    let labels = case.issue.metadata.labels.get_or_insert_default();
    labels.insert(NUMBER_LABEL.into(), "INC-20260923-007".into());
    for route in &mut case.routes {
        route.namespaces = Some(vec![namespace.into()]);
    }
    let member = |namespace: &str, name: &str, host: &str| {
        json!({
            "resource": {"kind": "Deployment", "namespace": namespace, "name": name}, "severity": "critical",
            "since": minutes(-2), "calls": host, "error": format!("dial {host}: refused"),
        })
    };
    let members = [
        member("bank", "teller", "prices.svc"),
        member("mail", "inbox", "stock.svc"),
    ];
    let affected = members.each_ref().map(|it| it["resource"].clone());
    let report = json!({
        "checkedAt": noon(), "cause": "It leaks.", "members": members, "affected": affected, "affectedCount": 2,
    });
    (case, insight(&report))
}

#[test]
fn affected_team_gets_its_own_data() {
    let (mut case, insight) = spread(&[Slack], "bank");
    let message = last_message(&mut case, Some(&insight));
    for foreign in ["shop", "checkout", "leaks", "inbox", "stock"] {
        assert!(!format!("{message:?}").contains(foreign), "{foreign} in {message:?}");
    }
    let share = format!("https://ops.example.com/incidents/bank/{}", shares::name(&case.issue));
    assert_eq!(message.link, Some(share));
    let Subject::Incident(_, facts) = message.subject else {
        panic!("not about an incident");
    };
    assert_eq!(
        [
            facts.number,
            facts.impact,
            facts.cause,
            facts.evidence,
            facts.background
        ],
        [
            "INC-20260923-007",
            "teller has been failing since 2026-09-23 11:58 UTC.",
            "Outside this namespace. The errors of teller name prices.svc.",
            "dial prices.svc: refused",
            "Nobody has acknowledged the incident of the cause yet.",
        ]
    );
}

#[test]
fn edited_report_gives_affected_team_nothing() {
    let (mut case, mut insight) = spread(&[Slack], "bank");
    let annotations = insight.metadata.annotations.get_or_insert_default();
    annotations.insert("opsdeck.io/report-digest".into(), "unverified".into());
    let message = last_message(&mut case, Some(&insight));
    assert!(!format!("{message:?}").contains("prices"), "{message:?}");
}

#[test]
fn affected_chat_learns_of_acknowledgement_once() {
    let (mut case, insight) = spread(&[Slack, Webhook], "bank");
    assert_eq!(case.send_all(), [[Opened]; 2]);
    case.at(1).annotate(annotation::ACKNOWLEDGED_BY, "mira").acknowledge();
    let message = last_message(&mut case, Some(&insight));
    assert_eq!(message.title, "Cause acknowledged: bank/teller");
    assert!(!format!("{message:?}").contains("mira"), "{message:?}");
    assert_eq!(case.send_all(), [vec![Acknowledged], vec![]]);
    assert_eq!(case.at(2).annotate(annotation::ACKNOWLEDGED, "false").send(), []);
    assert_eq!(case.at(3).acknowledge().send(), []);
}

#[test]
fn owner_gets_number_of_foreign_workloads() {
    let (mut case, insight) = spread(&[Slack], "shop");
    assert_eq!(
        last_facts(&mut case, Some(&insight)).affected,
        "2 workloads of other teams"
    );
    case.routes[0].namespaces = None;
    assert_eq!(
        last_facts(&mut case, Some(&insight)).affected,
        "bank/teller, mail/inbox"
    );
}

#[test]
fn unread_kind_needs_an_unknown_cause() {
    for (certainty, is_shown) in [("unknown", true), ("likely", false)] {
        let report = json!({
            "cause": "It crashes.", "certainty": certainty, "fix": {"text": "Read its log.", "readOnly": true},
            "unread": [{"kind": "Secret", "value": "permissions.secretMetadata"}],
        });
        let facts = last_facts(&mut Case::new(&[Slack]), Some(&insight(&report)));
        assert_eq!(format!("{facts:?}").contains("could not see"), is_shown);
        assert_eq!(facts.fix_stage, FixStage::Advice);
    }
}

#[test]
fn line_of_summary_is_no_card() {
    for (state, has_card) in [(DeliveryState::Sent, true), (DeliveryState::Summarized, false)] {
        let mut case = Case::new(&[Slack]);
        assert!(!last_facts(&mut case, None).has_card);
        case.record.deliveries.iter_mut().for_each(|entry| entry.state = state);
        let facts = last_facts(case.at(1).set_state(IssueState::Escalated), None);
        assert_eq!(facts.has_card, has_card);
    }
}
