//! Reads the messages of the scheduler.

use crate::logs::messages::Messages;

/// The check of the scheduler that has excluded nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
pub(super) enum Filter {
    Cordon,
    Taint,
    Labels,
    NodeFeatures,
    Resources,
    PodCount,
    HostPorts,
    PodAffinity,
    PodAntiAffinity,
    TopologySpread,
    /// A claim is missing or has no volume.
    Claim,
    /// No volume that was created by hand fits the claim on the node.
    FreeVolume,
    VolumeLocation,
    VolumeCount,
    StorageCapacity,
    /// Another pod uses a volume that only one pod may use.
    ExclusiveVolume,
    Devices,
    NoNodes,
    Unknown,
}

/// Up to Kubernetes 1.20, the scheduler added this reason to the exact one.
const REDUNDANT_REASON: &str = "pod affinity/anti-affinity";

/// One reason in a message of the scheduler.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Reason<'m> {
    pub filter: Filter,
    /// The number of excluded nodes. Zero if the reason concerns the pod and no single node.
    pub nodes: usize,
    pub text: &'m str,
}

impl<'m> Reason<'m> {
    fn new(nodes: usize, text: &'m str) -> Self {
        let filter = Messages::Scheduler.class(text).unwrap_or(Filter::Unknown);
        Self { filter, nodes, text }
    }

    /// Reads "3 Insufficient cpu".
    fn with_count(text: &'m str) -> Option<Self> {
        let (count, text) = text.split_once(' ')?;
        Some(Self::new(count.parse().ok()?, text))
    }
}

/// Returns the reasons in a message of the scheduler.
///
/// Most messages count the nodes: "0/4 nodes are available: 1 node(s) were unschedulable, 3
/// Insufficient cpu. preemption: 0/4 nodes are available: …". The later sentences only tell why
/// preemption does not help.
pub(super) fn reasons(message: &str) -> Vec<Reason<'_>> {
    // Volcano says "unavailable".
    let mut starts = [" nodes are available: ", " nodes are unavailable: "].into_iter();
    let Some((_, rest)) = starts.find_map(|start| message.split_once(start)) else {
        return vec![Reason::new(0, message.trim_end_matches('.'))];
    };
    let sentence = rest.split(". ").next().unwrap_or_default().trim_end_matches('.');
    if Reason::with_count(sentence).is_none() {
        return vec![Reason::new(0, sentence)];
    }
    let reasons = sentence.split(", ").filter_map(Reason::with_count);
    reasons
        .filter(|reason| !reason.text.ends_with(REDUNDANT_REASON))
        .collect()
}
