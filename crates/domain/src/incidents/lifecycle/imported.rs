//! Tells whether the problem of an imported incident has been found again.
//!
//! A backup from last night has an open incident whose outage may have ended since. That incident
//! pages only after the diagnosis, an alert or a person has confirmed it. The confirmation repeats
//! the time of the import, so it does not count for a later import.

use crate::incidents::{
    alerts::stored::has_room,
    record::{
        annotations::{self, Edit},
        status::is_open,
    },
};
use opsdeck_resources::{Change, Issue};

/// Returns whether an open incident was imported, and nothing has found its problem since.
pub fn awaits_confirmation(issue: &Issue) -> bool {
    is_open(issue) && is_unconfirmed(issue)
}

/// Returns false for a full Issue, which would refuse its confirmation and never page.
pub(crate) fn is_unconfirmed(issue: &Issue) -> bool {
    annotations::lacks_import_confirmation(issue) && has_room(issue)
}

/// Adds the confirmation to an edit, if the incident needs one.
pub(crate) fn with_confirmation(edit: Edit, issue: &Issue) -> Edit {
    if is_unconfirmed(issue) {
        edit.import_confirmed(issue)
    } else {
        edit
    }
}

/// Returns the write that confirms an incident, if it awaits that.
pub(crate) fn confirm(issue: &Issue) -> Option<Change> {
    awaits_confirmation(issue).then(|| Edit::new().import_confirmed(issue).write(issue))
}
