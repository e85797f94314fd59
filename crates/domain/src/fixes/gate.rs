//! The checks that every fix must pass, whether a rule, a runbook, a model, an agent or a person
//! has proposed it.
//!
//! | Check | Stops | A person can overrule it |
//! |---|---|---|
//! | [`Incident::stop`] | a held or a rejected change | by requesting the change |
//! | [`automatic_refusal`] | an approval by a policy, as for a fix with remarks | by approving it |
//! | [`Incident::clear`] | the start: during a freeze, or on outdated objects | no |
//!
//! A pull request meets the same freezes, holds and rejections in
//! [`Incident::clear_pull_request`]. Its review in Git takes the place of the approval.

use super::{
    FixRecord, FixState, Origin, Plan, Proposed, choices,
    incident::{Incident, Presence, from_rules},
};
use crate::storage::object::uid;
use jiff::SignedDuration;
use opsdeck_api::{Phrase, fix::Suggester, phrase, remark::RemarkKind};
use opsdeck_diagnosis::{Finding, Remark, Remedy, ResourceRef};
use opsdeck_remediation::{
    Caution, PreparedFix,
    propose::{self, Proposal},
};
use opsdeck_resources::{ActionType, Typed as _};

/// A rejection and a model's objection cover other proposals for this long.
const MEMORY: SignedDuration = SignedDuration::from_hours(1);

const CLUSTER_UNKNOWN: &str = "The fix waits until Opsdeck can read the cluster.";

/// Shows that a fix has passed all checks. Nothing else lets it start.
#[derive(Debug)]
pub struct Clearance(());

/// Shows that a fix may become a pull request. It does not let the fix start.
#[derive(Debug)]
pub struct PullRequestClearance(());

impl Proposed {
    /// Returns whether a person has asked for the change, and so answers for a hold or a rejection.
    fn is_requested_by_person(&self) -> bool {
        !self.is_by_opsdeck() && self.run.is_none() && self.suggested_by != Some(Suggester::Agent)
    }

    fn only_reads(&self) -> bool {
        self.revert.is_none() && self.actions.iter().all(|it| it.action == ActionType::ExecDiagnostic)
    }
}

impl FixRecord {
    /// Returns whether this fix has a part of the change of another one. A user who may not read
    /// the signing key gets only an outline, whose title stands for its values.
    pub fn shares_change(&self, other: &PreparedFix) -> bool {
        match self.fix() {
            Some(own) if self.sealed.is_some() => (&own.target, &own.title) == (&other.target, &other.title),
            Some(own) => own.shares_change(other),
            None => false,
        }
    }
}

impl<'a> Incident<'a> {
    /// Returns the clearance of an approved fix, or the reason why it cannot start yet.
    pub fn clear(&self, record: &FixRecord, is_window_open: bool) -> Result<Clearance, Phrase> {
        if let Some(freeze) = record.freeze(&self.freezes, self.namespace) {
            Err(freeze)
        } else if !is_window_open {
            Err("The fix waits for the change window of the policy.".into())
        } else if let Some(other) = self.running_on_objects_of(record) {
            Err(phrase!(
                "The fix waits for {}, which changes the same object.",
                other.object.name()
            ))
        } else if self.lacks_current_objects() {
            Err(CLUSTER_UNKNOWN.into())
        } else if record.unsupported_since.is_some() {
            Err("The fix waits, because the diagnosis does not call for it at present.".into())
        } else if let Some(reason) = self.stop_of_record(record) {
            Err(reason)
        } else {
            Ok(Clearance(()))
        }
    }

    /// Returns the clearance to open the pull request of a waiting fix, or what speaks against it.
    pub fn clear_pull_request(&self, record: &FixRecord) -> Result<PullRequestClearance, Phrase> {
        if let Some(freeze) = record.freeze(&self.freezes, self.namespace) {
            Err(freeze)
        } else if let Some(rejection) = record.rejection() {
            Err(rejection)
        } else if let Some(reason) = self.stop_of_record(record) {
            Err(reason)
        } else if self.lacks_current_objects() && !record.proposal.is_requested_by_person() {
            // A hold could be unknown.
            Err(CLUSTER_UNKNOWN.into())
        } else {
            Ok(PullRequestClearance(()))
        }
    }

    /// Returns the remark that tells a person in the terminal of a rejection, which they overrule
    /// by confirming the fix.
    pub fn rejection_remark(&self, fix: &PreparedFix) -> Option<Remark> {
        Some(stop_remark(&fix.target, self.rejection_of(fix)?))
    }

    fn lacks_current_objects(&self) -> bool {
        self.observed.is_none_or(|it| it.is_outdated)
    }

    /// Like [`Self::stop`]. A caller without the Issue gets the holds of the record's problem.
    fn stop_of_record(&self, record: &FixRecord) -> Option<Phrase> {
        let finding = match self.subject {
            Some(_) => self.finding(),
            None => (self.observed.and_then(|it| it.finding_of(record.incident.clone()))).map(|(finding, _)| finding),
        };
        self.stop_with(finding, &record.proposal, record.fix())
    }

    /// Returns the hold or the rejection that stops a proposal, unless a person has requested it.
    /// `fix` is None before the dry run.
    pub(super) fn stop(&self, proposal: &Proposed, fix: Option<&PreparedFix>) -> Option<Phrase> {
        self.stop_with(self.finding(), proposal, fix)
    }

    fn stop_with(&self, finding: Option<&Finding>, proposal: &Proposed, fix: Option<&PreparedFix>) -> Option<Phrase> {
        if proposal.is_requested_by_person() {
            return None;
        }
        let hold = self
            .hold_of_finding(finding, proposal, fix)
            .or_else(|| self.annotated_hold(proposal, fix));
        hold.or_else(|| self.rejection_of(fix?))
    }

    /// Returns the remark that tells why Opsdeck would not have proposed what a person has
    /// requested. The annotation of a hold is a remark already.
    pub(super) fn overruled_stop(&self, record: &FixRecord) -> Option<Remark> {
        let proposal = &record.proposal;
        if !proposal.is_requested_by_person() || proposal.undoes.is_some() {
            return None;
        }
        let is_annotated = self.annotated_hold(proposal, record.fix()).is_some();
        let hold = if is_annotated {
            None
        } else {
            self.hold_of_finding(self.finding(), proposal, record.fix())
        };
        let reason = hold.or_else(|| self.rejection_of(record.fix()?))?;
        Some(stop_remark(&proposal.target, reason))
    }

    fn annotated_hold(&self, proposal: &Proposed, fix: Option<&PreparedFix>) -> Option<Phrase> {
        let is_held = self.observed.is_some_and(|it| it.cluster.is_held(&proposal.target));
        if proposal.only_reads() || !(is_held || fix.is_some_and(|it| it.is_held)) {
            return None;
        }
        Some(choices::annotated_hold(&proposal.target))
    }

    fn hold_of_finding(
        &self,
        finding: Option<&Finding>,
        proposal: &Proposed,
        fix: Option<&PreparedFix>,
    ) -> Option<Phrase> {
        let (finding, cluster) = (finding?, &self.observed?.cluster);
        let mut harmful = finding.holds.iter().filter(|it| it.does_harm && !proposal.only_reads());
        let hold = if proposal.runbook.is_some() {
            // Other actions can do the same harm: more memory also replaces the pods.
            harmful.next()
        } else if proposal.origin == Origin::Rules {
            finding.holds.iter().find(|hold| {
                // A revert in Git takes back whole commits, so it includes each smaller undo.
                let is_undo = !matches!(hold.remedy, Remedy::ReplacePods { .. } | Remedy::SuspendJob { .. });
                let is_same = |other: Proposal| from_rules(&other).is_same(proposal);
                (proposal.revert.is_some() && hold.does_harm && is_undo)
                    || propose::of_remedy(&hold.remedy, finding, cluster).is_some_and(is_same)
            })
        } else {
            // A rollback and a new value of the field bring back the same image.
            let replaces_image = fix.is_some_and(|it| it.caution == Some(Caution::Migration));
            harmful.find(|hold| {
                let is_rollback =
                    matches!(&hold.remedy, Remedy::Rollback { workload, .. } if *workload == proposal.target);
                (replaces_image && is_rollback) || choices::is_held_by(proposal, hold, finding, cluster)
            })
        };
        hold.map(|it| it.text.clone())
    }

    /// Returns the fixes of any incident that a person has rejected within the last hour.
    pub(super) fn rejected(&self) -> impl Iterator<Item = &'a Plan> {
        let all = self
            .all_plans
            .iter()
            .filter(|it| it.record.state() == FixState::Rejected);
        all.filter(|it| it.record.proposal.undoes.is_none() && self.is_recent(&it.record))
    }

    pub(super) fn rejection_of(&self, fix: &PreparedFix) -> Option<Phrase> {
        let plan = self.rejected().find(|it| it.record.shares_change(fix))?;
        if plan.object.namespace() != self.namespace {
            return Some(phrase!("A fix with the same change was rejected within the last hour."));
        }
        let result = plan.record.phrases.get(&plan.record.message);
        Some(phrase!(
            "The fix {} had the same change. {}",
            plan.object.name(),
            result
        ))
    }

    pub(super) fn is_recent(&self, record: &FixRecord) -> bool {
        record.ended_at().is_none_or(|at| self.now.duration_since(at) < MEMORY)
    }
}

fn stop_remark(target: &ResourceRef, reason: Phrase) -> Remark {
    Remark::new("stop".into(), RemarkKind::Note, target.clone(), reason)
}

/// Tells why a fix that its terms would let run needs a person.
pub(super) fn automatic_refusal(plan: &Plan, record: &FixRecord, incident: &Incident<'_>) -> Option<Phrase> {
    let (namespace, settings) = (incident.namespace, incident.settings);
    let over_limit = (incident.automatic).refusal(namespace, uid(&*plan.object), settings, incident.now);
    if let Some(reason) = record.why_person_must_read() {
        Some(reason)
    } else if incident.is_silenced {
        Some(phrase!("The incident is silenced, so a person must approve the fix."))
    } else if incident.is_escalated() {
        Some(phrase!(
            "Earlier fixes had no lasting effect, so a person must approve this one."
        ))
    } else if let Some(reason) = incident.too_many_failures() {
        Some(reason)
    } else if incident.is_stopped_on_purpose(&plan.record.proposal) {
        Some(phrase!(
            "An earlier fix has stopped the workload, so a person must approve this one."
        ))
    } else if incident.lacks_plan_before(plan) {
        Some("An earlier plan is missing or invalid, so a person must approve this one.".into())
    } else if over_limit.is_some() {
        over_limit
    } else if incident.presence(&plan.record) != Presence::Confirmed {
        Some("The diagnosis does not confirm the problem at present, so a person must approve the fix.".into())
    } else {
        None
    }
}
