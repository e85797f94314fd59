//! Pods that wait for Karpenter or the cluster autoscaler.

use crate::{
    assert_cause, assert_healthy, assert_says,
    fixtures::{event, newly_created},
    scheduling::{NO_CPU, nodes, pending},
};
use opsdeck_diagnosis::Cause;

const NO_LABEL: &str = "0/3 nodes are available: 3 node(s) didn't match Pod's node affinity/selector.";

#[test]
fn wait_for_new_node_has_a_limit() {
    for (reason, message) in [
        ("TriggeredScaleUp", "pod triggered scale-up: [{workers 1->2 (max: 5)}]"),
        ("Nominated", "Pod should schedule on: nodeclaim/default-x2x7p"),
    ] {
        let yaml = pending("", NO_CPU) + &nodes() + &event(reason, "11:57:00", message);
        assert_healthy(&yaml);
        let finding = assert_cause(
            &yaml.replace("11:50:00", "11:40:00"),
            "checkout",
            Cause::NodeProvisioningSlow,
        );
        assert_says(&finding, &["requests 2 CPU", "has not joined"]);
        assert_eq!(finding.evidence[0].text, message);
    }
}

#[test]
fn refusal_of_autoscaler_decides_the_fix() {
    let triggered = event(
        "TriggeredScaleUp",
        "11:55:00",
        "pod triggered scale-up: [{workers 1->2 (max: 5)}]",
    );
    for (reason, message, text) in [
        (
            "NotTriggerScaleUp",
            "pod didn't trigger scale-up: 1 max node group size reached",
            "Raise the maximum size",
        ),
        (
            "NotTriggerScaleUp",
            "pod didn't trigger scale-up: 1 in backoff after failed scale-up",
            "Check the quota",
        ),
        (
            "FailedScaleUp",
            "Node scale up in zones us-central1-a associated with this pod failed: GCE quota exceeded.",
            "Check the quota",
        ),
        (
            "NotTriggerScaleUp",
            "pod didn't trigger scale-up: 2 Insufficient cpu",
            "No node pool of the autoscaler fits",
        ),
        (
            "FailedScheduling",
            "Failed to schedule pod, no instance type has enough resources",
            "Allow more machine types",
        ),
    ] {
        let yaml = pending("", NO_CPU) + &nodes() + &triggered + &event(reason, "11:57:00", message);
        assert_says(&assert_cause(&yaml, "checkout", Cause::InsufficientCPU), &[text]);
    }
}

#[test]
fn full_pool_explains_missing_label() {
    let pod = pending("nodeSelector: {karpenter.sh/nodepool: big}", NO_LABEL) + &nodes();
    let limit = |pool: &str| {
        let message = format!("Failed to schedule pod, all available instance types exceed limits for nodepool{pool}");
        pod.clone() + &event("FailedScheduling", "11:59:00", &message)
    };
    for pool in [" (NodePool=big)", ": \"big\""] {
        let finding = assert_cause(&limit(pool), "checkout", Cause::NodeProvisioningFailed);
        assert_says(&finding, &["kubectl edit nodepools.karpenter.sh/big"]);
    }
    assert_cause(&limit(" (NodePool=other)"), "checkout", Cause::NodeSelectorMismatch);
}

#[test]
fn empty_pool_keeps_its_selector() {
    let finding_with = |label: &str| {
        let selector = format!("nodeSelector: {{{label}: big}}");
        let spec = format!("spec: {{replicas: 1, template: {{spec: {{containers: [{{name: app}}], {selector}}}}}}}");
        let yaml = pending(&selector, NO_LABEL).replace("spec: {replicas: 1}", &spec) + &nodes();
        assert_cause(&newly_created(&yaml), "checkout", Cause::NodeSelectorMismatch)
    };
    let of_pool = finding_with("karpenter.sh/nodepool");
    assert_eq!(of_pool.remedies, []);
    assert_says(&of_pool, &["Restore these nodes"]);
    assert_eq!(finding_with("example.com/disk").remedies.len(), 1);
}
