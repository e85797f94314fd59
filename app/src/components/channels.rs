//! The state of the notification channels, and the messages about an incident.
//!
//! The responses are read as JSON values, because their derived parsers would enlarge the bundle.

use crate::{
    access::limit,
    components::{
        badge::{StateLabel, Tone},
        field::{count, list, text},
        format::plural,
        icon::Icon,
        notice::settings_notice,
        time::{format_duration, parse_time},
        timeline::{EventTone, TimelineBuilder},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::Role;
use serde_json::Value;

pub(crate) const CHANNELS_PATH: &str = "/notifications/channels";
/// The id of the section of the settings.
pub(crate) const SECTION: &str = "notifications";

const MAX_WARNINGS: usize = 3;

/// Returns the label of a `ChannelState`. A ready channel sends only if the server does.
pub(crate) fn state_label(state: &str, is_sending: bool) -> StateLabel {
    match state {
        "disabled" => StateLabel::enabled(false),
        "imported" => StateLabel::new(Tone::Waiting, Icon::Person, "Imported"),
        _ if !is_sending => StateLabel::new(Tone::Neutral, Icon::Ban, "Sends nothing"),
        "invalid" => StateLabel::new(Tone::Bad, Icon::Cross, "Invalid"),
        "failing" => StateLabel::new(Tone::Bad, Icon::Alert, "Failing"),
        _ => StateLabel::enabled(true),
    }
}

/// Warns of broken channels, or tells that nobody gets messages. Takes the `NotificationSettings`.
pub(crate) fn channel_notices(settings: &Value) -> AnyView {
    let calm = |text| settings_notice("dim who-acts", text, SECTION);
    let notice = text(settings, "/notice");
    if !notice.is_empty() {
        return calm(notice);
    }
    let channels = list(settings, "/channels");
    let mut warnings: Vec<_> = channels.iter().filter_map(warning).collect();
    if warnings.is_empty() && channels.iter().all(|channel| text(channel, "/state") != "ready") {
        return calm(match limit(Role::Viewer) {
            Some(_) => no_own_channel(),
            None => tr("No notification channel is on, so nobody is told about incidents."),
        });
    }
    if warnings.len() > MAX_WARNINGS {
        warnings = vec![tr_format!("{} notification channels do not work.", warnings.len())];
    }
    let warnings = warnings.iter().map(|text| settings_notice("notice bad", text, SECTION));
    warnings.collect_view().into_any()
}

/// A user who is limited to namespaces does not see the channels of the whole cluster.
pub(crate) fn no_own_channel() -> &'static str {
    tr("Your namespaces have no active notification channel of their own.")
}

fn warning(channel: &Value) -> Option<String> {
    let (id, reason) = (text(channel, "/id"), text(channel, "/message").trim_end_matches('.'));
    match text(channel, "/state") {
        "failing" => Some(tr_format!("The notification channel {} fails: {}.", id, reason)),
        "invalid" => Some(tr_format!("The notification channel {} is invalid: {}.", id, reason)),
        _ => None,
    }
}

/// Adds the reminders and the deliveries of the `IncidentNotifications`.
pub(crate) fn add_notifications(timeline: &mut TimelineBuilder, notifications: &Value) {
    for reminder in list(notifications, "/reminders") {
        let [at, event, detail] = ["/at", "/event", "/text"].map(|pointer| text(reminder, pointer));
        timeline.add(Some(at), EventTone::Bad, event_label(event), detail);
    }
    for delivery in list(notifications, "/deliveries") {
        let channel = text(delivery, "/channel");
        let (tone, title) = match text(delivery, "/state") {
            "sent" => (EventTone::Automation, tr_format!("Sent to {}", channel)),
            "summarized" => (EventTone::Automation, tr_format!("Sent to {} in a summary", channel)),
            "skipped" => (EventTone::Automation, tr_format!("Not sent to {}", channel)),
            "failed" => (EventTone::Bad, tr_format!("Not delivered to {}", channel)),
            _ => continue,
        };
        timeline.add(Some(text(delivery, "/at")), tone, title, delivery_detail(delivery));
    }
}

/// Lists the deliveries that have no result. They still change, so they are not in the timeline.
pub(crate) fn pending_deliveries(notifications: &Value) -> AnyView {
    let deliveries = list(notifications, "/deliveries").iter();
    let pending = deliveries.filter(|delivery| text(delivery, "/state") == "pending");
    let lines = pending.map(|delivery| {
        let (class, title) = match (text(delivery, "/message"), text(delivery, "/channel")) {
            ("", channel) => ("dim", tr_format!("Waiting to send to {}", channel)),
            (_, channel) => ("warn", tr_format!("Not yet delivered to {}", channel)),
        };
        view! { <p class=class>{format!("{title}: {}", delivery_detail(delivery))}</p> }
    });
    lines.collect::<Vec<_>>().into_any()
}

/// Returns a text such as "Incident opened · Slack · 2 attempts · 503 · next attempt after 4 s".
fn delivery_detail(delivery: &Value) -> String {
    let attempts = count(delivery, "/attempts");
    let [at, next] = ["/at", "/nextAttemptAt"].map(|pointer| parse_time(text(delivery, pointer)));
    let wait = next.zip(at).map(|(next, at)| next - at).filter(|wait| *wait > 0);
    let mut parts = vec![
        event_label(text(delivery, "/event")).to_owned(),
        type_label(text(delivery, "/type")).to_owned(),
    ];
    parts.extend((attempts > 1).then(|| plural(attempts, "attempt", "attempts")));
    parts.push(text(delivery, "/message").to_owned());
    parts.extend(wait.map(|wait| tr_format!("next attempt after {}", format_duration(wait))));
    parts.retain(|part| !part.is_empty());
    parts.join(" · ")
}

fn event_label(event: &str) -> &str {
    match event {
        "opened" => tr("Incident opened"),
        "reopened" => tr("Incident reopened"),
        "more_severe" => tr("Severity raised"),
        "acknowledged" => tr("Incident acknowledged"),
        "resolved" => tr("Incident resolved"),
        "approval_waiting" => tr("Approval needed"),
        "approval_expiring" => tr("Approval request expires soon"),
        "approval_ended" => tr("Approval request closed"),
        "fix_succeeded" => tr("Fix succeeded"),
        "fix_failed" => tr("Fix failed"),
        "fix_undone" => tr("Fix undone"),
        "escalated" => tr("Escalation"),
        "sla_warning" => tr("SLA at risk"),
        "sla_breached" => tr("SLA breached"),
        other => other,
    }
}

pub(crate) fn type_label(kind: &str) -> &str {
    match kind {
        "slack" => "Slack",
        "teams" => "Teams",
        "pagerduty" => "PagerDuty",
        "opsgenie" => "Opsgenie",
        "email" => "E-mail",
        "webhook" => "Webhook",
        other => other,
    }
}
