//! Pods that no node accepts.

mod autoscaler;
mod capacity;
mod device_plugin;
mod edits;
mod fit;
mod labels;
mod message;
mod neighbors;
mod refusal;
mod surge;
mod taints;
mod unreported;

use std::cmp::Reverse;

use k8s_openapi::api::core::v1::Node;
use opsdeck_api::phrase;

pub(crate) use self::{fit::usable_nodes, refusal::check_refusal};
use self::{
    fit::{failed_nodes, fits, is_control_plane, is_open, matching_nodes},
    message::{Filter, Reason},
};
use super::{
    explanation::{Explanation, edit_workload, inspect_pod},
    probes::ONE_OF_SEVERAL,
    storage,
};
use crate::{
    facts::{
        PodContext,
        event::{event_evidence, event_message},
        metadata::namespace,
        node::is_cordoned,
        pod::{condition, node_name, scheduler_name},
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, Verb, text::between},
};

pub(crate) fn check(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    if let Some(node) = node_name(pod.pod) {
        return refusal::check_node_name(pod, node);
    }
    let scheduled = condition(pod.pod, "PodScheduled");
    // A pasted pod can lack both its node and its conditions.
    let has_run = pod.containers().any(|it| it.is_running() || it.terminated().is_some());
    if has_run || scheduled.is_some_and(|condition| condition.status == "True") {
        return None;
    }
    let since = scheduled.and_then(|condition| condition.last_transition_time.as_ref());
    let mut symptom = unreported::check_gates(pod).or_else(|| match scheduler_message(pod) {
        Some(evidence) => Some(explain_message(pod, evidence)),
        None => unreported::check(pod),
    })?;
    symptom.since = since.map(|time| time.0).or(symptom.since);
    Some(symptom)
}

/// Returns the latest answer of the scheduler about a pod.
fn scheduler_message(pod: &PodContext<'_, '_>) -> Option<Evidence> {
    let in_status = condition(pod.pod, "PodScheduled").and_then(|condition| condition.message.as_deref());
    let in_status = in_status.map(|message| Evidence::status(ResourceRef::of(pod.pod), message));
    in_status.or_else(|| {
        let mut events = pod.events();
        let event = events.find(|event| {
            event.reason.as_deref() == Some("FailedScheduling") && !autoscaler::is_karpenter(event_message(event))
        });
        event.map(event_evidence)
    })
}

fn explain_message(pod: &PodContext<'_, '_>, message: Evidence) -> Symptom {
    let reasons = message::reasons(&message.text);
    let concerns_claim = |reason: &Reason<'_>| matches!(reason.filter, Filter::Claim | Filter::FreeVolume);
    if reasons.iter().any(concerns_claim)
        && let Some(symptom) = storage::check_claims(pod, &message.text)
    {
        return symptom.evidence([message]);
    }
    let blocking = blocking_reason(&reasons);
    let explanation = match blocking {
        Some(reason) => explain_reason(pod, reason, &reasons),
        None => explain_exclusion(pod, &reasons),
    };
    let lacks_room = is_shortage(explanation.cause);
    let has_rival = has_second_explanation(pod, explanation.cause, &reasons);
    let mut symptom = autoscaler::report(pod, explanation, message.clone());
    if has_rival {
        symptom.confidence = symptom.confidence.min(ONE_OF_SEVERAL);
    }
    // The decision of an autoscaler tells more than the plugin.
    let device = blocking.and_then(|reason| capacity::missing_device(pod, &reason));
    if symptom.evidence.len() == 1
        && let Some(resource) = device
    {
        device_plugin::explain(pod, resource, &mut symptom);
    }
    // A reason without nodes concerns the pod, and stays when a failed node comes back.
    if blocking.is_none_or(|reason| reason.nodes > 0) {
        symptom.consequence_of.extend(failed_nodes(pod));
    }
    match blocking.map(|reason| reason.filter) {
        Some(Filter::Claim) => symptom.consequence_of = storage::claims(pod).collect(),
        Some(Filter::HostPorts) => symptom.affected.extend(neighbors::load_balancer(pod.pod)),
        _ => {}
    }
    // Many clusters start more Jobs than can run at the same time.
    if pod.workload.is_batch() && lacks_room {
        symptom.severity = symptom.severity.min(Severity::Medium);
    }
    symptom
}

/// Returns whether the message names another obstacle than the one that the cause explains.
fn has_second_explanation(pod: &PodContext<'_, '_>, cause: Cause, reasons: &[Reason<'_>]) -> bool {
    let obstacles: Vec<_> = reasons
        .iter()
        .filter(|it| !taints::is_of_control_plane(pod, it))
        .collect();
    // The scheduler reports only the first obstacle of each node, so a taint hides the labels.
    let is_of_labels = matches!(cause, Cause::NodeSelectorMismatch | Cause::NodeAffinityMismatch);
    let is_hidden = is_of_labels && obstacles.iter().any(|reason| reason.filter != Filter::Labels);
    obstacles.len() > 1 || is_hidden
}

/// Returns the reason that keeps the pod from the nodes that it could use otherwise.
///
/// The scheduler checks cordons, taints and labels first. All other reasons therefore come from
/// nodes that the pod could use. Most nodes lack the volume of a pod, so the other nodes tell more.
fn blocking_reason<'m>(reasons: &[Reason<'m>]) -> Option<Reason<'m>> {
    let reasons = reasons.iter().copied();
    reasons
        .filter(|reason| !matches!(reason.filter, Filter::Cordon | Filter::Taint | Filter::Labels))
        .min_by_key(|reason| {
            let is_about_location = matches!(reason.filter, Filter::VolumeLocation | Filter::FreeVolume);
            (
                is_about_location,
                Reverse(reason.nodes),
                reason.filter == Filter::Unknown,
            )
        })
}

fn explain_reason(pod: &PodContext<'_, '_>, reason: Reason<'_>, reasons: &[Reason<'_>]) -> Explanation {
    match reason.filter {
        Filter::Resources | Filter::PodCount => {
            // While nodes are drained, the others have too little room.
            let mut drained = matching_nodes(pod);
            drained.retain(|node| is_cordoned(node) && !is_control_plane(node) && fits(pod.pod, node));
            let is_drain = drained.len() >= reason.nodes.max(1);
            let cordon = is_drain.then(|| taints::explain_nodes(pod, &drained)).flatten();
            cordon.unwrap_or_else(|| capacity::explain(pod, reason, reasons))
        }
        Filter::VolumeLocation | Filter::FreeVolume => {
            let mut nodes = matching_nodes(pod);
            nodes.retain(|node| !is_control_plane(node));
            let are_closed = nodes.iter().all(|node| !is_open(pod.pod, node));
            let closed = are_closed.then(|| taints::explain_nodes(pod, &nodes)).flatten();
            closed.unwrap_or_else(|| storage::explain_location(pod))
        }
        Filter::HostPorts => neighbors::host_ports(pod),
        Filter::PodAffinity => neighbors::affinity(pod),
        Filter::PodAntiAffinity => neighbors::anti_affinity(pod, reason),
        Filter::TopologySpread => neighbors::spread(pod, reason),
        Filter::Claim => storage::explain_unbound(pod),
        Filter::ExclusiveVolume => storage::explain_exclusive(pod),
        Filter::VolumeCount => Explanation::new(
            Cause::InsufficientResource,
            "The nodes that the pod can use have attached their maximum number of volumes.",
            Fix::new("Add a node, or use a machine type that can attach more volumes.")
                .command(Verb::Describe.with(&["csinodes"])),
        ),
        Filter::StorageCapacity => Explanation::new(
            Cause::InsufficientResource,
            "The storage driver has too little free space for the volume of the pod.",
            Fix::new("Request a smaller volume, or add space to the storage system.")
                .list("", &["csistoragecapacities", "--all-namespaces", "-o", "yaml"]),
        ),
        Filter::Devices => devices(pod, reason),
        Filter::NodeFeatures => Explanation::new(
            Cause::Unschedulable,
            "The pod uses a feature that the kubelets of the nodes do not declare.",
            edit_workload(pod, "Upgrade the nodes, or remove the new field from the workload."),
        ),
        Filter::NoNodes => Explanation::new(
            Cause::InsufficientResource,
            "The cluster has no nodes.",
            Fix::new("Add a node, or find out why the nodes do not join.").list("", &["nodes"]),
        ),
        Filter::Cordon | Filter::Taint | Filter::Labels | Filter::Unknown => unknown(pod, reason.text),
    }
}

/// Explains why cordons, taints and labels leave no node.
fn explain_exclusion(pod: &PodContext<'_, '_>, reasons: &[Reason<'_>]) -> Explanation {
    if let Some(mismatch) = labels::explain_nodes(pod) {
        return mismatch;
    }
    let mut nodes = matching_nodes(pod);
    if reasons.iter().any(|reason| reason.filter == Filter::Labels) {
        // Recordings can lack the affinity of a pod. Then its nodes seem to be free.
        let is_free = |node: &&Node| is_open(pod.pod, node);
        if nodes.iter().any(is_free) {
            nodes.retain(|node| !is_free(node) && !is_control_plane(node));
        }
        if nodes.is_empty() {
            let mut explanation = labels::explain_pod(pod);
            let is_tainted = |it: &Reason<'_>| it.filter == Filter::Taint && !taints::is_of_control_plane(pod, it);
            if pod.index.cluster.nodes.is_empty() && reasons.iter().any(is_tainted) {
                explanation.fix.text = phrase!(
                    "{} If the tainted nodes have these labels, add a toleration instead.",
                    explanation.fix.text
                );
            }
            return explanation;
        }
    }
    taints::explain_nodes(pod, &nodes)
        .or_else(|| taints::explain_reasons(pod, reasons))
        .unwrap_or_else(|| unknown(pod, reasons.first().map_or("", |reason| reason.text)))
}

/// Returns whether the nodes have too little room.
fn is_shortage(cause: Cause) -> bool {
    matches!(
        cause,
        Cause::InsufficientCPU | Cause::InsufficientMemory | Cause::InsufficientResource | Cause::TooManyPods
    )
}

/// Explains a reason of dynamic resource allocation.
fn devices(pod: &PodContext<'_, '_>, reason: Reason<'_>) -> Explanation {
    let (detail, fix) = match between(reason.text, "device class ", " does not exist") {
        Some(class) => (
            phrase!("The pod requests the device class {class}, which does not exist."),
            Fix::new(phrase!(
                "Install the driver that provides {class}, or correct deviceClassName in the resource claim."
            ))
            .list("", &["deviceclasses"]),
        ),
        None => (
            phrase!("The resource claims of the pod get no devices: {}.", reason.text),
            Fix::new("Free a matching device, check that its driver runs, or correct the resource claim.")
                .list(namespace(&pod.pod.metadata), &["resourceclaims,resourceslices"]),
        ),
    };
    Explanation::new(Cause::DeviceUnavailable, detail, fix)
}

fn unknown(pod: &PodContext<'_, '_>, reason: &str) -> Explanation {
    let scheduler = scheduler_name(pod.pod);
    Explanation::new(
        Cause::Unschedulable,
        phrase!("The scheduler {scheduler} finds no node for the pod. Its reason is \"{reason}\"."),
        inspect_pod(
            pod,
            phrase!("Look up this reason in the documentation of {scheduler} and its plugins."),
        ),
    )
}
