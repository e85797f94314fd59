//! Gives people one message for two events that belong together: the start with the request to
//! approve its fix, and the success of the fix with the end.
//!
//! The first message of such a pair is held for a moment. Pagers and webhooks get each event at
//! once.

use crate::{
    fixes::{self, FixState},
    formats::duration::later,
    incidents::record::{origin, status::is_open},
    notifications::{
        events::{Event, Incident},
        pacing::is_read_by_people,
        record::{DeliveryRecord, Entry},
        routing::{self, route::Route},
        texts::template,
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    notification::{DeliveryState, EventKind},
};
use opsdeck_resources::{ApprovalState, IssueState};

const MAX_HOLD: SignedDuration = SignedDuration::from_secs(3);

/// Returns whether an earlier message to the channel has the content of a new event.
pub(super) fn is_covered(event: &Event, route: &Route, incident: &Incident<'_>, record: &DeliveryRecord) -> bool {
    if event.is_first_level {
        return record.has_start(&route.id);
    }
    let last = record.deliveries.iter().rfind(|entry| entry.channel == route.id);
    if event.is_with_reopening {
        return last.is_some_and(|last| last.event == EventKind::Reopened && last.is_pending());
    }
    let Some(last) = last.filter(|_| may_omit(event.kind, route)) else {
        return false;
    };
    match event.kind {
        // A start has the link to one request.
        EventKind::ApprovalWaiting => {
            let states = incident.requests.iter().map(|(request, _)| request.current_state());
            last.is_start() && last.is_held() && states.filter(|state| *state == ApprovalState::Pending).count() == 1
        }
        EventKind::FixSucceeded => {
            !is_open(incident.issue) && last.event == EventKind::Resolved && last.is_sent_or_pending()
        }
        _ => false,
    }
}

/// Adds a message to the record. An end replaces the held success of its fix.
pub(super) fn enqueue(record: &mut DeliveryRecord, mut entry: Entry, route: &Route, now: Timestamp) {
    let is_first_of_pair = match entry.event {
        EventKind::Opened | EventKind::Reopened => may_omit(EventKind::ApprovalWaiting, route),
        kind => kind == EventKind::FixSucceeded && may_omit(kind, route),
    };
    let is_end = entry.event == EventKind::Resolved;
    record.deliveries.retain_mut(|earlier| {
        let is_held = earlier.channel == route.id && earlier.is_held();
        earlier.held_until.take_if(|_| is_held);
        !(is_held && is_end && earlier.event == EventKind::FixSucceeded)
    });
    entry.end(DeliveryState::Pending, Phrase::default());
    entry.held_until = is_first_of_pair.then(|| later(now, MAX_HOLD));
    record.deliveries.push(entry);
}

/// Releases the held messages that have waited long enough, or whose second event cannot come.
pub(super) fn release(
    record: &mut DeliveryRecord,
    incident: &Incident<'_>,
    events: &[Event],
    routes: &[&Route],
    now: Timestamp,
) {
    use FixState::{Applying, Approved, Suggested, Verifying};
    let issue = incident.issue;
    let needs_no_approval = |plan| matches!(fixes::state(plan), Suggested | Approved | Applying | Verifying);
    for entry in record.deliveries.iter_mut().filter(|entry| entry.is_held()) {
        let has_rule = |state| {
            let mut routes = routes.iter().filter(|route| route.id == entry.channel);
            routes.any(|route| routing::has_rule(route, issue, std::slice::from_ref(state)))
        };
        let is_second_expected = if entry.is_start() {
            (origin::is_diagnosed(issue) || origin::is_from_alert(issue))
                && has_rule(&IssueState::Remediating)
                && !events.iter().any(|event| event.kind == EventKind::ApprovalWaiting)
                && !incident.plans.iter().copied().any(needs_no_approval)
        } else {
            has_rule(&IssueState::Resolved)
        };
        // The clock of the former leader can be ahead.
        let is_in_time = |until: &Timestamp| now < *until && *until <= later(now, MAX_HOLD);
        entry.held_until = (entry.held_until).filter(|until| is_in_time(until) && is_second_expected && is_open(issue));
    }
}

/// A policy with a template for an event keeps the message of that event.
fn may_omit(kind: EventKind, route: &Route) -> bool {
    is_read_by_people(&route.kind) && template::of(&route.templates, kind).is_none()
}
