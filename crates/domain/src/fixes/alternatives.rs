//! The proposals that follow a fix that has not helped.
//!
//! After an undo, the latest change of the object is Opsdeck's own, which the diagnosis never
//! blames. So each record keeps the proposals that came after its own.

use super::{FixRecord, FixState, Proposed, incident::Incident};
use crate::incidents::record::limits::max_attempts;
use serde_json::json;

/// The most fixes that are applied for one problem, if a person approves them.
pub const MAX_OFFERS: usize = 4;
/// Leaves room in the record for the change and its undo.
const MAX_BYTES: usize = 32 * 1024;

impl FixRecord {
    #[must_use]
    pub fn with_alternatives(mut self, proposals: impl IntoIterator<Item = Proposed>) -> Self {
        // Runbooks are read again, because they can change.
        for proposal in proposals.into_iter().filter(|it| it.runbook.is_none()) {
            let is_new = !self.proposal.is_same(&proposal) && !self.alternatives.iter().any(|it| it.is_same(&proposal));
            if is_new && json!([self.alternatives, proposal]).to_string().len() <= MAX_BYTES {
                self.alternatives.push(proposal);
            }
        }
        self
    }
}

impl<'a> Incident<'a> {
    /// Returns the alternatives of the last fix if it was undone. A withdrawal ends them, because
    /// the object or the problem has changed.
    pub(super) fn alternatives(&self) -> &'a [Proposed] {
        let mut records = self.plans().map(|plan| &*plan.record);
        let last = records.rfind(|record| record.is_attempt() || record.state() == FixState::Withdrawn);
        let last = last.filter(|record| record.is_undone() && !record.is_reverted() && self.is_open(record));
        let max = self.aiops.map_or(MAX_OFFERS, |aiops| max_attempts(Some(aiops)));
        let last = last.filter(|_| self.finding().is_some() && self.attempts() < max);
        last.map_or(&[], |record| &record.alternatives)
    }
}
