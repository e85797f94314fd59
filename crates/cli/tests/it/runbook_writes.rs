//! Creating, replacing and deleting runbooks.

use crate::{
    fault_injection::{Fault, FaultySource, Log, WriteKind},
    objects::external_write,
    test_app::{ADMIN, OPERATOR, TestApp, TestRequest, TestResponse, VIEWER},
};
use http::Method;
use opsdeck_resources::{Kind, Runbook, Typed as _, Verb};
use serde_json::{Value, json};

fn runbook(namespace: &str) -> Value {
    json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "Runbook",
        "metadata": {"name": "restart", "namespace": namespace, "creationTimestamp": "2026-09-23T12:00:00Z"},
        "spec": {
            "trigger": {"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"},
            "steps": [{"name": "restart", "action": "RestartDeployment"}],
        },
    })
}

#[tokio::test]
async fn delete_requires_admin() {
    let app = TestApp::with_objects(vec![runbook("default"), runbook("shop")]).await;
    for key in [VIEWER, OPERATOR] {
        let refused = app
            .request(Method::DELETE, "/api/v1/runbooks/restart")
            .key(key)
            .send()
            .await;
        let message = refused.assert_error(403, "forbidden");
        assert!(message.starts_with("insufficient permissions: this needs the admin role"));
    }
    assert!(app.object::<Runbook>("default", "restart").is_some() && app.audit_events().is_empty());
    let deleted = app
        .request(Method::DELETE, "/api/v1/runbooks/restart")
        .key(ADMIN)
        .expect_ok()
        .await;
    assert_eq!(
        deleted.text,
        "{\"apiVersion\":\"v1\",\"kind\":\"Status\",\"name\":\"restart\",\"status\":\"deleted\"}\n"
    );
    assert_eq!(deleted.header("content-type"), Some("application/json; charset=utf-8"));
    assert!(app.object::<Runbook>("default", "restart").is_none());
    assert!(
        app.object::<Runbook>("shop", "restart").is_some(),
        "no namespace means `default`"
    );
    let again = app
        .request(Method::DELETE, "/api/v1/runbooks/restart")
        .key(ADMIN)
        .send()
        .await;
    assert_eq!(
        again.assert_error(404, "not_found"),
        "runbook not found: there is no restart in namespace default"
    );
    let [event] = &*app.audit_events() else {
        panic!("one event for one deletion")
    };
    assert_eq!(
        (
            &*event.spec.event_type,
            &*event.spec.actor.name,
            &*event.spec.severity,
            &*event.spec.correlation_id
        ),
        ("runbook_deleted", "sre-tomasz", "warning", "")
    );
    assert_eq!(
        json!(event.spec.details),
        json!({"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment", "steps": "1"})
    );
}

#[tokio::test]
async fn delete_accepts_namespace() {
    let app = TestApp::with_objects(vec![runbook("default"), runbook("shop")]).await;
    app.request(Method::DELETE, "/api/v1/runbooks/restart?namespace=shop")
        .key(ADMIN)
        .expect_ok()
        .await;
    assert!(app.object::<Runbook>("default", "restart").is_some());
    assert!(app.object::<Runbook>("shop", "restart").is_none());
    assert_eq!(app.audit_events()[0].metadata.namespace.as_deref(), Some("shop"));
}

fn body() -> Value {
    json!({
        "name": "restart", "description": "restart it", "unknown": [1],
        "trigger": {"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"},
        "steps": [
            {"name": "Restart", "action": "RestartDeployment"},
            {"name": "Log more", "action": "PatchConfig", "description": "for a while", "params": {"configmap": "app", "API_TOKEN": "t0p"}},
        ],
        "labels": {"team": "shop"},
    })
}

/// Returns the default body with other values for some members.
fn body_with(changes: Value) -> Value {
    let mut body = body();
    for (member, value) in changes.as_object().expect("members") {
        body[member] = value.clone();
    }
    body
}

fn create_request<'a>(app: &'a TestApp, body: &Value) -> TestRequest<'a> {
    let request = app
        .request(Method::POST, "/api/v1/runbooks?namespace=ignored")
        .key(OPERATOR);
    request.body(body.to_string())
}

async fn create(app: &TestApp, body: &Value) -> TestResponse {
    create_request(app, body).send().await
}

fn replace_request<'a>(app: &'a TestApp, target: &str, body: &Value) -> TestRequest<'a> {
    let request = app
        .request(Method::PUT, &format!("/api/v1/runbooks/{target}"))
        .key(OPERATOR);
    request.body(body.to_string())
}

async fn replace(app: &TestApp, target: &str, body: &Value) -> TestResponse {
    replace_request(app, target, body).send().await
}

fn stored(app: &TestApp) -> std::sync::Arc<Runbook> {
    app.object("default", "restart").expect("the runbook")
}

#[tokio::test]
async fn create_fills_defaults() {
    let app = TestApp::with_objects(Vec::new()).await;
    let created = create(&app, &body()).await;
    assert_eq!(created.status, 201, "{}", created.text);
    assert_eq!(created.header("content-type"), Some("application/json; charset=utf-8"));
    let runbook = stored(&app);
    let at = runbook
        .metadata
        .creation_timestamp
        .as_ref()
        .map(|time| time.0.strftime("%Y-%m-%dT%H:%M:%SZ").to_string());
    assert_eq!(
        created.json(),
        json!({
            "apiVersion": "v1", "kind": "Runbook",
            "spec": {
                "name": "restart", "namespace": "default", "description": "restart it",
                "trigger": {"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"},
                "steps": [
                    {"name": "Restart", "action": "RestartDeployment"},
                    {"name": "Log more", "action": "PatchConfig", "description": "for a while", "params": {"configmap": "app", "API_TOKEN": "***"}},
                ],
                "maxAttempts": 3, "creationTimestamp": at,
            },
            "resourceMeta": {
                "name": "restart", "namespace": "default", "uid": runbook.meta().uid, "creationTimestamp": at, "labels": {"team": "shop"},
            },
        })
    );
    assert_eq!(
        runbook.spec.steps[1].params["API_TOKEN"], "t0p",
        "the stored value is not masked"
    );
    let [event] = &*app.audit_events() else {
        panic!("one event")
    };
    assert_eq!(
        (
            &*event.spec.event_type,
            &*event.spec.actor.name,
            event.spec.resource.uid.as_str()
        ),
        ("runbook_created", "sre-mira", runbook.meta().uid.as_deref().unwrap())
    );
    let after: Value = serde_json::from_str(&event.spec.details["after"]).unwrap();
    assert_eq!(
        (
            &after["steps"][1]["params"]["API_TOKEN"],
            &after["maxAttempts"],
            event.spec.details.get("before")
        ),
        (&json!("***"), &json!(3), None)
    );
}

#[tokio::test]
async fn create_keeps_given_values() {
    let app = TestApp::with_objects(Vec::new()).await;
    for (given, stored) in [(json!(-4), -4), (json!(0), 3), (Value::Null, 3), (json!(7), 7)] {
        let body = body_with(
            json!({"maxAttempts": given, "namespace": "shop", "name": format!("r{stored}{}", given.is_null()), "labels": null}),
        );
        let created = create_request(&app, &body).skip_body_check().send().await;
        assert_eq!(created.status, 201, "{}", created.text);
        let created = created.json();
        assert_eq!(
            (&created["spec"]["maxAttempts"], &created["spec"]["namespace"]),
            (&json!(stored), &json!("shop"))
        );
        assert_eq!(created["resourceMeta"].get("labels"), None);
    }
    let odd = body_with(
        json!({"trigger": {"signalType": "latency", "severity": "low"}, "steps": [{}, {"name": ""}], "name": "odd"}),
    );
    let created = create_request(&app, &odd).skip_body_check().send().await;
    assert_eq!(
        created.status, 201,
        "an empty kind, name and action pass: {}",
        created.text
    );
    assert_eq!(
        created.json()["spec"]["steps"],
        json!([{"name": "", "action": ""}, {"name": "", "action": ""}])
    );
}

#[tokio::test]
async fn invalid_body_returns_400() {
    let log = Log::capture();
    let app = TestApp::with_objects(Vec::new()).await;
    for (body, field, message) in [
        (json!([]), "body", "invalid request body"),
        (json!({}), "name", "name is required"),
        (body_with(json!({"name": ""})), "name", "name is required"),
        (body_with(json!({"name": 3})), "name", "invalid request body"),
        (
            body_with(json!({"trigger": "oom_kill"})),
            "trigger",
            "invalid request body",
        ),
        (
            body_with(json!({"trigger": {"severity": 1}})),
            "trigger.severity",
            "invalid request body",
        ),
        (body_with(json!({"steps": {}})), "steps", "invalid request body"),
        (
            body_with(json!({"steps": [{}, {"params": {"a": 1}}]})),
            "steps[1].params.a",
            "invalid request body",
        ),
        (body_with(json!({"steps": [7]})), "steps[0]", "invalid request body"),
        (
            body_with(json!({"maxAttempts": 2.5})),
            "maxAttempts",
            "invalid request body",
        ),
        (
            body_with(json!({"maxAttempts": 2_147_483_648_u64})),
            "maxAttempts",
            "invalid request body",
        ),
        (
            body_with(json!({"labels": {"a": []}})),
            "labels.a",
            "invalid request body",
        ),
        (
            body_with(json!({"steps": [{"action": "PatchConfig", "params": {"API_TOKEN": "***"}}]})),
            "steps[0].params.API_TOKEN",
            "steps[0].params.API_TOKEN contains the masked value ***; send the real value",
        ),
    ] {
        let refused = create(&app, &body).await;
        let actual = refused.assert_error(400, "invalid");
        assert_eq!(actual.split(": ").next(), Some(message), "{body}");
        assert_eq!(refused.json()["fields"][0]["field"], field, "{body}");
    }
    assert!(app.audit_events().is_empty());
    let by_viewer = app.request(Method::POST, "/api/v1/runbooks").key(VIEWER).body("{");
    by_viewer.send().await.assert_error(403, "forbidden");
    assert!(!log.lines("write refused").is_empty());
}

#[tokio::test]
async fn schema_errors_return_422_with_fields() {
    let app = TestApp::with_objects(vec![runbook("default")]).await;
    let before = stored(&app);
    let no_steps = [json!({"steps": []}), json!({"steps": null})];
    let refusals = [
        (
            json!({"trigger": {"signalType": "tired", "severity": "awful"}}),
            vec!["spec.trigger.severity", "spec.trigger.signalType"],
        ),
        (
            json!({"trigger": null}),
            vec!["spec.trigger.severity", "spec.trigger.signalType"],
        ),
        (
            json!({"labels": {"-team": "shop", "tier": "a b"}}),
            vec!["metadata.labels", "metadata.labels"],
        ),
    ];
    let no_steps = no_steps.map(|changes| (changes, vec!["spec.steps"]));
    for (changes, fields) in refusals.into_iter().chain(no_steps) {
        let named = body_with(json!({"name": "another"}));
        let mut body = named.clone();
        for (member, value) in changes.as_object().unwrap() {
            body[member] = value.clone();
        }
        for (response, prefix) in [
            (create(&app, &body).await, "failed to create runbook: "),
            (replace(&app, "restart", &body).await, "failed to update runbook: "),
        ] {
            let message = response.assert_error(422, "invalid");
            assert!(message.starts_with(prefix), "{message}");
            let errors = response.json()["fields"].as_array().unwrap().clone();
            let names: Vec<_> = errors
                .iter()
                .map(|error| error["field"].as_str().unwrap().to_owned())
                .collect();
            assert_eq!(names, fields, "{}", response.text);
        }
    }
    let misnamed = create(&app, &body_with(json!({"name": "Re start"}))).await;
    misnamed.assert_error(422, "invalid");
    assert_eq!(misnamed.json()["fields"][0]["field"], "metadata.name");
    assert_eq!(stored(&app), before);
    assert!(app.object::<Runbook>("default", "another").is_none() && app.audit_events().is_empty());
}

#[tokio::test]
async fn existing_name_returns_409() {
    let app = TestApp::with_objects(vec![runbook("default")]).await;
    let message = create(&app, &body()).await.assert_error(409, "exists");
    assert_eq!(
        message,
        "failed to create runbook: Runbook restart already exists in namespace default"
    );
    assert!(app.audit_events().is_empty());
}

#[tokio::test]
async fn replace_clears_missing_fields() {
    let mut old = runbook("default");
    old["metadata"]["labels"] = json!({"team": "shop", "tier": "web"});
    old["metadata"]["annotations"] = json!({"kept": "yes"});
    old["spec"]["description"] = json!("old words");
    old["spec"]["maxAttempts"] = json!(5);
    let app = TestApp::with_objects(vec![old, runbook("shop")]).await;
    let minimal = json!({
        "name": "ignored", "namespace": "shop", "maxAttempts": -1,
        "trigger": {"signalType": "latency", "severity": "low"}, "steps": [{"name": "Wait", "action": "Custom"}],
    });
    let response = replace_request(&app, "restart", &minimal)
        .skip_body_check()
        .send()
        .await;
    assert_eq!(response.status, 200, "{}", response.text);
    let replaced = response.json();
    assert_eq!(
        replaced["spec"],
        json!({
            "name": "restart", "namespace": "default", "trigger": {"signalType": "latency", "severity": "low", "resourceKind": ""},
            "steps": [{"name": "Wait", "action": "Custom"}], "maxAttempts": 5, "creationTimestamp": "2026-09-23T12:00:00Z",
        })
    );
    assert_eq!(replaced.get("status"), None);
    assert_eq!(
        (
            &replaced["resourceMeta"]["labels"],
            replaced["resourceMeta"].get("annotations")
        ),
        (&json!({"team": "shop", "tier": "web"}), None)
    );
    assert_eq!(stored(&app).annotation("kept"), Some("yes"));
    let labelled = |labels: Value| {
        let mut body = minimal.clone();
        body["labels"] = labels;
        body["maxAttempts"] = json!(2);
        body["trigger"]["resourceKind"] = json!("");
        body
    };
    let relabelled = replace(&app, "restart", &labelled(json!({"team": "web"}))).await.json();
    assert_eq!(
        (
            &relabelled["resourceMeta"]["labels"],
            &relabelled["spec"]["maxAttempts"]
        ),
        (&json!({"team": "web"}), &json!(2))
    );
    let without_labels = replace(&app, "restart", &labelled(json!({}))).await.json();
    assert_eq!(without_labels["resourceMeta"].get("labels"), None);
    let untouched = app.object::<Runbook>("shop", "restart").unwrap();
    assert_eq!(untouched.spec.trigger.resource_kind, "Deployment");

    let events = app.audit_events();
    let detail = |key: &str| serde_json::from_str::<Value>(&events[1].spec.details[key]).unwrap();
    assert_eq!(events[1].spec.event_type, "runbook_updated");
    assert_eq!(
        (detail("before"), detail("after")),
        (
            json!({"labels": {"team": "shop", "tier": "web"}, "maxAttempts": 5}),
            json!({"labels": {"team": "web"}, "maxAttempts": 2}),
        )
    );
}

#[tokio::test]
async fn masked_values_survive_a_round_trip() {
    let app = TestApp::with_objects(Vec::new()).await;
    let read = create(&app, &body()).await.json()["spec"].clone();
    assert_eq!(read["steps"][1]["params"]["API_TOKEN"], "***");
    assert_eq!(replace(&app, "restart", &read).await.status, 200);
    assert_eq!(stored(&app).spec.steps[1].params["API_TOKEN"], "t0p");
}

#[tokio::test]
async fn replacing_missing_runbook_returns_404() {
    let app = TestApp::with_objects(vec![runbook("shop")]).await;
    assert_eq!(
        replace(&app, "restart", &body()).await.assert_error(404, "not_found"),
        "runbook not found: there is no restart in namespace default"
    );
    assert_eq!(replace(&app, "restart?namespace=shop", &body()).await.status, 200);
    replace(&app, "nothing", &json!({"steps": 7}))
        .await
        .assert_error(400, "invalid");
    let by_viewer = app
        .request(Method::PUT, "/api/v1/runbooks/restart")
        .key(VIEWER)
        .body("{");
    by_viewer.send().await.assert_error(403, "forbidden");
}

#[tokio::test]
async fn concurrent_replace_is_retried() {
    let late = Verb::Patch(json!({"metadata": {"labels": {"late": "yes"}}, "spec": {"maxAttempts": 9}}));
    let conflict = external_write(Kind::Runbook, "default", "restart", late);
    let conflict = Fault::ConcurrentWrite(Box::new(conflict));
    let app = TestApp::with_source(
        vec![runbook("default")],
        FaultySource::with_faults(vec![(WriteKind::Patch, conflict)]),
    )
    .await;
    let replaced = replace(&app, "restart", &body()).await.json();
    assert_eq!(
        (&replaced["resourceMeta"]["labels"], &replaced["spec"]["maxAttempts"]),
        (&json!({"team": "shop"}), &json!(9))
    );
    assert_eq!(app.audit_events().len(), 1);
}

#[tokio::test]
async fn unknown_enum_values_can_be_replaced() {
    let mut odd = runbook("default");
    odd["spec"]["trigger"]["signalType"] = json!("of_a_newer_release");
    let app = TestApp::with_objects(vec![odd]).await;
    let write = |verb| {
        let change = external_write(Kind::Runbook, "default", "restart", verb);
        app.state.source.write(change)
    };
    write(Verb::Patch(json!({"metadata": {"labels": {"team": "shop"}}})))
        .await
        .expect("existing violations are allowed");
    write(Verb::Patch(json!({"spec": {"trigger": {"severity": "awful"}}})))
        .await
        .expect_err("new violations are rejected");
}

async fn app_with_fault(kind: WriteKind, fault: Fault, objects: Vec<Value>) -> TestApp {
    TestApp::with_source(objects, FaultySource::with_faults(vec![(kind, fault)])).await
}

#[tokio::test]
async fn create_after_timeout_is_audited_once() {
    for fault in [Fault::LostResponse, Fault::LostRequest] {
        let app = app_with_fault(WriteKind::Create, fault, Vec::new()).await;
        let created = create(&app, &body()).await;
        assert_eq!(created.status, 201, "{}", created.text);
        let uid = stored(&app).meta().uid.clone().expect("a uid");
        assert!(
            matches!(&*app.audit_events(), [event] if event.spec.resource.uid == uid),
            "{:?}",
            app.audit_events()
        );
    }
}

#[tokio::test]
async fn create_after_timeout_detects_existing_runbook() {
    let other_app = TestApp::with_objects(Vec::new()).await;
    create(&other_app, &body()).await;
    let before = serde_json::to_value(&*stored(&other_app)).unwrap();
    let app = app_with_fault(WriteKind::Create, Fault::LostRequest, vec![before]).await;
    create(&app, &body()).await.assert_error(409, "exists");
    assert!(app.audit_events().is_empty());
}

#[tokio::test]
async fn delete_after_timeout_is_audited() {
    for fault in [Fault::LostResponse, Fault::LostRequest] {
        let app = app_with_fault(WriteKind::Delete, fault, vec![runbook("default")]).await;
        let request = app.request(Method::DELETE, "/api/v1/runbooks/restart").key(ADMIN);
        request.expect_ok().await;
        assert!(app.object::<Runbook>("default", "restart").is_none());
        assert_eq!(app.audit_events().len(), 1);
    }
}

#[tokio::test]
async fn unreadable_runbook_is_still_audited() {
    let app = app_with_fault(WriteKind::Create, Fault::InvalidResponse, Vec::new()).await;
    create(&app, &body()).await.assert_error(500, "internal");
    assert!(
        matches!(&*app.audit_events(), [event] if event.spec.event_type == "runbook_created"),
        "{:?}",
        app.audit_events()
    );
}
