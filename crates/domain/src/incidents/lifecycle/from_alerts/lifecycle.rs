//! Brings the status of an incident in line with its stored alerts.

use crate::{
    access::audit::AuditAction,
    formats::duration::later,
    incidents::{
        alerts::{
            notes::{NO_ANOMALY, OUTWEIGHED},
            stored::{AlertRecord, EXPIRY, has_room},
        },
        lifecycle::{REOPEN_TIME, recovery},
        record::{
            annotations::{Edit, recovered_at},
            containment::{self, is_contained},
            ending::{self, Ending},
            origin,
            status::{self, is_open},
        },
    },
    storage::{
        imported,
        object::whole_second,
        planned_write::{PlannedWrite, annotations_patch},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{incident::NUMBER_LABEL, phrase};
use opsdeck_resources::{Issue, IssueState, Typed as _, Verb};

/// After the end of its most severe alerts, an incident waits this long for the end of the others.
const MAX_WAIT_FOR_MINOR_ALERTS: SignedDuration = SignedDuration::from_mins(30);
/// A recovery outweighs alerts when it has lasted this long, and no alert has arrived meanwhile.
const OUTWEIGH_TIME: SignedDuration = SignedDuration::from_mins(2);
/// The window in which the ChatCLI operator groups Anomalies.
const ANOMALY_WINDOW: SignedDuration = SignedDuration::from_mins(10);

/// The next thing to do for an incident.
#[derive(Debug)]
pub enum Next {
    /// Sets the number of the incident. Only the leader can choose a unique one.
    Number,
    Update(Verb),
    /// Resolves or reopens the incident, with an audit event.
    Transition(AuditAction, PlannedWrite),
    /// Nothing is to do until the incident changes, or until this time.
    WaitUntil(Timestamp),
}

/// Returns None for an incident that is up to date, and in which nothing can expire.
///
/// The clock can jump, so firing alerts last for at least `time_to_expiry`, whatever `now` is.
pub fn next(issue: &Issue, time_to_expiry: SignedDuration, now: Timestamp) -> Option<Next> {
    if origin::is_declared(issue) && issue.status.is_some() && issue.label(NUMBER_LABEL).is_none() {
        return Some(Next::Number);
    }
    let record = AlertRecord::of(issue)?;
    let due = anomalies_end_at(issue, &record);
    if due.is_some_and(|due| due <= now) {
        let ids = record.from_anomalies.iter().copied().collect();
        let annotations = record.with_ends(ids, NO_ANOMALY, issue, now)?;
        return Some(Next::Update(Verb::Patch(annotations_patch(annotations))));
    }
    match next_status(issue, record, time_to_expiry, now) {
        Some(Next::WaitUntil(at)) => Some(Next::WaitUntil(due.map_or(at, |due| due.min(at)))),
        next => next.or(due.map(Next::WaitUntil)),
    }
}

/// An Anomaly from before a repair ends at once, because it would reopen the incident.
fn anomalies_end_at(issue: &Issue, record: &AlertRecord) -> Option<Timestamp> {
    let last = record.anomaly_at.filter(|_| !record.from_anomalies.is_empty())?;
    match is_open(issue) {
        true => last.checked_add(ANOMALY_WINDOW).ok(),
        false => repaired_at(issue),
    }
}

fn next_status(issue: &Issue, mut record: AlertRecord, time_to_expiry: SignedDuration, now: Timestamp) -> Option<Next> {
    let is_own = origin::is_from_alert(issue);
    // The diagnosis can take over an incident before it has a number.
    if origin::cause(issue).is_some() && issue.label(NUMBER_LABEL).is_none() {
        return Some(Next::Number);
    }
    let ended_at = record.ended_at(issue);
    if !is_open(issue) {
        let due = match repaired_at(issue) {
            Some(at) => at.checked_add(REOPEN_TIME).ok(),
            None => (is_own && has_recovered(issue)).then_some(now),
        };
        let due = due.filter(|_| ended_at.is_none())?;
        return Some(if due <= now {
            reopen(issue, now)
        } else {
            Next::WaitUntil(due)
        });
    }
    let stored = issue.status.as_ref().filter(|status| status.detected_at.is_some());
    if is_own && stored.is_none() {
        return Some(Next::Update(status::detected(issue, record.started_at())));
    }
    if let Some(reset) = ending::reset(issue, now) {
        return Some(Next::Update(reset));
    }
    // The end of an imported alert goes to the original. Its expiry here would be a false message.
    let imported_at = imported::imported_at(issue);
    let expires_at = record.expires_at().filter(|_| imported_at < Some(record.received_at));
    let expires_at = expires_at.map(|at| at.max(later(now, time_to_expiry)));
    if expires_at.is_some_and(|at| at <= now) {
        record.expire(now);
        let annotations = record.into_annotations(Some(issue))?;
        return Some(Next::Update(Verb::Patch(annotations_patch(annotations))));
    }
    if let Some(due) = outweighed_at(issue, &record) {
        if now < due {
            return Some(Next::WaitUntil(due));
        }
        let ids = record.about_state.iter().copied().collect();
        let annotations = record.with_ends(ids, OUTWEIGHED, issue, now)?;
        return Some(Next::Update(Verb::Patch(annotations_patch(annotations))));
    }
    let ended_at = ended_at.filter(|_| !is_contained(issue));
    let ended_at = ended_at.and(ended_at.max(containment::ended_at(issue)));
    // After a person has reopened the incident, only a person tells that it is over.
    let is_reopened = origin::is_reopened_by_person(issue);
    let end = ended_at.filter(|_| !record.expired && !is_reopened).map(whole_second);
    // A full Issue refuses the annotation, and must still be resolved.
    if is_own && (end.is_none() || has_room(issue)) && end != recovered_at(issue) {
        let edit = match end {
            Some(end) => Edit::new().recovered(end),
            None => recovery::relapse(issue, record.firing_since(), now),
        };
        return Some(Next::Update(edit.patch()));
    }
    // The proof of a running fix resolves the incident.
    let is_held = is_reopened || stored.is_some_and(|status| status.state == IssueState::Remediating);
    let Some(ended_at) = ended_at.filter(|_| is_own && !is_held) else {
        return expires_at.map(Next::WaitUntil);
    };
    let due = ended_at.checked_add(MAX_WAIT_FOR_MINOR_ALERTS).ok()?;
    Some(match record.firing.is_empty() || due <= now {
        true => resolve(issue, &record, ended_at, now),
        false => Next::WaitUntil(due),
    })
}

/// Returns when the alerts about the state of the object end. The diagnosis must have seen both
/// the failure and the recovery: otherwise the alerts mean something that it does not see.
fn outweighed_at(issue: &Issue, record: &AlertRecord) -> Option<Timestamp> {
    let recovered_at = recovered_at(issue).filter(|_| origin::is_diagnosed(issue) && !record.about_state.is_empty())?;
    recovered_at.max(record.received_at).checked_add(OUTWEIGH_TIME).ok()
}

/// Returns whether Opsdeck has resolved the incident because its problem was gone.
pub(super) fn has_recovered(issue: &Issue) -> bool {
    ending::of(issue).is_some_and(Ending::is_verified)
}

/// Returns the time of the resolution, if the diagnosis saw the workload serve again.
///
/// Alerts lag behind the cluster. A late one joins such an incident, and reopens it only if it
/// still fires after [`REOPEN_TIME`].
pub(super) fn repaired_at(issue: &Issue) -> Option<Timestamp> {
    let is_repaired = origin::is_diagnosed(issue) && has_recovered(issue) && recovered_at(issue).is_some();
    issue.status.as_ref()?.resolved_at.filter(|_| is_repaired)
}

fn reopen(issue: &Issue, now: Timestamp) -> Next {
    let mut write = status::reopened(issue, &IssueState::Detected, "an alert fires again", now);
    if origin::is_diagnosed(issue) {
        write = write.followed_by(recovery::relapse(issue, None, now).reopened_by_alert().patch());
    }
    Next::Transition(AuditAction::IssueReopened, write)
}

fn resolve(issue: &Issue, record: &AlertRecord, ended_at: Timestamp, now: Timestamp) -> Next {
    let ended = phrase!("the alert resolved at {}", ended_at.strftime("%H:%M UTC"));
    let (ending, text) = if record.expired {
        (
            Ending::Expired,
            phrase!("no news of the alert for {} hours", EXPIRY.as_hours()),
        )
    } else if record.firing.is_empty() {
        (Ending::Recovered, ended)
    } else {
        (Ending::Recovered, phrase!("{ended}; less severe alerts still fire"))
    };
    Next::Transition(AuditAction::IssueResolved, status::resolved(issue, ending, text, now))
}
