//! Volumes that a node cannot attach or mount.

use crate::{assert_cause, assert_not_cause, assert_says, fixtures::event, images::deployment};
use opsdeck_diagnosis::{Cause, Finding};

const IN_USE: &str = "Multi-Attach error for volume \"pvc-1\" Volume is already used by pod(s) checkout-5c9d-k8s2p";

/// Checks the cause for an error that a later timeout follows.
#[track_caller]
fn assert_mount(message: &str, cause: Cause) -> Finding {
    let timeout = "Unable to attach or mount volumes: unmounted volumes=[data], unattached volumes=[], failed to \
                   process volumes=[]: timed out waiting for the condition";
    let yaml = deployment("ContainerCreating", "")
        + &event("FailedMount", "11:58:00", message)
        + &event("FailedMount", "11:59:00", timeout);
    let finding = assert_cause(&yaml, "checkout", cause);
    assert_eq!(finding.evidence[0].text, message);
    finding
}

#[test]
fn mount_errors_have_their_own_fix() {
    for (error, text) in [
        (
            "driver name ebs.csi.aws.com not found in the list of registered CSI drivers",
            "The storage driver ebs.csi.aws.com does not run on the node one.",
        ),
        (
            "hostPath type check failed: /data is not a directory",
            "because /data is not a directory",
        ),
        (
            "bad option; for several filesystems you might need a /sbin/mount.<type> helper program",
            "nfs-common",
        ),
        (
            "wrong fs type, bad option, bad superblock on /dev/sdb, missing codepage or helper program",
            "fsck",
        ),
        ("mount.nfs: Connection timed out", "firewall"),
        (
            "mount.nfs: Failed to resolve server nfs.shop.svc: Name or service not known",
            "does not resolve",
        ),
        (
            "mounting nfs:/x failed, reason given by server: No such file or directory",
            "path does not exist",
        ),
        (
            "rpc error: code = DeadlineExceeded desc = context deadline exceeded",
            "does not answer in time",
        ),
        (
            "SecretProviderClass.secrets-store.csi.x-k8s.io \"vault\" not found",
            "Create the SecretProviderClass vault",
        ),
        (
            "the tape is rewinding",
            "The node one cannot mount the volume configmap-cache. No pod is ready",
        ),
    ] {
        let message = format!("MountVolume.SetUp failed for volume \"configmap-cache\" : {error}");
        assert_says(&assert_mount(&message, Cause::VolumeMountFailed), &[text]);
    }
}

#[test]
fn denied_mount_is_a_permission_problem() {
    let message = "MountVolume.SetUp failed for volume \"data\" : mount.nfs: access denied by server while mounting";
    assert_mount(message, Cause::VolumePermissionDenied);
}

#[test]
fn deleted_service_account_is_named() {
    let message = "MountVolume.SetUp failed for volume \"kube-api-access-x2x7p\" : failed to fetch token: \
                   serviceaccounts \"checkout\" not found";
    let finding = assert_mount(message, Cause::ServiceAccountMissing);
    assert_says(&finding, &["kubectl -n shop create serviceaccount checkout"]);
}

#[test]
fn volume_on_other_node_is_understood() {
    for message in [
        IN_USE.into(),
        IN_USE.replace("Multi-Attach error", "Waiting for detach"),
    ] {
        let finding = assert_mount(&message, Cause::VolumeMountFailed);
        assert_says(
            &finding,
            &["another node still uses it", "Stop the pod checkout-5c9d-k8s2p"],
        );
    }
}

#[test]
fn replicas_that_share_volume_are_told() {
    let other = "
---
kind: Pod
metadata: {name: checkout-5c9d-k8s2p, namespace: shop, labels: {pod-template-hash: 5c9d}}
spec: {nodeName: two, containers: [{name: app}]}
status: {phase: Running, conditions: [{type: Ready, status: 'True'}]}
";
    let rollout = deployment("ContainerCreating", "") + &event("FailedAttachVolume", "11:58:00", IN_USE) + other;
    assert_says(
        &assert_cause(&rollout, "checkout", Cause::VolumeMountFailed),
        &["\"Recreate\""],
    );
    let scaled = rollout.replace("spec: {replicas: 1", "spec: {replicas: 2");
    assert_says(
        &assert_cause(&scaled, "checkout", Cause::VolumeMountFailed),
        &["--replicas=1"],
    );
}

#[test]
fn later_success_ends_mount_failure() {
    for (reason, message) in [
        (
            "SuccessfulAttachVolume",
            "AttachVolume.Attach succeeded for volume \"pvc-1\"",
        ),
        ("Pulling", "Pulling image \"registry.example/checkout:4.12\""),
    ] {
        let yaml = deployment("ContainerCreating", "")
            + &event("FailedAttachVolume", "11:58:00", IN_USE)
            + &event(reason, "11:59:00", message);
        assert_not_cause(&yaml, Cause::VolumeMountFailed);
    }
}
