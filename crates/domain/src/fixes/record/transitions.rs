//! The states of a fix, and the changes between them.
//!
//! A fix waits after its dry run, runs once it has a clearance, and ends with a result. It can
//! return from `Applying` until its first write. Only an undo changes a result.

use super::{FixRecord, StepKind};
use crate::fixes::{FixState, gate::Clearance};
use jiff::Timestamp;
use opsdeck_api::Phrase;

/// A change of state that the table does not have. It shows a defect of Opsdeck.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ForbiddenTransition {
    pub from: FixState,
    pub to: FixState,
}

/// Returns the states that can follow one. Only [`FixRecord::start`] leads to `Applying`.
fn successors(state: FixState) -> &'static [FixState] {
    use FixState::*;
    match state {
        Preparing => &[Suggested, WaitingForApproval, Applying, Refused, Withdrawn],
        Suggested => &[WaitingForMerge, Withdrawn],
        WaitingForApproval => &[Approved, Applying, WaitingForMerge, Rejected, Expired, Withdrawn],
        Approved => &[
            WaitingForApproval,
            Applying,
            WaitingForMerge,
            Rejected,
            Expired,
            Withdrawn,
        ],
        WaitingForMerge => &[Verifying, Rejected, Withdrawn, Failed, Inconclusive],
        Applying => &[
            WaitingForApproval,
            Approved,
            Verifying,
            Undoing,
            Refused,
            Withdrawn,
            Failed,
            Inconclusive,
            Undone,
        ],
        Verifying => &[Fixed, Undoing, Failed, Inconclusive],
        Undoing => &[Failed, Inconclusive],
        Fixed | Failed | Inconclusive => &[Undone],
        Refused | Rejected | Expired | Withdrawn | Undone => &[],
    }
}

impl FixRecord {
    pub fn state(&self) -> FixState {
        self.state
    }

    pub fn start(&mut self, _: Clearance) {
        self.enter(FixState::Applying, "Applying the change.".into());
    }

    /// Sets a state that is not final.
    pub fn set_state(&mut self, state: FixState, message: impl Into<Phrase>) {
        if state == FixState::Applying && self.state != state {
            self.forbid(state);
        } else {
            self.enter(state, message.into());
        }
    }

    pub fn end(&mut self, state: FixState, message: impl Into<Phrase>, now: Timestamp) {
        if self.enter(state, message.into()) {
            self.log(StepKind::Ended(state), self.message.clone(), now);
        }
    }

    /// Returns false, and changes nothing, if the state cannot follow the present one.
    fn enter(&mut self, state: FixState, message: Phrase) -> bool {
        let is_allowed = state == self.state || successors(self.state).contains(&state);
        if is_allowed {
            (self.state, self.until, self.sightings) = (state, None, None);
            self.set_message(message);
        } else {
            self.forbid(state);
        }
        is_allowed
    }

    /// Notes the transition for the log. A debug build also panics, so that no test misses it.
    fn forbid(&mut self, to: FixState) {
        let from = self.state;
        self.forbidden_transition = Some(ForbiddenTransition { from, to });
        if cfg!(debug_assertions) {
            panic!("a fix cannot go from {from:?} to {to:?}");
        }
    }
}
