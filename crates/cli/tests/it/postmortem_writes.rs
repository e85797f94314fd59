//! Post-mortems: review, close, feedback, and acknowledgement of required human actions.

use crate::{
    decision_forms::{form, submit},
    fault_injection::{Fault, FaultySource, Log, WriteKind},
    objects::external_write,
    test_app::{ADMIN, OPERATOR, TestApp, TestResponse, VIEWER},
};
use http::Method;
use opsdeck_resources::{Kind, PostMortem, PostMortemState, Verb};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

fn postmortem(namespace: &str, status: Value) -> Value {
    let mut object = json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "PostMortem",
        "metadata": {"name": "pm-checkout-oom", "namespace": namespace, "creationTimestamp": "2026-09-23T12:00:00Z"},
        "spec": {
            "issueRef": {"name": "checkout-oom"}, "severity": "high",
            "resource": {"kind": "Deployment", "name": "checkout", "namespace": namespace},
        },
    });
    if !status.is_null() {
        object["status"] = status;
    }
    object
}

async fn app(status: Value) -> TestApp {
    TestApp::with_objects(vec![postmortem("default", status)]).await
}

async fn post(app: &TestApp, action: &str, key: &str, body: &str) -> TestResponse {
    let target = format!("/postmortems/pm-checkout-oom/{action}");
    app.post(&target, key, body).await
}

fn stored(app: &TestApp) -> Arc<PostMortem> {
    app.object("default", "pm-checkout-oom").expect("the post-mortem")
}

fn annotations(app: &TestApp) -> Value {
    app.annotations::<PostMortem>("default", "pm-checkout-oom")
}

/// Returns type and details of each audit event.
fn audit_entries(app: &TestApp) -> Vec<(String, Value)> {
    app.map_audit_events(|spec| (spec.event_type.clone(), json!(spec.details)))
}

fn concurrent_write(verb: Verb) -> Fault {
    let write = external_write(Kind::PostMortem, "default", "pm-checkout-oom", verb);
    Fault::ConcurrentWrite(Box::new(write))
}

async fn item(app: &TestApp) -> Value {
    let request = app.get("/api/v1/postmortems/pm-checkout-oom").key(VIEWER);
    request.expect_ok().await.json()["spec"].take()
}

#[tokio::test]
async fn edit_is_conditional_bounded_and_audited() {
    let app = app(json!({"state": "Open", "summary": "slow", "impact": "none"})).await;
    let revision = item(&app).await["revision"].take();
    let edit = async |mut body: Value| {
        body["revision"] = revision.clone();
        post(&app, "edit", OPERATOR, &body.to_string()).await
    };
    let unconditional = post(&app, "edit", OPERATOR, r#"{"summary": "a"}"#).await;
    assert!(
        unconditional
            .assert_error(400, "invalid")
            .contains("revision is required")
    );
    let long = edit(json!({"lessonsLearned": ["a".repeat(9000), "b".repeat(9000)]})).await;
    assert!(long.assert_error(400, "invalid").contains("lessonsLearned is too long"));
    assert_eq!(edit(json!({"summary": "slow\r\n"})).await.status, 200);
    assert_eq!(audit_entries(&app), []);

    let edited = edit(json!({"summary": "pass\0word=hunter2", "preventionActions": [" one\n", "", "two"]})).await;
    assert_eq!(edited.status, 200);
    edit(json!({"summary": "late"})).await.assert_error(409, "conflict");
    assert_eq!(
        post(&app, "follow-ups", OPERATOR, r#"{"text": "three"}"#).await.status,
        200
    );
    post(&app, "follow-ups", OPERATOR, r#"{"text": " "}"#)
        .await
        .assert_error(400, "invalid");
    let status = stored(&app).status.clone().unwrap();
    assert_eq!((&*status.summary, &*status.impact), ("password=***", "none"));
    assert_eq!(status.prevention_actions, ["one", "two", "three"]);
    let entries = audit_entries(&app);
    for details in [
        json!({"fields": "summary, preventionActions"}),
        json!({"fields": "preventionActions"}),
    ] {
        assert!(entries.contains(&("postmortem_edited".into(), details)), "{entries:?}");
    }
}

#[tokio::test]
async fn edit_works_without_javascript() {
    let app = app(json!({"state": "Open", "summary": "slow <b>", "impact": "none"})).await;
    let (cookie, page) = (app.sign_in(OPERATOR).await, "/postmortems/default/pm-checkout-oom");
    let revision = item(&app).await["revision"].as_str().unwrap().to_owned();
    let html = app.get(page).header("cookie", &cookie).expect_ok().await.text;
    for part in [
        &format!("name=\"revision\" value=\"{revision}\""),
        "slow &lt;b></textarea>",
    ] {
        assert!(html.contains(part), "{part} in {html}");
    }
    let save = async |summary: &str| {
        let fields = format!("&revision={revision}&summary={summary}&impact=&lessonsLearned=one%0D%0Atwo");
        let fields = format!("{fields}&rootCause=outdated&original.rootCause=outdated");
        let body = form("/postmortems/pm-checkout-oom/edit?namespace=default", page, &fields);
        submit(&app, &cookie, "same-origin", &body).await
    };
    assert_eq!(save("first").await.status, 303);
    let status = stored(&app).status.clone().unwrap();
    assert_eq!((&*status.summary, &*status.impact), ("first", ""));
    assert_eq!(status.lessons_learned, ["one", "two"]);
    let late = save("second").await;
    assert_eq!(late.status, 409);
    assert!(
        !late.text.contains("outdated</textarea>"),
        "an unchanged text does not return"
    );
    for part in ["The text has changed since you read it", "second</textarea>"] {
        assert!(late.text.contains(part), "{part} in {}", late.text);
    }
}

#[tokio::test]
async fn later_review_keeps_earlier_notes() {
    let app = app(json!({"state": "Open"})).await;
    for (action, reviewer, notes) in [
        ("review", "ana", "See the wiki (https://wiki.example/x_y)."),
        ("close", "bo", ""),
        ("review", "cy", "Reopened"),
        ("close", "bo", "Done"),
    ] {
        let body = json!({"reviewer": reviewer, "notes": notes});
        assert_eq!(post(&app, action, OPERATOR, &body.to_string()).await.status, 200);
    }
    assert_eq!(
        item(&app).await["reviewNotes"][1],
        json!({"by": "cy", "text": "Reopened"})
    );
    let request = app.get("/api/v1/postmortems/pm-checkout-oom/markdown").key(VIEWER);
    let markdown = request.expect_ok().await.text;
    let notes = "## Review notes\n\nana: See the wiki (<https://wiki.example/x_y>).\n\ncy: Reopened\n\nbo: Done\n";
    assert!(markdown.ends_with(notes), "{markdown}");
}

#[tokio::test]
async fn replacing_feedback_of_another_asks_first() {
    let app = app(json!({"state": "Open"})).await;
    let rate = async |by: &str, confirmed: &str| {
        let request = app.request(Method::POST, "/api/v1/postmortems/pm-checkout-oom/feedback");
        let request = request
            .key(OPERATOR)
            .header(opsdeck_api::request::ASK_HEADER, confirmed);
        let body = json!({"providedBy": by, "remediationAccuracy": 4});
        request.body(body.to_string()).send().await
    };
    for _ in 0..2 {
        assert_eq!(rate("ana", "true").await.status, 200);
    }
    let asked = rate("bo", "true").await;
    assert!(asked.assert_error(409, "question").starts_with("ana has already rated"));
    assert_eq!(item(&app).await["feedback"]["providedBy"], "ana");
    assert_eq!(rate("bo", asked.json()["question"].as_str().unwrap()).await.status, 200);
}

#[tokio::test]
async fn review_and_close_change_state() {
    let app = app(json!({"state": "Open", "summary": "slow"})).await;
    let reviewed = post(
        &app,
        "review",
        OPERATOR,
        r#"{"reviewer":"web-ui","notes":"see https://a:b@wiki/x"}"#,
    )
    .await;
    assert_eq!(reviewed.status, 200, "{}", reviewed.text);
    let read = app
        .get("/api/v1/postmortems/pm-checkout-oom")
        .key(VIEWER)
        .expect_ok()
        .await;
    assert_eq!(reviewed.text, read.text, "same as GET");
    let item = reviewed.json()["spec"].clone();
    assert_eq!((&item["state"], &item["summary"]), (&json!("InReview"), &json!("slow")));
    assert!(item["reviewedAt"].is_string());
    assert_eq!(
        annotations(&app),
        json!({"aiops.chatcli.io/reviewed-by": "web-ui", "aiops.chatcli.io/review-notes": "see https://a:b@wiki/x"})
    );
    let closed = post(&app, "close", ADMIN, "").await.json();
    assert_eq!(closed["spec"]["state"], "Closed");
    assert_eq!(
        post(&app, "close", ADMIN, "").await.status,
        200,
        "closing again has no effect"
    );
    assert_eq!(
        post(&app, "review", ADMIN, "").await.json()["spec"]["state"],
        "InReview"
    );
    assert_eq!(
        audit_entries(&app)[..2],
        [
            (
                "postmortem_reviewed".into(),
                json!({"before": "Open", "after": "InReview", "reviewer": "web-ui", "notes": "see https://a:***@wiki/x"})
            ),
            (
                "postmortem_closed".into(),
                json!({"before": "InReview", "after": "Closed"})
            ),
        ]
    );
    let [first, ..] = &*app.audit_events() else {
        panic!("no audit event")
    };
    assert_eq!(
        (&*first.spec.actor.name, &*first.spec.correlation_id),
        ("sre-mira", "checkout-oom")
    );
}

#[tokio::test]
async fn invalid_body_is_ignored() {
    let app = app(json!({"state": "Open"})).await;
    for body in ["{", "[]", r#"{"reviewer":7}"#, r#"{"notes":"of nobody"}"#] {
        let response = post(&app, "review", OPERATOR, body).await;
        assert_eq!(response.status, 200, "{body}");
        assert!(response.header("warning").is_some(), "{body}");
        assert_eq!(annotations(&app), Value::Null, "{body}");
    }
    let before = app.audit_events().len();
    for (action, member, length) in [
        ("review", "reviewer", 254),
        ("close", "notes", 4097),
        ("ack-human-action", "acknowledgedBy", 254),
        ("ack-human-action", "note", 1025),
    ] {
        let body = json!({ member: "é".repeat(length) }).to_string();
        let refused = post(&app, action, OPERATOR, &body).await;
        let message = refused.assert_error(400, "invalid");
        assert!(
            message.contains(member) && message.contains(&length.to_string()),
            "{message}"
        );
        assert_eq!(refused.json()["fields"][0]["field"], member);
    }
    assert_eq!(app.audit_events().len(), before);
}

#[tokio::test]
async fn open_action_prevents_close() {
    let app = app(json!({"state": "Open", "requiresHumanAction": true, "requiredAction": "scale back"})).await;
    let message = post(&app, "close", OPERATOR, "")
        .await
        .assert_error(409, "human_action_required");
    assert!(message.contains("human action"), "{message}");
    assert_eq!(stored(&app).status.as_ref().unwrap().state, PostMortemState::Open);
    let done = post(
        &app,
        "ack-human-action",
        OPERATOR,
        r#"{"acknowledgedBy":"web-ui","note":"scaled"}"#,
    )
    .await;
    assert_eq!(done.status, 200, "{}", done.text);
    let body = done.json();
    assert_eq!(body.get("resourceMeta"), None);
    assert_eq!(body["spec"], body["status"]);
    assert_eq!(
        (body["spec"].get("requiresHumanAction"), &body["spec"]["requiredAction"]),
        (None, &json!("scale back")),
        "the text of the action is kept"
    );
    let written = annotations(&app);
    let at = written["aiops.chatcli.io/human-action-acknowledged-at"].clone();
    assert_eq!(
        written,
        json!({
            "aiops.chatcli.io/human-action-acknowledged": "true", "aiops.chatcli.io/human-action-acknowledged-at": at,
            "aiops.chatcli.io/human-action-acknowledged-by": "web-ui", "aiops.chatcli.io/human-action-note": "scaled",
        })
    );
    let again = post(&app, "ack-human-action", ADMIN, "{").await;
    assert_eq!(again.status, 200, "{}", again.text);
    assert_eq!(
        (annotations(&app), app.audit_events().len()),
        (written, 1),
        "the second request changes nothing"
    );
    assert_eq!(
        post(&app, "close", OPERATOR, "").await.json()["spec"]["state"],
        "Closed"
    );
    assert_eq!(
        audit_entries(&app)[0],
        (
            "human_action_acknowledged".into(),
            json!({
                "before": "human action required", "after": "acknowledged", "requiredAction": "scale back",
                "acknowledgedBy": "web-ui", "note": "scaled",
            })
        )
    );
}

#[tokio::test]
async fn missing_action_returns_400() {
    for status in [Value::Null, json!({"state": "Open"})] {
        let app = app(status).await;
        post(&app, "ack-human-action", OPERATOR, "")
            .await
            .assert_error(400, "invalid");
        assert!(app.audit_events().is_empty() && annotations(&app).is_null());
    }
}

#[tokio::test]
async fn repeated_request_completes_partial_write() {
    let outages = vec![
        (WriteKind::PatchStatus, Fault::Unavailable),
        (WriteKind::PatchStatus, Fault::Unavailable),
    ];
    let objects = vec![postmortem(
        "default",
        json!({"state": "Open", "requiresHumanAction": true}),
    )];
    let log = Log::capture();
    let app = TestApp::with_source(objects, FaultySource::with_faults(outages)).await;
    let partial = post(&app, "ack-human-action", OPERATOR, "").await;
    assert_eq!(partial.json()["spec"]["requiresHumanAction"], true);
    assert_eq!(log.lines("writing its annotations failed").len(), 1);
    let complete = post(&app, "ack-human-action", OPERATOR, "").await.json();
    assert_eq!(complete["spec"].get("requiresHumanAction"), None);
    assert_eq!(app.audit_events().len(), 2);
}

#[tokio::test]
async fn feedback_replaces_earlier_feedback() {
    let app = app(Value::Null).await;
    let first = post(
        &app,
        "feedback",
        OPERATOR,
        r#"{"providedBy":"mira","remediationAccuracy":5,"comments":"good","overrideRootCause":"a leak"}"#,
    )
    .await;
    assert_eq!(first.status, 200, "{}", first.text);
    let item = first.json()["spec"].clone();
    let at = item["feedback"]["providedAt"].clone();
    assert_eq!(
        (&item["state"], &item["feedback"]),
        (
            &json!("Open"),
            &json!({"overrideRootCause": "a leak", "remediationAccuracy": 5, "comments": "good", "providedBy": "mira", "providedAt": at})
        ),
        "a missing state becomes Open"
    );
    let second = post(&app, "feedback", ADMIN, r#"{"providedBy":" ","remediationAccuracy":1}"#).await;
    let feedback = second.json()["spec"]["feedback"].clone();
    assert_eq!(
        (
            feedback.get("comments"),
            feedback.get("overrideRootCause"),
            &feedback["remediationAccuracy"]
        ),
        (None, None, &json!(1))
    );
    let Some((kind, details)) = audit_entries(&app).pop() else {
        panic!("no audit event")
    };
    assert_eq!(
        (kind.as_str(), &details["before"], &details["after"]),
        ("postmortem_feedback", &json!("5 of 5 by mira"), &json!("1 of 5 by  "))
    );
}

#[tokio::test]
async fn invalid_feedback_returns_400_before_lookup() {
    let app = app(json!({"state": "Open"})).await;
    let long = |length: usize| "x".repeat(length);
    for (body, field) in [
        (json!({}), "providedBy"),
        (json!({"providedBy": "", "remediationAccuracy": 3}), "providedBy"),
        (json!({"providedBy": long(254), "remediationAccuracy": 0}), "providedBy"),
        (json!({"providedBy": "mira"}), "remediationAccuracy"),
        (
            json!({"providedBy": "mira", "remediationAccuracy": 0}),
            "remediationAccuracy",
        ),
        (
            json!({"providedBy": "mira", "remediationAccuracy": 6}),
            "remediationAccuracy",
        ),
        (
            json!({"providedBy": "mira", "remediationAccuracy": 2.5}),
            "remediationAccuracy",
        ),
        (
            json!({"providedBy": "mira", "remediationAccuracy": 4_294_967_299_u64}),
            "remediationAccuracy",
        ),
        (
            json!({"providedBy": "mira", "remediationAccuracy": "3"}),
            "remediationAccuracy",
        ),
        (
            json!({"providedBy": "mira", "remediationAccuracy": 3, "overrideRootCause": long(4097)}),
            "overrideRootCause",
        ),
        (
            json!({"providedBy": "mira", "remediationAccuracy": 3, "comments": long(4097)}),
            "comments",
        ),
    ] {
        for name in ["pm-checkout-oom", "nothing-of-that-name"] {
            let request = app.request(Method::POST, &format!("/api/v1/postmortems/{name}/feedback"));
            let refused = request.key(OPERATOR).body(body.to_string()).send().await;
            refused.assert_error(400, "invalid");
            assert_eq!(refused.json()["fields"][0]["field"], field, "{}", refused.text);
        }
    }
    for accuracy in [1, 5] {
        let body =
            json!({"providedBy": long(253), "remediationAccuracy": accuracy, "comments": long(4096)}).to_string();
        assert_eq!(post(&app, "feedback", OPERATOR, &body).await.status, 200);
    }
}

#[tokio::test]
async fn missing_namespace_means_default() {
    let app = TestApp::with_objects(vec![postmortem("shop", json!({"state": "Open"}))]).await;
    for (action, body) in [
        ("review", ""),
        ("close", ""),
        ("feedback", r#"{"providedBy":"mira","remediationAccuracy":3}"#),
        ("ack-human-action", ""),
    ] {
        let message = post(&app, action, OPERATOR, body).await.assert_error(404, "not_found");
        assert_eq!(
            message,
            "postmortem not found: there is no pm-checkout-oom in namespace default"
        );
    }
    let there = post(&app, "review?namespace=shop", OPERATOR, "").await;
    assert_eq!(there.json()["spec"]["namespace"], "shop");
    post(&app, "review?namespace=shop", VIEWER, "")
        .await
        .assert_error(403, "forbidden");
}

#[tokio::test]
async fn concurrent_controller_write_is_retried() {
    let summary = json!({"status": {"state": "Open", "summary": "written meanwhile"}});
    let faults = vec![
        (WriteKind::PatchStatus, concurrent_write(Verb::PatchStatus(summary))),
        (
            WriteKind::Patch,
            concurrent_write(Verb::Patch(json!({"metadata": {"annotations": {"team": "shop"}}}))),
        ),
    ];
    let objects = vec![postmortem("default", json!({"state": "Open"}))];
    let app = TestApp::with_source(objects, FaultySource::with_faults(faults)).await;
    let reviewed = post(&app, "review", OPERATOR, r#"{"reviewer":"mira"}"#).await;
    assert_eq!(reviewed.status, 200, "{}", reviewed.text);
    let item = reviewed.json()["spec"].clone();
    assert_eq!(
        (&item["state"], &item["summary"]),
        (&json!("InReview"), &json!("written meanwhile"))
    );
    assert_eq!(
        annotations(&app),
        json!({"team": "shop", "aiops.chatcli.io/reviewed-by": "mira"})
    );
    assert_eq!(app.audit_events().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn repeated_conflicts_return_409() {
    let conflict = |round: usize| {
        let verb = Verb::PatchStatus(json!({"status": {"summary": round.to_string()}}));
        let write = external_write(Kind::PostMortem, "default", "pm-checkout-oom", verb);
        let fault = Fault::SlowConcurrentWrite(Box::new(write), Duration::from_millis(200));
        (WriteKind::PatchStatus, fault)
    };
    let objects = vec![postmortem("default", json!({"state": "Open"}))];
    let app = TestApp::with_source(objects, FaultySource::with_faults((0..60).map(conflict).collect())).await;
    let feedback = r#"{"providedBy":"mira","remediationAccuracy":3}"#;
    let message = post(&app, "feedback", OPERATOR, feedback)
        .await
        .assert_error(409, "conflict");
    assert!(message.starts_with("failed to record feedback: "), "{message}");
    assert!(app.audit_events().is_empty());
}
