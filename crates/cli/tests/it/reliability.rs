//! Escalations, SLAs and SLOs in a real server, across a restart.

use crate::{
    objects::{external_write, issue},
    released_commands::opsdeck,
    test_app::{ADMIN, KEYS, TestApp},
};
use axum::{Router, routing::get};
use http::{HeaderMap, StatusCode, Uri};
use opsdeck_controllers::Name;
use opsdeck_resources::{Kind, Verb};
use opsdeck_testkit::{
    client,
    process::ServerProcess,
    receivers::{Receiver, Vendor},
    wait::wait_until,
};
use serde_json::{Value, json};
use std::{
    fs,
    future::pending,
    sync::{Arc, Mutex},
};
use tempfile::TempDir;
use tokio::net::TcpListener;

struct Installation {
    directory: TempDir,
    variables: Vec<(&'static str, String)>,
}

struct Server(ServerProcess);

impl Installation {
    fn new(variables: Vec<(&'static str, String)>) -> Self {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join("keys.yaml"), KEYS).unwrap();
        Self { directory, variables }
    }

    fn import(&self, objects: &[Value]) {
        let file = self.directory.path().join("objects.json");
        fs::write(
            &file,
            json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string(),
        )
        .unwrap();
        let mut command = opsdeck(&["import", "--file", file.to_str().unwrap()]);
        let output = command.env("OPSDECK_DATA_DIR", self.directory.path()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }

    async fn serve(&self) -> Server {
        let mut command = opsdeck(&["serve", "--source", "embedded", "--allowed-networks", "127.0.0.0/8"]);
        command.env("OPSDECK_DATA_DIR", self.directory.path());
        command.env("OPSDECK_API_KEYS_FILE", self.directory.path().join("keys.yaml"));
        Server(ServerProcess::start(command.envs(self.variables.clone())).await)
    }
}

impl Server {
    fn call(&self, method: &str, path: &str) -> Value {
        self.send(method, path, "")
    }

    fn send(&self, method: &str, path: &str, body: &str) -> Value {
        let (target, key) = (format!("/api/v1{path}"), [("x-api-key", ADMIN)]);
        client::send(self.0.address, method, &target, &key, body).unwrap().body
    }

    /// Waits until a member of the response has the value, and returns the response.
    async fn wait_for(&self, path: &str, pointer: &str, expected: impl Into<Value>) -> Value {
        let (expected, mut response) = (expected.into(), Value::Null);
        wait_until(&format!("{path} has {pointer} = {expected}"), async || {
            response = self.call("GET", path);
            response.pointer(pointer) == Some(&expected)
        })
        .await;
        response
    }

    async fn wait_for_metric(&self, line: &str) {
        let line = format!("chatcli_operator_{line}");
        wait_until(&line, async || self.0.metrics().lines().any(|other| other == line)).await;
    }
}

fn object(kind: &str, name: &str, spec: Value) -> Value {
    let metadata = json!({"name": name, "namespace": "shop"});
    json!({"apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec})
}

#[tokio::test(flavor = "multi_thread")]
async fn unanswered_incident_escalates_and_breaches_once() {
    let slack = Receiver::start(Vendor::SlackWebhook).without_rate_limit();
    let installation = Installation::new(vec![("OPSDECK_SLACK_WEBHOOK_URL", slack.url())]);
    let level = |name| json!({"name": name, "timeoutMinutes": 0, "targets": [{"type": "channel", "name": "slack"}]});
    let limits = json!({"severity": "high", "responseTime": "2s", "resolutionTime": "1d"});
    installation.import(&[
        object(
            "EscalationPolicy",
            "night",
            json!({"enabled": true, "levels": [level("on-call"), level("lead")]}),
        ),
        object("IncidentSLA", "gold", limits),
    ]);
    let server = installation.serve().await;
    let (policy, sla) = (
        "/policies/escalation/night?namespace=shop",
        "/policies/sla/gold?namespace=shop",
    );
    server
        .wait_for("/notifications/channels", "/spec/channels/0/state", "ready")
        .await;
    server.wait_for(sla, "/status/totalIssuesTracked", 0).await;

    let mut incident = issue("checkout-oom", "shop");
    incident["metadata"]["creationTimestamp"].take();
    incident["status"] = json!({"state": "Detected", "remediationAttempts": 0, "maxRemediationAttempts": 3});
    installation.import(&[incident]);
    let count = |text: &str| {
        slack
            .accepted()
            .iter()
            .filter(|request| request.body.contains(text))
            .count()
    };
    wait_until("the second level is paged", async || count("Level 2 of 2") == 1).await;
    wait_until("the breach is sent", async || count("within the 2s") == 1).await;
    assert_eq!(count("Level 1 of 2"), 0, "the message about the opening is enough");
    for line in [
        r#"issues_total{severity="high",state="Detected"} 1"#,
        r#"escalation_level_reached{policy="night",level="lead"} 1.0"#,
        r#"sla_violations_total{severity="high",type="response"} 1"#,
        r#"sla_compliance_percentage{severity="high"} 0.0"#,
        "active_issues 1.0",
    ] {
        server.wait_for_metric(line).await;
    }

    drop(server);
    let server = installation.serve().await;
    server.call("POST", "/incidents/checkout-oom/acknowledge?namespace=shop");
    let progress = "/incidents/checkout-oom/notifications?namespace=shop";
    server.wait_for(progress, "/spec/escalation/stopped", true).await;
    server.call("POST", "/incidents/checkout-oom/resolve?namespace=shop");
    let status = &server.wait_for(sla, "/status/activeViolations", 0).await["status"];
    assert_eq!([&status["totalViolations"], &status["totalIssuesTracked"]], [1, 1]);
    assert_eq!(server.call("GET", policy)["status"]["totalEscalations"], 1);
    assert_eq!(
        server.call("GET", "/audit?type=sla_breach")["items"]
            .as_array()
            .unwrap()
            .len(),
        1
    );
    let report = server.call("GET", "/analytics/compliance?namespace=shop");
    assert_eq!(report["spec"]["SLAMetrics"]["ResponseSLAViolations"], 1, "{report}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: restarts the server"]
async fn snooze_stops_escalation_across_restart() {
    let slack = Receiver::start(Vendor::SlackWebhook).without_rate_limit();
    let installation = Installation::new(vec![("OPSDECK_SLACK_WEBHOOK_URL", slack.url())]);
    let detected = |name: &str| {
        let mut incident = issue(name, "shop");
        incident["metadata"]["creationTimestamp"].take();
        incident["spec"]["resource"]["name"] = name.into();
        incident["status"] = json!({"state": "Detected", "remediationAttempts": 0, "maxRemediationAttempts": 3});
        incident
    };
    let escalations = |name: &str| {
        let is_escalation = |body: &str| body.contains("Level 2 of 2") && body.contains(name);
        slack.accepted().iter().filter(|it| is_escalation(&it.body)).count()
    };
    let server = installation.serve().await;
    installation.import(&[detected("sleeper")]);
    server.wait_for("/incidents/sleeper", "/spec/name", "sleeper").await;
    server.send("POST", "/incidents/sleeper/snooze", r#"{"duration": "1h"}"#);
    drop(server);

    let level = |name| json!({"name": name, "timeoutMinutes": 0, "targets": [{"type": "channel", "name": "slack"}]});
    let policy = json!({"enabled": true, "levels": [level("on-call"), level("lead")]});
    installation.import(&[object("EscalationPolicy", "night", policy)]);
    let server = installation.serve().await;
    installation.import(&[detected("control")]);
    wait_until("the other incident escalates", async || escalations("control") == 1).await;
    assert_eq!(escalations("sleeper"), 0);

    server.call("POST", "/incidents/sleeper/unsnooze");
    wait_until("the escalation continues", async || escalations("sleeper") == 1).await;
}

/// Starts a stand-in for Prometheus below a path and with a password. It never answers a query for
/// the metric `slow`.
async fn prometheus(value: Arc<Mutex<&'static str>>) -> String {
    let answer = async move |uri: Uri, headers: HeaderMap| {
        if headers
            .get("authorization")
            .is_none_or(|given| given != "Basic YW5hOnMzY3IzdC9wdw==")
        {
            return (StatusCode::UNAUTHORIZED, String::new());
        }
        if uri.query().unwrap().contains("slow") {
            pending::<()>().await;
        }
        let data = json!({"resultType": "vector", "result": [{"metric": {}, "value": [1, *value.lock().unwrap()]}]});
        (StatusCode::OK, json!({"status": "success", "data": data}).to_string())
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://ana:s3cr3t%2Fpw@{}/prometheus/", listener.local_addr().unwrap());
    let router = Router::new().route("/prometheus/api/v1/query", get(answer));
    tokio::spawn(async { axum::serve(listener, router).await });
    url
}

fn objective(name: &str, query: &str) -> Value {
    let alert = json!({"shortWindow": "10s", "longWindow": "1m", "burnRateThreshold": 10, "severity": "high"});
    let spec = json!({
        "serviceName": name, "enabled": true, "target": {"percentage": 99, "window": "30d"},
        "indicator": {"type": "availability", "metricSource": "prometheus", "prometheusQuery": query},
        "alertPolicy": {"burnRateWindows": [alert]},
    });
    object("ServiceLevelObjective", name, spec)
}

#[tokio::test(flavor = "multi_thread")]
async fn burn_has_one_incident_until_it_ends() {
    let value = Arc::new(Mutex::new("0.5"));
    let installation = Installation::new(vec![("PROMETHEUS_URL", prometheus(value.clone()).await)]);
    installation.import(&[objective("archive", "slow"), objective("checkout", "good / all")]);
    let server = installation.serve().await;
    let incident = &server.wait_for("/incidents", "/items/0/state", "Detected").await["items"][0];
    assert!(
        incident["causeSummary"].as_str().unwrap().contains("is at 50 %"),
        "{incident}"
    );
    assert!(
        incident["labels"]["platform.chatcli.io/inc-id"].is_string(),
        "{incident}"
    );
    let labels = r#"service="checkout",slo_name="checkout""#;
    (server.wait_for_metric(&format!("slo_current_value{{{labels}}} 0.5"))).await;
    (server.wait_for_metric(&format!(r#"slo_violations_total{{{labels},severity="high"}} 1"#))).await;

    drop(server);
    *value.lock().unwrap() = "NaN";
    let server = installation.serve().await;
    let item = &server.wait_for("/slos?q=checkout", "/items/0/state", "").await["items"][0];
    assert!(item["message"].as_str().unwrap().contains("no data"), "{item}");
    assert!(!server.0.metrics().contains("slo_current_value{"));
    assert_eq!(server.call("GET", "/incidents")["items"][0]["state"], "Detected");

    *value.lock().unwrap() = "0.995";
    let incidents = server.wait_for("/incidents", "/items/0/state", "Resolved").await;
    assert_eq!(incidents["items"].as_array().unwrap().len(), 1);
    assert!(!server.0.log().contains("s3cr3t"));
}

#[tokio::test]
async fn deleted_objective_leaves_nothing_behind() {
    let mut outage = issue("checkout-oom", "shop");
    outage["metadata"]["creationTimestamp"] = "2020-01-01T00:00:00Z".into();
    let app = TestApp::with_notifications(vec![outage, objective("checkout", "")], None, &[Name::Slos]).await;
    let has_series = || {
        app.state.metrics.operator.refresh(&app.catalog().snapshot(), true);
        app.state.metrics.encode().contains("slo_violations_total{")
    };
    let has_incident = async |state: &str| {
        app.total(&format!("/api/v1/incidents?cause=ErrorBudget&state={state}"))
            .await
            == 1
    };
    wait_until("the alert is counted", async || {
        has_series() && has_incident("Detected").await
    })
    .await;

    let deletion = external_write(Kind::ServiceLevelObjective, "shop", "checkout", Verb::Delete);
    app.state.source.write(deletion).await.unwrap();
    wait_until("the incident is resolved", async || has_incident("Resolved").await).await;
    assert!(!has_series());
}

#[test]
fn invalid_prometheus_files_are_explained() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for (flag, content, expected) in [
        ("--prometheus-token-file", "s3cr3t\nmore", "one line"),
        (
            "--prometheus-queries-file",
            "- {signal: errors, query: up}",
            "unknown signal",
        ),
        (
            "--prometheus-queries-file",
            "- {signal: success_ratio}",
            "missing field",
        ),
    ] {
        fs::write(&file, content).unwrap();
        let mut command = opsdeck(&["config", "check", "--prometheus-url", "http://prometheus", flag]);
        let error = String::from_utf8(command.arg(file.path()).output().unwrap().stderr).unwrap();
        assert!(error.contains(flag) && error.contains(expected), "{error}");
        assert!(!error.contains("s3cr3t"), "{error}");
    }
}

#[test]
fn invalid_prometheus_url_is_not_quoted() {
    for url in [
        "ana:s3cr3t@prometheus:9090",
        "http://ana:12/s3cr3t@prometheus",
        "http://prometheus?key=s3cr3t",
    ] {
        for flag in ["--prometheus-url", "--alertmanager-url"] {
            let output = opsdeck(&["config", "check", flag, url]).output().unwrap();
            let error = String::from_utf8_lossy(&output.stderr);
            assert!(error.contains(flag) && !error.contains("s3cr3t"), "{error}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn objective_reads_only_what_it_may() {
    let url = prometheus(Arc::new(Mutex::new("0.5"))).await;
    let installation = Installation::new(vec![
        ("PROMETHEUS_URL", url),
        ("OPSDECK_PROMETHEUS_NAMESPACES", "bank-*".into()),
    ]);
    let (mut foreign, mut allowed) = (objective("foreign", ""), objective("allowed", "good / all"));
    foreign["spec"]["indicator"]["resource"] = json!({"kind": "Deployment", "namespace": "bank-eu", "name": "web"});
    allowed["metadata"]["namespace"] = "bank-eu".into();
    installation.import(&[foreign, allowed, objective("refused", "good / all")]);
    let server = installation.serve().await;
    for (name, reason) in [
        ("foreign", "indicator.resource is outside"),
        ("refused", "--prometheus-namespaces"),
    ] {
        let item = || server.call("GET", &format!("/slos?q={name}")).to_string();
        wait_until(reason, async || item().contains(reason)).await;
    }
    let incidents = server.wait_for("/incidents", "/items/0/namespace", "bank-eu").await;
    assert_eq!(incidents["items"].as_array().unwrap().len(), 1);
}
