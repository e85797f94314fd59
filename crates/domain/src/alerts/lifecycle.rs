//! Brings the status of an incident in line with its stored alerts.

use super::stored::{EXPIRY, Record};
use crate::{
    audit::AuditAction,
    incidents::{
        lifecycle::is_open,
        origin,
        recovery::{self, RECOVERED_PREFIX},
    },
    planned_write::{PlannedWrite, annotations_patch},
};
use jiff::Timestamp;
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_resources::{Issue, IssueState, Typed as _, Verb, issue::annotation, moment};
use serde_json::json;

/// The next thing to do for an incident.
#[derive(Debug)]
pub enum Next {
    /// Sets the number of the incident. Only the leader can choose a unique one.
    Number,
    Update(Verb),
    /// Resolves or reopens the incident, with an audit event.
    Transition(AuditAction, PlannedWrite),
    /// Nothing is to do until the incident changes, or until its alerts expire at this time.
    WaitUntil(Timestamp),
}

/// Returns None for an incident that is up to date, and in which nothing can expire.
pub fn next(issue: &Issue, now: Timestamp) -> Option<Next> {
    let mut record = Record::of(issue)?;
    let is_own = origin::is_from_alert(issue);
    // The diagnosis can take over an incident before it has a number.
    if origin::cause(issue).is_some() && issue.label(NUMBER_LABEL).is_none() {
        return Some(Next::Number);
    }
    if !is_open(issue) {
        return (is_own && has_recovered(issue) && !record.firing.is_empty()).then(reopen);
    }
    let status = issue.status.as_ref().filter(|status| status.detected_at.is_some());
    if is_own && status.is_none() {
        let status = json!({
            "state": IssueState::Detected, "detectedAt": moment::format(record.started_at()),
            "remediationAttempts": 0, "maxRemediationAttempts": 3,
        });
        return Some(Next::Update(Verb::PatchStatus(json!({ "status": status }))));
    }
    match record.expires_at() {
        Some(at) if now < at => return Some(Next::WaitUntil(at)),
        Some(_) => {
            record.expire(now);
            return Some(Next::Update(Verb::Patch(annotations_patch(record.to_annotations()))));
        }
        None => {}
    }
    // The proof of a running fix resolves the incident. After a person has reopened it, only a
    // person does.
    let is_held = status?.state == IssueState::Remediating || issue.annotation(annotation::REOPENED_BY).is_some();
    let ended_at = record.ended_at().filter(|_| is_own && !is_held)?;
    Some(resolve(&record, ended_at, now))
}

/// Returns whether Opsdeck has resolved the incident because its problem was gone.
pub(super) fn has_recovered(issue: &Issue) -> bool {
    let is_automatic = (issue.status.as_ref()).is_some_and(|status| recovery::is_automatic(&status.resolution));
    is_automatic && issue.annotation(annotation::RESOLVED_BY).is_none()
}

fn resolve(record: &Record, ended_at: Timestamp, now: Timestamp) -> Next {
    let resolution = match record.expired {
        true => format!("expired: no news of the alert for {} hours", EXPIRY.as_hours()),
        false => format!(
            "{RECOVERED_PREFIX}the alert ended at {}",
            ended_at.strftime("%H:%M UTC")
        ),
    };
    let status = json!({"state": IssueState::Resolved, "resolvedAt": moment::format(now), "resolution": resolution});
    let plan = PlannedWrite::new(Verb::PatchStatus(json!({ "status": status })));
    Next::Transition(
        AuditAction::IssueResolved,
        plan.with_audit_detail("resolution", resolution),
    )
}

fn reopen() -> Next {
    let status = json!({"state": IssueState::Detected, "resolvedAt": null, "resolution": null});
    let plan = PlannedWrite::new(Verb::PatchStatus(json!({ "status": status })));
    Next::Transition(
        AuditAction::IssueReopened,
        plan.with_audit_detail("reason", "an alert fires again"),
    )
}
