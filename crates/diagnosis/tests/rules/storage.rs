use crate::{
    assert_cause, assert_healthy, assert_says,
    fixtures::event,
    scheduling::{CORDONED, node, pending, pending_with},
};
use opsdeck_diagnosis::Cause;

const UNBOUND: &str = "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims. preemption: 0/3 nodes \
                       are available: 3 Preemption is not helpful for scheduling.";
const USES_CLAIM: &str = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]";

/// A claim for 10 GiB that has waited for ten minutes.
fn claim(spec: &str) -> String {
    format!(
        "
---
kind: PersistentVolumeClaim
metadata: {{name: data, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}}
spec: {{accessModes: [ReadWriteOnce], resources: {{requests: {{storage: 10Gi}}}}, {spec}}}
status: {{phase: Pending}}
"
    )
}

/// A Deployment whose pod waits for the claim.
fn waiting(spec: &str) -> String {
    pending(USES_CLAIM, UNBOUND) + &claim(spec)
}

fn volume(name: &str, size: &str, mode: &str, spec: &str) -> String {
    format!(
        "
---
kind: PersistentVolume
metadata: {{name: {name}, labels: {{tier: cold}}}}
spec: {{capacity: {{storage: {size}}}, accessModes: [{mode}], {spec}}}
status: {{phase: Available}}
"
    )
}

fn claim_event(reason: &str, message: &str) -> String {
    event(reason, "11:59:00", message)
        .replace("\"kind\":\"Pod\"", "\"kind\":\"PersistentVolumeClaim\"")
        .replace("checkout-7d4b-x2x7p", "data")
}

fn class(name: &str, fields: &str) -> String {
    format!("\n---\nkind: StorageClass\nmetadata: {{name: {name}}}\n{fields}\n")
}

#[test]
fn missing_storage_class_is_reported() {
    let yaml = waiting("storageClassName: fast") + &class("standard", "provisioner: ebs.csi.aws.com");
    let finding = assert_cause(&yaml, "checkout", Cause::StorageClassMissing);
    assert!(
        finding.detail.contains("Existing classes: standard."),
        "{}",
        finding.detail
    );
}

#[test]
fn missing_default_class_is_reported() {
    let yaml = waiting("") + &class("standard", "provisioner: ebs.csi.aws.com");
    let finding = assert_cause(&yaml, "checkout", Cause::StorageClassMissing);
    assert_says(&finding, &["kubectl annotate storageclass standard"]);
}

#[test]
fn class_of_free_volume_needs_no_object() {
    let yaml = waiting("storageClassName: manual") + &class("standard", "provisioner: ebs.csi.aws.com");
    let yaml = yaml + &volume("one", "10Gi", "ReadWriteOnce", "storageClassName: manual");
    assert_healthy(&yaml.replace("11:50:00", "11:59:00"));
    assert_cause(&yaml, "checkout", Cause::VolumePending);
}

#[test]
fn closest_volume_explains_pending_claim() {
    let far = volume("far", "1Gi", "ReadOnlyMany", "");
    for (spec, volume, cause) in [
        ("", volume("near", "5Gi", "ReadWriteOnce", ""), Cause::VolumeTooSmall),
        (
            "",
            volume("near", "10Gi", "ReadWriteMany", ""),
            Cause::VolumeAccessModeMismatch,
        ),
        (
            "selector: {matchLabels: {tier: hot}}",
            volume("near", "10Gi", "ReadWriteOnce", ""),
            Cause::VolumeSelectorMismatch,
        ),
    ] {
        let finding = assert_cause(&(waiting(spec) + &far + &volume), "checkout", cause);
        assert!(finding.detail.contains("the volume near"), "{}", finding.detail);
    }
}

#[test]
fn volume_of_other_claim_is_reported() {
    let owned = volume("one", "10Gi", "ReadWriteOnce", "claimRef: {namespace: shop, name: old}");
    let bound = owned.replace("phase: Available", "phase: Bound");
    assert_cause(&(waiting("") + &bound), "checkout", Cause::VolumeAlreadyBound);
    assert_cause(
        &(waiting("volumeName: one") + &bound),
        "checkout",
        Cause::VolumeAlreadyBound,
    );

    // The claim was deleted and created again.
    let released = owned
        .replace("name: old", "name: data")
        .replace("phase: Available", "phase: Released");
    let finding = assert_cause(&(waiting("") + &released), "checkout", Cause::VolumeAlreadyBound);
    assert_says(
        &finding,
        &["the deleted claim shop/data", "kubectl patch persistentvolume/one"],
    );
}

#[test]
fn location_of_volume_is_named() {
    let message = "0/3 nodes are available: 3 node(s) had volume node affinity conflict.";
    let claim = claim("volumeName: one").replace("phase: Pending", "phase: Bound");
    let affinity = "nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: \
                    [{key: topology.kubernetes.io/zone, operator: In, values: [eu-1a]}]}]}}";
    let yaml = pending(USES_CLAIM, message) + &claim + &volume("one", "10Gi", "ReadWriteOnce", affinity);
    let finding = assert_cause(&yaml, "checkout", Cause::VolumeNodeAffinityConflict);
    assert_says(&finding, &["Provide a node with topology.kubernetes.io/zone=eu-1a"]);

    let cordoned = node("one", "topology.kubernetes.io/zone: eu-1a", CORDONED) + &node("two", "", "");
    let findings = crate::findings(&(yaml + &cordoned));
    assert_eq!(findings[0].cause, Cause::NodeCordoned);
}

#[test]
fn silent_provisioner_is_reported() {
    let class = class("standard", "provisioner: ebs.csi.aws.com");
    let yaml = waiting("storageClassName: standard") + &class;
    let finding = assert_cause(&yaml, "checkout", Cause::ProvisioningFailed);
    assert!(finding.detail.contains("ebs.csi.aws.com"), "{}", finding.detail);
    assert_healthy(&yaml.replace("11:50:00", "11:59:00"));
}

#[test]
fn wait_for_copied_volume_has_limit() {
    let spec = "storageClassName: standard, dataSource: {kind: VolumeSnapshot, name: backup}";
    let yaml = waiting(spec) + &class("standard", "provisioner: ebs.csi.aws.com");
    assert_healthy(&yaml);
    assert_cause(&yaml.replace("11:50:00", "10:50:00"), "checkout", Cause::VolumeCopySlow);
}

#[test]
fn scheduler_that_waits_for_volume_works() {
    let class = class(
        "standard",
        "provisioner: ebs.csi.aws.com\nvolumeBindingMode: WaitForFirstConsumer",
    );
    let yaml = pending_with(USES_CLAIM, "") + &claim("storageClassName: standard") + &class;
    assert_cause(&yaml, "checkout", Cause::ProvisioningFailed);
    assert_healthy(&yaml.replace("11:50:00", "11:59:00"));
}

#[test]
fn claim_that_waits_for_pod_is_healthy() {
    let class = class(
        "standard",
        "provisioner: ebs.csi.aws.com\nvolumeBindingMode: WaitForFirstConsumer",
    );
    let leftover = volume("one", "1Gi", "ReadWriteOnce", "storageClassName: standard");
    assert_healthy(&(claim("storageClassName: standard") + &class + &leftover));
}

#[test]
fn exhausted_quota_explains_missing_claim() {
    let message = "0/3 nodes are available: persistentvolumeclaim \"data\" not found.";
    let other = claim("")
        .replace("name: data", "name: other")
        .replace("phase: Pending", "phase: Bound");
    let yaml = pending(USES_CLAIM, message) + &other;
    assert_cause(&yaml, "checkout", Cause::VolumeMountFailed);
    let quota = "
---
kind: ResourceQuota
metadata: {name: storage, namespace: shop}
status: {hard: {persistentvolumeclaims: '1'}, used: {persistentvolumeclaims: '1'}}
";
    assert_cause(&(yaml + quota), "shop", Cause::StorageQuotaExceeded);
}

#[test]
fn small_quota_explains_missing_claim() {
    let message = "0/3 nodes are available: persistentvolumeclaim \"data\" not found.";
    let quota = |hard| {
        let other = claim("")
            .replace("name: data", "name: other")
            .replace("phase: Pending", "phase: Bound");
        format!(
            "{}{other}
---
kind: ResourceQuota
metadata: {{name: storage, namespace: shop}}
status: {{hard: {{requests.storage: {hard}}}, used: {{requests.storage: 10Gi}}}}
",
            pending(USES_CLAIM, message)
        )
    };
    assert_cause(&quota("10500Mi"), "shop", Cause::StorageQuotaExceeded);
    assert_cause(&quota("50Gi"), "checkout", Cause::VolumeMountFailed);
}

#[test]
fn controller_explains_named_volume() {
    let yaml = waiting("volumeName: one") + &volume("one", "10Gi", "ReadWriteOnce", "");
    for (reason, cause) in [
        ("requested PV is too small", Cause::VolumeTooSmall),
        ("incompatible accessMode", Cause::VolumeAccessModeMismatch),
        ("storageClassName does not match", Cause::StorageClassMissing),
    ] {
        let message = format!("Cannot bind to requested volume \"one\": {reason}");
        let event = claim_event("VolumeMismatch", &message);
        assert_cause(&(yaml.clone() + &event), "checkout", cause);
    }
}

#[test]
fn events_explain_claims_that_were_not_read() {
    for (reason, message, cause, text) in [
        (
            "ProvisioningFailed",
            "storageclass.storage.k8s.io \"fast\" not found",
            Cause::StorageClassMissing,
            "storage class fast, which does not exist. No pod is ready",
        ),
        (
            "FailedBinding",
            "no persistent volumes available for this claim and no storage class is set",
            Cause::StorageClassMissing,
            "has found no free volume. No pod is ready",
        ),
        (
            "ExternalProvisioning",
            "Waiting for a volume to be created either by the external provisioner 'ebs.csi.aws.com' or manually",
            Cause::ProvisioningFailed,
            "Install the storage driver ebs.csi.aws.com",
        ),
        (
            "ProvisioningFailed",
            "failed to provision volume with StorageClass \"gp3\": api error UnauthorizedOperation",
            Cause::ProvisioningFailed,
            "valid credentials",
        ),
        (
            "ProvisioningFailed",
            "failed to provision volume with StorageClass \"gp3\": Volume capabilities not supported",
            Cause::ProvisioningFailed,
            "access mode",
        ),
    ] {
        // First without claims and classes, then without classes.
        for objects in [pending(USES_CLAIM, UNBOUND), waiting("storageClassName: fast")] {
            let finding = assert_cause(&(objects + &claim_event(reason, message)), "checkout", cause);
            assert_says(&finding, &[text]);
            assert_eq!(finding.evidence[0].text, message);
        }
    }
}

#[test]
fn pod_alone_explains_its_claim() {
    for (reason, cause, text) in [
        (
            "pod has unbound immediate PersistentVolumeClaims",
            Cause::VolumePending,
            "the claim data",
        ),
        (
            "persistentvolumeclaim \"data\" not found",
            Cause::VolumeMountFailed,
            "does not exist",
        ),
        (
            "persistentvolumeclaim \"data\" is being deleted",
            Cause::VolumeMountFailed,
            "being deleted",
        ),
        (
            "3 node(s) had volume node affinity conflict",
            Cause::VolumeNodeAffinityConflict,
            "zone",
        ),
    ] {
        let yaml = pending(USES_CLAIM, &format!("0/3 nodes are available: {reason}."));
        assert_says(&assert_cause(&yaml, "checkout", cause), &[text]);
    }
}

#[test]
fn unread_claim_blames_no_scheduler() {
    assert_cause(&pending_with(USES_CLAIM, ""), "checkout", Cause::Unschedulable);
}

#[test]
fn unread_classes_are_not_missing() {
    assert_cause(&waiting("storageClassName: fast"), "checkout", Cause::VolumePending);
    assert_healthy(&claim("storageClassName: fast"));
}

#[test]
fn rollout_with_exclusive_claim_needs_recreate() {
    let message = "0/1 nodes are available: 1 node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod \
                   access mode already in-use by another pod.";
    let template = format!("spec: {{replicas: 1, template: {{spec: {{{USES_CLAIM}, containers: []}}}}}}");
    let old = "
---
kind: Pod
metadata: {name: checkout-5c9d-k8s2p, namespace: shop, labels: {pod-template-hash: 5c9d}}
spec: {nodeName: one, containers: [{name: app}]}
status: {phase: Running, conditions: [{type: Ready, status: 'True'}]}
";
    let yaml = pending(USES_CLAIM, message).replace("spec: {replicas: 1}", &template) + old;
    let finding = assert_cause(&yaml, "checkout", Cause::VolumeAlreadyBound);
    assert_says(
        &finding,
        &[
            "checkout-5c9d-k8s2p uses the ReadWriteOncePod claim data",
            "\"Recreate\"",
        ],
    );
}

#[test]
fn lost_claim_needs_no_waiting_pod() {
    let yaml = claim("volumeName: disk");
    assert_cause(&yaml.replace("Pending", "Lost"), "data", Cause::VolumeMountFailed);
    assert_healthy(&yaml.replace("Pending", "Bound"));
}

#[test]
fn failed_resize_is_reported() {
    let bound = |size: &str, conditions: &str| {
        let status = format!("Bound, capacity: {{storage: {size}}}, conditions: [{conditions}]");
        claim("volumeName: disk").replace("Pending", &status)
    };
    let condition = "{type: ControllerResizeError, status: 'True', message: quota reached}";
    let warning = claim_event("VolumeResizeFailed", "quota reached").replace("11:59:00", "11:52:00");
    for yaml in [bound("5Gi", condition), bound("5Gi", "") + &warning] {
        let finding = assert_cause(&yaml, "data", Cause::VolumeResizeFailed);
        assert_eq!(finding.evidence[0].text, "quota reached");
        assert_says(&finding, &["requests 10Gi", "stays at 5Gi"]);
    }
    assert_healthy(&bound("5Gi", "{type: Resizing, status: 'True'}"));
    assert_healthy(&(bound("10Gi", "") + &warning));
}
