//! The earlier resolutions of a share, which the reopening of its incident has undone.
//!
//! Only the audit events of the whole incident have them, and the team cannot read those. So a
//! [`StateChange`] keeps nothing of such an event but its time, and whether a person has acted.

use super::{Draft, actions};
use crate::{access::audit::AuditAction, incidents::record::incident::Incident};
use jiff::Timestamp;
use opsdeck_api::history::{EventActor, Happening, OUTSIDER};
use opsdeck_resources::AuditEvent;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct StateChange {
    at: Timestamp,
    is_reopening: bool,
    is_by_person: bool,
}

impl StateChange {
    /// Returns None unless the event closes or reopens an incident.
    pub fn of(event: &AuditEvent) -> Option<Self> {
        let is_reopening = match AuditAction::of(event)? {
            AuditAction::IssueResolved | AuditAction::IssueDismissed => false,
            AuditAction::IssueReopened => true,
            _ => return None,
        };
        Some(Self {
            at: actions::time(event),
            is_reopening,
            is_by_person: event.spec.actor.kind == "user",
        })
    }

    fn actor(self) -> EventActor {
        if self.is_by_person {
            EventActor::person(OUTSIDER)
        } else {
            EventActor::OPSDECK
        }
    }
}

/// Leaves out the changes from before the team's outage, and from after its end.
pub(super) fn add(draft: &mut Draft, share: &Incident, changes: &[StateChange]) {
    let mut changes = changes.to_vec();
    changes.sort();
    for [closing, reopening] in changes.array_windows() {
        let is_before_end =
            (share.state.closure()).is_none_or(|closure| reopening.at.as_second() <= closure.at.as_second());
        if !closing.is_reopening && reopening.is_reopening && closing.at >= share.outage.began_at && is_before_end {
            draft.add(closing.at, closing.actor(), Happening::Resolved);
            draft.add(reopening.at, reopening.actor(), Happening::Reopened);
        }
    }
}
