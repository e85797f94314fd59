//! A change during an incident is somebody's repair, so no fix gets in its way.

use super::{FixRecord, StepKind, incident::Incident};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Edit, Finding};

/// Clocks differ, and the release that causes a problem writes several objects.
const TOLERANCE: SignedDuration = SignedDuration::from_secs(10);
/// A change this near to a step of a fix is that step, whichever manager has its fields now.
const OWN_WRITE_TIME: SignedDuration = SignedDuration::from_secs(2);

impl<'a> Incident<'a> {
    /// Returns the repair whose effect is still open.
    pub(super) fn repair(&self) -> Option<&'a Edit> {
        let subject = self.subject.as_ref()?;
        let edit = match self.finding() {
            Some(finding) => finding.situation.edit.as_ref()?,
            None if self.rests_on_firing_alert() => self.alerted_workload()?.edit()?,
            None => return None,
        };
        let steps = self.plans().flat_map(|plan| &plan.record.steps);
        let mut writes = steps.filter(|step| matches!(step.kind, StepKind::Applied | StepKind::Reverted));
        let is_own = writes.any(|step| step.at.duration_since(edit.time).abs() <= OWN_WRITE_TIME);
        // The creation time has no fraction, and the cause can be of the same second.
        let is_later = edit.time.duration_since(subject.onset()) > TOLERANCE
            && Some(crate::storage::object::whole_second(edit.time)) > subject.opened_at();
        (is_later && !is_own).then_some(edit)
    }

    /// Returns the repair that a waiting fix gives way to. A person who proposes a fix during a
    /// repair knows of it.
    pub(super) fn repair_since(&self, record: &FixRecord) -> Option<&'a Edit> {
        let is_direct = record.proposal.undoes.is_none() && !record.is_revert() && !record.repeats_reverted;
        // The diagnosis behind a proposal can be some seconds old.
        let delay = if record.proposal.is_by_opsdeck() {
            TOLERANCE
        } else {
            SignedDuration::ZERO
        };
        let edit = self.repair().filter(|_| is_direct)?;
        (record.proposed_at.duration_since(edit.time) < delay).then_some(edit)
    }
}

/// Returns the open repair of a problem that has no incident, and is watched from `watched_from`.
pub fn of_finding(finding: &Finding, watched_from: Timestamp) -> Option<&Edit> {
    let edit = finding.situation.edit.as_ref()?;
    // The start of a problem is an estimate, which can precede the change that has caused it.
    let is_cause = edit.time <= watched_from && finding.changes.first().is_some_and(|it| it.time >= Some(edit.time));
    let start = finding.since.unwrap_or(watched_from);
    (edit.time.duration_since(start) > TOLERANCE && !is_cause).then_some(edit)
}
