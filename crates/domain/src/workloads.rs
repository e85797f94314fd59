//! The workloads of the latest diagnosis, limited to the namespaces of a caller.

use crate::{
    fixes::Observed,
    incidents::{
        graph,
        report::{pod, resource},
    },
};
use opsdeck_api::{
    access::Scope,
    change::ChangeCoverage,
    diagnosis::ReplicaCount,
    workload::{WorkloadDetail, WorkloadItem},
};
use opsdeck_diagnosis::{ResourceRef, list_workloads, profile};
use opsdeck_resources::moment;
use std::collections::BTreeSet;

/// Returns the workloads by namespace and name, each with the reference that [`detail`] takes.
pub fn list(observed: &Observed, scope: &Scope) -> Vec<(ResourceRef, WorkloadItem)> {
    let mut all = list_workloads(&observed.cluster);
    all.retain(|(workload, _)| scope.contains(&workload.namespace));
    all.sort_by(|(a, _), (b, _)| (&a.namespace, &a.name, &a.kind).cmp(&(&b.namespace, &b.name, &b.kind)));
    let items = all.into_iter().map(|(workload, replicas)| {
        let opsdeck_api::ResourceRef { kind, namespace, name } = resource(&workload);
        let replicas = replicas.map(replica_count);
        (
            workload,
            WorkloadItem {
                kind,
                namespace,
                name,
                replicas,
            },
        )
    });
    items.collect()
}

/// Returns a workload without its changes, which are in the journal.
pub fn detail(workload: &ResourceRef, observed: &Observed, scope: &Scope) -> Option<WorkloadDetail> {
    let profile = profile(&observed.cluster, workload, observed.time)?;
    let visible = |objects: &BTreeSet<ResourceRef>| {
        let objects = objects.iter().filter(|object| scope.contains(&object.namespace));
        objects.map(resource).collect()
    };
    Some(WorkloadDetail {
        resource: resource(workload),
        checked_at: moment::format(observed.time),
        replicas: profile.situation.replicas.map(replica_count),
        graph: graph::of_workload(workload, &observed.cluster, observed.time),
        pods: profile.situation.pods.iter().map(pod).collect(),
        pod_count: profile.pod_count,
        parts: visible(&profile.parts),
        calls: visible(&profile.callees),
        called_by: visible(&profile.callers),
        changes: Vec::new(),
        coverage: ChangeCoverage::default(),
    })
}

fn replica_count((ready, desired): (i32, i32)) -> ReplicaCount {
    ReplicaCount { ready, desired }
}
