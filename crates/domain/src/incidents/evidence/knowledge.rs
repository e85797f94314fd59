//! Decides whether a finding may replace the stored cause of an incident.
//!
//! A CronJob fails with `ZeroDivisionError`, and its pod is deleted. The next diagnosis sees only
//! that the Job has failed. It has less data, and no news, so the stored cause stays.

use super::{errors, report};
use crate::incidents::record::{origin, status};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::diagnosis::{Certainty, EvidenceOrigin, IncidentDiagnosis};
use opsdeck_diagnosis::{Cause, Finding};
use opsdeck_resources::{AIInsight, Issue, moment};

/// After a rollback, the errors of the replaced pods stay in the signals for up to this time.
const MAX_ECHO_TIME: SignedDuration = SignedDuration::from_mins(5);

/// Returns whether the stored report of an incident knows more than a finding about its object.
pub(crate) fn outlasts(issue: &Issue, insight: &AIInsight, finding: &Finding, now: Timestamp) -> bool {
    let (stored, cause) = (report::stored(insight), origin::cause(issue));
    let is_current = stored.cause_name.as_deref().is_none_or(|name| Some(name) == cause);
    let checked_at = stored.checked_at.as_deref().and_then(moment::parse);
    if stored.certainty.is_none() || !is_current || !report::is_verified(insight) {
        return false;
    }
    let is_own = |namespace: &str| [finding.resource.namespace.as_str(), ""].contains(&namespace);
    let mut found = finding.situation.errors.iter();
    if found.any(|error| is_own(&error.container.namespace) && errors::is_new(&stored, error)) {
        return false;
    }
    let is_changed = finding.revision != stored.revision || finding.changes.iter().any(|it| it.time > checked_at);
    if cause != Some(finding.cause.name()) {
        // The pods of a new revision can fail in another way, without logging anything.
        let is_of_new_pods = is_changed && finding.evidence.iter().any(|fact| fact.object.kind == "Pod");
        // The successor of a deleted pod is not ready at first, and shows the reason only later.
        let is_young = |at| now.duration_since(at) <= MAX_ECHO_TIME;
        let is_too_early = finding.cause == Cause::UnknownCause && finding.situation.newest_pod.is_some_and(is_young);
        return finding.cause.is_general()
            && !is_of_new_pods
            && (is_too_early || lacks_source(&stored, finding))
            && !has_moved_on(&stored, finding, now);
    }
    if is_changed && new_revision_fails(&stored, finding, now) {
        return false;
    }
    // The suspects of an earlier outage do not explain this one.
    let is_same_outage = checked_at >= status::outage(issue).relapsed_at();
    lacks_source(&stored, finding) || (is_same_outage && Some(finding.certainty) < stored.certainty)
}

/// Returns whether the log, the Event or the pod on which a report rests is missing.
fn lacks_source(stored: &IncidentDiagnosis, finding: &Finding) -> bool {
    let is_log = |origin: EvidenceOrigin| origin == EvidenceOrigin::Log;
    let has_error = stored.logs().any(|log| log.error.is_some());
    let rests_on_log = stored.evidence.iter().any(|fact| fact.origin.is_some_and(is_log))
        || (has_error && stored.certainty != Some(Certainty::Shown) && stored.clues.iter().any(|it| is_log(it.origin)));
    let has_log =
        finding.evidence.iter().any(|fact| is_log(fact.origin)) || finding.clues.iter().any(|clue| is_log(clue.origin));
    if rests_on_log && !has_log && finding.certainty != Certainty::Shown {
        return true;
    }
    let Some(deciding) = stored.evidence.first() else {
        return false;
    };
    let situation = &finding.situation;
    if deciding.origin == Some(EvidenceOrigin::Event) {
        let has_event = finding.evidence.iter().any(|it| it.origin == EvidenceOrigin::Event);
        return !has_event && !situation.events.iter().any(|event| event.is_warning);
    }
    let is_of_pod = deciding.object.as_ref().is_some_and(|object| object.kind == "Pod");
    is_of_pod && !has_log && !finding.evidence.iter().any(|fact| fact.object.kind == "Pod")
}

/// Returns whether the workload is seen to fail without the stored error: its log lacks it,
/// or its crashed pods are ready.
fn has_moved_on(stored: &IncidentDiagnosis, finding: &Finding, now: Timestamp) -> bool {
    let was_ready = stored
        .logs()
        .any(|log| log.error.as_ref().is_some_and(|it| it.while_ready));
    let is_seen = !finding.situation.errors.is_empty() || (finding.cause.is_measured() && !was_ready);
    is_seen && has_settled(finding, now)
}

/// Returns whether the pods are too old for a finding to be about those that they have replaced.
fn has_settled(finding: &Finding, now: Timestamp) -> bool {
    let situation = &finding.situation;
    situation.replicas.is_some()
        && situation
            .newest_pod
            .is_some_and(|at| now.duration_since(at) > MAX_ECHO_TIME)
}

fn new_revision_fails(stored: &IncidentDiagnosis, finding: &Finding, now: Timestamp) -> bool {
    let situation = &finding.situation;
    let mut revisions = situation.errors.iter().filter_map(|it| it.release.as_ref()?.revision);
    let has_logged = finding.revision != stored.revision && revisions.any(|it| Some(it) == finding.revision);
    has_logged || has_settled(finding, now)
}
