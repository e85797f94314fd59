//! Remedies that relax the demands of a pod that no node can meet.

use k8s_openapi::api::core::v1::PodAffinityTerm;
use opsdeck_api::{WorkloadKind, phrase};
use opsdeck_fields::FieldPath;
use opsdeck_resources::built_in::Json;
use serde_json::{Value, json};

use super::fit::{container_request, label, matches_requirement, node_selector, required_terms};
use crate::{
    facts::{
        PodContext,
        node::{is_cordoned, is_ready},
        selector,
    },
    model::{Remedy, spelling::is_misspelling},
    rules::{patch, services::containers},
};

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

/// Corrects or removes the labels of the node selector that no node has.
pub(super) fn selector(pod: &PodContext<'_, '_>) -> Option<Remedy> {
    let fields = node_selector(pod.pod).filter_map(|(key, wanted)| {
        let mut values = pod.index.cluster.nodes.iter().filter_map(|node| label(node, key));
        let meant = values.clone().filter(|value| is_misspelling(wanted, value)).min();
        values
            .all(|value| value != wanted)
            .then(|| (FieldPath::from("nodeSelector").child(key).to_string(), json!(meant)))
    });
    patch::pod(pod.workload, fields, "No node has these labels.")
}

/// Removes the rules of the node affinity that no node meets.
pub(super) fn node_affinity(pod: &PodContext<'_, '_>) -> Option<Remedy> {
    // The controller of a DaemonSet writes the affinity of its pods.
    if WorkloadKind::runs_per_node(&pod.workload.resource.kind) {
        return None;
    }
    let present = required_terms(pod)?;
    let (mut terms, nodes) = (present.to_vec(), &pod.index.cluster.nodes);
    for rules in terms.iter_mut().filter_map(|term| term.match_expressions.as_mut()) {
        rules.retain(|rule| {
            nodes
                .iter()
                .any(|node| matches_requirement(rule, label(node, &rule.key)))
        });
    }
    terms.retain(|term| term.match_expressions.as_ref().is_some_and(|rules| !rules.is_empty()));
    let rest = (!terms.is_empty() && terms != present).then(|| json!({"nodeSelectorTerms": terms}));
    let field = (format!("affinity.nodeAffinity.{REQUIRED}"), json!(rest));
    patch::pod(pod.workload, [field], "No node meets this node affinity.")
}

/// Turns the required terms of `podAffinity` or `podAntiAffinity` into preferences.
pub(super) fn prefer(pod: &PodContext<'_, '_>, kind: &str) -> Option<Remedy> {
    if !has_all_nodes(pod) {
        return None;
    }
    let affinity = pod.workload.spec()?.affinity.as_ref()?.to_value();
    let mut preferred = affinity[kind][PREFERRED].as_array().cloned().unwrap_or_default();
    let required = affinity[kind][REQUIRED].as_array()?.iter();
    preferred.extend(required.map(|term| json!({"weight": 100, "podAffinityTerm": term})));
    let fields = [(REQUIRED, Value::Null), (PREFERRED, preferred.into())];
    let fields = fields.map(|(field, value)| (format!("affinity.{kind}.{field}"), value));
    patch::pod(
        pod.workload,
        fields,
        phrase!("No node meets the {kind}, so it becomes a preference."),
    )
}

/// Returns whether a term selects another workload. Then the pods of that one are missing.
pub(super) fn awaits_workload(pod: &PodContext<'_, '_>, term: &PodAffinityTerm) -> bool {
    let workloads = pod.index.workloads_in(&pod.workload.resource.namespace);
    let stopped = workloads.filter(|other| other.ready == 0 && other.resource != pod.workload.resource);
    let mut labels = stopped.filter_map(|other| other.template?.metadata.as_ref()?.labels.as_ref());
    labels.any(|labels| {
        term.label_selector
            .as_ref()
            .is_some_and(|rules| selector::matches(rules, labels))
    })
}

pub(super) fn spread(pod: &PodContext<'_, '_>) -> Option<Remedy> {
    let spec = pod.workload.spec().filter(|_| has_all_nodes(pod))?;
    let constraints = spec.topology_spread_constraints.iter().flatten().enumerate();
    let required = constraints.filter(|(_, constraint)| constraint.when_unsatisfiable == "DoNotSchedule");
    let paths = required.map(|(position, _)| format!("topologySpreadConstraints[{position}].whenUnsatisfiable"));
    let reason = "No node meets the spread constraints, so they become a preference.";
    patch::pod(pod.workload, paths.map(|path| (path, json!("ScheduleAnyway"))), reason)
}

/// Returns false while a node is away. The rules of the pod can be met again when it returns.
fn has_all_nodes(pod: &PodContext<'_, '_>) -> bool {
    pod.index
        .cluster
        .nodes
        .iter()
        .all(|node| is_ready(node) && !is_cordoned(node))
}

/// Removes host ports from pods that their clients can reach through a Service.
pub(super) fn host_ports(pod: &PodContext<'_, '_>, is_taken: impl Fn(i32) -> bool) -> Option<Remedy> {
    let workload = pod.workload;
    if workload.services.is_empty() || WorkloadKind::runs_per_node(&workload.resource.kind) {
        return None;
    }
    let spec = workload.spec().filter(|spec| spec.host_network != Some(true))?;
    let fields = containers(spec).flat_map(|container| {
        let ports = container.ports.iter().flatten().enumerate();
        let taken = ports.filter(|(_, port)| port.host_port.is_some_and(&is_taken));
        taken.map(|(position, _)| patch::field(workload, &container.name, &format!("ports[{position}].hostPort"), ()))
    });
    patch::pod(
        workload,
        fields,
        "The host port is taken, and the Service of the pods does not need it.",
    )
}

/// Lowers the requests that take most of a node of the size `largest`. The limits stay.
pub(super) fn requests(pod: &PodContext<'_, '_>, resource: &str, largest: i64) -> Option<Remedy> {
    let spec = pod.pod.spec.as_ref()?;
    let share = largest.checked_div(2 * i64::try_from(spec.containers.len()).ok()?)?;
    let path = FieldPath::from("resources.requests").child(resource);
    let amount = patch::small_request(resource);
    let large = containers(spec).filter(|container| container_request(container, resource) > share);
    let fields = large.map(|container| patch::field(pod.workload, &container.name, &path, amount));
    let reason =
        phrase!("No node can meet the {resource:tr} request. Adjust {amount} to the real use when the pods run.");
    patch::pod(pod.workload, fields, &reason)
}
