//! Reads, writes and compares the fields of an object by their paths.

use crate::{FieldChange, PathSegment, Refusal, reads::refuse};
use opsdeck_diagnosis::is_map;
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// The longest key in Kubernetes, that of an annotation, has 317 bytes.
pub const MAX_PATH_BYTES: usize = 1024;
/// Limits the recursion of [`set`]. The deepest field of a CronJob has about half as many.
pub const MAX_PATH_SEGMENTS: usize = 32;
/// Fields that identify the items of a list.
const ITEM_KEYS: [&str; 2] = ["name", "key"];

/// Returns the value at a path. None if the field is not set.
pub fn get<'a>(object: &'a Value, path: &[PathSegment]) -> Option<&'a Value> {
    let value = path.iter().try_fold(object, |node, segment| match segment {
        PathSegment::Key(key) => node.get(key),
        item => node.get(position(node, item)?),
    });
    value.filter(|value| !value.is_null())
}

/// Sets or removes a field. Creates missing objects, and appends a missing item to its list.
///
/// Returns false, without a change, if the path leads through a missing item or a plain value.
pub fn set(node: &mut Value, path: &[PathSegment], value: Option<Value>) -> bool {
    let Some((first, rest)) = path.split_first() else {
        *node = value.unwrap_or_default();
        return true;
    };
    if value.is_none() && get(node, path).is_none() {
        return true;
    }
    let is_removal = rest.is_empty() && value.is_none();
    match (first, position(node, first), &mut *node) {
        (PathSegment::Key(key), _, Value::Object(fields)) if is_removal => fields.remove(key).is_some(),
        (PathSegment::Key(key), _, Value::Object(fields)) if fields.contains_key(key) => {
            set(&mut fields[key], rest, value)
        }
        (PathSegment::Key(key), _, Value::Object(_) | Value::Null) => {
            let mut child = Value::Null;
            let is_set = set(&mut child, rest, value);
            if is_set {
                node[key] = child;
            }
            is_set
        }
        (PathSegment::Key(_), ..) => false,
        (_, Some(index), Value::Array(items)) if is_removal => {
            items.remove(index);
            true
        }
        (_, Some(index), Value::Array(items)) => set(&mut items[index], rest, value),
        (_, None, Value::Array(items)) if rest.is_empty() => {
            items.extend(value);
            true
        }
        (_, None, Value::Null) if rest.is_empty() => {
            *node = value.into_iter().collect();
            true
        }
        _ => false,
    }
}

fn position(list: &Value, segment: &PathSegment) -> Option<usize> {
    let items = list.as_array()?;
    match segment {
        PathSegment::Key(_) => None,
        PathSegment::Index(index) => (*index < items.len()).then_some(*index),
        // Of several variables with the same name, the last one counts.
        PathSegment::Item { key, value } => items.iter().rposition(|item| item[key] == *value),
    }
}

/// Returns a path whose segments are all keys, such as `spec.replicas`.
pub fn keys(dotted: &str) -> Vec<PathSegment> {
    dotted.split('.').map(|key| PathSegment::Key(key.into())).collect()
}

/// Parses a path in the notation of the diagnosis, such as `spec.ports[port=80].targetPort`.
///
/// Only `object` tells whether brackets hold the key of a map or the name of an item.
pub fn parse(text: &str, object: &Value) -> Result<Vec<PathSegment>, Refusal> {
    let invalid = |problem: &str| {
        refuse(format!(
            "The field path {problem}. Write it like spec.template.spec.containers[app].image."
        ))
    };
    if text.len() > MAX_PATH_BYTES {
        return invalid(&format!("is longer than {MAX_PATH_BYTES} bytes"));
    }
    let mut path = Vec::new();
    let mut rest = text.trim_matches('.');
    while !rest.is_empty() {
        if path.len() == MAX_PATH_SEGMENTS {
            return invalid(&format!("has more than {MAX_PATH_SEGMENTS} parts"));
        }
        let word;
        if let Some(bracketed) = rest.strip_prefix('[') {
            let Some(parts) = bracketed.split_once(']') else {
                return invalid("has a [ without a ]");
            };
            (word, rest) = parts;
            let is_key = match get(object, &path) {
                Some(parent) => parent.is_object(),
                None => names(&path)
                    .last()
                    .is_some_and(|name| is_map(name) || name == "selector"),
            };
            path.push(if is_key {
                PathSegment::Key(word.into())
            } else {
                item(word)
            });
        } else {
            (word, rest) = rest.split_at(rest.find(['.', '[']).unwrap_or(rest.len()));
            if word.contains(']') {
                return invalid("has a ] without a [");
            }
            path.push(PathSegment::Key(word.into()));
        }
        rest = rest.trim_start_matches('.');
    }
    Ok(path)
}

fn item(text: &str) -> PathSegment {
    if let Ok(index) = text.parse() {
        return PathSegment::Index(index);
    }
    let (key, value) = text.split_once('=').unwrap_or(("name", text));
    let number = value.parse::<i64>().ok().filter(|_| !ITEM_KEYS.contains(&key));
    PathSegment::Item {
        key: key.into(),
        value: number.map_or_else(|| value.into(), Value::from),
    }
}

/// Formats a path so that [`parse`] reads it.
pub fn text(path: &[PathSegment]) -> String {
    let is_word = |key: &str| !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    let parts = path.iter().map(|segment| match segment {
        PathSegment::Key(key) if is_word(key) => format!(".{key}"),
        PathSegment::Key(key) => format!("[{key}]"),
        PathSegment::Index(index) => format!("[{index}]"),
        PathSegment::Item { key, value } => match value.as_str() {
            Some(name) if key == "name" && name.parse::<usize>().is_err() && !name.contains('=') => format!("[{name}]"),
            Some(value) => format!("[{key}={value}]"),
            None => format!("[{key}={value}]"),
        },
    });
    parts.collect::<String>().trim_start_matches('.').to_owned()
}

/// Returns the keys of a path, without the items of lists.
pub(crate) fn names(path: &[PathSegment]) -> impl Iterator<Item = &str> {
    path.iter().filter_map(|segment| match segment {
        PathSegment::Key(key) => Some(key.as_str()),
        _ => None,
    })
}

/// Returns the smallest changes that turn `before` into `after`.
pub fn changes(before: &Value, after: &Value) -> Vec<FieldChange> {
    let mut changes = Vec::new();
    compare(&mut Vec::new(), before, after, &mut changes);
    changes
}

fn compare(path: &mut Vec<PathSegment>, before: &Value, after: &Value, changes: &mut Vec<FieldChange>) {
    if before == after {
        return;
    }
    let is_known_map = matches!(path.last(), Some(PathSegment::Key(name)) if is_map(name));
    let members = match (before, after) {
        (Value::Object(_), Value::Object(_)) => Some(members(before, after)),
        (Value::Object(_), Value::Null) | (Value::Null, Value::Object(_)) if is_known_map => {
            Some(members(before, after))
        }
        (Value::Array(_) | Value::Null, Value::Array(_) | Value::Null) => list_items(items(before), items(after)),
        _ => None,
    };
    let Some(members) = members else {
        let [from, to] = [before, after].map(|value| Some(value.clone()).filter(|value| !value.is_null()));
        let path = path.clone();
        return changes.push(FieldChange { path, from, to });
    };
    for segment in members {
        let [before, after] = [before, after].map(|node| get(node, std::slice::from_ref(&segment)));
        path.push(segment);
        compare(
            path,
            before.unwrap_or(&Value::Null),
            after.unwrap_or(&Value::Null),
            changes,
        );
        path.pop();
    }
}

/// Returns the items of a list, or none for other values.
pub(crate) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Returns the keys that either value has.
pub(crate) fn all_keys<'a>(before: &'a Value, after: &'a Value) -> BTreeSet<&'a String> {
    let objects = [before, after].into_iter().filter_map(Value::as_object);
    objects.flat_map(Map::keys).collect()
}

fn members(before: &Value, after: &Value) -> Vec<PathSegment> {
    let keys = all_keys(before, after).into_iter();
    keys.map(|key| PathSegment::Key(key.clone())).collect()
}

/// Returns the items of two lists. None if only replacing the whole list keeps the order.
fn list_items(before: &[Value], after: &[Value]) -> Option<Vec<PathSegment>> {
    let Some((old, new)) = ITEM_KEYS
        .iter()
        .find_map(|key| identify(before, key).zip(identify(after, key)))
    else {
        let has_records = before.len() == after.len() && before.iter().chain(after).all(Value::is_object);
        return has_records.then(|| (0..before.len()).map(PathSegment::Index).collect());
    };
    // New items are appended, so the lists may only differ at their ends.
    let common = old.iter().zip(&new).take_while(|(old, new)| old == new).count();
    let added = &new[common..];
    let keeps_order = !added.iter().any(|item| old.contains(item));
    keeps_order.then(|| [&old[..], added].concat())
}

/// Returns None if the field cannot tell the items apart.
fn identify(items: &[Value], key: &str) -> Option<Vec<PathSegment>> {
    let ids: Vec<_> = items.iter().map(|item| item[key].as_str()).collect::<Option<_>>()?;
    let is_unique = BTreeSet::from_iter(&ids).len() == ids.len();
    let segment = |id: &str| PathSegment::Item {
        key: key.into(),
        value: id.into(),
    };
    is_unique.then(|| ids.into_iter().map(segment).collect())
}

/// Returns the JSON merge patch (RFC 7396) that turns `before` into `after`.
pub fn merge_patch(before: &Value, after: &Value) -> Value {
    if !(before.is_object() && after.is_object()) {
        return after.clone();
    }
    let keys = all_keys(before, after).into_iter();
    keys.filter(|key| before[key] != after[key])
        .map(|key| (key.clone(), merge_patch(&before[key], &after[key])))
        .collect()
}

// === impl FieldChange ===

impl FieldChange {
    /// Returns whether the object has the new value.
    pub fn stands_in(&self, object: &Value) -> bool {
        get(object, &self.path) == self.to.as_ref()
    }

    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.path.starts_with(&other.path) || other.path.starts_with(&self.path)
    }
}
