//! Pods for which the container runtime or the network plugin cannot create a sandbox.

use opsdeck_api::{Phrase, diagnosis::EvidenceOrigin, phrase};

use super::{CHECK_NETWORK, FREE_DISK, RESTART_RUNTIME};
use crate::{
    facts::{
        Index, PodContext,
        event::{event_evidence, event_message},
        pod::{node_name, not_ready_since},
    },
    logs::messages::Messages,
    model::{Cause, Fix, ResourceRef, Symptom},
    rules::{explanation::edit_workload, waiting::START_TIME},
};

/// Finds pods that wait because the container runtime or the network plugin of their node fails.
pub(crate) fn check(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let is_creating = pod.containers().any(|container| container.is_creating());
    let event = pod.start_failures(&["FailedCreatePodSandBox"]).next();
    let event = event.filter(|_| is_creating)?;
    let message = event_message(event).to_lowercase();
    let contains = |texts: &[&str]| texts.iter().any(|text| message.contains(text));
    let node = node_name(pod.pod)?;
    if contains(&["no runtime for", "runtime handler"]) {
        let detail = phrase!("The node {node} does not have the container runtime that the RuntimeClass names.");
        let symptom = pod.symptom(Cause::ContainerRuntimeUnavailable, detail);
        let fix = Fix::new("Correct runtimeClassName in the workload, or install the runtime on the node.")
            .list("", &["runtimeclasses"]);
        return Some(symptom.evidence([event_evidence(event)]).fix(fix));
    }
    let has_own_users = pod.pod.spec.as_ref().and_then(|spec| spec.host_users) == Some(false);
    if has_own_users && contains(&["idmap", "mapped mount", "user namespace"]) {
        let detail = phrase!("The node {node} cannot create the user namespace that hostUsers: false asks for.");
        let symptom = pod.symptom(Cause::InvalidSecurityContext, detail);
        let fix = "Use nodes whose kernel, file systems and runtime support ID-mapped mounts. Remove hostUsers only if the pods need no such isolation.";
        return Some(symptom.evidence([event_evidence(event)]).fix(edit_workload(pod, fix)));
    }
    // containerd says "failed to setup network for sandbox", CRI-O "failed to create pod network
    // sandbox". The kubelet gets the status Unavailable if nobody answers on the runtime's socket.
    let (cause, detail, fix) = if Messages::AddressShortage.matches(event_message(event)) {
        let subnet = subnet(pod.index, node, &message);
        let detail = phrase!("New pods on the node {node} get no IP address, because none is free in {subnet}.");
        let fix = "Enlarge the subnet or add another one, or run fewer pods there. If it has free addresses, check \
                   the network plugin on the node for leaked ones and for its limit per node.";
        (Cause::NodeNetworkUnavailable, detail, fix)
    } else if contains(&["sandbox image"]) {
        let detail = phrase!("The node {node} cannot pull the pause image, which each pod needs.");
        let fix = "Let the node reach the registry, or set the sandbox image of its runtime to a mirror.";
        (Cause::RegistryUnreachable, detail, fix)
    } else if contains(&["no space left on device"]) {
        let detail = phrase!("The disk of the node {node} is full, so no pod can start there.");
        (Cause::NodeDiskPressure, detail, FREE_DISK)
    } else if contains(&["name is reserved", "is reserved for"]) {
        // The kubelet has repeated a request on which the runtime still works.
        not_ready_since(pod.pod).filter(|since| pod.index.age(*since) >= START_TIME)?;
        let detail = phrase!("The container runtime of the node {node} does not finish the creation of pods.");
        let fix = "Check the load of the node and of its disk. Then restart its container runtime.";
        (Cause::ContainerRuntimeUnavailable, detail, fix)
    } else if contains(&["network"]) {
        let detail = phrase!("New pods on the node {node} get no network.");
        let fix = Messages::NetworkPlugins.advice(event_message(event));
        (Cause::NodeNetworkUnavailable, detail, fix.unwrap_or(CHECK_NETWORK))
    } else if contains(&["code = unavailable"]) {
        let detail = phrase!("The container runtime of the node {node} does not respond, so no pod can start there.");
        (Cause::ContainerRuntimeUnavailable, detail, RESTART_RUNTIME)
    } else {
        return None;
    };
    let resource = ResourceRef::new("Node", "", node);
    let fix = Fix::new(fix).describe(&resource);
    Some(
        Symptom::new(cause, resource, pod.workload.severity(), detail)
            .since(not_ready_since(pod.pod))
            .evidence([event_evidence(event)])
            .affects([pod.workload.resource.clone()])
            .fix(fix),
    )
}

/// Returns whether a symptom has no better advice than to check the network plugin.
pub(super) fn lacks_specific_fix(symptom: &Symptom) -> bool {
    let message = symptom
        .evidence
        .first()
        .filter(|fact| fact.origin == EvidenceOrigin::Event);
    message.is_none_or(|event| {
        !Messages::NetworkPlugins.matches(&event.text) && !Messages::AddressShortage.matches(&event.text)
    })
}

/// Names the subnet from which the pods of a node get their addresses.
fn subnet(index: &Index<'_>, node: &str, message: &str) -> Phrase {
    if let Some((_, range)) = message.split_once("in range set: ") {
        return phrase!("the subnet {}", range.split(' ').next().unwrap_or(range));
    }
    // The AWS VPC CNI uses the subnet of the node. Kubernetes knows only an address in it.
    let address = index
        .node(node)
        .filter(|_| message.contains("aws-cni"))
        .and_then(|node| {
            let mut addresses = node.status.as_ref()?.addresses.iter().flatten();
            addresses.find(|address| address.type_ == "InternalIP")
        });
    match address {
        Some(address) => phrase!("the subnet of the node ({})", address.address),
        None => "the subnet for its pods".into(),
    }
}
