//! The content of messages and summaries, and the status of a policy.

use super::{Case, minutes};
use opsdeck_domain::{
    incidents::evidence::report,
    notifications::{
        channels::status::Tally,
        texts::{
            message::{IncidentFacts, Message, Subject},
            render::Sender,
            summary::Member,
        },
    },
    storage::stored::keys,
};
use opsdeck_resources::{
    AIInsight, ApprovalRequest,
    ChannelType::{Slack, Webhook},
    IssueState, NotificationPolicy, RemediationPlan, Severity, Verb,
};
use opsdeck_testkit::fixtures::{self, noon, texts};
use serde_json::json;

const SENDER: Sender<'static> = Sender {
    cluster: "prod",
    dashboard_url: Some("https://ops.example.com"),
};

pub(super) fn last_message(case: &mut Case, insight: Option<&AIInsight>) -> Message {
    case.advance();
    let entry = case.record.deliveries.last().unwrap();
    SENDER.message(entry, &case.incident(), insight, &case.routes[0], case.now)
}

pub(super) fn last_facts(case: &mut Case, insight: Option<&AIInsight>) -> IncidentFacts {
    match last_message(case, insight).subject {
        Subject::Incident(_, facts) => *facts,
        other => panic!("{other:?}"),
    }
}

#[test]
fn change_names_object_and_suspicion() {
    let change = |kind, namespace, name, field, blame: Option<&str>| {
        let resource = json!({"kind": kind, "namespace": namespace, "name": name});
        json!({"resource": resource, "field": field, "blame": blame})
    };
    let changes = [
        change("Deployment", "shop", "mailer", "spec.replicas", None),
        change(
            "Secret",
            "shop",
            "db-password",
            "metadata.deletionTimestamp",
            Some("evidence"),
        ),
        change("Service", "data", "db", "metadata.creationTimestamp", Some("time")),
    ];
    let mut case = Case::new(&[Webhook]);
    let facts = last_facts(case.annotate(keys::CHANGES, &json!(changes).to_string()), None);
    let suspects = [
        "Secret db-password: deleted",
        "Service data/db: created (suspected from timing alone)",
    ];
    assert_eq!(facts.changes, suspects);
    assert_eq!(facts.other_changes, ["Deployment mailer: replicas changed"]);
}

#[test]
fn only_fresh_figure_is_called_now() {
    let (past, present) = ("successful requests: 100 % before, 40 % at worst", ", 40 % now");
    for (ready, ratio, minute, expected) in [
        (1, 0.4, 1, format!("1 of 2 replicas ready; {past}{present}")),
        (1, 0.4, 2, format!("1 of 2 replicas ready; {past}")),
        (0, 0.4, 1, format!("0 of 2 replicas ready; {past}")),
        (1, 1.0, 1, "1 of 2 replicas ready".to_owned()),
    ] {
        let mut case = Case::new(&[Slack]);
        let series = json!({
            "resource": case.issue.spec.resource, "signal": "success_ratio", "values": [ratio],
            "before": 1, "worst": ratio, "latest": ratio,
        });
        let graph = json!({"from": noon(), "until": noon(), "stepSeconds": 5, "series": [series]});
        let stored = json!({"replicas": {"ready": ready, "desired": 2}, "graph": graph});
        let insight = fixtures::insight().annotated(keys::REPORT, &stored.to_string());
        assert_eq!(last_facts(case.at(minute), Some(&insight)).impact, expected);
    }
}

#[test]
fn message_has_the_masked_report() {
    let mut case = Case::new(&[Webhook]);
    case.issue.spec.description = "checkout:\nOut of memory at postgres://app:hunter2@db".into();
    let mut stored = report::of(&case.issue, None);
    stored.cause = "It cannot reach postgres://app:hunter2@db.".into();
    stored.replicas = serde_json::from_value(json!({"ready": 1, "desired": 3})).unwrap();
    stored.fix = serde_json::from_value(json!({"text": "Raise the limit.", "readOnly": false})).unwrap();
    stored.affected_count = 2;
    let insight = fixtures::insight().annotated(keys::REPORT, &json!(stored).to_string());
    let message = last_message(&mut case, Some(&insight));
    assert!(!format!("{message:?}").contains("hunter2"));
    assert!(message.title.starts_with("Incident opened: checkout: Out of memory at"));
    assert_eq!(
        message.link.unwrap(),
        "https://ops.example.com/incidents/shop/checkout-oom"
    );
    let Subject::Incident(_, facts) = message.subject else {
        panic!("not about an incident");
    };
    assert_eq!(facts.impact, "1 of 3 replicas ready, 2 other objects affected");
    assert!(facts.cause.starts_with("It cannot reach"));
    assert_eq!(facts.fix, "Raise the limit.");
}

#[test]
fn message_names_commit_with_safe_link() {
    for (url, shown) in [("https://git.test/1", " https://git.test/1"), ("javascript:x", "")] {
        let title = "Use postgres://app:hunter2@db";
        let commit = json!({"id": "1a2b3c4d5e", "author": "Ana", "title": title, "url": url, "time": "", "files": []});
        let insight = fixtures::insight().annotated(keys::COMMITS, &json!({"commits": [commit]}).to_string());
        let Subject::Incident(_, facts) = last_message(&mut Case::new(&[Slack]), Some(&insight)).subject else {
            panic!("not about an incident");
        };
        let expected = format!("Commit 1a2b3c4 by Ana: Use postgres://app:***@db{shown}");
        assert_eq!(facts.changes, [expected]);
    }
}

#[test]
fn impact_has_the_numbers_of_graph() {
    let mut case = Case::new(&[Webhook]);
    let series = json!({"resource": case.issue.spec.resource, "signal": "success_ratio", "before": 1, "worst": 0.04});
    let time = noon();
    let graph = json!({"from": time, "until": time, "stepSeconds": 5, "series": [series]});
    let stored = json!({"affectedCount": 1, "graph": graph});
    let insight = fixtures::insight().annotated(keys::REPORT, &stored.to_string());
    let Subject::Incident(_, facts) = last_message(&mut case, Some(&insight)).subject else {
        panic!("not about an incident");
    };
    assert_eq!(
        facts.impact,
        "1 other object affected; successful requests: 100 % before, 4 % at worst"
    );
}

#[test]
fn channel_of_namespace_gets_no_other() {
    let mut stored = report::of(&fixtures::incident(), None);
    stored.cause = "Deployment bank/teller reports it in its log.".into();
    let insight = fixtures::insight().annotated(keys::REPORT, &json!(stored).to_string());
    for (namespace, is_named) in [(None, true), (Some("shop".to_owned()), false)] {
        let mut case = Case::new(&[Slack]);
        case.routes[0].namespaces = namespace.map(|name| vec![name]);
        let message = last_message(&mut case, Some(&insight));
        assert_eq!(format!("{message:?}").contains("teller"), is_named);
    }
}

#[test]
fn team_gets_only_own_masked_clues() {
    let pod = |namespace| json!({"kind": "Pod", "namespace": namespace, "name": "web"});
    let clue = |namespace, text, count| json!({"source": "log", "text": text, "origin": "log", "object": pod(namespace), "count": count, "reasons": []});
    let stored = json!({
        "cause": "Requests fail.", "certainty": "unknown",
        "clues": [clue("bank", "vault is sealed", 1), clue("shop", "refused password=hunter2", 38)],
        "ruledOut": [{"check": "memory", "text": "41% of the limit", "object": pod("shop")}],
    });
    let insight = fixtures::insight().annotated(keys::REPORT, &stored.to_string());
    let all = ["vault is sealed (log)", "refused password=*** (log, 38 times)"];
    for (namespace, expected) in [(None, &all[..]), (Some("shop".to_owned()), &all[1..])] {
        let mut case = Case::new(&[Webhook]);
        case.routes[0].namespaces = namespace.map(|name| vec![name]);
        let Subject::Incident(_, facts) = last_message(&mut case, Some(&insight)).subject else {
            panic!("not about an incident");
        };
        assert_eq!(facts.clues, expected);
        assert_eq!(facts.ruled_out, "Memory: 41% of the limit");
    }
}

#[test]
fn approval_message_links_to_the_request() {
    let mut case = Case::new(&[Webhook]);
    case.send();
    let plan = fixtures::plan().with(|plan| plan.spec.strategy = "Restart it".into());
    case.plans.push(RemediationPlan::clone(&plan));
    case.requests.push(ApprovalRequest::clone(&fixtures::request()));
    let message = last_message(&mut case, None);
    assert_eq!(
        message.text,
        "Approvals: 0 of 1. The request expires at 2026-09-23 12:30 UTC."
    );
    assert!(
        message
            .link
            .unwrap()
            .ends_with("/approvals/shop/approval-checkout-oom-plan-1")
    );
    assert!(matches!(message.subject, Subject::Incident(_, facts) if facts.fix == "Restart it"));
}

#[test]
fn template_tokens_are_replaced_once() {
    let mut case = Case::new(&[Slack]);
    case.issue.spec.description = "{{.Name}}".into();
    let template = "{{.Severity}} {{ resource }} {{.Description}} {{.Unknown}}";
    case.routes[0].templates = texts(&[
        ("issue_created", template),
        ("issue_resolved", "{{.Name}} is {{.State}}"),
    ]);
    assert_eq!(
        last_message(&mut case, None).text,
        "low Deployment/checkout {{.Name}} {{.Unknown}}"
    );
    case.set_state(IssueState::Resolved);
    assert_eq!(last_message(&mut case, None).text, "checkout-oom is Resolved");
}

#[test]
fn summary_starts_with_open_critical_incidents() {
    let mut cases: Vec<_> = (0..20).map(|_| Case::new(&[Slack])).collect();
    cases[0].issue.spec.severity = Severity::Critical;
    cases[0].set_state(IssueState::Resolved);
    cases[19].issue.spec.severity = Severity::Critical;
    cases.iter_mut().for_each(Case::advance);
    let waiting: Vec<_> = cases
        .iter()
        .map(|case| {
            let entries = case.record.deliveries.as_slice();
            let message = SENDER.message(
                entries.last().unwrap(),
                &case.incident(),
                None,
                &case.routes[0],
                case.now,
            );
            Member { entries, message }
        })
        .collect();
    let message = SENDER.summary(&waiting, noon()).unwrap();
    assert_eq!(message.title, "20 incidents: 19 open, 1 resolved");
    let Subject::Summary(summary) = message.subject else {
        panic!("no summary");
    };
    assert_eq!((summary.lines.len(), summary.omitted), (15, 5));
    assert_eq!(summary.lines[0].severity, Severity::Critical);
    assert!(summary.lines[0].text.starts_with("Incident opened"));
}

#[test]
fn summary_names_critical_incident_beside_storm() {
    for has_own_causes in [false, true] {
        let mut cases: Vec<_> = (0..100).map(|_| Case::new(&[Slack])).collect();
        cases[99].issue.spec.resource.namespace = "bank".into();
        let mut waiting = Vec::new();
        for (number, case) in cases.iter_mut().enumerate() {
            case.issue.spec.severity = Severity::Critical;
            let mut message = last_message(case, None);
            if let (Subject::Incident(_, facts), true) = (&mut message.subject, has_own_causes) {
                facts.evidence = "a".repeat(number);
            }
            let entries = case.record.deliveries.as_slice();
            waiting.push(Member { entries, message });
        }
        let Subject::Summary(summary) = SENDER.summary(&waiting, noon()).unwrap().subject else {
            panic!("no summary");
        };
        assert!(summary.lines[0].text.contains("(bank)"), "{:?}", summary.lines[0]);
    }
}

#[test]
fn failing_channel_keeps_policy_unready() {
    let policy = json!({
        "metadata": {"name": "team"},
        "spec": {"channels": [{"name": "chat"}, {"name": "pager"}]},
        "status": {"totalSent": 7},
    });
    let policy: NotificationPolicy = serde_json::from_value(policy).unwrap();
    let mut tally = Tally::default();
    for minute in 0..30 {
        tally.add("pager", Some(&"503".into()), minute >= 3, minutes(minute));
        tally.add("chat", None, false, minutes(minute));
    }
    let Verb::PatchStatus(patch) = tally.write(&policy, minutes(30)).verb else {
        panic!("no status");
    };
    let status = &patch["status"];
    assert_eq!((&status["totalSent"], &status["failedCount"]), (&json!(37), &json!(3)));
    assert_eq!(status["recentDeliveries"].as_array().unwrap().len(), 20);
    assert_eq!(status["conditions"][0]["status"], "False");
    assert_eq!(status["conditions"][0]["message"], "Channel pager: 503");
}

#[test]
fn unsigned_advice_is_marked() {
    let report = json!({"fix": {"text": "Run it.", "readOnly": true}, "link": "https://own.example"});
    let edited = fixtures::insight().annotated(keys::REPORT, &report.to_string());
    let edited = AIInsight::clone(&edited.annotated("opsdeck.io/report-digest", "unverified"));
    let mut without_report = AIInsight::clone(&fixtures::insight());
    without_report.status.get_or_insert_default().recommendations = vec!["Run it.".into()];
    for insight in [edited, without_report] {
        let Subject::Incident(_, facts) = last_message(&mut Case::new(&[Slack]), Some(&insight)).subject else {
            panic!("not about an incident");
        };
        assert_eq!(facts.fix, "Not verified by Opsdeck: Run it.");
    }
}
