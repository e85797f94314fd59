//! Starts and checks the proof of a fix.

use super::{FixRecord, incident::Incident};
use opsdeck_remediation::{
    Progress,
    proof::{Proof, Verdict},
};

impl Incident<'_> {
    /// Records the problems and the signals before the change.
    pub fn start_proof(&self, record: &mut FixRecord) {
        // The diagnosis can have found the cause since the proposal.
        let can_lack_cause = record.incident.is_from_alert() || record.proposal.runbook.is_some();
        if can_lack_cause && let Some(subject) = self.subject_of(record) {
            record.incident.cause = subject.reference().cause;
        }
        record.experiment = self.experiment(record);
        let before = record.fix().zip(self.observed);
        let problem = &record.incident.problem;
        record.proof = before.map(|(fix, observed)| Proof::start(problem, fix, observed.diagnosed(), self.now));
    }

    /// Stores the next verdict of the proof. `progress` is None if the cluster has not responded.
    pub fn check_proof(&self, record: &mut FixRecord, progress: Option<&Progress>) {
        // The progress is read from the API server, so its failure needs no current diagnosis.
        let has_failed = matches!(progress, Some(Progress::Failed(_)));
        if !has_failed && self.observed.is_some_and(|observed| observed.is_outdated) {
            return record.set_verdict(Verdict::Paused, self.now);
        }
        if self.observed.is_some_and(|observed| !observed.sees(&record.incident)) {
            return record.wait_for_kind(self.settings.times.timeout, self.now);
        }
        record.sightings = None;
        if record.is_containment() {
            return self.check_containment(record, progress);
        }
        if let Some(verdict) = self.verdict_while_contained(record, progress) {
            return record.set_verdict(verdict, self.now);
        }
        let subject = self.subject_of(record);
        let Some(proof) = &mut record.proof else { return };
        let observed = progress.zip(self.observed.map(|observed| observed.diagnosed()));
        let verdict = if record.incident.is_from_alert() {
            self.check_alert_proof(proof, observed, subject)
        } else {
            proof.check(observed, self.settings.times, self.now)
        };
        record.set_verdict(verdict, self.now);
    }
}
