//! The MCP server: access to `/mcp`, and the tools that read.

mod busy_api;
mod fixes;
mod isolation;
pub(crate) mod logs;
mod objects;
mod stdio;

use crate::test_app::{ABOUT, ADMIN, AGENT, KEYS, TestApp, TestRequest, UNKNOWN_ROLE, VIEWER, access_control, load};
use http::Method;
use jiff::Timestamp;
use opsdeck_controllers::incidents::import_recording;
use opsdeck_resources::{AIInsight, Change, Typed as _, Verb};
use opsdeck_server::{
    auth::authentication::AccessControl,
    http::{cors::Cors, payload::MAX_BODY_BYTES, rate_limits::RateLimits},
    state::App,
    telemetry::metrics::Metrics,
};
use opsdeck_store::source::sample;
use opsdeck_testkit::mcp;
use serde_json::{Value, json};
use std::sync::Arc;

const LIMITED: &str = "key-of-a-team";

/// Returns a server with `--mcp`, and the incidents of the sample recording in `travel`.
pub(crate) async fn with_recording(access: AccessControl) -> App {
    let (catalog, store) = load(Vec::new()).await;
    let (store, recording) = (Arc::new(store), sample::recording(Timestamp::now()));
    import_recording(&recording, &catalog, &store).await.unwrap();
    App {
        mcp: true,
        ..App::new(catalog, store, access, Metrics::default(), ABOUT)
    }
}

async fn start(access: AccessControl) -> TestApp {
    TestApp::from_app(with_recording(access).await, None)
}

/// Returns a request without credentials.
pub(crate) fn post(app: &TestApp, message: String) -> TestRequest<'_> {
    let request = app.request(Method::POST, &format!("{}/mcp", app.state.base_path));
    let request = request.header("host", "ops.example.com").header("accept", mcp::ACCEPT);
    request.header("content-type", "application/json").body(message)
}

pub(crate) fn list(app: &TestApp) -> TestRequest<'_> {
    post(app, mcp::call("list_problems", &json!({})))
}

pub(crate) async fn call(app: &TestApp, key: &str, tool: &str, arguments: &Value) -> Result<Value, String> {
    mcp::answer(&post(app, mcp::call(tool, arguments)).key(key).expect_ok().await.json())
}

/// Returns the arguments that select the problem of a Deployment, and more arguments.
fn problem_of(listed: &Value, deployment: &str, mut more: Value) -> Value {
    let mut problems = listed["problems"].as_array().unwrap().iter();
    let found = problems.find(|problem| problem["object"] == format!("Deployment travel/{deployment}"));
    more["problem"] = found.unwrap()["problem"].clone();
    more["namespace"] = "travel".into();
    more
}

#[track_caller]
fn assert_fails(result: Result<Value, String>, expected: &str) {
    assert!(
        result.as_ref().is_err_and(|error| error.contains(expected)),
        "{expected} in {result:?}"
    );
}

#[tokio::test]
async fn endpoint_is_off_by_default() {
    let app = TestApp::with_objects(Vec::new()).await;
    assert!(
        list(&app)
            .key(ADMIN)
            .send()
            .await
            .assert_error(404, "not_found")
            .contains("--mcp")
    );
}

#[tokio::test]
async fn only_keys_with_a_role_get_access() {
    let app = start(access_control(&format!("{KEYS}- {{key: sender, role: alerts}}"), "")).await;
    list(&app).key(VIEWER).expect_ok().await;
    list(&app)
        .header("authorization", &format!("Bearer {AGENT}"))
        .expect_ok()
        .await;
    let session = app.sign_in(ADMIN).await;
    let with_session = list(&app)
        .header("cookie", &session)
        .header("sec-fetch-site", "same-origin");
    for request in [
        list(&app),
        list(&app).header("authorization", "Bearer wrong"),
        with_session,
    ] {
        let response = request.send().await;
        response.assert_error(401, "unauthorized");
        assert_eq!(response.header("www-authenticate"), Some(r#"Bearer realm="opsdeck""#));
    }
    for key in [UNKNOWN_ROLE, "sender"] {
        list(&app).key(key).send().await.assert_error(403, "forbidden");
    }
    assert_eq!(
        app.get("/.well-known/oauth-protected-resource/mcp").send().await.status,
        404
    );
}

#[tokio::test]
async fn foreign_origin_returns_403() {
    let access = AccessControl {
        cors: Cors::new(&["https://tool.example".into(), "*".into()], &[], false).unwrap(),
        ..access_control(KEYS, "")
    };
    let app = start(access).await;
    list(&app)
        .key(AGENT)
        .header("origin", "https://tool.example")
        .expect_ok()
        .await;
    // After DNS rebinding, the origin of a foreign page equals the host.
    for origin in ["https://other.example", "http://ops.example.com", "null"] {
        list(&app)
            .key(AGENT)
            .header("origin", origin)
            .send()
            .await
            .assert_error(403, "forbidden");
    }
}

#[tokio::test]
async fn limits_of_the_api_apply() {
    let access = AccessControl {
        limits: RateLimits::new(2.try_into().unwrap(), 2.try_into().unwrap()),
        ..access_control(KEYS, "")
    };
    let app = start(access).await;
    let large = post(&app, " ".repeat(MAX_BODY_BYTES + 1)).key(VIEWER);
    large.send().await.assert_error(413, "too_large");
    app.get("/api/v1/incidents").key(AGENT).expect_ok().await;
    list(&app).key(AGENT).expect_ok().await;
    list(&app).key(AGENT).send().await.assert_error(429, "rate_limited");
}

#[tokio::test]
async fn problem_has_evidence_and_changes() {
    let app = start(access_control(KEYS, "")).await;
    let listed = call(&app, VIEWER, "list_problems", &json!({})).await.unwrap();
    assert_eq!(listed["problems"].as_array().unwrap().len(), 4);
    assert_eq!(listed["problems"][0]["severity"], "critical");
    assert!(listed["warnings"][0].as_str().unwrap().contains("recording"));
    let arguments = problem_of(&listed, "booking-api", json!({}));
    let problem = call(&app, VIEWER, "get_problem", &arguments).await.unwrap();
    assert!(
        problem["evidence"][0].as_str().unwrap().contains("OOMKilled"),
        "{problem}"
    );
    assert!(
        problem["changes"][0]
            .as_str()
            .unwrap()
            .ends_with("memory limit 512Mi → 64Mi"),
        "{problem}"
    );
    let page = format!(
        "http://ops.example.com/incidents/travel/{}",
        arguments["problem"].as_str().unwrap()
    );
    assert_eq!(problem["url"], page);
    assert!(problem.to_string().len() < 4096, "{problem}");
    let misspelled = call(&app, VIEWER, "list_problems", &json!({"namespace": "travle"}))
        .await
        .unwrap();
    assert!(
        misspelled["warnings"][2]
            .as_str()
            .unwrap()
            .starts_with("No workload was checked"),
        "{misspelled}"
    );
}

#[tokio::test]
async fn limited_key_sees_nothing_foreign() {
    let keys = format!("{KEYS}- {{key: {LIMITED}, role: agent, name: team, namespaces: [shop]}}");
    let app = start(access_control(&keys, "")).await;
    let own = call(&app, LIMITED, "list_problems", &json!({})).await.unwrap();
    assert!(
        own["summary"]
            .as_str()
            .unwrap()
            .starts_with("Open problems in your namespaces (shop): 0.")
    );
    assert!(!own.to_string().contains("travel"), "{own}");
    assert_fails(
        call(&app, LIMITED, "list_problems", &json!({"namespace": "travel"})).await,
        "no role",
    );
    for name in ["travel", "*"] {
        let status = app.get(&format!("/api/v1/diagnosis?inNamespace={name}")).key(LIMITED);
        assert_eq!(status.expect_ok().await.json()["spec"]["problems"], 0);
    }
    let listed = call(&app, VIEWER, "list_problems", &json!({})).await.unwrap();
    let actions = json!([{"type": "RestartDeployment"}]);
    for (tool, more) in [
        ("get_problem", json!({})),
        ("read_logs", json!({})),
        ("propose_fix", json!({"actions": null})),
        ("propose_fix", json!({"reason": "A test.", "actions": actions})),
    ] {
        assert_fails(
            call(&app, LIMITED, tool, &problem_of(&listed, "loyalty", more)).await,
            "not found",
        );
    }
}

#[tokio::test]
async fn arguments_have_one_plain_type() {
    let app = start(access_control(KEYS, "")).await;
    let request = post(&app, mcp::request("tools/list", &json!({})));
    let listed = request.key(AGENT).expect_ok().await.json();
    let tools = listed["result"]["tools"].as_array().unwrap();
    let mut schemas: Vec<_> = tools.iter().map(|tool| &tool["inputSchema"]).collect();
    assert!(
        schemas
            .iter()
            .any(|schema| schema["properties"]["actions"]["type"] == "array")
    );
    while let Some(schema) = schemas.pop() {
        let has_unusual = ["$ref", "anyOf", "oneOf", "format"]
            .iter()
            .any(|key| schema.get(key).is_some());
        assert!(schema["type"].is_string() && !has_unusual, "{schema}");
        schemas.extend(
            schema["properties"]
                .as_object()
                .into_iter()
                .flat_map(|all| all.values()),
        );
        schemas.extend(schema.get("items"));
    }
    call(&app, AGENT, "list_problems", &json!({"namespace": null}))
        .await
        .unwrap();
}

#[tokio::test]
async fn unsigned_advice_is_marked() {
    let app = start(access_control(KEYS, "")).await;
    let snapshot = app.state.catalog.snapshot();
    let insight = snapshot.objects::<AIInsight>().next().unwrap();
    let problem = json!({"problem": insight.spec.issue_ref.name, "namespace": insight.namespace()});
    for (digest, is_marked) in [("any", false), ("unverified", true)] {
        let patch = Verb::Patch(json!({"metadata": {"annotations": {"opsdeck.io/report-digest": digest}}}));
        app.state
            .writer
            .write(Change::unconditional(insight.address(), patch))
            .await
            .unwrap();
        let answer = call(&app, AGENT, "get_problem", &problem).await.unwrap();
        assert_eq!(
            answer["advice"].as_str().unwrap().starts_with("Not verified"),
            is_marked
        );
    }
}
