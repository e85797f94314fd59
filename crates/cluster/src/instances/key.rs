//! Identifies the objects that the controller reads and writes.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::{ApiResource, GroupVersionKind};
use opsdeck_instances::ObjectKind;
use opsdeck_resources::API_VERSION;
use std::fmt;

#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct ObjectKey {
    pub resource: Resource,
    /// Empty for a ClusterRoleBinding.
    pub namespace: String,
    pub name: String,
}

/// A kind with its place in the API.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct Resource {
    api_version: &'static str,
    kind: &'static str,
    plural: &'static str,
}

// === impl ObjectKey ===

impl ObjectKey {
    pub fn new(resource: impl Into<Resource>, namespace: &str, name: &str) -> Self {
        Self {
            resource: resource.into(),
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        }
    }

    pub fn of(resource: impl Into<Resource>, metadata: &ObjectMeta) -> Self {
        let namespace = metadata.namespace.as_deref().unwrap_or_default();
        Self::new(resource, namespace, metadata.name.as_deref().unwrap_or_default())
    }

    pub fn delete_command(&self) -> String {
        let command = format!("kubectl delete {} {}", self.resource.kind.to_lowercase(), self.name);
        match self.namespace.as_str() {
            "" => command,
            namespace => format!("{command} -n {namespace}"),
        }
    }

    /// The author of an Instance chooses the names of its references, and they become part of a
    /// URL.
    pub(super) fn has_valid_name(&self) -> bool {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | ':');
        self.name.starts_with(|c: char| c.is_ascii_alphanumeric()) && self.name.chars().all(is_allowed)
    }

    pub(super) fn path(&self) -> String {
        format!("{}/{}", self.resource.path(&self.namespace), self.name)
    }
}

impl fmt::Display for ObjectKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.namespace.as_str() {
            "" => write!(f, "{} {}", self.resource.kind, self.name),
            namespace => write!(f, "{} {namespace}/{}", self.resource.kind, self.name),
        }
    }
}

// === impl Resource ===

impl Resource {
    pub const INSTANCE: Self = Self {
        api_version: API_VERSION,
        kind: "Instance",
        plural: "instances",
    };
    pub const SECRET: Self = Self {
        api_version: "v1",
        kind: "Secret",
        plural: "secrets",
    };
    pub(super) const AUTOSCALER: Self = Self {
        api_version: "autoscaling/v2",
        kind: "HorizontalPodAutoscaler",
        plural: "horizontalpodautoscalers",
    };

    /// Returns None for a kind that Instances do not own.
    pub fn owned_kind(self) -> Option<ObjectKind> {
        ObjectKind::ALL.into_iter().find(|kind| Self::from(*kind) == self)
    }

    pub(super) fn plural(self) -> &'static str {
        self.plural
    }

    /// Returns the path of the list in a namespace, or in the cluster if the namespace is empty.
    pub(super) fn path(self, namespace: &str) -> String {
        let (version, plural) = (self.api_version, self.plural);
        let root = if version.contains('/') { "apis" } else { "api" };
        match namespace {
            "" => format!("/{root}/{version}/{plural}"),
            _ => format!("/{root}/{version}/namespaces/{namespace}/{plural}"),
        }
    }

    pub(super) fn api_resource(self) -> ApiResource {
        let (group, version) = self.api_version.split_once('/').unwrap_or(("", self.api_version));
        ApiResource::from_gvk_with_plural(&GroupVersionKind::gvk(group, version, self.kind), self.plural)
    }
}

impl From<ObjectKind> for Resource {
    fn from(kind: ObjectKind) -> Self {
        Self {
            api_version: kind.api_version(),
            kind: kind.as_str(),
            plural: kind.plural(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_cannot_change_the_url() {
        let is_valid = |name| ObjectKey::new(Resource::SECRET, "chat", name).has_valid_name();
        assert!(is_valid("tls.example-1") && is_valid("chatcli-watcher:chat:main"));
        for name in ["", "..", "a/../../other/secrets/b", "a?watch=1", "a%2Fb", "a b"] {
            assert!(!is_valid(name), "{name}");
        }
    }
}
