//! Reads what Karpenter and the cluster autoscaler say about a pod without a node.

use opsdeck_api::{Phrase, phrase};

use super::fit::node_selector;
use crate::{
    facts::{
        PodContext,
        event::{event_evidence, event_message},
        lean::Event,
    },
    logs::messages::Messages,
    model::{Cause, Evidence, Fix, Symptom, Verb, text::contains_any},
    rules::explanation::{Explanation, inspect_pod},
};

const NODE_POOL_LABEL: &str = "karpenter.sh/nodepool";

/// The decision of an autoscaler about a pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
enum Decision {
    AddsNode,
    AtLimit,
    /// The cloud has not delivered the node.
    LaunchFailed,
    NoMachineType,
    NoPoolFits,
}

/// Returns whether Karpenter wrote a `FailedScheduling` event. The scheduler uses the same reason.
pub(super) fn is_karpenter(message: &str) -> bool {
    message.starts_with("Failed to schedule pod")
}

/// Creates the symptom for the scheduler's reason, completed by the decision of an autoscaler.
pub(super) fn report(pod: &PodContext<'_, '_>, explanation: Explanation, message: Evidence) -> Symptom {
    let mut events = pod.events().filter(|event| pod.index.is_recent(event));
    let latest = events.find_map(|event| Some((decision(pod, event)?, event)));
    // A new node helps no pod that lacks its claim.
    let Some((decision, event)) = latest.filter(|_| explanation.cause != Cause::VolumePending) else {
        return explanation.report(pod).evidence([message]);
    };
    // Pools can scale from zero. Then the pod is right to ask for labels that no node has.
    let cause_of_refusal = match explanation.cause {
        Cause::NodeSelectorMismatch | Cause::NodeAffinityMismatch | Cause::TaintNotTolerated => {
            Cause::NodeProvisioningFailed
        }
        cause => cause,
    };
    let (cause, addition, fix) = match decision {
        Decision::NoPoolFits => {
            let detail = phrase!("{} No node pool of the autoscaler fits the pod.", explanation.detail);
            let symptom = Explanation { detail, ..explanation }.report(pod);
            return symptom.evidence([message, event_evidence(event)]);
        }
        Decision::AddsNode => (
            Cause::NodeProvisioningSlow,
            "The autoscaler has requested a node, but the node has not joined the cluster.".into(),
            inspect_launch(
                pod,
                event,
                "Find out why the machine does not start or register: quota, capacity, network or node role.",
            ),
        ),
        Decision::LaunchFailed => (
            cause_of_refusal,
            "The autoscaler has tried to add a node, and failed.".into(),
            inspect_launch(
                pod,
                event,
                "Check the quota and the free capacity of the cloud, or allow other machine types and zones.",
            ),
        ),
        Decision::AtLimit => {
            let (addition, fix) = limit(pod, event_message(event));
            (cause_of_refusal, addition, fix)
        }
        Decision::NoMachineType => (
            cause_of_refusal,
            "No machine type that the node pools allow fits the pod.".into(),
            Fix::new("Allow more machine types in a node pool. Relax the requests and selectors of the pod only if they are a mistake.")
                .command(Verb::Describe.with(&["nodepools.karpenter.sh"])),
        ),
    };
    let symptom = Explanation::new(cause, phrase!("{} {addition}", explanation.detail), fix).report(pod);
    symptom.evidence([event_evidence(event), message])
}

fn decision(pod: &PodContext<'_, '_>, event: &Event) -> Option<Decision> {
    let message = event_message(event);
    let refusal = || Messages::NodeAutoscalers.class(message).unwrap_or(Decision::NoPoolFits);
    match event.reason.as_deref()? {
        "TriggeredScaleUp" | "Nominated" => Some(Decision::AddsNode),
        "FailedScaleUp" => Some(Decision::LaunchFailed),
        "NotTriggerScaleUp" => Some(refusal()),
        // Karpenter reports the limits of all pools, also of those that the pod does not select.
        "FailedScheduling" if is_karpenter(message) => Some(match (refusal(), selected_pool(pod)) {
            (Decision::AtLimit, Some(pool)) if is_limit_of_others(message, pool) => Decision::NoPoolFits,
            (decision, _) => decision,
        }),
        _ => None,
    }
}

fn selected_pool<'a>(pod: &PodContext<'_, 'a>) -> Option<&'a str> {
    node_selector(pod.pod).find_map(|(key, value)| (key == NODE_POOL_LABEL).then_some(value))
}

fn is_limit_of_others(message: &str, pool: &str) -> bool {
    full_pools(message).next().is_some() && full_pools(message).all(|full| full != pool)
}

/// Reads `exceed limits for nodepool: "big"` and `exceed limits for nodepool (NodePool=big)`.
fn full_pools(message: &str) -> impl Iterator<Item = &str> {
    let errors = message.split("; ");
    let limits = errors.filter(|error| contains_any(error, &["exceed limits for", "limits have been exhausted"]));
    limits.filter_map(|error| {
        let (_, rest) = error.split_once("NodePool=").or_else(|| error.split_once('"'))?;
        rest.split(['"', ')', ',']).next()
    })
}

fn limit(pod: &PodContext<'_, '_>, message: &str) -> (Phrase, Fix) {
    let named = full_pools(message).next();
    match named.map(|first| selected_pool(pod).unwrap_or(first)) {
        Some(pool) => (
            phrase!("The node pool {pool} has reached its limits, so Karpenter adds no node."),
            Fix::new(phrase!("Raise spec.limits of the node pool {pool}."))
                .command(Verb::Edit.with(&[&format!("nodepools.karpenter.sh/{pool}")])),
        ),
        None => (
            "The autoscaler adds no node, because a node pool or the cluster has reached its maximum size.".into(),
            inspect_pod(
                pod,
                "Raise the maximum size of the node pool that fits the pod. If no pool fits, correct the workload.",
            ),
        ),
    }
}

fn inspect_launch(pod: &PodContext<'_, '_>, event: &Event, text: &str) -> Fix {
    if event.reason.as_deref() == Some("Nominated") {
        Fix::new(text).command(Verb::Describe.with(&["nodeclaims.karpenter.sh"]))
    } else {
        inspect_pod(pod, text)
    }
}
