//! Selects the fix and the facts that are true of an incident when a message is sent.

use super::message::FixStage;
use crate::{
    fixes::{self, FixState},
    incidents::record::{incident, state::State},
    notifications::{
        events::{Incident, Request},
        record::Entry,
    },
};
use jiff::Timestamp;
use opsdeck_api::{diagnosis::IncidentDiagnosis, incident::WaitsFor, notification::EventKind};
use opsdeck_resources::{ApprovalState, RemediationPlan, Typed as _, moment};

pub(super) struct Topic<'a> {
    pub incident: incident::Incident,
    pub waits_for: Option<WaitsFor>,
    /// The message must not describe the problem as present.
    pub is_over: bool,
    /// The fix of the event, or else the one that waits, runs or has ended the outage.
    pub plan: Option<&'a RemediationPlan>,
    /// The request of the event, or else the one that waits for votes.
    pub request: Option<&'a Request<'a>>,
    /// The latest relapse, or start of a fix.
    changed_at: Option<Timestamp>,
}

impl<'a> Topic<'a> {
    pub(super) fn of(entry: &Entry, incident: &'a Incident<'a>) -> Self {
        use EventKind as E;
        let typed = incident::Incident::of(incident.issue, entry.at);
        let outage = &typed.outage;
        let is_over = match entry.event {
            E::Resolved | E::FixSucceeded => true,
            _ if matches!(typed.state, State::HealthyAwaitingPerson { .. }) => true,
            _ => !entry.is_start() && outage.ended_at.is_some(),
        };
        let plans = || incident.plans.iter().copied();
        let named = |name: &str| plans().find(|plan| plan.name() == name);
        let request = incident.requests.iter().find(|(request, _)| match entry.event {
            E::ApprovalWaiting | E::ApprovalExpiring => entry.subject.request() == Some(request.name()),
            E::FixFailed | E::FixUndone => false,
            // A request is updated after its plan.
            E::ApprovalEnded if entry.subject.plan() == Some(&request.spec.remediation_plan_ref) => false,
            _ => {
                let is_waiting = named(&request.spec.remediation_plan_ref).is_none_or(is_proposal);
                !is_over && is_waiting && request.current_state() == ApprovalState::Pending
            }
        });
        let is_current = |plan: &&RemediationPlan| match fixes::state(plan) {
            // The end of an incident can be sent after its reopening.
            _ if entry.event == E::Resolved && started_at(plan) > Some(entry.at) => false,
            FixState::Applying | FixState::Verifying => true,
            FixState::Fixed => is_over && started_at(plan) >= outage.relapsed_at(),
            // Before its dry run, a fix has no title.
            FixState::Preparing => false,
            _ => !is_over && is_proposal(plan),
        };
        let of_request = request.map(|(request, _)| request.spec.remediation_plan_ref.as_str());
        let plan = of_request
            .or(entry.subject.plan())
            .or(entry.subject.request())
            .and_then(named);
        // The fix of an edit can have ended without running.
        let plan = plan.filter(|_| request.is_some() || !entry.is_edit());
        Self {
            plan: plan.or_else(|| plans().filter(is_current).max_by_key(|plan| plan.created())),
            changed_at: plans().filter_map(started_at).chain(outage.relapsed_at()).max(),
            waits_for: typed.state.stage(plans().map(fixes::state)).1,
            incident: typed,
            is_over,
            request,
        }
    }

    pub(super) fn fix_stage(&self) -> FixStage {
        let Some(plan) = self.plan else {
            return FixStage::Advice;
        };
        match fixes::state(plan) {
            _ if !is_proposal(plan) => FixStage::Applied,
            FixState::Approved => FixStage::Approved,
            FixState::WaitingForApproval | FixState::WaitingForMerge => FixStage::Proposed,
            // The ChatCLI operator creates a request before its plan says so.
            _ if self.request.is_some() => FixStage::Proposed,
            _ => FixStage::Advice,
        }
    }

    /// Returns whether the replicas and the advice of a report still hold. A report is written at
    /// most twice a minute, so it can be from before a fix or a relapse.
    pub(super) fn is_described_by(&self, report: &IncidentDiagnosis) -> bool {
        let checked_at = report.checked_at.as_deref().and_then(moment::parse);
        !self.is_over && report.gone_since.is_none() && checked_at.is_none_or(|at| Some(at) >= self.changed_at)
    }
}

/// Returns whether a fix has not run, and still can.
pub(super) fn is_proposal(plan: &RemediationPlan) -> bool {
    use FixState::{Approved, Preparing, Suggested, WaitingForApproval, WaitingForMerge};
    matches!(
        fixes::state(plan),
        Preparing | Suggested | WaitingForApproval | Approved | WaitingForMerge
    )
}

fn started_at(plan: &RemediationPlan) -> Option<Timestamp> {
    plan.status.as_ref()?.started_at
}
