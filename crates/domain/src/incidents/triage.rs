//! Changes that people make to incidents: acknowledge, snooze, assign, comment, resolve, reopen.

use super::{ending::Ending, responses::Response, status};
use crate::{
    access::audit::AuditAction,
    formats::duration,
    incidents::explanations,
    storage::{
        planned_write::{ChangedBy, PlannedWrite, annotations_patch},
        stored::{RecordKind, WriteError},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{access::Scope, incident::Comment};
use opsdeck_resources::{Issue, IssueState, Typed as _, Verb, issue::annotation, moment};
use serde_json::{Value, json};

/// Default text of a resolution.
const DEFAULT_RESOLUTION: &str = "Manually resolved via dashboard";
pub(crate) const COMMENTS: RecordKind<Vec<Comment>> = RecordKind::new(annotation::COMMENTS, 1, 64_000);

/// An action on an incident.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Triage {
    Acknowledge,
    Unacknowledge,
    /// Duration of the snooze.
    Snooze(SignedDuration),
    Unsnooze,
    /// Text of the resolution.
    Resolve(String),
    /// Reason.
    Reopen(String),
    /// Name of a person. An empty name removes the assignment.
    Assign(String),
    /// Text of the comment.
    Comment(String),
}

/// Reason why an action is rejected.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum TriageError {
    #[error(transparent)]
    AlreadyResolved(#[from] AlreadyResolved),
    #[error("issue is not {0}: there is nothing to undo")]
    NothingToUndo(&'static str),
    #[error("the comment was not added: {0}. Upgrade Opsdeck, or correct the annotation")]
    NotStored(#[from] WriteError),
}

/// The incident is already resolved.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("issue is already resolved")]
pub struct AlreadyResolved {
    pub by: Option<String>,
    pub at: Option<Timestamp>,
}

/// Reason why a snooze duration is rejected.
#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub enum SnoozeError {
    #[error("use a number with a unit, such as 30m, 2 hours or 1d")]
    Invalid,
    #[error("must be longer than 0, such as 30m")]
    NotPositive,
    #[error("must be at most 292 years")]
    TooLong,
}

// === impl Triage ===

impl Triage {
    pub fn audit_action(&self) -> AuditAction {
        match self {
            Self::Acknowledge => AuditAction::IssueAcknowledged,
            Self::Unacknowledge => AuditAction::IssueUnacknowledged,
            Self::Snooze(_) => AuditAction::IssueSnoozed,
            Self::Unsnooze => AuditAction::IssueUnsnoozed,
            Self::Resolve(_) => AuditAction::IssueResolved,
            Self::Reopen(_) => AuditAction::IssueReopened,
            Self::Assign(_) => AuditAction::IssueAssigned,
            Self::Comment(_) => AuditAction::IssueCommented,
        }
    }

    /// `rights` are the namespaces in which the person is an operator.
    pub fn decide(&self, issue: &Issue, by: &str, rights: &Scope, now: Timestamp) -> Result<PlannedWrite, TriageError> {
        use Response::{Acknowledgement, Snooze};
        match self {
            Self::Acknowledge => Ok(Acknowledgement.add_values(acknowledge(issue, by, now), issue, rights)),
            Self::Unacknowledge => Ok(Acknowledgement.add_values(unacknowledge(issue)?, issue, rights)),
            Self::Snooze(length) => Ok(Snooze.add_values(snooze(issue, *length, by, now), issue, rights)),
            Self::Unsnooze => Ok(Snooze.add_values(unsnooze(issue, now)?, issue, rights)),
            Self::Resolve(how) => Ok(resolve(issue, how, by, now)?),
            Self::Reopen(reason) => reopen(issue, reason, by, now),
            Self::Assign(to) => Ok(assign(issue, to, by, now)),
            Self::Comment(text) => Ok(comment(issue, text, by, now)?),
        }
    }
}

/// Replaces an existing acknowledgement. Allowed in every state.
pub fn acknowledge(issue: &Issue, by: &str, now: Timestamp) -> PlannedWrite {
    PlannedWrite::new(Verb::Patch(annotations_patch(json!({
        annotation::ACKNOWLEDGED: "true",
        annotation::ACKNOWLEDGED_AT: moment::format(now),
        annotation::ACKNOWLEDGED_BY: by,
    }))))
    .with_audit_detail("state", state(issue))
    .with_audit_detail("inPlaceOf", text(issue, annotation::ACKNOWLEDGED_BY))
}

/// Removes the acknowledgement. The audit event contains who had acknowledged.
pub fn unacknowledge(issue: &Issue) -> Result<PlannedWrite, TriageError> {
    if !is_acknowledged(issue) {
        return Err(TriageError::NothingToUndo("acknowledged"));
    }
    Ok(PlannedWrite::new(Verb::Patch(annotations_patch(json!({
        annotation::ACKNOWLEDGED: null,
        annotation::ACKNOWLEDGED_AT: null,
        annotation::ACKNOWLEDGED_BY: null,
    }))))
    .with_audit_detail("state", state(issue))
    .with_audit_detail("acknowledgedBy", text(issue, annotation::ACKNOWLEDGED_BY))
    .with_audit_detail("acknowledgedAt", text(issue, annotation::ACKNOWLEDGED_AT)))
}

/// Replaces an existing snooze. Allowed in every state.
pub fn snooze(issue: &Issue, length: SignedDuration, by: &str, now: Timestamp) -> PlannedWrite {
    let until = moment::format(now.saturating_add(length).unwrap_or(Timestamp::MAX));
    PlannedWrite::new(Verb::Patch(annotations_patch(json!({
        annotation::SNOOZED_UNTIL: until,
        annotation::SNOOZED_BY: by,
    }))))
    .with_audit_detail("state", state(issue))
    .with_audit_detail("until", until)
    .with_audit_detail("inPlaceOf", text(issue, annotation::SNOOZED_UNTIL))
}

/// Ends a snooze. Rejected if it has already expired.
pub fn unsnooze(issue: &Issue, now: Timestamp) -> Result<PlannedWrite, TriageError> {
    if snoozed_until(issue, now).is_none() {
        return Err(TriageError::NothingToUndo("snoozed"));
    }
    Ok(PlannedWrite::new(Verb::Patch(annotations_patch(json!({
        annotation::SNOOZED_UNTIL: null,
        annotation::SNOOZED_BY: null,
    }))))
    .with_audit_detail("state", state(issue))
    .with_audit_detail("snoozedBy", text(issue, annotation::SNOOZED_BY))
    .with_audit_detail("snoozedUntil", text(issue, annotation::SNOOZED_UNTIL)))
}

/// Returns whether somebody has acknowledged the present outage at its severity.
pub fn is_acknowledged(issue: &Issue) -> bool {
    Response::Acknowledgement.is_current(issue)
}

/// Returns the end of the snooze. None if it has expired, or was for an earlier outage or a lower
/// severity.
pub fn snoozed_until(issue: &Issue, now: Timestamp) -> Option<Timestamp> {
    let until = moment::parse(issue.annotation(annotation::SNOOZED_UNTIL)?)?;
    (until > now && Response::Snooze.is_current(issue)).then_some(until)
}

/// Parses the duration of a snooze.
pub fn snooze_length(text: &str) -> Result<SignedDuration, SnoozeError> {
    let length = duration::parse_typed(text).map_err(|error| match error {
        duration::DurationError::Invalid => SnoozeError::Invalid,
        duration::DurationError::TooLong => SnoozeError::TooLong,
    })?;
    // There is no maximum, like upstream. The type holds 292 years.
    if length <= SignedDuration::ZERO {
        Err(SnoozeError::NotPositive)
    } else {
        Ok(length)
    }
}

/// Resolves an incident. Keeps the required human action.
pub fn resolve(issue: &Issue, how: &str, by: &str, now: Timestamp) -> Result<PlannedWrite, AlreadyResolved> {
    if let Some(resolved) = resolved(issue) {
        return Err(resolved);
    }
    let resolution = if how.is_empty() { DEFAULT_RESOLUTION } else { how };
    Ok(end(issue, Ending::Manual, resolution, by, now))
}

pub(super) fn end(issue: &Issue, ending: Ending, resolution: &str, by: &str, now: Timestamp) -> PlannedWrite {
    // The outage of a failed incident does not continue until somebody tidies up.
    let at = status::closed_at(issue).unwrap_or(now);
    let attempts = issue.status.as_ref().map_or(0, |status| status.remediation_attempts);
    status::resolved(issue, ending, resolution, at)
        .with_annotations(json!({
            annotation::RESOLVED_BY: by,
            annotation::RESOLVED_AT: moment::format(now),
            annotation::MANUAL_RESOLUTION: "true",
            annotation::RESOLVED_FROM: Some(state(issue)).filter(|state| !state.is_empty()),
            annotation::REOPENED_AT: null,
            annotation::REOPENED_BY: null,
            annotation::REOPEN_REASON: null,
        }))
        .with_audit_detail("attempts", attempts.to_string())
}

/// Replaces an existing assignment. Allowed in every state.
pub fn assign(issue: &Issue, to: &str, by: &str, now: Timestamp) -> PlannedWrite {
    let assignee = Some(to).filter(|to| !to.is_empty());
    let annotations = json!({
        annotation::ASSIGNED_TO: assignee,
        annotation::ASSIGNED_BY: assignee.map(|_| by),
        annotation::ASSIGNED_AT: assignee.map(|_| moment::format(now)),
    });
    PlannedWrite::new(Verb::Patch(annotations_patch(annotations)))
        .with_audit_detail("assignee", to)
        .with_audit_detail("inPlaceOf", text(issue, annotation::ASSIGNED_TO))
}

/// Adds a comment. Allowed in every state.
pub fn comment(issue: &Issue, text: &str, by: &str, now: Timestamp) -> Result<PlannedWrite, WriteError> {
    let mut comments = comments(issue);
    comments.push(Comment {
        by: by.to_owned(),
        at: moment::format(now),
        text: text.to_owned(),
    });
    // The audit log keeps the older ones.
    let drop_oldest = |comments: &mut Vec<Comment>| comments.len() > 1 && comments.drain(..1).count() > 0;
    let comments = COMMENTS.write_shrinking(issue, &mut comments, drop_oldest)?;
    let before = issue.annotation(annotation::COMMENTS).map_or(0, str::len);
    let mut annotations = explanations::make_room(issue, comments.len().saturating_sub(before));
    annotations[annotation::COMMENTS] = comments.into();
    Ok(PlannedWrite::new(Verb::Patch(annotations_patch(annotations))).with_audit_detail("text", text))
}

/// Returns the latest comments, oldest first.
pub fn comments(issue: &Issue) -> Vec<Comment> {
    COMMENTS.read_or_default(issue)
}

/// Reopens a resolved incident, in the open state that it had before a person resolved it.
pub fn reopen(issue: &Issue, reason: &str, by: &str, now: Timestamp) -> Result<PlannedWrite, TriageError> {
    let resolved = resolved(issue).ok_or(TriageError::NothingToUndo("resolved"))?;
    let state = (issue.annotation(annotation::RESOLVED_FROM).map(IssueState::from))
        .filter(|state| !status::CLOSED_STATES.contains(state))
        .unwrap_or(IssueState::Detected);
    let resolution = issue.status.as_ref().map_or("", |status| status.resolution.as_str());
    let mut annotations = super::recovery::relapse(issue, None, now);
    annotations[annotation::REOPENED_AT] = moment::format(now).into();
    annotations[annotation::REOPENED_BY] = by.into();
    annotations[annotation::REOPEN_REASON] = reason.into();
    super::imported::add_confirmation(&mut annotations, issue);
    Ok(status::reopened(issue, &state, reason, now)
        .with_annotations(annotations)
        .with_audit_detail("state", state.as_str())
        .with_audit_detail("resolvedBy", resolved.by.unwrap_or_default())
        .with_audit_detail("resolution", resolution))
}

/// Returns annotations that remove who resolved an incident.
pub fn without_resolution() -> Value {
    json!({
        annotation::RESOLVED_BY: null,
        annotation::RESOLVED_AT: null,
        annotation::MANUAL_RESOLUTION: null,
        annotation::RESOLVED_FROM: null,
        annotation::ENDED_BY: null,
        annotation::RECOVERED_AT: null,
        annotation::REOPENED_BY_ALERT: null,
    })
}

/// Returns who resolved the incident and when. On a cluster, state and annotations are separate
/// writes, so the name can be missing for a moment.
pub fn resolved(issue: &Issue) -> Option<AlreadyResolved> {
    let status = issue
        .status
        .as_ref()
        .filter(|status| status.state == IssueState::Resolved)?;
    let by = [annotation::RESOLVED_BY, annotation::ENDED_BY]
        .into_iter()
        .find_map(|key| issue.annotation(key));
    Some(AlreadyResolved {
        by: by.map(str::to_owned),
        at: status.resolved_at,
    })
}

/// Returns who acknowledged, resolved or reopened the incident last.
pub fn last_changed_by(issue: &Issue) -> Option<ChangedBy> {
    [
        (annotation::ACKNOWLEDGED_BY, annotation::ACKNOWLEDGED_AT),
        (annotation::RESOLVED_BY, annotation::RESOLVED_AT),
        (annotation::REOPENED_BY, annotation::REOPENED_AT),
    ]
    .into_iter()
    .filter_map(|(by, at)| {
        Some(ChangedBy {
            by: issue.annotation(by)?.to_owned(),
            at: issue.annotation(at).and_then(moment::parse),
        })
    })
    .max_by_key(|change| change.at)
}

fn state(issue: &Issue) -> &str {
    issue.status.as_ref().map_or("", |status| status.state.as_str())
}

fn text<'a>(issue: &'a Issue, key: &str) -> &'a str {
    issue.annotation(key).unwrap_or_default()
}

#[cfg(test)]
mod tests;
