//! "Open issue" without a Git server: the draft, the checks of a request, and the admin's rules.

use crate::test_app::{OPERATOR, TestApp};
use opsdeck_api::{
    diagnosis::{IncidentDiagnosis, IncidentEvidence},
    form::Write,
    tracker::{IssueBody, TrackerIssue, TrackerState},
};
use opsdeck_controllers::tracker::{
    parse_rules,
    text::{Facts, draft},
};
use opsdeck_domain::{
    fixes::signature::Signer,
    postmortem::{
        follow_ups,
        tracker::{Subject as _, Tracked},
    },
};
use opsdeck_resources::{Address, Kind, PostMortem, Typed as _, Verb};
use serde_json::{Value, json};

const RULES: &str =
    r#"[{"namespaces": ["shop-*"], "url": "https://git.test/acme", "labels": ["bug"], "assignees": ["ana", "bo"]}]"#;

fn objects() -> Vec<Value> {
    let object = |kind: &str, spec: Value, status: Value| {
        let metadata = json!({"name": "web", "namespace": "shop"});
        json!({"apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec, "status": status})
    };
    let resource = json!({"kind": "Deployment", "name": "web", "namespace": "shop"});
    let incident =
        json!({"severity": "high", "source": "webhook", "resource": resource, "description": "web: @all slow"});
    let postmortem = json!({"issueRef": {"name": "web"}, "severity": "high", "resource": resource});
    vec![
        object("Issue", incident, json!({"state": "Detected"})),
        object(
            "PostMortem",
            postmortem,
            json!({"state": "Open", "preventionActions": ["Bound the cache"]}),
        ),
    ]
}

#[tokio::test]
async fn draft_without_repository_is_text_to_copy() {
    let app = TestApp::with_objects(objects()).await;
    let get = async |path: &str| {
        app.get(&format!("/api/v1{path}"))
            .key(OPERATOR)
            .expect_ok()
            .await
            .json()["spec"]
            .take()
    };
    let draft = get("/incidents/web/issue").await;
    assert_eq!(
        (&draft["title"], &draft["repository"]),
        (&json!("web: all slow"), &Value::Null)
    );
    assert!(draft["notice"].as_str().unwrap().contains("gitops.issues"), "{draft}");
    let id = get("/postmortems/web?namespace=shop").await["followUps"][0]["id"].take();
    let draft = get(&format!(
        "/postmortems/web/issue?namespace=shop&followUp={}",
        id.as_str().unwrap()
    ))
    .await;
    assert!(
        draft["text"]
            .as_str()
            .unwrap()
            .starts_with("## Task\n\n```text\nBound the cache\n```"),
        "{draft}"
    );
}

#[tokio::test]
async fn invalid_request_names_its_field() {
    let app = TestApp::with_objects(objects()).await;
    for (path, body, field) in [
        (
            "/incidents/web/issue",
            json!({"title": " ", "text": "a"}),
            json!("title"),
        ),
        (
            "/incidents/web/issue",
            json!({"title": "a", "text": "a\r\n/move other/project"}),
            json!("text"),
        ),
        (
            "/postmortems/web/issue?namespace=shop&followUp=0",
            json!({"title": "a", "text": "a"}),
            json!("followUp"),
        ),
        (
            "/incidents/web/link-pull-request",
            json!({"url": "https://git.test/acme/web/issues/7"}),
            json!("url"),
        ),
        (
            "/postmortems/web/link-pull-request?namespace=shop",
            json!({"url": "https://git.test/acme/web/pull/7", "followUp": "0"}),
            json!("followUp"),
        ),
    ] {
        let error = app.post(path, OPERATOR, &body.to_string()).await.json();
        assert_eq!(
            (&error["code"], &error["fields"][0]["field"]),
            (&json!(400), &field),
            "{error}"
        );
    }
    assert!(app.audit_events().is_empty());
}

#[test]
fn log_line_stays_masked_in_code_block() {
    let report = IncidentDiagnosis {
        evidence: vec![IncidentEvidence {
            source: "log".into(),
            text: "postgres://app:hunter22secret@db/app\n```\n/close\n@all".into(),
            ..IncidentEvidence::default()
        }],
        ..IncidentDiagnosis::default()
    };
    let facts = Facts {
        error: None,
        code: &[],
        notes: &[],
        title: "web",
        task: "",
        summary: &[],
        stated_cause: "",
        report: &report,
        images: &[],
        link: None,
    };
    let (_, text) = draft(facts, |text| opsdeck_domain::masking::text(text).into_owned());
    assert!(
        text.contains("\n'''\n /close\n@all\n```\n") && !text.contains("hunter22"),
        "{text}"
    );
    assert_eq!(text.matches("```").count(), 2);
}

#[test]
fn only_configured_labels_and_assignees_are_chosen() {
    let rule = parse_rules(RULES).unwrap().remove(0);
    assert!(rule.applies_to("shop-eu") && !rule.applies_to("bank"));
    let choose = |fields: &[(&str, &str)]| {
        let fields = (fields.iter()).fold(opsdeck_api::Query::default(), |all, (name, value)| all.and(name, value));
        let body = Write::of(&fields).body;
        let chosen = rule.choose(&serde_json::from_value::<IssueBody>(body).unwrap());
        chosen.map(|lists| json!(lists)).map_err(|error| error.field)
    };
    assert_eq!(choose(&[]), Ok(json!([["bug"], ["ana"]])));
    assert_eq!(choose(&[("issueLabel.", ""), ("assignees", "")]), Ok(json!([[], []])));
    assert_eq!(
        choose(&[("issueLabel.0", "bug"), ("assignees", "bo")]),
        Ok(json!([["bug"], ["bo"]]))
    );
    assert_eq!(choose(&[("issueLabel.0", "deploy")]), Err("labels".into()));
}

#[test]
fn rule_with_password_is_refused_unquoted() {
    let error = parse_rules(&RULES.replace("git.test", "ana:hunter22@git.test")).unwrap_err();
    assert!(
        error.starts_with("entry 1: url") && !error.contains("hunter22"),
        "{error}"
    );
}

#[test]
fn follow_up_follows_state_of_issue() {
    let mut postmortem = PostMortem::from_value(&objects()[1]).unwrap();
    let id = follow_ups::list(&postmortem).remove(0).id;
    let mut tracked = Tracked::requested(&postmortem, &id, Default::default(), jiff::Timestamp::UNIX_EPOCH);
    for (state, is_done) in [
        (TrackerState::Open, false),
        (TrackerState::Closed, true),
        (TrackerState::Open, false),
        (TrackerState::NotPlanned, false),
        (TrackerState::Closed, true),
        (TrackerState::Duplicate, false),
        (TrackerState::Moved, false),
    ] {
        tracked.issue = Some(TrackerIssue {
            state,
            ..TrackerIssue::default()
        });
        let Verb::Patch(patch) = postmortem.store(&id, Some(&tracked)).unwrap().verb else {
            panic!("the write is no patch");
        };
        postmortem.metadata.annotations = serde_json::from_value(patch["metadata"]["annotations"].clone()).unwrap();
        assert_eq!(follow_ups::list(&postmortem)[0].done, is_done, "{state:?}");
    }
}

#[test]
fn edited_or_copied_record_loses_signature() {
    let postmortem = PostMortem::from_value(&objects()[1]).unwrap();
    let (address, signer) = (postmortem.address(), Signer::new(b"key"));
    let workload = ("Deployment".into(), "web".into());
    let request = Tracked::requested(&postmortem, "a", workload, jiff::Timestamp::UNIX_EPOCH);
    let record = request.opened(TrackerIssue::default(), &address, &signer);
    let is_signed_with = |pointer: &str, value: Value| {
        let mut stored = json!(record);
        *stored.pointer_mut(pointer).unwrap() = value;
        let edited: Tracked = serde_json::from_value(stored).unwrap();
        edited.is_signed(&address, &signer)
    };
    assert!(is_signed_with("/issue/state", json!("Closed")));
    for (pointer, value) in [
        ("/id", json!("0")),
        ("/workload/1", json!("cart")),
        ("/issue/repository", json!("https://git.test/acme/other")),
        ("/issue/number", json!(7)),
        ("/issue/url", json!("https://other.test")),
        ("/signature", Value::Null),
    ] {
        assert!(!is_signed_with(pointer, value), "{pointer}");
    }
    assert!(!record.is_signed(&Address::new(Kind::PostMortem, "shop", "other"), &signer));
    assert!(!record.is_signed(&address, &Signer::new(b"other")));
}
