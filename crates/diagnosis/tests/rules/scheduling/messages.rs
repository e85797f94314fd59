//! The messages of the scheduler, in the words of several versions of Kubernetes.

use super::{nodes, pending, workers};
use crate::{assert_cause, assert_says};
use opsdeck_diagnosis::Cause;

#[test]
fn scheduler_reasons_are_understood() {
    for (reason, cause) in [
        ("Insufficient cpu", Cause::InsufficientCPU),
        ("Insufficient memory", Cause::InsufficientMemory),
        ("Insufficient ephemeral-storage", Cause::InsufficientResource),
        ("node(s) exceed max volume count", Cause::InsufficientResource),
        ("Too many pods", Cause::TooManyPods),
        (
            "node(s) didn't have free ports for the requested pod ports",
            Cause::HostPortConflict,
        ),
        ("node(s) didn't match pod affinity rules", Cause::PodAffinityMismatch),
        (
            "node(s) didn't match pod anti-affinity rules",
            Cause::PodAntiAffinityConflict,
        ),
        (
            "node(s) didn't satisfy existing pods anti-affinity rules",
            Cause::PodAntiAffinityConflict,
        ),
        (
            "node(s) didn't match pod topology spread constraints",
            Cause::TopologySpreadConflict,
        ),
        (
            "node(s) had volume node affinity conflict",
            Cause::VolumeNodeAffinityConflict,
        ),
        (
            "node(s) didn't match PersistentVolume's node affinity",
            Cause::VolumeNodeAffinityConflict,
        ),
    ] {
        // Kubernetes 1.19, 1.31 and 1.34
        for message in [
            format!(
                "0/3 nodes are available: 1 node(s) had taint {{node-role.kubernetes.io/control-plane: }}, that the pod \
                 didn't tolerate, 2 {reason}."
            ),
            format!(
                "0/3 nodes are available: 1 node(s) had untolerated taint {{node-role.kubernetes.io/control-plane: }}, 2 \
                 {reason}. preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling."
            ),
            format!(
                "0/3 nodes are available: 1 node(s) had untolerated taint(s), 2 {reason}. no new claims to deallocate, \
                 preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling."
            ),
        ] {
            assert_cause(&(pending("", &message) + &nodes()), "checkout", cause);
        }
    }
}

#[test]
fn old_pod_affinity_message_is_understood() {
    let message = "0/2 nodes are available: 2 node(s) didn't match pod affinity rules, 2 node(s) didn't match pod \
                   affinity/anti-affinity.";
    assert_cause(
        &(pending("", message) + &nodes()),
        "checkout",
        Cause::PodAffinityMismatch,
    );
}

#[test]
fn control_plane_taint_hides_no_reason() {
    for (reason, cause, text) in [
        (
            "node(s) lack a licence",
            Cause::Unschedulable,
            "\"node(s) lack a licence\"",
        ),
        (
            "node(s) didn't match Pod's required features",
            Cause::Unschedulable,
            "Upgrade the nodes",
        ),
        ("cannot allocate all claims", Cause::DeviceUnavailable, "resourceslices"),
        (
            "node(s) did not have enough free storage",
            Cause::InsufficientResource,
            "smaller volume",
        ),
        (
            "node(s) had no available volume zone",
            Cause::VolumeNodeAffinityConflict,
            "zone",
        ),
        (
            "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode",
            Cause::VolumeAlreadyBound,
            "only one pod",
        ),
        ("node(s) were unschedulable", Cause::NodeCordoned, "Uncordon"),
        (
            "node(s) had untolerated taint {team: data}",
            Cause::TaintNotTolerated,
            "toleration for team=data",
        ),
    ] {
        let finding = assert_cause(&pending("", &workers(reason)), "checkout", cause);
        assert_says(&finding, &[text]);
        assert_eq!(finding.evidence[0].text, workers(reason));
    }
    let unknown = pending("", &workers("node(s) lack a licence")) + &nodes();
    assert_cause(&unknown, "checkout", Cause::Unschedulable);
}

#[test]
fn messages_without_counts_are_reported() {
    for (message, cause, text) in [
        (
            "0/3 nodes are available: request gpu: device class fast.example.com does not exist. still not \
             schedulable, preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling.",
            Cause::DeviceUnavailable,
            "device class fast.example.com",
        ),
        (
            "pod group is not ready, 2 Pending, 3 minAvailable",
            Cause::Unschedulable,
            "pod group is not ready",
        ),
        (
            "no nodes available to schedule pods",
            Cause::InsufficientResource,
            "no nodes",
        ),
    ] {
        assert_says(&assert_cause(&pending("", message), "checkout", cause), &[text]);
    }
}
