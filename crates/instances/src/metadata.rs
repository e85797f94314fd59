//! Labels and owners of the objects of an Instance.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, OwnerReference};
use opsdeck_resources::{API_VERSION, Instance, ObjectMeta, StringMap, Typed as _};

/// Delays the deletion of an Instance until its bindings outside its namespace are removed.
pub const FINALIZER: &str = "platform.chatcli.io/finalizer";

/// Returns the labels of the operator, because the selector of a Deployment cannot change.
pub(crate) fn labels(instance: &Instance) -> StringMap {
    let name = instance.name();
    let labels = [
        ("name", "chatcli"),
        ("instance", name),
        ("managed-by", "chatcli-operator"),
    ];
    (labels.into_iter())
        .map(|(key, value)| (format!("app.kubernetes.io/{key}"), value.to_owned()))
        .collect()
}

pub(crate) fn selector(instance: &Instance) -> LabelSelector {
    LabelSelector {
        match_labels: Some(labels(instance)),
        ..LabelSelector::default()
    }
}

/// Returns the metadata of an object that is deleted with the Instance.
pub(crate) fn owned(instance: &Instance, name: impl Into<String>) -> ObjectMeta {
    let owner = OwnerReference {
        api_version: API_VERSION.into(),
        kind: "Instance".into(),
        name: instance.name().into(),
        uid: instance.metadata.uid.clone().unwrap_or_default(),
        controller: Some(true),
        block_owner_deletion: Some(true),
    };
    ObjectMeta {
        owner_references: Some(vec![owner]),
        ..unowned(instance, Some(instance.namespace()), name.into())
    }
}

/// Returns the metadata of an object that no owner reference can reach.
pub(crate) fn unowned(instance: &Instance, namespace: Option<&str>, name: String) -> ObjectMeta {
    ObjectMeta {
        name: Some(name),
        namespace: namespace.map(str::to_owned),
        labels: Some(labels(instance)),
        ..ObjectMeta::default()
    }
}
