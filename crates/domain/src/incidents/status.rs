//! The status of an incident: its stage, and when its outage began and ended. Every page, message
//! and figure reads it from here.

use super::{
    ending::{self, Ending},
    impact::Impact,
};
use crate::storage::planned_write::PlannedWrite;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    fix::FixState,
    incident::{IncidentStatus, Stage},
};
use opsdeck_resources::{Issue, IssueState, Typed as _, Verb, issue::annotation, moment};
use serde_json::{Value, json};

/// The states of closed incidents.
pub static CLOSED_STATES: [IssueState; 2] = [IssueState::Resolved, IssueState::Failed];

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Status {
    pub stage: Stage,
    pub outage: Outage,
}

/// The outage of an incident. Its times are in order, whatever the Issue says.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Outage {
    pub began_at: Timestamp,
    /// None while the outage lasts. The outage of a closed incident has ended.
    pub ended_at: Option<Timestamp>,
    /// The periods between a recovery and a relapse.
    pub(crate) served: Vec<(Timestamp, Timestamp)>,
}

/// Returns the status of an incident whose fixes have these states.
pub fn of(issue: &Issue, fixes: impl IntoIterator<Item = FixState>) -> Status {
    let outage = outage(issue);
    let stage = match issue.status.as_ref().map(|status| &status.state) {
        Some(IssueState::Resolved) => Stage::Resolved,
        _ if !is_open(issue) => Stage::Closed,
        _ if outage.ended_at.is_some() => Stage::Recovering,
        _ => fixes.into_iter().map(stage_of_fix).max().unwrap_or_default(),
    };
    Status { stage, outage }
}

pub(crate) fn stage_of_fix(fix: FixState) -> Stage {
    use FixState as F;
    match fix {
        F::Applying | F::Verifying | F::Undoing => Stage::Applying,
        F::Suggested | F::WaitingForApproval | F::Approved | F::WaitingForMerge => Stage::FixReady,
        _ => Stage::Broken,
    }
}

/// Returns the state of an incident. One without a status is `Detected`.
pub(crate) fn state(issue: &Issue) -> IssueState {
    let state = issue.status.as_ref().map(|status| &status.state);
    (state.filter(|state| !state.as_str().is_empty()).cloned()).unwrap_or(IssueState::Detected)
}

pub fn is_open(issue: &Issue) -> bool {
    (issue.status.as_ref()).is_none_or(|status| !CLOSED_STATES.contains(&status.state))
}

/// Returns when an incident was closed, or None if it is open. A failed incident of the ChatCLI
/// operator has no `resolvedAt`, so its last known change stands for that time.
pub fn closed_at(issue: &Issue) -> Option<Timestamp> {
    let status = issue.status.as_ref().filter(|_| !is_open(issue))?;
    let transitions = status.conditions.iter().filter_map(|it| it.last_transition_time);
    let last_change = || transitions.chain([began_at(issue)]).max();
    status.resolved_at.or_else(last_change)
}

/// Returns the outage, which ends when the workload serves again or the incident is closed.
pub fn outage(issue: &Issue) -> Outage {
    let began_at = began_at(issue);
    let recovered_at = issue.annotation(annotation::RECOVERED_AT).and_then(moment::parse);
    let ended_at = recovered_at.into_iter().chain(closed_at(issue)).min();
    let ended_at = ended_at.map(|at| at.max(began_at));
    let mut served = issue.served_periods();
    served.retain(|(_, relapsed_at)| ended_at.is_none_or(|ended_at| *relapsed_at <= ended_at));
    Outage {
        began_at,
        ended_at,
        served,
    }
}

/// Returns when the present open period of an incident has begun. It identifies the outage for
/// acknowledgements and alerts. A new cause, or a failure while it recovers, does not change it.
pub fn opened_at(issue: &Issue) -> Timestamp {
    let again = ending::reopened_at(issue).max(Impact::of(issue).renewed_at());
    issue.created_or_zero().max(again.unwrap_or_default())
}

fn began_at(issue: &Issue) -> Timestamp {
    let detected_at = issue.status.as_ref().and_then(|status| status.detected_at);
    detected_at.unwrap_or(issue.created_or_zero())
}

impl Outage {
    /// Returns the start of the latest relapse.
    pub fn relapsed_at(&self) -> Option<Timestamp> {
        self.served.last().map(|(_, relapsed_at)| *relapsed_at)
    }

    /// Returns the periods before `now` in which the workload did not serve, oldest first.
    pub fn periods(&self, now: Timestamp) -> impl Iterator<Item = (Timestamp, Timestamp)> {
        let starts = [self.began_at].into_iter().chain(self.served.iter().map(|(_, to)| *to));
        let ends = self
            .served
            .iter()
            .map(|(from, _)| *from)
            .chain(self.ended_at.or(Some(now)));
        let periods = starts.zip(ends.map(move |end| end.min(now)));
        periods.filter(|(from, to)| from < to)
    }

    /// Returns the length of an outage that has ended, without the time between relapses.
    pub fn duration(&self) -> Option<SignedDuration> {
        let periods = self.periods(self.ended_at?);
        Some(periods.map(|(from, to)| to.duration_since(from)).sum())
    }
}

impl From<Status> for IncidentStatus {
    fn from(Status { stage, outage }: Status) -> Self {
        Self {
            stage,
            began_at: moment::format(outage.began_at),
            relapsed_at: outage.relapsed_at().map(moment::format),
            ended_at: outage.ended_at.map(moment::format),
            duration_seconds: outage.duration().map(|duration| duration.as_secs()),
            recoveries: (outage.served.iter())
                .map(|(from, to)| (moment::format(*from), moment::format(*to)))
                .collect(),
        }
    }
}

/// Returns the first status of an incident whose problem has started at `since`.
pub(crate) fn detected(issue: &Issue, since: Timestamp) -> Verb {
    let mut status = json!({
        "state": IssueState::Detected, "detectedAt": moment::format(since),
        "remediationAttempts": 0, "maxRemediationAttempts": super::limits::max_attempts(None),
    });
    ending::store(&mut status, issue, None, since);
    Verb::PatchStatus(json!({ "status": status }))
}

/// Adds a resolution to the fields of a status, and returns its note.
pub(crate) fn resolve_in(status: &mut Value, issue: &Issue, ending: Ending, text: &str, at: Timestamp) -> String {
    let note = format!("{}{text}", ending::prefix(ending));
    status["state"] = json!(IssueState::Resolved);
    (status["resolvedAt"], status["resolution"]) = (moment::format(at).into(), note.as_str().into());
    ending::store(status, issue, Some(ending), at);
    note
}

pub(crate) fn resolved(issue: &Issue, ending: Ending, text: &str, at: Timestamp) -> PlannedWrite {
    let mut status = match issue.status {
        Some(_) => json!({}),
        // The schema requires these fields.
        None => json!({"remediationAttempts": 0, "maxRemediationAttempts": 0}),
    };
    let note = resolve_in(&mut status, issue, ending, text, at);
    PlannedWrite::new(Verb::PatchStatus(json!({ "status": status }))).with_audit_detail("resolution", note)
}

pub(crate) fn reopened(issue: &Issue, state: &IssueState, reason: &str, now: Timestamp) -> PlannedWrite {
    let mut status = json!({"state": state, "resolvedAt": null, "resolution": null});
    ending::store(&mut status, issue, None, now);
    PlannedWrite::new(Verb::PatchStatus(json!({ "status": status }))).with_audit_detail("reason", reason)
}
