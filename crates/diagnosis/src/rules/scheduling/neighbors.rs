//! Rules that depend on the other pods of a node: host ports, pod affinity and topology spread.

use std::collections::{BTreeSet, HashSet};

use k8s_openapi::api::core::v1::{Affinity, PodAffinityTerm};
use opsdeck_api::{Phrase, phrase};
use serde_json::json;

use super::{edits, fit::matching_nodes, message::Reason};
use crate::{
    facts::{
        PodContext,
        lean::Pod,
        metadata::name,
        pod::{host_ports as ports_of, node_name},
        selector,
    },
    model::{Cause, Fix, Remedy, ResourceRef},
    rules::explanation::{Explanation, edit_workload, list},
};

/// Returns the Service for which the load balancer of k3s and RKE2 runs a pod.
pub(super) fn load_balancer(pod: &Pod) -> Option<ResourceRef> {
    let labels = pod.metadata.labels.as_ref()?;
    let label = |key: &str| labels.get(&format!("svccontroller.k3s.cattle.io/{key}"));
    // Before version 1.24, the pods run in the namespace of the Service.
    let namespace = label("svcnamespace").or(pod.metadata.namespace.as_ref())?;
    Some(ResourceRef::new("Service", namespace, label("svcname")?))
}

/// Names the host ports of the pod that are taken, and the workload that has them.
pub(super) fn host_ports(pod: &PodContext<'_, '_>) -> Explanation {
    let wanted: BTreeSet<(i32, &str)> = ports_of(pod.pod).collect();
    let nodes: HashSet<&str> = matching_nodes(pod).iter().map(|node| name(&node.metadata)).collect();
    let holder = pod.index.pods_with_host_ports().find(|(_, other)| {
        node_name(other).is_some_and(|node| nodes.is_empty() || nodes.contains(node))
            && ports_of(other).any(|port| wanted.contains(&port))
    });
    let is_taken = |port: &&(i32, &str)| holder.is_none_or(|(_, other)| ports_of(other).any(|held| held == **port));
    let numbers: BTreeSet<i32> = wanted.iter().filter(is_taken).map(|(number, _)| *number).collect();
    let removal = edits::host_ports(pod, |port| numbers.contains(&port));
    let ports = match numbers.len() {
        0 => "the host port".into(),
        1 => phrase!("the host port {}", list(numbers)),
        _ => phrase!("the host ports {}", list(numbers)),
    };
    let explanation = |detail: Phrase, fix| Explanation::new(Cause::HostPortConflict, detail, fix).remedies(removal);
    let Some((workload, other)) = holder else {
        let detail = phrase!("Another pod uses {ports} on each node that the pod can use.");
        return explanation(detail, change_ports(pod, &ports, &"stop the other pod".into()));
    };
    if workload.resource == pod.workload.resource {
        let detail = phrase!("Other pods of the workload use {ports} on each node that the pod can use.");
        let fix = replace_old_pods_first(pod)
            .unwrap_or_else(|| edit_workload(pod, "Run at most one replica per node, or remove the host port."));
        return explanation(detail, fix);
    }
    let holder = load_balancer(other).unwrap_or_else(|| workload.resource.clone());
    let node = node_name(other).unwrap_or_default();
    let detail = phrase!("{holder} already uses {ports} on the node {node}.");
    explanation(
        detail,
        change_ports(pod, &ports, &phrase!("move {holder} to other ports")),
    )
}

/// Returns the fix that changes the ports where they are set. k3s would undo an edit of its
/// DaemonSet.
fn change_ports(pod: &PodContext<'_, '_>, ports: &Phrase, alternative: &Phrase) -> Fix {
    match load_balancer(pod.pod) {
        Some(service) => Fix::new(phrase!("Give {service} other ports, or {alternative}.")).edit(&service),
        None => edit_workload(pod, phrase!("Change {ports} in the workload, or {alternative}.")),
    }
}

/// Returns the fix for a rolling update whose old pods keep the new pod from all nodes.
fn replace_old_pods_first(pod: &PodContext<'_, '_>) -> Option<Fix> {
    let fields = [
        ("spec.strategy.rollingUpdate.maxSurge", json!(0)),
        ("spec.strategy.rollingUpdate.maxUnavailable", json!(1)),
    ];
    let workload = pod.workload;
    let is_surge = workload.resource.kind == "Deployment" && workload.ready >= workload.desired;
    is_surge.then(|| {
        let remedy = Remedy::correct(
            &workload.resource,
            fields,
            "The old pods keep the new one from all nodes.",
        );
        Fix::new("Let the rollout stop an old pod before it starts a new one.").remedies(remedy)
    })
}

/// Returns the affinity of a pod. In recordings of `kubectl describe`, only the template has it.
fn affinity_of<'a>(pod: &PodContext<'_, 'a>) -> Option<&'a Affinity> {
    let mut specs = [pod.pod.spec.as_deref(), pod.workload.spec()].into_iter().flatten();
    specs.find_map(|spec| spec.affinity.as_ref())
}

/// Describes the pods that a term selects: "a pod with app=cache".
fn selected_pod(term: &PodAffinityTerm) -> Phrase {
    let selector = term.label_selector.iter();
    let pairs = selector
        .clone()
        .flat_map(|selector| selector.match_labels.iter().flatten());
    let rules = selector.flat_map(|selector| selector.match_expressions.iter().flatten());
    let rules = rules.map(|rule| {
        format!(
            "{} {} ({})",
            rule.key,
            rule.operator,
            list(rule.values.iter().flatten())
        )
    });
    match list(pairs.map(|(key, value)| format!("{key}={value}")).chain(rules)) {
        labels if labels.is_empty() => "another pod".into(),
        labels => phrase!("a pod with {labels}"),
    }
}

fn domain(topology_key: &str) -> &str {
    match topology_key {
        "kubernetes.io/hostname" => "node",
        "topology.kubernetes.io/zone" => "zone",
        "topology.kubernetes.io/region" => "region",
        key => key,
    }
}

pub(super) fn affinity(pod: &PodContext<'_, '_>) -> Explanation {
    let rules = affinity_of(pod).and_then(|affinity| affinity.pod_affinity.as_ref());
    let terms = rules.and_then(|rules| rules.required_during_scheduling_ignored_during_execution.as_ref());
    let term = terms.and_then(|terms| terms.first());
    let detail = match term {
        Some(term) => phrase!(
            "The pod must share its {:tr} with {}. No node that it can use meets this rule.",
            domain(&term.topology_key),
            selected_pod(term)
        ),
        None => "No node runs the pods that the affinity rules require.".into(),
    };
    let fix = edit_workload(pod, "Start the required pod, or correct podAffinity in the workload.");
    let unmet = term.filter(|term| !edits::awaits_workload(pod, term));
    Explanation::new(Cause::PodAffinityMismatch, detail, fix)
        .remedies(unmet.and_then(|_| edits::prefer(pod, "podAffinity")))
}

pub(super) fn anti_affinity(pod: &PodContext<'_, '_>, reason: Reason<'_>) -> Explanation {
    let explanation = |detail: Phrase, fix| Explanation::new(Cause::PodAntiAffinityConflict, detail, fix);
    let relax = || {
        edit_workload(
            pod,
            "Add a node. Make the podAntiAffinity preferred only if the pods may fail together.",
        )
    };
    let rules = affinity_of(pod).and_then(|affinity| affinity.pod_anti_affinity.as_ref());
    let terms = rules.and_then(|rules| rules.required_during_scheduling_ignored_during_execution.as_ref());
    let term = terms.and_then(|terms| terms.first());
    let Some(term) = term else {
        if reason.text.contains("existing pods") {
            let fix = "Add a node. Relax the podAntiAffinity of the other workload only if it may run beside this pod.";
            let detail = "The anti-affinity rules of running pods exclude the pod from their nodes.";
            return explanation(detail.into(), Fix::new(fix));
        }
        let detail = "Each node already runs a pod that the anti-affinity rules exclude.";
        return explanation(detail.into(), relax());
    };
    let domain = domain(&term.topology_key);
    let detail = phrase!(
        "The pod must not share its {domain:tr} with {}, and each {domain:tr} that it can use has one.",
        selected_pod(term)
    );
    let labels = term.label_selector.as_ref().zip(pod.pod.metadata.labels.as_ref());
    let selects_itself = labels.is_some_and(|(rules, labels)| selector::matches(rules, labels));
    let rollout = replace_old_pods_first(pod).filter(|_| selects_itself);
    explanation(detail, rollout.unwrap_or_else(relax)).remedies(edits::prefer(pod, "podAntiAffinity"))
}

pub(super) fn spread(pod: &PodContext<'_, '_>, reason: Reason<'_>) -> Explanation {
    let constraints = pod.pod.spec.iter();
    let constraints = constraints.flat_map(|spec| spec.topology_spread_constraints.iter().flatten());
    let required = constraints.filter(|constraint| constraint.when_unsatisfiable == "DoNotSchedule");
    let keys = match list(required.map(|constraint| &constraint.topology_key)) {
        keys if keys.is_empty() => keys,
        keys => phrase!(" ({keys})"),
    };
    let (detail, fix) = if reason.text.contains("missing required label") {
        (
            phrase!("The nodes lack a topology label of the spread constraints{keys}."),
            "Correct topologyKey in the workload, or label the nodes.",
        )
    } else {
        (
            phrase!("The topology spread constraints{keys} allow no free node."),
            "Add a node where the fewest replicas run. Raise maxSkew or use ScheduleAnyway only if the pods may fail together.",
        )
    };
    Explanation::new(Cause::TopologySpreadConflict, detail, edit_workload(pod, fix)).remedies(edits::spread(pod))
}
