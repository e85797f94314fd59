//! The inputs of every decision about incidents: one diagnosis, and the stored incidents.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_diagnosis::{Cluster, Diagnosis, Finding};
use opsdeck_resources::{AIInsight, Address, Issue, ResourceRef};

/// A cluster at one time, and the problems that the diagnosis has found in it.
#[derive(Clone, Copy, Debug)]
pub struct Observation<'a> {
    pub cluster: &'a Cluster,
    pub diagnosis: &'a Diagnosis,
    /// Kinds whose objects could not be read, such as `Node`.
    pub unread_kinds: &'a [String],
    pub time: Timestamp,
}

/// The incidents in the store.
#[expect(missing_debug_implementations, reason = "contains closures")]
pub struct StoredIncidents<'a> {
    /// Includes the Issues without a say, which only use up their names.
    pub issues: Vec<&'a Issue>,
    /// Gets the incidents that cannot be stored beside their object.
    pub own_namespace: &'a str,
    pub insight_at: &'a dyn Fn(&Address) -> Option<&'a AIInsight>,
    /// Tells whether a deleted incident has left objects under a name, such as its post-mortem.
    pub is_name_used: &'a dyn Fn(&Address) -> bool,
}

/// Returns the identity of a problem: the object and the cause.
pub(crate) fn problem_of_finding(finding: &Finding) -> (ResourceRef, String) {
    let opsdeck_diagnosis::ResourceRef {
        kind, namespace, name, ..
    } = finding.resource.clone();
    (ResourceRef { kind, name, namespace }, finding.cause.name().to_owned())
}

/// Returns false if the objects of the kind could not be read.
pub(crate) fn is_deleted(cluster: &Cluster, resource: &ResourceRef) -> bool {
    let is_known = (cluster.metadata()).any(|list| list.kind == resource.kind && list.is_known);
    is_known && find(cluster, resource).is_none()
}

pub(crate) fn find<'a>(cluster: &'a Cluster, resource: &ResourceRef) -> Option<&'a ObjectMeta> {
    let dynamic = (cluster.dynamic_objects.iter()).filter(|object| object.kind == resource.kind);
    let lists = (cluster.metadata()).filter(|list| list.kind == resource.kind && list.is_known);
    let mut objects = (dynamic.map(|object| &object.metadata)).chain(lists.flat_map(|list| list.objects));
    objects.find(|object| {
        object.name.as_ref() == Some(&resource.name)
            && object.namespace.as_deref().unwrap_or_default() == resource.namespace
    })
}
