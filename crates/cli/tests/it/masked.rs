//! Credentials in the fields of objects are masked in all responses of the API, JSON and CSV.

use crate::{
    openapi::addresses,
    openapi_validation::readable_paths,
    test_app::{KEYS, TestApp, VIEWER, names},
};
use serde_json::{Value, json};

/// A credential that no response may contain.
const PLANTED: &str = "S3CR3T";

fn object(kind: &str, name: &str, spec: Value, status: Value) -> Value {
    json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind,
        "metadata": {
            "name": name, "namespace": "default", "creationTimestamp": "2026-09-23T12:00:00Z",
            "labels": {"team": "shop", "api-token": PLANTED},
            "annotations": {"team": "shop", "deploy-token": PLANTED, "note": format!("login --password {PLANTED}")},
        },
        "spec": spec, "status": status,
    })
}

fn objects() -> Vec<Value> {
    let at = "2026-09-23T12:00:00Z";
    let header = format!("curl -H 'Authorization: Bearer {PLANTED}' failed");
    let dsn = format!("dial postgres://app:{PLANTED}@db/shop refused");
    let resource = json!({"kind": "Deployment", "name": "web", "namespace": "default"});
    let action = json!({"type": "ExecDiagnostic", "params": {"pod": "web-0", "command": format!("psql password={PLANTED}"), "apiKey": PLANTED}});
    let step = json!({"name": "look", "action": "ExecDiagnostic", "description": header, "params": action["params"]});
    let full_spec =
        json!({"containers": [{"env": [{"name": "DB_PASSWORD", "value": PLANTED}], "args": ["--token", PLANTED]}]});
    let snapshot = json!({
        "resourceKind": "Deployment", "resourceName": "web", "namespace": "default", "capturedAt": at,
        "annotations": {"vault-token": PLANTED}, "fullSpec": full_spec.to_string(),
    });
    vec![
        object(
            "Issue",
            "issue",
            json!({"severity": "high", "source": "watcher", "resource": resource, "description": header}),
            json!({"state": "Resolved", "resolution": dsn, "remediationAttempts": 1}),
        ),
        object(
            "RemediationPlan",
            "plan",
            json!({
                "issueRef": {"name": "issue"}, "attempt": 1, "strategy": "retry", "actions": [action], "agenticMode": true,
                "agenticHistory": [{"stepNumber": 1, "aiMessage": header, "action": action, "observation": dsn, "timestamp": at}],
            }),
            json!({
                "state": "Failed", "result": header, "evidence": [{"type": "log", "data": dsn, "timestamp": at}],
                "preflightSnapshot": snapshot, "rollbackResult": dsn,
                "actionCheckpoints": [{"actionIndex": 0, "actionType": "ExecDiagnostic", "success": true, "snapshotBefore": snapshot, "timestamp": at}],
            }),
        ),
        object(
            "ApprovalRequest",
            "request",
            json!({
                "issueRef": {"name": "issue"}, "remediationPlanRef": "plan", "policyRef": "p", "ruleName": "r", "requester": "operator",
                "requestedActions": [action], "timeoutMinutes": 30, "requiredApprovers": 1,
                "evidence": {"aiConfidence": 0.5, "aiAnalysis": header, "historicalSuccessRate": 0.5, "previousAttempts": 1},
                "blastRadius": {"affectedPods": 1, "affectedServices": 1, "riskLevel": "low", "description": dsn},
            }),
            json!({"state": "Rejected", "autoApproved": false, "decisions": [{"approver": "mira", "decision": "rejected", "reason": header, "timestamp": at}]}),
        ),
        object(
            "PostMortem",
            "review",
            json!({"issueRef": {"name": "issue"}, "resource": resource, "severity": "high"}),
            json!({
                "state": "Open", "summary": header, "rootCause": dsn, "lessonsLearned": [header], "timeline": [{"timestamp": at, "type": "detected", "detail": dsn}],
                "actionsExecuted": [{"action": "ExecDiagnostic", "params": action["params"], "result": "failed", "detail": header, "timestamp": at}],
            }),
        ),
        object(
            "Runbook",
            "runbook",
            json!({"description": header, "trigger": {"signalType": "latency", "severity": "high", "resourceKind": "Deployment"}, "steps": [step], "maxAttempts": 3}),
            Value::Null,
        ),
        object(
            "Issue",
            "shapes",
            json!({"severity": "high", "source": "watcher", "resource": resource, "description": format!("run with DB_PASSWORD={PLANTED}")}),
            json!({
                "state": "Resolved", "remediationAttempts": 1,
                "resolution": format!("-----BEGIN RSA PRIVATE KEY-----\n{PLANTED}\n-----END RSA PRIVATE KEY-----\n"),
            }),
        ),
        object(
            "PostMortem",
            "shapes",
            json!({"issueRef": {"name": "shapes"}, "resource": resource, "severity": "high"}),
            json!({
                "state": "Open", "summary": format!("it returned eyJhbGci.{PLANTED}.c"), "rootCause": format!("GET https://admin:{PLANTED}@api failed"),
                "lessonsLearned": [format!("Cookie: theme=dark; session={PLANTED}"), format!("Set-Cookie: session={PLANTED}")],
                "preventionActions": [
                    format!("Authorization: Basic {PLANTED}"), format!("request {{\"password\":\"{PLANTED}\"}} failed"),
                ],
            }),
        ),
        object(
            "AIInsight",
            "insight",
            json!({"issueRef": {"name": "issue"}, "provider": "OPENAI", "model": "m"}),
            json!({"analysis": header, "confidence": 0.5, "recommendations": [dsn], "suggestedActions": [step], "logAnalysis": format!("X-API-Key: {PLANTED}")}),
        ),
        object(
            "NotificationPolicy",
            "channels",
            json!({
                "enabled": true, "rules": [{"name": "all", "channels": [format!("https://h.example/{PLANTED}")]}],
                "channels": [{"name": "sre", "type": "slack", "config": {"webhook_url": format!("https://h.example/{PLANTED}")}, "url": format!("https://h.example/{PLANTED}"), "token": PLANTED}],
            }),
            json!({"totalSent": 0, "failedCount": 1, "lastError": format!("h.example/{PLANTED}: EOF"), "recentDeliveries": [{"channel": format!("https://h.example/{PLANTED}"), "sentAt": at, "success": true}, {"channel": "sre", "target": format!("https://h.example/{PLANTED}"), "sentAt": at, "success": false, "error": format!("Post \"https://h.example/{PLANTED}\": EOF")}]}),
        ),
        object(
            "AuditEvent",
            "event",
            json!({
                "eventType": "config_changed", "severity": "info", "timestamp": at, "actor": {"type": "user", "name": "mira"},
                "resource": {"kind": "Issue", "name": "issue", "namespace": "default"},
                "details": {"after": json!({"steps": [step]}).to_string(), "error": dsn, "password": PLANTED, "command": header},
            }),
            Value::Null,
        ),
    ]
}

#[tokio::test]
async fn responses_contain_no_credentials() {
    let colleague = "- {key: colleague, grants: [{role: operator, namespaces: [edge]}, {role: commenter}]}";
    let app = TestApp::with_keys(objects(), &[KEYS, colleague].concat()).await;
    let mut masked = 0;
    for path in readable_paths() {
        // An event stream does not end. Its items are the same as in the lists.
        if path == "/events" {
            continue;
        }
        for target in addresses(&app, path).await {
            for (key, accept) in [
                (VIEWER, "application/json"),
                (VIEWER, "text/csv"),
                ("colleague", "application/json"),
            ] {
                let response = app.get(&target).key(key).header("accept", accept).send().await;
                assert!(!response.text.contains(PLANTED), "{accept} {target}: {}", response.text);
                masked += usize::from(response.text.contains("***"));
            }
        }
    }
    assert!(masked >= 20, "only {masked} responses contain masked values");
}

#[tokio::test]
async fn search_does_not_find_credentials() {
    let app = TestApp::with_objects(objects()).await;
    for (target, found) in [
        ("/api/v1/search?q=authorization", true),
        ("/api/v1/search?q=s3cr3t", false),
        ("/api/v1/incidents?q=authorization", true),
        ("/api/v1/incidents?q=s3cr3t", false),
    ] {
        assert_eq!(app.total(target).await > 0, found, "{target}");
    }
}

#[tokio::test]
async fn sorting_does_not_reveal_credentials() {
    let issue = |name: &str, token: &str| {
        let spec = json!({
            "severity": "high", "source": "watcher", "description": format!("login --token {token}"),
            "resource": {"kind": "Deployment", "name": "web", "namespace": "default"},
        });
        object("Issue", name, spec, Value::Null)
    };
    let app = TestApp::with_objects(vec![issue("a", "zzz"), issue("b", "aaa")]).await;
    for sort in ["description", "-description"] {
        let list = app
            .get(&format!("/api/v1/incidents?sort={sort}"))
            .key(VIEWER)
            .expect_ok()
            .await
            .json();
        assert_eq!(names(&list), ["a", "b"], "{sort}: sorted by the masked text");
    }
}
