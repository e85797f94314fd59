//! The fixes of one incident as a whole: what to propose next, and when to stop.

mod history;

use super::{
    AutomaticFixes, FixRecord, FixState, FixSubject, IncidentRef, NoFix, Observed, Origin, Plan, Proposed, Settings,
    names::plan_name, remarks::Opinion,
};
use crate::{
    access::{tenancy, visibility::changes_node},
    formats::text::printable,
    incidents::{
        alerts::stored::is_firing,
        lifecycle::from_alerts::evidence::AlertedWorkload,
        record::{annotations::recovered_at, containment::is_contained, origin},
    },
    storage::object::uid,
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, fix::Freeze, phrase};
use opsdeck_diagnosis::{Finding, Remedy, ResourceRef};
use opsdeck_remediation::propose::{self, Proposal};
use opsdeck_resources::{
    ApprovalPolicy, Issue, PlanState, RemediationPlan, Runbook, Typed as _, instance_pipeline::Aiops,
};

/// Bounds the plans of an incident whose object changes all the time.
const MAX_PLANS: usize = 500;

pub const OUT_OF_SCOPE: &str = "A fix may change only objects in the namespace of its incident, or the node of the incident. Issues and plans \
     about nodes count only in the namespace of Opsdeck.";

/// An incident with everything that the decisions about its fixes depend on.
#[derive(Clone, Debug)]
pub struct Incident<'a> {
    pub namespace: &'a str,
    pub name: &'a str,
    /// None if the incident is deleted.
    pub subject: Option<FixSubject<'a>>,
    /// The plans of all incidents, oldest first.
    pub all_plans: &'a [Plan],
    /// The policies of the namespace, and those of Opsdeck's.
    pub policies: Vec<&'a ApprovalPolicy>,
    /// The open incidents of the same namespaces. The terms and notes of a fix depend on them.
    pub open_issues: &'a [&'a Issue],
    /// The incidents of those namespaces that have joined another one.
    pub merged_issues: &'a [&'a Issue],
    /// The runbooks of any namespace. Only the next proposals depend on them.
    pub runbooks: &'a [&'a Runbook],
    /// The limits of the Instance that an admin has named.
    pub aiops: Option<&'a Aiops>,
    pub is_silenced: bool,
    /// The opinions in the findings of its runs, each with the name of its plan.
    pub opinions: &'a [(String, Opinion)],
    pub automatic: &'a AutomaticFixes,
    /// None while the cluster cannot be read.
    pub observed: Option<&'a Observed>,
    pub freezes: Vec<Freeze>,
    pub settings: &'a Settings,
    pub now: Timestamp,
}

/// The relation between a proposal and the latest diagnosis.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Presence {
    /// The rules would make the same proposal again.
    Confirmed,
    OtherRemedy,
    /// The object has a problem that is too new to be reported, or that has no remedy now.
    Unconfirmed,
    Absent,
    /// There is no diagnosis, or the proposal does not rest on one.
    Unknown,
}

impl<'a> Incident<'a> {
    /// Returns the surroundings of a fix for which nothing is stored.
    pub fn without_subject(settings: &'a Settings, observed: Option<&'a Observed>, now: Timestamp) -> Self {
        Self {
            namespace: "",
            name: "",
            subject: None,
            all_plans: &[],
            policies: Vec::new(),
            open_issues: &[],
            merged_issues: &[],
            runbooks: &[],
            aiops: None,
            is_silenced: false,
            opinions: &[],
            automatic: AutomaticFixes::NONE,
            observed,
            freezes: Vec::new(),
            settings,
            now,
        }
    }

    /// Returns the stored Issue. A part and a standalone workload have none.
    pub fn issue(&self) -> Option<&'a Issue> {
        self.subject.as_ref()?.issue()
    }

    pub fn reference(&self) -> Option<IncidentRef> {
        self.subject.as_ref().map(FixSubject::reference)
    }

    pub fn open_subject(&self) -> Option<&FixSubject<'a>> {
        self.subject.as_ref().filter(|subject| subject.is_open())
    }

    /// Returns the plans of this incident, oldest first.
    pub fn plans(&self) -> impl DoubleEndedIterator<Item = &'a Plan> {
        let plans = self.all_plans.iter();
        plans.filter(|plan| plan.record.incident.name == self.name && plan.object.namespace() == self.namespace)
    }

    /// Returns the finding with the cause of the incident, or else another one about its object.
    pub fn finding(&self) -> Option<&'a Finding> {
        self.finding_with_proposals().map(|(finding, _)| finding)
    }

    /// Returns what to propose now, best first, or the reason why there is nothing.
    pub fn next_proposals(&self) -> Result<Vec<Proposed>, NoFix> {
        let records = || {
            let all = self.plans().map(|plan| &*plan.record);
            all.filter(|record| !(record.is_revert() && record.is_waiting()))
        };
        let latest = records().next_back();
        if records().any(|record| !record.has_ended() && !record.yields_to_rules()) {
            return Err(NoFix::Busy);
        }
        if self.plans().count() >= MAX_PLANS {
            return Err(NoFix::TooManyPlans);
        }
        let renews_undo = latest.is_some_and(|record| record.is_outdated && record.proposal.undoes.is_some());
        if self.repair().is_some() && !renews_undo {
            return Err(NoFix::Repairing);
        }
        if let Some(record) = latest.filter(|record| record.is_outdated && !record.proposal.is_by_opsdeck())
            && (self.is_open(record) || record.proposal.undoes.is_some())
        {
            return Ok(vec![record.proposal.clone()]);
        }
        let Some(subject) = self.open_subject() else {
            return Err(NoFix::NotOpen);
        };
        // The diagnosis must have seen the cluster after the last fix.
        let last_end = self.plans().filter_map(|plan| plan.record.ended_at()).max();
        let is_current = self.observed.is_some_and(|observed| Some(observed.time) > last_end);
        if !is_current || !subject.is_detected() {
            return Err(NoFix::NoDiagnosis);
        }
        if self.containment().is_some() {
            return Err(NoFix::Contained);
        }
        let mut candidates = self.alternatives().to_vec();
        let mut reasons = Vec::new();
        match self.proposals_of_rules(subject) {
            Ok(proposals) => candidates.extend(proposals),
            Err(reason) => reasons.push(reason),
        }
        let mut proposals = Vec::new();
        for candidate in candidates {
            if !self.is_in_scope(&candidate) {
                reasons.push(NoFix::OutOfScope);
            } else if self.stop(&candidate, None).is_some() {
                reasons.push(NoFix::Hold);
            } else if let Some(reason) = self.why_ruled_out(&candidate) {
                reasons.push(reason);
            } else {
                proposals.push(candidate);
            }
        }
        let of_runbooks = self.runbook_proposals().into_iter();
        proposals.extend(of_runbooks.filter(|it| self.stop(it, None).is_none()));
        match reasons.into_iter().next() {
            Some(reason) if proposals.is_empty() => Err(reason),
            _ => Ok(proposals),
        }
    }

    /// Returns the remedies of the finding and the rollback of an alerted workload, or the reason
    /// why there is none.
    fn proposals_of_rules(&self, subject: &FixSubject<'_>) -> Result<Vec<Proposed>, NoFix> {
        if self.is_escalated() {
            return Err(NoFix::Escalated);
        }
        let mut proposals = Vec::new();
        let found = self.finding_with_proposals();
        if subject.is_diagnosed()
            && let Some((_, remedies)) = found
        {
            proposals.extend(remedies.iter().map(from_rules));
        }
        if self.rests_on_firing_alert() || subject.issue().is_some_and(origin::is_reported) {
            let rollback = self.alerted_workload().and_then(|workload| workload.rollback.as_ref());
            proposals.extend(rollback.map(from_rules));
        }
        if proposals.is_empty() {
            return Err(match found {
                _ if !subject.is_diagnosed() => NoFix::NotDiagnosed,
                None if !self.has_say() => NoFix::OutOfScope,
                None => NoFix::NoFinding,
                Some((finding, _)) if !finding.holds.is_empty() => NoFix::Hold,
                Some((finding, _)) if finding.remedies.is_empty() => NoFix::NoRemedy,
                Some(_) => NoFix::NoAction,
            });
        }
        Ok(proposals)
    }

    /// Returns whether the target is in the namespace of the incident, is its node, or is the
    /// choice of the rules.
    ///
    /// Whoever may write in another namespace than Opsdeck's cannot choose a node: neither with an
    /// Issue about it, nor with a plan.
    pub fn is_in_scope(&self, proposal: &Proposed) -> bool {
        let target = &proposal.target;
        let is_from_rules = |other: &Proposed| other.origin == Origin::Rules && other.target == *target;
        let is_own_namespace = self.namespace == self.settings.own_namespace;
        if !self.has_say()
            || (proposal.origin == Origin::Manifest && changes_node(&proposal.actions) && !is_own_namespace)
        {
            return false;
        }
        let own = self.reference();
        let is_own_node = own.as_ref().is_some_and(|own| own.is_about(target))
            || is_from_rules(proposal)
            || self.plans().any(|plan| is_from_rules(&plan.record.proposal));
        // An Issue in Opsdeck's namespace about another one would avoid the policies of that one.
        let avoids_policies =
            !target.namespace.is_empty() && own.is_none_or(|own| own.problem.namespace == target.namespace);
        match target.kind.as_str() {
            "Node" => target.namespace.is_empty() && is_own_node,
            _ => target.namespace == self.namespace || (proposal.origin == Origin::Rules && !avoids_policies),
        }
    }

    /// Returns the record for a plan that somebody has created in the cluster, if Opsdeck runs it.
    pub fn adopt(&self, plan: &RemediationPlan) -> Option<FixRecord> {
        let state = plan.status.as_ref().map(|status| &status.state);
        let is_new = state.is_none_or(|state| *state == PlanState::Pending || state.as_str().is_empty());
        // The plans of the ChatCLI operator belong to their Issue.
        let has_owner = plan.metadata.owner_references.iter().flatten().next().is_some();
        let incident = self.open_subject()?.reference();
        let is_foreign = has_owner || incident.is_standalone();
        if !is_new || is_foreign || !self.has_say() || self.settings.obstacle(&incident.problem).is_some() {
            return None;
        }
        let strategy = &plan.spec.strategy;
        let reason: Phrase = match plan.spec.safety_constraints.join("; ").as_str() {
            "" => strategy.into(),
            text => phrase!("{strategy} Opsdeck does not check the safetyConstraints of this plan: {text}"),
        };
        let (target, actions) = (incident.problem.clone(), plan.spec.actions.clone());
        let proposal = Proposed::new(Origin::Manifest, target, actions, String::new())
            .with_reason(reason.edited(|text| printable(text).into_owned()));
        Some(FixRecord::new(incident, proposal, self.now).unless_too_large())
    }

    /// Returns the record of a fix that has ended, marked as undone if another plan has done that.
    pub fn after_undo(&self, plan: &Plan) -> FixRecord {
        let mut record = FixRecord::clone(&plan.record);
        let is_undo = |other: &&Plan| {
            other.record.state() == FixState::Undone
                && other.record.proposal.undoes.as_deref() == Some(plan.object.name())
        };
        if let Some(undo) = self.plans().find(is_undo).filter(|_| record.can_undo()) {
            let by = undo.record.proposal.origin.name();
            record.end(FixState::Undone, phrase!("Undone at the request of {}.", by), self.now);
        }
        record
    }

    /// Returns whether a fix in the namespace uses the ApprovalRequest with this name.
    pub fn has_request(&self, name: &str) -> bool {
        let in_namespace = self
            .all_plans
            .iter()
            .filter(|plan| plan.object.namespace() == self.namespace);
        let mut approvals = in_namespace.filter_map(|plan| plan.record.approval.as_ref());
        approvals.any(|approval| approval.request == name)
    }

    /// Returns the name of the next plan. Two replicas derive the same one, so only one creates it.
    pub fn next_plan_name(&self, is_taken: impl Fn(&str) -> bool) -> String {
        let mut names = (self.plans().count() + 1..).map(|number| plan_name(self.name, number));
        names.find(|name| !is_taken(name)).unwrap_or_default()
    }

    /// Returns false for an Issue that is about an object outside its namespace.
    pub(super) fn has_say(&self) -> bool {
        self.issue()
            .is_none_or(|issue| tenancy::is_believed(issue, &self.settings.own_namespace))
    }

    pub(super) fn is_open(&self, record: &FixRecord) -> bool {
        self.subject_of(record).is_some_and(FixSubject::is_open)
    }

    /// Returns the subject, unless it has replaced that of the record.
    pub(super) fn subject_of(&self, record: &FixRecord) -> Option<&FixSubject<'a>> {
        let uid = record.incident.uid.as_str();
        self.subject.as_ref().filter(|subject| subject.uid() == Some(uid))
    }

    /// Returns whether only alerts have shown the problem, and all of them have ended. The alerts
    /// of a stopped workload end without a repair.
    pub(super) fn have_alerts_ended(&self) -> bool {
        self.issue()
            .is_some_and(|issue| origin::is_from_alert(issue) && !is_firing(issue) && !is_contained(issue))
    }

    pub(super) fn presence(&self, record: &FixRecord) -> Presence {
        if record.proposal.runbook.is_some() && self.issue().and_then(recovered_at).is_some() {
            return Presence::Absent;
        }
        let is_remedy = record.proposal.origin == Origin::Rules && !record.is_revert() && !record.repeats_reverted;
        let Some(observed) = self.observed.filter(|_| is_remedy) else {
            return Presence::Unknown;
        };
        // Only the word of its author speaks for the fix, so it is never approved automatically.
        if self.issue().is_some_and(origin::is_reported) {
            return Presence::Unknown;
        }
        if self.issue().is_some_and(origin::is_from_alert) {
            let is_same = |rollback: &Proposal| from_rules(rollback).is_same(&record.proposal);
            return match self.alerted_workload() {
                Some(workload) if workload.rollback.as_ref().is_some_and(is_same) => Presence::Confirmed,
                Some(_) => Presence::OtherRemedy,
                None => Presence::Unknown,
            };
        }
        let found = || observed.about(record.incident.clone());
        let mut proposals = found().flat_map(|(_, proposals)| proposals);
        // After a restart, the rules know fewer changes, and so may have no proposal any more.
        // Restarts and higher limits rest on the present state alone.
        let actions = &record.proposal.actions;
        let may_undo_change =
            !propose::treats_symptom(actions) && !actions.iter().all(|it| it.action.as_str().starts_with("Adjust"));
        let has_same_cause = may_undo_change
            && found().any(|(finding, proposals)| {
                proposals.is_empty() && record.incident.cause.as_deref() == Some(finding.cause.name())
            });
        let is_kept = self.alternatives().iter().any(|other| other.is_same(&record.proposal));
        let mut unsettled = observed.diagnosis.unsettled.iter();
        if proposals.any(|proposal| from_rules(proposal).is_same(&record.proposal)) {
            Presence::Confirmed
        } else if has_same_cause || is_kept || unsettled.any(|finding| record.incident.is_about(&finding.resource)) {
            Presence::Unconfirmed
        } else if found().next().is_some() {
            Presence::OtherRemedy
        } else if self
            .open_subject()
            .and_then(FixSubject::issue)
            .is_some_and(|issue| observed.may_last(issue))
        {
            Presence::Unconfirmed
        } else {
            Presence::Absent
        }
    }

    /// Returns whether the fix restarts pods whose problem has no known cause.
    pub(super) fn is_last_resort(&self, record: &FixRecord) -> bool {
        let mut remedies = self.finding().into_iter().flat_map(|finding| &finding.remedies);
        remedies.any(|it| matches!(it, Remedy::ReplacePods { workload } if *workload == record.proposal.target))
    }

    /// Returns whether the fix can undo an innocent change: one that is suspected by its time
    /// alone, one of several edits, or one that its author has explained.
    pub(super) fn may_undo_innocent_change(&self, record: &FixRecord) -> bool {
        (self.proposal_of_rules(record)).is_some_and(|it| it.is_by_time_alone || it.may_be_deliberate)
    }

    /// Returns the proposal of the latest diagnosis that has the actions of a fix.
    pub(super) fn proposal_of_rules(&self, record: &FixRecord) -> Option<&'a Proposal> {
        let mut proposals = self.observed?.about(record.incident.clone()).flat_map(|(_, it)| it);
        proposals.find(|it| from_rules(it).is_same(&record.proposal))
    }

    /// Returns a later proposal of a change that has passed its dry run. One that cannot run does
    /// not replace one that can. A revert and a direct fix do not replace each other.
    pub(super) fn replacement_of(&self, plan: &Plan) -> Option<&'a Plan> {
        let mut alike = (self.plans()).filter(|other| other.record.is_revert() == plan.record.is_revert());
        alike.find(|other| {
            let record = &other.record;
            let is_change = record.change.as_ref().is_some_and(|change| !change.is_diagnostic());
            let can_run = |record: &FixRecord| record.approval.is_some() || record.pull_request.is_some();
            let is_later = record.proposed_at > plan.record.proposed_at;
            is_later && is_change && record.proposal.undoes.is_none() && (can_run(record) || !can_run(&plan.record))
        })
    }

    /// Returns a running fix of any incident that changes one of the same objects.
    pub(super) fn running_on_objects_of(&self, record: &FixRecord) -> Option<&'a Plan> {
        let own = objects(record);
        let mut running = self.all_plans.iter().filter(|plan| plan.record.is_running());
        running.find(|plan| objects(&plan.record).iter().any(|object| own.contains(object)))
    }

    /// Returns whether an earlier plan is deleted or invalid. It may have been rejected, or have
    /// failed.
    pub(super) fn lacks_plan_before(&self, plan: &Plan) -> bool {
        let names = (1..=MAX_PLANS).map(|number| plan_name(self.name, number));
        let mut earlier = names.take_while(|name| name != plan.object.name());
        let mut automatic = self.automatic.plans_in(self.namespace, self.now);
        earlier.any(|name| self.plans().all(|other| other.object.name() != name))
            || automatic.any(|started| self.all_plans.iter().all(|other| uid(&*other.object) != started))
    }

    pub(super) fn rests_on_firing_alert(&self) -> bool {
        self.issue()
            .is_some_and(|issue| origin::is_from_alert(issue) && is_firing(issue))
    }

    pub(super) fn alerted_workload(&self) -> Option<&'a AlertedWorkload> {
        self.observed?.alerts.of(self.issue()?)
    }

    fn finding_with_proposals(&self) -> Option<(&'a Finding, &'a Vec<Proposal>)> {
        if !self.has_say() {
            return None;
        }
        self.observed?.finding_of(self.reference()?)
    }
}

pub(super) fn from_rules(proposal: &Proposal) -> Proposed {
    let Proposal {
        target,
        actions,
        reason,
        ..
    } = proposal.clone();
    Proposed::new(Origin::Rules, target, actions, String::new()).with_reason(reason)
}

/// Returns the target of a fix and the objects of its operations.
pub fn objects(record: &FixRecord) -> Vec<String> {
    let ResourceRef {
        kind, namespace, name, ..
    } = &record.proposal.target;
    let operations = record.fix().into_iter().flat_map(|fix| &fix.operations);
    let changed = operations.map(|operation| &operation.object);
    let changed = changed.map(|object| format!("{}/{}/{}", object.kind, object.namespace, object.name));
    changed.chain([format!("{kind}/{namespace}/{name}")]).collect()
}
