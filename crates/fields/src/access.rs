//! Reads and writes a field by its path.

use crate::PathSegment;
use serde_json::Value;

/// Returns the value at a path. None if the field is not set.
pub fn get<'a>(object: &'a Value, path: &[PathSegment]) -> Option<&'a Value> {
    let value = path.iter().try_fold(object, |node, segment| match segment {
        PathSegment::Key(key) => node.get(key),
        item => node.get(position(node, item)?),
    });
    value.filter(|value| !value.is_null())
}

/// Returns the value at a path of keys, such as `spec.replicas`. Null if the field is not set.
pub fn lookup<'a>(object: &'a Value, dotted: &str) -> &'a Value {
    dotted.split('.').fold(object, |value, name| &value[name])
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

/// Returns the items of a list, or none for other values.
pub fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
