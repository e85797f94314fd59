//! Tells whether the problem of an imported incident has been found again.
//!
//! A backup from last night has an open incident whose outage may have ended since. That incident
//! pages only after the diagnosis, an alert or a person has confirmed it. The confirmation repeats
//! the time of the import, so it does not count for a later import.

use super::{alerts::stored::has_room, status::is_open};
use crate::storage::{object::annotate, stored::keys};
use opsdeck_resources::{Change, Issue, Typed as _};
use serde_json::{Value, json};

/// Returns whether an open incident was imported, and nothing has found its problem since.
pub fn awaits_confirmation(issue: &Issue) -> bool {
    is_open(issue) && is_unconfirmed(issue)
}

/// Returns false for a full Issue, which would refuse its confirmation and never page.
pub(crate) fn is_unconfirmed(issue: &Issue) -> bool {
    let imported_at = issue.annotation(keys::IMPORTED_AT);
    imported_at.is_some() && imported_at != issue.annotation(keys::IMPORT_CONFIRMED) && has_room(issue)
}

/// Adds the confirmation to the annotations of a merge patch, if the incident needs one.
pub(super) fn add_confirmation(annotations: &mut Value, issue: &Issue) {
    if is_unconfirmed(issue) {
        annotations[keys::IMPORT_CONFIRMED] = issue.annotation(keys::IMPORTED_AT).into();
    }
}

/// Returns the write that confirms an incident, if it awaits that.
pub(crate) fn confirm(issue: &Issue) -> Option<Change> {
    if !awaits_confirmation(issue) {
        return None;
    }
    let mut annotations = json!({});
    add_confirmation(&mut annotations, issue);
    Some(annotate(issue, annotations))
}
