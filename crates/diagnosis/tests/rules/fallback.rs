//! Tests of the findings about workloads whose problem no rule knows, and of the time they get.

use crate::{
    NOW, assert_cause, assert_healthy, assert_says, cluster, diagnose, findings,
    fixtures::{checkout, event, running, waiting},
    undated,
};
use opsdeck_diagnosis::{Cause, Finding, Severity};

const SANDBOX_TIMEOUT: &str =
    "Failed to create pod sandbox: rpc error: code = DeadlineExceeded desc = context deadline exceeded";

/// The Deployment shop/checkout, whose pod waits for its container since a time of day.
fn creating(since: &str) -> String {
    checkout("{name: app}", &waiting("ContainerCreating", "")).replace("11:30:00", since)
}

fn normal_event(reason: &str, time: &str, message: &str) -> String {
    event(reason, time, message).replace("Warning", "Normal")
}

#[test]
fn unknown_warning_is_quoted() {
    let warning = event(
        "FailedCreatePodSandBox",
        "11:59:30",
        &format!("(combined from similar events): {SANDBOX_TIMEOUT}"),
    );
    let finding = assert_cause(&(creating("11:57:00") + &warning), "checkout", Cause::UnknownCause);
    assert_eq!(finding.severity, Severity::Critical);
    assert_eq!(finding.evidence[0].text, SANDBOX_TIMEOUT);
    assert_says(&finding, &["node one", "describe -n shop pod/checkout-7d4b-x2x7p"]);
    assert!(finding.fix.unwrap().is_read_only());
    assert_healthy(&(creating("11:59:00") + &warning));
}

#[test]
fn pod_without_errors_gets_five_minutes() {
    assert_cause(&creating("11:54:00"), "checkout", Cause::UnknownCause);
    let diagnosis = diagnose(&cluster(&creating("11:56:00")), NOW.parse().unwrap());
    assert!(diagnosis.findings.is_empty() && diagnosis.unsettled.is_empty());
    assert_eq!((diagnosis.starting.len(), diagnosis.healthy_workloads), (1, 0));
}

#[test]
fn image_pull_has_upper_limit() {
    let pulling = |since| creating(since) + &normal_event("Pulling", since, "Pulling image \"checkout:4\"");
    assert_healthy(&pulling("11:48:00"));
    let finding = assert_cause(&pulling("11:40:00"), "checkout", Cause::UnknownCause);
    assert_eq!(finding.evidence[0].text, "Pulling image \"checkout:4\"");
}

#[test]
fn slow_starter_is_healthy_within_budget() {
    let container = "{name: app, startupProbe: {httpGet: {port: 8080}, periodSeconds: 10, failureThreshold: 120}}";
    let failure =
        "Startup probe failed: Get \"http://10.0.0.1:8080/\": dial tcp 10.0.0.1:8080: connect: connection refused";
    let yaml = |started| {
        let status = running(started, false).replace("ready: false", "ready: false, started: false");
        checkout(container, &status) + &event("Unhealthy", "11:59:55", failure)
    };
    assert_healthy(&yaml("11:45:00"));
    assert!(undated(&yaml("11:45:00")).findings.is_empty());
    assert_cause(&yaml("11:30:00"), "checkout", Cause::StartupProbeFailed);
}

#[test]
fn repaired_rollout_is_healthy_while_starting() {
    let stuck = |yaml: String| {
        let condition = "{type: Progressing, status: 'False', reason: ProgressDeadlineExceeded}";
        yaml.replace("readyReplicas: 0", &format!("conditions: [{condition}]"))
    };
    assert_healthy(&stuck(checkout("{name: app}", &running("11:59:40", false))));
    assert_healthy(&stuck(creating("11:59:40")));
    let warning = event("FailedCreatePodSandBox", "11:59:30", SANDBOX_TIMEOUT);
    let finding = assert_cause(
        &(stuck(creating("11:30:00")) + &warning),
        "checkout",
        Cause::RolloutStuck,
    );
    assert_eq!(finding.evidence[0].text, SANDBOX_TIMEOUT);
}

#[test]
fn recreated_pods_get_no_more_time() {
    let creations = |count: u32| {
        format!(
            "
---
kind: Event
metadata: {{name: created, namespace: shop}}
involvedObject: {{kind: Deployment, namespace: shop, name: checkout}}
reason: SuccessfulCreate
count: {count}
firstTimestamp: '2026-01-01T11:30:00Z'
lastTimestamp: '2026-01-01T11:59:50Z'
"
        )
    };
    let finding = assert_cause(
        &(creating("11:59:50") + &creations(40)),
        "checkout",
        Cause::UnknownCause,
    );
    assert_says(&finding, &["replaced again and again"]);
    assert_healthy(&(creating("11:59:50") + &creations(2)));
}

#[test]
fn hidden_finding_does_not_silence_workload() {
    let container = "{name: app, env: [{name: CART_URL, value: 'http://cart:7070'}]}";
    let service = "\n---\nkind: Service\nmetadata: {name: search, namespace: shop}\n";
    let yaml = checkout(container, &waiting("ContainerCreating", "")) + service;
    let finding = assert_cause(&yaml, "checkout", Cause::UnknownCause);
    assert!(finding.is_relevant());
    assert_eq!(finding.evidence.last().unwrap().source, "possible cause");
}

#[test]
fn wrong_setting_takes_severity_of_outage() {
    let container = "{name: app, env: [{name: CART_URL, value: 'http://cart:7070'}]}";
    let service = "\n---\nkind: Service\nmetadata: {name: cart, namespace: shop}\nspec: {ports: [{port: 80}]}\n";
    let yaml = checkout(container, &waiting("ContainerCreating", "")) + service;
    let summary = |finding: &Finding| (finding.cause, finding.severity);
    let found: Vec<_> = findings(&yaml).iter().map(summary).collect();
    assert_eq!(found, [(Cause::ServiceAddressWrong, Severity::Critical)]);
}

#[test]
fn known_cause_replaces_unknown_cause() {
    let yaml = checkout("{name: app}", &waiting("ErrImagePull", "checkout:4: not found"));
    let causes: Vec<_> = findings(&yaml).iter().map(|finding| finding.cause).collect();
    assert_eq!(causes, [Cause::ImageNotFound]);
}

#[test]
fn annotation_also_excludes_unknown_cause() {
    let annotate = |yaml: String, value: &str| {
        let annotation = format!("name: checkout, annotations: {{opsdeck.io/ignore: '{value}'}},");
        yaml.replacen("name: checkout,", &annotation, 1)
    };
    assert_healthy(&annotate(creating("11:30:00"), "true"));
    assert_healthy(&annotate(creating("11:30:00"), "UnknownCause"));
    let image = checkout("{name: app}", &waiting("ErrImagePull", "checkout:4: not found"));
    assert_healthy(&annotate(image, "ImageNotFound"));
}

#[test]
fn deleted_workload_is_healthy() {
    let deleted = "deletionTimestamp: '2026-01-01T11:59:00Z'";
    let image = checkout("{name: app}", &waiting("ErrImagePull", "checkout:4: not found"));
    for yaml in [image, creating("11:30:00")] {
        assert_healthy(&yaml.replacen("name: checkout,", &format!("name: checkout, {deleted},"), 1));
        assert_healthy(&format!(
            "{yaml}---\nkind: Namespace\nmetadata: {{name: shop, {deleted}}}"
        ));
    }
}

/// The StatefulSet shop/db without pods, created at a time of day.
fn stateful_set(created: &str) -> String {
    format!(
        "
kind: StatefulSet
metadata: {{name: db, namespace: shop, creationTimestamp: '2026-01-01T{created}Z'}}
spec: {{replicas: 1, selector: {{}}, template: {{spec: {{containers: [{{name: db}}]}}}}}}
status: {{replicas: 0}}
"
    )
}

#[test]
fn workload_without_pods_is_reported() {
    assert_cause(&stateful_set("11:00:00"), "db", Cause::UnknownCause);
    assert_healthy(&stateful_set("11:59:00"));
    let stop = normal_event("Killing", "11:59:58", "Stopping container db").replace("checkout-7d4b-x2x7p", "db-0");
    assert_healthy(&(stateful_set("11:00:00") + &stop));
}

#[test]
fn rejected_pod_is_reported_at_once() {
    let pod = |created: &str, status: &str| {
        format!(
            "
---
kind: Pod
metadata:
  name: db-{}
  namespace: shop
  creationTimestamp: '2026-01-01T11:59:{created}Z'
  ownerReferences: [{{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: a, controller: true}}]
spec: {{nodeName: one, containers: [{{name: db}}]}}
status: {{{status}}}
",
            &created[..1]
        )
    };
    let rejected = pod(
        "00",
        "phase: Failed, reason: SysctlForbidden, message: 'Pod was rejected: forbidden sysctl: \"kernel.msgmax\"'",
    );
    let all = stateful_set("11:58:00") + &rejected;
    for yaml in [all.clone(), all.clone() + &pod("10", "phase: Pending"), rejected] {
        let finding = assert_cause(&yaml, "db", Cause::PodRejected);
        assert!(finding.evidence[0].text.contains("kernel.msgmax"));
    }
    let accepted = format!(
        "phase: Pending, containerStatuses: [{}]",
        waiting("ContainerCreating", "")
    );
    assert_healthy(&(all + &pod("10", &accepted)));
}

const ROLLOUT: &str = "
kind: ReplicaSet
metadata:
  name: web-7d4b
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  ownerReferences: [{apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web, uid: a, controller: true}]
spec: {replicas: 2}
status: {replicas: 0}
";

#[test]
fn custom_owner_without_pods_is_reported() {
    let finding = assert_cause(ROLLOUT, "web", Cause::UnknownCause);
    assert_eq!(finding.resource.group, "argoproj.io");
    let refusal = "{type: ReplicaFailure, status: 'True', message: 'pods \"web-7d4b-x\" is forbidden: exceeded quota: \
                   team, requested: pods=1, used: pods=9, limited: pods=9'}";
    let refused = ROLLOUT.replace("{replicas: 0}", &format!("{{replicas: 0, conditions: [{refusal}]}}"));
    assert_eq!(
        assert_cause(&refused, "shop", Cause::PodQuotaExceeded).affected[0].kind,
        "Rollout"
    );
    assert_healthy(&ROLLOUT.replace("{replicas: 0}", "{replicas: 2, readyReplicas: 2}"));
}

#[test]
fn annotation_excludes_custom_owner() {
    let owner = "---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: web, namespace: shop, annotations: {opsdeck.io/ignore: 'true'}}";
    assert_healthy(&[ROLLOUT, owner].concat());
}

#[test]
fn job_that_never_starts_is_reported() {
    let job = |created: &str, spec: &str, status: &str| {
        format!(
            "
kind: Job
metadata: {{name: import, namespace: shop, creationTimestamp: '2026-01-01T{created}Z'}}
spec: {{template: {{}}, {spec}}}
status: {{{status}}}
"
        )
    };
    assert_cause(&job("11:00:00", "", ""), "import", Cause::UnknownCause);
    assert_healthy(&job("11:59:00", "", ""));
    assert_healthy(&job("11:00:00", "suspend: true", ""));
    assert_healthy(&job("11:00:00", "managedBy: kueue.x-k8s.io/multikueue", ""));
    assert_healthy(&job("11:00:00", "", "active: 1"));
}

const UNSCHEDULABLE: &str = "
kind: Pod
metadata: {name: index, namespace: shop, creationTimestamp: '2026-01-01T11:59:50Z'}
status:
  phase: Pending
  conditions:
  - type: PodScheduled
    status: 'False'
    reason: Unschedulable
    message: '0/1 nodes are available: 1 Insufficient cpu.'
    lastTransitionTime: '2026-01-01T11:59:50Z'
";

#[test]
fn undated_recording_hides_no_problem() {
    for (yaml, cause) in [
        (UNSCHEDULABLE.to_owned(), Cause::InsufficientCPU),
        (creating("11:59:50"), Cause::UnknownCause),
    ] {
        let finding = undated(&yaml).findings.remove(0);
        assert_eq!((finding.cause, finding.severity), (cause, Severity::Medium));
        assert_says(&finding, &["does not tell how long"]);
        assert_healthy(&yaml);
    }
}

#[test]
fn later_event_dates_recording() {
    let later = normal_event("Scheduled", "12:00:00", "Successfully assigned");
    for yaml in [UNSCHEDULABLE.to_owned(), creating("11:59:50")] {
        assert!(undated(&(yaml + &later)).findings.is_empty());
    }
}

#[test]
fn stateful_set_may_await_min_ready() {
    let yaml = |ready_since: &str| {
        format!(
            "
kind: StatefulSet
metadata: {{name: queue, namespace: shop}}
spec: {{replicas: 2, minReadySeconds: 900, template: {{}}}}
status: {{replicas: 1, readyReplicas: 1}}
---
kind: Pod
metadata:
  name: queue-0
  namespace: shop
  ownerReferences: [{{apiVersion: apps/v1, kind: StatefulSet, name: queue, uid: a, controller: true}}]
status: {{phase: Running, conditions: [{{type: Ready, status: 'True', lastTransitionTime: '2026-01-01T{ready_since}Z'}}]}}
"
        )
    };
    assert_healthy(&yaml("11:48:00"));
    assert!(undated(&yaml("11:48:00")).findings.is_empty());
    assert_cause(&yaml("11:39:00"), "queue", Cause::UnknownCause);
}

/// A healthy Deployment whose controller has not read its last change. `metadata` has more fields.
fn unobserved(metadata: &str) -> String {
    checkout("{name: app}", &running("11:00:00", true))
        .replacen(
            "namespace: shop}",
            &format!("namespace: shop, generation: 3, {metadata}}}"),
            1,
        )
        .replace("readyReplicas: 1", "readyReplicas: 1, observedGeneration: 2")
}

#[test]
fn unobserved_change_has_upper_limit() {
    let written = |time: &str| {
        unobserved(&format!(
            "managedFields: [{{manager: helm, time: '2026-01-01T{time}Z', fieldsV1: {{'f:spec': {{}}}}}}]"
        ))
    };
    let finding = assert_cause(&written("11:50:00"), "checkout", Cause::ChangeNotObserved);
    assert_eq!(finding.evidence[0].text, "generation 3, observedGeneration 2");
    assert_healthy(&written("11:50:00").replace("observedGeneration: 2", "observedGeneration: 3"));
    assert_healthy(&written("11:59:00"));
    // The pod is newer than this write, so the unobserved change is another one.
    assert_healthy(&written("10:59:00"));
}

#[test]
fn undated_unobserved_change_needs_recording() {
    assert_healthy(&unobserved("labels: {}"));
    assert_eq!(
        undated(&unobserved("labels: {}")).findings[0].cause,
        Cause::ChangeNotObserved
    );
}

#[test]
fn closed_readiness_gate_is_quoted() {
    let yaml = |since: &str| {
        checkout("{name: app}", &running("11:00:00", true))
            .replace("readyReplicas: 1", "readyReplicas: 0")
            .replace(
                "nodeName: one",
                "nodeName: one, readinessGates: [{conditionType: example.com/lb}]",
            )
            .replace(
                "{type: Ready, status: 'True'",
                "{type: example.com/lb, status: 'False', message: got 404}\n  \
                 - {type: Ready, status: 'False', reason: ReadinessGatesNotReady",
            )
            .replace("11:30:00", since)
    };
    assert_eq!(findings(&yaml("11:30:00"))[0].evidence[0].text, "got 404");
    assert_eq!(undated(&yaml("11:59:00")).findings[0].evidence[0].text, "got 404");
}

#[test]
fn failed_hook_needs_no_event() {
    let yaml = checkout("{name: app}", &waiting("PostStartHookError", "proxy is not ready"));
    let finding = assert_cause(&yaml, "checkout", Cause::ApplicationCrash);
    assert_eq!(finding.evidence[0].text, "proxy is not ready");
    assert_eq!(finding.title(), "postStart hook fails");
    assert_says(&finding, &["postStart hook"]);
}

#[test]
fn repeated_refusals_count_from_the_first() {
    let pods = ["09:00:00", "11:45:00", "11:53:00", "12:00:00"].map(|time| {
        format!(
            "
---
kind: Pod
metadata:
  name: 'queue-{time}'
  namespace: shop
  creationTimestamp: '2026-01-01T{time}Z'
  ownerReferences: [{{apiVersion: apps/v1, kind: ReplicaSet, name: queue, uid: a, controller: true}}]
spec: {{nodeName: one}}
status: {{phase: Failed, reason: OutOfcpu}}"
        )
    });
    let owner = "kind: ReplicaSet\nmetadata: {name: queue, namespace: shop}\nspec: {replicas: 1, template: {}}";
    let finding = assert_cause(&(owner.to_owned() + &pods.concat()), "queue", Cause::InsufficientCPU);
    assert_eq!(finding.since, "2026-01-01T11:45:00Z".parse().ok());
}
