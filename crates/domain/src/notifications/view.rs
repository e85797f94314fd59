//! Shows who was told about an incident, or why nobody was.

pub mod acknowledgement;
pub mod why;

use crate::{
    fixes::view::masked_phrase,
    incidents::record::{impact, responses},
    masking,
    notifications::{
        record::{DeliveryRecord, Entry},
        routing::{is_pager, route::Route},
        silences::Silences,
        texts::render::headline,
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    access::Scope,
    incident::{Paged, TimelineItem},
    notification::{ChannelStatus, Delivery, DeliveryState, EventKind},
};
use opsdeck_resources::{ChannelType, Issue, Severity, moment};

const SAME_PAGE: SignedDuration = SignedDuration::from_mins(1);

/// Returns the deliveries of an incident, oldest first.
pub fn deliveries(issue: &Issue, scope: &Scope) -> Vec<Delivery> {
    let delivery = |entry: Entry| Delivery {
        event: entry.event,
        only_alert: entry.is_only_about_alert(),
        kind: entry.kind.to_string(),
        state: entry.state,
        at: time(&entry),
        attempts: entry.attempts,
        next_attempt_at: entry.retry_at.filter(|_| entry.is_pending()).map(moment::format),
        message: masked_phrase(&entry.message),
        channel: entry.channel,
    };
    entries(issue, scope).into_iter().map(delivery).collect()
}

/// Returns None unless a message has woken somebody.
pub fn paged(issue: &Issue) -> Option<Paged> {
    let record = DeliveryRecord::of(issue);
    let pages = record.deliveries.iter().filter(|entry| entry.has_paged(issue));
    let latest = pages.max_by_key(|entry| (entry.at, is_pager(&entry.kind)))?;
    Some(Paged {
        times: self::pages(issue)
            .into_iter()
            .map(|(at, _)| moment::format(at))
            .collect(),
        kind: latest.kind.to_string(),
    })
}

/// Returns the time and the channel of each page, oldest first. Those of one minute count once.
pub(crate) fn pages(issue: &Issue) -> Vec<(Timestamp, ChannelType)> {
    let record = DeliveryRecord::of(issue);
    let pages = record.deliveries.iter().filter(|entry| entry.has_paged(issue));
    let mut pages: Vec<_> = pages
        .map(|entry| (entry.attempted_at.unwrap_or(entry.at), entry.kind.clone()))
        .collect();
    pages.sort_by_key(|(at, kind)| (*at, !is_pager(kind)));
    pages.dedup_by(|(later, _), (first, _)| later.duration_since(*first) < SAME_PAGE);
    pages
}

/// Returns the deliveries of an incident as entries of its timeline.
pub fn timeline(issue: &Issue, scope: &Scope) -> Vec<TimelineItem> {
    let item = |entry: &Entry| {
        let result = match entry.state {
            DeliveryState::Pending => "waits to be sent to",
            DeliveryState::Sent => "was sent to",
            DeliveryState::Summarized if entry.is_grouped => "was added to an open alert of",
            DeliveryState::Summarized => "was sent in a summary to",
            DeliveryState::Failed => "could not be sent to",
            DeliveryState::Skipped => "was not sent to",
        };
        let detail = format!("\"{}\" {result} {}. {}", headline(entry), entry.channel, entry.message);
        TimelineItem {
            timestamp: time(entry),
            kind: "notification".into(),
            detail: masking::text(detail.trim_end()).into_owned(),
        }
    };
    entries(issue, scope).iter().map(item).collect()
}

/// Returns the deliveries. Of a channel outside the scope, only the type and the result are left.
fn entries(issue: &Issue, scope: &Scope) -> Vec<Entry> {
    let mut entries = DeliveryRecord::of(issue).deliveries.into_known();
    for entry in &mut entries {
        if !is_visible(&entry.channel, scope) {
            entry.channel = entry.kind.to_string();
            entry.message = Phrase::default();
        }
    }
    entries
}

pub(crate) fn is_visible(channel: &str, scope: &Scope) -> bool {
    scope.contains(channel.split_once('/').map_or("", |(namespace, _)| namespace))
}

/// Returns whether a message about an incident was sent or is waiting.
pub fn is_anybody_told(issue: &Issue) -> bool {
    DeliveryRecord::of(issue)
        .deliveries
        .iter()
        .any(Entry::is_sent_or_pending)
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
