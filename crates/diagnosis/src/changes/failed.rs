//! Takes the failed values from the patch of a fix, finds them in a manifest, and describes them.

use std::collections::BTreeSet;

use opsdeck_api::{
    Phrase,
    failed_value::{FailedField, FailedValue},
    phrase,
};
use opsdeck_fields::{FieldChange, FieldPath, PathSegment, get, reported_changes};
use serde_json::Value;

use super::{
    defaults::{as_accepted, is_equivalent},
    diff::text,
    observed::fields_of,
};
use crate::model::{Change, ResourceRef, change::overlaps, quantity::millicores, text::join};

/// A larger fix does not tell which value was at fault.
const MAX_FIELDS: usize = 8;
const MAX_BYTES: usize = 4000;
const MAX_SHOWN_CHARS: usize = 120;
/// Each line of a file repeats its headings, so long ones would multiply the size of the file.
const MAX_HEADINGS: usize = 8;
const MAX_HEADING_BYTES: usize = 60;
const REPLICAS: &str = "spec.replicas";

/// Returns the values that a patch has replaced. Empty if they are too many to remember.
pub fn failed_fields(object: &ResourceRef, patch: &[FieldChange]) -> Vec<FailedField> {
    let tracked = fields_of(object).unwrap_or_default();
    let parts = patch.iter().flat_map(|change| {
        let [from, to] = [&change.from, &change.to].map(|value| value.as_ref().unwrap_or(&Value::Null));
        reported_changes(change.path.clone(), from, to)
    });
    let mut fields: Vec<_> = parts.filter_map(failed_field).collect();
    fields.retain(|it| {
        let is_restart = Change::new(object.clone(), &it.field).is_restart();
        tracked.iter().any(|field| overlaps(field, &it.field)) && !is_restart && it.field != "spec.paused"
    });
    // Charts label their pods with a version, which the next release changes.
    let is_label = |it: &FailedField| it.field.contains(".template.metadata.");
    if !fields.iter().all(is_label) {
        fields.retain(|it| !is_label(it));
    }
    let bytes = serde_json::to_vec(&fields).map_or(usize::MAX, |json| json.len());
    if object.kind == "Secret" || fields.len() > MAX_FIELDS || bytes > MAX_BYTES {
        return Vec::new();
    }
    fields
}

/// Returns None for two files that differ only in comments, or in the order of their lines.
fn failed_field(FieldChange { path, from, to }: FieldChange) -> Option<FailedField> {
    let field = opsdeck_fields::text(&path);
    let (mut failed, mut repaired) = (from.unwrap_or_default(), to.unwrap_or_default());
    let texts = [&failed, &repaired].map(|value| value.as_str().unwrap_or_default());
    let is_file = texts.iter().any(|text| text.trim().contains('\n'));
    if is_file {
        let [old, new] = texts.map(lines);
        if old == new {
            return None;
        }
        (failed, repaired) = (
            old.difference(&new).cloned().collect(),
            new.difference(&old).cloned().collect(),
        );
    }
    Some(FailedField {
        field,
        failed,
        repaired,
        is_file,
    })
}

/// Returns the lines of a file, each after the headings of its sections: `stock: timeout: 5`.
fn lines(file: &str) -> BTreeSet<String> {
    let (mut lines, mut open) = (BTreeSet::new(), Vec::<(usize, &str)>::new());
    for line in file.lines() {
        let content = line.trim().trim_end_matches(',');
        if !content.contains(char::is_alphanumeric) || content.starts_with('#') || content.starts_with("//") {
            continue;
        }
        // The heading of an INI file is not indented less than its lines.
        let depth = usize::from(!line.starts_with('[')) + line.len() - line.trim_start().len();
        open.retain(|(other, _)| *other < depth);
        let headings = open[open.len().saturating_sub(MAX_HEADINGS)..].iter();
        let parts: Vec<&str> = headings.map(|(_, text)| *text).chain([content]).collect();
        lines.insert(parts.join(" "));
        open.push((depth, &content[..content.floor_char_boundary(MAX_HEADING_BYTES)]));
    }
    lines
}

/// Returns whether a manifest of the object has all the failed values, or still lower limits. It
/// may leave out defaults.
pub fn sets_failed_value(manifest: &Value, value: &FailedValue) -> bool {
    let manifest = as_accepted(manifest);
    !value.fields.is_empty()
        && value
            .fields
            .iter()
            .all(|field| sets(&manifest, field) || lowers(&manifest, field))
}

/// Returns whether a manifest has a limit below one that was too low.
pub fn lowers_failed_limit(manifest: &Value, value: &FailedValue) -> bool {
    let manifest = as_accepted(manifest);
    value.fields.iter().any(|field| lowers(&manifest, field))
}

fn lowers(manifest: &Value, field: &FailedField) -> bool {
    let path = FieldPath::from(field.field.as_str());
    if path.key_after("resources") != Some("limits") {
        return false;
    }
    // A limit of zero is no limit.
    let amount = |value: &Value| millicores(value.as_str()?).filter(|amount| *amount > 0);
    let declared = path
        .resolve(manifest)
        .ok()
        .and_then(|path| amount(get(manifest, &path)?));
    let (Some(declared), Some(failed)) = (declared, amount(&field.failed)) else {
        return false;
    };
    // A limit can also fail because it is too high for a LimitRange.
    declared < failed && amount(&field.repaired).is_none_or(|repaired| failed < repaired)
}

fn sets(manifest: &Value, field: &FailedField) -> bool {
    let Ok(path) = FieldPath::from(field.field.as_str()).resolve(manifest) else {
        return false;
    };
    // A container that is gone does not lack a variable.
    let parents = &path[..path.len().saturating_sub(1)];
    let item = parents.iter().position(|it| matches!(it, PathSegment::Item { .. }));
    if item.is_some_and(|end| get(manifest, &path[..=end]).is_none()) {
        return false;
    }
    let declared = get(manifest, &path).unwrap_or(&Value::Null);
    if field.is_file {
        let present = lines(declared.as_str().unwrap_or_default());
        let has = |line: &str| present.contains(line);
        return match items(&field.failed).as_slice() {
            [] => !items(&field.repaired).into_iter().any(has),
            failed => failed.iter().copied().all(has),
        };
    }
    // A manifest without replicas leaves them as they are.
    if field.field == REPLICAS {
        return *declared == field.failed;
    }
    reported_changes(path, declared, &field.failed).iter().all(|change| {
        let [declared, live] = [&change.from, &change.to].map(|value| value.as_ref().unwrap_or(&Value::Null));
        is_equivalent(&opsdeck_fields::text(&change.path).into(), declared, live)
    })
}

fn items(list: &Value) -> Vec<&str> {
    opsdeck_fields::items(list).iter().filter_map(Value::as_str).collect()
}

/// Returns a field as the change from its failed to its repaired value, so that it can be masked.
pub fn repair_of(object: &ResourceRef, field: &FailedField) -> Change {
    let change = Change::new(object.clone(), &field.field);
    let [from, to] = [&field.failed, &field.repaired].map(|value| {
        if field.is_file {
            Some(items(value).join("\n")).filter(|lines| !lines.is_empty())
        } else {
            text(change.field.last_name(), value)
        }
    });
    Change { from, to, ..change }
}

/// The sentences about a failed value.
#[derive(Debug)]
pub struct FailureText {
    /// "a memory limit of 64Mi caused INC-20261224-002 (14 min, web failed too)."
    pub cause: Phrase,
    /// "512Mi repaired it."
    pub repair: Phrase,
    /// "64Mi", or None if the failure was the lack of a value.
    pub failed: Option<Phrase>,
}

impl FailureText {
    pub fn new(value: &FailedValue) -> Self {
        let repairs: Vec<_> = (value.fields.iter())
            .map(|field| repair_of(&ResourceRef::default(), field))
            .collect();
        let settings = value.fields.iter().zip(&repairs).map(|(field, it)| setting(field, it));
        let settings = Phrase::join(settings, " and ");
        let incident = value.incident.number.as_ref().unwrap_or(&value.incident.name);
        let minutes = (value.incident.outage_seconds.saturating_add(30) / 60).max(1);
        let others = value.affected.join(", ");
        let cause = if incident.is_empty() {
            phrase!("{settings} made a deploy fail.")
        } else if others.is_empty() {
            phrase!("{settings} caused {incident} ({minutes} min).")
        } else {
            phrase!("{settings} caused {incident} ({minutes} min, {others} failed too).")
        };
        let all = |side: fn(&Change) -> Option<&str>| {
            let values: Option<Vec<_>> = repairs.iter().map(|it| side(it).map(shown)).collect();
            Some(Phrase::join(values?, " and "))
        };
        let repair = match all(|it| it.to.as_deref()) {
            Some(repaired) => phrase!("{repaired} repaired it."),
            None => "Undoing that repaired it.".into(),
        };
        Self {
            cause,
            repair,
            failed: all(|it| it.from.as_deref()),
        }
    }

    /// Returns the sentences for a change that has brought the value back.
    pub fn of_return(self) -> Phrase {
        join([phrase!("This has failed before: {}", self.cause), self.repair])
    }
}

fn setting(field: &FailedField, repair: &Change) -> Phrase {
    let subject = repair.subject();
    match repair.from.as_deref().map(shown) {
        Some(lines) if field.is_file => phrase!("{lines} in the {subject}"),
        None if field.is_file => phrase!("a missing line in the {subject}"),
        Some(amount) if repair.field.touches(&["limits", "requests"]) => phrase!("a {subject} of {amount}"),
        Some(value) => phrase!("the {subject} set to {value}"),
        None => phrase!("the missing {subject}"),
    }
}

fn shown(value: &str) -> Phrase {
    let line = value.lines().collect::<Vec<_>>().join(", ");
    match line.char_indices().nth(MAX_SHOWN_CHARS) {
        Some((end, _)) => Phrase::verbatim(format!("{}…", &line[..end])),
        None if line.is_empty() => Phrase::verbatim("\"\""),
        None => Phrase::verbatim(line),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_heading_is_not_repeated_whole() {
        let lines = lines(&format!("{}:\n  a: 1\n  b: 2\n", "é".repeat(10_000)));
        let long = lines.iter().filter(|line| line.len() > 2 * MAX_HEADING_BYTES);
        assert_eq!((lines.len(), long.count()), (3, 1));
    }
}
