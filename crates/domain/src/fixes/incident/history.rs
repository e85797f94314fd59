//! The effect of earlier fixes: when to stop, and what not to propose again.

use super::Incident;
use crate::{
    fixes::{FixRecord, FixState, NoFix, Origin, Plan, Proposed, Step, StepKind, view},
    incidents::record::limits,
};
use jiff::SignedDuration;
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::{PreparedFix, propose::treats_symptom};
use opsdeck_resources::{IssueState, Typed as _};

/// A problem that returns within this time continues the count of its earlier incident.
const RELAPSE_TIME: SignedDuration = SignedDuration::from_hours(1);
/// A problem within this time after a restart shows that the restart has only hidden it.
const RESTART_MEMORY: SignedDuration = SignedDuration::from_hours(6);
/// After this many expired requests, only a person proposes the same fix again.
const MAX_EXPIRED: usize = 3;
/// This many failed fixes within [`FAILURE_PERIOD`] stop automatic approval in their namespace.
const MAX_RECENT_FAILURES: usize = 3;
const FAILURE_PERIOD: SignedDuration = SignedDuration::from_hours(1);

impl<'a> Incident<'a> {
    /// Returns the number of fixes that have changed the cluster.
    pub fn attempts(&self) -> usize {
        self.plans().filter(|plan| plan.record.is_attempt()).count()
    }

    pub fn is_escalated(&self) -> bool {
        let state = self.issue().and_then(|issue| Some(&issue.status.as_ref()?.state));
        let is_present_after = |ended_at| {
            let is_found = self.finding().is_some() && self.observed.is_some_and(|observed| observed.time > ended_at);
            is_found || state == Some(&IssueState::Escalated) || self.rests_on_firing_alert()
        };
        let without_effect = self.earlier().filter(|record| match record.state() {
            _ if !record.is_attempt() || record.has_contained => false,
            FixState::Failed => true,
            FixState::Fixed | FixState::Inconclusive => record.ended_at().is_some_and(is_present_after),
            _ => false,
        });
        without_effect.count() >= limits::max_attempts(self.aiops)
    }

    /// Returns whether an earlier fix can rule out a proposal by having the same effect.
    pub fn needs_comparison(&self, proposal: &Proposed) -> bool {
        let is_new_runbook = proposal.runbook.is_some() && self.runbook_attempts(proposal) == Some(0);
        let has_rejection = self
            .rejected()
            .any(|it| it.record.proposal.target.namespace == proposal.target.namespace);
        (proposal.is_by_opsdeck() && has_rejection)
            || ((proposal.origin == Origin::Rules || is_new_runbook) && self.earlier().any(is_turned_down))
    }

    /// Returns whether the same change has not helped, or any part of it was rejected.
    pub fn is_change_ruled_out(&self, proposal: &Proposed, fix: &PreparedFix) -> bool {
        // A runbook may run again after it has not helped.
        let is_repeated_runbook = proposal.runbook.is_some() && self.runbook_attempts(proposal) != Some(0);
        let mut earlier = self
            .earlier()
            .filter(|record| is_turned_down(record) && !is_repeated_runbook);
        earlier.any(|record| record.fix().is_some_and(|other| other.is_same_change(fix)))
            || self.rejection_of(fix).is_some()
    }

    /// Returns the share of the fixes with the same types of actions that helped in this namespace.
    pub(crate) fn success_rate(&self, proposal: &Proposed) -> f64 {
        let in_namespace = |plan: &&Plan| plan.object.namespace() == self.namespace;
        let similar = self.attempts_like(proposal).filter(in_namespace);
        let states: Vec<_> = similar.map(|plan| plan.record.state()).collect();
        let fixed = states.iter().filter(|state| **state == FixState::Fixed).count();
        fixed as f64 / states.len().max(1) as f64
    }

    /// Tells how fixes of the same object with the same types of actions have ended. A containment
    /// does not count, because it is not meant to repair.
    pub(crate) fn history(&self, proposal: &Proposed) -> Option<Phrase> {
        let same = self.attempts_like(proposal).map(|plan| &*plan.record);
        let same: Vec<_> = same
            .filter(|record| record.proposal.target == proposal.target && !record.is_containment())
            .collect();
        let last = same.last()?;
        let helped = same.iter().filter(|record| record.state() == FixState::Fixed).count();
        Some(phrase!(
            "This fix has helped {} of {} times on this object. Last time, on {}: {}",
            helped,
            same.len(),
            last.ended_at()?.strftime("%Y-%m-%d"),
            last.phrases.get(&view::masked(&last.message))
        ))
    }

    fn attempts_like(&self, proposal: &Proposed) -> impl Iterator<Item = &'a Plan> {
        let types =
            |proposal: &Proposed| -> Vec<_> { proposal.actions.iter().map(|item| item.action.clone()).collect() };
        let own = types(proposal);
        let ended = (self.all_plans.iter()).filter(|plan| plan.record.is_attempt() && plan.record.has_ended());
        let is_undo = proposal.undoes.is_some();
        ended.filter(move |plan| !is_undo && types(&plan.record.proposal) == own)
    }

    /// Returns the records of this incident, and the recent ones of the same problem.
    fn earlier(&self) -> impl Iterator<Item = &'a FixRecord> {
        let (own, now) = (self.reference(), self.now);
        let records = self.all_plans.iter().map(|plan| &*plan.record);
        records.filter(move |record| {
            let Some(own) = &own else { return false };
            let is_recent = || {
                record
                    .ended_at()
                    .is_some_and(|at| now.duration_since(at) < RELAPSE_TIME)
            };
            let other = &record.incident;
            other.uid == own.uid || (other.problem == own.problem && other.cause == own.cause && is_recent())
        })
    }

    fn earlier_with(&self, proposal: &Proposed) -> impl Iterator<Item = &'a FixRecord> {
        self.earlier().filter(|record| record.proposal.is_same(proposal))
    }

    pub(crate) fn is_ruled_out(&self, proposal: &Proposed) -> bool {
        self.why_ruled_out(proposal).is_some()
    }

    pub(super) fn why_ruled_out(&self, proposal: &Proposed) -> Option<NoFix> {
        let reason = self.why_ruled_out_by(proposal, is_turned_down);
        if reason.is_none() && self.repeats_restart(proposal) {
            return Some(NoFix::RepeatsRestart);
        }
        reason
    }

    /// Returns whether new pods were tried or turned down. Their names differ each time.
    fn repeats_restart(&self, proposal: &Proposed) -> bool {
        let is_alike = |it: &&FixRecord| it.proposal.target == proposal.target && treats_symptom(&it.proposal.actions);
        let all = self.all_plans.iter().map(|plan| &*plan.record);
        let mut applied = all.filter(is_alike).filter_map(FixRecord::applied_at);
        treats_symptom(&proposal.actions)
            && (applied.any(|at| self.now.duration_since(at) < RESTART_MEMORY)
                || self
                    .earlier()
                    .filter(is_alike)
                    .any(|it| it.is_attempt() || it.state() == FixState::Rejected))
    }

    fn why_ruled_out_by(&self, proposal: &Proposed, is_final: impl Fn(&FixRecord) -> bool) -> Option<NoFix> {
        let same = || self.earlier_with(proposal);
        let mut open = self.all_plans.iter().filter(|plan| !plan.record.has_ended());
        if same().any(is_final) {
            Some(NoFix::TurnedDown)
        } else if same().filter(|record| record.state() == FixState::Expired).count() >= MAX_EXPIRED {
            Some(NoFix::Expired)
        } else if open.any(|plan| plan.record.proposal.is_same(proposal)) {
            Some(NoFix::AlreadyOpen)
        } else {
            None
        }
    }

    /// Returns how often the steps of a runbook have been applied, or None if they are ruled out.
    /// Unlike a proposal of the rules, a runbook may run again after it has not helped.
    pub(crate) fn runbook_attempts(&self, proposal: &Proposed) -> Option<usize> {
        let is_final = |record: &FixRecord| match record.state() {
            FixState::Failed => record.is_reverted(),
            FixState::Fixed => self.finding().is_none(),
            _ => is_turned_down(record),
        };
        if self.why_ruled_out_by(proposal, is_final).is_some() {
            return None;
        }
        Some(self.earlier_with(proposal).filter(|record| record.is_attempt()).count())
    }

    /// Tells why no fix of the namespace is approved automatically at present.
    pub(crate) fn too_many_failures(&self) -> Option<Phrase> {
        let is_recent_failure = |step: &Step| {
            step.kind == StepKind::Ended(FixState::Failed) && self.now.duration_since(step.at) < FAILURE_PERIOD
        };
        let plans = (self.all_plans.iter()).filter(|plan| plan.object.namespace() == self.namespace);
        let failed = plans.filter(|plan| plan.record.is_attempt() && plan.record.steps.iter().any(is_recent_failure));
        let count = Some(failed.count()).filter(|count| *count >= MAX_RECENT_FAILURES)?;
        Some(phrase!(
            "{} fixes have failed in this namespace within an hour, so a person must approve this one.",
            count
        ))
    }
}

fn is_turned_down(record: &FixRecord) -> bool {
    use FixState::{Failed, Inconclusive, Refused, Rejected, Undone};
    matches!(record.state(), Rejected | Refused | Failed | Inconclusive | Undone) && record.proposal.undoes.is_none()
}
