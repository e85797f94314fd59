//! Turns the differences between two versions of an object into changes.

use opsdeck_fields::{FieldChange, FieldPath, keys, reported_changes};
use serde_json::Value;

use crate::model::{Change, ResourceRef};

/// Findings do not show longer values. A shortened value could not be masked.
const MAX_VALUE_LENGTH: usize = 512;

/// Returns the changes between two values at a path, without time and manager.
pub(crate) fn diff(resource: &ResourceRef, path: &str, old: &Value, new: &Value) -> Vec<Change> {
    let changes = diff_in_full(resource, path, old, new).into_iter();
    changes.map(Change::without_long_values).collect()
}

/// Returns the changes like [`diff`], with values of any length.
pub(super) fn diff_in_full(resource: &ResourceRef, path: &str, old: &Value, new: &Value) -> Vec<Change> {
    let change = |FieldChange { path, from, to }| {
        let field = FieldPath::from(opsdeck_fields::text(&path));
        let name = field.last_name();
        Change {
            from: from.as_ref().and_then(|value| text(name, value)),
            to: to.and_then(|value| text(name, &value)),
            earlier: Some(from.unwrap_or_default()),
            ..Change::new(resource.clone(), &field)
        }
    };
    reported_changes(keys(path), old, new).into_iter().map(change).collect()
}

impl Change {
    pub fn has_long_values(&self) -> bool {
        self.from.iter().chain(&self.to).any(|it| it.len() > MAX_VALUE_LENGTH)
    }

    pub(super) fn without_long_values(mut self) -> Self {
        if self.has_long_values() {
            self.long_texts = Some([self.from.take(), self.to.take()].into());
        }
        self
    }
}

/// Returns the value of the field `name` as text.
///
/// Credentials are masked by the name of the field or by the words before them. JSON would hide
/// both in containers, variables and commands.
pub(super) fn text(name: &str, value: &Value) -> Option<String> {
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
        ("command" | "args", Value::Array(_)) => text(name, value).into(),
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
