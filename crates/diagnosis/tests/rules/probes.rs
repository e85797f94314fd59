use crate::{
    assert_cause, assert_healthy, assert_says,
    fixtures::{checkout, crashing, event, running},
    logs, patch_of,
    runtime::phases,
};
use opsdeck_diagnosis::{Cause, Severity};
use serde_json::json;

const LIVENESS_KILL: &str = "Container app failed liveness probe, will be restarted";

/// A container that was stopped twice and is ready for the moment.
fn restarted(finished: &str) -> String {
    format!(
        "{{name: app, ready: true, restartCount: 2, state: {{running: {{startedAt: '2026-01-01T11:59:10Z'}}}},
          lastState: {{terminated: {{exitCode: 2, finishedAt: '{finished}'}}}}}}"
    )
}

#[test]
fn wrong_liveness_port_is_named() {
    let container = "{name: app, ports: [{containerPort: 5050}], livenessProbe: {grpc: {port: 5051}}}";
    let text = "Liveness probe failed: timeout: failed to connect service \"10.0.0.1:5051\" within 1s: context deadline exceeded";
    let events = event("Unhealthy", "11:59:00", text) + &event("Killing", "11:59:00", LIVENESS_KILL);
    let yaml = checkout(container, &restarted("2026-01-01T11:59:05Z")) + &events;
    let finding = assert_cause(&yaml, "checkout", Cause::LivenessProbePort);
    assert!(
        finding
            .detail
            .contains("checks port 5051, but the container uses port 5050"),
        "{}",
        finding.detail
    );
}

#[test]
fn old_liveness_kill_is_healthy() {
    let text = "Liveness probe failed: Get \"http://10.0.0.1:8080/live\": context deadline exceeded";
    let events = event("Unhealthy", "11:20:00", text) + &event("Killing", "11:20:00", LIVENESS_KILL);
    let container = "{name: app, livenessProbe: {httpGet: {port: 8080, path: /live}}}";
    assert_healthy(&(checkout(container, &restarted("2026-01-01T11:20:05Z")) + &events));
}

#[test]
fn early_liveness_probe_is_timing() {
    let container = "{name: app, ports: [{containerPort: 8080}],
        livenessProbe: {httpGet: {port: 8080, path: /live}, periodSeconds: 5, failureThreshold: 3}}";
    let text =
        "Liveness probe failed: Get \"http://10.0.0.1:8080/live\": dial tcp 10.0.0.1:8080: connect: connection refused";
    let events = event("Unhealthy", "11:58:30", text) + &event("Killing", "11:58:30", LIVENESS_KILL);
    let yaml = checkout(container, &crashing("exitCode: 143")) + &events;
    let finding = assert_cause(&yaml, "checkout", Cause::LivenessProbeTiming);
    assert!(finding.detail.contains("after 15 s"), "{}", finding.detail);
}

#[test]
fn crash_before_liveness_kill_is_crash() {
    let container = "{name: app, livenessProbe: {httpGet: {port: 8080, path: /live}}}";
    let text =
        "Liveness probe failed: Get \"http://10.0.0.1:8080/live\": dial tcp 10.0.0.1:8080: connect: connection refused";
    let yaml = checkout(container, &crashing("exitCode: 1")) + &event("Unhealthy", "11:58:30", text);
    assert_cause(&yaml, "checkout", Cause::ApplicationCrash);
}

/// Checks the cause of a container that runs for half an hour and never became ready.
#[track_caller]
fn assert_not_ready(container: &str, message: &str, cause: Cause, detail: &str) {
    let yaml = checkout(container, &running("11:30:00", false)) + &event("Unhealthy", "11:59:00", message);
    let finding = assert_cause(&yaml, "checkout", cause);
    assert_eq!(finding.severity, Severity::Critical);
    assert!(finding.detail.contains(detail), "{}", finding.detail);
}

#[test]
fn undeclared_readiness_port_is_wrong() {
    let container = "{name: app, ports: [{containerPort: 8080}], readinessProbe: {tcpSocket: {port: 8090}}}";
    let text = "Readiness probe failed: dial tcp 10.0.0.1:8090: connect: connection refused";
    assert_not_ready(container, text, Cause::ReadinessProbePort, "uses port 8080");
}

#[test]
fn unknown_port_name_is_wrong_port() {
    let container = "{name: app, ports: [{containerPort: 8080}], readinessProbe: {httpGet: {port: http}}}";
    let text = "Readiness probe errored and resulted in unknown state: strconv.Atoi: parsing \"http\": invalid syntax";
    assert_not_ready(container, text, Cause::ReadinessProbePort, "\"http\"");
}

#[test]
fn http_probe_of_grpc_is_protocol() {
    let container = "{name: app, ports: [{containerPort: 5050}], readinessProbe: {httpGet: {port: 5050, path: /}}}";
    let text = "Readiness probe failed: Get \"http://10.0.0.1:5050/\": net/http: HTTP/1.x transport connection broken: \
                malformed HTTP response \"\\x00\\x00\\x06\\x04\"";
    assert_not_ready(container, text, Cause::ReadinessProbeProtocol, "uses HTTP");
}

#[test]
fn grpc_probe_of_http_is_protocol() {
    let container = "{name: app, ports: [{containerPort: 8080}], readinessProbe: {grpc: {port: 8080}},
        livenessProbe: {httpGet: {port: 8080, path: /live}}}";
    let text = "Readiness probe failed: timeout: failed to connect service \"10.0.0.1:8080\" within 1s: context deadline exceeded";
    assert_not_ready(container, text, Cause::ReadinessProbeProtocol, "uses gRPC");
}

#[test]
fn slow_readiness_answer_is_timing() {
    let container = "{name: app, ports: [{containerPort: 8080}], readinessProbe: {httpGet: {port: 8080}}}";
    let text = "Readiness probe failed: Get \"http://10.0.0.1:8080/\": context deadline exceeded (Client.Timeout exceeded \
                while awaiting headers)";
    assert_not_ready(container, text, Cause::ReadinessProbeTiming, "within 1 s");
}

#[test]
fn late_readiness_probe_is_timing() {
    let container = "{name: app, readinessProbe: {httpGet: {port: 8080}, initialDelaySeconds: 3600}}";
    let finding = assert_cause(
        &checkout(container, &running("11:57:00", false)),
        "checkout",
        Cause::ReadinessProbeTiming,
    );
    assert!(finding.detail.contains("3600 s"), "{}", finding.detail);
}

#[test]
fn missing_probe_command_is_named() {
    let container = "{name: app, readinessProbe: {exec: {command: [/bin/sh, -c, check]}}}";
    let text = "Readiness probe errored and resulted in unknown state: rpc error: code = Unknown desc = failed to exec in \
                container: failed to start exec \"52e8\": OCI runtime exec failed: exec failed: unable to start container \
                process: exec: \"/bin/sh\": stat /bin/sh: no such file or directory";
    assert_not_ready(container, text, Cause::ProbeFailed, "does not contain the command");
}

#[test]
fn missing_health_path_is_named() {
    let container = "{name: app, readinessProbe: {httpGet: {port: 8080, path: /healthz}}}";
    let text = "Readiness probe failed: HTTP probe failed with statuscode: 404";
    assert_not_ready(container, text, Cause::ProbeFailed, "probe of /healthz with status 404");
}

#[test]
fn failed_startup_probe_is_reported() {
    let container = "{name: app, startupProbe: {httpGet: {port: 8080, path: /live}}}";
    let text = "Startup probe failed: HTTP probe failed with statuscode: 503";
    let kill = event(
        "Killing",
        "11:58:40",
        "Container app failed startup probe, will be restarted",
    );
    let yaml = checkout(container, &crashing("exitCode: 0")) + &event("Unhealthy", "11:58:40", text) + &kill;
    assert_cause(&yaml, "checkout", Cause::StartupProbeFailed);
}

#[test]
fn past_probe_failures_are_healthy() {
    let container = "{name: app, readinessProbe: {httpGet: {port: 8080}}}";
    let text = "Readiness probe failed: HTTP probe failed with statuscode: 503";
    assert_healthy(&(checkout(container, &running("11:00:00", true)) + &event("Unhealthy", "11:59:00", text)));
}

#[test]
fn starting_container_is_healthy() {
    let container = "{name: app, ports: [{containerPort: 8080}], readinessProbe: {httpGet: {port: 8081}}}";
    let text =
        "Readiness probe failed: Get \"http://10.0.0.1:8081/\": dial tcp 10.0.0.1:8081: connect: connection refused";
    assert_healthy(&(checkout(container, &running("11:59:40", false)) + &event("Unhealthy", "11:59:50", text)));
}

#[test]
fn slow_start_beside_old_pods_is_healthy() {
    let container = "{name: app, readinessProbe: {httpGet: {port: 8080}}}";
    let text = "Readiness probe failed: HTTP probe failed with statuscode: 503";
    let yaml = checkout(container, &running("11:57:00", false)) + &event("Unhealthy", "11:59:50", text);
    assert_healthy(&yaml.replace("readyReplicas: 0", "readyReplicas: 1"));
}

#[test]
fn port_name_tells_protocol() {
    let container = "{name: app, ports: [{name: http-api, containerPort: 8080}], readinessProbe: {grpc: {port: 8080}}}";
    let text = "Readiness probe failed: timeout: failed to connect service \"10.0.0.1:8080\" within 1s: context deadline exceeded";
    assert_not_ready(container, text, Cause::ReadinessProbeProtocol, "uses gRPC");
    let container = container.replace("http-api", "grpc-api");
    assert_not_ready(&container, text, Cause::ReadinessProbeTiming, "within 1 s");
}

#[test]
fn starting_mesh_sidecar_is_no_wrong_port() {
    let container = "{name: app, ports: [{containerPort: 8080}],
        readinessProbe: {httpGet: {port: 15020, path: /app-health/app/readyz}}}";
    let text = "Readiness probe failed: Get \"http://10.0.0.1:15020/app-health/app/readyz\": dial tcp 10.0.0.1:15020: \
                connect: connection refused";
    assert_not_ready(container, text, Cause::ProbeFailed, "port 15020");
}

#[test]
fn short_readiness_failure_is_healthy() {
    let container = "{name: app, readinessProbe: {httpGet: {port: 8080}}}";
    let text = "Readiness probe failed: HTTP probe failed with statuscode: 503";
    let yaml = checkout(container, &running("08:00:00", false)) + &event("Unhealthy", "11:59:50", text);
    assert_healthy(&yaml.replace("11:30:00", "11:59:40"));
}

#[test]
fn running_job_need_not_be_ready() {
    let yaml = "
kind: Job
metadata: {name: import, namespace: shop}
spec: {template: {spec: {initContainers: [{name: download}], containers: [{name: import}]}}}
status: {active: 1, ready: 0}
---
kind: Pod
metadata:
  name: import-x1
  namespace: shop
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: import, uid: a, controller: true}]
spec: {nodeName: one, initContainers: [{name: download}], containers: [{name: import}]}
status:
  phase: Pending
  conditions: [{type: Ready, status: 'False', lastTransitionTime: '2026-01-01T10:00:00Z'}]
  initContainerStatuses: [{name: download, state: {running: {startedAt: '2026-01-01T10:00:00Z'}}}]
";
    assert_healthy(yaml);
}

#[test]
fn single_kill_shows_wrong_port() {
    let container = "{name: app, ports: [{containerPort: 8080}], livenessProbe: {tcpSocket: {port: 8081}}}";
    let text = "Liveness probe failed: dial tcp 10.0.0.1:8081: connect: connection refused";
    let events = event("Unhealthy", "11:59:00", text) + &event("Killing", "11:59:00", LIVENESS_KILL);
    let status = restarted("2026-01-01T11:59:05Z").replace("restartCount: 2", "restartCount: 1");
    assert_cause(
        &(checkout(container, &status) + &events),
        "checkout",
        Cause::LivenessProbePort,
    );
    assert_healthy(&(checkout(&container.replace("8081", "8080"), &status) + &events));
}

#[test]
fn http_liveness_probe_of_grpc_is_protocol() {
    let container = "{name: app, ports: [{containerPort: 5050}], livenessProbe: {httpGet: {port: 5050, path: /}}}";
    let text = "Liveness probe failed: Get \"http://10.0.0.1:5050/\": net/http: HTTP/1.x transport connection broken: \
                malformed HTTP response \"\\x00\\x00\\x06\\x04\"";
    let events = event("Unhealthy", "11:58:30", text) + &event("Killing", "11:58:30", LIVENESS_KILL);
    let yaml = checkout(container, &crashing("exitCode: 137")) + &events;
    let finding = assert_cause(&yaml, "checkout", Cause::LivenessProbeProtocol);
    assert_eq!(finding.severity, Severity::Critical);
}

#[test]
fn wrong_port_is_reported_after_three_failures() {
    let container = "{name: app, ports: [{containerPort: 8080}], readinessProbe: {tcpSocket: {port: 8090}}}";
    let text = "Readiness probe failed: dial tcp 10.0.0.1:8090: connect: connection refused";
    let yaml = checkout(container, &running("11:59:20", false)) + &event("Unhealthy", "11:59:50", text);
    let finding = assert_cause(&yaml, "checkout", Cause::ReadinessProbePort);
    assert_eq!(finding.severity, Severity::Medium);
}

#[test]
fn service_port_name_tells_protocol() {
    let container = "{name: app, ports: [{containerPort: 8080}], readinessProbe: {grpc: {port: 8080}}}";
    let text = "Readiness probe failed: timeout: failed to connect service \"10.0.0.1:8080\" within 1s: context deadline exceeded";
    let service = "
---
kind: Service
metadata: {name: checkout, namespace: shop}
spec: {selector: {app: checkout}, ports: [{name: http, port: 80, targetPort: 8080}]}
";
    let yaml = checkout(container, &running("11:30:00", false)) + &event("Unhealthy", "11:59:00", text) + service;
    assert_cause(&yaml, "checkout", Cause::ReadinessProbeProtocol);
}

#[test]
fn late_probe_failure_is_overload() {
    let container = "{name: app, ports: [{containerPort: 8080}], resources: {limits: {cpu: 200m}},
        readinessProbe: {httpGet: {port: 8080}}}";
    let text = "Readiness probe failed: Get \"http://10.0.0.1:8080/\": context deadline exceeded (Client.Timeout exceeded \
                while awaiting headers)";
    let event = event("Unhealthy", "11:59:00", text);
    let since = |time: &str| {
        event.replace(
            "\"lastTimestamp\"",
            &format!("\"firstTimestamp\":\"2026-01-01T{time}Z\",\"lastTimestamp\""),
        )
    };
    let pod = checkout(container, &running("11:00:00", false));
    let finding = assert_cause(&(pod.clone() + &since("11:30:00")), "checkout", Cause::CPUOverload);
    assert!(finding.detail.contains("may use 200m CPU"), "{}", finding.detail);
    assert_cause(&(pod + &since("11:00:10")), "checkout", Cause::ReadinessProbeTiming);
}

#[test]
fn closed_readiness_gate_is_reported() {
    let gate = |since: &str| {
        let message = "message: 'corresponding condition of pod readiness gate \"example.com/ready\" does not exist.'";
        checkout("{name: app}", &running("10:00:00", true)).replace(
            "{type: Ready, status: 'True', lastTransitionTime: '2026-01-01T11:30:00Z'}",
            &format!("{{type: Ready, status: 'False', reason: ReadinessGatesNotReady, {message}, lastTransitionTime: '2026-01-01T{since}Z'}}"),
        )
    };
    let finding = assert_cause(&gate("11:30:00"), "checkout", Cause::ProbeFailed);
    assert!(finding.detail.contains("gate example.com/ready"), "{}", finding.detail);
    assert_healthy(&gate("11:58:00"));
}

#[test]
fn message_replaces_missing_probe() {
    assert_not_ready(
        "{name: app}",
        "Readiness probe failed: Get \"https://10.0.0.1:8080/\": http: server gave HTTP response to HTTPS client",
        Cause::ReadinessProbeProtocol,
        "another protocol",
    );
    assert_not_ready(
        "{name: app}",
        "Readiness probe failed: Get \"http://10.0.0.1:8080/\": context deadline exceeded",
        Cause::ReadinessProbeTiming,
        "in time",
    );
}

const REFUSED: &str = "probe failed: dial tcp 10.0.0.1:8080: connect: connection refused";

#[test]
fn start_within_startup_budget_is_healthy() {
    let container = "{name: app, startupProbe: {httpGet: {port: 8080}, failureThreshold: 120}}";
    let yaml = |since: &str, error: &str| {
        let status = running(since, false).replace("name: app", "name: app, started: false");
        checkout(container, &status) + &event("Unhealthy", "11:59:50", &format!("Startup {error}"))
    };
    assert_healthy(&yaml("11:50:00", REFUSED));
    assert_healthy(&yaml(
        "11:50:00",
        "probe failed: HTTP probe failed with statuscode: 404",
    ));
    assert_cause(&yaml("11:30:00", REFUSED), "checkout", Cause::StartupProbeFailed);
}

#[test]
fn start_within_initial_delay_is_healthy() {
    let container = "{name: app, readinessProbe: {httpGet: {port: 8080}, initialDelaySeconds: 480}}";
    assert_healthy(&checkout(container, &running("11:53:00", false)));
    assert_cause(
        &checkout(container, &running("11:45:00", false)),
        "checkout",
        Cause::ProbeFailed,
    );
}

#[test]
fn combined_event_tells_scheme() {
    let container = "{name: app, readinessProbe: {httpGet: {port: 8080, scheme: HTTPS}}}";
    let text = "(combined from similar events): Readiness probe failed: server gave HTTP response to HTTPS client";
    let yaml = checkout(container, &running("11:30:00", false)) + &event("Unhealthy", "11:59:00", text);
    let finding = assert_cause(&yaml, "checkout", Cause::ReadinessProbeProtocol);
    assert!(finding.evidence[0].text.starts_with("Readiness probe failed"));
    assert_eq!(
        patch_of(&finding)["template"]["spec"]["containers"],
        json!([{"name": "app", "readinessProbe": {"httpGet": {"scheme": "HTTP"}}}])
    );
}

#[test]
fn liveness_loop_keeps_cause_without_kill_event() {
    let container = "{name: app, livenessProbe: {tcpSocket: {port: 8080}}, readinessProbe: {tcpSocket: {port: 80}}}";
    let failures =
        event("Unhealthy", "11:50:00", &format!("Liveness {REFUSED}")).replace("\"type\"", "\"count\":9,\"type\"");
    for status in phases("exitCode: 0") {
        let yaml = checkout(container, &status).replace("11:30:00", "11:59:20") + &failures;
        let finding = assert_cause(&yaml, "checkout", Cause::LivenessProbePort);
        assert_eq!(
            patch_of(&finding)["template"]["spec"]["containers"],
            json!([{"name": "app", "livenessProbe": {"tcpSocket": {"port": 80}}}])
        );
    }
}

#[test]
fn liveness_loop_without_replica_is_critical() {
    let container = "{name: app, ports: [{containerPort: 80}], livenessProbe: {tcpSocket: {port: 8080}}}";
    let events =
        event("Unhealthy", "11:59:00", &format!("Liveness {REFUSED}")) + &event("Killing", "11:59:00", LIVENESS_KILL);
    let yaml = checkout(container, &restarted("2026-01-01T11:59:05Z")).replace("readyReplicas: 1", "readyReplicas: 0");
    let finding = assert_cause(&(yaml + &events), "checkout", Cause::LivenessProbePort);
    assert_eq!(finding.severity, Severity::Critical);
}

#[test]
fn log_tells_address_that_probe_misses() {
    let container = "{name: app, ports: [{containerPort: 8080}], readinessProbe: {tcpSocket: {port: 8080}}}";
    let yaml = checkout(container, &running("11:30:00", false))
        + &event("Unhealthy", "11:59:00", &format!("Readiness {REFUSED}"));
    for (line, cause, text) in [
        ("listening on :9090", Cause::ReadinessProbePort, "uses port 9090"),
        (
            "listening on 127.0.0.1:8080",
            Cause::ProbeFailed,
            "listen on 0.0.0.0:8080",
        ),
        (
            "serving metrics on :9090",
            Cause::ProbeFailed,
            "does not listen on port 8080",
        ),
    ] {
        let finding = logs::findings(&yaml, &[line]).remove(0);
        assert_eq!(finding.cause, cause);
        assert_says(&finding, &[text]);
    }
}

#[test]
fn early_kill_gets_startup_probe() {
    let container = "{name: app, livenessProbe: {tcpSocket: {port: 8080}, periodSeconds: 5}}";
    let events = event("Unhealthy", "11:58:30", &format!("Liveness {REFUSED}"));
    let yaml = checkout(container, &crashing("exitCode: 143")) + &events;
    let finding = assert_cause(&yaml, "checkout", Cause::LivenessProbeTiming);
    assert_eq!(
        patch_of(&finding)["template"]["spec"]["containers"][0]["startupProbe"],
        json!({"tcpSocket": {"port": 8080}, "periodSeconds": 10, "failureThreshold": 30})
    );
}

#[test]
fn log_tells_whether_bad_request_lacks_tls() {
    let container = "{name: app, readinessProbe: {httpGet: {port: 9000, path: /ready}}}";
    let text = "Readiness probe failed: HTTP probe failed with statuscode: 400";
    let yaml = checkout(container, &running("11:30:00", false)) + &event("Unhealthy", "11:59:00", text);
    let with_tls = logs::findings(&yaml, &["[info] client sent plain HTTP request to HTTPS port"]);
    assert_eq!(with_tls[0].cause, Cause::ReadinessProbeProtocol);
    assert_says(&with_tls[0], &["to HTTPS"]);
    assert_says(&assert_cause(&yaml, "checkout", Cause::ProbeFailed), &["Host header"]);
}

#[test]
fn cri_o_lacks_probe_command() {
    let container = "{name: app, readinessProbe: {exec: {command: [curl, localhost]}}}";
    let text = "Readiness probe errored: command error: executable file `curl` not found in $PATH: No such file";
    assert_not_ready(container, text, Cause::ProbeFailed, "does not contain the command");
}

/// Builds a pod that its liveness probe stops again and again, after timeouts.
fn timing_out() -> String {
    let container = "{name: app, livenessProbe: {timeoutSeconds: 1, httpGet: {port: 8080, path: /live}}}";
    let text = "Liveness probe failed: Get \"http://10.0.0.1:8080/live\": context deadline exceeded";
    let events = event("Unhealthy", "11:58:30", text) + &event("Killing", "11:58:30", LIVENESS_KILL);
    checkout(container, &crashing("exitCode: 137")) + &events
}

#[test]
fn probe_of_overloaded_container_is_symptom() {
    assert_cause(&timing_out(), "checkout", Cause::LivenessProbeTiming);

    let old = timing_out().replace("creationTimestamp: '2026-01-01", "creationTimestamp: '2025-12-20");
    assert_eq!(assert_cause(&old, "checkout", Cause::CPUOverload).remedies, []);

    let autoscaler = "---\n{kind: HorizontalPodAutoscaler, metadata: {name: checkout, namespace: shop}, spec: \
                      {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: checkout}}}";
    let scaled = timing_out().replace("spec: {replicas: 1", "spec: {replicas: 2") + autoscaler;
    assert_says(
        &assert_cause(&scaled, "checkout", Cause::CPUOverload),
        &["maximum of 2"],
    );

    let finding = logs::findings(&timing_out(), &["WARN the worker pool is exhausted"]).remove(0);
    assert_eq!(finding.title(), "health check times out");
    assert_says(&finding, &["the limit that the log names"]);
}

#[test]
fn timeout_after_lower_limit_blames_limit() {
    let set = |number: u8, created: &str, container: &str| {
        format!(
            "---\n{{kind: ReplicaSet, spec: {{selector: {{}}, template: {{spec: {{containers: [{container}]}}}}}}, \
             metadata: {{name: checkout-{}, namespace: shop, creationTimestamp: '2026-01-01T{created}:00Z', \
             annotations: {{deployment.kubernetes.io/revision: '{number}'}}, \
             ownerReferences: [{{apiVersion: apps/v1, kind: Deployment, name: checkout, uid: a, controller: true}}]}}}}\n",
            if number == 1 { "59c8" } else { "7d4b" }
        )
    };
    let container = |cpu: &str, timeout: u8| {
        format!(
            "{{name: app, resources: {{limits: {{cpu: {cpu}}}}}, livenessProbe: {{timeoutSeconds: {timeout}, httpGet: {{port: 8080, path: /live}}}}}}"
        )
    };
    let stopped = timing_out().replace(
        "{name: app, liveness",
        "{name: app, resources: {limits: {cpu: 50m}}, liveness",
    );
    let after = |earlier: String| stopped.clone() + &set(1, "08:00", &earlier) + &set(2, "11:00", &container("50m", 1));
    assert_cause(&after(container("500m", 1)), "checkout", Cause::CPUOverload);
    assert_cause(&after(container("500m", 5)), "checkout", Cause::LivenessProbeTiming);
}

#[test]
fn replica_between_two_kills_clears_no_node() {
    let with = |status: &str| {
        let other = checkout("{name: app}", status)
            .replace("x2x7p", "b4k2m")
            .replace("nodeName: one", "nodeName: two");
        let (_, pod) = other.split_once("---").unwrap();
        let yaml = timing_out()
            .replace("readyReplicas: 0", "readyReplicas: 1")
            .replace("spec: {replicas: 1", "spec: {replicas: 2");
        crate::findings(&format!("{yaml}---{pod}"))[0]
            .detail
            .contains("runs on one")
    };
    assert!(with(&running("11:00:00", true)));
    assert!(!with(&restarted("2026-01-01T11:59:05Z")));
}
