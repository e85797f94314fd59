//! The Secrets, claims, paths, Services and hosts by which a pod can reach data.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Container, PodSpec, PodTemplateSpec};

use crate::{
    facts::{Index, Workload, config::used_config, stores::is_store},
    graph::{Relation, data::shared_paths, errors::is_host},
    model::ResourceRef,
};

/// Returns all that leads to the data of a workload.
pub(super) fn data_access(index: &Index<'_>, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
    let mut all = &access(index, workload) | &store_addresses(index, workload);
    all.extend(index.data_of(workload));
    all
}

pub(super) fn store_addresses(index: &Index<'_>, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
    let mut stores = index.possible_stores(workload);
    if is_store(workload) {
        stores.push(workload.resource.clone());
    }
    let services = stores
        .iter()
        .filter_map(|it| index.workload(it))
        .flat_map(|it| &it.services);
    services.map(|it| ResourceRef::of(*it)).collect()
}

/// Returns the Secrets, claims, paths, Services and hosts in the pod template of a workload.
fn access(index: &Index<'_>, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
    let namespace = &workload.resource.namespace;
    let mut all: BTreeSet<_> = used_config(workload).filter(|it| it.kind == "Secret").collect();
    let called = index
        .needs_of(workload, Relation::Calls)
        .into_iter()
        .map(|edge| edge.to);
    all.extend(called.filter(|it| it.kind == "Service" || is_host(it)));
    all.extend(shared_paths(workload).map(|path| ResourceRef::new("path", namespace, path)));
    let volumes = workload.spec().and_then(|it| it.volumes.as_deref()).unwrap_or_default();
    let claims = volumes
        .iter()
        .filter_map(|it| Some(&it.persistent_volume_claim.as_ref()?.claim_name));
    // A mount without a volume is that of a claim template.
    let mounts = workload.containers().flat_map(|it| it.volume_mounts.iter().flatten());
    let templates = mounts
        .map(|it| &it.name)
        .filter(|name| volumes.iter().all(|it| it.name != **name));
    all.extend(
        claims
            .chain(templates)
            .map(|name| ResourceRef::new("PersistentVolumeClaim", namespace, name)),
    );
    all
}

/// Calls a function with a workload that has the name of an object and a specification.
pub(super) fn as_workload<T>(object: &ResourceRef, spec: PodSpec, read: impl FnOnce(&Workload<'_>) -> T) -> T {
    let template = PodTemplateSpec {
        metadata: None,
        spec: Some(spec),
    };
    read(&Workload {
        resource: object.clone(),
        template: Some(&template),
        ..Workload::default()
    })
}

pub(super) fn access_of_spec(index: &Index<'_>, object: &ResourceRef, spec: PodSpec) -> BTreeSet<ResourceRef> {
    as_workload(object, spec, |workload| access(index, workload))
}

pub(super) fn access_of_containers(
    index: &Index<'_>,
    object: &ResourceRef,
    pod: &PodSpec,
    containers: &[Container],
) -> BTreeSet<ResourceRef> {
    let mounts = containers.iter().flat_map(|it| it.volume_mounts.iter().flatten());
    let mounted: BTreeSet<_> = mounts.map(|it| &it.name).collect();
    let volumes = pod.volumes.iter().flatten().filter(|it| mounted.contains(&it.name));
    let spec = PodSpec {
        containers: containers.to_vec(),
        volumes: Some(volumes.cloned().collect()),
        ..PodSpec::default()
    };
    access_of_spec(index, object, spec)
}
