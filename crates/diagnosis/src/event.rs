//! Access to events.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Event;
use opsdeck_api::phrase;

use crate::Evidence;

/// Returns the last time at which an event happened.
pub(crate) fn event_time(event: &Event) -> Option<Timestamp> {
    let series = event
        .series
        .as_ref()
        .and_then(|series| series.last_observed_time.as_ref());
    series
        .map(|time| time.0)
        .or(event.last_timestamp.as_ref().map(|time| time.0))
        .or(event.event_time.as_ref().map(|time| time.0))
        .or(event.first_timestamp.as_ref().map(|time| time.0))
}

/// Returns the first time at which an event happened.
pub(crate) fn first_time(event: &Event) -> Option<Timestamp> {
    let first = event.first_timestamp.as_ref().map(|time| time.0);
    first
        .or(event.event_time.as_ref().map(|time| time.0))
        .or_else(|| event_time(event))
}

pub(crate) fn is_warning(event: &Event) -> bool {
    event.type_.as_deref() == Some("Warning")
}

pub(crate) fn has_reason(event: &Event, reasons: &[&str]) -> bool {
    event.reason.as_deref().is_some_and(|reason| reasons.contains(&reason))
}

/// Returns the message of an event, without the prefix that client-go adds when it merges events.
pub(crate) fn event_message(event: &Event) -> &str {
    let message = event.message.as_deref().unwrap_or_default();
    message
        .strip_prefix("(combined from similar events): ")
        .unwrap_or(message)
}

pub(crate) fn event_evidence(event: &Event) -> Evidence {
    let object = &event.involved_object;
    let source = phrase!(
        "event of {} {}",
        object.kind.as_deref().unwrap_or("object").to_lowercase(),
        object.name.as_deref().unwrap_or_default()
    );
    Evidence::new(source, event_message(event), event_time(event))
}
