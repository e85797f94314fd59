//! Calls every operation with every role.

use crate::{
    openapi_validation::operations,
    test_app::{ADMIN, AGENT, KEYS, OPERATOR, TestApp, UNKNOWN_ROLE, VIEWER},
};
use RequiredRole::{AnyKey, Public, Role};
use http::Method;
use jiff::Timestamp;
use opsdeck_api::Role::{Admin, Agent, Commenter, Operator, Viewer};
use opsdeck_store::source::sample;

/// The role that an operation requires.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum RequiredRole {
    Public,
    AnyKey,
    Role(opsdeck_api::Role),
}

const OPERATIONS: &[(&str, &str, RequiredRole)] = &[
    ("GET", "/incidents", Role(Viewer)),
    ("GET", "/incidents/{name}", Role(Viewer)),
    ("GET", "/incidents/{name}/timeline", Role(Viewer)),
    ("GET", "/incidents/{name}/history", Role(Viewer)),
    ("GET", "/incidents/{name}/events", Role(Viewer)),
    ("GET", "/remediations/{name}/events", Role(Viewer)),
    ("GET", "/incidents/{name}/notifications", Role(Viewer)),
    ("GET", "/incidents/{name}/why", Role(Viewer)),
    ("GET", "/incidents/{name}/diagnosis", Role(Viewer)),
    ("GET", "/incidents/{name}/members", Role(Viewer)),
    ("GET", "/incidents/{name}/logs", Role(Viewer)),
    ("GET", "/incidents/{name}/code", Role(Agent)),
    ("GET", "/incidents/{name}/remediation", Role(Viewer)),
    ("POST", "/incidents/{name}/acknowledge", Role(Operator)),
    ("POST", "/incidents/{name}/snooze", Role(Operator)),
    ("POST", "/incidents/{name}/resolve", Role(Operator)),
    ("POST", "/incidents/{name}/reopen", Role(Operator)),
    ("POST", "/incidents/{name}/assign", Role(Operator)),
    ("POST", "/incidents/{name}/comment", Role(Commenter)),
    ("POST", "/incidents/{name}/unacknowledge", Role(Operator)),
    ("POST", "/incidents/{name}/unsnooze", Role(Operator)),
    ("POST", "/incidents/{name}/dismiss", Role(Operator)),
    ("POST", "/incidents/{name}/correct", Role(Operator)),
    ("POST", "/incidents/declare", Role(Operator)),
    ("GET", "/incidents/{name}/patterns", Role(Viewer)),
    ("POST", "/incidents/{name}/cause", Role(Operator)),
    ("GET", "/log-rules", Role(Viewer)),
    ("DELETE", "/log-rules/{id}", Role(Operator)),
    ("GET", "/silences", Role(Viewer)),
    ("GET", "/silences/matches", Role(Viewer)),
    ("POST", "/silences", Role(Operator)),
    ("DELETE", "/silences/{id}", Role(Operator)),
    ("POST", "/silences/{id}/extend", Role(Operator)),
    ("POST", "/incidents/bulk", Role(Operator)),
    ("GET", "/incidents/{name}/explanations", Role(Viewer)),
    ("POST", "/incidents/{name}/explanations", Role(Operator)),
    ("GET", "/incidents/{name}/investigations", Role(Viewer)),
    ("POST", "/incidents/{name}/investigations", Role(Operator)),
    ("POST", "/incidents/{name}/investigations/stop", Role(Operator)),
    ("POST", "/incidents/{name}/investigations/{run}/verdict", Role(Operator)),
    ("GET", "/incidents/{name}/objects", Role(Viewer)),
    ("GET", "/model", Role(Viewer)),
    ("GET", "/objects", Role(Viewer)),
    ("GET", "/changes", Role(Viewer)),
    ("GET", "/failed-values", Role(Viewer)),
    ("GET", "/drills", Role(Viewer)),
    ("GET", "/overview", Role(Viewer)),
    ("GET", "/nodes/{name}", Role(Viewer)),
    ("GET", "/workloads", Role(Viewer)),
    ("GET", "/workloads/{name}", Role(Viewer)),
    ("GET", "/workloads/{name}/logs", Role(Agent)),
    ("GET", "/workloads/{name}/events", Role(Viewer)),
    ("GET", "/workloads/{name}/revisions", Role(Viewer)),
    ("GET", "/workloads/{name}/why", Role(Viewer)),
    ("GET", "/workloads/{name}/manifest", Role(Viewer)),
    ("GET", "/workloads/{name}/source", Role(Agent)),
    ("GET", "/workloads/{name}/commits", Role(Agent)),
    ("GET", "/incidents/{name}/fix-options", Role(Operator)),
    ("GET", "/slos", Role(Viewer)),
    ("GET", "/slos/{name}", Role(Viewer)),
    ("GET", "/slos/{name}/budget", Role(Viewer)),
    ("GET", "/runbooks", Role(Viewer)),
    ("GET", "/runbooks/{name}", Role(Viewer)),
    ("DELETE", "/runbooks/{name}", Role(Admin)),
    ("POST", "/runbooks", Role(Operator)),
    ("PUT", "/runbooks/{name}", Role(Operator)),
    ("GET", "/approvals", Role(Viewer)),
    ("GET", "/approvals/{name}", Role(Viewer)),
    ("GET", "/approvals/{name}/diff", Role(Viewer)),
    ("POST", "/approvals/{name}/approve", Role(Operator)),
    ("POST", "/approvals/{name}/reject", Role(Operator)),
    ("POST", "/approvals/bulk", Role(Operator)),
    ("GET", "/instances", Role(Viewer)),
    ("GET", "/instances/{name}", Role(Viewer)),
    ("POST", "/instances/{name}/reprobe", Role(Operator)),
    ("GET", "/aiinsights", Role(Viewer)),
    ("GET", "/aiinsights/{name}", Role(Viewer)),
    ("GET", "/remediations", Role(Viewer)),
    ("GET", "/remediations/{name}", Role(Viewer)),
    ("POST", "/remediations/{name}/pull-request", Role(Operator)),
    ("GET", "/remediations/{name}/patch", Role(Viewer)),
    ("GET", "/incidents/{name}/fixes", Role(Viewer)),
    ("POST", "/incidents/{name}/fixes", Role(Agent)),
    ("POST", "/workloads/{name}/fixes", Role(Agent)),
    ("POST", "/incidents/{name}/investigations/{run}/fix", Role(Operator)),
    ("GET", "/remediations/{name}/fix", Role(Viewer)),
    ("POST", "/remediations/{name}/undo", Role(Operator)),
    ("POST", "/remediations/{name}/runbook", Role(Operator)),
    ("GET", "/fix-settings", Role(Viewer)),
    ("POST", "/fix-settings/freeze", Role(Operator)),
    ("POST", "/fix-settings/unfreeze", Role(Operator)),
    ("GET", "/postmortems", Role(Viewer)),
    ("GET", "/postmortems/{name}", Role(Viewer)),
    ("GET", "/postmortems/{name}/markdown", Role(Viewer)),
    ("POST", "/postmortems/{name}/review", Role(Operator)),
    ("POST", "/postmortems/{name}/close", Role(Operator)),
    ("POST", "/postmortems/{name}/feedback", Role(Operator)),
    ("POST", "/postmortems/{name}/edit", Role(Operator)),
    ("POST", "/postmortems/{name}/follow-ups", Role(Operator)),
    ("POST", "/postmortems/{name}/update-follow-up", Role(Operator)),
    ("GET", "/incidents/{name}/issue", Role(Operator)),
    ("POST", "/incidents/{name}/issue", Role(Operator)),
    ("POST", "/incidents/{name}/link-pull-request", Role(Operator)),
    ("GET", "/postmortems/{name}/issue", Role(Operator)),
    ("POST", "/postmortems/{name}/issue", Role(Operator)),
    ("POST", "/postmortems/{name}/link-pull-request", Role(Operator)),
    ("GET", "/incidents/{name}/code-fixes", Role(Viewer)),
    ("POST", "/incidents/{name}/code-fixes", Role(Operator)),
    ("POST", "/incidents/{name}/code-fixes/stop", Role(Operator)),
    ("POST", "/incidents/{name}/code-fixes/publish", Role(Operator)),
    ("POST", "/incidents/{name}/code-fixes/discard", Role(Operator)),
    ("POST", "/postmortems/{name}/code-fixes", Role(Operator)),
    ("POST", "/postmortems/{name}/ack-human-action", Role(Operator)),
    ("GET", "/analytics/summary", Role(Viewer)),
    ("GET", "/analytics/mttd", Role(Viewer)),
    ("GET", "/analytics/mttr", Role(Viewer)),
    ("GET", "/analytics/trends", Role(Viewer)),
    ("GET", "/analytics/top-resources", Role(Viewer)),
    ("GET", "/analytics/remediation-stats", Role(Viewer)),
    ("GET", "/analytics/runbooks", Role(Viewer)),
    ("GET", "/analytics/compliance", Role(Viewer)),
    ("GET", "/analytics/capacity", Role(Viewer)),
    ("GET", "/analytics/cost", Role(Viewer)),
    ("GET", "/analytics/week", Role(Viewer)),
    ("GET", "/analytics/review", Role(Viewer)),
    ("GET", "/analytics/fixes", Role(Viewer)),
    ("GET", "/oncall", Role(Viewer)),
    ("GET", "/clusters", Role(Viewer)),
    ("GET", "/clusters/global-status", Role(Viewer)),
    ("GET", "/clusters/{name}", Role(Viewer)),
    ("GET", "/federation", Role(Viewer)),
    ("GET", "/federation/status", Role(Viewer)),
    ("GET", "/federation/clusters", Role(Viewer)),
    ("GET", "/fleet", Role(Viewer)),
    ("GET", "/fleet/incidents", Role(Viewer)),
    ("GET", "/federation/correlations", Role(Viewer)),
    ("GET", "/policies/{kind}", Role(Viewer)),
    ("GET", "/policies/{kind}/{name}", Role(Viewer)),
    ("GET", "/notifications/channels", Role(Viewer)),
    ("POST", "/notifications/test", Role(Admin)),
    ("POST", "/notifications/policies/{name}/enable", Role(Admin)),
    ("POST", "/notifications/policies/{name}/disable", Role(Admin)),
    ("GET", "/audit", Role(Viewer)),
    ("GET", "/audit/export", Role(Viewer)),
    ("GET", "/audit/{name}", Role(Viewer)),
    ("GET", "/actions", Role(Viewer)),
    ("GET", "/retention", Role(Viewer)),
    ("GET", "/warnings", Role(Viewer)),
    ("GET", "/namespaces", Role(Viewer)),
    ("GET", "/search", Role(Viewer)),
    ("GET", "/events", Role(Viewer)),
    ("GET", "/controllers", Role(Viewer)),
    ("GET", "/diagnosis", Role(Viewer)),
    ("POST", "/alerts", Role(Operator)),
    ("GET", "/keys", Role(Admin)),
    ("POST", "/keys", Role(Admin)),
    ("DELETE", "/keys/{name}", Role(Admin)),
    ("POST", "/doctor", Role(Admin)),
    ("GET", "/access", Role(Admin)),
    ("GET", "/whoami", AnyKey),
    ("POST", "/session", AnyKey),
    ("DELETE", "/session", Public),
    ("GET", "/openapi.json", Public),
];

#[test]
fn table_lists_every_operation() {
    let mut documented = operations();
    let mut listed: Vec<_> = (OPERATIONS.iter())
        .map(|(method, path, _)| (method.parse::<Method>().unwrap(), *path))
        .collect();
    documented.sort_by_key(|(method, path)| (method.to_string(), *path));
    listed.sort_by_key(|(method, path)| (method.to_string(), *path));
    assert_eq!(documented, listed, "add the operation to OPERATIONS");
}

#[tokio::test]
async fn operations_require_their_role() {
    let keys = format!("{KEYS}- {{key: commenter, role: commenter}}");
    let app = TestApp::with_keys(sample::objects(Timestamp::now()), &keys).await;
    // API key, whether it is valid, and its role.
    let callers = [
        (None, false, None),
        (Some("no-such-key"), false, None),
        (Some(UNKNOWN_ROLE), true, None),
        (Some(VIEWER), true, Some(Viewer)),
        (Some("commenter"), true, Some(Commenter)),
        (Some(AGENT), true, Some(Agent)),
        (Some(OPERATOR), true, Some(Operator)),
        (Some(ADMIN), true, Some(Admin)),
    ];
    for (method, path, required) in OPERATIONS {
        for (key, is_valid, role) in callers {
            let path = path
                .replace("{kind}", "approval")
                .replace("{name}", "missing")
                .replace("{run}", "missing")
                .replace("{id}", "missing");
            let mut request = app.request(method.parse().unwrap(), &format!("/api/v1{path}"));
            if let Some(key) = key {
                request = request.key(key);
            }
            let status = request.send_streaming().await.status().as_u16();
            let expected = match required {
                Public => None,
                AnyKey | Role(_) if !is_valid => Some(401),
                AnyKey => None,
                Role(Commenter) if role == Some(Agent) => Some(403),
                Role(required) => (role < Some(*required)).then_some(403),
            };
            match expected {
                Some(expected) => assert_eq!(status, expected, "{method} {path} as {role:?}"),
                None => assert!(
                    ![401, 403, 405].contains(&status) && status < 500,
                    "{method} {path} as {role:?}: {status}"
                ),
            }
        }
    }
}

#[tokio::test]
async fn unknown_method_returns_405_after_role_check() {
    let app = TestApp::with_sample_data().await;
    for (path, allowed) in [
        ("/api/v1/incidents", "GET,HEAD"),
        ("/api/v1/approvals/x", "GET,HEAD"),
        ("/api/v1/analytics/summary", "GET,HEAD"),
        ("/api/v1/incidents/x/resolve", "POST"),
    ] {
        let response = app.request(Method::PATCH, path).key(VIEWER).send().await;
        response.assert_error(405, "method_not_allowed");
        assert_eq!(response.header("allow"), Some(allowed));
        let without_role = app.request(Method::PATCH, path).key(UNKNOWN_ROLE).send().await;
        without_role.assert_error(403, "forbidden");
        let without_key = app.request(Method::PATCH, path).send().await;
        without_key.assert_error(401, "unauthorized");
    }
}

#[tokio::test]
async fn unknown_path_requires_a_role() {
    let app = TestApp::with_sample_data().await;
    for path in [
        "/api/",
        "/api/v1",
        "/api/v1/nothing",
        "/api/v1/incidents/a/b/c",
        "/api/v2/incidents",
    ] {
        app.get(path).send().await.assert_error(401, "unauthorized");
        app.get(path)
            .key(UNKNOWN_ROLE)
            .send()
            .await
            .assert_error(403, "forbidden");
        app.get(path).key(VIEWER).send().await.assert_error(404, "not_found");
    }
}

#[tokio::test]
async fn without_keys_every_request_is_rejected() {
    let app = TestApp::with_keys(Vec::new(), "[]").await;
    for key in ["", VIEWER] {
        let response = app.get("/api/v1/incidents").key(key).send().await;
        let message = response.assert_error(401, "unauthorized");
        assert!(message.contains("CHATCLI_OPERATOR_DEV_MODE=true"), "{message}");
    }
}
