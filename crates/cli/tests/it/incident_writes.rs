//! Acknowledge, snooze, assign, comment, resolve and reopen: stored changes, responses, errors and
//! audit events.

use crate::{
    fault_injection::Log,
    objects::issue,
    test_app::{ADMIN, KEYS, OPERATOR, TestApp, TestResponse, VIEWER},
};
use http::Method;
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{Issue, IssueState, Typed as _};
use serde_json::{Value, json};

fn in_state(state: &str) -> Value {
    let mut issue = issue("checkout-oom", "shop");
    issue["status"] = json!({
        "state": state, "detectedAt": "2026-09-23T12:00:05Z", "remediationAttempts": 2, "maxRemediationAttempts": 5,
        "requiresHumanAction": true, "requiredAction": "scale back",
    });
    issue
}

async fn app() -> TestApp {
    TestApp::with_objects(vec![issue("checkout-oom", "shop")]).await
}

async fn triage(app: &TestApp, action: &str, key: &str, body: &str) -> TestResponse {
    let target = format!("/incidents/checkout-oom/{action}");
    app.post(&target, key, body).await
}

fn annotations(app: &TestApp) -> Value {
    app.annotations::<Issue>("shop", "checkout-oom")
}

/// Returns actor, event type and details of each audit event.
fn audit_entries(app: &TestApp) -> Vec<(String, String, Value)> {
    app.map_audit_events(|spec| (spec.actor.name.clone(), spec.event_type.clone(), json!(spec.details)))
}

#[tokio::test]
async fn acknowledge_records_the_key() {
    let app = app().await;
    let response = triage(&app, "acknowledge", OPERATOR, "{ not read").await;
    assert_eq!(response.status, 200, "{}", response.text);
    let read = app
        .get("/api/v1/incidents/checkout-oom?namespace=shop")
        .key(VIEWER)
        .expect_ok()
        .await;
    let result = r#","result":{"message":"Acknowledged.","alerts":[]}"#;
    assert!(response.text.contains(result), "{}", response.text);
    assert_eq!(response.text.replace(result, ""), read.text, "same as GET");
    assert_eq!(response.header("content-type"), Some("application/json; charset=utf-8"));
    let incident = response.json();
    let at = incident["spec"]["acknowledged"]["at"].clone();
    assert_eq!(
        (
            &incident["kind"],
            &incident["spec"]["acknowledged"]["by"],
            &incident["spec"]["snoozed"]
        ),
        (&json!("Incident"), &json!("sre-mira"), &Value::Null)
    );
    assert_eq!(
        annotations(&app),
        json!({
            "team": "shop", "aiops.chatcli.io/acknowledged": "true",
            "aiops.chatcli.io/acknowledged-by": "sre-mira", "aiops.chatcli.io/acknowledged-at": at,
        })
    );
    assert_eq!(app.total("/api/v1/incidents?acknowledged=true").await, 1);
    let stored = app.object::<Issue>("shop", "checkout-oom").unwrap();
    assert_eq!(stored.status, None, "acknowledging does not change the state");
}

#[tokio::test]
async fn acknowledge_replaces_earlier_one() {
    let app = TestApp::with_objects(vec![in_state("Resolved")]).await;
    for key in [OPERATOR, ADMIN] {
        assert_eq!(triage(&app, "acknowledge", key, "").await.status, 200);
    }
    assert_eq!(annotations(&app)["aiops.chatcli.io/acknowledged-by"], "sre-tomasz");
    assert_eq!(
        audit_entries(&app),
        [
            (
                "sre-mira".into(),
                "issue_acknowledged".into(),
                json!({"state": "Resolved"})
            ),
            (
                "sre-tomasz".into(),
                "issue_acknowledged".into(),
                json!({"state": "Resolved", "inPlaceOf": "sre-mira"})
            ),
        ]
    );
}

#[tokio::test]
async fn snooze_ends_after_duration() {
    let app = app().await;
    let before = Timestamp::now();
    let response = triage(&app, "snooze", OPERATOR, r#"{"duration":"1h30m","unknown":1}"#).await;
    let after = Timestamp::now();
    assert_eq!(response.status, 200, "{}", response.text);
    let snoozed = response.json()["spec"]["snoozed"].clone();
    assert_eq!(snoozed["by"], "sre-mira");
    let until: Timestamp = snoozed["until"].as_str().unwrap().parse().unwrap();
    let length = SignedDuration::from_mins(90);
    assert!(
        until.as_second() >= (before + length).as_second() && until <= after + length,
        "{until}"
    );
    assert_eq!(
        annotations(&app),
        json!({
            "team": "shop", "aiops.chatcli.io/snoozed-by": "sre-mira",
            "aiops.chatcli.io/snoozed-until": snoozed["until"],
        })
    );
    assert_eq!(app.total("/api/v1/incidents?snoozed=true").await, 1);
    assert_eq!(
        audit_entries(&app),
        [(
            "sre-mira".into(),
            "issue_snoozed".into(),
            json!({"until": snoozed["until"]})
        )]
    );
    // The document offers only milliseconds and longer units, which would need a wait.
    let request = app
        .request(Method::POST, "/api/v1/incidents/checkout-oom/snooze")
        .key(ADMIN);
    let ended = request
        .body(r#"{"duration":"1ns"}"#)
        .skip_body_check()
        .send()
        .await
        .json();
    assert_eq!(
        ended["spec"]["snoozed"],
        Value::Null,
        "the new duration replaces the old one"
    );
}

#[tokio::test]
async fn snooze_accepts_typed_durations() {
    let app = app().await;
    for duration in ["2 hours", "1d", "1h30", "1,5 horas"] {
        let request = app.request(Method::POST, "/api/v1/incidents/checkout-oom/snooze");
        let body = json!({ "duration": duration }).to_string();
        let response = request.key(OPERATOR).body(body).skip_body_check().send().await;
        assert_eq!(response.json()["spec"]["snoozed"]["by"], "sre-mira", "{duration}");
    }
}

#[tokio::test]
async fn invalid_snooze_returns_400_before_lookup() {
    let app = app().await;
    for (body, message, field) in [
        ("", "invalid duration", "duration"),
        ("null", "invalid duration", "duration"),
        (r#"{"duration":""}"#, "invalid duration", "duration"),
        (r#"{"duration":null}"#, "invalid duration", "duration"),
        (r#"{"duration":"0"}"#, "invalid duration", "duration"),
        (r#"{"duration":"-5m"}"#, "invalid duration", "duration"),
        (r#"{"duration":"1 month"}"#, "invalid duration", "duration"),
        (r#"{"duration":"2562048h"}"#, "invalid duration", "duration"),
        (r#"{"duration":5}"#, "invalid request body", "duration"),
        ("{", "invalid request body", "body"),
        ("[]", "invalid request body", "body"),
        (r#"{"duration":"1h"} more"#, "invalid request body", "body"),
    ] {
        for name in ["checkout-oom", "nothing-of-that-name"] {
            let request = app
                .request(Method::POST, &format!("/api/v1/incidents/{name}/snooze"))
                .key(OPERATOR)
                .body(body);
            let refused = request.send().await;
            let actual = refused.assert_error(400, "invalid");
            assert_eq!(actual.split(": ").next(), Some(message), "{body}");
            assert_eq!(refused.json()["fields"][0]["field"], field, "{body}");
        }
    }
    assert_eq!(annotations(&app), json!({"team": "shop"}));
    assert_eq!(audit_entries(&app), []);
}

#[tokio::test]
async fn resolve_keeps_text_and_required_action() {
    let app = TestApp::with_objects(vec![in_state("Contained")]).await;
    let response = triage(&app, "resolve", OPERATOR, r#"{"resolution":" "}"#).await;
    assert_eq!(response.status, 200, "{}", response.text);
    let item = response.json()["spec"].clone();
    assert_eq!(
        (
            &item["state"],
            &item["resolution"],
            &item["requiresHumanAction"],
            &item["requiredAction"]
        ),
        (&json!("Resolved"), &json!(" "), &json!(true), &json!("scale back"))
    );
    let at = item["resolvedAt"].clone();
    assert_eq!(
        annotations(&app),
        json!({
            "team": "shop", "aiops.chatcli.io/resolved-by": "sre-mira", "aiops.chatcli.io/resolved-at": at,
            "aiops.chatcli.io/manual-resolution": "true", "aiops.chatcli.io/resolved-from": "Contained",
        })
    );
    let status = app
        .object::<Issue>("shop", "checkout-oom")
        .unwrap()
        .status
        .clone()
        .unwrap();
    assert_eq!((status.remediation_attempts, status.max_remediation_attempts), (2, 5));
    let second = triage(&app, "resolve", ADMIN, "").await;
    assert_eq!(
        second.assert_error(409, "already_resolved"),
        "issue is already resolved"
    );
    assert_eq!((&second.json()["by"], &second.json()["at"]), (&json!("sre-mira"), &at));
    assert_eq!(
        audit_entries(&app),
        [(
            "sre-mira".into(),
            "issue_resolved".into(),
            json!({"attempts": "2", "resolution": " "})
        )]
    );
}

#[tokio::test]
async fn resolve_without_text_uses_default() {
    for (body, warned) in [
        ("", false),
        ("null", false),
        (r#"{"resolution":""}"#, false),
        ("{", true),
        ("[]", true),
        (r#"{"resolution":7}"#, true),
    ] {
        let app = app().await;
        let response = triage(&app, "resolve", OPERATOR, body).await;
        assert_eq!(response.status, 200, "{}", response.text);
        let item = response.json()["spec"].clone();
        assert_eq!(item["resolution"], "Manually resolved via dashboard", "{body}");
        assert_eq!(
            (&item["remediationAttempts"], &item["maxRemediationAttempts"]),
            (&json!(0), &json!(0))
        );
        assert_eq!(response.header("warning").is_some(), warned, "{body}");
    }
}

#[tokio::test]
async fn resolved_incident_returns_409() {
    let mut resolved = in_state("Resolved");
    resolved["status"]["resolvedAt"] = json!("2026-09-23T12:30:00Z");
    let app = TestApp::with_objects(vec![resolved]).await;
    let refused = triage(&app, "resolve", OPERATOR, "").await;
    refused.assert_error(409, "already_resolved");
    let body = refused.json();
    assert_eq!((body.get("by"), &body["at"]), (None, &json!("2026-09-23T12:30:00Z")));
    assert_eq!(audit_entries(&app), []);
}

#[tokio::test]
async fn long_resolution_returns_400() {
    let app = TestApp::with_objects(vec![in_state("Detected")]).await;
    let text = "x".repeat(4097);
    let single = triage(&app, "resolve", OPERATOR, &json!({"resolution": text}).to_string()).await;
    let bulk = json!({"action": "resolve", "resolution": text, "filter": {"severity": "low"}});
    let bulk = app.post("/incidents/bulk", OPERATOR, &bulk.to_string()).await;
    for refused in [single, bulk] {
        let message = refused.assert_error(400, "invalid");
        assert_eq!(message, "resolution is too long: 4097 characters, maximum 4096");
    }
}

#[tokio::test]
async fn reopen_requires_reason_and_resolved_incident() {
    let app = TestApp::with_objects(vec![in_state("Contained")]).await;
    triage(&app, "reopen", OPERATOR, r#"{"reason":"still down"}"#)
        .await
        .assert_error(409, "nothing_to_undo");
    triage(&app, "resolve", OPERATOR, r#"{"resolution":"fixed"}"#).await;
    for body in [
        "",
        r#"{"reason":" "}"#,
        &json!({"reason": "x".repeat(4097)}).to_string(),
    ] {
        let refused = triage(&app, "reopen", ADMIN, body).await;
        refused.assert_error(400, "invalid");
        assert_eq!(refused.json()["fields"][0]["field"], "reason");
    }
    let reopened = triage(&app, "reopen", ADMIN, r#"{"reason":"still down"}"#).await;
    assert_eq!(reopened.status, 200, "{}", reopened.text);
    let item = reopened.json()["spec"].clone();
    assert_eq!(
        (&item["state"], item.get("resolvedAt"), item.get("resolution")),
        (&json!("Contained"), None, None)
    );
    assert_eq!(
        audit_entries(&app).pop(),
        Some((
            "sre-tomasz".into(),
            "issue_reopened".into(),
            json!({"reason": "still down", "state": "Contained", "resolvedBy": "sre-mira", "resolution": "fixed"})
        ))
    );
}

#[tokio::test]
async fn assignment_replaces_earlier_one() {
    let app = app().await;
    for (key, assignee) in [(OPERATOR, "Ana"), (ADMIN, " Noor ")] {
        let body = json!({ "assignee": assignee }).to_string();
        assert_eq!(triage(&app, "assign", key, &body).await.status, 200);
    }
    let incident = app.get("/api/v1/incidents/checkout-oom").key(VIEWER).expect_ok().await;
    let assigned = incident.json()["spec"]["assigned"].clone();
    assert_eq!(
        (&assigned["to"], &assigned["by"]),
        (&json!("Noor"), &json!("sre-tomasz"))
    );
    assert_eq!(app.total("/api/v1/incidents?q=noor").await, 1);
    assert_eq!(
        audit_entries(&app).pop(),
        Some((
            "sre-tomasz".into(),
            "issue_assigned".into(),
            json!({"assignee": "Noor", "inPlaceOf": "Ana"})
        ))
    );
    let removed = triage(&app, "assign", OPERATOR, "").await;
    assert_eq!(removed.json()["spec"].get("assigned"), None, "{}", removed.text);
}

#[tokio::test]
async fn comments_keep_author_and_order() {
    let app = app().await;
    for (key, text) in [(OPERATOR, "The database is slow"), (ADMIN, " Restarted it ")] {
        let body = json!({ "text": text }).to_string();
        assert_eq!(triage(&app, "comment", key, &body).await.status, 200);
    }
    triage(&app, "comment", OPERATOR, r#"{"text":" "}"#)
        .await
        .assert_error(400, "invalid");
    let incident = app.get("/api/v1/incidents/checkout-oom").key(VIEWER).expect_ok().await;
    let incident = incident.json();
    let comments = incident["spec"]["comments"].as_array().unwrap();
    let comments: Vec<_> = comments
        .iter()
        .map(|comment| (&comment["by"], &comment["text"]))
        .collect();
    assert_eq!(
        comments,
        [
            (&json!("sre-mira"), &json!("The database is slow")),
            (&json!("sre-tomasz"), &json!("Restarted it")),
        ]
    );
    assert_eq!(audit_entries(&app).len(), 2);
}

async fn app_with_colleague() -> TestApp {
    let colleague = "- {key: bo, name: bo, grants: [{role: operator, namespaces: [edge]}, {role: commenter}]}";
    TestApp::with_keys(vec![issue("checkout-oom", "shop")], &[KEYS, colleague].concat()).await
}

#[tokio::test]
async fn only_operator_writes_note_for_approvers() {
    let app = app_with_colleague().await;
    for (key, is_status, kind) in [
        (OPERATOR, false, Value::Null),
        (OPERATOR, true, json!("status")),
        ("bo", false, json!("commenter")),
        ("bo", true, json!("commenter")),
    ] {
        let body = json!({"text": "Do not roll back", "statusNote": is_status}).to_string();
        let incident = triage(&app, "comment", key, &body).await.json();
        assert_eq!(
            incident["spec"]["comments"].as_array().unwrap().last().unwrap()["kind"],
            kind
        );
    }
    (triage(&app, "resolve", "bo", "{}").await).assert_error(403, "forbidden");
}

#[tokio::test]
async fn commenter_cannot_push_out_a_note() {
    let app = app_with_colleague().await;
    triage(&app, "comment", OPERATOR, r#"{"text": "Do not roll back"}"#).await;
    let body = json!({"text": "x".repeat(4096)}).to_string();
    for _ in 0..20 {
        assert_eq!(triage(&app, "comment", "bo", &body).await.status, 200);
    }
    assert!(annotations(&app).to_string().contains("Do not roll back"));
}

#[tokio::test]
async fn oldest_comments_are_dropped() {
    let app = app().await;
    let text = "x".repeat(4096);
    for _ in 0..30 {
        let body = json!({ "text": text }).to_string();
        assert_eq!(triage(&app, "comment", OPERATOR, &body).await.status, 200);
    }
    let stored = annotations(&app)["aiops.chatcli.io/comments"].as_str().unwrap().len();
    assert!((58_000..=64_000).contains(&stored), "{stored}");
    assert_eq!(audit_entries(&app).len(), 30);
}

#[tokio::test]
async fn ambiguous_name_returns_409() {
    let app = TestApp::with_objects(vec![issue("twin", "east"), issue("twin", "west")]).await;
    for (action, body) in [
        ("acknowledge", ""),
        ("snooze", r#"{"duration":"30m"}"#),
        ("resolve", ""),
    ] {
        let post = |name: &str| {
            app.request(
                Method::POST,
                &format!("/api/v1/incidents/{}", name.replace("{}", action)),
            )
            .key(OPERATOR)
            .body(body)
        };
        let message = post("twin/{}").send().await.assert_error(409, "ambiguous");
        assert!(message.contains("east, west"), "{message}");
        for missing in ["x/{}", "twin/{}?namespace=north"] {
            let message = post(missing).send().await.assert_error(404, "not_found");
            assert!(message.starts_with("issue not found: "), "{message}");
        }
        let done = post("twin/{}?namespace=west").send().await;
        assert_eq!(
            (done.status.as_u16(), &done.json()["spec"]["namespace"]),
            (200, &json!("west"))
        );
    }
    let east = app.object::<Issue>("east", "twin").unwrap();
    assert_eq!(
        (east.annotation("aiops.chatcli.io/acknowledged"), &east.status),
        (None, &None)
    );
    let west = app.object::<Issue>("west", "twin").unwrap();
    assert_eq!(
        west.status.as_ref().map(|status| &status.state),
        Some(&IssueState::Resolved)
    );
    let events = app.audit_events();
    assert!(events.len() == 3 && events.iter().all(|event| event.namespace() == "west"));
}

#[tokio::test]
async fn audit_event_masks_passwords() {
    let app = app().await;
    let body = r#"{"resolution":"see https://ana:secret@wiki/x for why"}"#;
    let response = triage(&app, "resolve", OPERATOR, body).await.json();
    assert_eq!(response["spec"]["resolution"], "see https://ana:***@wiki/x for why");
    let [event] = &*app.audit_events() else {
        panic!("one event for one write")
    };
    let (meta, spec) = (&event.metadata, &event.spec);
    assert_eq!(
        json!({"labels": meta.labels, "annotations": meta.annotations, "spec": spec}),
        json!({
            "labels": {"platform.chatcli.io/event-type": "issue_resolved", "platform.chatcli.io/severity": "info"},
            "annotations": {"platform.chatcli.io/immutable": "true"},
            "spec": {
                "eventType": "issue_resolved",
                "actor": {"type": "user", "name": "sre-mira", "controller": "opsdeck"},
                "resource": {
                    "kind": "Issue", "name": "checkout-oom", "namespace": "shop", "uid": response["resourceMeta"]["uid"],
                },
                "details": {"attempts": "0", "resolution": "see https://ana:***@wiki/x for why"},
                "severity": "info",
                "correlationId": "checkout-oom",
                "timestamp": response["spec"]["resolvedAt"],
            },
        })
    );
    let name = event.name().strip_prefix("audit-").unwrap();
    let (nanoseconds, suffix) = name.split_once('-').unwrap();
    assert!(nanoseconds.parse::<u128>().is_ok() && suffix.len() == 6, "{name}");
}

#[tokio::test]
async fn viewer_cannot_write() {
    let log = Log::capture();
    let app = app().await;
    let before = app.catalog().snapshot().revision();
    for (action, body) in [("acknowledge", ""), ("snooze", "{"), ("resolve", "")] {
        let refused = triage(&app, action, VIEWER, body).await;
        let message = refused.assert_error(403, "forbidden");
        assert!(message.starts_with("insufficient permissions: this needs the operator role"));
        let id = refused.header("x-request-id").unwrap();
        let lines = log.lines(&format!("write refused request.id={id:?}"));
        assert!(
            matches!(&*lines, [line] if line.contains("wallboard") && line.contains("403") && line.contains(action)),
            "{lines:?}"
        );
        let without_key = app.request(Method::POST, &format!("/api/v1/incidents/checkout-oom/{action}"));
        without_key.send().await.assert_error(401, "unauthorized");
    }
    assert_eq!(app.catalog().snapshot().revision(), before);
    triage(&app, "resolve", OPERATOR, "").await;
    triage(&app, "resolve", OPERATOR, "")
        .await
        .assert_error(409, "already_resolved");
    let lines = log.lines("already resolved");
    assert!(
        matches!(&*lines, [line] if line.contains("sre-mira") && line.contains("409")),
        "{lines:?}"
    );
}

#[tokio::test]
async fn large_body_returns_413() {
    let app = app().await;
    let large = format!(r#"{{"duration":"{}"}}"#, "1".repeat(3 << 20));
    triage(&app, "snooze", OPERATOR, &large)
        .await
        .assert_error(413, "too_large");
}
