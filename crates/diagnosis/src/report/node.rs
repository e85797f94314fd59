//! The taints, pods and events of one node. Nothing here is masked.

use std::cmp::Reverse;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Taint;

use super::situation::{EventSummary, PodState, event_summary, pod_state};
use crate::{
    facts::{
        Cluster, Index,
        node::{is_cordoned, taints},
        pod::{is_ready, node_name, phase},
    },
    model::ResourceRef,
};

#[derive(Clone, Debug, PartialEq)]
pub struct NodeState {
    pub is_cordoned: bool,
    pub taints: Vec<String>,
    /// Each pod with its workload. Failing pods come first.
    pub pods: Vec<(PodState, ResourceRef)>,
    /// Newest first.
    pub events: Vec<EventSummary>,
}

/// Returns None if the cluster has no such node.
pub fn node_state(cluster: &Cluster, resource: &ResourceRef, now: Timestamp) -> Option<NodeState> {
    let index = Index::new(cluster, now);
    let node = index.node(&resource.name)?;
    let mut pods = Vec::new();
    for workload in &index.workloads {
        for &pod in &workload.pods {
            if node_name(pod) == Some(resource.name.as_str()) {
                let works = is_ready(pod) || phase(pod) == "Succeeded";
                pods.push((works, pod_state(pod), workload.resource.clone()));
            }
        }
    }
    pods.sort_by_cached_key(|(works, pod, _)| (*works, pod.namespace.clone(), pod.name.clone()));
    pods.dedup_by(|a, b| a.1 == b.1);
    let events = index.events_of(resource).iter();
    let mut events: Vec<_> = events.map(|event| event_summary(event)).collect();
    events.sort_by_key(|event| Reverse(event.time));
    Some(NodeState {
        is_cordoned: is_cordoned(node),
        taints: taints(node).iter().map(describe_taint).collect(),
        pods: pods.into_iter().map(|(_, pod, workload)| (pod, workload)).collect(),
        events,
    })
}

fn describe_taint(taint: &Taint) -> String {
    match taint.value.as_deref() {
        None | Some("") => format!("{}:{}", taint.key, taint.effect),
        Some(value) => format!("{}={value}:{}", taint.key, taint.effect),
    }
}
