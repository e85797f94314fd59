//! Shows who was told about an incident, or why nobody was.

pub mod acknowledgement;
mod deliveries;
pub mod why;

pub use self::deliveries::Deliveries;
use crate::{
    incidents::record::{impact, responses},
    notifications::{
        record::{DeliveryRecord, Entry},
        routing::{is_pager, route::Route},
        silences::Silences,
    },
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    access::Scope,
    notification::{ChannelStatus, EventKind},
};
use opsdeck_resources::{ChannelType, Issue, Severity, moment};

pub(crate) fn is_visible(channel: &str, scope: &Scope) -> bool {
    scope.contains(channel.split_once('/').map_or("", |(namespace, _)| namespace))
}

/// Returns the reason why nobody was told about an incident. `routes` are the `channels` that are
/// on.
pub fn why_nobody(issue: &Issue, channels: &[ChannelStatus], routes: &[Route], now: Timestamp) -> Phrase {
    if DeliveryRecord::of(issue).deliveries.is_empty() {
        return why::without_delivery(issue, channels, routes, now).text;
    }
    "No message has reached a channel. Each delivery names the reason.".into()
}

pub(crate) fn time(entry: &Entry) -> String {
    moment::format(entry.attempted_at.unwrap_or(entry.at))
}

/// Returns whether an incident has paged somebody, or is critical and not kept quiet. The second
/// needs no delivery, so it also holds without channels, and while they fail.
pub fn calls_for_person(issue: &Issue, silences: &Silences, now: Timestamp) -> bool {
    let effect = silences.on_issue(issue, now);
    if effect.silenced.is_some() || responses::snoozed_until(issue, now).is_some() || impact::is_old(issue) {
        return false;
    }
    let is_page = |entry: &Entry| {
        // Other pagers are connected through a webhook.
        let is_severe_webhook = entry.kind == ChannelType::Webhook && issue.spec.severity <= Severity::High;
        let is_urgent = is_pager(&entry.kind) || is_severe_webhook || entry.event == EventKind::Escalated;
        is_urgent && entry.is_call() && entry.is_sent_or_pending()
    };
    let is_critical = issue.spec.severity == Severity::Critical && effect.lowered(&issue.spec.severity).is_none();
    is_critical || DeliveryRecord::of(issue).deliveries.iter().any(is_page)
}
