//! Changes between two versions of an object.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_fields::lookup;
use opsdeck_resources::built_in::Json;
use serde_json::{Map, Value, json};

use super::diff::diff_in_full;
use crate::{
    facts::{
        BuiltInKind,
        annotations::is_note,
        managers,
        metadata::{CHANGE_CAUSE_ANNOTATION, REVISION_ANNOTATION, change_cause, created},
        tracked::tracked_fields,
    },
    model::{
        Change, ResourceRef,
        change::{CREATED, DELETED},
        note::first_words,
        remedy::written_fields,
    },
};

/// Start of the taints that only repeat a condition or the cordon of a node.
const CONDITION_TAINT: &str = "node.kubernetes.io/";
const GENERATED_ANNOTATIONS: [&str; 3] = [
    "deprecated.daemonset.template.generation",
    "kubectl.kubernetes.io/last-applied-configuration",
    REVISION_ANNOTATION,
];

/// One version of an object whose changes are reported.
#[derive(Debug)]
pub struct ObjectVersion {
    pub resource: ResourceRef,
    /// The result of [`clean_manifest`].
    pub manifest: Value,
    pub metadata: ObjectMeta,
}

impl ObjectVersion {
    /// Returns None for kinds such as pods and events.
    pub fn new(object: Value) -> Option<Self> {
        let resource = resource_of(&object);
        fields_of(&resource)?;
        Some(Self {
            resource,
            metadata: ObjectMeta::from_value(&object["metadata"]).unwrap_or_default(),
            manifest: clean_manifest(object),
        })
    }

    pub fn last_write(&self) -> Option<Timestamp> {
        managers::last_write(&self.resource.kind, &self.metadata)
    }

    /// Returns the stated reason, unless it is left over from an earlier manifest.
    pub fn reason_since(&self, old: &Value) -> Option<String> {
        let is_new = |key: &str, text: &str| old["metadata"]["annotations"][key] != text;
        let cause = change_cause(&self.metadata).filter(|text| is_new(CHANGE_CAUSE_ANNOTATION, text));
        let mut annotations = self.metadata.annotations.iter().flatten();
        let note =
            annotations.find(|(key, text)| *key != CHANGE_CAUSE_ANNOTATION && is_new(key, text) && is_note(key, text));
        let texts: Vec<&str> = note
            .map(|(_, text)| first_words(text))
            .into_iter()
            .chain(cause)
            .collect();
        let reason = texts.join("; ");
        (!reason.is_empty() && self.resource.kind != "Secret").then_some(reason)
    }

    /// Returns the changes since a manifest that was written at `last_write`, with long values.
    pub fn changes_since(&self, old: &Value, last_write: Option<Timestamp>, now: Timestamp) -> Vec<Change> {
        let mut changes = field_changes(&self.resource, old, &self.manifest);
        let managers = managers::managers(&self.resource.kind, &self.metadata);
        let reason = self.reason_since(old);
        let newest = managers.iter().filter(|manager| manager.time > last_write);
        let newest = newest.max_by_key(|manager| manager.time);
        for change in &mut changes {
            // A removed field has no owner.
            let manager = managers::owner(&managers, change, last_write).or(newest);
            change.manager = manager.map(|manager| manager.name.into());
            change.reason.clone_from(&reason);
            // After an outage, a watch delivers a change long after it was made.
            let written = manager.and_then(|manager| manager.time);
            change.time = written.filter(|_| written > last_write).or(Some(now));
        }
        changes
    }

    /// Returns the creation, and then the changes since a deleted object of the same name.
    pub fn creation(&self, predecessor: Option<&Value>, now: Timestamp) -> Vec<Change> {
        let time = created(&self.metadata).unwrap_or(now);
        let managers = managers::managers(&self.resource.kind, &self.metadata);
        let first = managers.iter().min_by_key(|manager| manager.time.unwrap_or(now));
        let mut changes = vec![Change::of_object(self.resource.clone(), CREATED, time)];
        // An error names the webhook, but not its configuration.
        if predecessor.is_none() && self.manifest["webhooks"].is_array() {
            changes.extend(field_changes(&self.resource, &Value::Null, &self.manifest));
        }
        for change in &mut changes {
            (change.time, change.manager) = (Some(time), first.map(|manager| manager.name.into()));
        }
        changes.extend(
            predecessor
                .into_iter()
                .flat_map(|old| self.changes_since(old, None, now)),
        );
        changes
    }
}

impl Change {
    /// Returns the deletion of the object with a cleaned manifest.
    pub fn deletion(manifest: &Value, time: Option<Timestamp>) -> Self {
        let resource = resource_of(manifest);
        Self {
            to: time.map(|time| time.to_string()),
            time,
            earlier: (resource.kind != "Secret").then(|| manifest.clone()),
            ..Self::new(resource, DELETED)
        }
    }
}

pub(super) fn fields_of(resource: &ResourceRef) -> Option<&'static [&'static str]> {
    if resource.group.is_empty() {
        return tracked_fields(&resource.kind);
    }
    // Kinds such as SealedSecret hold the values of a Secret.
    (!resource.kind.ends_with("Secret")).then_some(&["spec"])
}

fn resource_of(object: &Value) -> ResourceRef {
    let text = |field| lookup(object, field).as_str().unwrap_or_default();
    ResourceRef::new(text("kind"), text("metadata.namespace"), text("metadata.name")).in_api(text("apiVersion"))
}

/// Removes what the cluster has added to an object, so that the rest can create it again. A Secret
/// keeps only its name and the names of its keys.
pub fn clean_manifest(mut object: Value) -> Value {
    let ResourceRef {
        kind,
        namespace,
        name,
        group,
    } = resource_of(&object);
    match kind.as_str() {
        _ if !group.is_empty() => {}
        "Secret" => {
            let metadata = json!({"namespace": namespace, "name": name});
            return json!({"apiVersion": "v1", "kind": kind, "metadata": metadata, "data": writes_by_key(&object)});
        }
        "Service" if object["spec"]["clusterIP"] != "None" => {
            retain(&mut object, "/spec", |key| !key.starts_with("clusterIP"));
        }
        "Node" => {
            if let Some(Value::Array(taints)) = object.pointer_mut("/spec/taints") {
                taints.retain(|taint| !taint["key"].as_str().unwrap_or_default().starts_with(CONDITION_TAINT));
            }
        }
        _ => {}
    }
    retain(&mut object, "", |key| key != "status");
    retain(&mut object, "/metadata", |key| {
        matches!(key, "name" | "namespace" | "labels" | "annotations")
    });
    retain(&mut object, "/metadata/annotations", |key| {
        !GENERATED_ANNOTATIONS.contains(&key)
    });
    object
}

fn retain(object: &mut Value, pointer: &str, keep: impl Fn(&str) -> bool) {
    if let Some(Value::Object(fields)) = object.pointer_mut(pointer) {
        fields.retain(|key, _| keep(key));
    }
}

/// Returns the keys of a Secret, each with its manager and that manager's last write.
fn writes_by_key(secret: &Value) -> Map<String, Value> {
    let mut writes = Map::new();
    let mut entries = Vec::from_iter(secret["metadata"]["managedFields"].as_array().into_iter().flatten());
    entries.sort_by_key(|entry| entry["time"].as_str());
    for entry in entries {
        let maps = ["f:data", "f:stringData"].map(|field| written_fields(&entry["fieldsV1"])[field].as_object());
        let keys = maps.into_iter().flatten().flat_map(Map::keys);
        for key in keys.filter_map(|key| key.strip_prefix("f:")) {
            writes.insert(key.into(), json!([entry["manager"], entry["time"]]));
        }
    }
    writes
}

/// Returns the changes between two cleaned manifests, without time and manager. `new` is None if
/// the object was deleted.
pub fn manifest_changes(old: &Value, new: Option<&Value>) -> Vec<Change> {
    let Some(new) = new else {
        return vec![Change::deletion(old, None)];
    };
    let changes = field_changes(&resource_of(new), old, new);
    changes.into_iter().map(Change::without_long_values).collect()
}

/// Returns the changes between two versions of an object. `new` is None if the object was deleted.
pub fn changes_between<K: BuiltInKind>(old: &K, new: Option<&K>, now: Timestamp) -> Vec<Change> {
    let version = |object: &K| ObjectVersion::new(object.to_value());
    let changes = match (version(old), new.and_then(version)) {
        (Some(old), Some(new)) => new.changes_since(&old.manifest, old.last_write(), now),
        (Some(old), None) => vec![Change::deletion(&old.manifest, Some(now))],
        (None, _) => Vec::new(),
    };
    changes.into_iter().map(Change::without_long_values).collect()
}

fn field_changes(resource: &ResourceRef, old: &Value, new: &Value) -> Vec<Change> {
    let fields = fields_of(resource).into_iter().flatten();
    let changes = fields.flat_map(|field| diff_in_full(resource, field, lookup(old, field), lookup(new, field)));
    if resource.kind == "Secret" {
        return changes.map(|it| Change::new(it.resource, &it.field)).collect();
    }
    changes.collect()
}
