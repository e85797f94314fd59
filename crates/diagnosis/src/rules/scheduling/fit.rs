//! Compares pods with the nodes that could run them.

use k8s_openapi::{
    api::core::v1::{
        Container, Node, NodeSelectorRequirement, NodeSelectorTerm, PodSpec, ResourceRequirements, Taint, Toleration,
    },
    apimachinery::pkg::api::resource::Quantity,
};

use crate::{
    facts::{
        PodContext,
        lean::Pod,
        metadata::name,
        node::{is_cordoned, is_ready, taints},
    },
    model::{ResourceRef, quantity},
    rules::storage,
};

/// Taints with this prefix mark problems of a node, except the one of cordoned nodes.
const PROBLEM_TAINT_PREFIX: &str = "node.kubernetes.io/";
const CORDON_TAINT: &str = "node.kubernetes.io/unschedulable";

/// Returns whether `kubectl get nodes` shows a node as part of the control plane.
pub(super) fn is_control_plane(node: &Node) -> bool {
    ["control-plane", "master"].iter().any(|role| {
        label(node, &format!("node-role.kubernetes.io/{role}")).is_some()
            || label(node, "kubernetes.io/role") == Some(*role)
    })
}

/// Parses an amount, CPU in millicores.
fn amount(quantity: Option<&Quantity>, resource: &str) -> i64 {
    let parse = if resource == "cpu" {
        quantity::millicores
    } else {
        quantity::bytes
    };
    quantity.and_then(|quantity| parse(&quantity.0)).unwrap_or(0)
}

pub(super) fn container_request(container: &Container, resource: &str) -> i64 {
    amount(request(container.resources.as_ref(), resource), resource)
}

/// Returns the request of the whole pod, which replaces those of its containers.
pub(super) fn pod_level_request(spec: &PodSpec, resource: &str) -> Option<i64> {
    request(spec.resources.as_ref(), resource).map(|request| amount(Some(request), resource))
}

fn request<'a>(resources: Option<&'a ResourceRequirements>, resource: &str) -> Option<&'a Quantity> {
    resources?.requests.as_ref()?.get(resource)
}

pub(super) fn is_sidecar(init_container: &Container) -> bool {
    init_container.restart_policy.as_deref() == Some("Always")
}

/// Returns how much of a resource a pod requests, as `PodRequests` in `k8s.io/component-helpers`
/// computes it.
pub(super) fn requested(pod: &Pod, resource: &str) -> i64 {
    let Some(spec) = &pod.spec else { return 0 };
    // Init containers run one after the other, next to the sidecars that have started before.
    let (mut sidecars, mut peak) = (0_i64, 0);
    for container in spec.init_containers.iter().flatten() {
        let running = sidecars.saturating_add(container_request(container, resource));
        peak = running.max(peak);
        if is_sidecar(container) {
            sidecars = running;
        }
    }
    let requests = spec
        .containers
        .iter()
        .map(|container| container_request(container, resource));
    let containers = requests.fold(sidecars, i64::saturating_add).max(peak);
    let overhead = spec.overhead.as_ref().and_then(|overhead| overhead.get(resource));
    let total = pod_level_request(spec, resource).unwrap_or(containers);
    total.saturating_add(amount(overhead, resource))
}

pub(super) fn allocatable(node: &Node, resource: &str) -> i64 {
    let resources = node.status.as_ref().and_then(|status| status.allocatable.as_ref());
    amount(resources.and_then(|resources| resources.get(resource)), resource)
}

/// Returns the terms of the required node affinity. One of them must match.
pub(super) fn required_terms<'a>(pod: &PodContext<'_, 'a>) -> Option<&'a [NodeSelectorTerm]> {
    // In recordings of `kubectl describe`, only the template has the affinity.
    let mut specs = [pod.pod.spec.as_deref(), pod.workload.spec()].into_iter().flatten();
    let affinity = specs.find_map(|spec| spec.affinity.as_ref()?.node_affinity.as_ref())?;
    let required = affinity.required_during_scheduling_ignored_during_execution.as_ref()?;
    Some(&required.node_selector_terms)
}

/// Returns the nodes that match the node selector and the node affinity of the pod.
pub(super) fn selected_nodes<'a>(pod: &PodContext<'_, 'a>) -> Vec<&'a Node> {
    let nodes = pod.index.cluster.nodes.iter().map(|node| &**node);
    let terms = required_terms(pod);
    nodes
        .filter(|node| matches_selector(pod.pod, node) && terms.is_none_or(|terms| matches_any(terms, node)))
        .collect()
}

/// Returns the selected nodes that can also reach the volumes of the pod.
pub(super) fn matching_nodes<'a>(pod: &PodContext<'_, 'a>) -> Vec<&'a Node> {
    let mut nodes = selected_nodes(pod);
    for (_, terms) in storage::locations(pod) {
        nodes.retain(|node| matches_any(terms, node));
    }
    nodes
}

/// Returns whether neither a cordon nor a taint keeps the pod from a node.
pub(super) fn is_open(pod: &Pod, node: &Node) -> bool {
    !is_cordoned(node) && untolerated_taints(pod, node).next().is_none()
}

/// Returns the nodes that could run the pod if they had no problem.
pub(super) fn failed_nodes(pod: &PodContext<'_, '_>) -> Vec<ResourceRef> {
    let has_problem = |node: &Node| {
        let mut taints = untolerated_taints(pod.pod, node);
        !is_ready(node) || taints.any(|taint| taint.key.starts_with(PROBLEM_TAINT_PREFIX))
    };
    let nodes = usable_nodes(pod).into_iter();
    nodes
        .filter(|node| has_problem(node) && !is_cordoned(node))
        .map(ResourceRef::of)
        .collect()
}

/// Returns the nodes that could run the pod, if they were empty and had no problems.
pub(crate) fn usable_nodes<'a>(pod: &PodContext<'_, 'a>) -> Vec<&'a Node> {
    let nodes = matching_nodes(pod).into_iter();
    nodes.filter(|node| fits(pod.pod, node)).collect()
}

/// Returns whether an empty node without problems could run the pod.
pub(super) fn fits(pod: &Pod, node: &Node) -> bool {
    let is_large_enough = |resource| {
        let size = allocatable(node, resource);
        size == 0 || requested(pod, resource) <= size
    };
    untolerated_taints(pod, node).all(|taint| taint.key.starts_with(PROBLEM_TAINT_PREFIX))
        && is_large_enough("cpu")
        && is_large_enough("memory")
}

pub(super) fn node_selector(pod: &Pod) -> impl Iterator<Item = (&str, &str)> {
    let labels = pod.spec.iter().flat_map(|spec| spec.node_selector.iter().flatten());
    labels.map(|(key, value)| (key.as_str(), value.as_str()))
}

pub(super) fn matches_selector(pod: &Pod, node: &Node) -> bool {
    node_selector(pod).all(|(key, value)| label(node, key) == Some(value))
}

fn matches_any(terms: &[NodeSelectorTerm], node: &Node) -> bool {
    terms.iter().any(|term| matches_term(term, node))
}

fn matches_term(term: &NodeSelectorTerm, node: &Node) -> bool {
    let labels = term.match_expressions.iter().flatten();
    let fields = term.match_fields.iter().flatten();
    labels.clone().chain(fields.clone()).next().is_some()
        && labels
            .into_iter()
            .all(|rule| matches_requirement(rule, label(node, &rule.key)))
        && fields
            .into_iter()
            .all(|rule| matches_requirement(rule, Some(name(&node.metadata))))
}

pub(super) fn matches_requirement(rule: &NodeSelectorRequirement, value: Option<&str>) -> bool {
    let values = rule.values.as_deref().unwrap_or_default();
    let is_listed = value.is_some_and(|value| values.iter().any(|listed| listed == value));
    let compare = || Some((value?.parse::<i64>().ok()?, values.first()?.parse::<i64>().ok()?));
    match rule.operator.as_str() {
        "In" => is_listed,
        "NotIn" => !is_listed,
        "Exists" => value.is_some(),
        "DoesNotExist" => value.is_none(),
        "Gt" => compare().is_some_and(|(value, limit)| value > limit),
        "Lt" => compare().is_some_and(|(value, limit)| value < limit),
        _ => true,
    }
}

pub(super) fn label<'a>(node: &'a Node, key: &str) -> Option<&'a str> {
    node.metadata.labels.as_ref()?.get(key).map(String::as_str)
}

/// Returns the taints that keep the pod from the node. Cordoned nodes are a cause of their own.
pub(super) fn untolerated_taints<'a>(pod: &'a Pod, node: &'a Node) -> impl Iterator<Item = &'a Taint> {
    let tolerations = pod.spec.as_ref().and_then(|spec| spec.tolerations.as_deref());
    let tolerations = tolerations.unwrap_or_default();
    taints(node)
        .iter()
        .filter(|taint| taint.effect != "PreferNoSchedule" && taint.key != CORDON_TAINT)
        .filter(|taint| !tolerations.iter().any(|toleration| tolerates(toleration, taint)))
}

fn tolerates(toleration: &Toleration, taint: &Taint) -> bool {
    let is_empty = |text: &Option<String>| text.as_deref().unwrap_or_default().is_empty();
    let key_matches = is_empty(&toleration.key) || toleration.key.as_deref() == Some(&taint.key);
    let effect_matches = is_empty(&toleration.effect) || toleration.effect.as_deref() == Some(&taint.effect);
    let value_matches = toleration.operator.as_deref() == Some("Exists")
        || toleration.value.as_deref().unwrap_or_default() == taint.value.as_deref().unwrap_or_default();
    key_matches && effect_matches && value_matches
}
