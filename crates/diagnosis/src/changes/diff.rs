//! Compares two versions of an object field by field.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use super::{Change, path};
use crate::ResourceRef;

/// Findings do not show longer values. A shortened value could not be masked.
const MAX_VALUE_LENGTH: usize = 512;
/// Each change has a copy of its path, and the keys of a custom resource can have any length.
const MAX_PATH_LENGTH: usize = 1024;
const MAPS: &[&str] = &[
    "annotations",
    "data",
    "hard",
    "labels",
    "limits",
    "matchLabels",
    "metadata",
    "nodeSelector",
    "requests",
    "resources",
];
/// Objects whose entries are reported one by one even if the whole object is new, as for a map.
const OPTIONAL_OBJECTS: &[&str] = &["securityContext", "selector"];
/// Lists whose items are not identified by `name`.
const LIST_KEYS: &[(&str, &str)] = &[("taints", "key"), ("tolerations", "key"), ("volumeMounts", "mountPath")];
/// Fields that identify items without a name, if items were added or removed.
const OTHER_KEYS: &[&str] = &["port", "containerPort", "host", "path"];

/// Returns whether a field is a map for which the API server makes no difference between empty and
/// absent.
pub fn is_map(field: &str) -> bool {
    MAPS.contains(&field)
}

/// Returns the changes between two values at a path, without time and manager.
pub(super) fn diff(resource: &ResourceRef, path: &str, old: &Value, new: &Value) -> Vec<Change> {
    let changes = diff_in_full(resource, path, old, new).into_iter();
    changes.map(Change::without_long_values).collect()
}

/// Returns the changes like [`diff`], with values of any length.
pub(super) fn diff_in_full(resource: &ResourceRef, path: &str, old: &Value, new: &Value) -> Vec<Change> {
    let changes = Vec::new();
    let mut diff = Diff { resource, changes };
    diff.compare(path, old, new);
    diff.changes
}

impl Change {
    pub fn has_long_values(&self) -> bool {
        self.from.iter().chain(&self.to).any(|it| it.len() > MAX_VALUE_LENGTH)
    }

    pub(super) fn without_long_values(mut self) -> Self {
        if self.has_long_values() {
            (self.from, self.to) = (None, None);
        }
        self
    }
}

struct Diff<'a> {
    resource: &'a ResourceRef,
    changes: Vec<Change>,
}

impl Diff<'_> {
    fn compare(&mut self, path: &str, old: &Value, new: &Value) {
        if old == new || path.len() > MAX_PATH_LENGTH {
            return;
        }
        let name = path::field_names(path).last().unwrap_or_default();
        match (old, new) {
            (Value::Object(_), Value::Object(_)) => self.compare_fields(path, old, new),
            (Value::Object(_), Value::Null) | (Value::Null, Value::Object(_))
                if is_map(name) || OPTIONAL_OBJECTS.contains(&name) =>
            {
                self.compare_fields(path, old, new);
            }
            (Value::Array(_) | Value::Null, Value::Array(_) | Value::Null) => self.compare_lists(path, name, old, new),
            _ => self.push(path, name, old, new),
        }
    }

    fn compare_fields(&mut self, path: &str, old: &Value, new: &Value) {
        let objects = [old, new].into_iter().filter_map(Value::as_object);
        for key in objects.flat_map(Map::keys).collect::<BTreeSet<_>>() {
            self.compare(&path::child(path, key), &old[key], &new[key]);
        }
    }

    fn compare_lists(&mut self, path: &str, name: &str, old: &Value, new: &Value) {
        let [old_items, new_items] = [old, new].map(|list| list.as_array().map_or(&[][..], Vec::as_slice));
        let by = |key: &str| Some((identify(old_items, key)?, identify(new_items, key)?));
        let by_position = || {
            // The name of a variable tells whether its value is a credential.
            let is_record = |item: &Value| item.is_object() && item.get("name").is_none();
            let is_comparable = old_items.len() == new_items.len() && old_items.iter().all(is_record);
            is_comparable.then(|| (enumerate(old_items), enumerate(new_items)))
        };
        let key = LIST_KEYS.iter().find(|(list, _)| *list == name);
        let items = by(key.map_or("name", |(_, key)| key))
            .or_else(by_position)
            .or_else(|| OTHER_KEYS.iter().find_map(|key| by(key)));
        let Some((old_items, new_items)) = items else {
            return self.push(path, name, old, new);
        };
        for id in old_items.keys().chain(new_items.keys()).collect::<BTreeSet<_>>() {
            let [old, new] = [&old_items, &new_items].map(|items| items.get(id).copied().unwrap_or(&Value::Null));
            self.compare(&format!("{path}[{id}]"), old, new);
        }
    }

    fn push(&mut self, path: &str, name: &str, old: &Value, new: &Value) {
        let mut change = Change::new(self.resource.clone(), path);
        [change.from, change.to] = [old, new].map(|value| text(name, value));
        change.earlier = Some(old.clone());
        self.changes.push(change);
    }
}

/// The items of a list, each with its text between the brackets of a path.
type Items<'a> = BTreeMap<String, &'a Value>;

/// Identifies the items by a field. Returns None if the field cannot tell them apart.
fn identify<'a>(items: &'a [Value], key: &str) -> Option<Items<'a>> {
    let id = |item: &Value| {
        let value = text(key, item.get(key)?).filter(|value| !value.contains(['[', ']']))?;
        let is_plain_name = key == "name" && value.parse::<usize>().is_err();
        Some(if is_plain_name { value } else { format!("{key}={value}") })
    };
    let by_id: Items<'a> = items
        .iter()
        .map(|item| Some((id(item)?, item)))
        .collect::<Option<_>>()?;
    // Of several variables with the same name, the last one counts.
    (by_id.len() == items.len() || key == "name").then_some(by_id)
}

fn enumerate(items: &[Value]) -> Items<'_> {
    let items = items.iter().enumerate();
    items.map(|(position, item)| (position.to_string(), item)).collect()
}

/// Returns the value of the field `name` as text.
///
/// Credentials are masked by the name of the field or by the words before them. JSON would hide
/// both in containers, variables and commands.
fn text(name: &str, value: &Value) -> Option<String> {
    match (name, value) {
        (_, Value::Null) => None,
        (_, Value::String(text)) => Some(text.clone()),
        ("command" | "args", Value::Array(words)) => {
            Some(words.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" "))
        }
        ("containers" | "initContainers", _) => Some(value["image"].as_str().unwrap_or_default().into()),
        ("env" | "httpHeaders", Value::Object(item)) if !item.contains_key("valueFrom") => {
            Some(value["value"].as_str().unwrap_or_default().into())
        }
        _ => Some(without_credentials(name, value).to_string()),
    }
}

/// Rewrites the parts of a value in which masking would miss credentials.
fn without_credentials(name: &str, value: &Value) -> Value {
    match (name, value) {
        ("command" | "args", _) => text(name, value).into(),
        ("env" | "httpHeaders", Value::Array(items)) => items.iter().map(|item| item["name"].clone()).collect(),
        (_, Value::Object(fields)) => {
            let fields = fields.iter();
            Value::Object(
                fields
                    .map(|(name, value)| (name.clone(), without_credentials(name, value)))
                    .collect(),
            )
        }
        _ => value.clone(),
    }
}
