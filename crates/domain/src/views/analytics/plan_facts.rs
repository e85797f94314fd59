//! The values that reports read of each remediation plan. Like [those of incidents](super::facts),
//! they are kept in its row, because they need its record and its incident.

use super::{
    elapsed,
    reported::{HasOrigin, NameDigest, Origin, Reported},
};
use crate::{
    fixes::{outline, signature},
    incidents::record::{history::is_only_proposed, status},
};
use compact_str::CompactString;
use opsdeck_resources::{Issue, IssueState, PlanState, RemediationPlan, Typed as _};

/// A plan in a report.
pub type ReportedPlan<'a> = Reported<'a, PlanFacts>;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PlanFacts {
    pub(super) origin: Origin,
    pub(super) name: NameDigest,
    pub(super) state: Option<PlanState>,
    pub(super) is_only_proposed: bool,
    /// In nanoseconds. None until the plan has ended.
    pub(super) duration: Option<i128>,
    /// The first action, or the strategy in agentic mode.
    pub(super) strategy: CompactString,
    pub(super) runbook: Option<CompactString>,
    /// None for an undo and for a diagnostic command.
    pub(super) fix: Option<CompactString>,
    pub(super) actions: Box<[CompactString]>,
    pub(super) is_agentic: bool,
    pub(super) is_request_withdrawn: bool,
    pub(super) incident: NameDigest,
    /// None if the incident is not stored.
    pub(super) is_incident_resolved: Option<bool>,
}

impl PlanFacts {
    pub fn of(plan: &RemediationPlan, incident: Option<&Issue>) -> Self {
        let (status, record) = (plan.status.as_ref(), signature::unverified(plan));
        let times = status.and_then(|status| status.started_at.zip(status.completed_at));
        let fix = match &record {
            Some(record) if record.proposal.revert.is_some() => Some("RevertCommit"),
            Some(record) if !record.is_attempt() && record.pull_request.is_none() => None,
            _ => Some(strategy(plan)),
        };
        let runbook = match &record {
            Some(record) => record.proposal.steps_of.as_deref(),
            None => named_in_strategy(&plan.spec.strategy),
        };
        Self {
            origin: Origin::of(plan),
            name: NameDigest::of(plan.namespace(), plan.name()),
            state: status.map(|status| status.state.clone()),
            is_only_proposed: is_only_proposed(plan),
            duration: times.map(|(started, completed)| elapsed(started, completed)),
            strategy: strategy(plan).into(),
            runbook: runbook.map(Into::into),
            fix: fix.map(Into::into),
            actions: plan.spec.actions.iter().map(|it| it.action.as_str().into()).collect(),
            is_agentic: plan.spec.agentic_mode,
            is_request_withdrawn: outline(plan).is_some_and(|it| it.is_request_withdrawn()),
            incident: NameDigest::of(plan.namespace(), &plan.spec.issue_ref.name),
            is_incident_resolved: incident.map(|issue| status::state(issue) == IssueState::Resolved),
        }
    }

    /// Returns the memory of the facts, if their texts are short.
    pub fn byte_count(&self) -> usize {
        size_of::<Self>() + size_of_val(&*self.actions)
    }
}

impl HasOrigin for PlanFacts {
    fn origin(&self) -> &Origin {
        &self.origin
    }
}

impl ReportedPlan<'_> {
    pub fn new(plan: &RemediationPlan, incident: Option<&Issue>) -> Self {
        Self::Computed(PlanFacts::of(plan, incident).into())
    }
}

/// For a plan without an incident.
impl From<&RemediationPlan> for ReportedPlan<'_> {
    fn from(plan: &RemediationPlan) -> Self {
        Self::new(plan, None)
    }
}

pub(super) fn strategy(plan: &RemediationPlan) -> &str {
    let spec = &plan.spec;
    if !spec.agentic_mode {
        return spec.actions.first().map_or("Unknown", |action| action.action.as_str());
    }
    if !spec.strategy.is_empty() {
        return &spec.strategy;
    }
    let mut done = spec.agentic_history.iter().filter_map(|step| step.action.as_ref());
    done.next().map_or("Agentic", |action| action.action.as_str())
}

/// Reads the runbook in a strategy of the operator: `Attempt 1 via runbook 'restart'. AI analysis:
/// …`, or `Runbook restart: …`.
pub(super) fn named_in_strategy(strategy: &str) -> Option<&str> {
    let quoted = strategy
        .split_once("runbook '")
        .and_then(|(_, rest)| rest.split_once('\''));
    let named = || strategy.strip_prefix("Runbook ")?.split_once(':');
    quoted.or_else(named).map(|(name, _)| name)
}
