use crate::{assert_cause, assert_healthy, assert_says, findings, fixtures::event, undated};
use opsdeck_diagnosis::{Cause, Severity};

/// A namespace that somebody deleted at a time of day.
fn namespace(time: &str) -> String {
    format!(
        "
kind: Namespace
metadata: {{name: old, deletionTimestamp: '2026-01-01T{time}Z'}}
status:
  phase: Terminating
  conditions:
  - {{type: NamespaceDeletionContentFailure, status: 'False', message: 'All content successfully deleted, may be waiting on finalization'}}
  - {{type: NamespaceContentRemaining, status: 'True', message: 'Some resources are remaining: widgets.example.com has 1 resource instances'}}
  - {{type: NamespaceFinalizersRemaining, status: 'True', message: 'Some content in the namespace has finalizers remaining: example.com/cleanup in 1 resource instances'}}
"
    )
}

#[test]
fn stuck_namespace_names_its_finalizer() {
    let finding = assert_cause(&namespace("11:00:00"), "old", Cause::DeletionStuck);
    assert_eq!(finding.summary, "Namespace old: deletion is stuck");
    assert!(finding.evidence[0].text.contains("example.com/cleanup"));
    assert_healthy(&namespace("11:58:00"));
}

#[test]
fn failed_deletion_is_shown_without_time() {
    let routine = namespace("11:59:50");
    let failed = routine.replace("Failure, status: 'False'", "Failure, status: 'True'");
    assert_eq!(undated(&routine).findings, []);
    assert_healthy(&failed);
    assert_says(&undated(&failed).findings[0], &["does not tell how long"]);
}

/// A pod of the StatefulSet shop/db that should have ended at a time of day.
fn pod(time: &str, metadata: &str) -> String {
    format!(
        "
kind: Node
metadata: {{name: one}}
status: {{conditions: [{{type: Ready, status: 'True'}}]}}
---
kind: StatefulSet
metadata: {{name: db, namespace: shop}}
spec: {{replicas: 1, selector: {{}}, serviceName: db, template: {{spec: {{containers: [{{name: db}}]}}}}}}
status: {{replicas: 1, readyReplicas: 0}}
---
kind: Pod
metadata:
  name: db-0
  namespace: shop
  deletionTimestamp: '2026-01-01T{time}Z'
  ownerReferences: [{{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: a, controller: true}}]
  {metadata}
spec: {{nodeName: one, containers: [{{name: db}}]}}
status: {{phase: Running, conditions: [{{type: Ready, status: 'False'}}]}}
"
    )
}

#[test]
fn stuck_pod_blocks_its_replacement() {
    let finding = assert_cause(&pod("11:30:00", ""), "db", Cause::DeletionStuck);
    assert_eq!(finding.severity, Severity::Critical);
    assert!(
        finding.detail.contains("the node one does not stop it"),
        "{}",
        finding.detail
    );
    let finding = assert_cause(
        &pod("11:30:00", "finalizers: [example.com/backup]"),
        "db",
        Cause::DeletionStuck,
    );
    assert!(finding.detail.contains("example.com/backup"), "{}", finding.detail);
    assert_healthy(&pod("11:59:00", ""));
}

#[test]
fn kill_error_is_evidence_of_stuck_pod() {
    let error = event(
        "FailedKillPod",
        "11:59:00",
        "error killing pod: context deadline exceeded",
    )
    .replace("checkout-7d4b-x2x7p", "db-0");
    let findings = findings(&(pod("11:30:00", "") + &error));
    assert!(findings[0].evidence[0].text.contains("error killing pod"));
}

/// An object in the namespace `old` with a finalizer, which somebody deleted at a time of day.
fn deleted(type_: &str, name: &str, finalizer: &str, time: &str) -> String {
    let (api_version, kind) = type_.split_once(' ').unwrap();
    format!(
        "
---
apiVersion: {api_version}
kind: {kind}
metadata: {{name: {name}, namespace: old, deletionTimestamp: '2026-01-01T{time}Z', finalizers: [{finalizer}]}}
"
    )
}

const WIDGET: &str = "example.com/v1 Widget";

#[test]
fn any_stuck_object_names_its_finalizer() {
    for (type_, finalizer, fix) in [
        (
            "v1 PersistentVolumeClaim",
            "kubernetes.io/pvc-protection",
            "pods that use the claim",
        ),
        ("v1 ConfigMap", "example.com/keep", "kubectl edit -n old configmap/one"),
        (
            WIDGET,
            "example.com/cleanup",
            "kubectl edit -n old widget.example.com/one",
        ),
    ] {
        let finding = assert_cause(
            &deleted(type_, "one", finalizer, "11:00:00"),
            "one",
            Cause::DeletionStuck,
        );
        assert_says(&finding, &[finalizer, fix]);
        assert_healthy(&deleted(type_, "one", finalizer, "11:58:00"));
    }
}

#[test]
fn objects_with_same_finalizer_are_merged() {
    let widgets = ["one", "two"].map(|name| deleted(WIDGET, name, "example.com/cleanup", "11:00:00"));
    for (namespace, name, affected) in [(String::new(), "one", 1), (namespace("11:00:00"), "old", 2)] {
        let findings = findings(&(namespace + &widgets.concat()));
        let summary = findings
            .iter()
            .map(|finding| (finding.resource.name.as_str(), finding.affected.len()));
        assert_eq!(summary.collect::<Vec<_>>(), [(name, affected)]);
    }
}

#[test]
fn failing_api_service_explains_stuck_namespace() {
    let yaml = namespace("11:00:00")
        + "  - {type: NamespaceDeletionDiscoveryFailure, status: 'True', message: 'Discovery failed for some groups, 1 \
           failing: unable to retrieve the complete list of server APIs: metrics.k8s.io/v1beta1: the server is currently \
           unable to handle the request'}\n";
    let finding = assert_cause(&yaml, "old", Cause::DeletionStuck);
    assert_says(&finding, &["APIService v1beta1.metrics.k8s.io"]);
    assert!(finding.evidence[0].text.starts_with("Discovery failed"));
    let api_service = "---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.metrics.k8s.io}
spec: {service: {name: metrics-server, namespace: old}}
status: {conditions: [{type: Available, status: 'False', reason: ServiceNotFound}]}";
    let findings = findings(&(yaml + api_service));
    assert_eq!(findings.len(), 1);
    assert_eq!(
        (&*findings[0].resource.kind, &*findings[0].affected[0].name),
        ("APIService", "old")
    );
}
