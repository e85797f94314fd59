//! Finds objects among those that the diagnosis has read.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use opsdeck_diagnosis::{BuiltInKind, Cluster, ObjectList, ResourceRef, lean::Pod};
use opsdeck_resources::built_in::Json;
use serde_json::Value;

/// Returns a workload or a pod as JSON.
pub fn workload(cluster: &Cluster, resource: &ResourceRef) -> Option<Value> {
    (cluster.deployments.find(resource).map(Json::to_value))
        .or_else(|| cluster.stateful_sets.find(resource).map(Json::to_value))
        .or_else(|| cluster.daemon_sets.find(resource).map(Json::to_value))
        .or_else(|| cluster.cron_jobs.find(resource).map(Json::to_value))
        .or_else(|| cluster.jobs.find(resource).map(Json::to_value))
        .or_else(|| cluster.pods.find(resource).map(Json::to_value))
}

/// Returns whether a Deployment or StatefulSet is scaled to zero.
pub fn is_stopped(cluster: &Cluster, resource: &ResourceRef) -> bool {
    let of_deployment = || cluster.deployments.find(resource)?.spec.as_ref()?.replicas;
    of_deployment().or_else(|| cluster.stateful_sets.find(resource)?.spec.as_ref()?.replicas) == Some(0)
}

fn controller<K: BuiltInKind>(object: &K) -> Option<&OwnerReference> {
    let mut owners = object.metadata().owner_references.iter().flatten();
    owners.find(|owner| owner.controller == Some(true))
}

/// Returns the pods that a workload owns, directly or through its ReplicaSets and Jobs.
pub(crate) fn pods_of<'c>(cluster: &'c Cluster, workload: &ResourceRef) -> Vec<&'c Pod> {
    let mut owners = vec![(workload.kind.as_str(), workload.name.as_str())];
    owners.extend(owned(&cluster.replica_sets, workload));
    owners.extend(owned(&cluster.jobs, workload));
    let is_owner = |owner: &OwnerReference| owners.contains(&(&owner.kind, &owner.name));
    let pods = cluster.pods.in_namespace(&workload.namespace);
    let pods = pods.filter(|pod| controller(*pod).is_some_and(is_owner));
    pods.chain(cluster.pods.find(workload)).collect()
}

/// Returns the pods that a Service selects, without those that are being deleted.
pub(crate) fn backends<'c>(cluster: &'c Cluster, service: &ResourceRef) -> Vec<&'c Pod> {
    let spec = cluster.services.find(service).and_then(|it| it.spec.as_ref());
    let Some(selector) = spec.and_then(|it| it.selector.as_ref()).filter(|it| !it.is_empty()) else {
        return Vec::new();
    };
    let is_selected = |pod: &&Pod| {
        let labels = pod.metadata.labels.as_ref();
        labels.is_some_and(|labels| selector.iter().all(|(key, value)| labels.get(key) == Some(value)))
    };
    let pods = cluster.pods.in_namespace(&service.namespace).filter(is_selected);
    pods.filter(|pod| pod.metadata.deletion_timestamp.is_none()).collect()
}

/// Returns kind and name of the objects that an owner controls.
fn owned<'c, K: BuiltInKind>(list: &'c ObjectList<K>, owner: &ResourceRef) -> Vec<(&'c str, &'c str)> {
    let is_owner = |other: &OwnerReference| other.kind == owner.kind && other.name == owner.name;
    let objects = list.in_namespace(&owner.namespace);
    let objects = objects.filter(|object| controller(*object).is_some_and(is_owner));
    objects
        .filter_map(|object| Some((K::KIND, object.metadata().name.as_deref()?)))
        .collect()
}
