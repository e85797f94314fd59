//! Pods that have a node, but the node refuses them or does not exist.

use std::cmp::Reverse;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};

use crate::{
    facts::{
        PodContext,
        pod::{condition, failure_reason, node_name, not_ready_since, phase},
    },
    model::{Cause, Evidence, Fix, ResourceRef, Symptom, Verb},
    rules::{
        explanation::{Explanation, edit_workload},
        patch,
    },
};

/// Starts of the kubelet's reasons to refuse a pod, with the cause and the end of the sentence that
/// describes it. The scheduler did not choose the node, or the node has changed since.
const REFUSALS: &[(&str, Cause, &str)] = &[
    ("OutOfcpu", Cause::InsufficientCPU, "it has too little CPU left"),
    (
        "OutOfmemory",
        Cause::InsufficientMemory,
        "it has too little memory left",
    ),
    ("OutOfpods", Cause::TooManyPods, "it runs its maximum number of pods"),
    ("OutOf", Cause::InsufficientResource, "it lacks a requested resource"),
    ("NodeAffinity", Cause::NodeAffinityMismatch, "its labels do not match"),
    ("NodeName", Cause::NodeAffinityMismatch, "the pod names another node"),
    ("NodePorts", Cause::HostPortConflict, "a host port is in use"),
    ("Taint", Cause::TaintNotTolerated, "the pod does not tolerate its taint"),
];

/// The status of a refused pod stays long after its replacement runs.
const REFUSAL_TTL: SignedDuration = SignedDuration::from_mins(10);

fn remove_node_name(pod: &PodContext<'_, '_>) -> Fix {
    let named = pod
        .workload
        .template
        .and_then(|template| template.spec.as_ref()?.node_name.as_ref());
    edit_workload(
        pod,
        "Remove nodeName from the workload, so that the scheduler selects a node.",
    )
    .remedies(named.and_then(|_| patch::remove(pod.workload, "nodeName", "This node cannot run the pods.")))
}

/// Reports a pod that is assigned to a node by name, although the node does not exist.
pub(super) fn check_node_name(pod: &PodContext<'_, '_>, node: &str) -> Option<Symptom> {
    let is_new = pod.containers().next().is_none() && phase(pod.pod) == "Pending";
    // The scheduler chose a node that has since been deleted. Kubernetes replaces such a pod.
    let is_scheduled = condition(pod.pod, "PodScheduled").is_some_and(|it| it.status == "True");
    if !is_new || is_scheduled || pod.index.cluster.nodes.is_empty() || pod.index.node(node).is_some() {
        return None;
    }
    let detail = phrase!("The pod is assigned to the node {node}, which does not exist.");
    let fix = remove_node_name(pod);
    Some(Explanation::new(Cause::NodeSelectorMismatch, detail, fix).report(pod))
}

/// Reports a pod that its node has refused to run. Its controller creates another one.
pub(crate) fn check_refusal(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let reason = failure_reason(pod.pod)?;
    let is_old = not_ready_since(pod.pod).is_some_and(|time| pod.index.age(time) > REFUSAL_TTL);
    if is_old || pod.workload.ready >= pod.workload.desired {
        return None;
    }
    let node = node_name(pod.pod).unwrap_or_default();
    let message = pod.pod.status.as_ref().and_then(|status| status.message.as_deref());
    let message = message.unwrap_or(reason);
    let inspect_node = |text: Phrase| Fix::new(text).command(Verb::Describe.with(&["node", node]));
    let (cause, because, fix) = if reason == "UnexpectedAdmissionError" && message.contains("Allocate failed") {
        let fix = inspect_node(phrase!("Check the device plugin on the node {node}."));
        (Cause::InsufficientResource, "it cannot allocate the devices", fix)
    } else {
        let (_, cause, because) = REFUSALS.iter().find(|(start, ..)| reason.starts_with(start))?;
        let template = pod.workload.template.and_then(|template| template.spec.as_ref());
        let fix = match template.and_then(|spec| spec.node_name.as_ref()) {
            Some(_) => remove_node_name(pod),
            None => inspect_node(phrase!(
                "Check what has changed on the node {node}. Cordon it if it keeps refusing pods."
            )),
        };
        (*cause, *because, fix)
    };
    let detail = phrase!("The node {node} refuses to run the pod, because {because:tr}.");
    let evidence = Evidence::status(ResourceRef::of(pod.pod), message);
    let symptom = Explanation::new(cause, detail, fix).report(pod);
    Some(symptom.since(first_refusal(pod, reason)).evidence([evidence]))
}

/// Returns the start of the latest series of refusals. The newest pod of a series is always new.
fn first_refusal(pod: &PodContext<'_, '_>, reason: &str) -> Option<Timestamp> {
    let pods = pod.workload.pods.iter();
    let refused = pods.filter(|other| failure_reason(other) == Some(reason));
    let mut times: Vec<Timestamp> = refused.filter_map(|other| not_ready_since(other)).collect();
    times.sort_unstable_by_key(|time| Reverse(*time));
    let mut series = times.chunk_by(|later, earlier| later.duration_since(*earlier) <= REFUSAL_TTL);
    series.next()?.last().copied()
}
