//! Gives the next fault of a workload its own incident, although the workload has not recovered.
//!
//! Ana has acknowledged that `wiki` is slow. Then all uploads fail with a new error, which her
//! acknowledgement must not hide. The new incident opens first, and names the one that it replaces,
//! so a failed write cannot leave the workload without an incident.

use super::{
    IncidentWrite,
    faults::{self, ONSET_TIME},
    table::Wait,
    watch::Watch,
    writes::is_more_severe,
};
use crate::{
    formats::duration::later,
    incidents::{
        alerts::stored::{has_running_fix, is_firing},
        evidence::observation::StoredIncidents,
        record::{
            annotations::{self, Edit},
            correction,
            ending::Ending,
            impact::affects_other_tenants,
            origin,
            responses::failed_at,
            state::State,
            status::{is_open, opened_at},
        },
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{WorkloadKind, diagnosis::Blame, phrase};
use opsdeck_diagnosis::Finding;
use opsdeck_resources::{Issue, Severity, Typed as _};
use std::iter;

/// The pods of a rollback or a restart can log other errors for a moment.
const SETTLE_TIME: SignedDuration = SignedDuration::from_secs(30);
/// The most incidents that follow each other within [`LIMIT_TIME`].
const MAX_INCIDENTS: usize = 12;
/// The same limit for errors that were logged once, because each crash can have another text.
const MAX_UNCONFIRMED_INCIDENTS: usize = 3;
const LIMIT_TIME: SignedDuration = SignedDuration::from_hours(1);

/// Returns whether a finding replaces an incident yet, and the next watch of that incident. None if
/// the finding is of the incident's fault.
pub(super) fn follow(
    issue: &Issue,
    finding: &Finding,
    earlier: Watch,
    stored: &StoredIncidents<'_>,
    now: Timestamp,
) -> (Option<Wait>, Watch) {
    let is_worse = is_more_severe(finding, issue);
    // A higher severity pages, and the error that has caused it must not page again.
    let mut watch = Watch {
        raised_at: earlier.raised_at.filter(|at| now.duration_since(*at) <= ONSET_TIME),
        ..Watch::default()
    };
    let is_next =
        watch.raised_at.is_none() && may_replace(issue, finding) && is_next_fault(issue, finding, stored, now);
    // The proof of a running fix judges the new error, and can undo its cause.
    let wait = match (is_next, has_running_fix(issue)) {
        (true, false) => {
            let since = *watch.next_fault_since.insert(earlier.next_fault_since.unwrap_or(now));
            Some(Wait::until(is_worse || now.duration_since(since) >= SETTLE_TIME))
        }
        (true, true) if !is_worse => Some(Wait::Lasts),
        (true, true) | (false, _) => None,
    };
    if wait.is_none() && is_worse {
        watch.raised_at = Some(now);
    }
    (wait, watch)
}

/// Returns each incident that has not ended yet, with the open one that replaces it.
pub(super) fn replaced<'a>(issues: &[&'a Issue]) -> Vec<(&'a Issue, &'a Issue)> {
    let with_earlier = |next: &&'a Issue| {
        let earlier = predecessor(next, issues)?;
        let is_reopened = opened_at(earlier) > next.created_or_zero();
        (State::of(earlier).problem_ended_at().is_none() && !is_reopened).then_some((earlier, *next))
    };
    issues
        .iter()
        .filter(|it| is_open(it))
        .filter_map(with_earlier)
        .collect()
}

pub(super) fn end(earlier: &Issue, next: &Issue, now: Timestamp) -> IncidentWrite {
    if !is_open(earlier) {
        return IncidentWrite::Update(Edit::new().superseded(now).write(earlier));
    }
    let text = phrase!("another problem remains ({})", next.spec.description);
    IncidentWrite::resolve(earlier, Ending::Superseded, text, now)
}

/// Returns the start of the fault of an incident. That of its finding can be the start of the
/// fault that it has replaced.
pub(super) fn began_at(issue: &Issue, finding: &Finding, stored: &StoredIncidents<'_>) -> Option<Timestamp> {
    let Some(earlier) = predecessor(issue, &stored.issues) else {
        return finding.since;
    };
    let logged_at = faults::deciding_error(finding).and_then(|error| error.time);
    let starts = finding.since.into_iter().chain(logged_at);
    starts.filter(|at| *at > opened_at(earlier)).min()
}

fn may_replace(issue: &Issue, finding: &Finding) -> bool {
    let lasts = match State::of(issue) {
        State::Open | State::HealthyAwaitingPerson { .. } => true,
        State::Closed(closure) => closure.problem_persists(),
        State::Recovering { .. } => false,
    };
    // Severities are ordered from critical to low.
    let severity = Severity::from(finding.severity.name());
    // An alert or a person tells of a fault that the diagnosis may not see, so its page must stay.
    let is_raised = issue.spec.severity < correction::found_severity(issue);
    let is_held = is_raised || is_firing(issue) || origin::is_reopened_by_person(issue);
    let is_disputed = is_held && severity > issue.spec.severity;
    // For other teams, the outage is the same whatever the workload logs.
    let is_shared = finding.foreign_objects().next().is_some() || affects_other_tenants(issue);
    let loses_service = severity.min(issue.spec.severity.clone()) <= Severity::High;
    lasts
        && loses_service
        && origin::is_diagnosed(issue)
        && WorkloadKind::is_top_level(&finding.resource.kind)
        && finding.serving_since.is_none()
        && !is_disputed
        && !is_shared
}

/// Returns whether a finding has a fault that neither an incident nor those before it have had.
fn is_next_fault(issue: &Issue, finding: &Finding, stored: &StoredIncidents<'_>, now: Timestamp) -> bool {
    let chain = || iter::successors(Some(issue), |it| predecessor(it, &stored.issues)).take(MAX_INCIDENTS);
    let onset_end = later(failed_at(issue), ONSET_TIME);
    let suspect = finding.changes.first().filter(|it| it.time > Some(onset_end));
    let blame = suspect.and_then(|it| it.blame);
    let error = faults::deciding_error(finding);
    let is_new = match error {
        Some(error) => chain().all(|known| faults::is_new_error(known, finding, error, stored)),
        // One fault can have several causes, as a leak first slows a program and then ends it.
        None => {
            blame == Some(Blame::Evidence)
                && !finding.cause.is_general()
                && chain().all(|known| origin::cause(known) != Some(finding.cause.name()))
        }
    };
    if !is_new {
        return false;
    }
    let limit = if blame.is_some() || error.is_some_and(|it| it.count > 1) {
        MAX_INCIDENTS
    } else {
        MAX_UNCONFIRMED_INCIDENTS
    };
    let is_recent = |it: &&Issue| now.duration_since(it.created_or_zero()) < LIMIT_TIME;
    chain().filter(is_recent).count() < limit
}

fn predecessor<'a>(issue: &Issue, issues: &[&'a Issue]) -> Option<&'a Issue> {
    let name = annotations::replaces(issue).filter(|name| *name != issue.name())?;
    let is_named = |other: &&Issue| other.name() == name && other.spec.resource == issue.spec.resource;
    issues
        .iter()
        .copied()
        .find(is_named)
        .filter(|it| origin::is_diagnosed(it))
}
