//! Access to the metadata of objects.

use jiff::Timestamp;
use k8s_openapi::{
    Metadata, Resource,
    apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference},
};
use opsdeck_api::WorkloadKind;

use crate::model::ResourceRef;

/// Annotation that excludes an object, or all objects of a namespace, from the diagnosis. The value
/// is `true` or a list of causes.
pub const IGNORE_ANNOTATION: &str = "opsdeck.io/ignore";
/// Annotation of a workload or a namespace with the URL of the repository for its issues.
pub const REPOSITORY_ANNOTATION: &str = "opsdeck.io/repository";
/// Annotation of a pod template with the commit of its code.
pub const COMMIT_ANNOTATION: &str = "opsdeck.io/commit";
/// Annotation of a ReplicaSet with the revision of its Deployment.
pub const REVISION_ANNOTATION: &str = "deployment.kubernetes.io/revision";
pub(crate) const CHANGE_CAUSE_ANNOTATION: &str = "kubernetes.io/change-cause";
const MAX_REASON_BYTES: usize = 512;
/// Annotation of an Ingress with its class, from before the field for it existed.
pub(crate) const INGRESS_CLASS_ANNOTATION: &str = "kubernetes.io/ingress.class";
/// Marks the pods that Istio connects through a tunnel.
pub(crate) const TUNNEL_ANNOTATION: &str = "ambient.istio.io/redirection";
/// Annotations with the phases in which Helm and Argo CD create a hook.
pub(crate) const HOOK_ANNOTATIONS: [&str; 2] = ["helm.sh/hook", "argocd.argoproj.io/hook"];
/// The application and the wave of an object of Argo CD. Since version 3, it sets no label.
pub(crate) const SYNC_ANNOTATIONS: [&str; 2] = ["argocd.argoproj.io/tracking-id", "argocd.argoproj.io/sync-wave"];

/// Kind, namespace and name.
pub(crate) type ObjectKey<'a> = (&'a str, &'a str, &'a str);

/// Returns the owner that manages an object.
pub(crate) fn controller(metadata: &ObjectMeta) -> Option<&OwnerReference> {
    let owners = metadata.owner_references.as_deref()?;
    owners.iter().find(|owner| owner.controller == Some(true))
}

/// Returns the owner of an object. Not all operators mark it as the controller.
pub(crate) fn any_owner(metadata: &ObjectMeta) -> Option<&OwnerReference> {
    controller(metadata).or_else(|| metadata.owner_references.as_ref()?.first())
}

/// Returns kind and name of the owner that manages an object.
///
/// Recordings can lack the reference to the owner, but the built-in controllers also add labels.
pub(crate) fn owner<'a>(kind: &str, metadata: &'a ObjectMeta) -> Option<(&'a str, &'a str)> {
    if let Some(owner) = controller(metadata) {
        return Some((owner.kind.as_str(), owner.name.as_str()));
    }
    let labels = metadata.labels.as_ref()?;
    let name = name(metadata);
    if let Some(hash) = labels.get("pod-template-hash") {
        let end = name.rfind(&format!("-{hash}"))?;
        return Some(("Deployment", &name[..end]));
    }
    if kind != "Pod" {
        return None;
    }
    if let Some(job) = labels.get("job-name") {
        return Some(("Job", job.as_str()));
    }
    labels.get("controller-revision-hash")?;
    let (owner_name, _) = name.rsplit_once('-')?;
    let is_stateful = labels.contains_key("statefulset.kubernetes.io/pod-name");
    let kind = if is_stateful {
        WorkloadKind::StatefulSet
    } else {
        WorkloadKind::DaemonSet
    };
    Some((kind.name(), owner_name))
}

pub(crate) fn name(metadata: &ObjectMeta) -> &str {
    metadata.name.as_deref().unwrap_or_default()
}

pub(crate) fn namespaced_name(metadata: &ObjectMeta) -> (&str, &str) {
    (namespace(metadata), name(metadata))
}

pub(crate) fn namespace(metadata: &ObjectMeta) -> &str {
    metadata.namespace.as_deref().unwrap_or_default()
}

pub(crate) fn revision(metadata: &ObjectMeta) -> Option<i64> {
    annotation(metadata, REVISION_ANNOTATION)?.parse().ok()
}

pub(crate) fn created(metadata: &ObjectMeta) -> Option<Timestamp> {
    metadata.creation_timestamp.as_ref().map(|time| time.0)
}

pub(crate) fn label<'a>(metadata: &'a ObjectMeta, key: &str) -> Option<&'a str> {
    metadata.labels.as_ref()?.get(key).map(String::as_str)
}

pub(crate) fn annotation<'a>(metadata: &'a ObjectMeta, key: &str) -> Option<&'a str> {
    metadata.annotations.as_ref()?.get(key).map(String::as_str)
}

/// Returns the reason that the author of a change has stated. A shortened one could not be masked.
pub(crate) fn change_cause(metadata: &ObjectMeta) -> Option<&str> {
    annotation(metadata, CHANGE_CAUSE_ANNOTATION).filter(|text| (1..=MAX_REASON_BYTES).contains(&text.len()))
}

impl ResourceRef {
    pub(crate) fn of<K: Resource + Metadata<Ty = ObjectMeta>>(object: &K) -> Self {
        let metadata = object.metadata();
        Self::new(K::KIND, namespace(metadata), name(metadata))
    }
}
