//! Finds objects among those that the diagnosis has read.

use k8s_openapi::{api::core::v1::Pod, apimachinery::pkg::apis::meta::v1::OwnerReference};
use opsdeck_diagnosis::{BuiltInKind, Cluster, ObjectList, ResourceRef};
use serde_json::{Value, json};

/// Returns None if the list is of another kind than the resource.
pub(crate) fn find<'c, K: BuiltInKind>(list: &'c ObjectList<K>, resource: &ResourceRef) -> Option<&'c K> {
    if resource.kind != K::KIND || !resource.group.is_empty() {
        return None;
    }
    in_namespace(list, &resource.namespace).find(|object| object.metadata().name.as_ref() == Some(&resource.name))
}

/// Returns a workload or a pod as JSON.
pub fn workload(cluster: &Cluster, resource: &ResourceRef) -> Option<Value> {
    (find(&cluster.deployments, resource).map(|found| json!(found)))
        .or_else(|| find(&cluster.stateful_sets, resource).map(|found| json!(found)))
        .or_else(|| find(&cluster.daemon_sets, resource).map(|found| json!(found)))
        .or_else(|| find(&cluster.cron_jobs, resource).map(|found| json!(found)))
        .or_else(|| find(&cluster.jobs, resource).map(|found| json!(found)))
        .or_else(|| find(&cluster.pods, resource).map(|found| json!(found)))
}

/// Returns whether a Deployment or StatefulSet is scaled to zero.
pub fn is_stopped(cluster: &Cluster, resource: &ResourceRef) -> bool {
    let of_deployment = find(&cluster.deployments, resource).and_then(|it| it.spec.as_ref()?.replicas);
    of_deployment.or_else(|| find(&cluster.stateful_sets, resource)?.spec.as_ref()?.replicas) == Some(0)
}

pub(crate) fn in_namespace<'c, K: BuiltInKind>(
    list: &'c ObjectList<K>,
    namespace: &str,
) -> impl Iterator<Item = &'c K> {
    let objects = list.iter().map(|object| &**object);
    objects.filter(move |object| object.metadata().namespace.as_deref().unwrap_or_default() == namespace)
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
    let pods = in_namespace(&cluster.pods, &workload.namespace);
    let pods = pods.filter(|pod| controller(*pod).is_some_and(is_owner));
    pods.chain(find(&cluster.pods, workload)).collect()
}

/// Returns kind and name of the objects that an owner controls.
fn owned<'c, K: BuiltInKind>(list: &'c ObjectList<K>, owner: &ResourceRef) -> Vec<(&'c str, &'c str)> {
    let is_owner = |other: &OwnerReference| other.kind == owner.kind && other.name == owner.name;
    let objects = in_namespace(list, &owner.namespace).filter(|object| controller(*object).is_some_and(is_owner));
    objects
        .filter_map(|object| Some((K::KIND, object.metadata().name.as_deref()?)))
        .collect()
}
