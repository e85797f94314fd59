//! The state of workloads and their relations, whether they have a problem or not.

use std::collections::BTreeSet;

use jiff::Timestamp;

use super::{
    situation::{self, Situation},
    workload::{WorkloadVersion, versions},
};
use crate::{
    facts::{Cluster, Index, Workload, config::config_maps},
    graph::call_graph::CallGraph,
    model::{Infrastructure, ResourceRef},
};

/// One workload. The related objects can be in any namespace.
#[derive(Clone, Debug, PartialEq)]
pub struct Profile {
    pub situation: Situation,
    pub pod_count: usize,
    pub images: Vec<String>,
    /// The current version of the pod template.
    pub version: Option<WorkloadVersion>,
    /// The Services, ConfigMaps and autoscalers of the workload.
    pub parts: BTreeSet<ResourceRef>,
    pub callees: BTreeSet<ResourceRef>,
    /// The outside hosts that the settings of the workload name.
    pub hosts: BTreeSet<ResourceRef>,
    pub callers: BTreeSet<ResourceRef>,
}

/// Returns None if the object is no workload of the cluster. `calls` must be of the same cluster.
pub fn profile(cluster: &Cluster, calls: &CallGraph, resource: &ResourceRef, now: Timestamp) -> Option<Profile> {
    let part = cluster.namespace_part(&resource.namespace);
    let index = Index::of_part(cluster, &part, now);
    let workload = index.workload(resource)?;
    let services = workload.services.iter().map(|service| ResourceRef::of(*service));
    let autoscalers = cluster.autoscalers_of(resource).map(ResourceRef::of);
    let callers = index.callers_with(resource, |address| calls.callers_of(address));
    Some(Profile {
        situation: situation::of(&index, resource, &[]),
        pod_count: workload.pods.len(),
        images: images(workload),
        version: versions(&index, workload).into_iter().next(),
        parts: services.chain(config_maps(workload)).chain(autoscalers).collect(),
        callees: calls.callees(resource),
        hosts: hosts(cluster, &calls.addresses(resource)),
        callers: callers.into_iter().cloned().collect(),
    })
}

/// Returns the images of [`profile`], without the search for calls.
pub fn workload_images(cluster: &Cluster, resource: &ResourceRef, now: Timestamp) -> Vec<String> {
    let part = cluster.namespace_part(&resource.namespace);
    let index = Index::of_part(cluster, &part, now);
    index.workload(resource).map(images).unwrap_or_default()
}

fn images(workload: &Workload<'_>) -> Vec<String> {
    workload
        .containers()
        .filter_map(|container| container.image.clone())
        .collect()
}

/// Leaves out the targets of ExternalName Services, which can belong to another namespace.
fn hosts(cluster: &Cluster, called: &[&ResourceRef]) -> BTreeSet<ResourceRef> {
    let aliases: Vec<&str> = called
        .iter()
        .filter_map(|it| cluster.services.find(it))
        .filter_map(|service| service.spec.as_ref()?.external_name.as_deref())
        .map(|name| name.trim_end_matches('.'))
        .collect();
    let is_named_host = |it: &&ResourceRef| {
        Infrastructure::of(it) == Some(Infrastructure::Host) && !aliases.contains(&it.name.as_str())
    };
    called.iter().copied().filter(is_named_host).cloned().collect()
}
