//! A fix whose values somebody else has replaced during its proof.

use super::{Execution, FixRecord, FixState, StepKind, incident::Incident};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub enum Overwrite {
    /// The values from before the fix are back.
    Reverted,
    /// The object has other values, or is gone.
    Replaced,
}

impl FixRecord {
    /// Ends the proof. `reversal` tells who has restored the old values, if somebody has.
    pub fn overwritten(&mut self, reason: impl Into<Phrase>, reversal: Option<Phrase>, now: Timestamp) {
        let Some(reversal) = reversal else {
            self.overwrite = Some(Overwrite::Replaced);
            return self.end(FixState::Inconclusive, reason, now);
        };
        self.overwrite = Some(Overwrite::Reverted);
        let message = match self.needs_pull_request() {
            true => phrase!("{} Make the change in its source, with a pull request.", reversal),
            false => reversal,
        };
        // An undo removes what the owner has left of the fix, such as an added field.
        match self.fix().is_some_and(|fix| fix.is_reversible) {
            true => self.fail(message, now),
            false => self.end(FixState::Failed, message, now),
        }
    }

    pub fn is_reverted(&self) -> bool {
        self.overwrite == Some(Overwrite::Reverted)
    }

    /// Ends a reverted fix of which nothing is left to undo.
    pub fn end_reverted(&mut self, now: Timestamp) {
        self.undo = Some(Execution::new(Default::default()));
        let failure = self.phrases.get(self.failure.as_deref().unwrap_or_default());
        self.end(FixState::Failed, failure, now);
    }

    fn needs_pull_request(&self) -> bool {
        self.is_reverted() && self.pull_request.is_none() && self.fix().is_some_and(|fix| fix.manager.is_some())
    }
}

impl Incident<'_> {
    /// Returns the last proposal once more if its owner has reverted it, only for a pull request.
    pub fn pull_request_offer(&self) -> Option<FixRecord> {
        let last = &self.plans().next_back()?.record;
        let is_idle = self.plans().all(|plan| plan.record.has_ended());
        if !(last.needs_pull_request() && is_idle && self.is_open(last)) {
            return None;
        }
        let mut offer = FixRecord::new(last.incident.clone(), last.proposal.clone(), self.now);
        offer.repeats_reverted = true;
        Some(offer)
    }

    /// Gives an offer the change of the reverted fix. A new dry run cannot repeat that change,
    /// because a rollback renumbers the revisions.
    pub fn prepared_offer(&self, offer: &FixRecord) -> FixRecord {
        let (mut offer, mut records) = (offer.clone(), self.plans().map(|plan| &plan.record));
        let reverted = records.rfind(|it| it.needs_pull_request() && it.proposal.is_same(&offer.proposal));
        let Some((reverted, mut fix)) = reverted.and_then(|it| Some((it, it.fix()?.clone()))) else {
            offer.end(
                FixState::Withdrawn,
                "The plan of the reverted fix is deleted.",
                self.now,
            );
            return offer;
        };
        fix.operations.retain(|operation| operation.object.kind != "Pod");
        (fix.operations.iter_mut()).for_each(|operation| operation.version = None);
        offer.log(StepKind::Proposed, fix.title.clone(), self.now);
        (offer.change, offer.allowed_rights) = (Some(Execution::new(fix)), reverted.allowed_rights);
        offer.set_state(
            FixState::Suggested,
            reverted
                .phrases
                .get(reverted.failure.as_ref().unwrap_or(&reverted.message)),
        );
        self.with_remarks(offer)
    }
}
