//! The state of workloads and their relations, whether they have a problem or not.

use std::collections::BTreeSet;

use jiff::Timestamp;

use super::{
    situation::{self, Situation},
    workload::{WorkloadVersion, versions},
};
use crate::{
    facts::{Cluster, Index, config::config_maps},
    model::ResourceRef,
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
        callers: index.callers(resource).into_iter().cloned().collect(),
    })
}
