//! Compares a write to the cluster with the diff that a person has read.

use opsdeck_api::approval::{DiffLine, LineChange};
use serde_json::Value;
use std::collections::BTreeSet;

/// Its value is the time of the write.
const RESTARTED_AT: &str = "kubectl.kubernetes.io/restartedAt";

/// The changed values of a specification, as lines such as `image: web:2.0`.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Diff {
    pub removed: Vec<String>,
    pub added: Vec<String>,
}

impl Diff {
    pub(super) fn between(before: &Value, after: &Value) -> Self {
        let [before, after] = [before, after].map(|spec| {
            let mut values = BTreeSet::new();
            collect_values("", "spec", spec, &mut values);
            values
        });
        let only_in = |one: &BTreeSet<(String, String)>, other: &BTreeSet<(String, String)>| {
            sorted(one.difference(other).map(|(_, line)| line.as_str()))
        };
        Self {
            removed: only_in(&before, &after),
            added: only_in(&after, &before),
        }
    }

    pub(super) fn shown(lines: &[DiffLine]) -> Self {
        let from_spec = lines.iter().skip_while(|line| line.text != "spec:").skip(1);
        let spec = from_spec.take_while(|line| line.text.starts_with(' '));
        let with = |change| {
            let changed = spec.clone().filter(|line| line.change == change);
            sorted(changed.map(|line| line.text.trim()))
        };
        Self {
            removed: with(LineChange::Removed),
            added: with(LineChange::Added),
        }
    }

    pub(super) fn reversed(&self) -> Self {
        Self {
            removed: self.added.clone(),
            added: self.removed.clone(),
        }
    }

    /// Returns whether both diffs add or remove one same value.
    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.added.iter().any(|line| other.added.contains(line))
            || (self.added.is_empty() && self.removed.iter().any(|line| other.removed.contains(line)))
    }
}

/// Leaves out the lines without a value, which only name the parent of others.
fn sorted<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<String> {
    let lines = lines.filter(|line| !line.trim_end().ends_with(':'));
    let lines = lines.map(|line| {
        if line.starts_with(RESTARTED_AT) {
            RESTARTED_AT
        } else {
            line
        }
    });
    let mut lines = Vec::from_iter(lines.map(str::to_owned));
    lines.sort();
    lines
}

/// Adds the path and the line of each value. A variable has one line, under its own name.
fn collect_values(parent: &str, name: &str, value: &Value, values: &mut BTreeSet<(String, String)>) {
    let path = format!("{parent}/{name}");
    let line = match value {
        Value::Null => return,
        Value::Object(fields) => {
            for (name, field) in fields {
                collect_values(&path, name, field, values);
            }
            return;
        }
        Value::Array(items) if items.iter().all(Value::is_object) => {
            for (position, item) in items.iter().enumerate() {
                let mut fields = item.as_object().unwrap().clone();
                let name = fields.remove("name").and_then(|it| it.as_str().map(str::to_owned));
                let content = match fields.get("value") {
                    Some(value) if name.is_some() && fields.len() == 1 => value.clone(),
                    _ => fields.into(),
                };
                collect_values(&path, &name.unwrap_or_else(|| position.to_string()), &content, values);
            }
            return;
        }
        Value::String(text) => format!("{name}: {text}"),
        other => format!("{name}: {other}"),
    };
    values.insert((path, line));
}
