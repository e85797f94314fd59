//! The part of a diagnosis on which silences depend.

use crate::storage::{object::resource, wire};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::{WorkloadKind, silence::Silence};
use opsdeck_diagnosis::{Cluster, Diagnosis, census};
use opsdeck_resources::ResourceRef;
use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Facts {
    /// The objects with the labels of a silence, by its id.
    pub(super) labelled: BTreeMap<String, BTreeSet<ResourceRef>>,
    /// The objects in other namespaces that each root affects.
    pub(super) victims: BTreeMap<ResourceRef, Vec<ResourceRef>>,
}

impl Facts {
    pub fn new(silences: &[Silence], cluster: &Cluster, diagnosis: &Diagnosis, now: Timestamp) -> Self {
        // The maintenance of a node takes replicas away. Only a workload without any has an outage.
        let stopped = LazyCell::new(|| {
            let mut all = census(cluster, diagnosis, now).workloads;
            all.retain(|it| !WorkloadKind::runs_per_node(&it.resource.kind) && matches!(it.replicas, Some((0, 1..))));
            BTreeSet::from_iter(all.into_iter().map(|it| it.resource))
        });
        let mut victims = BTreeMap::<_, Vec<_>>::new();
        for finding in diagnosis.findings.iter().filter(|it| it.is_relevant()) {
            let root = &finding.resource;
            for object in finding
                .foreign_objects()
                .filter(|it| root.kind != "Node" || stopped.contains(*it))
            {
                victims.entry(reference(root)).or_default().push(reference(object));
            }
        }
        let with_labels = silences.iter().filter(|it| !it.labels.is_empty());
        let labelled = with_labels.map(|it| (it.id.clone(), labelled(it, cluster))).collect();
        Self { labelled, victims }
    }

    #[cfg(test)]
    pub(crate) fn with_victims(victims: impl IntoIterator<Item = (ResourceRef, Vec<ResourceRef>)>) -> Self {
        Self {
            labelled: BTreeMap::new(),
            victims: victims.into_iter().collect(),
        }
    }
}

/// An object inherits the labels of its namespace, and cannot override them.
fn labelled(silence: &Silence, cluster: &Cluster) -> BTreeSet<ResourceRef> {
    fn label<'a>(object: &'a ObjectMeta, key: &str) -> Option<&'a String> {
        object.labels.as_ref()?.get(key)
    }
    let namespaces = BTreeMap::from_iter(cluster.namespaces.iter().map(|it| (&it.metadata.name, &it.metadata)));
    let mut found = BTreeSet::new();
    let mut check = |kind: &str, object: &ObjectMeta| {
        let inherited = |key: &str| label(namespaces.get(&object.namespace)?, key);
        if (silence.namespace.is_none() || silence.namespace == object.namespace)
            && (silence.labels.iter()).all(|(key, value)| inherited(key).or(label(object, key)) == Some(value))
        {
            found.insert(resource(kind, &wire::namespace(object), &wire::name(object)));
        }
    };
    for list in cluster.metadata() {
        list.objects.for_each(|object| check(list.kind, object));
    }
    (cluster.dynamic_objects.iter()).for_each(|object| check(&object.kind, &object.metadata));
    found
}

pub(crate) fn reference(object: &opsdeck_diagnosis::ResourceRef) -> ResourceRef {
    resource(&object.kind, &object.namespace, &object.name)
}
