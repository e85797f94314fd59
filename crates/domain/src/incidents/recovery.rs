//! Describes how the problem of an incident ended.

use crate::incidents::lifecycle::Observation;
use jiff::Timestamp;
use k8s_openapi::{ClusterResourceScope, NamespaceResourceScope, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use opsdeck_api::incident::SUPERSEDED_PREFIX;
use opsdeck_diagnosis::{BuiltInKind, Cluster, IGNORE_ANNOTATION, REVISION_ANNOTATION, Visitor, visit_kinds};
use opsdeck_resources::{Issue, ResourceRef, Typed as _, issue::CAUSE_LABEL};

/// Prefix of a resolution if the object has no problem left.
pub const RECOVERED_PREFIX: &str = "recovered: ";
/// Prefix of a resolution if a fix has been proven.
pub const FIXED_PREFIX: &str = "fixed: ";
/// Annotation of an Issue with the revision of the Deployment that had the problem.
pub(super) const BROKEN_REVISION: &str = "opsdeck.io/revision";

/// Returns whether Opsdeck has written the resolution.
pub(crate) fn is_automatic(resolution: &str) -> bool {
    let prefixes = [RECOVERED_PREFIX, SUPERSEDED_PREFIX, FIXED_PREFIX];
    prefixes.iter().any(|prefix| resolution.starts_with(prefix))
}

/// Returns a resolution such as "recovered: new revision 49 at 14:20 UTC".
pub(super) fn describe(issue: &Issue, observation: Observation<'_>, recovered_at: Timestamp) -> String {
    let Observation { cluster, findings, .. } = observation;
    let resource = &issue.spec.resource;
    let namespace = ResourceRef {
        kind: "Namespace".into(),
        name: resource.namespace.clone(),
        namespace: String::new(),
    };
    let is_excluded = [resource, &namespace].into_iter().any(|object| {
        find(cluster, object)
            .annotation(IGNORE_ANNOTATION)
            .is_some_and(|value| excludes(value, issue))
    });
    let is_object = |other: &opsdeck_diagnosis::ResourceRef| {
        (&other.kind, &other.namespace, &other.name) == (&resource.kind, &resource.namespace, &resource.name)
    };
    let remaining = findings.iter().filter(|finding| finding.is_relevant() && !is_excluded);
    for other in remaining {
        if is_object(&other.resource) {
            return format!("{SUPERSEDED_PREFIX}another problem remains ({})", other.title());
        }
        if other.affected.iter().any(is_object) {
            return format!("{SUPERSEDED_PREFIX}caused by another problem ({})", other.summary);
        }
    }
    let object = find(cluster, resource);
    let how = match (
        issue.annotation(BROKEN_REVISION),
        object.annotation(REVISION_ANNOTATION),
    ) {
        _ if matches!(object, Found::Missing) => "deleted".to_owned(),
        _ if is_excluded => format!("excluded by the annotation {IGNORE_ANNOTATION}"),
        (Some(broken), Some(revision)) if broken != revision => format!("new revision {revision}"),
        _ => "healthy again".to_owned(),
    };
    format!("{RECOVERED_PREFIX}{how} at {}", recovered_at.strftime("%H:%M UTC"))
}

/// Returns whether the value of [`IGNORE_ANNOTATION`] contains the cause of the incident.
fn excludes(value: &str, issue: &Issue) -> bool {
    let cause = issue.label(CAUSE_LABEL);
    value
        .split(',')
        .map(str::trim)
        .any(|item| item == "true" || Some(item) == cause)
}

/// Returns the revision of a Deployment.
pub(super) fn revision<'a>(cluster: &'a Cluster, resource: &ResourceRef) -> Option<&'a str> {
    find(cluster, resource).annotation(REVISION_ANNOTATION)
}

enum Found<'a> {
    Object(&'a ObjectMeta),
    Missing,
    /// The objects of the kind could not be read.
    Unknown,
}

impl<'a> Found<'a> {
    fn annotation(&self, key: &str) -> Option<&'a str> {
        match self {
            Self::Object(object) => object.annotations.as_ref()?.get(key).map(String::as_str),
            Self::Missing | Self::Unknown => None,
        }
    }
}

fn find<'a>(cluster: &'a Cluster, resource: &ResourceRef) -> Found<'a> {
    let mut search = Search {
        cluster,
        resource,
        found: Found::Unknown,
    };
    visit_kinds(&mut search);
    let mut others = cluster.dynamic_objects.iter();
    match others.find(|object| object.kind == resource.kind && has_name(&object.metadata, resource)) {
        Some(object) => Found::Object(&object.metadata),
        None => search.found,
    }
}

fn has_name(object: &ObjectMeta, resource: &ResourceRef) -> bool {
    object.name.as_ref() == Some(&resource.name)
        && object.namespace.as_deref().unwrap_or_default() == resource.namespace
}

struct Search<'a, 'r> {
    cluster: &'a Cluster,
    resource: &'r ResourceRef,
    found: Found<'a>,
}

impl Search<'_, '_> {
    fn visit<K: BuiltInKind>(&mut self) {
        let objects = K::list(self.cluster);
        if K::KIND != self.resource.kind || !objects.is_known() {
            return;
        }
        let mut objects = objects.iter().map(|object| object.metadata());
        let object = objects.find(|object| has_name(object, self.resource));
        self.found = object.map_or(Found::Missing, Found::Object);
    }
}

impl Visitor for Search<'_, '_> {
    fn visit_namespaced<K: BuiltInKind<Scope = NamespaceResourceScope>>(&mut self) {
        self.visit::<K>();
    }

    fn visit_cluster_scoped<K: BuiltInKind<Scope = ClusterResourceScope>>(&mut self) {
        self.visit::<K>();
    }
}
