//! The state of one node.

use super::{
    Row, View,
    events::{MAX_EVENTS, masked_event},
    manifest::conditions_of,
};
use crate::{
    formats::text::clean,
    incidents::evidence::report::{pod, resource},
};
use opsdeck_api::{
    node::{NodeDetail, NodePod},
    overview::NodeItem,
};
use opsdeck_diagnosis::node_state;
use opsdeck_resources::moment;

/// The default limit of the kubelet.
const MAX_PODS: usize = 110;

pub(super) fn node_item(row: Row<'_>) -> NodeItem {
    NodeItem {
        name: row.member.resource.name.clone(),
        zone: row.member.group.clone(),
        health: row.health,
        memory_percent: row.member.memory.map(|it| it.percent),
    }
}

impl View<'_> {
    /// Returns a node without its incident. It names the pods of all namespaces, as every caller
    /// who gets a row of a node may see those.
    pub fn node(&self, row: &Row<'_>) -> Option<NodeDetail> {
        let (cluster, node) = (&self.observed.cluster, &row.member.resource);
        let state = node_state(cluster, node, self.observed.time)?;
        let credentials = cluster.credentials(&node.namespace);
        let events = state.events.iter().take(MAX_EVENTS);
        let pods = state.pods.iter().take(MAX_PODS).map(|(state, workload)| NodePod {
            pod: pod(state),
            workload: resource(workload),
        });
        Some(NodeDetail {
            node: node_item(*row),
            checked_at: moment::format(self.observed.time),
            problem: self.item(row).problem,
            incident: None,
            cordoned: state.is_cordoned,
            taints: state.taints.iter().map(|taint| clean(taint)).collect(),
            conditions: conditions_of(cluster, node),
            events: events.map(|event| masked_event(node, event, &credentials)).collect(),
            pods: pods.collect(),
            pod_count: state.pods.len(),
        })
    }
}
