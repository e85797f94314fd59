//! Compares two versions of an object, line by line.

use crate::{DiffLine, LineChange};
use opsdeck_fields::{all_keys, is_map};
use serde_json::{Map, Value};
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// Fields that are also shown if they do not change, beside those that do.
const CONTEXT: [&str; 7] = ["cpu", "host", "image", "memory", "port", "replicas", "revision"];
/// These come first. The others are in alphabetical order.
const FIRST: [&str; 4] = ["kind", "name", "revision", "replicas"];
/// Unchanged lines before and after each changed part of a text.
const CONTEXT_LINES: usize = 3;
/// Stands for the unchanged lines between two hunks.
const OMITTED: &str = "…";
/// The time of a comparison is quadratic. Beyond this many lines in all texts of an object, a text
/// gets one hunk. A deadline would make the diff depend on the load of the machine.
const MAX_COMPARED_LINES: usize = 4000;

/// A field with its value for the reader. Comparing the masked values would hide that a credential
/// changes.
#[derive(Clone, Copy)]
struct ComparedField<'a> {
    value: &'a Value,
    masked: &'a Value,
}

#[derive(Default)]
struct Lines {
    lines: Vec<DiffLine>,
    depth: usize,
    compared_lines: usize,
}

/// Returns the changed fields and their surroundings, with the values that `mask` leaves.
pub fn lines(before: &Value, after: &Value, mask: impl Fn(&mut Value)) -> Vec<DiffLine> {
    let versions = [before, after].map(|version| {
        let mut masked = version.clone();
        mask(&mut masked);
        (by_name(version), by_name(&masked))
    });
    let [before, after] = versions
        .each_ref()
        .map(|(value, masked)| ComparedField { value, masked });
    let mut lines = Lines::default();
    lines.compare_members(before, after);
    lines.lines
}

/// Returns whether the following lines of a text are a private key.
pub fn starts_private_key(line: &str) -> bool {
    line.contains("-----BEGIN") && line.contains("PRIVATE KEY")
}

/// Replaces lists of objects by maps, so that two versions can be compared by name or position.
fn by_name(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, field)| (name, by_name(field)));
            let is_set = |name: &str, field: &Value| match field {
                Value::Object(members) => !(members.is_empty() && (is_map(name) || name == "securityContext")),
                other => !other.is_null(),
            };
            let fields = fields.filter(|(name, field)| is_set(name, field));
            fields.map(|(name, field)| (name.clone(), field)).collect()
        }
        Value::Array(items) if !items.is_empty() && items.iter().all(Value::is_object) => {
            let named: Map<_, _> = items.iter().filter_map(named_item).collect();
            if named.len() == items.len() {
                return named.into();
            }
            let items = items.iter().enumerate();
            items
                .map(|(index, item)| (format!("[{index}]"), by_name(item)))
                .collect()
        }
        _ => value.clone(),
    }
}

fn named_item(item: &Value) -> Option<(String, Value)> {
    let mut fields = item.as_object()?.clone();
    let Some(Value::String(name)) = fields.remove("name") else {
        return None;
    };
    let is_variable = fields.keys().all(|name| name == "value");
    let value = match is_variable {
        true => fields.remove("value").unwrap_or_else(|| "".into()),
        false => by_name(&fields.into()),
    };
    Some((name, value))
}

// === impl ComparedField ===

impl<'a> ComparedField<'a> {
    fn get(self, name: &str) -> Option<Self> {
        Some(Self {
            value: self.value.get(name)?,
            masked: self.masked.get(name).unwrap_or(&Value::Null),
        })
    }

    fn multiline_text(self) -> Option<Vec<&'a str>> {
        let text = self.masked.as_str().filter(|text| text.contains('\n'))?;
        Some(text.lines().collect())
    }
}

// === impl Lines ===

impl Lines {
    fn compare_members(&mut self, before: ComparedField<'_>, after: ComparedField<'_>) {
        let mut names = all_keys(before.value, after.value);
        let first: Vec<_> = FIRST.into_iter().filter_map(|name| names.take(name)).collect();
        for name in first.into_iter().chain(names) {
            self.compare_field(name, before.get(name), after.get(name));
        }
    }

    fn compare_field(&mut self, name: &str, before: Option<ComparedField<'_>>, after: Option<ComparedField<'_>>) {
        if let (Some(before), Some(after)) = (before, after) {
            if before.value == after.value {
                if CONTEXT.contains(&name) {
                    self.add(LineChange::Unchanged, name, before);
                }
                return;
            }
            if before.value.is_object() && after.value.is_object() {
                self.push(LineChange::Unchanged, name, "");
                self.depth += 1;
                self.compare_members(before, after);
                self.depth -= 1;
                return;
            }
            if let (Some(before), Some(after)) = (before.multiline_text(), after.multiline_text())
                && before != after
            {
                self.push(LineChange::Unchanged, name, "|");
                return self.compare_texts(&before, &after);
            }
        }
        if let Some(before) = before {
            self.add(LineChange::Removed, name, before);
        }
        if let Some(after) = after {
            self.add(LineChange::Added, name, after);
        }
    }

    /// Adds the changed lines of a text as hunks.
    fn compare_texts(&mut self, before: &[&str], after: &[&str]) {
        let start = before.iter().zip(after).take_while(|(old, new)| old == new).count();
        let (head, before, after) = (&before[..start], &before[start..], &after[start..]);
        let ends = before.iter().rev().zip(after.iter().rev());
        let end = ends.take_while(|(old, new)| old == new).count();
        let ((old, tail), new) = (before.split_at(before.len() - end), &after[..after.len() - end]);
        self.compared_lines += old.len() + new.len();
        let parts = if self.compared_lines <= MAX_COMPARED_LINES {
            let parts = capture_diff_slices(Algorithm::Myers, old, new);
            parts.iter().map(|part| part.as_tag_tuple()).collect()
        } else {
            vec![(DiffTag::Replace, 0..old.len(), 0..new.len())]
        };
        self.push_context(head);
        for (tag, in_old, in_new) in parts {
            let old = &old[in_old];
            if tag != DiffTag::Equal {
                self.push_text(LineChange::Removed, old);
                self.push_text(LineChange::Added, &new[in_new]);
            } else if old.len() <= 2 * CONTEXT_LINES + 1 {
                self.push_text(LineChange::Unchanged, old);
            } else {
                self.push_text(LineChange::Unchanged, &old[..CONTEXT_LINES]);
                self.push_text(LineChange::Unchanged, &[OMITTED]);
                self.push_context(&old[CONTEXT_LINES..]);
            }
        }
        self.push_text(LineChange::Unchanged, &tail[..end.min(CONTEXT_LINES)]);
    }

    /// Adds the end of the unchanged lines before a hunk. Within a private key, also adds its first
    /// line, by which the masking recognizes the key.
    fn push_context(&mut self, lines: &[&str]) {
        let (omitted, shown) = lines.split_at(lines.len().saturating_sub(CONTEXT_LINES));
        let marker = omitted
            .iter()
            .rfind(|line| starts_private_key(line) || line.contains("-----END"));
        if let Some(line) = marker.filter(|line| !line.contains("-----END")) {
            self.push_text(LineChange::Unchanged, &[line]);
        }
        self.push_text(LineChange::Unchanged, shown);
    }

    /// Adds a field with everything below it.
    fn add(&mut self, change: LineChange, name: &str, field: ComparedField<'_>) {
        if let Some(lines) = field.multiline_text() {
            self.push(change, name, "|");
            return self.push_text(change, &lines);
        }
        match field.masked {
            Value::Object(members) if !members.is_empty() => {
                self.push(change, name, "");
                self.depth += 1;
                for name in all_keys(field.value, &Value::Null) {
                    if let Some(member) = field.get(name) {
                        self.add(change, name, member);
                    }
                }
                self.depth -= 1;
            }
            Value::String(text) => self.push(change, name, text),
            other => self.push(change, name, &other.to_string()),
        }
    }

    fn push(&mut self, change: LineChange, name: &str, value: &str) {
        let indent = "  ".repeat(self.depth);
        let text = format!("{indent}{name}: {value}").trim_end().to_owned();
        self.lines.push(DiffLine { change, text });
    }

    fn push_text(&mut self, change: LineChange, lines: &[&str]) {
        let indent = "  ".repeat(self.depth + 1);
        let lines = lines.iter().map(|line| format!("{indent}{line}"));
        self.lines.extend(lines.map(|text| DiffLine { change, text }));
    }
}
