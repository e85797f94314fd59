//! A fix that scales a workload to zero. It limits the damage, but repairs nothing.

use super::{FixRecord, FixState, Proposed, incident::Incident};
use crate::incidents::record::{containment::is_contained, origin};
use opsdeck_api::phrase;
use opsdeck_diagnosis::ResourceRef;
use opsdeck_remediation::{
    PathSegment, Progress, is_stopped,
    proof::{ProofTimes, Verdict},
};
use opsdeck_resources::ActionType::{ScaleDeployment, ScaleStatefulSet};

impl FixRecord {
    /// Returns whether the fix leaves its target without replicas, and repairs nothing. A run stops
    /// another workload as the culprit, so the recovery of the incident must prove that.
    pub fn is_containment(&self) -> bool {
        self.stops_target() && (self.proposal.run.is_none() || self.incident.is_about(&self.proposal.target))
    }

    fn stops_target(&self) -> bool {
        let mut actions = self.proposal.actions.iter();
        let last = actions.rfind(|it| matches!(it.action, ScaleDeployment | ScaleStatefulSet));
        last.and_then(|action| action.params.get("replicas")?.trim().parse().ok()) == Some(0_u32)
    }

    /// Returns whether the fix has ended with a stopped workload, and is not undone.
    pub fn is_contained(&self) -> bool {
        self.has_contained && self.state() == FixState::Inconclusive
    }

    fn changes_replicas(&self) -> bool {
        let operations = self.fix().into_iter().flat_map(|fix| &fix.operations);
        let mut changes = operations.flat_map(|operation| operation.stored_changes());
        changes.any(|change| matches!(change.path.last(), Some(PathSegment::Key(key)) if key == "replicas"))
    }
}

impl Incident<'_> {
    /// Returns the workload that is stopped for this incident.
    pub fn containment(&self) -> Option<ResourceRef> {
        let subject = self.subject.as_ref()?;
        if !self.has_say() {
            return None;
        }
        let is_marked = subject.issue().is_some_and(is_contained);
        let mut records = self.plans().map(|plan| &*plan.record).filter(|it| self.is_open(it));
        let is_applied = |it: &FixRecord| it.is_attempt() || it.has_contained || it.state() == FixState::Verifying;
        let last = records.rfind(|it| it.is_containment() && is_applied(it));
        let workload = match last {
            // The diagnosis need not have seen the change yet.
            Some(record) if record.state() == FixState::Verifying => return Some(record.proposal.target.clone()),
            Some(record) if record.is_contained() || is_marked => record.proposal.target.clone(),
            // The ChatCLI operator has stopped the workload, or the plan is deleted.
            None if is_marked => subject.reference().problem,
            _ => return None,
        };
        // The alerts have ended, so they would resolve their incident before the pods are ready.
        let is_starting = (self.observed).is_some_and(|observed| observed.diagnosis.starting.contains(&workload));
        let lasts = match self.is_stopped(&workload) {
            Some(true) => true,
            Some(false) => is_marked && subject.issue().is_some_and(origin::is_from_alert) && is_starting,
            None => is_marked,
        };
        lasts.then_some(workload)
    }

    /// Returns whether a fix of any incident has stopped the target, which still has no replicas.
    pub(super) fn is_stopped_on_purpose(&self, Proposed { target, .. }: &Proposed) -> bool {
        let stands = |it: &FixRecord| {
            it.is_contained() || (it.stops_target() && (it.is_running() || it.state() == FixState::Fixed))
        };
        let mut records = self.all_plans.iter().map(|plan| &*plan.record);
        records.any(|it| it.proposal.target == *target && stands(it)) && self.is_stopped(target) != Some(false)
    }

    /// Replaces the proof, which would undo a containment as soon as the callers fail. The soak
    /// time shows whether an owner or an autoscaler starts the workload again.
    pub(super) fn check_containment(&self, record: &mut FixRecord, progress: Option<&Progress>) {
        let (Some(proof), Some(progress), Some(observed)) = (&record.proof, progress, self.observed) else {
            return record.set_verdict(Verdict::Paused, self.now);
        };
        let (target, ProofTimes { soak, timeout }) = (&record.proposal.target, self.settings.times);
        let has_no_replicas = is_stopped(&observed.cluster, target);
        let is_done = *progress == Progress::Done && has_no_replicas;
        let wait = if is_done { soak } else { timeout.max(soak) };
        let until = proof.started_at.checked_add(wait).unwrap_or(self.now);
        let verdict = if self.now < until {
            let text = phrase!("Opsdeck checks that {} stops, and stays stopped.", target);
            Verdict::Waiting { text, until }
        } else {
            record.has_contained = has_no_replicas;
            if !is_done {
                Verdict::Inconclusive(phrase!("{} has not stopped in time. Check its pods.", target))
            } else if record.incident.is_standalone() {
                // Without an incident there is nothing to repair, so the stop is the whole aim.
                Verdict::Fixed(phrase!(
                    "{} is stopped. Undo this fix or scale up to start it again.",
                    target
                ))
            } else {
                Verdict::Inconclusive(phrase!(
                    "{} is stopped, but not repaired. Undo this fix or scale up to start it again.",
                    target
                ))
            }
        };
        record.set_verdict(verdict, self.now);
    }

    /// Returns the result of a repair after which the workload is still stopped.
    pub(super) fn verdict_while_contained(&self, record: &FixRecord, progress: Option<&Progress>) -> Option<Verdict> {
        let workload = self.containment().filter(|it| self.is_stopped(it) == Some(true))?;
        (progress == Some(&Progress::Done) && !record.changes_replicas())
            .then(|| Verdict::Inconclusive(phrase!("{} has no replicas, so the problem cannot show.", workload)))
    }

    /// Returns None while the workload cannot be read.
    fn is_stopped(&self, workload: &ResourceRef) -> Option<bool> {
        let observed = self.observed.filter(|it| !it.unread_kinds.contains(&workload.kind))?;
        Some(is_stopped(&observed.cluster, workload))
    }
}
