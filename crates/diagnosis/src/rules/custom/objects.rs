//! Lookups between objects of any kind.

use std::borrow::Cow;

use foldhash::HashMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use crate::{
    facts::{
        Index,
        dynamic::{DynamicObject, Links, Problem, Summary},
        metadata::{ObjectKey, any_owner, name, namespace},
    },
    model::ResourceRef,
};

/// An object with its summary.
#[derive(Debug)]
pub(super) struct Object<'a> {
    pub object: &'a DynamicObject,
    pub summary: Cow<'a, Summary>,
}

impl<'a> Object<'a> {
    pub(super) fn key(&self) -> ObjectKey<'a> {
        let object = self.object;
        (&object.kind, namespace(&object.metadata), name(&object.metadata))
    }

    pub(super) fn resource(&self) -> ResourceRef {
        self.object.resource()
    }

    pub(super) fn problem(&self) -> Option<&Problem> {
        self.summary.health.problem()
    }

    pub(super) fn links(&self) -> Option<&Links> {
        self.summary.links.as_deref()
    }

    fn needs(&self) -> &[ResourceRef] {
        self.links().map(|links| links.needs.as_slice()).unwrap_or_default()
    }
}

/// The dynamic objects of a cluster.
#[derive(Debug, Default)]
pub(super) struct Objects<'a> {
    list: Vec<Object<'a>>,
    /// Positions of the objects with a problem. Several API groups can have the same kind.
    failing: HashMap<ObjectKey<'a>, Vec<usize>>,
    /// Positions of the objects by the kind and name of their owner.
    children: HashMap<(&'a str, &'a str), Vec<usize>>,
    /// The workloads and claims by the kind and name of their owner.
    parts: HashMap<(&'a str, &'a str), Vec<ResourceRef>>,
}

impl<'a> Objects<'a> {
    pub(super) fn new(index: &Index<'a>) -> Self {
        let mut objects = Self::default();
        for (position, object) in index.cluster.dynamic_objects.iter().enumerate() {
            let summary = object.summary();
            let object = Object { object, summary };
            if object.problem().is_some() {
                objects.failing.entry(object.key()).or_default().push(position);
            }
            objects.list.push(object);
        }
        if !objects.failing.is_empty() {
            objects.add_owners(index);
        }
        objects
    }

    fn add_owners(&mut self, index: &Index<'a>) {
        let key =
            |metadata: &'a ObjectMeta| any_owner(metadata).map(|owner| (owner.kind.as_str(), owner.name.as_str()));
        for (position, object) in index.cluster.dynamic_objects.iter().enumerate() {
            if let Some(key) = key(&object.metadata) {
                self.children.entry(key).or_default().push(position);
            }
        }
        for workload in &index.workloads {
            if let Some(key) = workload.metadata.and_then(key) {
                self.parts.entry(key).or_default().push(workload.resource.clone());
            }
        }
        for claim in index.cluster.persistent_volume_claims.iter() {
            if let Some(key) = key(&claim.metadata) {
                self.parts.entry(key).or_default().push(ResourceRef::of(&**claim));
            }
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Object<'a>> {
        self.list.iter()
    }

    pub(super) fn has_problems(&self) -> bool {
        !self.failing.is_empty()
    }

    /// Returns the objects that an object owns.
    pub(super) fn children(&self, parent: &Object<'a>) -> impl Iterator<Item = &Object<'a>> + use<'_, 'a> {
        let (kind, parent_namespace, name) = parent.key();
        let positions = self.children.get(&(kind, name)).into_iter().flatten();
        let children = positions.map(|position| &self.list[*position]);
        children.filter(move |child| can_own(parent_namespace, child.key().1))
    }

    /// Returns the objects with a problem that have a kind, namespace and name.
    fn failing(&self, (kind, namespace, name): ObjectKey<'_>) -> Vec<&Object<'a>> {
        let failing: &HashMap<ObjectKey<'_>, _> = &self.failing;
        let positions = failing.get(&(kind, namespace, name)).into_iter().flatten();
        positions.map(|position| &self.list[*position]).collect()
    }

    /// Returns whether the owner of an object has a problem.
    pub(super) fn has_failing_owner(&self, object: &Object<'_>) -> bool {
        any_owner(&object.object.metadata).is_some_and(|owner| {
            let key = (owner.kind.as_str(), object.key().1, owner.name.as_str());
            !self.failing(key).is_empty()
        })
    }

    /// Returns the objects that need an object.
    pub(super) fn dependents(&self, needed: &Object<'_>) -> Vec<ResourceRef> {
        let needs = |object: &&Object<'_>| object.needs().iter().any(|resource| resource.key() == needed.key());
        self.iter().filter(needs).map(Object::resource).collect()
    }

    /// Returns the objects whose problems explain the problem of an object.
    pub(super) fn explanations(&self, index: &Index<'_>, object: &Object<'a>) -> Vec<ResourceRef> {
        let mut explanations = Vec::new();
        for needed in object.needs() {
            let failing = self.failing(needed.key());
            explanations.extend(failing.into_iter().map(Object::resource));
            let service = index.service(&needed.namespace, &needed.name);
            match service.filter(|_| needed.kind == "Service") {
                Some(service) => explanations.extend(index.with_workloads(service)),
                None => explanations.push(needed.clone()),
            }
        }
        let children = self.children(object);
        let failing = children.filter(|child| child.problem().is_some() && !child.summary.is_run);
        explanations.extend(failing.map(Object::resource));
        let (kind, own_namespace, name) = object.key();
        let parts = self.parts.get(&(kind, name)).into_iter().flatten();
        explanations.extend(parts.filter(|part| can_own(own_namespace, &part.namespace)).cloned());
        // An object that owns pods is a workload, and other rules report its pods under its name.
        let resource = object.resource();
        explanations.extend(index.workload(&resource).map(|workload| workload.resource.clone()));
        explanations
    }
}

/// Returns whether an owner is in the namespace of an object, or has none.
fn can_own(owner_namespace: &str, namespace: &str) -> bool {
    owner_namespace.is_empty() || owner_namespace == namespace
}
