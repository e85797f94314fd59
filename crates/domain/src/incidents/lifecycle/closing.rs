//! Decides how long an incident stays closed although its problem remains.
//!
//! One of two pods crashes, and Ana resolves the `high` incident. That counts only for the severity
//! and the namespaces that she has seen, so the incident reopens when the second pod crashes.

use super::{
    REOPEN_TIME,
    faults::{self, Fault},
    impacts::is_full,
    table::Seen,
    writes::{is_more_severe, severity_fields},
};
use crate::{
    incidents::{
        alerts::stored::has_room,
        evidence::observation::StoredIncidents,
        record::{
            annotations::{self, Edit},
            impact::{self, Closing, Impact},
            origin,
            state::State,
            status::closed_at,
        },
    },
    storage::object::{conditional, whole_second},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::Finding;
use opsdeck_resources::{Change, Issue, Typed as _, Verb};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use std::collections::BTreeSet;

/// A later diagnosis no longer shows the outage that the person has seen.
const MAX_RECORD_DELAY: SignedDuration = SignedDuration::from_mins(1);
/// The closing of a wider outage counts for all namespaces that the outage has reached.
const MAX_RECORDED_NAMESPACES: usize = 40;

/// Compares a finding with the closed incident of the same problem.
pub(super) fn compare(issue: &Issue, finding: &Finding, stored: &StoredIncidents<'_>, now: Timestamp) -> Seen {
    // A tenant cannot end the outage of others by closing its incident.
    let is_of_tenant = issue.namespace() != stored.own_namespace || origin::displaced_from(issue).is_some();
    let harms_others = is_of_tenant && finding.serving_since.is_none() && finding.foreign_objects().next().is_some();
    let seen = match State::of(issue).problem_ended_at() {
        Some(ended_at) if now < ended_at && !harms_others => return Seen::Outdated,
        Some(ended_at) if is_relapse(issue, ended_at, now) => Seen::Returned,
        Some(_) => return Seen::ReturnedLate,
        None if harms_others => Seen::HarmsOthers,
        None if !is_outgrown(issue) && !outgrows(finding, issue, stored.own_namespace) => return Seen::Unchanged,
        None if Some(now) < closed_at(issue) => return Seen::Outdated,
        None => Seen::Worse,
    };
    if faults::compare(issue, finding, stored) == Fault::Other {
        return Seen::OtherFault;
    }
    seen
}

/// Returns whether a problem reopens its incident. It does as long as the alert is open.
fn is_relapse(issue: &Issue, ended_at: Timestamp, now: Timestamp) -> bool {
    now.duration_since(ended_at) <= REOPEN_TIME || Some(now) < impact::alert_ends_at(issue)
}

/// Returns whether a problem is worse than at the closing, and the incident does not say so yet.
pub(super) fn outgrows(finding: &Finding, issue: &Issue, own_namespace: &str) -> bool {
    let has_remained = closed_at(issue).is_some() && State::of(issue).problem_ended_at().is_none();
    if !has_remained || finding.serving_since.is_some() || is_outgrown(issue) {
        return false;
    }
    is_more_severe(finding, issue) || (issue.namespace() == own_namespace && has_spread(finding, issue))
}

/// Returns the write that precedes the reopening for a worse problem, so that the first page has
/// the new severity. The mark lets a new process continue with the reopening.
pub(super) fn mark_outgrown(finding: &Finding, issue: &Issue, own_namespace: &str) -> Option<Change> {
    // A full Issue refuses the annotation, and must still reopen.
    if !outgrows(finding, issue, own_namespace) || !has_room(issue) {
        return None;
    }
    let mut patch = json!({});
    Edit::new().outgrown_closing(Some(closed_at(issue)?)).add_to(&mut patch);
    if is_more_severe(finding, issue) {
        patch["spec"] = severity_fields(finding);
    }
    Some(conditional(issue, Verb::Patch(patch)))
}

/// Returns whether the present closing has the mark of [`mark_outgrown`].
pub(super) fn is_outgrown(issue: &Issue) -> bool {
    let marked = annotations::outgrown_closing(issue);
    marked.is_some() && marked == closed_at(issue).map(whole_second)
}

/// Returns the record of a closing that has just happened, and is not stored yet.
pub(super) fn new_record(finding: &Finding, issue: &Issue, now: Timestamp) -> Option<Closing> {
    let at = closed_at(issue)?;
    let is_stored = Impact::of(issue).closing.is_some_and(|closing| closing.at == at);
    if is_stored || State::of(issue).problem_ended_at().is_some() || now.duration_since(at) > MAX_RECORD_DELAY {
        return None;
    }
    let namespaces: BTreeSet<_> = failing_namespaces(finding).map(short_hash).collect();
    (namespaces.len() <= MAX_RECORDED_NAMESPACES).then_some(Closing { at, namespaces })
}

fn has_spread(finding: &Finding, issue: &Issue) -> bool {
    let impact = Impact::of(issue);
    if let Some(closing) = impact.closing.filter(|it| Some(it.at) == closed_at(issue)) {
        return failing_namespaces(finding).any(|name| !closing.namespaces.contains(&short_hash(name)));
    }
    // A full record lacks some of the namespaces, which would undo every closing.
    let reached = impact.spread.unwrap_or_default();
    !is_full(&reached) && failing_namespaces(finding).any(|name| !reached.namespaces.contains_key(name))
}

fn failing_namespaces(finding: &Finding) -> impl Iterator<Item = &str> {
    let failing = finding.foreign_objects().filter(|it| !finding.has_released(it));
    failing.map(|object| object.namespace.as_str())
}

fn short_hash(namespace: &str) -> String {
    hex::encode(&Sha256::digest(namespace)[..4])
}
