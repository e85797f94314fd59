//! Volumes that the node cannot attach or mount.

use opsdeck_api::{Phrase, phrase};
use serde_json::json;

use crate::{
    facts::{
        PodContext,
        event::{event_evidence, event_message},
        lean::{Event, Pod},
        metadata::{name, namespace},
        node::is_ready,
        pod::node_name,
    },
    logs::{built_in, messages::Messages},
    model::{
        Cause, Fix, Remedy, ResourceRef, Symptom, Verb,
        text::{between, contains_any},
    },
    rules::explanation::{Explanation, edit_workload, inspect_pod},
};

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
pub(crate) fn check_mounts(pod: &PodContext<'_, '_>) -> Option<Symptom> {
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
    let symptom = if contains_any(message, IN_USE) {
        in_use(pod, &volume, message)
    } else {
        explain(pod, &volume, message).report(pod)
    };
    Some(symptom.evidence([event_evidence(event)]))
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
        let fix = built_in::specific_remedy(problem).unwrap_or(general);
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
    match Messages::Mounts.explain(message) {
        Some((cause, because, fix)) => Explanation::new(
            cause,
            phrase!("{failure}, because {because:tr}."),
            inspect_pod(pod, fix),
        ),
        None => {
            let fix = phrase!("Check {volume}, and the log of its storage driver on the node {node}.");
            let fix = built_in::specific_remedy(message).map_or(fix, Phrase::from);
            explanation(phrase!("{failure}."), inspect_pod(pod, fix))
        }
    }
}

/// Reports a volume that is still attached to another node.
fn in_use(pod: &PodContext<'_, '_>, volume: &Phrase, message: &str) -> Symptom {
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
    let symptom = Explanation::new(Cause::VolumeMountFailed, detail, fix).report(pod);
    // A volume stays attached to a node that does not respond.
    let holder = sibling.and_then(node_name);
    let nodes = pod.index.cluster.nodes.iter();
    let failed = nodes.filter(|node| !is_ready(node) && holder.is_none_or(|holder| holder == name(&node.metadata)));
    symptom.consequence_of(failed.map(|node| ResourceRef::of(&**node)))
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
