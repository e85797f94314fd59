mod messages;
mod neighbors;

use crate::{
    assert_cause, assert_healthy, assert_not_cause, assert_says, findings,
    fixtures::{checkout, crashing, event},
};
use opsdeck_diagnosis::{Cause, Severity};

/// A Deployment whose only pod has waited for ten minutes. `message` is the answer of the
/// scheduler.
pub(crate) fn pending(spec: &str, message: &str) -> String {
    pending_with(
        spec,
        &format!(
            "{{type: PodScheduled, status: 'False', reason: Unschedulable, \
             lastTransitionTime: '2026-01-01T11:50:00Z', message: {message:?}}}"
        ),
    )
}

/// A Deployment whose only pod has no node. `condition` is an item of a YAML list.
pub(crate) fn pending_with(spec: &str, condition: &str) -> String {
    format!(
        "
kind: Deployment
metadata: {{name: checkout, namespace: shop}}
spec: {{replicas: 1}}
status: {{replicas: 1}}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:50:00Z'
  labels: {{pod-template-hash: 7d4b}}
  ownerReferences: [{{apiVersion: apps/v1, kind: ReplicaSet, name: checkout-7d4b, uid: a, controller: true}}]
spec: {{containers: [{{name: app, resources: {{requests: {{cpu: '2', memory: 4Gi}}}}}}], {spec}}}
status: {{phase: Pending, conditions: [{condition}]}}
"
    )
}

/// A node with 8 CPUs and 16 GiB of memory.
pub(crate) fn node(name: &str, labels: &str, spec: &str) -> String {
    format!(
        "
---
kind: Node
metadata: {{name: {name}, labels: {{kubernetes.io/hostname: {name}, {labels}}}}}
spec: {{{spec}}}
status:
  allocatable: {{cpu: '8', memory: 16Gi, pods: '110'}}
  conditions: [{{type: Ready, status: 'True'}}]
"
    )
}

const CONTROL_PLANE: &str = "node-role.kubernetes.io/control-plane: ''";
const CONTROL_PLANE_TAINT: &str = "taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]";
pub(crate) const CORDONED: &str =
    "unschedulable: true, taints: [{key: node.kubernetes.io/unschedulable, effect: NoSchedule}]";

/// A control plane and two workers.
pub(crate) fn nodes() -> String {
    node("main", CONTROL_PLANE, CONTROL_PLANE_TAINT) + &node("one", "disk: hdd", "") + &node("two", "disk: hdd", "")
}

/// A message in which the control plane is tainted and the two workers have another reason.
fn workers(reason: &str) -> String {
    format!(
        "0/3 nodes are available: 1 node(s) had untolerated taint {{node-role.kubernetes.io/control-plane: }}, 2 \
         {reason}. preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling."
    )
}

#[test]
fn request_larger_than_nodes_is_explained() {
    let message = "0/3 nodes are available: 3 Insufficient cpu.";
    let yaml = pending("", message).replace("cpu: '2'", "cpu: '12'") + &nodes();
    let finding = assert_cause(&yaml, "checkout", Cause::InsufficientCPU);
    assert_eq!(
        finding.detail,
        "The pod requests 12 CPU, but the largest node has 8. No pod is ready."
    );
}

#[test]
fn missing_device_is_explained() {
    let message = "0/3 nodes are available: 3 Insufficient nvidia.com/gpu.";
    let finding = assert_cause(
        &(pending("", message) + &nodes()),
        "checkout",
        Cause::InsufficientResource,
    );
    assert!(
        finding
            .detail
            .starts_with("No node that the pod can use offers nvidia.com/gpu.")
    );
}

#[test]
fn node_with_volume_explains_more() {
    let message = "0/3 nodes are available: 1 Insufficient memory, 2 node(s) had volume node affinity conflict.";
    assert_cause(
        &(pending("", message) + &nodes()),
        "checkout",
        Cause::InsufficientMemory,
    );
}

#[test]
fn missing_node_label_is_reported() {
    let message = "0/3 nodes are available: 3 node(s) didn't match Pod's node affinity/selector.";
    let yaml = pending("nodeSelector: {disk: ssd}", message) + &nodes();
    let finding = assert_cause(&yaml, "checkout", Cause::NodeSelectorMismatch);
    assert!(
        finding
            .detail
            .starts_with("No node has the label disk=ssd. Existing values: hdd."),
        "{}",
        finding.detail
    );
}

#[test]
fn impossible_node_affinity_is_reported() {
    let message = "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match Pod's node \
                   affinity/selector.";
    let affinity = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: \
                    [{matchExpressions: [{key: disk, operator: In, values: [ssd]}]}]}}}";
    let cordoned = node("main", CONTROL_PLANE, CORDONED) + &node("one", "disk: hdd", "") + &node("two", "", "");
    assert_cause(
        &(pending(affinity, message) + &cordoned),
        "checkout",
        Cause::NodeAffinityMismatch,
    );
    // Some recordings do not contain the affinity.
    assert_cause(
        &(pending("", message) + &cordoned),
        "checkout",
        Cause::NodeAffinityMismatch,
    );
}

#[test]
fn taint_of_workers_is_reported() {
    let message =
        "0/2 nodes are available: 1 node(s) had untolerated taint {team: data}, 1 node(s) were unschedulable.";
    let tainted = "taints: [{key: team, value: data, effect: NoSchedule}]";
    let nodes = node("main", CONTROL_PLANE, CORDONED) + &node("one", "", tainted);
    let finding = assert_cause(&(pending("", message) + &nodes), "checkout", Cause::TaintNotTolerated);
    assert!(finding.detail.contains("team=data:NoSchedule"), "{}", finding.detail);
}

#[test]
fn cordoned_workers_are_reported() {
    let message = "0/2 nodes are available: 1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }, \
                   1 node(s) were unschedulable.";
    let nodes = node("main", CONTROL_PLANE, CONTROL_PLANE_TAINT) + &node("one", "", CORDONED);
    let finding = assert_cause(&(pending("", message) + &nodes), "one", Cause::NodeCordoned);
    assert_eq!(
        finding.fix.unwrap().command.unwrap().to_string(),
        "kubectl uncordon one"
    );
}

#[test]
fn selected_node_that_is_cordoned_is_reported() {
    let message = "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match Pod's node \
                   affinity/selector.";
    let nodes = node("one", "disk: ssd", CORDONED) + &node("two", "", "") + &node("three", "", "");
    let yaml = pending("nodeSelector: {disk: ssd}", message) + &nodes;
    assert_cause(&yaml, "one", Cause::NodeCordoned);
}

#[test]
fn cordoned_node_without_pending_pods_is_healthy() {
    assert_healthy(&node("one", "", CORDONED));
}

#[test]
fn failed_node_explains_missing_capacity() {
    let message = "0/2 nodes are available: 1 Insufficient cpu, 1 node(s) had untolerated taint \
                   {node.kubernetes.io/unreachable: }.";
    let failed = node(
        "two",
        "",
        "taints: [{key: node.kubernetes.io/unreachable, effect: NoSchedule}]",
    )
    .replace("type: Ready, status: 'True'", "type: Ready, status: Unknown");
    let yaml = pending("", message) + &node("one", "", "") + &failed;
    let finding = assert_cause(&yaml, "two", Cause::KubeletUnavailable);
    assert_eq!(finding.affected.len(), 1);
    // No node of the cluster can run this pod.
    let large = yaml.replace("cpu: '2'", "cpu: '12'");
    assert!(
        findings(&large)
            .iter()
            .any(|finding| finding.cause == Cause::InsufficientCPU)
    );
}

pub(crate) const NO_CPU: &str = "0/3 nodes are available: 3 Insufficient cpu.";

#[test]
fn pod_that_waits_seconds_is_healthy() {
    assert_healthy(&(pending("", NO_CPU).replace("11:50:00", "11:59:40") + &nodes()));
}

#[test]
fn placeholder_pod_is_healthy() {
    let stuck = "status: {replicas: 1, conditions: [{type: Progressing, status: 'False'}]}";
    let yaml = pending("priority: -10", NO_CPU).replace("status: {replicas: 1}", stuck);
    assert_healthy(&(yaml + &nodes()));
}

#[test]
fn stopped_scheduler_is_reported() {
    // kubeadm and kubeasz mark the control plane with different labels.
    for label in [CONTROL_PLANE, "kubernetes.io/role: master"] {
        let yaml = pending_with("", "") + &node("main", label, "") + &node("one", "", "");
        let finding = assert_cause(&yaml, "main", Cause::SchedulerUnavailable);
        assert_eq!(finding.severity, Severity::Critical);
    }
}

#[test]
fn unknown_scheduler_is_reported() {
    let yaml = pending_with("schedulerName: volcano", "") + &node("main", CONTROL_PLANE, "");
    assert_cause(&yaml, "checkout", Cause::SchedulerUnavailable);
}

#[test]
fn scheduler_that_handles_newer_pods_works() {
    let newer = "
---
kind: Pod
metadata: {name: newer, namespace: shop}
spec: {nodeName: one, containers: [{name: app}]}
status:
  phase: Running
  conditions:
  - {type: PodScheduled, status: 'True', lastTransitionTime: '2026-01-01T11:55:00Z'}
  - {type: Ready, status: 'True'}
";
    assert_not_cause(&(pending_with("", "") + newer), Cause::SchedulerUnavailable);
}

#[test]
fn hidden_affinity_leaves_cordoned_node() {
    let message = "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match Pod's node \
                   affinity/selector.";
    let nodes = node("one", "", CORDONED) + &node("two", "", "") + &node("three", "", "");
    assert_cause(&(pending("", message) + &nodes), "one", Cause::NodeCordoned);
}

#[test]
fn template_shows_hidden_affinity() {
    let message = "0/3 nodes are available: 1 node(s) had untolerated taint {team: data}, 2 node(s) didn't match Pod's \
                   node affinity/selector.";
    let affinity = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: \
                    [{matchExpressions: [{key: disk, operator: In, values: [ssd]}]}]}}}";
    let template = format!("spec: {{replicas: 1, template: {{spec: {{{affinity}, containers: []}}}}}}");
    let tainted = |disk| node("one", disk, "taints: [{key: team, value: data, effect: NoSchedule}]");
    let yaml = pending("", message).replace("spec: {replicas: 1}", &template) + &node("two", "", "");
    let with_disk = yaml.clone() + &tainted("disk: ssd");
    assert_cause(&with_disk, "checkout", Cause::TaintNotTolerated);
    assert_cause(&(yaml + &tainted("")), "checkout", Cause::NodeAffinityMismatch);
}

#[test]
fn drained_nodes_explain_shortage() {
    let message = "0/3 nodes are available: 1 Insufficient cpu, 2 node(s) were unschedulable.";
    let nodes = node("one", "", CORDONED) + &node("two", "", CORDONED) + &node("three", "", "");
    let yaml = pending("", message) + &nodes;
    assert_cause(&yaml, "one", Cause::NodeCordoned);
    // The pod is too large for all nodes.
    let large = yaml.replace("requests: {cpu: '2'", "requests: {cpu: '12'");
    assert_cause(&large, "checkout", Cause::InsufficientCPU);
}

#[test]
fn event_replaces_missing_condition() {
    let message = "0/3 nodes are available: 3 Insufficient cpu.";
    let yaml = pending_with("", "") + &event("FailedScheduling", "11:59:00", message);
    assert_cause(&yaml, "checkout", Cause::InsufficientCPU);
}

#[test]
fn unknown_node_name_is_reported() {
    let pod = pending_with("nodeName: three", "");
    let finding = assert_cause(&(pod.clone() + &nodes()), "checkout", Cause::NodeSelectorMismatch);
    assert!(
        finding.detail.contains("node three, which does not exist"),
        "{}",
        finding.detail
    );
    assert_not_cause(&(pod + &nodes() + &node("three", "", "")), Cause::NodeSelectorMismatch);
}

#[test]
fn pod_of_deleted_node_waits_for_replacement() {
    let scheduled = "{type: PodScheduled, status: 'True', lastTransitionTime: '2026-01-01T11:58:00Z'}";
    assert_eq!(findings(&(pending_with("nodeName: three", scheduled) + &nodes())), []);
}

#[test]
fn pod_refused_by_node_is_reported() {
    let pod = |reason: &str, since: &str| {
        let condition = format!("{{type: Ready, status: 'False', lastTransitionTime: '2026-01-01T{since}Z'}}");
        let status = format!("phase: Failed, reason: {reason}, message: 'Pod was rejected'");
        pending_with("nodeName: one", &condition).replace("phase: Pending", &status) + &nodes()
    };
    for (reason, cause) in [
        ("OutOfcpu", Cause::InsufficientCPU),
        ("OutOfpods", Cause::TooManyPods),
        ("NodeAffinity", Cause::NodeAffinityMismatch),
    ] {
        assert_cause(&pod(reason, "11:55:00"), "checkout", cause);
        assert_not_cause(&pod(reason, "10:00:00"), cause);
    }
    assert_not_cause(
        &pod("UnexpectedAdmissionError", "11:55:00"),
        Cause::InsufficientResource,
    );
}

#[test]
fn request_includes_sidecars_and_overhead() {
    let init = |name: &str, cpu: u8, policy: &str| {
        format!("{{name: {name}, {policy} resources: {{requests: {{cpu: '{cpu}'}}}}}}")
    };
    let sidecar = init("proxy", 7, "restartPolicy: Always,");
    for (spec, text) in [
        (
            format!("initContainers: [{sidecar}]"),
            "requests 9 CPU (app 2, proxy 7), but",
        ),
        (
            format!("initContainers: [{sidecar}, {}]", init("setup", 4, "")),
            "requests 11 CPU, but",
        ),
        (
            format!("initContainers: [{}, {sidecar}]", init("setup", 10, "")),
            "requests 10 CPU, but",
        ),
        ("resources: {requests: {cpu: '12'}}".into(), "requests 12 CPU, but"),
        ("overhead: {cpu: 250m}".into(), "requests 2250m CPU. No node"),
    ] {
        let finding = assert_cause(&(pending(&spec, NO_CPU) + &nodes()), "checkout", Cause::InsufficientCPU);
        assert_says(&finding, &[text]);
    }
}

#[test]
fn impossible_request_outranks_full_nodes() {
    let message = "0/3 nodes are available: 3 Insufficient cpu, 3 Insufficient memory.";
    let yaml = pending("", message).replace("4Gi", "64Gi") + &nodes();
    let finding = assert_cause(&yaml, "checkout", Cause::InsufficientMemory);
    assert_says(&finding, &["from 64Gi to less than 16Gi"]);
}

#[test]
fn daemon_set_needs_room_on_its_node() {
    let message = "0/3 nodes are available: 1 Too many pods, 2 node(s) didn't satisfy plugin(s) [NodeAffinity].";
    let pod = pending("nodeSelector: {kubernetes.io/hostname: two}", message)
        .replace("kind: ReplicaSet, name: checkout-7d4b", "kind: DaemonSet, name: agent")
        .replace("status: {replicas: 1}", "status: {replicas: 1, readyReplicas: 1}");
    let finding = assert_cause(&(pod + &nodes()), "agent", Cause::TooManyPods);
    assert_says(&finding, &["110", "away from the node two"]);
}

#[test]
fn taint_of_starting_node_needs_repair() {
    let taint = "taints: [{key: node.cloudprovider.kubernetes.io/uninitialized, value: 'true', effect: NoSchedule}]";
    let yaml = pending("", "0/1 nodes are available: 1 node(s) had untolerated taint(s).") + &node("one", "", taint);
    let finding = assert_cause(&yaml, "checkout", Cause::TaintNotTolerated);
    assert_says(&finding, &["the node one", "repair the cloud-controller-manager"]);
    let second =
        pending("", "0/1 nodes are available: 1 node(s) had untolerated taint(s).").replace("checkout", "cart");
    let common = assert_cause(&format!("{yaml}\n---\n{second}"), "one", Cause::TaintNotTolerated);
    assert_eq!(common.affected.len(), 2);
}

#[test]
fn scheduling_gate_has_a_limit() {
    let gated = pending_with(
        "schedulingGates: [{name: example.com/quota}]",
        "{type: PodScheduled, status: 'False', reason: SchedulingGated}",
    );
    assert_healthy(&gated);
    let finding = assert_cause(
        &gated.replace("11:50:00", "11:20:00"),
        "checkout",
        Cause::SchedulingGated,
    );
    assert_says(&finding, &["example.com/quota"]);
}

#[test]
fn missing_resource_claim_blames_no_scheduler() {
    let pod = pending_with("resourceClaims: [{name: gpu, resourceClaimName: shared-gpu}]", "");
    let finding = assert_cause(&(pod + &nodes()), "checkout", Cause::DeviceUnavailable);
    assert_says(&finding, &["ResourceClaim shared-gpu"]);
}

#[test]
fn pod_that_has_run_is_scheduled() {
    let whole = checkout("{name: app}", &crashing("exitCode: 1"));
    let without_condition = whole.replace("  - {type: PodScheduled, status: 'True'}\n", "");
    let without_node = without_condition.replace("nodeName: one, ", "");
    assert!(!without_node.contains("PodScheduled") && !without_node.contains("nodeName"));
    for yaml in [without_condition, without_node] {
        assert_eq!(findings(&yaml)[0].cause, Cause::ApplicationCrash);
    }
}
