use crate::{
    assert_cause, assert_healthy, assert_says,
    fixtures::{checkout, crashing, event, running},
    patch_of,
};
use opsdeck_diagnosis::{Cause, Severity};
use serde_json::json;

/// A container that runs again after it ended at the given time.
fn restarted(is_ready: bool, count: i32, end: &str) -> String {
    format!(
        "{{name: app, ready: {is_ready}, restartCount: {count}, state: {{running: {{startedAt: '2026-01-01T11:59:30Z'}}}},
          lastState: {{terminated: {{{end}}}}}}}"
    )
}

#[test]
fn crash_loop_is_critical() {
    let finding = assert_cause(
        &checkout("{name: app}", &crashing("exitCode: 1")),
        "checkout",
        Cause::ApplicationCrash,
    );
    assert_eq!(finding.severity, Severity::Critical);
    assert_eq!(
        finding.detail,
        "The container app terminates with exit code 1. It has restarted 12 times. No pod is ready."
    );
    let command = finding.fix.unwrap().command.unwrap().to_string();
    assert_eq!(command, "kubectl -n shop logs checkout-7d4b-x2x7p -c app --previous");
}

#[test]
fn old_restarts_are_healthy() {
    let end = "exitCode: 1, reason: Error, finishedAt: '2025-12-30T08:00:00Z'";
    assert_healthy(&checkout("{name: app}", &restarted(true, 37, end)));
}

#[test]
fn single_crash_without_replica_is_critical() {
    let end = "exitCode: 1, reason: Error, finishedAt: '2026-01-01T11:59:20Z'";
    let ended = format!("{{name: app, ready: false, restartCount: 0, state: {{terminated: {{{end}}}}}}}");
    for status in [restarted(false, 1, end), ended] {
        let finding = assert_cause(&checkout("{name: app}", &status), "checkout", Cause::ApplicationCrash);
        assert_eq!(finding.severity, Severity::Critical);
    }
}

#[test]
fn restarted_node_is_healthy() {
    let end = "exitCode: 255, reason: Unknown, finishedAt: '2026-01-01T11:59:20Z'";
    assert_healthy(&checkout("{name: app}", &restarted(false, 1, end)));
}

#[test]
fn exceeded_memory_limit_is_named() {
    let container = "{name: app, resources: {limits: {memory: 128Mi}}}";
    let status = crashing("exitCode: 137, reason: OOMKilled");
    let finding = assert_cause(&checkout(container, &status), "checkout", Cause::OutOfMemory);
    assert!(finding.detail.contains("limit of 128Mi"), "{}", finding.detail);
    let command = finding.fix.unwrap().command.unwrap().to_string();
    assert_eq!(
        command,
        "kubectl set resources -n shop deployment/checkout -c app --limits=memory=256Mi"
    );
}

/// Builds a pod that runs out of memory, with the limits of its template, its spec and its status.
fn resized(template: &str, wanted: &str, applied: &str) -> String {
    let limited = |limit: &str| format!("name: app, resources: {{limits: {{memory: {limit}}}}}");
    let status = crashing("exitCode: 137, reason: OOMKilled").replacen("name: app", &limited(applied), 1);
    checkout(&format!("{{{}}}", limited(template)), &status).replace(
        &format!("one, containers: [{{{}", limited(template)),
        &format!("one, containers: [{{{}", limited(wanted)),
    )
}

#[test]
fn raise_never_lowers_the_template() {
    let finding = assert_cause(&resized("3Gi", "700Mi", "700Mi"), "checkout", Cause::OutOfMemory);
    assert_says(&finding, &["limit of 700Mi, but its template has 3Gi"]);
    assert_eq!(finding.remedies, []);

    let finding = assert_cause(&resized("512Mi", "1Gi", "1Gi"), "checkout", Cause::OutOfMemory);
    assert_says(&finding, &["from 1Gi to 2Gi"]);
    let finding = assert_cause(&resized("1024Mi", "1Gi", "1Gi"), "checkout", Cause::OutOfMemory);
    assert_says(&finding, &["from 1Gi to 2Gi"]);
}

#[test]
fn pending_resize_keeps_the_old_limit() {
    let pending = "  conditions:\n  - {type: PodResizePending, status: 'True', message: Node is too small}";
    let yaml = resized("300Mi", "4Gi", "300Mi").replace("  conditions:", pending);
    let finding = assert_cause(&yaml, "checkout", Cause::OutOfMemory);
    assert_says(&finding, &["its limit of 300Mi", "to 4Gi is not applied"]);
    assert!(finding.evidence.iter().any(|it| it.text.contains("Node is too small")));
    assert_eq!(finding.remedies, []);
}

#[test]
fn old_memory_kill_is_healthy() {
    let end = "exitCode: 137, reason: OOMKilled, finishedAt: '2025-12-31T23:00:00Z'";
    assert_healthy(&checkout("{name: app}", &restarted(true, 1, end)));
}

const SAME_PORT: &str = "{name: app, ports: [{containerPort: 8080}]}, {name: proxy, ports: [{containerPort: 8080}]}";

#[test]
fn port_of_sidecar_is_conflict() {
    let statuses = crashing("exitCode: 1") + ", {name: proxy, ready: true, state: {running: {}}}";
    let finding = assert_cause(&checkout(SAME_PORT, &statuses), "checkout", Cause::PortConflict);
    assert!(
        finding.detail.contains("proxy also uses port 8080"),
        "{}",
        finding.detail
    );
}

#[test]
fn shared_port_without_crash_is_healthy() {
    let statuses = running("11:00:00", true) + ", {name: proxy, ready: true, state: {running: {}}}";
    assert_healthy(&checkout(SAME_PORT, &statuses));
}

#[test]
fn unknown_shell_command_is_named() {
    assert_cause(
        &checkout("{name: app}", &crashing("exitCode: 127")),
        "checkout",
        Cause::CommandNotFound,
    );
}

/// A pod that runs its init container.
fn initializing(init_status: &str) -> String {
    let waiting = "{name: app, ready: false, state: {waiting: {reason: PodInitializing}}}";
    let status = format!("phase: Pending\n  initContainerStatuses: [{{name: migrate, ready: false, {init_status}}}]");
    let spec = "nodeName: one, initContainers: [{name: migrate}]";
    checkout("{name: app}", waiting)
        .replace("phase: Running", &status)
        .replace("nodeName: one", spec)
}

#[test]
fn failing_init_container_is_reported() {
    let status =
        "restartCount: 4, state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {exitCode: 1}}";
    assert_cause(&initializing(status), "checkout", Cause::InitContainerFailed);
}

#[test]
fn endless_init_container_is_reported() {
    let status = "restartCount: 0, state: {running: {startedAt: '2026-01-01T11:20:00Z'}}";
    let finding = assert_cause(&initializing(status), "checkout", Cause::InitContainerFailed);
    assert_eq!(finding.severity, Severity::Critical);
}

#[test]
fn running_init_container_is_healthy() {
    for started in ["11:59:20", "11:56:00"] {
        let status = format!("restartCount: 0, state: {{running: {{startedAt: '2026-01-01T{started}Z'}}}}");
        assert_healthy(&initializing(&status).replace("11:30:00", started));
    }
}

#[test]
fn failed_start_hook_is_evidence() {
    let hook = event("FailedPostStartHook", "11:59:00", "PostStartHook failed");
    let yaml = checkout("{name: app}", &crashing("exitCode: 137")) + &hook;
    let finding = assert_cause(&yaml, "checkout", Cause::ApplicationCrash);
    assert!(
        finding
            .evidence
            .iter()
            .any(|evidence| evidence.text == "PostStartHook failed")
    );
}

#[test]
fn pods_of_replication_controller_are_its_workload() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 1"));
    let (_, pod) = yaml.split_once("---").unwrap();
    let pod = pod.replace(
        "apiVersion: apps/v1, kind: ReplicaSet, name: checkout-7d4b",
        "kind: ReplicationController, name: checkout-2",
    );
    let controller = |owner: &str| {
        format!(
            "
---
kind: ReplicationController
metadata: {{name: checkout-2, namespace: shop, {owner}}}
spec: {{replicas: 1, template: {{spec: {{containers: [{{name: app}}]}}}}}}
status: {{replicas: 1, readyReplicas: 0}}
"
        )
    };
    assert_cause(&(pod.clone() + &controller("")), "checkout-2", Cause::ApplicationCrash);
    // OpenShift
    let owner = "ownerReferences: [{kind: DeploymentConfig, name: checkout, uid: a, controller: true}]";
    assert_cause(&(pod + &controller(owner)), "checkout", Cause::ApplicationCrash);
}

#[test]
fn labels_replace_missing_owner() {
    let without_owners = |yaml: &str| {
        let lines = yaml.lines().filter(|line| !line.contains("ownerReferences"));
        lines.collect::<Vec<_>>().join("\n")
    };
    let yaml = checkout("{name: app}", &crashing("exitCode: 1"));
    assert_cause(&without_owners(&yaml), "checkout", Cause::ApplicationCrash);
    for (kind, labels) in [
        (
            "StatefulSet",
            "controller-revision-hash: a, statefulset.kubernetes.io/pod-name: checkout-0",
        ),
        ("DaemonSet", "controller-revision-hash: a"),
        ("Job", "job-name: checkout"),
    ] {
        let (_, pod) = yaml.split_once("---").unwrap();
        let pod = pod
            .replace("checkout-7d4b-x2x7p", "checkout-0")
            .replace("app: checkout, pod-template-hash: 7d4b", labels);
        let finding = assert_cause(&without_owners(&pod), "checkout", Cause::ApplicationCrash);
        assert_eq!(finding.resource.kind, kind);
    }
}

/// Returns the status of a container in each phase of a loop of runs that last 40 seconds.
pub(crate) fn phases(end: &str) -> [String; 4] {
    let ended =
        format!("{{terminated: {{startedAt: '2026-01-01T11:58:40Z', finishedAt: '2026-01-01T11:59:20Z', {end}}}}}");
    let running = "{running: {startedAt: '2026-01-01T11:59:30Z'}}";
    let states = [
        (false, ended.as_str()),
        (false, "{waiting: {reason: CrashLoopBackOff}}"),
        (false, running),
        (true, running),
    ];
    states.map(|(ready, state)| {
        format!("{{name: app, ready: {ready}, restartCount: 3, state: {state}, lastState: {ended}}}")
    })
}

#[test]
fn loop_keeps_cause_in_each_phase() {
    for (end, cause) in [
        ("exitCode: 1", Cause::ApplicationCrash),
        ("exitCode: 0, reason: Completed", Cause::ApplicationCrash),
        ("exitCode: 137, reason: OOMKilled", Cause::OutOfMemory),
        (
            "exitCode: 1, message: 'pq: password authentication failed'",
            Cause::DatabaseAuthenticationFailed,
        ),
    ] {
        for status in phases(end) {
            assert_cause(&checkout("{name: app}", &status), "checkout", cause);
        }
    }
}

#[test]
fn longer_run_ends_the_loop() {
    let [.., ready] = phases("exitCode: 1");
    let recovered = ready.replace("11:58:40", "11:55:00").replace("11:59:20", "11:55:10");
    assert_healthy(&checkout("{name: app}", &recovered.replace("11:59:30", "11:56:00")));
}

#[test]
fn exit_without_error_is_explained() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 0, reason: Completed"));
    let finding = assert_cause(&yaml, "checkout", Cause::ApplicationCrash);
    assert_eq!(finding.title(), "container ends although it must keep running");
    assert_says(&finding, &["restartPolicy Always", "foreground"]);
}

#[test]
fn tiny_memory_limit_gets_usable_proposal() {
    for (limit, proposal) in [("5Mi", "from 5Mi to 128Mi"), ("1.5Gi", "from 1.5Gi to 3Gi")] {
        let container = format!("{{name: app, resources: {{limits: {{memory: {limit}}}}}}}");
        let yaml = checkout(&container, &crashing("exitCode: 137, reason: OOMKilled"));
        assert_says(&assert_cause(&yaml, "checkout", Cause::OutOfMemory), &[proposal]);
    }
}

#[test]
fn memory_limit_of_pod_is_named() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 137, reason: OOMKilled"));
    let yaml = yaml.replace("nodeName: one", "nodeName: one, resources: {limits: {memory: 128Mi}}");
    let finding = assert_cause(&yaml, "checkout", Cause::OutOfMemory);
    assert_says(&finding, &["limit of its pod is 128Mi"]);
    assert_eq!(
        patch_of(&finding)["template"]["spec"],
        json!({"resources": {"limits": {"memory": "256Mi"}}})
    );
}

#[test]
fn slow_loop_is_reported_between_restarts() {
    let yaml = |restarts: i32, started: &str| {
        let status = format!(
            "{{name: app, ready: true, restartCount: {restarts}, state: {{running: {{startedAt: '2026-01-01T11:30:00Z'}}}},
              lastState: {{terminated: {{exitCode: 137, reason: OOMKilled, startedAt: '2026-01-01T{started}Z',
                                         finishedAt: '2026-01-01T11:30:00Z'}}}}}}"
        );
        checkout("{name: app}", &status).replace("creationTimestamp: '2026-01-01", "creationTimestamp: '2025-12-31")
    };
    assert_cause(&yaml(40, "10:55:00"), "checkout", Cause::OutOfMemory);
    // The present run has lasted much longer than the last one.
    assert_healthy(&yaml(40, "11:25:00"));
    assert_healthy(&yaml(2, "10:55:00"));
    assert_healthy(&yaml(40, "10:55:00").replace("2025-12-31", "2025-06-01"));
}

/// Builds a ready pod from 08:00, whose last run has lasted from 11:00 to 11:45.
fn after_long_run(restarts: i32, end: &str) -> String {
    let end = format!("{end}, startedAt: '2026-01-01T11:00:00Z', finishedAt: '2026-01-01T11:45:00Z'");
    let status = restarted(true, restarts, &end).replace("11:59:30", "11:45:01");
    checkout("{name: app}", &status).replace("creationTimestamp: '2026-01-01T11", "creationTimestamp: '2026-01-01T08")
}

#[test]
fn repeated_memory_kills_tell_their_history() {
    let kills = |count| after_long_run(count, "exitCode: 137, reason: OOMKilled");
    let finding = assert_cause(&kills(4), "checkout", Cause::OutOfMemory);
    assert_says(
        &finding,
        &["4 restarts since the creation of the pod at 2026-01-01 08:00"],
    );
    assert_healthy(&kills(2));
}

#[test]
fn worker_with_time_limit_is_healthy() {
    let just_ended = |end| after_long_run(95, end).replace("11:45:", "11:55:");
    assert_healthy(&just_ended("exitCode: 0"));
    assert_cause(&just_ended("exitCode: 1"), "checkout", Cause::ApplicationCrash);
}

#[test]
fn restarts_of_whole_pod_are_reported() {
    let status = restarted(true, 40, "exitCode: 137, reason: RestartingAllContainers");
    let finding = assert_cause(&checkout("{name: app}", &status), "checkout", Cause::ApplicationCrash);
    assert_says(&finding, &["RestartAllContainers"]);
    assert_eq!(finding.remedies, []);
}
