//! Volumes that the node cannot attach or mount.

use k8s_openapi::api::core::v1::{Event, Pod};
use opsdeck_api::{Phrase, phrase};
use serde_json::json;

use crate::{
    Cause, Finding, Fix, Remedy, ResourceRef, Verb,
    event::{event_evidence, event_message},
    metadata::{name, namespace},
    node::is_ready,
    pod::node_name,
    pod_context::PodContext,
    rules::{
        explanation::{Explanation, between, contains_any, edit_workload, inspect_pod, look_up},
        logs,
    },
};

/// A known error of a storage driver.
struct MountError {
    cause: Cause,
    /// Completes "The node cannot mount the volume, because".
    because: &'static str,
    fix: &'static str,
}

const fn failed(because: &'static str, fix: &'static str) -> MountError {
    let cause = Cause::VolumeMountFailed;
    MountError { cause, because, fix }
}

/// Texts in the errors of storage drivers and of `mount`, in lower case. The first match wins.
const ERRORS: &[(MountError, &[&str])] = &[
    (
        MountError {
            cause: Cause::VolumePermissionDenied,
            because: "the storage system denies access",
            fix: "Allow the node in the exports or rules of the storage system, or correct the driver's credentials.",
        },
        &[
            "permission denied",
            "access denied",
            "accessdenied",
            "permissiondenied",
            "unauthorized",
            "not authorized",
            "authorizationfailed",
        ],
    ),
    (
        failed(
            "it lacks the mount program for this file system",
            "Install the client on the node, for example nfs-common, cifs-utils or open-iscsi.",
        ),
        &[
            "/sbin/mount.<type>",
            "unknown filesystem type",
            "executable file not found",
        ],
    ),
    (
        failed(
            "something else on the node uses the device",
            "Look for an old mount of the device. If multipathd has claimed it, exclude it in /etc/multipath.conf.",
        ),
        &["already mounted or", "apparently in use by the system"],
    ),
    (
        failed(
            "its file system is damaged or has another type",
            "Compare fsType and mountOptions with the disk. If they are right, take a snapshot and run fsck.",
        ),
        &["bad superblock", "fsck", "structure needs cleaning", "read superblock"],
    ),
    (
        failed(
            "it has attached its maximum number of volumes",
            "Move the pod to another node, or lower the attach limit that the driver reports.",
        ),
        &[
            "attachmentlimitexceeded",
            "attachment limit",
            "maximum number of data disks",
            "maximum_persistent_disks",
        ],
    ),
    (
        failed(
            "the name of the storage server does not resolve",
            "Correct the server in the volume. The node resolves this name, and usually cannot resolve Services.",
        ),
        &["failed to resolve", "could not resolve", "name or service not known"],
    ),
    (
        failed(
            "the storage server does not answer",
            "Check that the storage server runs, and that its firewall admits the node.",
        ),
        &[
            "connection timed out",
            "no route to host",
            "host is down",
            "nfs: connection refused",
        ],
    ),
    (
        failed(
            "the disk or the exported path does not exist",
            "Correct the path or the ID in the PersistentVolume, or restore the data to a new volume.",
        ),
        &[
            "invalidvolume.notfound",
            "resourcenotfound",
            "could not find disk",
            "given by server: no such file",
            "\" does not exist",
        ],
    ),
    (
        failed(
            "the storage driver does not answer in time",
            "Check the pods of the storage driver, and their connection to the storage system.",
        ),
        &[
            "deadline exceeded",
            "deadlineexceeded",
            "timed out waiting for external-attacher",
            "csi.sock",
        ],
    ),
];

/// Errors that say that a volume is attached elsewhere. Kubernetes 1.35 replaced the first text
/// with the second one.
const IN_USE: &[&str] = &[
    "Multi-Attach",
    "Waiting for detach",
    "VolumeInUse",
    "already being used by",
    "already attached to",
];

/// Errors of the kubelet while it fills its caches.
const CACHE_ERRORS: &[&str] = &["failed to sync", "\" not registered"];

/// Finds volumes that the node cannot attach or mount.
pub(crate) fn check_mounts(pod: &PodContext<'_, '_>) -> Option<Finding> {
    if !pod.containers().any(|container| container.is_creating()) {
        return None;
    }
    let failures = || pod.start_failures(&["FailedMount", "FailedAttachVolume", "FailedMapVolume"]);
    // This message only says that another error has lasted for two minutes.
    let is_timeout = |event: &&Event| event_message(event).starts_with("Unable to ");
    let event = failures()
        .find(|event| !is_timeout(event))
        .or_else(|| failures().next())?;
    let message = event_message(event);
    if contains_any(message, CACHE_ERRORS) {
        return None;
    }
    let volume = between(message, "for volume \"", "\"").or_else(|| between(message, "unmounted volumes=[", "]"));
    let volume = volume.map_or_else(|| "a volume of the pod".into(), |volume| phrase!("the volume {volume}"));
    let finding = if contains_any(message, IN_USE) {
        in_use(pod, &volume, message)
    } else {
        explain(pod, &volume, message).report(pod)
    };
    Some(finding.evidence([event_evidence(event)]))
}

fn explain(pod: &PodContext<'_, '_>, volume: &Phrase, message: &str) -> Explanation {
    let node = node_name(pod.pod).unwrap_or_default();
    let failure = phrase!("The node {node} cannot mount {volume}");
    let explanation = |detail: Phrase, fix| Explanation::new(Cause::VolumeMountFailed, detail, fix);
    let driver = between(
        message,
        "driver name ",
        " not found in the list of registered CSI drivers",
    )
    .or_else(|| message.split_once("does not contain driver ")?.1.split(' ').next());
    if let Some(driver) = driver {
        let fix = Fix::new(phrase!(
            "Install {driver}, or check why its DaemonSet has no ready pod on {node}."
        ))
        .list(
            "",
            &[
                "pods",
                "--all-namespaces",
                "--field-selector",
                &format!("spec.nodeName={node}"),
            ],
        );
        return explanation(
            phrase!("The storage driver {driver} does not run on the node {node}."),
            fix,
        );
    }
    if let Some((_, problem)) = message.split_once("hostPath type check failed: ") {
        let general = "Create the path on the node, or correct path and type of the hostPath volume.";
        let fix = logs::remedy(problem).unwrap_or(general);
        return explanation(phrase!("{failure}, because {problem}."), edit_workload(pod, fix));
    }
    if let Some(class) = between(message, "secrets-store.csi.x-k8s.io \"", "\" not found") {
        let fix = Fix::new(phrase!(
            "Create the SecretProviderClass {class} in the namespace of the pod."
        ))
        .list("", &["secretproviderclasses", "--all-namespaces"]);
        return explanation(
            phrase!("{failure}, because the SecretProviderClass {class} does not exist."),
            fix,
        );
    }
    if let Some(account) = between(message, "serviceaccounts \"", "\" not found") {
        let missing = ResourceRef::new("ServiceAccount", namespace(&pod.pod.metadata), account);
        let fix = Fix::new(phrase!("Create the service account {account}."))
            .command(Verb::Create("serviceaccount").of(&missing));
        let detail = phrase!("The pod gets no token, because the service account {account} does not exist.");
        return Explanation::new(Cause::ServiceAccountMissing, detail, fix);
    }
    match look_up(ERRORS, &message.to_lowercase()) {
        Some(MountError { cause, because, fix }) => Explanation::new(
            *cause,
            phrase!("{failure}, because {because:tr}."),
            inspect_pod(pod, *fix),
        ),
        None => {
            let fix = phrase!("Check {volume}, and the log of its storage driver on the node {node}.");
            let fix = logs::remedy(message).map_or(fix, Phrase::from);
            explanation(phrase!("{failure}."), inspect_pod(pod, fix))
        }
    }
}

/// Reports a volume that is still attached to another node.
fn in_use(pod: &PodContext<'_, '_>, volume: &Phrase, message: &str) -> Finding {
    let node = node_name(pod.pod).unwrap_or_default();
    let user = message.split_once("used by pod(s) ");
    let user = user.and_then(|(_, pods)| pods.split([',', ' ']).next());
    let is_user = |other: &&Pod| Some(name(&other.metadata)) == user;
    let sibling = pod.workload.pods.iter().copied().find(is_user);
    let stays = sibling.filter(|sibling| sibling.metadata.deletion_timestamp.is_none());
    let fix = stays.and_then(|_| stop_sharing(pod)).unwrap_or_else(|| {
        let text = match user {
            Some(user) => phrase!("Stop the pod {user} that uses the volume, or run both pods on one node."),
            None => "Check the other node. If it is shut down, delete it to release the volume.".into(),
        };
        Fix::new(text).list("", &["volumeattachments"])
    });
    let detail = phrase!("The node {node} cannot attach {volume}, because another node still uses it.");
    let finding = Explanation::new(Cause::VolumeMountFailed, detail, fix).report(pod);
    // A volume stays attached to a node that does not respond.
    let holder = sibling.and_then(node_name);
    let nodes = pod.index.cluster.nodes.iter();
    let failed = nodes.filter(|node| !is_ready(node) && holder.is_none_or(|holder| holder == name(&node.metadata)));
    finding.consequence_of(failed.map(|node| ResourceRef::of(&**node)))
}

/// Returns the fix for a Deployment whose pods compete for one volume.
pub(super) fn stop_sharing(pod: &PodContext<'_, '_>) -> Option<Fix> {
    const REASON: &str = "Only one pod can use the volume at a time.";
    let workload = &pod.workload.resource;
    if workload.kind != "Deployment" {
        return None;
    }
    Some(if pod.workload.desired > 1 {
        Fix::new("Run one replica. More replicas need a ReadWriteMany volume or a StatefulSet.")
            .remedies(Remedy::correct(workload, [("spec.replicas", json!(1))], REASON))
    } else {
        let fields = [
            ("spec.strategy.type", json!("Recreate")),
            ("spec.strategy.rollingUpdate", json!(null)),
        ];
        Fix::new("Set the strategy to Recreate, so that the old pod releases the volume first.")
            .remedies(Remedy::correct(workload, fields, REASON))
    })
}
