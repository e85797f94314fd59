//! Compares objects with the manifests that `kubectl apply` and Helm have left in the cluster.

use std::collections::BTreeMap;

use jiff::Timestamp;
use opsdeck_masking::{UnmaskedObject, UnmaskedText};
use serde_json::Value;

use super::{
    defaults,
    observed::{ObjectVersion, manifest_changes},
};
use crate::{
    facts::{
        Cluster,
        annotations::repeats,
        managers::{self, Manager},
    },
    model::{
        Change, Drift, GoodState,
        note::{Note, NotePlace},
    },
};

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";
/// Also a part of the managers of Flux and Terraform.
const HELM_MANAGER: &str = "helm";

/// One kind in one namespace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct NamespacedKind {
    pub namespace: String,
    pub api_version: String,
    pub kind: String,
}

/// A revision of a Helm release. Its values, its Secrets and Helm's errors are not kept.
#[derive(Debug)]
pub struct Release {
    pub name: String,
    pub revision: u32,
    pub time: Option<Timestamp>,
    /// The text of `helm upgrade --description`.
    pub description: Option<UnmaskedText>,
    pub manifests: Vec<UnmaskedObject>,
    /// The revision before a recent upgrade.
    pub previous: Option<Box<Release>>,
}

/// The untrimmed objects of a kind.
#[derive(Debug)]
pub struct LiveObjects<'a> {
    pub of: &'a NamespacedKind,
    pub objects: Vec<ObjectVersion>,
    /// False if the absence of an object proves nothing.
    pub is_complete: bool,
}

impl LiveObjects<'_> {
    /// Returns the differences to the manifests. `releases` are those of the objects' namespace.
    pub fn drifts(&self, releases: &[&Release], cluster: &Cluster) -> Vec<Drift> {
        let mut drifts: Vec<_> = self.objects.iter().filter_map(|live| self.since_apply(live)).collect();
        for release in releases {
            let deployed = self.declared_by(release);
            drifts.extend(deployed.iter().map(|it| release.drift(self.since_release(it))));
            let Some(previous) = &release.previous else { continue };
            for old in self.declared_by(previous) {
                let new = deployed.iter().find(|new| new.resource == old.resource);
                drifts.push(previous.drift(self.of_upgrade(&old, new, release)));
            }
        }
        drifts.retain_mut(|Drift { changes, .. }| {
            changes.retain(|it| it.field != "spec.replicas" || cluster.autoscalers_of(&it.resource).next().is_none());
            !changes.is_empty()
        });
        drifts
    }

    /// Returns None for another kind or namespace: a tenant can write any manifest.
    fn declared(&self, manifest: &Value) -> Option<ObjectVersion> {
        let named = manifest["metadata"]["namespace"].as_str().unwrap_or_default();
        let is_listed = manifest["kind"] == self.of.kind
            && manifest["apiVersion"] == self.of.api_version
            && manifest["metadata"]["name"].is_string()
            && (named.is_empty() || named == self.of.namespace);
        let mut manifest = is_listed.then(|| defaults::as_accepted(manifest))?;
        manifest["metadata"]["namespace"] = self.of.namespace.as_str().into();
        ObjectVersion::new(manifest)
    }

    fn declared_by(&self, release: &Release) -> Vec<ObjectVersion> {
        let declared = release.manifests.iter().filter_map(|it| self.declared(it.real_value()));
        declared.map(|object| release.with_owner(object)).collect()
    }

    fn live(&self, declared: &ObjectVersion) -> Option<&ObjectVersion> {
        self.objects.iter().find(|live| live.resource == declared.resource)
    }

    fn since_apply(&self, live: &ObjectVersion) -> Option<Drift> {
        let manifest = serde_json::from_str(live.metadata.annotations.as_ref()?.get(LAST_APPLIED)?).ok()?;
        // A copy of an object has the annotation of the original.
        let declared = self.declared(&manifest).filter(|it| it.resource == live.resource)?;
        Some(Drift {
            source: GoodState::LastApplied,
            changes: edits(&declared, live, "kubectl-client-side-apply"),
        })
    }

    fn since_release(&self, declared: &ObjectVersion) -> Vec<Change> {
        match self.live(declared) {
            Some(live) => edits(declared, live, HELM_MANAGER),
            None => Vec::from_iter(self.is_complete.then(|| Change::deletion(&declared.manifest, None))),
        }
    }

    /// Returns the changes of an upgrade that are still in effect.
    fn of_upgrade(&self, old: &ObjectVersion, new: Option<&ObjectVersion>, release: &Release) -> Vec<Change> {
        let time = release.time;
        let mut changes = match (new, self.live(old)) {
            (Some(new), Some(live)) => {
                let (mut upgraded, edited) = (differences(old, new), edits(new, live, HELM_MANAGER));
                upgraded.retain(|change| edited.iter().all(|edit| edit.field != change.field));
                upgraded
            }
            (None, None) if self.is_complete => vec![Change::deletion(&old.manifest, time)],
            _ => Vec::new(),
        };
        for change in &mut changes {
            (change.time, change.manager) = (time, Some(HELM_MANAGER.into()));
            change.reason = release.real_description().map(str::to_owned);
            if let Some(text) = release.new_description() {
                change.notes.push(Note::new(
                    &old.resource,
                    NotePlace::Release(release.revision),
                    text,
                    time,
                ));
            }
            change
                .notes
                .extend(new.iter().flat_map(|it| it.annotations_since(&old.manifest, time)));
        }
        changes
    }
}

impl Release {
    fn real_description(&self) -> Option<&str> {
        self.description.as_ref().map(UnmaskedText::real_value)
    }

    /// Returns the description, unless a pipeline has given the revision before it the same words.
    fn new_description(&self) -> Option<&str> {
        let earlier = self.previous.as_ref().and_then(|it| it.real_description());
        self.real_description()
            .filter(|text| !earlier.is_some_and(|earlier| repeats(text, earlier)))
    }

    fn drift(&self, changes: Vec<Change>) -> Drift {
        let (name, revision) = (self.name.clone(), self.revision);
        let source = GoodState::HelmRelease { name, revision };
        Drift { source, changes }
    }

    /// Adds the metadata that Helm adds at the creation, and checks before it takes an object over.
    fn with_owner(&self, mut object: ObjectVersion) -> ObjectVersion {
        let namespace = object.resource.namespace.as_str();
        for (map, key, value) in [
            ("labels", "app.kubernetes.io/managed-by", "Helm"),
            ("annotations", "meta.helm.sh/release-name", &self.name),
            ("annotations", "meta.helm.sh/release-namespace", namespace),
        ] {
            if let map @ (Value::Null | Value::Object(_)) = &mut object.manifest["metadata"][map] {
                map[key] = value.into();
            }
        }
        object
    }
}

/// Returns the fields that differ in more than a known default or a notation.
fn differences(old: &ObjectVersion, new: &ObjectVersion) -> Vec<Change> {
    // A change has only its earlier value with a type.
    let reversed = manifest_changes(&new.manifest, Some(&old.manifest)).into_iter();
    let new_values: BTreeMap<_, _> = reversed.filter_map(|it| Some((it.field, it.earlier?))).collect();
    let mut changes = manifest_changes(&old.manifest, Some(&new.manifest));
    changes.retain(|change| {
        let values = change.earlier.as_ref().zip(new_values.get(&change.field));
        !values.is_some_and(|(old, new)| defaults::is_equivalent(&change.field, old, new))
    });
    changes
}

/// Returns the edits of an object since the field manager `author` has written its manifest.
fn edits(declared: &ObjectVersion, live: &ObjectVersion, author: &str) -> Vec<Change> {
    let managers = managers::managers(&live.resource.kind, &live.metadata);
    let is_author = |manager: &Manager<'_>| manager.name.contains(author);
    // The manager that creates an object anew owns its defaults, too.
    let has_author = managers.iter().any(is_author);
    let is_as_created = live.metadata.generation.map_or(!has_author, |number| number == 1);
    let creator = managers.first().filter(|_| managers.len() == 1 && is_as_created);
    let mut changes = differences(declared, live);
    changes.retain_mut(|change| {
        // Neither a removed field nor one that an admission webhook has added has an owner.
        let owner = managers::owner(&managers, change, None);
        if let Some(manager) = owner.or(creator) {
            (change.time, change.manager) = (manager.time, Some(manager.name.into()));
        }
        change.reason = live.reason_since(&declared.manifest);
        change.notes = live.annotations_since(&declared.manifest, change.time);
        let is_no_default = live.resource.group.is_empty() && defaults::has_known_defaults(&change.field);
        !change.earlier.as_ref().is_some_and(defaults::is_zero)
            || owner.is_some_and(|owner| is_no_default || (has_author && !is_author(owner)))
    });
    changes
}
