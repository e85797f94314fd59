//! The state of workloads and their relations, whether they have a problem or not.

use std::collections::BTreeSet;

use jiff::Timestamp;
use opsdeck_api::dependency::Relation;

use super::{
    situation::{self, Situation},
    workload::{WorkloadVersion, versions},
};
use crate::{
    facts::{Cluster, Index, config::config_maps},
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

/// Returns None if the object is no workload of the cluster.
pub fn profile(cluster: &Cluster, resource: &ResourceRef, now: Timestamp) -> Option<Profile> {
    let index = Index::new(cluster, now);
    let workload = index.workload(resource)?;
    let services = workload.services.iter().map(|service| ResourceRef::of(*service));
    let autoscalers = cluster.autoscalers_of(resource).map(ResourceRef::of);
    Some(Profile {
        situation: situation::of(&index, resource, &[]),
        pod_count: workload.pods.len(),
        images: workload.containers().filter_map(|it| it.image.clone()).collect(),
        version: versions(&index, workload).into_iter().next(),
        parts: services.chain(config_maps(workload)).chain(autoscalers).collect(),
        callees: index.callees(workload),
        hosts: hosts(&index, resource),
        callers: index.callers(resource).into_iter().cloned().collect(),
    })
}

/// Leaves out the targets of ExternalName Services, which can belong to another namespace.
fn hosts(index: &Index<'_>, workload: &ResourceRef) -> BTreeSet<ResourceRef> {
    let called: Vec<ResourceRef> = (index.needs(workload, Relation::Calls).into_iter())
        .map(|edge| edge.to)
        .collect();
    let aliases: Vec<&str> = called
        .iter()
        .filter_map(|it| index.service(&it.namespace, &it.name))
        .filter_map(|service| service.spec.as_ref()?.external_name.as_deref())
        .map(|name| name.trim_end_matches('.'))
        .collect();
    let is_named_host = |it: &&ResourceRef| {
        Infrastructure::of(it) == Some(Infrastructure::Host) && !aliases.contains(&it.name.as_str())
    };
    called.iter().filter(is_named_host).cloned().collect()
}
