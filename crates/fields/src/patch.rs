//! The three formats of patches that the API server accepts.

use crate::{
    PathSegment, all_keys,
    compare::{Purpose, compare},
    get, items,
    schema::merge_keys,
};
use serde_json::{Value, json};

/// Returns the operations of a JSON patch (RFC 6902).
///
/// `json_patch::diff` would replace a null, which fails because the API server lacks that field.
pub fn json_patch(before: &Value, after: &Value) -> Value {
    let changes = compare(Purpose::JsonPatch, &mut Vec::new(), before, after);
    let token = |segment: &PathSegment| format!("/{}", segment.id().replace('~', "~0").replace('/', "~1"));
    let operations = changes.into_iter().map(|change| {
        let path: String = change.path.iter().map(token).collect();
        match (change.from, change.to) {
            (None, value) => json!({"op": "add", "path": path, "value": value}),
            (_, None) => json!({"op": "remove", "path": path}),
            (_, value) => json!({"op": "replace", "path": path, "value": value}),
        }
    });
    operations.collect()
}

/// Returns the JSON merge patch (RFC 7396) that turns `before` into `after`.
pub fn merge_patch(before: &Value, after: &Value) -> Value {
    if !(before.is_object() && after.is_object()) {
        return after.clone();
    }
    let keys = all_keys(before, after).into_iter();
    keys.filter(|key| before[key] != after[key])
        .map(|key| (key, merge_patch(&before[key], &after[key])))
        .collect()
}

/// Makes a strategic merge patch set a field of the object `present`. Null removes the field.
///
/// Returns None, and leaves the patch unusable, if the format cannot express the change.
pub fn add_to_strategic_patch(patch: &mut Value, present: &Value, path: &[PathSegment], value: &Value) -> Option<()> {
    add(patch, present, "", path, value)
}

/// `name` is the field that holds `present`.
fn add(patch: &mut Value, present: &Value, name: &str, path: &[PathSegment], value: &Value) -> Option<()> {
    match path {
        [] => *patch = replacement(present, name, value)?,
        [PathSegment::Key(key), rest @ ..] => {
            let patch = Some(patch).filter(|patch| patch.is_null() || patch.is_object())?;
            add(&mut patch[key], &present[key], key, rest, value)?;
        }
        [segment, rest @ ..] => {
            let old = match (get(present, &path[..1]), segment) {
                (None, PathSegment::Item { key, value }) => json!({ key: value }),
                (old, _) => old?.clone(),
            };
            let key = *merge_keys(name).iter().find(|key| !old[key].is_null())?;
            let is_same = |item: &Value| item[key] == old[key];
            if items(present).iter().filter(|item| is_same(item)).count() > 1 {
                return None;
            }
            if patch.is_null() {
                *patch = json!([]);
            }
            let items = patch.as_array_mut()?;
            let position = items.iter().position(is_same);
            let mut item = position.map_or_else(|| json!({key: old[key]}), |position| items.remove(position));
            if rest.is_empty() && value.is_null() {
                item["$patch"] = "delete".into();
            } else {
                add(&mut item, &old, "", rest, value)?;
            }
            // With another key, the patch would add a second item.
            items.push(Some(item).filter(is_same)?);
        }
    }
    Some(())
}

/// Returns the patch that leaves nothing of the present value.
fn replacement(present: &Value, name: &str, value: &Value) -> Option<Value> {
    match (present, value) {
        (Value::Object(_), Value::Object(_)) => (all_keys(present, value).into_iter())
            .filter(|key| present[key] != value[key])
            .map(|key| Some((key, replacement(&present[key], key, &value[key])?)))
            .collect(),
        (Value::Array(_), Value::Array(_)) if !merge_keys(name).is_empty() => None,
        _ => Some(value.clone()),
    }
}
