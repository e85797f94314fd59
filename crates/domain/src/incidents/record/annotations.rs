//! Reads and writes the plain annotations of an Issue. No other code names their keys.
//!
//! Anybody who may edit an Issue can write them, so every reader accepts missing and malformed
//! values. The forms of earlier releases are converted here. A record in JSON has a [`RecordKind`]
//! in the module of its subject instead.

use super::impact::Impact;
use crate::storage::{
    object::annotate,
    planned_write::annotations_patch,
    stored::{RecordKind, keys::IMPORTED_AT},
};
use jiff::Timestamp;
use opsdeck_api::incident::Comment;
use opsdeck_resources::{Change, Issue, IssueState, StringMap, Typed as _, Verb, issue::annotation as key, moment};
use serde_json::{Map, Value};

pub(crate) const COMMENTS: RecordKind<Vec<Comment>> = RecordKind::new(key::COMMENTS, 1, 64_000);

/// The author and the time of an action. An edit with kubectl can lack both.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Act {
    pub by: Option<String>,
    pub at: Option<Timestamp>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Snooze {
    pub by: Option<String>,
    pub until: Timestamp,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Assignment {
    pub to: String,
    pub act: Act,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Reopening {
    pub by: String,
    pub at: Option<Timestamp>,
    pub reason: String,
}

/// The name that the API has stored with a resolution.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Resolver {
    pub by: String,
    pub at: Option<Timestamp>,
    pub is_manual: bool,
}

/// An acknowledgement or a snooze, as far as its annotations tell for what it counts.
#[derive(Debug)]
pub(crate) struct GivenResponse<'a> {
    /// The stored time as it is written. Another text means another response.
    pub id: &'a str,
    /// The response counts for no outage that begins later.
    pub given_at: Option<Timestamp>,
    pub covers_cluster: bool,
}

/// Changes of annotations. The removal of an absent annotation has no effect.
#[derive(Clone, Debug, Default, PartialEq)]
#[must_use]
pub struct Edit(Map<String, Value>);

// === What people have done ===

/// Returns the stored acknowledgement, which can be that of an earlier outage.
pub fn acknowledgement(issue: &Issue) -> Option<Act> {
    let is_set = issue.annotation(key::ACKNOWLEDGED)?.trim().eq_ignore_ascii_case("true");
    is_set.then(|| last_acknowledged(issue))
}

/// Returns who has acknowledged last, even if that no longer holds.
pub(crate) fn last_acknowledged(issue: &Issue) -> Act {
    act(issue, key::ACKNOWLEDGED_BY, key::ACKNOWLEDGED_AT)
}

pub(crate) fn acknowledged_at(issue: &Issue) -> Option<Timestamp> {
    time(issue, key::ACKNOWLEDGED_AT)
}

/// Returns the stored snooze, which can have expired.
pub fn snooze(issue: &Issue) -> Option<Snooze> {
    Some(Snooze {
        until: time(issue, key::SNOOZED_UNTIL)?,
        by: text(issue, key::SNOOZED_BY),
    })
}

pub(crate) fn given_acknowledgement(issue: &Issue) -> Option<GivenResponse<'_>> {
    Some(GivenResponse {
        // Earlier releases have left the acknowledgement on a reopened incident.
        given_at: acknowledgement(issue)?.at,
        id: issue.annotation(key::ACKNOWLEDGED_AT).unwrap_or_default(),
        // They have also let the acknowledgement of a root count for all that it affects.
        covers_cluster: Impact::of(issue).spread.is_some_and(|spread| !spread.checks_rights),
    })
}

pub(crate) fn given_snooze(issue: &Issue) -> Option<GivenResponse<'_>> {
    Some(GivenResponse {
        id: issue.annotation(key::SNOOZED_UNTIL)?,
        // Only the end is stored, which is the latest time at which it can have been given.
        given_at: time(issue, key::SNOOZED_UNTIL),
        covers_cluster: false,
    })
}

pub fn assignment(issue: &Issue) -> Option<Assignment> {
    Some(Assignment {
        to: text(issue, key::ASSIGNED_TO).filter(|name| !name.is_empty())?,
        act: act(issue, key::ASSIGNED_BY, key::ASSIGNED_AT),
    })
}

/// Returns the latest comments, oldest first.
pub fn comments(issue: &Issue) -> Vec<Comment> {
    COMMENTS.read_or_default(issue)
}

pub fn has_comments(issue: &Issue) -> bool {
    issue.annotation(key::COMMENTS).is_some()
}

/// Returns a copy of an Issue without its comments, and their length as a string of JSON. None if
/// it has none.
pub fn without_comments(issue: &Issue) -> Option<(Issue, usize)> {
    let length = Value::from(issue.annotation(key::COMMENTS)?).to_string().len();
    let mut plain = issue.clone();
    plain.metadata.annotations.as_mut()?.remove(key::COMMENTS);
    Some((plain, length))
}

/// Returns the reopening by a person. It stays until a person resolves the incident.
pub fn reopening(issue: &Issue) -> Option<Reopening> {
    Some(Reopening {
        by: text(issue, key::REOPENED_BY)?,
        at: time(issue, key::REOPENED_AT),
        reason: text(issue, key::REOPEN_REASON).unwrap_or_default(),
    })
}

/// Returns the stored resolver, who can be that of an earlier resolution.
pub fn resolver(issue: &Issue) -> Option<Resolver> {
    Some(Resolver {
        by: text(issue, key::RESOLVED_BY)?,
        at: time(issue, key::RESOLVED_AT),
        is_manual: issue.annotation(key::MANUAL_RESOLUTION).is_some(),
    })
}

/// Returns the name of whoever has resolved the incident, through the API or the ChatCLI operator.
pub(crate) fn resolved_by(issue: &Issue) -> Option<String> {
    text(issue, key::RESOLVED_BY).or_else(|| text(issue, key::ENDED_BY))
}

/// Returns the state that the incident had before a person resolved it.
pub(crate) fn resolved_from(issue: &Issue) -> Option<IssueState> {
    issue.annotation(key::RESOLVED_FROM).map(IssueState::from)
}

/// Returns the stored times of the acknowledgement, the assignment, the resolution and the
/// reopening.
pub(crate) fn reaction_times(issue: &Issue) -> impl Iterator<Item = Timestamp> {
    let keys = [
        key::ACKNOWLEDGED_AT,
        key::ASSIGNED_AT,
        key::RESOLVED_AT,
        key::REOPENED_AT,
    ];
    keys.into_iter().filter_map(|key| time(issue, key))
}

// === The outages ===

/// Returns the time at which Opsdeck has seen the latest outage end.
pub fn recovered_at(issue: &Issue) -> Option<Timestamp> {
    time(issue, key::RECOVERED_AT)
}

/// Returns when another problem replaced that of a closed incident.
pub(crate) fn superseded_at(issue: &Issue) -> Option<Timestamp> {
    time(issue, key::SUPERSEDED_AT)
}

/// Returns when Opsdeck stopped finding the problem, whether or not the workload has served since.
pub(crate) fn gone_at(issue: &Issue) -> Option<Timestamp> {
    recovered_at(issue).or_else(|| superseded_at(issue))
}

/// Returns whether anything is left of an earlier recovery or resolution.
pub(crate) fn has_end(issue: &Issue) -> bool {
    [key::RESOLVED_BY, key::RECOVERED_AT, key::SUPERSEDED_AT]
        .into_iter()
        .any(|key| issue.annotation(key).is_some())
}

/// Returns the periods between the outages, oldest first. Leaves out those that are out of order.
pub fn served_periods(issue: &Issue) -> Vec<(Timestamp, Timestamp)> {
    let mut earliest = issue.status.as_ref().and_then(|status| status.detected_at);
    let periods = issue.annotation(key::SERVED).unwrap_or_default().split(',');
    let periods = periods.filter_map(|period| {
        let (from, to) = period.split_once('/')?;
        let (from, to) = (moment::parse(from)?, moment::parse(to)?);
        (earliest <= Some(from) && from < to).then(|| (from, *earliest.insert(to)))
    });
    periods.collect()
}

pub(crate) fn is_reopened_by_alert(issue: &Issue) -> bool {
    issue.annotation(key::REOPENED_BY_ALERT).is_some()
}

/// Returns the time of the closing after which the problem has become worse.
pub(crate) fn outgrown_closing(issue: &Issue) -> Option<Timestamp> {
    time(issue, key::OUTGROWN_CLOSING)
}

// === What the diagnosis has found ===

pub(crate) fn first_cause(issue: &Issue) -> Option<&str> {
    issue.annotation(key::FIRST_CAUSE)
}

/// Returns None unless a finding has opened the incident.
pub(crate) fn has_own_cause(issue: &Issue) -> Option<bool> {
    issue.annotation(key::OWN_CAUSE)?.parse().ok()
}

/// Returns the name of the last incident that had the same error or suspect.
pub(crate) fn same_fault_as(issue: &Issue) -> Option<&str> {
    issue.annotation(key::SAME_FAULT)
}

/// Returns the name of the incident whose fault this one has replaced.
pub(crate) fn replaces(issue: &Issue) -> Option<&str> {
    issue.annotation(key::REPLACES)
}

pub(crate) fn cause_changed_at(issue: &Issue) -> Option<Timestamp> {
    time(issue, key::CAUSE_CHANGED_AT)
}

/// Returns whether a rule has explained a crash. `plain_title` is the title of one that none has.
pub(crate) fn is_crash_explained(issue: &Issue, plain_title: &str) -> bool {
    match issue.annotation(key::CRASH_EXPLAINED) {
        Some(is_explained) => is_explained != "false",
        // In an incident of an earlier release, only the title tells.
        None => !issue.spec.description.ends_with(plain_title),
    }
}

pub(crate) fn broken_revision(issue: &Issue) -> Option<&str> {
    issue.annotation(key::BROKEN_REVISION)
}

pub(crate) fn is_found_indirectly(issue: &Issue) -> bool {
    issue.annotation(key::FOUND_INDIRECTLY).is_some()
}

/// Returns the JSON of the signal that must show the recovery.
pub(crate) fn measure(issue: &Issue) -> Option<&str> {
    issue.annotation(key::MEASURE)
}

pub(crate) fn adopted_signal(issue: &Issue) -> Option<&str> {
    issue.annotation(key::ADOPTED_SIGNAL)
}

/// Returns whether the incident was imported, and has no confirmation for that import.
pub(crate) fn lacks_import_confirmation(issue: &Issue) -> bool {
    let imported_at = issue.annotation(IMPORTED_AT);
    imported_at.is_some() && imported_at != issue.annotation(key::IMPORT_CONFIRMED)
}

fn act(issue: &Issue, by: &str, at: &str) -> Act {
    Act {
        by: text(issue, by),
        at: time(issue, at),
    }
}

fn text(issue: &Issue, key: &str) -> Option<String> {
    issue.annotation(key).map(str::to_owned)
}

fn time(issue: &Issue, key: &str) -> Option<Timestamp> {
    issue.annotation(key).and_then(moment::parse)
}

// === impl Edit ===

impl Edit {
    pub fn new() -> Self {
        Self::default()
    }

    pub(crate) fn acknowledged(self, by: &str, at: Option<Timestamp>) -> Self {
        self.set(key::ACKNOWLEDGED, "true")
            .set(key::ACKNOWLEDGED_BY, by)
            .set(key::ACKNOWLEDGED_AT, at.map(moment::format))
    }

    pub(crate) fn without_acknowledgement(self) -> Self {
        self.remove(&[key::ACKNOWLEDGED, key::ACKNOWLEDGED_AT, key::ACKNOWLEDGED_BY])
    }

    pub(crate) fn snoozed(self, by: &str, until: Timestamp) -> Self {
        self.set(key::SNOOZED_BY, by).set_time(key::SNOOZED_UNTIL, until)
    }

    pub(crate) fn without_snooze(self) -> Self {
        self.remove(&[key::SNOOZED_UNTIL, key::SNOOZED_BY])
    }

    pub(crate) fn assigned(self, to: &str, by: &str, at: Timestamp) -> Self {
        self.set(key::ASSIGNED_TO, to)
            .set(key::ASSIGNED_BY, by)
            .set_time(key::ASSIGNED_AT, at)
    }

    pub(crate) fn without_assignment(self) -> Self {
        self.remove(&[key::ASSIGNED_TO, key::ASSIGNED_BY, key::ASSIGNED_AT])
    }

    /// Stores a person's resolution, which ends a reopening. `from` is the state before it.
    pub(crate) fn resolved(self, by: &str, at: Timestamp, from: Option<&str>) -> Self {
        self.set(key::RESOLVED_BY, by)
            .set_time(key::RESOLVED_AT, at)
            .set(key::MANUAL_RESOLUTION, "true")
            .set(key::RESOLVED_FROM, from)
            .remove(&[key::REOPENED_AT, key::REOPENED_BY, key::REOPEN_REASON])
    }

    pub(crate) fn reopened(self, by: &str, at: Timestamp, reason: &str) -> Self {
        self.set(key::REOPENED_BY, by)
            .set_time(key::REOPENED_AT, at)
            .set(key::REOPEN_REASON, reason)
    }

    pub(crate) fn reopened_by_alert(self) -> Self {
        self.set(key::REOPENED_BY_ALERT, "true")
    }

    pub(crate) fn recovered(self, at: Timestamp) -> Self {
        self.set_time(key::RECOVERED_AT, at)
    }

    pub(crate) fn superseded(self, at: Timestamp) -> Self {
        self.set_time(key::SUPERSEDED_AT, at)
    }

    /// Removes the recovery and the resolution of the last outage.
    pub(crate) fn without_end(self) -> Self {
        self.remove(&[key::RESOLVED_BY, key::RESOLVED_AT, key::MANUAL_RESOLUTION])
            .remove(&[key::RESOLVED_FROM, key::ENDED_BY])
            .remove(&[key::RECOVERED_AT, key::SUPERSEDED_AT, key::REOPENED_BY_ALERT])
    }

    pub(crate) fn served(self, periods: &[(Timestamp, Timestamp)]) -> Self {
        if periods.is_empty() {
            return self.remove(&[key::SERVED]);
        }
        let text = |(from, to): &(_, _)| format!("{}/{}", moment::format(*from), moment::format(*to));
        self.set(key::SERVED, periods.iter().map(text).collect::<Vec<_>>().join(","))
    }

    pub(crate) fn outgrown_closing(self, closed_at: Option<Timestamp>) -> Self {
        self.set(key::OUTGROWN_CLOSING, closed_at.map(moment::format))
    }

    pub(crate) fn first_cause(self, text: &str) -> Self {
        self.set(key::FIRST_CAUSE, text)
    }

    pub(crate) fn own_cause(self, has_own_cause: bool) -> Self {
        self.set(key::OWN_CAUSE, has_own_cause.to_string())
    }

    pub(crate) fn same_fault_as(self, name: &str) -> Self {
        self.set(key::SAME_FAULT, name)
    }

    pub(crate) fn replaces(self, name: &str) -> Self {
        self.set(key::REPLACES, name)
    }

    pub(crate) fn cause_changed(self, at: Timestamp) -> Self {
        self.set_time(key::CAUSE_CHANGED_AT, at)
    }

    pub(crate) fn crash_explained(self, is_explained: bool) -> Self {
        self.set(key::CRASH_EXPLAINED, is_explained.to_string())
    }

    pub(crate) fn broken_revision(self, revision: &str) -> Self {
        self.set(key::BROKEN_REVISION, revision)
    }

    pub(crate) fn found_indirectly(self) -> Self {
        self.set(key::FOUND_INDIRECTLY, "true")
    }

    pub(crate) fn measure(self, json: Option<String>) -> Self {
        self.set(key::MEASURE, json)
    }

    pub(crate) fn adopted_signal(self, signal: &str) -> Self {
        self.set(key::ADOPTED_SIGNAL, signal)
    }

    /// Repeats the time of the import, so that the confirmation does not count for a later one.
    pub(crate) fn import_confirmed(self, issue: &Issue) -> Self {
        self.set(key::IMPORT_CONFIRMED, issue.annotation(IMPORTED_AT))
    }

    /// Stores the text that [`RecordKind::write`] has returned, or removes the record.
    pub(crate) fn record<T>(self, kind: &RecordKind<T>, text: Option<String>) -> Self {
        self.set(kind.key, text)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the changes to a manifest or a merge patch.
    pub(crate) fn add_to(self, object: &mut Value) {
        for (key, value) in self.0 {
            object["metadata"]["annotations"][key] = value;
        }
    }

    /// Returns the write that changes this version of the Issue.
    pub(crate) fn write(self, issue: &Issue) -> Change {
        annotate(issue, self.into())
    }

    pub(crate) fn patch(self) -> Verb {
        Verb::Patch(annotations_patch(self.into()))
    }

    /// Applies the changes to annotations in memory.
    pub(crate) fn apply(self, annotations: &mut StringMap) {
        for (key, value) in self.0 {
            match value {
                Value::String(text) => annotations.insert(key, text),
                _ => annotations.remove(&key),
            };
        }
    }

    fn set(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.0.insert(key.to_owned(), value.into());
        self
    }

    fn set_time(self, key: &str, at: Timestamp) -> Self {
        self.set(key, moment::format(at))
    }

    fn remove(self, keys: &[&str]) -> Self {
        keys.iter().fold(self, |edit, key| edit.set(key, Value::Null))
    }
}

impl From<Edit> for Value {
    fn from(edit: Edit) -> Self {
        Self::Object(edit.0)
    }
}
