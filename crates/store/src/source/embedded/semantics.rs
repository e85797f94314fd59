//! Applies writes the way the Kubernetes API server does.

use crate::source::{WriteError, strip_bookkeeping};
use jiff::Timestamp;
use opsdeck_resources::{Address, Invalid, Kind, moment};
use serde_json::{Map, Value, json};
use uuid::Uuid;

/// Metadata that clients cannot change.
const READ_ONLY_METADATA: [&str; 9] = [
    "name",
    "namespace",
    "uid",
    "creationTimestamp",
    "generation",
    "resourceVersion",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
    "selfLink",
];

/// Returns a new object, without the fields that only the server sets.
pub(super) fn create(address: &Address, mut object: Value, now: Timestamp) -> Value {
    if let Some(fields) = object.as_object_mut().filter(|_| address.kind.has_status()) {
        fields.remove("status");
    }
    if let Some(metadata) = object["metadata"].as_object_mut() {
        metadata.retain(|field, _| !READ_ONLY_METADATA.contains(&field.as_str()));
    }
    import(address, object, None, now)
}

/// Applies a merge patch to everything but status and read-only metadata.
pub(super) fn patch(address: &Address, stored: &Value, mut patch: Value) -> Result<Value, WriteError> {
    if let Some(fields) = patch.as_object_mut().filter(|_| address.kind.has_status()) {
        fields.remove("status");
    }
    let mut object = stored.clone();
    json_patch::merge(&mut object, &patch);
    let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) else {
        return Err(Invalid::new("metadata", "must be an object").into());
    };
    for field in READ_ONLY_METADATA {
        metadata.remove(field);
        if let Some(value) = stored["metadata"].get(field) {
            metadata.insert(field.into(), value.clone());
        }
    }
    strip_bookkeeping(metadata);
    address.apply_to(&mut object);
    set_generation(address.kind, &mut object, Some(stored));
    Ok(object)
}

/// Applies a merge patch to the status subresource only.
pub(super) fn patch_status(address: &Address, stored: &Value, mut patch: Value) -> Result<Value, WriteError> {
    if !address.kind.has_status() {
        return Err(Invalid::new("status", format!("{} has no status subresource", address.kind)).into());
    }
    let mut object = stored.clone();
    if let Some(status) = patch.get_mut("status") {
        json_patch::merge(&mut object, &json!({ "status": status.take() }));
    }
    Ok(object)
}

/// Returns the object to store for a manifest. Keeps its uid, timestamps, generation and status,
/// and fills in missing ones from the stored object.
pub(super) fn import(address: &Address, mut object: Value, stored: Option<&Value>, now: Timestamp) -> Value {
    address.apply_to(&mut object);
    let old_metadata = stored.map(|stored| &stored["metadata"]);
    if let Some(metadata) = object["metadata"].as_object_mut() {
        metadata.retain(|field, value| !(value.is_null() && READ_ONLY_METADATA.contains(&field.as_str())));
        metadata.remove("selfLink");
        metadata.remove("resourceVersion");
        strip_bookkeeping(metadata);
        for (field, new) in [
            ("uid", Some(Uuid::new_v4().to_string())),
            ("creationTimestamp", Some(moment::format(now))),
            ("resourceVersion", None),
        ] {
            let old = old_metadata.and_then(|metadata| metadata.get(field)).cloned();
            if let Some(value) = old.or(new.map(Value::from)) {
                metadata.entry(field).or_insert(value);
            }
        }
    }
    if let Some(status) = stored.and_then(|stored| stored.get("status"))
        && address.kind.has_status()
        && object.get("status").is_none()
    {
        object["status"] = status.clone();
    }
    if object["metadata"].get("generation").is_none() {
        set_generation(address.kind, &mut object, stored);
    }
    object
}

/// Increments the generation if the specification has changed. ConfigMaps have no generation.
fn set_generation(kind: Kind, object: &mut Value, stored: Option<&Value>) {
    if kind == Kind::ConfigMap {
        return;
    }
    let old = stored.map_or(0, |stored| stored["metadata"]["generation"].as_i64().unwrap_or(0));
    let is_changed = stored.is_none_or(|stored| specification(kind, stored) != specification(kind, object));
    object["metadata"]["generation"] = (old + i64::from(is_changed)).into();
}

/// Returns all fields except metadata and, for kinds with a status subresource, status.
fn specification(kind: Kind, object: &Value) -> Map<String, Value> {
    let mut fields = object.as_object().cloned().unwrap_or_default();
    fields.remove("metadata");
    if kind.has_status() {
        fields.remove("status");
    }
    fields
}
