//! Compares a manifest with the managed fields of the stored object.
//!
//! Values cannot be compared, because the API server adds defaults and rewrites quantities. But a
//! field that somebody changes or removes leaves the field set of its manager. See
//! <https://kubernetes.io/docs/reference/using-api/server-side-apply/#field-management>.

use opsdeck_cluster::instances::FIELD_MANAGER;
use serde_json::{Map, Value, json};
use sha2::{Digest as _, Sha256};

/// The hash of the manifest that was applied last.
const APPLIED: &str = "opsdeck.io/applied";
/// The manager of this label has created the object: the ChatCLI operator, or a restore.
const CREATOR_FIELD: &str = "/f:metadata/f:labels/f:app.kubernetes.io~1managed-by";
/// The parts of an object to which nobody may add a field.
const EXCLUSIVE: [&str; 3] = ["f:spec", "f:data", "f:binaryData"];
const OWNERS: &[&str] = &["f:metadata", "f:ownerReferences"];
const REPLICAS: &[&str] = &["f:spec", "f:replicas"];
/// `kubectl rollout restart` and sidecar injectors write here.
const POD_METADATA: &[&str] = &["f:spec", "f:template", "f:metadata"];

/// Adds the hash of the manifest to its annotations.
pub(super) fn with_hash(mut manifest: Value) -> Value {
    let hash = Sha256::digest(manifest.to_string());
    manifest["metadata"]["annotations"][APPLIED] = hex::encode(&hash[..8]).into();
    manifest
}

/// Returns whether this manifest was applied, and nobody has changed its fields since.
pub(super) fn is_applied(manifest: &Value, stored: &Value) -> bool {
    let hash = |object: &Value| object["metadata"]["annotations"][APPLIED].clone();
    let Some(own) = entries(stored).iter().find(|entry| is_own(entry)) else {
        return false;
    };
    // Field sets lack the identity and the status of an object.
    let mut managed = manifest.clone();
    for path in ["apiVersion", "kind", "status", "metadata/name", "metadata/namespace"] {
        extract(&mut managed, &path.split('/').collect::<Vec<_>>());
    }
    hash(manifest) == hash(stored) && contains(&own["fieldsV1"], &managed)
}

/// Returns the merge patch that gives Opsdeck the fields that the next apply must remove unless the
/// manifest has them: all fields of the creator, and those that others have added.
pub(super) fn take_over(manifest: &Value, stored: &Value) -> Option<Value> {
    let mut entries = entries(stored).to_vec();
    let own = entries.iter().position(is_own).map(|index| entries.remove(index));
    let mut own = own.unwrap_or_else(|| {
        json!({
            "manager": FIELD_MANAGER, "operation": "Apply", "apiVersion": manifest["apiVersion"],
            "fieldsType": "FieldsV1", "fieldsV1": {},
        })
    });
    let before = entries.clone();
    // The spec of a claim is immutable, and its annotations and finalizers guard the volume.
    let is_claim = manifest["kind"] == "PersistentVolumeClaim";
    for entry in entries.iter_mut().filter(|entry| entry.get("subresource").is_none()) {
        let set = &mut entry["fieldsV1"];
        let is_creator = set.pointer(CREATOR_FIELD).is_some();
        let mut taken = json!({});
        match (is_creator, is_claim) {
            (true, false) => taken = std::mem::replace(set, taken),
            (true, true) => transfer(set, &mut taken, OWNERS),
            (false, true) => {}
            (false, false) => {
                EXCLUSIVE.iter().for_each(|part| transfer(set, &mut taken, &[part]));
                transfer(&mut taken, set, REPLICAS);
                transfer(&mut taken, set, POD_METADATA);
            }
        }
        merge(&mut own["fieldsV1"], taken);
    }
    if entries == before {
        return None;
    }
    entries.retain(|entry| !is_empty(&entry["fieldsV1"]));
    entries.push(own);
    // Without the hash, the apply follows even if this replica stops after the patch.
    Some(json!({"metadata": {"managedFields": entries, "annotations": {APPLIED: null}}}))
}

fn entries(object: &Value) -> &[Value] {
    object["metadata"]["managedFields"]
        .as_array()
        .map_or(&[], Vec::as_slice)
}

fn is_own(entry: &Value) -> bool {
    entry["manager"] == FIELD_MANAGER && entry["operation"] == "Apply"
}

/// Returns whether a field set has all fields of a value.
fn contains(set: &Value, value: &Value) -> bool {
    let Some(members) = set.as_object() else {
        return is_empty(value);
    };
    match value {
        // A set without members stands for the whole value.
        _ if members.is_empty() => true,
        Value::Object(fields) => (fields.iter()).all(|(name, field)| contains(&set[format!("f:{name}")], field)),
        Value::Array(items) => items.iter().all(|item| {
            let mut members = members.iter();
            members.any(|(member, set)| selects(member, item) && contains(set, item))
        }),
        _ => true,
    }
}

/// Returns whether a member of a field set, such as `k:{"name":"grpc"}`, means an item of a list.
fn selects(member: &str, item: &Value) -> bool {
    let Some((prefix, Ok(selector))) = (member.split_once(':')).map(|(prefix, json)| (prefix, json.parse::<Value>()))
    else {
        return false;
    };
    match (prefix, &selector) {
        // A key that the item lacks has its default, such as the protocol of a port.
        ("k", Value::Object(keys)) => (keys.iter()).all(|(name, key)| item.get(name).is_none_or(|found| found == key)),
        ("v", _) => selector == *item,
        _ => false,
    }
}

fn is_empty(value: &Value) -> bool {
    value.is_null() || value.as_array().is_some_and(Vec::is_empty) || value.as_object().is_some_and(Map::is_empty)
}

/// Removes a member, and the parents that have no other member.
fn extract(set: &mut Value, path: &[&str]) -> Option<Value> {
    let (members, (first, rest)) = (set.as_object_mut()?, path.split_first()?);
    if rest.is_empty() {
        return members.remove(*first);
    }
    let extracted = extract(members.get_mut(*first)?, rest)?;
    if members.get(*first).is_some_and(is_empty) {
        members.remove(*first);
    }
    Some(extracted)
}

fn transfer(from: &mut Value, to: &mut Value, path: &[&str]) {
    if let Some(extracted) = extract(from, path) {
        merge(to, path.iter().rfold(extracted, |set, name| json!({ *name: set })));
    }
}

fn merge(set: &mut Value, other: Value) {
    if let (Some(members), Value::Object(others)) = (set.as_object_mut(), other) {
        for (name, other) in others {
            merge(members.entry(name).or_insert_with(|| json!({})), other);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn manifest() -> Value {
        let ports = json!([{"port": 1, "name": "grpc"}]);
        let spec = json!({"replicas": 2, "selector": {"app": "a"}, "ports": ports});
        with_hash(json!({"apiVersion": "v1", "kind": "Example", "metadata": {"name": "a"}, "spec": spec}))
    }

    /// Returns the applied manifest, with another manager that has these fields.
    fn stored(other: Value) -> Value {
        let ports = json!({r#"k:{"port":1,"protocol":"TCP"}"#: {".": {}, "f:port": {}, "f:name": {}}});
        let own = json!({
            "f:metadata": {"f:annotations": {"f:opsdeck.io/applied": {}}},
            "f:spec": {"f:replicas": {}, "f:selector": {}, "f:ports": ports},
        });
        let mut stored = manifest();
        stored["metadata"]["managedFields"] = json!([
            {"manager": FIELD_MANAGER, "operation": "Apply", "fieldsV1": own},
            {"manager": "other", "operation": "Update", "fieldsV1": other},
        ]);
        stored
    }

    #[test]
    fn lost_field_needs_apply() {
        assert!(is_applied(&manifest(), &stored(json!({}))));
        let port = r#"k:{"port":1,"protocol":"TCP"}"#;
        for path in [REPLICAS, &["f:spec", "f:ports"], &["f:spec", "f:ports", port, "f:name"]] {
            let mut stored = stored(json!({}));
            extract(&mut stored["metadata"]["managedFields"][0]["fieldsV1"], path).unwrap();
            assert!(!is_applied(&manifest(), &stored), "{path:?}");
        }
    }

    #[test]
    fn metadata_of_others_is_left_alone() {
        let metadata = json!({"f:annotations": {"f:restartedAt": {}}});
        let other = json!({"f:metadata": metadata, "f:spec": {"f:template": {"f:metadata": metadata}}});
        assert_eq!(take_over(&manifest(), &stored(other)), None);
    }

    #[test]
    fn restored_claim_loses_only_its_owner() {
        let kept = json!({
            "f:labels": {"f:app.kubernetes.io/managed-by": {}},
            "f:annotations": {"f:pv.kubernetes.io/bind-completed": {}},
            "f:finalizers": {r#"v:"kubernetes.io/pvc-protection""#: {}},
        });
        let mut restored = json!({ "f:metadata": kept });
        restored["f:metadata"]["f:ownerReferences"] = json!({r#"k:{"uid":"0"}"#: {}});
        let patch = take_over(&json!({"kind": "PersistentVolumeClaim"}), &stored(restored)).unwrap();
        assert_eq!(entries(&patch)[0]["fieldsV1"], json!({ "f:metadata": kept }));
    }

    #[test]
    fn added_field_is_taken_over() {
        let patch = take_over(&manifest(), &stored(json!({"f:spec": {"f:paused": {}}}))).unwrap();
        assert_eq!(entries(&patch).len(), 1);
        assert_eq!(entries(&patch)[0]["fieldsV1"]["f:spec"]["f:paused"], json!({}));
    }
}
