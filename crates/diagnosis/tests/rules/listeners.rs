//! Tests of Services that send to a port on which the application does not listen.

use crate::{
    NOW, cluster,
    fixtures::{checkout, running},
    logs::findings,
    patch_of,
};
use opsdeck_diagnosis::{Cause, Finding, containers_to_explain};
use serde_json::json;

/// Builds the ready Deployment with a Service that sends port 80 to 9090.
fn shop(container: &str) -> String {
    let service = "
---
kind: Service
metadata: {name: checkout, namespace: shop}
spec: {selector: {app: checkout}, ports: [{port: 80, targetPort: 9090}]}
";
    checkout(&format!("{{name: app, {container}}}"), &running("11:00:00", true)) + service
}

fn shown(container: &str, log: &[&str]) -> Vec<Finding> {
    let findings = findings(&shop(container), log).into_iter();
    findings.filter(Finding::is_relevant).collect()
}

#[track_caller]
fn assert_listens_on_8080(container: &str, log: &[&str]) {
    let findings = shown(container, log);
    let finding = findings
        .first()
        .unwrap_or_else(|| panic!("no finding: {container} {log:?}"));
    assert_eq!(finding.cause, Cause::ServicePortMismatch);
    crate::assert_says(finding, &["targetPort of port 80 of the Service to 8080"]);
    // A port that only a log or a setting names can be that of the wrong program.
    if container.contains("readinessProbe") && !container.contains("containerPort") {
        assert_eq!(patch_of(finding), json!({"ports": [{"port": 80, "targetPort": 8080}]}));
    } else {
        assert_eq!(finding.remedies, []);
    }
    assert!(finding.evidence[0].text.contains("8080"), "{finding:#?}");
}

#[test]
fn settings_tell_undeclared_port() {
    for container in [
        "env: [{name: PORT, value: '8080'}]",
        "args: ['--listen=:8080']",
        "command: [httpd, -f, -p, '8080']",
        "command: [sh, -c, 'python -m http.server 8080']",
        "readinessProbe: {tcpSocket: {port: 8080}}",
        "readinessProbe: {httpGet: {port: 8080, path: /healthz}}",
    ] {
        assert_listens_on_8080(container, &[]);
    }
}

#[test]
fn log_tells_undeclared_port() {
    for line in [
        "11:00:01 server.go:19 listening on [::]:8080",
        "Tomcat started on port(s): 8080 (http)",
        "Now listening on: http://0.0.0.0:8080",
        "Serving HTTP on 0.0.0.0 port 8080 (http://0.0.0.0:8080/) ...",
        r#"{"msg":"listening","pid":1,"port":8080}"#,
    ] {
        assert_listens_on_8080("image: shop", &[line]);
    }
}

#[test]
fn wrong_declaration_is_found() {
    let declared = "ports: [{containerPort: 9090}]";
    assert_listens_on_8080(&format!("{declared}, env: [{{name: PORT, value: '8080'}}]"), &[]);
    let probed = format!("{declared}, readinessProbe: {{tcpSocket: {{port: 8080}}}}");
    assert_listens_on_8080(&probed, &["listening on :8080"]);
    assert_eq!(shown(&probed, &[]), []);
}

#[test]
fn second_port_is_healthy() {
    for (container, line) in [
        ("readinessProbe: {httpGet: {port: 8081, path: /healthz}}", ""),
        ("image: shop", "metrics server listening on :8080"),
        ("image: shop", "listening on :8080 and :9090"),
        ("ports: [{containerPort: 9090}]", "listening on :8080"),
        ("ports: [{containerPort: 8080}]", "listening on :9090"),
        ("args: [--port=8080, --api=:9090]", ""),
        ("command: [sh, -c, 'pg_isready -p 5432 && serve']", ""),
        ("args: [--port=8080]}, {name: proxy", ""),
    ] {
        assert_eq!(shown(container, &[line]), [], "{container} {line}");
    }
}

#[test]
fn loopback_address_is_reported() {
    let local = "Running on http://127.0.0.1:9090";
    let finding = shown("ports: [{containerPort: 9090}]", &[local]).remove(0);
    assert_eq!(
        (finding.resource.kind.as_str(), finding.evidence[0].text.as_str()),
        ("Deployment", local)
    );
    assert_eq!(shown("image: shop", &[local, "Running on http://10.0.0.1:9090"]), []);
}

#[test]
fn log_is_read_for_unconfirmed_port() {
    let count = |container| containers_to_explain(&cluster(&shop(container)), NOW.parse().unwrap()).len();
    assert_eq!(count("image: shop"), 1);
    assert_eq!(count("ports: [{containerPort: 9090}]"), 0);
}
