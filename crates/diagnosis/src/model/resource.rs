//! References to objects, to containers, and to the things outside of the cluster.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use opsdeck_api::WorkloadKind;
use serde::{Deserialize, Serialize};

/// Reference to a Kubernetes object. The namespace of cluster-scoped objects is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
pub struct ResourceRef {
    pub kind: String,
    pub namespace: String,
    pub name: String,
    /// The API group of a custom resource. Empty for the kinds of Kubernetes.
    #[serde(rename = "apiGroup", default, skip_serializing_if = "String::is_empty")]
    pub group: String,
}

const SHARED_CHANGE: &str = opsdeck_api::ResourceRef::SHARED_CHANGE;
const SHARED_ERROR: &str = opsdeck_api::ResourceRef::SHARED_ERROR;

impl ResourceRef {
    pub fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self {
            kind: kind.into(),
            namespace: namespace.into(),
            name: name.into(),
            group: String::new(),
        }
    }

    /// The namespace is empty unless the change has reached only one.
    pub(crate) fn shared_change(namespace: &str, name: &str) -> Self {
        Self::new(SHARED_CHANGE, namespace, name)
    }

    pub(crate) fn is_shared_change(&self) -> bool {
        self.kind == SHARED_CHANGE && self.group.is_empty()
    }

    pub(crate) fn shared_error(name: &str) -> Self {
        Self::new(SHARED_ERROR, "", name)
    }

    pub(crate) fn is_shared_error(&self) -> bool {
        self.kind == SHARED_ERROR && self.group.is_empty()
    }

    /// Returns whether the object stands for workloads that can each keep their own remedies.
    pub fn has_parts(&self) -> bool {
        self.is_shared_change() || self.is_shared_error()
    }

    /// Sets the API group from an `apiVersion`, unless the group is part of Kubernetes.
    #[must_use]
    pub fn in_api(mut self, api_version: &str) -> Self {
        const BUILT_IN: [&str; 4] = [
            "admissionregistration.k8s.io",
            "networking.k8s.io",
            "storage.k8s.io",
            "apiregistration.k8s.io",
        ];
        let group = api_version.rsplit_once('/').map_or("", |(group, _)| group);
        // The group of a custom resource must contain a dot.
        if group.contains('.') && !BUILT_IN.contains(&group) {
            self.group = group.into();
        }
        self
    }

    pub(crate) fn of_owner(owner: &OwnerReference, namespace: &str) -> Self {
        Self::new(&owner.kind, namespace, &owner.name).in_api(&owner.api_version)
    }

    /// Returns whether the object has a pod template that `kubectl rollout` manages.
    pub(crate) fn has_rollouts(&self) -> bool {
        self.group.is_empty() && WorkloadKind::has_rollouts(&self.kind)
    }

    /// Returns kind, namespace and name.
    pub fn key(&self) -> (&str, &str, &str) {
        (&self.kind, &self.namespace, &self.name)
    }
}

impl std::fmt::Display for ResourceRef {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.has_parts() {
            f.write_str(opsdeck_api::ResourceRef::GROUP_LABEL)
        } else if self.namespace.is_empty() {
            write!(f, "{} {}", self.kind, self.name)
        } else {
            write!(f, "{} {}/{}", self.kind, self.namespace, self.name)
        }
    }
}

opsdeck_api::words! {
    /// A thing that workloads depend on, and that is no Kubernetes object.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Infrastructure: kind {
        Zone = "Zone",
        NodePool = "NodePool",
        Registry = "Registry",
        Host = "Host",
    }
}

impl Infrastructure {
    pub fn of(resource: &ResourceRef) -> Option<Self> {
        let kind = Self::ALL.into_iter().find(|it| it.kind() == resource.kind);
        kind.filter(|_| resource.group.is_empty() && resource.namespace.is_empty())
    }

    pub(crate) fn named(self, name: &str) -> ResourceRef {
        ResourceRef::new(self.kind(), "", name)
    }
}

/// Reference to a container of a pod.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct ContainerRef {
    pub namespace: String,
    pub pod: String,
    pub container: String,
}

impl ContainerRef {
    pub fn new(namespace: &str, pod: &str, container: &str) -> Self {
        Self {
            namespace: namespace.into(),
            pod: pod.into(),
            container: container.into(),
        }
    }
}
