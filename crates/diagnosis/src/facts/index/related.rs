//! Lookups for the objects around a failing one. They are built on first use, because a healthy
//! cluster needs none of them.

use std::{
    cell::{OnceCell, RefCell},
    hash::BuildHasher as _,
};

use foldhash::{HashMap, HashSet, fast::FixedState};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;

use super::Index;
use crate::{
    facts::{
        dynamic::DynamicObject,
        metadata::{any_owner, name, namespace},
        pod::{is_active, is_ready, is_working, node_name, scheduler_name},
    },
    model::{Groups, ResourceRef},
};

/// The keys are hashes, because a reference in a cell would make [`Index`] invariant.
#[derive(Debug, Default)]
pub(super) struct Lookups {
    /// Positions of the dynamic objects by their name.
    by_name: OnceCell<Groups<u64, usize>>,
    /// Positions of the dynamic objects by the name of their owner.
    by_owner: OnceCell<Groups<u64, usize>>,
    /// The pods by namespace and node.
    pods: RefCell<HashMap<u64, HashMap<u64, PodCounts>>>,
    /// The schedulers that have placed a working pod.
    schedulers: OnceCell<HashSet<u64>>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct PodCounts {
    pub ready: usize,
    pub unready: usize,
}

fn hash(name: &str) -> u64 {
    FixedState::default().hash_one(name)
}

impl<'a> Index<'a> {
    /// Returns the dynamic objects of all kinds and namespaces that have a name.
    pub(crate) fn dynamic_named(&self, wanted: &str) -> Vec<&'a DynamicObject> {
        let objects = &self.cluster.dynamic_objects;
        let by_name = self.related.by_name.get_or_init(|| {
            let all = objects.iter().enumerate();
            Groups::new(all.map(|(position, object)| (hash(name(&object.metadata)), position)))
        });
        let found = by_name.get(&hash(wanted)).iter().map(|position| &*objects[*position]);
        found.filter(|object| name(&object.metadata) == wanted).collect()
    }

    /// Returns a dynamic object. The reference must have its API group.
    pub(crate) fn dynamic(&self, resource: &ResourceRef) -> Option<&'a DynamicObject> {
        if resource.group.is_empty() && resource.kind != "APIService" {
            return None;
        }
        let mut named = self.dynamic_named(&resource.name).into_iter();
        named.find(|object| object.resource() == *resource)
    }

    /// Returns the dynamic objects that an object owns.
    pub(crate) fn dynamic_children(&self, parent: &ResourceRef) -> Vec<&'a DynamicObject> {
        let objects = &self.cluster.dynamic_objects;
        let by_owner = self.related.by_owner.get_or_init(|| {
            let all = objects.iter().enumerate();
            Groups::new(all.filter_map(|(position, it)| Some((hash(&any_owner(&it.metadata)?.name), position))))
        });
        let is_owned = |child: &&DynamicObject| {
            any_owner(&child.metadata).is_some_and(|owner| owner.kind == parent.kind && owner.name == parent.name)
                && (parent.namespace.is_empty() || parent.namespace == namespace(&child.metadata))
        };
        let found = by_owner.get(&hash(&parent.name)).iter();
        found.map(|position| &*objects[*position]).filter(is_owned).collect()
    }

    pub(crate) fn claim_of(&self, resource: &ResourceRef) -> Option<&'a PersistentVolumeClaim> {
        if resource.kind != "PersistentVolumeClaim" {
            return None;
        }
        self.claim(&resource.namespace, &resource.name)
    }

    pub(crate) fn has_working_pod_of(&self, scheduler: &str) -> bool {
        let schedulers = self.related.schedulers.get_or_init(|| {
            let working = self.cluster.pods.iter().filter(|pod| is_working(pod));
            working.map(|pod| hash(scheduler_name(pod))).collect()
        });
        schedulers.contains(&hash(scheduler))
    }

    /// Counts the active pods of one namespace on a node.
    pub(crate) fn pods_on(&self, node: &str, pod_namespace: &str) -> PodCounts {
        let mut namespaces = self.related.pods.borrow_mut();
        let nodes = namespaces.entry(hash(pod_namespace)).or_insert_with(|| {
            let mut nodes: HashMap<u64, PodCounts> = HashMap::default();
            let pods = self.workloads_in(pod_namespace).flat_map(|workload| &workload.pods);
            for pod in pods.filter(|pod| is_active(pod)) {
                let counts = nodes.entry(hash(node_name(pod).unwrap_or_default())).or_default();
                if is_ready(pod) {
                    counts.ready += 1;
                } else {
                    counts.unready += 1;
                }
            }
            nodes
        });
        nodes.get(&hash(node)).copied().unwrap_or_default()
    }
}
