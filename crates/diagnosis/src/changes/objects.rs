//! Changes of Services, policies, nodes and other objects that have no revisions.

use std::{cmp::Reverse, collections::BTreeSet};

use foldhash::{HashMap, HashSet};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use crate::{
    facts::{
        Cluster,
        managers::Manager,
        metadata::{created, name, namespace},
        tracked::tracked_fields,
    },
    model::{Change, ResourceRef, change::CREATED},
};

const NODE_SETUP_TIME: SignedDuration = SignedDuration::from_mins(1);
/// Kinds whose new objects restrict the workloads that already exist.
pub(crate) const KINDS: &[&str] = &[
    "LimitRange",
    "MutatingWebhookConfiguration",
    "NetworkPolicy",
    "ResourceQuota",
    "ValidatingWebhookConfiguration",
];
/// Bounds the work for a finding that any object of a kind can explain.
const MAX_CHANGES_PER_KIND: usize = 100;

/// The changes that watches have seen or, without them, that `managedFields` reveal.
#[derive(Debug, Default)]
pub(crate) struct ObjectChanges {
    /// Newest first.
    pub changes: Vec<Change>,
    by_object: HashMap<ResourceRef, Vec<usize>>,
    by_kind: HashMap<(String, String), Vec<usize>>,
}

impl ObjectChanges {
    /// Collects the changes in some namespaces. Ignores writes before `earliest`.
    pub(crate) fn new(cluster: &Cluster, namespaces: &BTreeSet<String>, earliest: Timestamp) -> Self {
        let mut known: Vec<_> = cluster.observed_changes.iter().rev().collect();
        let mut fields: HashSet<_> = known.iter().map(|&it| (&it.resource, &it.field)).collect();
        let drifted = cluster.drifts.iter().flat_map(|drift| &drift.changes);
        known.extend(drifted.filter(|&it| fields.insert((&it.resource, &it.field))));
        known.retain(|change| {
            let kind = change.resource.kind.as_str();
            kind != "ConfigMap" && !change.is_of_template() && (change.field != CREATED || KINDS.contains(&kind))
        });
        // The changes of these objects are known with their values.
        let observed = known.iter().map(|change| &change.resource).collect();
        let mut changes: Vec<_> = known.iter().map(|&change| change.clone()).collect();
        for list in cluster.metadata().filter(|list| tracked_fields(list.kind).is_some()) {
            let is_selected = |metadata: &&ObjectMeta| list.kind == "Node" || namespaces.contains(namespace(metadata));
            let objects = list.objects.filter(is_selected);
            changes.extend(objects.flat_map(|metadata| writes(list.kind, metadata, earliest, &observed)));
        }
        changes.sort_by_key(|change| Reverse(change.time));
        let mut by_object: HashMap<_, Vec<_>> = HashMap::default();
        let mut by_kind: HashMap<_, Vec<_>> = HashMap::default();
        for (position, Change { resource, .. }) in changes.iter().enumerate() {
            by_object.entry(resource.clone()).or_default().push(position);
            let kind = (resource.kind.clone(), resource.namespace.clone());
            if resource.group.is_empty() {
                by_kind.entry(kind).or_default().push(position);
            }
        }
        Self {
            changes,
            by_object,
            by_kind,
        }
    }

    /// Returns the changes of an object, newest first.
    pub(crate) fn of(&self, resource: &ResourceRef) -> impl Iterator<Item = &Change> + use<'_> {
        let positions = self.by_object.get(resource).into_iter().flatten();
        positions.map(|position| &self.changes[*position])
    }

    /// Returns the changes of all objects of a kind in a namespace, newest first.
    pub(crate) fn of_kind(&self, kind: &str, namespace: &str) -> impl Iterator<Item = &Change> + use<'_> {
        let namespace = if kind == "Node" { "" } else { namespace };
        let positions = self
            .by_kind
            .get(&(kind.to_owned(), namespace.to_owned()))
            .into_iter()
            .flatten();
        positions
            .take(MAX_CHANGES_PER_KIND)
            .map(|position| &self.changes[*position])
    }
}

/// Returns the writes to an object that `managedFields` record. Their values are unknown.
fn writes(kind: &str, metadata: &ObjectMeta, earliest: Timestamp, observed: &HashSet<&ResourceRef>) -> Vec<Change> {
    let fields = tracked_fields(kind).unwrap_or_default();
    let resource = || ResourceRef::new(kind, namespace(metadata), name(metadata));
    let creation = created(metadata).filter(|time| KINDS.contains(&kind) && *time >= earliest);
    let creation = creation.map(|time| Change::of_object(resource(), CREATED, time));
    let updates = later_managers(kind, metadata, earliest).filter_map(|manager| {
        let field = manager.common_path();
        let is_tracked = fields.iter().any(|it| field.starts_with(it)) && !field.to_lowercase().contains("template");
        (is_tracked && !observed.contains(&resource())).then(|| Change {
            time: manager.time,
            manager: Some(manager.name.into()),
            ..Change::new(resource(), &field)
        })
    });
    creation.into_iter().chain(updates).collect()
}

/// Returns the managers that wrote to an object after its creation, and not before `earliest`.
fn later_managers<'a>(
    kind: &'a str,
    metadata: &'a ObjectMeta,
    earliest: Timestamp,
) -> impl Iterator<Item = Manager<'a>> {
    // The kubelet and the cloud provider add labels to a new node.
    let setup = if kind == "Node" {
        NODE_SETUP_TIME
    } else {
        SignedDuration::ZERO
    };
    let is_later = move |time: Timestamp| {
        time >= earliest && created(metadata).is_some_and(|created| time.duration_since(created) > setup)
    };
    let entries = metadata.managed_fields.iter().flatten();
    entries
        .filter(move |entry| entry.time.as_ref().is_none_or(|time| is_later(time.0)))
        .filter_map(move |entry| Manager::of(kind, entry))
}
