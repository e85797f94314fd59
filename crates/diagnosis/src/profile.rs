//! The state of workloads and their relations, whether they have a problem or not.

use std::collections::BTreeSet;

use jiff::Timestamp;

use crate::{
    Cluster, ResourceRef, Situation, calls, changes::config_maps, index::Index, situation, workload::workloads,
};

/// One workload. The related objects can be in any namespace.
#[derive(Clone, Debug, PartialEq)]
pub struct Profile {
    pub situation: Situation,
    pub pod_count: usize,
    /// The Services, ConfigMaps and autoscalers of the workload.
    pub parts: BTreeSet<ResourceRef>,
    pub callees: BTreeSet<ResourceRef>,
    pub callers: BTreeSet<ResourceRef>,
}

/// Returns all workloads, with the ready and desired replicas of those that serve.
pub fn list_workloads(cluster: &Cluster) -> Vec<(ResourceRef, Option<(i32, i32)>)> {
    let listed = workloads(cluster).into_iter().map(|workload| {
        let replicas = (!workload.is_batch()).then_some((workload.ready, workload.desired));
        (workload.resource, replicas)
    });
    listed.filter(|(resource, _)| cluster.is_selected(resource)).collect()
}

/// Returns None if the object is no workload of the cluster.
pub fn profile(cluster: &Cluster, resource: &ResourceRef, now: Timestamp) -> Option<Profile> {
    let index = Index::new(cluster, now);
    let workload = index.workload(resource)?;
    let services = workload.services.iter().map(|service| ResourceRef::of(*service));
    let autoscalers = cluster.autoscalers_of(resource).map(ResourceRef::of);
    let callers = (index.workloads.iter()).filter(|other| calls::callees(&index, other).contains(resource));
    Some(Profile {
        situation: situation::of(&index, resource, &[]),
        pod_count: workload.pods.len(),
        parts: services.chain(config_maps(workload)).chain(autoscalers).collect(),
        callees: calls::callees(&index, workload),
        callers: callers.map(|caller| caller.resource.clone()).collect(),
    })
}
