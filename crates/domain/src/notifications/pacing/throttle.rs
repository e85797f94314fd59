//! Applies the `throttle` of a policy to the messages about one incident.

use crate::{
    formats::duration::{self, later},
    notifications::{
        record::{DeliveryRecord, Entry, EntrySubject, unsent::Reason},
        routing::route::{Route, object_hash},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    notification::{DeliveryState, EventKind},
    phrase,
};
use opsdeck_resources::{Issue, Severity};

/// The defaults of the ChatCLI operator, for values that are missing or invalid.
const DEDUPLICATION_WINDOW: SignedDuration = SignedDuration::from_mins(5);
const MAX_PER_HOUR: usize = 10;

/// Like [`throttled`], but never holds back a critical page.
pub(crate) fn throttled_page(
    route: &Route,
    message: (EventKind, &EntrySubject),
    issue: &Issue,
    record: &DeliveryRecord,
    now: Timestamp,
) -> Option<Reason> {
    if issue.spec.severity == Severity::Critical {
        return None;
    }
    throttled(route, message, issue, record, now)
}

/// Returns why a message with this event and subject is held back, and until when.
pub(crate) fn throttled(
    route: &Route,
    (event, subject): (EventKind, &EntrySubject),
    issue: &Issue,
    record: &DeliveryRecord,
    now: Timestamp,
) -> Option<Reason> {
    let throttle = route.throttle.as_ref()?;
    let within = |time: SignedDuration| {
        let is_recent = move |entry: &&Entry| now.duration_since(entry.at) < time;
        let is_counted = |entry: &&Entry| {
            let is_exempt = entry.is_edit() || entry.is_note() || entry.is_repetition();
            entry.channel == route.id && entry.state != DeliveryState::Skipped && !is_exempt
        };
        record.deliveries.iter().filter(is_counted).filter(is_recent)
    };
    let window = duration::parse(&throttle.deduplication_window).unwrap_or(DEDUPLICATION_WINDOW);
    if let Some(same) = within(window).rfind(|entry| entry.event == event && entry.subject == *subject) {
        return Some(Reason::Throttled {
            text: "The same message was sent within the deduplicationWindow of the policy.".into(),
            until: later(same.at, window),
        });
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
    Some(Reason::Throttled {
        text: phrase!("The policy allows {limit} messages per hour about one incident (maxPerHour)."),
        until: later(oldest, hour),
    })
}
