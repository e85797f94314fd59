use super::{
    ExplanationRecord, audience,
    budget::DailyUsage,
    existing, has_room, records,
    spending::{self, sum},
    write,
};
use crate::{
    incidents::{
        alerts,
        explanations::explanation::{id, lacks_cause},
        people::triage,
        record::changes,
    },
    storage::{stored::keys, wire},
};
use jiff::ToSpan as _;
use opsdeck_api::incident::CommentKind;
use opsdeck_api::{
    access::Scope,
    explanation::{ExplanationState, ModelAnswer, SentPart, TokenUsage},
};
use opsdeck_resources::{Issue, Verb, issue::CAUSE_LABEL};
use opsdeck_testkit::fixtures::{incident, noon};
use serde_json::json;

fn stored(issue: &Issue, record: &ExplanationRecord) -> Issue {
    patched(issue, write(issue, record).unwrap())
}

fn patched(issue: &Issue, verb: Verb) -> Issue {
    let Verb::Patch(patch) = verb else {
        panic!("not a patch");
    };
    let mut json = json!(issue);
    json_patch::merge(&mut json, &patch);
    serde_json::from_value(json).unwrap()
}

/// Returns an answer that was requested `number` seconds after noon, and has cost 10 tokens.
fn answered(number: i64, sent_bytes: usize) -> ExplanationRecord {
    let usage = TokenUsage {
        input_tokens: 10,
        ..TokenUsage::default()
    };
    let mut record = ExplanationRecord::new(&number.to_string(), "small", None, noon() + number.seconds());
    record.sent = vec![SentPart {
        name: "user".into(),
        text: "a".repeat(sent_bytes),
    }];
    record.finished(Ok(ModelAnswer::default()), Some(usage), noon())
}

#[test]
fn id_follows_changes_and_tried_fixes() {
    let changed = |to: &str, time: &str| {
        let resource = json!({"kind": "Deployment", "namespace": "shop", "name": "web"});
        let change = json!([{"resource": resource, "field": "image", "from": "1", "to": to, "time": time}]);
        let issue = incident().annotated(keys::CHANGES, &change.to_string());
        assert_eq!(changes::stored(&issue).len(), 1);
        id(&issue, [])
    };
    let first = id(&incident(), []);
    let restored = incident().with(|issue| issue.metadata.uid = Some("new".into()));
    assert_eq!(id(&restored.critical(), []), first);
    assert_ne!(id(&incident().named("other"), []), first);
    assert_ne!(id(&incident(), ["plan-1"]), first);
    assert_eq!(
        changed("2", "2026-09-23T12:00:00Z"),
        changed("2", "2026-09-23T13:00:00Z")
    );
    assert_ne!(
        changed("2", "2026-09-23T12:00:00Z"),
        changed("3", "2026-09-23T12:00:00Z")
    );
}

#[test]
fn old_records_go_and_cost_stays() {
    let ids = |issue: &Issue| Vec::from_iter(records(issue).into_iter().map(|record| record.id));
    let issue = (0..40).fold(Issue::clone(&incident()), |issue, number| {
        stored(&issue, &answered(number, 100))
    });
    assert_eq!(ids(&issue), ["39", "38", "37"]);
    assert_eq!(issue.metadata.annotations.as_ref().unwrap().len(), 4);
    assert!(wire::annotations(&issue.metadata).is_empty());

    let entries = spending::stored(&issue);
    assert_eq!(entries.len(), 30);
    let spent = entries.into_iter().map(|entry| entry.spent);
    let total = spent.reduce(|one, other| sum(&one, &other)).unwrap();
    assert_eq!((total.requests, total.input_tokens, total.cost), (40, 400, None));

    let issue = stored(&stored(&issue, &answered(40, 40_000)), &answered(41, 40_000));
    assert_eq!(ids(&issue), ["41"]);
}

#[test]
fn records_give_way_to_comments() {
    let comment = |issue: &Issue| {
        patched(
            issue,
            triage::comment(issue, &"c".repeat(21_000), CommentKind::Note, "mira", noon())
                .unwrap()
                .verb,
        )
    };
    let issue = incident().annotated(keys::ALERTS, &"a".repeat(alerts::stored::RECORD.max_bytes));
    let mut issue = (0..3).fold(Issue::clone(&issue), |issue, number| {
        stored(&issue, &answered(number, 20_000))
    });
    for (kept, fits) in [(2, true), (1, false), (0, false)] {
        issue = comment(&issue);
        assert_eq!(records(&issue).len(), kept);
        assert_eq!(has_room(&issue, &answered(3, 20_000)), fits);
        let bytes: usize = issue.metadata.annotations.iter().flatten().map(|it| it.1.len()).sum();
        assert!(bytes < 256 * 1024, "{bytes}");
    }
    assert_eq!(records(&comment(&stored(&issue, &answered(3, 0)))).len(), 1);
}

#[test]
fn request_without_controller_fails_after_hour() {
    let record = ExplanationRecord::new("a", "small", Some("mira"), noon());
    let issue = stored(&incident(), &record);
    assert_eq!(existing(&issue, "b", noon() + 60.minutes()), Some(record.clone()));
    assert_eq!(existing(&issue, "a", noon() + 61.minutes()), None);
    let item = record.into_item(noon() + 61.minutes());
    assert_eq!(item.state, ExplanationState::Failed);
    assert!(item.failure.unwrap().contains("ask again"));
}

#[test]
fn only_unexplained_recent_problems_lack_cause() {
    let found = |cause: &str, title: &str| {
        let issue = incident().labelled("app.kubernetes.io/managed-by", "opsdeck");
        (issue.labelled(CAUSE_LABEL, cause)).with(|issue| issue.spec.description = format!("web: {title}").into())
    };
    let crash = || found("ApplicationCrash", "application crashes");
    assert!(lacks_cause(&crash(), noon()));
    assert!(lacks_cause(&found("UnknownCause", "not ready"), noon()));
    let renamed =
        found("ApplicationCrash", "broken").annotated(opsdeck_resources::issue::annotation::CRASH_EXPLAINED, "false");
    assert!(lacks_cause(&renamed, noon()));
    assert!(!lacks_cause(&crash(), noon() + 24.hours()));
    for known in [
        crash().resolved(),
        crash().annotated(opsdeck_resources::issue::annotation::CRASH_EXPLAINED, "true"),
        found("ApplicationCrash", "postStart hook fails"),
        found("OutOfMemory", "out of memory"),
        incident(),
    ] {
        assert!(!lacks_cause(&known, noon()), "{}", known.spec.description);
    }
}

#[test]
fn audience_is_scope_of_every_viewer() {
    let own = Scope::Namespaces(vec!["shop".into()]);
    assert_eq!(audience(&incident().on("Deployment", "web")), own);
    assert_eq!(audience(&incident().on("Node", "worker-1")), Scope::Cluster);
}

#[test]
fn budget_counts_reservations_until_midnight() {
    let (mut usage, tomorrow) = (DailyUsage::default(), noon() + 12.hours());
    let first = usage.reserve(600, 1000, noon()).unwrap();
    assert_eq!(usage.reserve(401, 1000, noon()), None);
    usage.correct(&first, 100);
    let second = usage.reserve(900, 1000, noon()).unwrap();
    assert_eq!((usage.used(tomorrow - 1.second()), usage.used(tomorrow)), (1000, 0));

    usage.reserve(50, 1000, tomorrow).unwrap();
    usage.correct(&second, 0);
    usage.reserve(5, 1000, noon()).unwrap();
    assert_eq!(usage.used(tomorrow), 55, "a clock that is behind starts no new day");
}
