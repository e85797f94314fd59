//! Access to the state of nodes.

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::{Node, NodeCondition, Taint};

use super::metadata::label;

/// A new node needs this long until its network and its runtime work.
pub(crate) const START_TIME: SignedDuration = SignedDuration::from_mins(5);
/// A node that is removed can stay this long after its machine has stopped.
pub(crate) const MAX_REMOVAL_TIME: SignedDuration = SignedDuration::from_mins(15);
/// Text in the condition Ready of a node whose network plugin is not set up.
pub(crate) const NO_NETWORK: &str = "network";

/// Taints of the cluster autoscaler and of Karpenter on nodes that they remove.
const REMOVAL_TAINTS: &[&str] = &[
    "ToBeDeletedByClusterAutoscaler",
    "karpenter.sh/disrupted",
    "karpenter.sh/disruption",
];

/// Labels of machines that the cloud can take back at any time.
const SPOT_LABELS: &[(&str, &str)] = &[
    ("karpenter.sh/capacity-type", "spot"),
    ("eks.amazonaws.com/capacityType", "spot"),
    ("node.kubernetes.io/lifecycle", "spot"),
    ("cloud.google.com/gke-spot", "true"),
    ("cloud.google.com/gke-preemptible", "true"),
    ("kubernetes.azure.com/scalesetpriority", "spot"),
];
/// Starts of the taints that announce the end of a machine.
const TERMINATION_TAINTS: &[&str] = &[
    "aws-node-termination-handler/",
    "cloud.google.com/impending-node-termination",
];

/// Returns whether the cloud can take the machine back, or has announced that.
pub(crate) fn is_spot(node: &Node) -> bool {
    let has = |(key, value): &(&str, &str)| label(&node.metadata, key).is_some_and(|it| it.eq_ignore_ascii_case(value));
    SPOT_LABELS.iter().any(has) || has_notice(node)
}

/// Returns whether a spot machine has stopped, or is about to.
pub(crate) fn is_reclaimed(node: &Node) -> bool {
    has_notice(node) || (is_spot(node) && !is_ready(node))
}

fn has_notice(node: &Node) -> bool {
    let is_notice = |taint: &Taint| TERMINATION_TAINTS.iter().any(|start| taint.key.starts_with(start));
    taints(node).iter().any(is_notice)
}

pub(crate) fn is_ready(node: &Node) -> bool {
    condition(node, "Ready").is_none_or(|condition| condition.status == "True")
}

/// Returns whether the kubelet works, but starts only pods that use the network of the node.
pub(crate) fn lacks_network(node: &Node) -> bool {
    let ready = condition(node, "Ready").filter(|ready| ready.status == "False");
    let message = ready.and_then(|ready| ready.message.as_deref());
    // The kubelet lists several errors in brackets.
    message.is_some_and(|message| message.contains(NO_NETWORK) && !message.starts_with('['))
}

pub(crate) fn is_cordoned(node: &Node) -> bool {
    node.spec.as_ref().is_some_and(|spec| spec.unschedulable == Some(true))
}

/// Returns whether the node is about to leave the cluster on purpose.
pub(crate) fn is_being_removed(node: &Node) -> bool {
    let mut taints = taints(node).iter();
    node.metadata.deletion_timestamp.is_some() || taints.any(|taint| REMOVAL_TAINTS.contains(&taint.key.as_str()))
}

pub(crate) fn taints(node: &Node) -> &[Taint] {
    let taints = node.spec.as_ref().and_then(|spec| spec.taints.as_deref());
    taints.unwrap_or_default()
}

pub(crate) fn condition<'a>(node: &'a Node, type_: &str) -> Option<&'a NodeCondition> {
    let conditions = node.status.as_ref()?.conditions.as_deref()?;
    conditions.iter().find(|condition| condition.type_ == type_)
}
