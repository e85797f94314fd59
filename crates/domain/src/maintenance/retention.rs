//! Decides which closed incidents and audit events are deleted.
//!
//! An Issue is deleted before its other objects, and only if it has not changed. So a reopened
//! incident loses nothing, and the next decision finds the objects that a crash has left.

mod events;
pub mod forecast;
mod incident;
mod needs;
mod outline;
#[cfg(test)]
mod tests;
pub mod usage;

pub use events::run_event;
pub use incident::{is_open_plan, is_open_request};
pub use needs::Reason;
pub use outline::Outline;

use crate::{
    fixes::takeover::ISSUE_FINALIZER, formats::duration, notifications::reminder::Policies,
    storage::object::conditional,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{
    AIInsight, Address, Anomaly, ApprovalRequest, AuditEvent, Change, Issue, Kind, PostMortem, RemediationPlan,
    ServiceLevelObjective, Typed, Verb,
};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const DAY: SignedDuration = SignedDuration::from_hours(24);

/// The shortest period. It exceeds the time for which controllers look back, and catches `12m` for
/// twelve months.
pub const MIN_PERIOD: SignedDuration = SignedDuration::from_hours(7 * 24);

/// The kinds that are deleted.
pub const KINDS: [Kind; 6] = [
    Kind::Issue,
    Kind::RemediationPlan,
    Kind::ApprovalRequest,
    Kind::AIInsight,
    Kind::Anomaly,
    Kind::AuditEvent,
];

/// The time for which objects are kept. None keeps them for ever.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Periods {
    /// Counted from the end of an incident.
    pub incidents: Option<SignedDuration>,
    pub audit_events: Option<SignedDuration>,
}

/// All stored objects that the decision depends on. Each list is newest first.
#[derive(Debug, Default)]
pub struct Objects<'a> {
    pub issues: Vec<&'a Issue>,
    pub plans: Vec<&'a RemediationPlan>,
    pub requests: Vec<&'a ApprovalRequest>,
    pub insights: Vec<&'a AIInsight>,
    pub anomalies: Vec<&'a Anomaly>,
    pub postmortems: Vec<&'a PostMortem>,
    pub audit_events: Vec<&'a AuditEvent>,
    pub objectives: Vec<&'a ServiceLevelObjective>,
    pub policies: Policies,
    /// The objects for which the memory has no room, in any order.
    pub ignored: Vec<(&'a Address, Outline)>,
}

#[derive(Debug, Default)]
pub struct Decision {
    /// The incidents, oldest first, and then the audit events.
    pub due: Vec<Removal>,
    /// The closed incidents that stay although their period has passed.
    pub kept: Vec<(ClosedIncident, Reason)>,
    /// The ignored objects that can be due. A decision needs all objects of a group.
    pub unread: Vec<Vec<Address>>,
}

#[derive(Debug)]
pub struct Removal {
    pub subject: Subject,
    /// In order. A change must not be written if an earlier one has failed.
    pub changes: Vec<Change>,
}

#[derive(Debug, Eq, PartialEq)]
pub enum Subject {
    Incident(ClosedIncident),
    /// Plans, requests, insights or anomalies without an Issue.
    Orphans,
    AuditEvent,
    /// The audit event of an earlier run. Its deletion is not audited, or the events would never
    /// end.
    RunEvent,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ClosedIncident {
    pub namespace: String,
    pub name: String,
    pub description: String,
    pub ended_at: Timestamp,
}

/// Numbers of objects.
pub type Counts = BTreeMap<Kind, usize>;

impl Periods {
    pub fn is_off(self) -> bool {
        self == Self::default()
    }
}

impl Decision {
    /// Returns the numbers of the objects that are due.
    pub fn counts(&self) -> Counts {
        let mut counts = Counts::new();
        let changes = self.due.iter().flat_map(|removal| &removal.changes);
        for change in changes.filter(|change| matches!(change.verb, Verb::Delete)) {
            *counts.entry(change.address.kind).or_default() += 1;
        }
        counts
    }
}

pub fn decide(periods: Periods, objects: &Objects<'_>, now: Timestamp) -> Decision {
    let cutoff = |period| now.checked_sub(period).unwrap_or(Timestamp::MIN);
    let incidents = incident::group(objects);
    let mut decision = Decision::default();
    if let Some(cutoff) = periods.incidents.map(cutoff) {
        let needs = needs::Needs::new(objects, now);
        let ended = incidents
            .iter()
            .filter_map(|incident| Some((incident.ended_at()?, incident)));
        let mut old: Vec<_> = ended.filter(|(ended_at, _)| *ended_at < cutoff).collect();
        old.sort_by_key(|(ended_at, _)| *ended_at);
        for (ended_at, incident) in old {
            if !incident.ignored.is_empty() {
                if !incident.is_open() {
                    let addresses = incident.ignored.iter().map(|&(address, _)| address.clone());
                    decision.unread.push(addresses.collect());
                }
                continue;
            }
            match (needs.reason(incident), incident.describe(ended_at)) {
                (Some(reason), closed) => decision.kept.extend(closed.map(|closed| (closed, reason))),
                (None, closed) => decision.due.push(Removal {
                    subject: closed.map_or(Subject::Orphans, Subject::Incident),
                    changes: incident.deletions(),
                }),
            }
        }
    }
    if let Some(cutoff) = periods.audit_events.map(cutoff) {
        (decision.due).extend(events::due(&objects.audit_events, &incidents, cutoff, now));
        for (address, outline) in &objects.ignored {
            if address.kind == Kind::AuditEvent && outline.time.is_some_and(|time| time < cutoff) {
                decision.unread.push(vec![Address::clone(address)]);
            }
        }
    }
    decision.due.retain(|removal| !removal.changes.is_empty());
    decision
}

/// Returns the write that completes a deletion which waits for the ChatCLI operator. The operator
/// may be uninstalled. `deleted` is the response to the deletion.
pub fn release(address: &Address, deleted: &Value) -> Option<Change> {
    let metadata = &deleted["metadata"];
    let finalizers = metadata["finalizers"].as_array()?;
    let others: Vec<_> = finalizers.iter().filter(|name| *name != ISSUE_FINALIZER).collect();
    (metadata["deletionTimestamp"].is_string() && others.len() < finalizers.len()).then(|| Change {
        address: address.clone(),
        precondition: metadata["resourceVersion"].as_str().map(str::to_owned),
        verb: Verb::Patch(json!({"metadata": {"finalizers": others}})),
    })
}

/// Formats a period as the flags take it, such as `90d`.
pub fn format_period(period: SignedDuration) -> String {
    match period.as_secs() % DAY.as_secs() {
        0 => format!("{}d", period.as_secs() / DAY.as_secs()),
        _ => duration::format(period),
    }
}

/// Returns the conditional deletion of an object. None if its deletion has started already, and
/// waits for the finalizers of others.
fn deletion(object: &impl Typed) -> Option<Change> {
    let metadata = object.meta();
    let mut finalizers = metadata.finalizers.iter().flatten();
    let can_proceed = metadata.deletion_timestamp.is_none() || finalizers.any(|name| name == ISSUE_FINALIZER);
    can_proceed.then(|| conditional(object, Verb::Delete))
}
