//! The audit events with which `opsdeck fix` reports its changes.
//!
//! Whoever may create audit events in a namespace can write one. So a report has its own type and
//! kind of actor, is shown as not verified, and is no input of any decision.

use crate::{access::audit, formats::text};
use jiff::Timestamp;
use opsdeck_api::{
    audit::REPORTED_FIX,
    fix::{Fix, FixState},
};
use opsdeck_resources::{
    AuditEvent, AuditEventSpec, Change, Typed as _,
    audit_event::{Actor, AuditedResource},
    moment,
};

const DETAIL: &str = "report";
const MAX_CHARS: usize = 1000;

/// Returns the write that stores a report. `about` is the incident, or else the changed object.
pub fn event(about: AuditedResource, user: &str, report: &str, now: Timestamp) -> Change {
    let incident = (about.kind == "Issue").then(|| about.name.clone());
    let spec = AuditEventSpec {
        event_type: REPORTED_FIX.into(),
        actor: Actor {
            kind: "terminal".into(),
            name: format!("{user} (opsdeck fix)"),
            controller: String::new(),
        },
        resource: about,
        details: [(DETAIL.to_owned(), one_line(report))].into(),
        severity: "warning".into(),
        correlation_id: incident.unwrap_or_default(),
        timestamp: Some(moment::format(now).as_str().into()),
    };
    audit::create_event(format!("audit-{}-terminal", now.as_nanosecond()), spec)
}

/// Returns the author and the text of a report. None for other events.
pub fn describe(AuditEvent { spec, .. }: &AuditEvent) -> Option<String> {
    let report = spec.details.get(DETAIL).filter(|_| spec.event_type == REPORTED_FIX)?;
    Some(one_line(&format!("{}: {report}", spec.actor.name)))
}

/// Adds the newest report among the events of an incident to the withdrawn fix that it has
/// replaced. `fixes` are ordered newest first.
pub fn add_to_withdrawn(fixes: &mut [Fix], events: &[&AuditEvent]) {
    let reports = events.iter().filter(|event| event.spec.event_type == REPORTED_FIX);
    // The name has the time in nanoseconds.
    let Some(&newest) = reports.max_by_key(|event| (event.created(), event.name().to_owned())) else {
        return;
    };
    let replaced = fixes.iter_mut().find(|fix| {
        fix.state == FixState::Withdrawn && fix.proposed_at.as_deref().and_then(moment::parse) <= newest.created()
    });
    if let Some(fix) = replaced {
        fix.applied_instead = describe(newest);
    }
}

/// A second line could look like another entry of a timeline.
fn one_line(report: &str) -> String {
    text::shorten(&text::clean(report).replace('\n', " "), MAX_CHARS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::SignedDuration;
    use opsdeck_resources::Verb;
    use opsdeck_testkit::fixtures::noon;
    use serde_json::json;

    fn report(text: &str, at: Timestamp) -> AuditEvent {
        let Verb::Create(mut object) = event(AuditedResource::default(), "ana", text, at).verb else {
            panic!("not a create");
        };
        object["metadata"]["creationTimestamp"] = json!(at);
        serde_json::from_value(object).unwrap()
    }

    #[test]
    fn newest_report_joins_the_replaced_fix() {
        let minute = |count: i64| noon() + SignedDuration::from_mins(count);
        let mut fixes = [9, 1, 0].map(|count| Fix {
            state: FixState::Withdrawn,
            proposed_at: Some(moment::format(minute(count))),
            ..Fix::default()
        });
        let events = [report("Applied.", minute(2)), report("Fixed.", minute(3))];
        add_to_withdrawn(&mut fixes, &[&events[0], &events[1]]);
        assert_eq!(
            fixes.map(|fix| fix.applied_instead),
            [None, Some("ana (opsdeck fix): Fixed.".to_owned()), None]
        );
    }
}
