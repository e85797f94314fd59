//! Describes a change in one line.

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_fields::FieldPath;

use super::{CREATED, Change, DELETED};
use crate::model::ResourceRef;

/// The longest value that is printed, in characters.
const MAX_SHOWN_LENGTH: usize = 60;
/// Characters that stay before the first difference of two long values.
const CONTEXT_LENGTH: usize = 20;
/// Starts of paths that a label does not need, longest first.
const PREFIXES: &[&str] = &[
    "spec.jobTemplate.spec.template.spec.",
    "spec.jobTemplate.spec.template.",
    "spec.template.spec.",
    "spec.template.",
    "spec.",
];
const CONTAINER_LISTS: &[(&str, &str)] = &[("containers[", "container"), ("initContainers[", "init container")];
/// Starts of paths that end with a key, and the label for a key.
const KEYED_LABELS: &[(&str, Label)] = &[
    ("resources.limits", |key| phrase!("{key:tr} limit")),
    ("resources.requests", |key| phrase!("{key:tr} request")),
    ("env", |key| phrase!("variable {key}")),
    ("metadata.labels", |key| phrase!("label {key}")),
    ("metadata.annotations", |key| phrase!("annotation {key}")),
    ("nodeSelector", |key| phrase!("node selector {key}")),
    ("selector", |key| phrase!("selector {key}")),
    ("data", |key| phrase!("key {key}")),
    ("hard", |key| phrase!("quota {key}")),
    ("taints", |key| phrase!("taint {key}")),
    ("volumes", |key| phrase!("volume {key}")),
];

type Label = fn(&str) -> Phrase;

impl Change {
    /// Describes the change without its object: "container app: memory limit 128Mi → 20Mi, 6 min
    /// ago, by kubectl-set".
    pub fn describe(&self, now: Timestamp) -> String {
        let time = self.time.map(|time| age(time, now));
        let manager = self.manager.as_ref().map(|manager| format!("by {manager}"));
        let parts: Vec<String> = [Some(self.summary().into()), time, manager]
            .into_iter()
            .flatten()
            .collect();
        parts.join(", ")
    }

    /// Describes the change without its object, time and manager.
    pub fn summary(&self) -> Phrase {
        match self.field.as_str() {
            CREATED => return "created".into(),
            DELETED => return "deleted".into(),
            _ if self.is_restart() => return "pods restarted".into(),
            _ => {}
        }
        let label = match self.label() {
            (Some(container), label) if label.is_empty() => container,
            (Some(container), label) => phrase!("{container}: {label}"),
            (None, label) => label,
        };
        match (self.from.as_deref().map(plain), self.to.as_deref().map(plain)) {
            // Masked values are equal.
            (Some(from), Some(to)) if from != to => {
                let skipped = common_start(&from, &to);
                phrase!("{label} {} → {}", shorten(&from, skipped), shorten(&to, skipped))
            }
            (None, Some(to)) => phrase!("{label} set to {}", shorten(&to, 0)),
            (Some(from), None) => phrase!("{label} removed (was {})", shorten(&from, 0)),
            _ => phrase!("{label} changed"),
        }
    }

    /// Returns the container of the field, and a short name of the field.
    fn label(&self) -> (Option<Phrase>, Phrase) {
        let rest = PREFIXES.iter().find_map(|prefix| self.field.strip_prefix(prefix));
        let rest = rest.unwrap_or(&self.field);
        let in_container = CONTAINER_LISTS.iter().find_map(|(list, noun)| {
            let (name, rest) = rest.strip_prefix(list)?.split_once(']')?;
            Some((Some(phrase!("{noun:tr} {name}")), rest.trim_start_matches('.')))
        });
        let (container, rest) = in_container.unwrap_or((None, rest));
        (container, keyed_label(rest).unwrap_or_else(|| rest.into()))
    }

    /// Returns the name of a field for a title. The metadata of a pod template keeps its path, so
    /// that nobody mistakes it for that of the object.
    pub fn name_of_field(field: &str) -> Phrase {
        if field.contains("template.metadata") {
            return Phrase::verbatim(field);
        }
        Self::new(ResourceRef::default(), field).subject()
    }

    /// Returns a short name of the field for a sentence: "memory limit".
    pub fn subject(&self) -> Phrase {
        match self.label() {
            (Some(container), label) if label.is_empty() => container,
            (_, label) => label,
        }
    }
}

fn keyed_label(field: &str) -> Option<Phrase> {
    KEYED_LABELS.iter().find_map(|(start, label)| {
        let rest = field.strip_prefix(start)?;
        let (key, rest) = match rest.strip_prefix('[') {
            Some(bracketed) => bracketed.split_once(']')?,
            None => (rest.strip_prefix('.')?, ""),
        };
        let key = key.split_once('=').map_or(key, |(_, value)| value);
        let detail = match FieldPath::from(rest).field_names().next() {
            None | Some("value") => String::new(),
            Some(_) => format!(" ({})", rest.trim_start_matches('.')),
        };
        Some(phrase!("{}{detail}", label(key)))
    })
}

/// Returns a value on one line, and JSON without its quotes.
fn plain(value: &str) -> String {
    let line = value.split_whitespace().collect::<Vec<_>>().join(" ");
    match line.chars().next() {
        None => "\"\"".into(),
        Some('{' | '[') => line.replace("\":", ": ").replace(",\"", ", ").replace('"', ""),
        Some(_) => line,
    }
}

/// Returns how many characters to leave out, so that the difference of long values is visible.
fn common_start(from: &str, to: &str) -> usize {
    if from.chars().count().max(to.chars().count()) <= MAX_SHOWN_LENGTH {
        return 0;
    }
    let common = from.chars().zip(to.chars()).take_while(|(from, to)| from == to);
    common.count().saturating_sub(CONTEXT_LENGTH)
}

fn shorten(value: &str, skipped: usize) -> String {
    let mut rest = value.chars().skip(skipped);
    let shown: String = rest.by_ref().take(MAX_SHOWN_LENGTH).collect();
    let ellipsis = |is_cut: bool| if is_cut { "…" } else { "" };
    format!("{}{shown}{}", ellipsis(skipped > 0), ellipsis(rest.next().is_some()))
}

fn age(time: Timestamp, now: Timestamp) -> String {
    match now.duration_since(time).as_secs().max(0) {
        seconds @ 0..60 => format!("{seconds} s ago"),
        seconds @ 60..7200 => format!("{} min ago", seconds / 60),
        seconds @ 7200..172_800 => format!("{} h ago", seconds / 3600),
        seconds => format!("{} days ago", seconds / 86_400),
    }
}
