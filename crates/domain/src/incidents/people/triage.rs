//! Changes that people make to incidents: acknowledge, snooze, assign, comment, resolve, reopen.

use crate::{
    access::audit::AuditAction,
    formats::duration::{self, later},
    incidents::{
        explanations,
        lifecycle::{imported, recovery},
        record::{
            annotations::{self, COMMENTS, Edit},
            ending::Ending,
            responses::{self, Responder, Response, Standing},
            state::State,
            status, team_responses,
        },
    },
    storage::{
        planned_write::{ChangedBy, PlannedWrite, annotations_patch},
        stored::WriteError,
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrased,
    incident::{Comment, CommentKind},
};
use opsdeck_resources::{Issue, IssueState, Typed as _, Verb, moment};

/// An action on an incident.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Triage {
    Acknowledge,
    Unacknowledge,
    /// Stops only the alerts of an affected team. See [`Triage::with_standing`].
    AcknowledgeForTeam,
    UnacknowledgeForTeam,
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
    Comment(String, CommentKind),
}

/// Reason why an action is rejected.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum TriageError {
    #[error(transparent)]
    AlreadyResolved(#[from] AlreadyResolved),
    #[error("issue is not {0}: there is nothing to undo")]
    NothingToUndo(&'static str),
    #[error("the comment was not added: {0}. Upgrade Opsdeck, or correct the annotation")]
    NotStored(#[from] WriteError),
    #[error("the acknowledgement was not changed: {0}. Upgrade Opsdeck, or correct the annotation")]
    TeamNotStored(WriteError),
}

/// The incident is already resolved.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("issue is already resolved")]
pub struct AlreadyResolved {
    pub by: Option<String>,
    pub at: Option<Timestamp>,
}

/// Reason why a snooze duration is rejected.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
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
    /// Returns the action that an acknowledgement, or its removal, means for such a person.
    #[must_use]
    pub fn with_standing(self, standing: Standing) -> Self {
        match (self, standing) {
            (Self::Acknowledge, Standing::Affected) => Self::AcknowledgeForTeam,
            (Self::Unacknowledge, Standing::Affected) => Self::UnacknowledgeForTeam,
            (action, _) => action,
        }
    }

    pub fn audit_action(&self) -> AuditAction {
        match self {
            Self::Acknowledge => AuditAction::IssueAcknowledged,
            Self::Unacknowledge => AuditAction::IssueUnacknowledged,
            Self::AcknowledgeForTeam => AuditAction::IssueTeamAcknowledged,
            Self::UnacknowledgeForTeam => AuditAction::IssueTeamUnacknowledged,
            Self::Snooze(_) => AuditAction::IssueSnoozed,
            Self::Unsnooze => AuditAction::IssueUnsnoozed,
            Self::Resolve(_) => AuditAction::IssueResolved,
            Self::Reopen(_) => AuditAction::IssueReopened,
            Self::Assign(_) => AuditAction::IssueAssigned,
            Self::Comment(..) => AuditAction::IssueCommented,
        }
    }

    /// The caller must have checked that the person may take the action.
    pub fn decide(
        &self,
        issue: &Issue,
        by: &str,
        rights: impl Into<Responder>,
        now: Timestamp,
    ) -> Result<PlannedWrite, TriageError> {
        use Response::{Acknowledgement, Snooze};
        let rights = &rights.into();
        match self {
            Self::Acknowledge => {
                Ok(Acknowledgement.add_values(acknowledge(issue, by, now), Some(now), issue, rights, now))
            }
            Self::Unacknowledge => Ok(Acknowledgement.add_values(unacknowledge(issue)?, None, issue, rights, now)),
            Self::AcknowledgeForTeam => write_for_team(issue, rights.write_for_team(issue, by, false, now)),
            Self::UnacknowledgeForTeam => {
                let namespaces = rights.affected_namespaces(issue);
                if !(namespaces.iter()).any(|namespace| team_responses::acknowledgement(issue, namespace).is_some()) {
                    return Err(TriageError::NothingToUndo("acknowledged"));
                }
                write_for_team(issue, rights.write_for_team(issue, by, true, now))
            }
            Self::Snooze(length) => {
                let until = Some(later(now, *length));
                Ok(Snooze.add_values(snooze(issue, *length, by, now), until, issue, rights, now))
            }
            Self::Unsnooze => Ok(Snooze.add_values(unsnooze(issue, now)?, None, issue, rights, now)),
            Self::Resolve(how) => Ok(resolve(issue, how, by, now)?),
            Self::Reopen(reason) => reopen(issue, reason, by, now),
            Self::Assign(to) => Ok(assign(issue, to, by, now)),
            Self::Comment(text, kind) => Ok(comment(issue, text, *kind, by, now)?),
        }
    }
}

/// Replaces an existing acknowledgement. Allowed in every state.
pub fn acknowledge(issue: &Issue, by: &str, now: Timestamp) -> PlannedWrite {
    let edit = Edit::new().acknowledged(by, Some(now));
    let earlier = annotations::acknowledgement(issue).unwrap_or_default();
    PlannedWrite::new(edit.patch())
        .with_audit_detail("state", state(issue))
        .with_audit_detail("inPlaceOf", earlier.by.unwrap_or_default())
}

/// Removes the acknowledgement. The audit event contains who had acknowledged.
pub fn unacknowledge(issue: &Issue) -> Result<PlannedWrite, TriageError> {
    if !responses::is_acknowledged(issue) {
        return Err(TriageError::NothingToUndo("acknowledged"));
    }
    let edit = Edit::new().without_acknowledgement();
    let earlier = annotations::acknowledgement(issue).unwrap_or_default();
    Ok(PlannedWrite::new(edit.patch())
        .with_audit_detail("state", state(issue))
        .with_audit_detail("acknowledgedBy", earlier.by.unwrap_or_default())
        .with_audit_detail("acknowledgedAt", earlier.at.map(moment::format).unwrap_or_default()))
}

/// The audit event names no namespace, because the owner of the cause can read it with kubectl.
fn write_for_team(issue: &Issue, verb: Result<Verb, WriteError>) -> Result<PlannedWrite, TriageError> {
    let verb = verb.map_err(TriageError::TeamNotStored)?;
    Ok(PlannedWrite::new(verb).with_audit_detail("state", state(issue)))
}

/// Replaces an existing snooze. Allowed in every state.
pub fn snooze(issue: &Issue, length: SignedDuration, by: &str, now: Timestamp) -> PlannedWrite {
    let until = later(now, length);
    let edit = Edit::new().snoozed(by, until);
    let earlier = annotations::snooze(issue).map(|snooze| moment::format(snooze.until));
    PlannedWrite::new(edit.patch())
        .with_audit_detail("state", state(issue))
        .with_audit_detail("until", moment::format(until))
        .with_audit_detail("inPlaceOf", earlier.unwrap_or_default())
}

/// Ends a snooze. Rejected if it has already expired.
pub fn unsnooze(issue: &Issue, now: Timestamp) -> Result<PlannedWrite, TriageError> {
    let until = responses::snooze_end(issue, now).ok_or(TriageError::NothingToUndo("snoozed"))?;
    let by = annotations::snooze(issue).and_then(|snooze| snooze.by);
    let edit = Edit::new().without_snooze();
    Ok(PlannedWrite::new(edit.patch())
        .with_audit_detail("state", state(issue))
        .with_audit_detail("snoozedBy", by.unwrap_or_default())
        .with_audit_detail("snoozedUntil", moment::format(until)))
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
    let resolution = if how.is_empty() {
        opsdeck_api::incident::DEFAULT_RESOLUTION
    } else {
        how
    };
    Ok(end(issue, Ending::Manual, resolution, by, now))
}

pub(crate) fn end(issue: &Issue, ending: Ending, resolution: &str, by: &str, now: Timestamp) -> PlannedWrite {
    // The outage of a failed incident does not continue until somebody tidies up.
    let at = status::closed_at(issue).unwrap_or(now);
    let attempts = issue.status.as_ref().map_or(0, |status| status.remediation_attempts);
    let from = Some(state(issue)).filter(|state| !state.is_empty());
    status::resolved(issue, ending, resolution, at)
        .followed_by(Edit::new().resolved(by, now, from).patch())
        .with_audit_detail("attempts", attempts.to_string())
}

/// Replaces an existing assignment. Allowed in every state.
pub fn assign(issue: &Issue, to: &str, by: &str, now: Timestamp) -> PlannedWrite {
    let edit = if to.is_empty() {
        Edit::new().without_assignment()
    } else {
        Edit::new().assigned(to, by, now)
    };
    let earlier = annotations::assignment(issue).map(|assignment| assignment.to);
    PlannedWrite::new(edit.patch())
        .with_audit_detail("assignee", to)
        .with_audit_detail("inPlaceOf", earlier.unwrap_or_default())
}

/// Adds a comment. Allowed in every state.
pub fn comment(
    issue: &Issue,
    text: &str,
    kind: CommentKind,
    by: &str,
    now: Timestamp,
) -> Result<PlannedWrite, WriteError> {
    let mut comments = annotations::comments(issue);
    comments.push(Comment {
        by: by.to_owned(),
        at: moment::format(now),
        text: text.to_owned(),
        kind,
    });
    let comments = COMMENTS.write_shrinking(issue, &mut comments, drop_comment)?;
    let before = issue.annotation(COMMENTS.key).map_or(0, str::len);
    let mut annotations = explanations::make_room(issue, comments.len().saturating_sub(before));
    annotations[COMMENTS.key] = comments.into();
    let write = PlannedWrite::new(Verb::Patch(annotations_patch(annotations))).with_audit_detail("text", text);
    Ok(match kind {
        CommentKind::Note => write,
        CommentKind::Status => write.with_audit_detail("kind", "status"),
        CommentKind::Commenter => write.with_audit_detail("kind", "commenter"),
    })
}

/// Makes room for the last comment. Notes go last, so that a talkative commenter cannot remove what
/// approvers must read. The audit log keeps all comments.
fn drop_comment(comments: &mut Vec<Comment>) -> bool {
    let Some((last, earlier @ [_, ..])) = comments.split_last() else {
        return false;
    };
    let oldest = |kind| earlier.iter().position(|comment| comment.kind == kind);
    let position = oldest(CommentKind::Commenter).or_else(|| oldest(CommentKind::Status));
    if position.is_none() && last.kind == CommentKind::Commenter {
        return false;
    }
    comments.remove(position.unwrap_or_default());
    true
}

/// Reopens a resolved incident, in the open state that it had before a person resolved it.
pub fn reopen(issue: &Issue, reason: &str, by: &str, now: Timestamp) -> Result<PlannedWrite, TriageError> {
    let resolved = resolved(issue).ok_or(TriageError::NothingToUndo("resolved"))?;
    let state = annotations::resolved_from(issue)
        .filter(|state| !status::CLOSED_STATES.contains(state))
        .unwrap_or(IssueState::Detected);
    let resolution = issue.status.as_ref().map_or("", |status| status.resolution.as_str());
    let edit = recovery::relapse(issue, None, now).reopened(by, now, reason);
    Ok(status::reopened(issue, &state, reason, now)
        .followed_by(imported::with_confirmation(edit, issue).patch())
        .with_audit_detail("state", state.as_str())
        .with_audit_detail("resolvedBy", resolved.by.unwrap_or_default())
        .with_audit_detail("resolution", resolution))
}

/// Returns who resolved the incident and when. On a cluster, state and annotations are separate
/// writes, so the name can be missing for a moment.
pub fn resolved(issue: &Issue) -> Option<AlreadyResolved> {
    match State::of(issue) {
        State::Closed(closure) if closure.ending.is_some() => Some(AlreadyResolved {
            by: closure.by,
            at: issue.status.as_ref()?.resolved_at,
        }),
        _ => None,
    }
}

/// Returns who acknowledged, resolved or reopened the incident last.
pub fn last_changed_by(issue: &Issue) -> Option<ChangedBy> {
    let acknowledged = annotations::last_acknowledged(issue);
    let changes = [
        acknowledged.by.map(|by| (by, acknowledged.at)),
        annotations::resolver(issue).map(|resolver| (resolver.by, resolver.at)),
        annotations::reopening(issue).map(|reopening| (reopening.by, reopening.at)),
    ];
    let (by, at) = changes.into_iter().flatten().max_by_key(|(_, at)| *at)?;
    Some(ChangedBy { by, at })
}

fn state(issue: &Issue) -> &str {
    issue.status.as_ref().map_or("", |status| status.state.as_str())
}

#[cfg(test)]
mod tests;
