//! Stores with an incident the changes that preceded its problem.

use crate::{
    incidents::record::annotations,
    storage::stored::{RecordKind, keys},
};
use opsdeck_diagnosis::Change;
use opsdeck_resources::Issue;

pub(crate) const RECORD: RecordKind<Vec<Change>> = RecordKind::new(keys::CHANGES, 1, keys::CHANGES_BYTES);
const MAX_CHANGES: usize = 10;

/// Returns the changes of an incident, most likely cause first.
pub fn stored(issue: &Issue) -> Vec<Change> {
    let mut stored = RECORD.read_or_default(issue);
    stored.truncate(MAX_CHANGES);
    stored
}

/// Returns the new value of the annotation, or None if `found` adds nothing.
///
/// Stored changes remain, because a finding can lose them or their values: the watches forget what
/// they saw when the server restarts.
pub(crate) fn updated(issue: &Issue, found: &[Change]) -> Option<String> {
    let stored = stored(issue);
    let mut all = with_found(Some(issue), found);
    if all == stored {
        return None;
    }
    let keep_a_new_one = |all: &mut Vec<Change>| all.pop().is_some() && all.len() > stored.len();
    RECORD.write_shrinking(issue, &mut all, keep_a_new_one).ok()
}

/// Returns the changes of a finding together with those that its incident has stored.
pub fn with_found(issue: Option<&Issue>, found: &[Change]) -> Vec<Change> {
    let stored = issue.map(stored).unwrap_or_default();
    let mut all = stored.clone();
    for change in found {
        match stored.iter().position(|known| covers(known, change)) {
            Some(at) if is_repeat(&all[at], change) => all[at] = change.clone(),
            Some(at) if all[at].field == change.field && all[at].time == change.time => {
                // The evidence against a change ends with the pods that have it.
                all[at].blame = all[at].blame.max(change.blame);
                all[at].protects |= change.protects;
                all[at].reason = change.reason.clone().or(all[at].reason.take());
            }
            // A full list stays as it is, so that the first changes are never lost.
            None if all.len() < MAX_CHANGES => all.push(change.clone()),
            _ => {}
        }
    }
    if all == stored {
        return all;
    }
    // The changes that led to an earlier outage do not explain the current one.
    let recovered_at = issue
        .and_then(|issue| annotations::served_periods(issue).pop())
        .map(|(from, _)| from);
    all.sort_by_key(|change| change.time < recovered_at);
    all
}

/// Returns whether a change that a stored one covers was made again.
fn is_repeat(stored: &Change, other: &Change) -> bool {
    stored.field == other.field && (&stored.from, &stored.to) == (&other.from, &other.to) && stored.time < other.time
}

/// Returns whether a stored change tells all that another one does.
fn covers(stored: &Change, other: &Change) -> bool {
    let has_no_values = other.from.is_none() && other.to.is_none();
    stored.resource == other.resource
        && stored.field.starts_with(&*other.field)
        && (has_no_values || (&stored.from, &stored.to) == (&other.from, &other.to))
}
