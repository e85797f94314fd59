//! Workloads whose only replica is replaced by an equal pod, as in a drain.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Node;

use super::{losses, usable_nodes, waiting::START_TIME};
use crate::{
    facts::{
        Index, PodContext, Workload,
        lean::Pod,
        metadata::{created, name},
        node::{self, is_cordoned, taints},
        pod::{is_active, is_ready, is_starting, node_name, revision},
    },
    model::{Expectation, Reason},
};

/// The time for an only replica to serve again.
pub(crate) const MOVE_TIME: SignedDuration = SignedDuration::from_mins(4);
/// An autoscaler looks for pods without a node every ten seconds.
const AUTOSCALER_DELAY: SignedDuration = SignedDuration::from_secs(20);

/// Returns the time for a workload that has no ready pod, because all are being replaced by equal
/// ones.
pub(crate) fn moved(index: &Index<'_>, workload: &Workload<'_>) -> Option<Expectation> {
    if let Some(expected) = last_replica_moved(index, workload) {
        return Some(expected);
    }
    let is_on_its_way = |pod: &Pod| is_starting(pod) && is_replacement(index, workload, pod);
    if !workload.is_running() || workload.ready > 0 || !unready(workload).all(is_on_its_way) {
        return None;
    }
    let served_until = index.cluster.past.served.get(&workload.resource).map(|it| it.until);
    let Some(pod) = unready(workload).min_by_key(|pod| (node_name(pod).is_none(), created(&pod.metadata))) else {
        // A StatefulSet creates the next pod when the last one is gone.
        let time = if workload.pods.is_empty() {
            AUTOSCALER_DELAY
        } else {
            MOVE_TIME
        };
        return Some(Reason::Moved.lasts(served_until?, time));
    };
    let (context, created) = (PodContext { index, workload, pod }, created(&pod.metadata)?);
    if node_name(pod).is_none() && !is_coming(&context) {
        return Some(Reason::Moved.lasts(created, AUTOSCALER_DELAY));
    }
    Some(Reason::Moved.lasts(served_until.unwrap_or(created), MOVE_TIME))
}

/// Returns the time for a workload whose last replica has left with its node, if any other pod is
/// on its way.
fn last_replica_moved(index: &Index<'_>, workload: &Workload<'_>) -> Option<Expectation> {
    let loss = losses::of_workload(index, &workload.resource).filter(|loss| loss.period.is_move)?;
    let has_node = |pod| match node_name(pod) {
        Some(name) => index.node(name).is_some_and(node::is_ready),
        None => is_coming(&PodContext { index, workload, pod }),
    };
    let is_served_soon = workload.ready == 0 && unready(workload).any(|pod| is_starting(pod) && has_node(pod));
    is_served_soon.then(|| Reason::Moved.until(losses::deadline(loss)))
}

/// Returns the time by which the moved only replica of a workload must be ready.
pub(crate) fn move_deadline(pod: &PodContext<'_, '_>) -> Option<Timestamp> {
    // The objects alone do not tell a move from a start after scaling to zero.
    pod.index.cluster.past.served.get(&pod.workload.resource)?;
    // A rollback also starts a revision that has served, but long after its last pod.
    if losses::has_repair(pod.index, &pod.workload.resource) {
        return None;
    }
    moved(pod.index, pod.workload)?.until
}

/// Returns whether the revision of a pod has served before the pod was created.
pub(crate) fn is_replacement(index: &Index<'_>, workload: &Workload<'_>, pod: &Pod) -> bool {
    let Some((hash, created_at)) = revision(pod).zip(created(&pod.metadata)) else {
        return false;
    };
    if let Some(served) = index.cluster.past.served.get(&workload.resource) {
        return served.revision.as_deref() == Some(hash) && served.since <= created_at;
    }
    let sets = index.replica_sets(&workload.resource).iter().map(|it| &it.metadata);
    let others = index.controller_revisions(&workload.resource);
    let mut revisions = sets.chain(others.iter().map(|it| &it.metadata));
    let own = revisions.find(|it| name(it).ends_with(hash));
    own.and_then(created)
        .is_some_and(|time| created_at.duration_since(time) > START_TIME)
}

pub(crate) fn unready<'a>(workload: &Workload<'a>) -> impl Iterator<Item = &'a Pod> {
    (workload.pods.iter().copied()).filter(|pod| is_active(pod) && !is_ready(pod))
}

/// Returns whether an autoscaler has requested a node for a pod, or one is joining.
pub(super) fn is_coming(pod: &PodContext<'_, '_>) -> bool {
    let decision = pod.event(&["TriggeredScaleUp", "Nominated", "FailedScaleUp", "NotTriggerScaleUp"]);
    let reason = decision.and_then(|event| event.reason.as_deref());
    matches!(reason, Some("TriggeredScaleUp" | "Nominated"))
        || usable_nodes(pod).iter().any(|node| is_joining(pod.index, node))
}

pub(crate) fn is_joining(index: &Index<'_>, node: &Node) -> bool {
    let is_new = created(&node.metadata).is_some_and(|time| index.age(time) < node::START_TIME);
    // The taint of a node that is not ready outlasts its condition.
    is_new
        && !is_cordoned(node)
        && (!node::is_ready(node) || taints(node).iter().any(|it| it.key.ends_with("/not-ready")))
}
