//! The audit events that are deleted, and the one that records a run.

use super::{Counts, DAY, Periods, Removal, Subject, deletion, format_period, incident::Incident};
use crate::{
    access::{audit, session},
    incidents::record::imports,
};
use jiff::Timestamp;
use opsdeck_resources::{
    AuditEvent, AuditEventSpec, Change, Kind, Typed as _,
    audit_event::{Actor, AuditedResource},
};
use std::collections::HashSet;

const RUN_EVENT: &str = "retention_applied";

/// Returns the deletions of the events before `cutoff`, oldest first.
pub(super) fn due(
    events: &[&AuditEvent],
    incidents: &[Incident<'_>],
    cutoff: Timestamp,
    now: Timestamp,
) -> Vec<Removal> {
    // Controllers write the missing events of an open incident, plan or request again.
    let open = incidents.iter().filter(|incident| incident.is_open());
    let open: HashSet<_> = open.map(|incident| (incident.namespace, incident.name)).collect();
    // The server reads from this event which recording its incidents come from.
    let last_import = events.iter().find(|event| event.spec.event_type == imports::EVENT_TYPE);
    let is_needed = |event: &AuditEvent| {
        incidents_of(event).any(|name| open.contains(&(event.namespace(), name)))
            || ends_valid_session(event, now)
            || last_import.is_some_and(|last| std::ptr::eq(*last, event))
    };
    let old = (events.iter().copied().rev()).filter(|event| time(event).is_some_and(|at| at < cutoff));
    let removal = |event: &AuditEvent| Removal {
        subject: match event.spec.event_type.as_str() {
            RUN_EVENT => Subject::RunEvent,
            _ => Subject::AuditEvent,
        },
        changes: deletion(event).into_iter().collect(),
    };
    old.filter(|event| !is_needed(event)).map(removal).collect()
}

/// Returns the write that records what a run has deleted, in `namespace`.
pub fn run_event(deleted: &Counts, periods: Periods, actor: Actor, namespace: &str, now: Timestamp) -> Change {
    let counts = deleted.iter().map(|(kind, count)| (kind.plural(), count.to_string()));
    let periods = [
        ("keepIncidents", periods.incidents),
        ("keepAuditEvents", periods.audit_events),
    ];
    let periods = (periods.into_iter()).filter_map(|(key, period)| Some((key, format_period(period?))));
    let resource = AuditedResource::new("Cluster", namespace, "cluster");
    let event = AuditEventSpec {
        actor,
        details: counts.chain(periods).map(|(key, text)| (key.into(), text)).collect(),
        ..AuditEventSpec::new(RUN_EVENT, resource, now)
    };
    audit::create_event(format!("audit-{}-retention", now.as_nanosecond()), event)
}

pub(super) fn time(event: &AuditEvent) -> Option<Timestamp> {
    let happened_at = event.spec.timestamp.as_ref().and_then(|text| text.parse());
    happened_at.or(event.created())
}

fn incidents_of(event: &AuditEvent) -> impl Iterator<Item = &str> {
    let AuditEventSpec { resource, details, .. } = &event.spec;
    let about = (resource.kind == Kind::Issue.as_str()).then_some(&resource.name);
    let names = [about, Some(&event.spec.correlation_id), details.get("issue")];
    (names.into_iter().flatten().map(String::as_str)).filter(|name| !name.is_empty())
}

/// Without its sign-out, a copy of the cookie would work again. The added day allows for the clocks
/// of the replicas.
fn ends_valid_session(event: &AuditEvent, now: Timestamp) -> bool {
    let is_recent = |at| now.duration_since(at) <= session::MAX_LIFETIME + DAY;
    event.spec.event_type == session::SIGN_OUT_EVENT && time(event).is_some_and(is_recent)
}
