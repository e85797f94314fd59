//! Decides which channels get an event, and when the throttle of a policy holds it back.

use crate::{
    formats::duration::{self, later},
    incidents::owners,
    notifications::{
        events::Event,
        record::{DeliveryRecord, Entry},
        reminder::Audience,
        routing::{
            Mismatch, is_pager, opens_alert, pages,
            route::{Route, object_hash},
            states_of, wants_end, why_no_rule,
        },
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::notification::{DeliveryState, EventKind};
use opsdeck_resources::{Issue, Severity};

/// The defaults of the ChatCLI operator, for values that are missing or invalid.
const DEDUPLICATION_WINDOW: SignedDuration = SignedDuration::from_mins(5);
const MAX_PER_HOUR: usize = 10;

pub(super) fn is_trigger(event: &Event) -> bool {
    opens_alert(event.kind, &event.state)
}

/// Returns None if a channel gets an event.
pub(super) fn why_not_selected(route: &Route, event: &Event, issue: &Issue, is_follower: bool) -> Option<Mismatch> {
    if is_follower && matches!(event.kind, EventKind::Acknowledged | EventKind::Resolved) {
        return None;
    }
    if is_pager(&route.kind) && !is_trigger(event) && event.kind != EventKind::Resolved {
        return Some(Mismatch::NotForPagers);
    }
    match &event.audience {
        Audience::Rules => why_no_rule(route, issue, &states_of(event.kind, &event.state)),
        audience if !is_named(route, audience) => Some(Mismatch::OtherAudience),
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
    is_trigger(event) && (event.audience != Audience::Rules || wants_end(route, issue))
}

/// Returns whether an audience names a channel.
pub(super) fn is_named(route: &Route, audience: &Audience) -> bool {
    match audience {
        Audience::Rules => false,
        Audience::Channels(names) => names.contains(&route.name),
        Audience::Policy(name) => route.policy.as_ref().is_some_and(|policy| policy.name == *name),
    }
}

/// Returns the reason why the `throttle` of a policy holds back an event, and until when.
pub(super) fn throttled(
    route: &Route,
    event: &Event,
    issue: &Issue,
    record: &DeliveryRecord,
    now: Timestamp,
) -> Option<(String, Timestamp)> {
    let throttle = route.throttle.as_ref()?;
    let is_urgent_page = is_pager(&route.kind) && (!is_trigger(event) || issue.spec.severity == Severity::Critical);
    let is_awaited_end = event.kind == EventKind::Resolved && record.followers.contains(&route.id);
    // Notes have their own limit, and must not use up that of the other messages.
    let is_note = matches!(event.kind, EventKind::Commented | EventKind::Corrected);
    if is_urgent_page || is_awaited_end || is_note || event.audience != Audience::Rules {
        return None;
    }
    let within = |time: SignedDuration| {
        let is_recent = move |entry: &&Entry| now.duration_since(entry.at) < time;
        let is_counted = |entry: &&Entry| {
            let is_exempt = entry.is_edit() || entry.is_note() || entry.is_repetition();
            entry.channel == route.id && entry.state != DeliveryState::Skipped && !is_exempt
        };
        record.deliveries.iter().filter(is_counted).filter(is_recent)
    };
    let window = duration::parse(&throttle.deduplication_window).unwrap_or(DEDUPLICATION_WINDOW);
    if let Some(same) = within(window).rfind(|entry| entry.event == event.kind && entry.subject == event.subject) {
        let reason = "The same message was sent within the deduplicationWindow of the policy.";
        return Some((reason.into(), later(same.at, window)));
    }
    let limit = usize::try_from(throttle.max_per_hour).ok();
    let limit = limit.filter(|limit| *limit > 0).unwrap_or(MAX_PER_HOUR);
    let hour = SignedDuration::from_hours(1);
    let object = object_hash(issue);
    let inherited = route.sent_about_deleted.iter().filter(|sent| sent.object == object);
    let inherited = inherited
        .map(|sent| sent.at)
        .filter(|at| now.duration_since(*at) < hour);
    let oldest = inherited
        .chain(within(hour).map(|entry| entry.at))
        .nth_back(limit - 1)?;
    let reason = format!("The policy allows {limit} messages per hour about one incident (maxPerHour).");
    Some((reason, later(oldest, hour)))
}
