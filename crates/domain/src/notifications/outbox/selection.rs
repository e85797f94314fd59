//! Decides which chats and webhooks get an event, and when the throttle of a policy holds it back.

use crate::{
    incidents::record::owners,
    notifications::{
        events::Event,
        pacing,
        record::{DeliveryRecord, unsent::Reason},
        reminder::Audience,
        routing::{Mismatch, opens_alert, pages, route::Route, states_of, wants_end, why_no_rule},
    },
};
use jiff::Timestamp;
use opsdeck_api::notification::EventKind;
use opsdeck_resources::Issue;

/// Returns None if a channel gets an event.
pub(super) fn why_not_selected(route: &Route, event: &Event, issue: &Issue, is_follower: bool) -> Option<Mismatch> {
    if is_follower && matches!(event.kind, EventKind::Acknowledged | EventKind::Resolved) {
        return None;
    }
    match &event.audience {
        Audience::Rules => why_no_rule(route, issue, &states_of(event.kind, &event.state)),
        audience if !audience.names(route) => Some(Mismatch::OtherAudience),
        _ if !owners::selects(&route.owners, issue) => Some(Mismatch::Owner),
        _ => None,
    }
}

/// Returns None if a channel gets the notes and corrections of an incident.
pub(super) fn why_no_note(route: &Route, record: &DeliveryRecord) -> Option<Mismatch> {
    if pages(route) {
        return Some(Mismatch::NotForPagers);
    }
    (!record.has_told(&route.id)).then_some(Mismatch::NotTold)
}

/// Returns whether a channel that gets this event must also get the acknowledgement and the end.
pub(super) fn follows(route: &Route, event: &Event, issue: &Issue) -> bool {
    opens_alert(event.kind, &event.state) && (event.audience != Audience::Rules || wants_end(route, issue))
}

/// Returns the reason why the `throttle` of a policy holds back an event.
pub(super) fn throttled(
    route: &Route,
    event: &Event,
    issue: &Issue,
    record: &DeliveryRecord,
    now: Timestamp,
) -> Option<Reason> {
    let is_awaited_end = event.kind == EventKind::Resolved && record.followers.contains(&route.id);
    // Notes have their own limit, and must not use up that of the other messages.
    let is_note = matches!(event.kind, EventKind::Commented | EventKind::Corrected);
    if is_awaited_end || is_note || event.audience != Audience::Rules {
        return None;
    }
    pacing::throttled(route, (event.kind, &event.subject), issue, record, now)
}
