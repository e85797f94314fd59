//! When the outage of an incident began and ended, and the writes of the status of its Issue.

use super::{
    annotations,
    ending::{self, Ending},
    impact::Impact,
};
use crate::storage::planned_write::PlannedWrite;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::Phrase;
use opsdeck_resources::{Issue, IssueState, Typed as _, Verb, moment, phrases};
use serde_json::{Value, json};

/// The states of closed incidents.
pub static CLOSED_STATES: [IssueState; 2] = [IssueState::Resolved, IssueState::Failed];

/// The outage of an incident. Its times are in order, whatever the Issue says.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Outage {
    pub began_at: Timestamp,
    /// None while the outage lasts. The outage of a closed incident has ended.
    pub ended_at: Option<Timestamp>,
    /// The periods between a recovery and a relapse.
    pub(crate) served: Vec<(Timestamp, Timestamp)>,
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
    let (recovered_at, served) = (annotations::recovered_at(issue), annotations::served_periods(issue));
    Outage::new(began_at(issue), recovered_at, closed_at(issue), served)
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
    pub(crate) fn new(
        began_at: Timestamp,
        recovered_at: Option<Timestamp>,
        closed_at: Option<Timestamp>,
        mut served: Vec<(Timestamp, Timestamp)>,
    ) -> Self {
        let ended_at = recovered_at.into_iter().chain(closed_at).min();
        let ended_at = ended_at.map(|at| at.max(began_at));
        served.retain(|(_, relapsed_at)| ended_at.is_none_or(|ended_at| *relapsed_at <= ended_at));
        Self {
            began_at,
            ended_at,
            served,
        }
    }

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

/// Returns the first status of an incident whose problem has started at `since`.
pub(crate) fn detected(issue: &Issue, since: Timestamp) -> Verb {
    let mut status = first_fields(since);
    ending::store(&mut status, issue, None, since);
    Verb::PatchStatus(json!({ "status": status }))
}

/// Like [`detected`], for an Issue that the previous write creates.
pub(crate) fn detected_at_creation(since: Timestamp) -> Verb {
    let mut status = first_fields(since);
    status["conditions"] = json!(ending::first_conditions(None, since));
    Verb::PatchStatus(json!({ "status": status }))
}

fn first_fields(since: Timestamp) -> Value {
    json!({
        "state": IssueState::Detected, "detectedAt": moment::format(since),
        "remediationAttempts": 0, "maxRemediationAttempts": super::limits::max_attempts(None),
    })
}

/// Adds a resolution to the fields of a status, and returns its note.
pub(crate) fn resolve_in(status: &mut Value, issue: &Issue, ending: Ending, text: Phrase, at: Timestamp) -> Phrase {
    let note = ending::note(ending, text);
    status["state"] = json!(IssueState::Resolved);
    (status["resolvedAt"], status["resolution"]) = (moment::format(at).into(), note.as_str().into());
    ending::store(status, issue, Some(ending), at);
    phrases::add_condition(status, &[note.clone()].into_iter().collect());
    note
}

pub(crate) fn resolved(issue: &Issue, ending: Ending, text: impl Into<Phrase>, at: Timestamp) -> PlannedWrite {
    let mut status = match issue.status {
        Some(_) => json!({}),
        // The schema requires these fields.
        None => json!({"remediationAttempts": 0, "maxRemediationAttempts": 0}),
    };
    let note = resolve_in(&mut status, issue, ending, text.into(), at);
    PlannedWrite::new(Verb::PatchStatus(json!({ "status": status }))).with_audit_phrase("resolution", note)
}

pub(crate) fn reopened(issue: &Issue, state: &IssueState, reason: &str, now: Timestamp) -> PlannedWrite {
    let mut status = json!({"state": state, "resolvedAt": null, "resolution": null});
    ending::store(&mut status, issue, None, now);
    PlannedWrite::new(Verb::PatchStatus(json!({ "status": status }))).with_audit_detail("reason", reason)
}
