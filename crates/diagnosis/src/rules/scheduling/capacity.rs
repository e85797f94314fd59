//! Nodes that have too little room for a pod.

use k8s_openapi::api::core::v1::Node;
use opsdeck_api::{Phrase, WorkloadKind, phrase};

use super::{
    edits,
    fit::{allocatable, container_request, is_open, is_sidecar, matching_nodes, pod_level_request, requested},
    message::{Filter, Reason},
    surge,
};
use crate::{
    facts::{PodContext, metadata::name},
    model::{Cause, Fix, Verb},
    rules::explanation::{Explanation, edit_workload, list},
};

/// Explains a reason about resources or the number of pods.
pub(super) fn explain(pod: &PodContext<'_, '_>, reason: Reason<'_>, reasons: &[Reason<'_>]) -> Explanation {
    let mut nodes = matching_nodes(pod);
    if nodes.iter().any(|node| is_open(pod.pod, node)) {
        nodes.retain(|node| is_open(pod.pod, node));
    }
    // Free room does not help a pod that is larger than every node.
    let is_impossible = |resource: &&str| (1..requested(pod.pod, resource)).contains(&largest(&nodes, resource));
    let impossible = reasons.iter().filter_map(resource).find(is_impossible);
    match impossible.or(resource(&reason)) {
        Some(resource) if impossible.is_some() || missing_device(pod, &reason).is_some() => {
            shortage(pod, &nodes, resource)
        }
        Some(resource) => surge::explain(pod, resource, shortage(pod, &nodes, resource)),
        None => surge::explain(pod, "pods", pod_limit(pod, &nodes)),
    }
}

/// Reads "Insufficient nvidia.com/gpu".
fn resource<'m>(reason: &Reason<'m>) -> Option<&'m str> {
    let (_, rest) = reason.text.split_once("Insufficient ")?;
    rest.split([' ', ','])
        .next()
        .filter(|_| reason.filter == Filter::Resources)
}

/// Returns the resource of a reason if no node that the pod can use offers any of it.
pub(super) fn missing_device<'m>(pod: &PodContext<'_, '_>, reason: &Reason<'m>) -> Option<&'m str> {
    let nodes = matching_nodes(pod);
    resource(reason).filter(|resource| !nodes.is_empty() && largest(&nodes, resource) == 0)
}

fn largest(nodes: &[&Node], resource: &str) -> i64 {
    nodes.iter().map(|node| allocatable(node, resource)).max().unwrap_or(0)
}

/// Compares the request of a pod with the largest node that it can use.
fn shortage(pod: &PodContext<'_, '_>, nodes: &[&Node], resource: &str) -> Explanation {
    let (cause, unit) = match resource {
        "cpu" => (Cause::InsufficientCPU, "CPU"),
        "memory" => (Cause::InsufficientMemory, resource),
        _ => (Cause::InsufficientResource, resource),
    };
    let (requested, largest) = (requested(pod.pod, resource), largest(nodes, resource));
    // Each node has CPU, memory and storage. Devices need a driver.
    let is_device = !matches!(resource, "cpu" | "memory" | "ephemeral-storage");
    if is_device && largest == 0 && !nodes.is_empty() {
        let fix = if resource.starts_with("hugepages-") {
            phrase!("Reserve {resource} on a node and restart its kubelet, or remove the request.")
        } else {
            phrase!("Add a node with {resource}. If a node has the device, check the pods of its device plugin.")
        };
        let detail = phrase!("No node that the pod can use offers {resource}.");
        return Explanation::new(cause, detail, Fix::new(fix).command(Verb::Describe.with(&["nodes"])));
    }
    let amount = format_amount(requested, resource);
    let request = phrase!("The pod requests {amount} {unit:tr}{}", shares(pod, resource));
    let lower = edits::requests(pod, resource, largest).filter(|_| !is_device && largest > 0);
    if (1..requested).contains(&largest) {
        let largest = format_amount(largest, resource);
        let fix = phrase!("Lower the {unit:tr} request from {amount} to less than {largest}, or add a larger node.");
        let detail = phrase!("{request}, but the largest node has {largest}.");
        return Explanation::new(cause, detail, edit_workload(pod, fix)).remedies(lower);
    }
    if requested == 0 {
        let detail = phrase!("No node that the pod can use has enough {unit:tr} left.");
        return Explanation::new(
            cause,
            detail,
            make_room(pod, nodes, &phrase!("lower {unit:tr} requests")),
        );
    }
    let detail = phrase!("{request}. No node that it can use has that much left.");
    let alternative = phrase!("lower the {unit:tr} request of {amount} or that of other pods");
    // Every node runs some pods of the system, so none ever has all of its room left.
    let takes_whole_node = requested > largest / 10 * 9 && pod.workload.ready == 0 && !pod.workload.is_batch();
    Explanation::new(cause, detail, make_room(pod, nodes, &alternative)).remedies(lower.filter(|_| takes_whole_node))
}

/// Lists the containers that add up to the request, if there are several: " (app 3, proxy 2)".
fn shares(pod: &PodContext<'_, '_>, resource: &str) -> Phrase {
    let spec = pod.pod.spec.as_ref();
    let Some(spec) = spec.filter(|spec| pod_level_request(spec, resource).is_none()) else {
        return Phrase::default();
    };
    let sidecars = spec.init_containers.iter().flatten().filter(|init| is_sidecar(init));
    let shares: Vec<(&str, i64)> = (spec.containers.iter().chain(sidecars))
        .map(|container| (container.name.as_str(), container_request(container, resource)))
        .filter(|(_, amount)| *amount > 0)
        .collect();
    let total = shares.iter().map(|(_, amount)| *amount).fold(0, i64::saturating_add);
    if shares.len() < 2 || total != requested(pod.pod, resource) {
        return Phrase::default();
    }
    let shares = shares.into_iter();
    let shares = shares.map(|(container, amount)| format!("{container} {}", format_amount(amount, resource)));
    phrase!(" ({})", list(shares))
}

fn pod_limit(pod: &PodContext<'_, '_>, nodes: &[&Node]) -> Explanation {
    let detail = match largest(nodes, "pods") {
        0 => "The nodes run their maximum number of pods.".into(),
        limit => phrase!("The nodes run their maximum number of pods, which is at most {limit}."),
    };
    let fix = make_room(pod, nodes, &"raise maxPods of the kubelets".into());
    Explanation::new(Cause::TooManyPods, detail, fix)
}

fn make_room(pod: &PodContext<'_, '_>, nodes: &[&Node], alternative: &Phrase) -> Fix {
    // The pod of a DaemonSet is tied to its node, so a new node does not help it.
    if !WorkloadKind::runs_per_node(&pod.workload.resource.kind) {
        return Fix::new(phrase!("Add a node, or {alternative}.")).command(Verb::Describe.with(&["nodes"]));
    }
    let (node, command) = match nodes {
        [node] => {
            let node = name(&node.metadata);
            (phrase!("the node {node}"), Verb::Describe.with(&["node", node]))
        }
        _ => ("its node".into(), Verb::Describe.with(&["nodes"])),
    };
    let text = phrase!("Move other pods away from {node}, give the DaemonSet a higher priority, or {alternative}.");
    Fix::new(text).command(command)
}

fn format_amount(amount: i64, resource: &str) -> String {
    const GIB: i64 = 1 << 30;
    let is_bytes = matches!(resource, "memory" | "ephemeral-storage") || resource.starts_with("hugepages-");
    match resource {
        "cpu" if amount % 1000 == 0 => (amount / 1000).to_string(),
        "cpu" => format!("{amount}m"),
        _ if is_bytes && amount >= GIB => {
            // Rounds down to two digits.
            let hundredths = amount / (GIB / 100);
            let text = format!("{}.{:02}", hundredths / 100, hundredths % 100);
            format!("{}Gi", text.trim_end_matches('0').trim_end_matches('.'))
        }
        _ if is_bytes => format!("{}Mi", amount >> 20),
        _ => amount.to_string(),
    }
}
