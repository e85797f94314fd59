//! Calls every API route with the permissions of `opsdeck rbac`.
//!
//! New routes are included automatically. Add them to `REQUEST_BODIES` if needed.

use crate::{
    rbac::apply_rbac,
    server::{MIRA, TOMASZ, TestServer},
    testbed::TestCluster,
};
use jiff::Timestamp;
use opsdeck_resources::Kind;
use opsdeck_server::rest;
use opsdeck_store::source::sample;
use serde_json::{Value, json};

/// Request bodies by method and path, for routes that reject [`default_body`].
const REQUEST_BODIES: &[(&str, &str, &str)] = &[
    (
        "POST",
        "/incidents/bulk",
        r#"{"action":"acknowledge","filter":{"namespace":"shop"}}"#,
    ),
    (
        "POST",
        "/postmortems/{name}/feedback",
        r#"{"providedBy":"mira","remediationAccuracy":4}"#,
    ),
    ("POST", "/alerts", r#"{"alerts":[{"labels":{"alertname":"Slow"}}]}"#),
    (
        "POST",
        "/silences",
        r#"{"namespace":"shop","reason":"Tests","duration":"1h"}"#,
    ),
    ("POST", "/incidents/declare", r#"{"namespace":"shop","title":"Down"}"#),
    (
        "POST",
        "/incidents/{name}/cause",
        r#"{"cause":"Expired","advice":"Renew it.","recognize":true,"text":"has expired"}"#,
    ),
    ("POST", "/incidents/{name}/correct", r#"{"severity":"low"}"#),
    ("POST", "/runbooks", RUNBOOK),
    ("PUT", "/runbooks/{name}", RUNBOOK),
];

/// Ends of the routes that need a broken workload or a model. `fixes.rs` and `pull_requests.rs`
/// call them, also with the permissions of `opsdeck rbac`. Only `it/agents` calls `/logs`.
const FIX_ROUTES: [&str; 28] = [
    "/nodes/{name}",
    "/workloads/{name}",
    "/workloads/{name}/events",
    "/workloads/{name}/revisions",
    "/workloads/{name}/why",
    "/workloads/{name}/manifest",
    "/workloads/{name}/source",
    "/workloads/{name}/commits",
    "/explanations",
    "/investigations",
    "/investigations/stop",
    "/verdict",
    "/logs",
    "/code",
    "/code-fixes",
    "/code-fixes/stop",
    "/code-fixes/publish",
    "/code-fixes/discard",
    "/fixes",
    "/fix",
    "/undo",
    "/runbook",
    "/pull-request",
    "/link-pull-request",
    "/issue",
    "/patch",
    "/freeze",
    "/unfreeze",
];

/// Ends of the routes that need a receiver or an imported policy. `channels.rs` calls them.
const CHANNEL_ROUTES: [&str; 3] = ["/notifications/test", "/enable", "/disable"];

const RUNBOOK: &str = r#"{
    "name": "restart-it", "steps": [{"name": "Restart", "action": "RestartDeployment"}],
    "trigger": {"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"}
}"#;

/// Contains the required fields of all other routes.
fn default_body() -> Value {
    json!({
        "duration": "1h",
        "resolution": "rolled back",
        "approver": MIRA,
        "reason": "looks safe",
        "reviewer": MIRA,
        "acknowledgedBy": MIRA,
        "text": "seen",
        "note": "seen",
        "notes": "seen",
    })
}

/// Returns the URLs to try until one succeeds.
fn targets(route: &str, objects: &[Value]) -> Vec<String> {
    let path = format!("/api/v1{route}");
    if !path.contains('{') {
        return vec![path];
    }
    let resource = route.split('/').nth(1);
    let kind = Kind::listed().find(|(_, info)| info.list.split('/').nth(1) == resource);
    let (kind, _) = kind.unwrap_or_else(|| panic!("{route} belongs to no list"));
    (objects.iter())
        .filter(|object| object["kind"] == kind.as_str())
        .map(|object| {
            let part = |member: &str| object["metadata"][member].as_str().unwrap_or_default();
            let path = path.replace("{name}", part("name")).replace("{kind}", "approval");
            assert!(!path.contains('{'), "unknown parameter in {path}");
            format!("{path}?namespace={}", part("namespace"))
        })
        .collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn every_route_has_cluster_permissions() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    let mut objects = sample::objects(Timestamp::now());
    // The channels of the sample have no receivers.
    for policy in objects.iter_mut().filter(|it| it["kind"] == "NotificationPolicy") {
        policy["spec"]["enabled"] = false.into();
    }
    cluster.create_objects(objects.clone()).await;
    let token = apply_rbac(&cluster).await;
    // A decided request would refuse the second vote.
    let server = TestServer::start_without_approvals(&cluster.kubeconfig(&token)).await;
    server.wait_until_ready().await;
    let events_before = cluster.versions(Kind::AuditEvent).await.len();
    let mut writes = 0;
    let document = rest::document("");
    let operations = document["paths"]
        .as_object()
        .unwrap()
        .iter()
        .filter(|(path, _)| !FIX_ROUTES.iter().chain(&CHANNEL_ROUTES).any(|end| path.ends_with(end)))
        // `records.rs` ends a silence.
        .filter(|(path, _)| !path.starts_with("/silences/"))
        // It makes the writes of a single vote, and Mira has only one for the pending request.
        .filter(|(path, _)| *path != "/approvals/bulk")
        // The id of a rule is known only after it is saved.
        .filter(|(path, _)| !path.starts_with("/log-rules/"))
        // `recommended.rs` creates and revokes a key.
        .filter(|(path, _)| !path.starts_with("/keys"))
        .flat_map(|(path, methods)| {
            let methods = methods.as_object().unwrap().keys();
            methods.map(move |method| (method.to_uppercase(), path.as_str()))
        });
    for (method, path) in operations {
        let method = method.as_str();
        let special = REQUEST_BODIES
            .iter()
            .find(|(of, route, _)| (*of, *route) == (method, path));
        let body = match special {
            None if path.ends_with("/edit") => {
                let item = server.get(&targets("/postmortems/{name}", &objects)[0]).body;
                json!({"revision": item["spec"]["revision"], "summary": "seen"}).to_string()
            }
            None if path.ends_with("/update-follow-up") => {
                let item = server.get(&targets("/postmortems/{name}", &objects)[0]).body;
                json!({"id": item["spec"]["followUps"][0]["id"], "done": true}).to_string()
            }
            Some((_, _, body)) => (*body).to_owned(),
            None if method == "GET" => String::new(),
            None => default_body().to_string(),
        };
        // Mira has voted on the only pending request of the sample.
        let key = if path.ends_with("/reject") { TOMASZ } else { MIRA };
        let mut last = None;
        let has_succeeded = targets(path, &objects).into_iter().any(|target| {
            let response = server.send(key, method, &target, &body);
            let is_refused = response.status >= 500 || response.reason() == "forbidden_by_cluster";
            assert!(!is_refused, "{method} {target}: {response:?}");
            let has_succeeded = response.status < 300;
            last = Some((target, response));
            has_succeeded
        });
        assert!(has_succeeded, "{method} {path} fails for all sample objects: {last:?}");
        writes += usize::from(method != "GET" && !["/session", "/alerts", "/doctor"].contains(&path));
    }
    let events = cluster.versions(Kind::AuditEvent).await.len();
    assert!(events >= events_before + writes, "a write has no audit event");
    let log = server.log();
    assert!(!log.contains("ERROR") && !log.contains("kind unavailable"), "{log}");
}
