//! The values that reports read of each remediation plan. Like [those of incidents](super::facts),
//! they are kept in its row, because they need its record and its incident.

use super::elapsed;
use crate::{
    fixes::signature,
    incidents::record::{history::is_only_proposed, status},
};
use jiff::Timestamp;
use opsdeck_resources::{Issue, IssueState, PlanState, RemediationPlan, Typed as _};
use std::{borrow::Cow, sync::Arc};

/// A plan in a report.
#[derive(Clone, Debug)]
pub struct ReportedPlan<'a> {
    pub plan: &'a RemediationPlan,
    pub facts: Cow<'a, Arc<PlanFacts>>,
}

#[derive(Debug, Eq, PartialEq)]
pub struct PlanFacts {
    pub(super) created: Timestamp,
    pub(super) state: Option<PlanState>,
    pub(super) is_only_proposed: bool,
    /// In nanoseconds. None until the plan has ended.
    pub(super) duration: Option<i128>,
    /// The first action, or the strategy in agentic mode.
    pub(super) strategy: Box<str>,
    pub(super) runbook: Option<Box<str>>,
    /// None for an undo and for a diagnostic command.
    pub(super) fix: Option<Box<str>>,
    /// `namespace/name`.
    pub(super) incident: Box<str>,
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
            created: plan.created_or_zero(),
            state: status.map(|status| status.state.clone()),
            is_only_proposed: is_only_proposed(plan),
            duration: times.map(|(started, completed)| elapsed(started, completed)),
            strategy: strategy(plan).into(),
            runbook: runbook.map(Into::into),
            fix: fix.map(Into::into),
            incident: format!("{}/{}", plan.namespace(), plan.spec.issue_ref.name).into(),
            is_incident_resolved: incident.map(|issue| status::state(issue) == IssueState::Resolved),
        }
    }

    /// Returns the memory of the facts.
    pub fn byte_count(&self) -> usize {
        let texts = [&self.strategy, &self.incident]
            .into_iter()
            .chain(&self.runbook)
            .chain(&self.fix);
        size_of::<Self>() + texts.map(|text| text.len()).sum::<usize>()
    }
}

impl<'a> ReportedPlan<'a> {
    pub fn new(plan: &'a RemediationPlan, incident: Option<&Issue>) -> Self {
        let facts = Cow::Owned(Arc::new(PlanFacts::of(plan, incident)));
        Self { plan, facts }
    }
}

/// For a plan without an incident.
impl<'a> From<&'a RemediationPlan> for ReportedPlan<'a> {
    fn from(plan: &'a RemediationPlan) -> Self {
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
