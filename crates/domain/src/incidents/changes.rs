//! Stores with an incident the changes that preceded its problem.

use opsdeck_diagnosis::Change;
use opsdeck_resources::{Issue, Typed as _};
use serde_json::json;

/// Annotation of an Issue with its changes as JSON.
pub const ANNOTATION: &str = "opsdeck.io/changes";
const MAX_CHANGES: usize = 10;

/// Returns the changes of an incident, most likely cause first.
pub fn stored(issue: &Issue) -> Vec<Change> {
    let stored = issue.annotation(ANNOTATION).map(serde_json::from_str::<Vec<Change>>);
    let mut stored = stored.and_then(Result::ok).unwrap_or_default();
    stored.truncate(MAX_CHANGES);
    stored
}

/// Returns the new value of the annotation, or None if `found` adds nothing.
///
/// Stored changes remain, because a finding can lose them or their values: the watches forget what
/// they saw when the server restarts.
pub(crate) fn updated(issue: &Issue, found: &[Change]) -> Option<String> {
    let stored = stored(issue);
    let is_new = |change: &&Change| !stored.iter().any(|known| covers(known, change));
    let new = found.iter().filter(is_new);
    // A full list stays as it is, so that the first changes are never lost.
    let all: Vec<_> = stored.iter().chain(new).take(MAX_CHANGES).collect();
    (all.len() > stored.len()).then(|| json!(all).to_string())
}

/// Returns whether a stored change tells all that another one does.
fn covers(stored: &Change, other: &Change) -> bool {
    let has_no_values = other.from.is_none() && other.to.is_none();
    stored.resource == other.resource
        && stored.field.starts_with(&other.field)
        && (has_no_values || (&stored.from, &stored.to) == (&other.from, &other.to))
}
