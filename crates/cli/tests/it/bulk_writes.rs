//! Unacknowledge, unsnooze and bulk operations on incidents.

use crate::{
    fault_injection::{Fault, FaultySource, Log, WriteKind},
    objects::{external_write, issue},
    test_app::{ADMIN, OPERATOR, TestApp, TestResponse, VIEWER},
};
use http::Method;
use opsdeck_resources::{Issue, Kind, Typed as _, Verb};
use serde_json::{Value, json};
use std::time::Duration;

async fn bulk(app: &TestApp, body: &Value) -> TestResponse {
    app.post("/incidents/bulk", OPERATOR, &body.to_string()).await
}

/// Returns event type, resource and actor of each audit event, sorted.
fn audit_entries(app: &TestApp) -> Vec<(String, String, String)> {
    let mut entries = app.map_audit_events(|spec| {
        (
            spec.event_type.clone(),
            spec.resource.name.clone(),
            spec.actor.name.clone(),
        )
    });
    entries.sort();
    entries
}

/// Returns name, `code` and `reason` of each result.
fn results(response: &TestResponse) -> Vec<(String, u64, String)> {
    let body = response.json();
    let items = body["items"].as_array().expect("results");
    let result = |item: &Value| {
        (
            item["name"].as_str().unwrap_or_default().to_owned(),
            item["code"].as_u64().unwrap_or_default(),
            item["reason"].as_str().unwrap_or_default().to_owned(),
        )
    };
    items.iter().map(result).collect()
}

#[tokio::test]
async fn unacknowledge_works_once() {
    let app = TestApp::with_objects(vec![issue("checkout-oom", "shop")]).await;
    let refused = app.post("/incidents/checkout-oom/unacknowledge", OPERATOR, "").await;
    let message = refused.assert_error(409, "nothing_to_undo");
    assert!(message.contains("not acknowledged"), "{message}");
    let acknowledged = app.post("/incidents/checkout-oom/acknowledge", ADMIN, "").await.json();
    let undone = app
        .post("/incidents/checkout-oom/unacknowledge", OPERATOR, "{ not read")
        .await;
    assert_eq!(undone.status, 200, "{}", undone.text);
    assert_eq!(undone.json()["spec"]["acknowledged"], Value::Null);
    let read = app.get("/api/v1/incidents/checkout-oom").key(VIEWER).expect_ok().await;
    assert_eq!(undone.text, read.text, "same as GET");
    assert_eq!(
        app.annotations::<Issue>("shop", "checkout-oom"),
        json!({"team": "shop"})
    );
    app.post("/incidents/checkout-oom/unacknowledge", OPERATOR, "")
        .await
        .assert_error(409, "nothing_to_undo");
    let events = app.audit_events();
    let [_, event] = &*events else {
        panic!("two events: {events:?}")
    };
    assert_eq!(
        (&*event.spec.event_type, json!(event.spec.details)),
        (
            "issue_unacknowledged",
            json!({"acknowledgedBy": "sre-tomasz", "acknowledgedAt": acknowledged["spec"]["acknowledged"]["at"]})
        )
    );
}

#[tokio::test]
async fn unsnooze_works_before_expiry() {
    let mut expired = issue("expired", "shop");
    expired["metadata"]["annotations"] = json!({
        "aiops.chatcli.io/snoozed-until": "2026-09-23T12:00:00Z", "aiops.chatcli.io/snoozed-by": "zoe",
    });
    let app = TestApp::with_objects(vec![issue("checkout-oom", "shop"), expired]).await;
    for name in ["checkout-oom", "expired"] {
        let refused = app.post(&format!("/incidents/{name}/unsnooze"), OPERATOR, "").await;
        refused.assert_error(409, "nothing_to_undo");
    }
    let snoozed = app
        .post("/incidents/checkout-oom/snooze", ADMIN, r#"{"duration":"1h"}"#)
        .await
        .json();
    let unsnoozed = app.post("/incidents/checkout-oom/unsnooze", OPERATOR, "").await;
    assert_eq!(
        (unsnoozed.status.as_u16(), &unsnoozed.json()["spec"]["snoozed"]),
        (200, &Value::Null)
    );
    assert_eq!(
        app.annotations::<Issue>("shop", "checkout-oom"),
        json!({"team": "shop"})
    );
    assert_eq!(app.total("/api/v1/incidents?snoozed=true").await, 0);
    let events = app.audit_events();
    let [_, event] = &*events else {
        panic!("two events: {events:?}")
    };
    assert_eq!(
        json!(event.spec.details),
        json!({"snoozedBy": "sre-tomasz", "snoozedUntil": snoozed["spec"]["snoozed"]["until"]})
    );
}

#[tokio::test]
async fn bulk_reports_each_incident() {
    let mut resolved = issue("resolved", "shop");
    resolved["status"] = json!({"state": "Resolved", "remediationAttempts": 0, "maxRemediationAttempts": 3});
    let log = Log::capture();
    let twins = [issue("twin", "east"), issue("twin", "west")];
    let app =
        TestApp::with_objects([vec![issue("one", "shop"), issue("two", "shop"), resolved], twins.into()].concat())
            .await;
    let response = bulk(
        &app,
        &json!({"action": "resolve", "resolution": "rolled back", "items": [
            {"namespace": "shop", "name": "two"},
            {"namespace": "shop", "name": "resolved"},
            {"namespace": "shop", "name": "absent"},
            {"name": "one"},
            {"name": "twin"},
            {"namespace": "shop", "name": "two"},
        ]}),
    )
    .await;
    assert_eq!(response.status, 200, "{}", response.text);
    assert!(response.text.starts_with(
        r#"{"apiVersion":"v1","kind":"BulkResult","metadata":{"totalCount":5,"succeeded":2,"failed":3},"items":[{"namespace":"shop","name":"two","code":200},"#
    ), "{}", response.text);
    assert_eq!(
        results(&response),
        [
            ("two".into(), 200, String::new()),
            ("resolved".into(), 409, "already_resolved".into()),
            ("absent".into(), 404, "not_found".into()),
            ("one".into(), 200, String::new()),
            ("twin".into(), 409, "ambiguous".into()),
        ],
        "in request order, without duplicates"
    );
    assert_eq!(response.json()["items"][3]["namespace"], "shop");
    assert_eq!(response.json()["items"][1]["message"], "issue is already resolved");
    for name in ["one", "two"] {
        let issue = app.object::<Issue>("shop", name).unwrap();
        assert_eq!(issue.status.as_ref().unwrap().resolution, "rolled back");
        assert_eq!(issue.annotation("aiops.chatcli.io/resolved-by"), Some("sre-mira"));
    }
    let refused = log.lines("write refused");
    assert_eq!(refused.len(), 3, "{refused:?}");
    assert_eq!(log.lines("1 of 5 items not found").len(), 1, "{refused:?}");
    let refused_resolved = log.lines("name=\"resolved\"");
    assert!(
        matches!(&*refused_resolved, [line] if line.contains("sre-mira") && line.contains("409")),
        "{refused:?}"
    );
    let event = |name: &str| ("issue_resolved".to_owned(), name.to_owned(), "sre-mira".to_owned());
    assert_eq!(audit_entries(&app), [event("one"), event("two")]);
}

#[tokio::test]
async fn bulk_supports_every_action() {
    let app = TestApp::with_objects(vec![issue("one", "shop")]).await;
    let items = json!([{"namespace": "shop", "name": "one"}]);
    for (action, code) in [
        ("unacknowledge", 409),
        ("acknowledge", 200),
        ("unacknowledge", 200),
        ("unsnooze", 409),
        ("snooze", 200),
        ("unsnooze", 200),
        ("resolve", 200),
        ("resolve", 409),
    ] {
        let body = json!({"action": action, "items": items, "duration": "30m"});
        let response = bulk(&app, &body).await;
        assert_eq!(results(&response)[0].1, code, "{action}: {}", response.text);
    }
    assert_eq!(app.audit_events().len(), 5);
}

#[tokio::test]
async fn bulk_filter_equals_list() {
    let mut minor = issue("minor", "shop");
    minor["spec"]["severity"] = json!("low");
    let objects = vec![issue("one", "shop"), issue("two", "shop"), issue("far", "web"), minor];
    let app = TestApp::with_objects(objects).await;
    let body = json!({"action": "acknowledge", "filter": {"namespace": "shop", "severity": ["high", "critical"], "acknowledged": false}});
    // `namespace` is a single value instead of a list.
    let bulk_request = || {
        let request = app.request(Method::POST, "/api/v1/incidents/bulk").key(OPERATOR);
        request.body(body.to_string()).skip_body_check()
    };
    let response = bulk_request().send().await;
    assert_eq!(
        results(&response),
        [("one".into(), 200, String::new()), ("two".into(), 200, String::new())]
    );
    assert_eq!(
        bulk_request().send().await.json()["metadata"]["totalCount"],
        0,
        "all are acknowledged"
    );
    assert_eq!(app.total("/api/v1/incidents?acknowledged=true").await, 2);
    let found = bulk(&app, &json!({"action": "acknowledge", "filter": {"q": "far"}})).await;
    assert_eq!(results(&found), [("far".into(), 200, String::new())]);
}

#[tokio::test]
async fn unsafe_bulk_filter_is_rejected() {
    let many: Vec<_> = (0..501)
        .map(|number| issue(&format!("i-{number:03}"), "shop"))
        .collect();
    let named = |count: usize| -> Vec<_> { many[..count].iter().map(|issue| issue["metadata"].clone()).collect() };
    let app = TestApp::with_objects(many.clone()).await;
    let one = json!([{"name": "i-000"}]);
    for (body, field) in [
        (json!({"action": "acknowledge", "items": named(501)}), "items"),
        (json!({"action": "acknowledge", "filter": {}}), "filter"),
        (
            json!({"action": "acknowledge", "filter": {"severty": "high"}}),
            "filter.severty",
        ),
        (json!({"action": "acknowledge", "filter": {"page": 2}}), "filter.page"),
        (
            json!({"action": "acknowledge", "filter": {"acknowledged": "perhaps"}}),
            "filter",
        ),
        (
            json!({"action": "acknowledge", "filter": {"from": "yesterday"}}),
            "filter",
        ),
        (
            json!({"action": "acknowledge", "filter": {"severity": {"not": "high"}}}),
            "filter.severity",
        ),
        (
            json!({"action": "resolve", "filter": {"severity": []}}),
            "filter.severity",
        ),
        (
            json!({"action": "resolve", "filter": {"severity": null, "q": "i-000"}}),
            "filter.severity",
        ),
        (
            json!({"action": "resolve", "filter": {"namespace": ["", null]}}),
            "filter.namespace",
        ),
        (json!({"action": "resolve", "filter": {"q": " "}}), "filter.q"),
        (json!({"action": "resolve", "filter": {"from": ""}}), "filter.from"),
        (
            json!({"action": "resolve", "filter": {"acknowledged": [false, true]}}),
            "filter.acknowledged",
        ),
        (
            json!({"action": "resolve", "filter": {"q": ["i-000", "i-001"]}}),
            "filter.q",
        ),
        (json!({"action": "acknowledge", "filter": [], "items": one}), "filter"),
        (
            json!({"action": "acknowledge", "filter": {"q": "i-000"}, "items": one}),
            "filter",
        ),
        (json!({"action": "acknowledge"}), "items"),
        (json!({"action": "acknowledge", "items": null}), "items"),
        (json!({"action": "acknowledge", "items": {"name": "i-000"}}), "items"),
        (json!({"action": "acknowledge", "items": ["i-000"]}), "items[0]"),
        (
            json!({"action": "acknowledge", "items": [{"namespace": "shop"}]}),
            "items[0].name",
        ),
        (json!({"action": "forget", "items": one}), "action"),
        (json!({"items": one}), "action"),
        (json!({"action": "snooze", "items": one}), "duration"),
        (
            json!({"action": "resolve", "resolution": 7, "items": one}),
            "resolution",
        ),
    ] {
        let refused = bulk(&app, &body).await;
        refused.assert_error(400, "invalid");
        assert_eq!(refused.json()["fields"][0]["field"], field, "{}", refused.text);
    }
    for body in [
        json!({"action": "acknowledge", "items": named(501)}),
        json!({"action": "acknowledge", "filter": {}}),
    ] {
        let message = bulk(&app, &body).await.assert_error(400, "invalid");
        assert!(message.contains("501") && message.contains("500"), "{message}");
    }
    app.post("/incidents/bulk", OPERATOR, "{")
        .await
        .assert_error(400, "invalid");
    assert!(app.audit_events().is_empty());
    let response = bulk(&app, &json!({"action": "acknowledge", "items": named(500)})).await;
    // On a busy machine, the last writes can miss the time limit of the request.
    let counts = &response.json()["metadata"];
    assert_eq!(counts["totalCount"], 500);
    assert_eq!(counts["succeeded"], app.audit_events().len());
    assert_eq!(
        counts["succeeded"],
        app.total("/api/v1/incidents?acknowledged=true").await
    );
    assert_ne!(counts["succeeded"], 0);
}

/// The server closes connections that are idle for a minute, so it must respond before that.
#[tokio::test(start_paused = true)]
async fn bulk_stops_at_time_limit() {
    let names = ["a", "b", "c", "d", "e", "f", "g", "h", "late", "other"];
    let annotate = Verb::Patch(json!({"metadata": {"annotations": {"team": "web"}}}));
    let other = external_write(Kind::Issue, "shop", "other", annotate);
    let slow = Fault::SlowConcurrentWrite(Box::new(other), Duration::from_secs(16));
    let objects = names.iter().map(|name| issue(name, "shop")).collect();
    let app = TestApp::with_source(objects, FaultySource::with_faults(vec![(WriteKind::Patch, slow)])).await;
    let items: Vec<_> = names[..9].iter().map(|name| json!({"name": name})).collect();
    let response = bulk(&app, &json!({"action": "acknowledge", "items": items})).await;
    let results = results(&response);
    assert_eq!(
        (results[0].1, &results[8]),
        (200, &("late".into(), 503, "unavailable".into()))
    );
    assert!(
        app.audit_events()
            .iter()
            .all(|event| event.spec.resource.name != "late")
    );
}
