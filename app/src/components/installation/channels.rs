//! The state of the notification channels, and the messages about an incident.

use crate::{
    base::access::limit,
    components::{
        data::notice::settings_notice,
        details::badge::{StateLabel, Tone},
        text::{
            format::plural,
            icon::Icon,
            time::{format_duration, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    notification::{
        ChannelState, ChannelStatus, Delivery, DeliveryState, EventKind, IncidentNotifications, NotificationSettings,
    },
};

pub(crate) const CHANNELS_PATH: &str = "/notifications/channels";
/// The id of the section of the settings.
pub(crate) const SECTION: &str = "notifications";

const MAX_WARNINGS: usize = 3;

/// Returns the label of a `ChannelState`. A ready channel sends only if the server does.
pub(crate) fn state_label(state: ChannelState, is_sending: bool) -> StateLabel {
    match state {
        ChannelState::Disabled => StateLabel::enabled(false),
        ChannelState::Imported => StateLabel::new(Tone::Waiting, Icon::Person, "Imported"),
        _ if !is_sending => StateLabel::new(Tone::Neutral, Icon::Ban, "Sends nothing"),
        ChannelState::Invalid => StateLabel::new(Tone::Bad, Icon::Cross, "Invalid"),
        ChannelState::Failing => StateLabel::new(Tone::Bad, Icon::Alert, "Failing"),
        _ => StateLabel::enabled(true),
    }
}

/// Warns of broken channels, or tells that nobody gets messages.
pub(crate) fn channel_notices(settings: &NotificationSettings) -> AnyView {
    let calm = |text| settings_notice("dim who-acts", text, SECTION);
    let notice = settings.notice.as_str();
    if !notice.is_empty() {
        return calm(notice);
    }
    let channels = &settings.channels;
    let mut warnings: Vec<_> = channels.iter().filter_map(warning).collect();
    if warnings.is_empty() && channels.iter().all(|channel| channel.state != ChannelState::Ready) {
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

pub(crate) fn warning(channel: &ChannelStatus) -> Option<String> {
    let (id, reason) = (channel.id.as_str(), channel.message.trim_end_matches('.'));
    match channel.state {
        ChannelState::Failing => Some(tr_format!("The notification channel {} fails: {}.", id, reason)),
        ChannelState::Invalid => Some(tr_format!("The notification channel {} is invalid: {}.", id, reason)),
        _ => None,
    }
}

/// Lists the deliveries that have no result. They still change, so they are not in the timeline.
pub(crate) fn pending_deliveries(notifications: &IncidentNotifications) -> AnyView {
    let deliveries = notifications.deliveries.iter();
    let pending = deliveries.filter(|delivery| delivery.state == DeliveryState::Pending);
    let lines = pending.map(|delivery| {
        let (class, title) = match (delivery.message.as_str(), delivery.channel.as_str()) {
            ("", channel) => ("dim", tr_format!("Waiting to send to {}", channel)),
            (_, channel) => ("warn", tr_format!("Not yet delivered to {}", channel)),
        };
        view! { <p class=class>{format!("{title}: {}", delivery_detail(delivery))}</p> }
    });
    lines.collect::<Vec<_>>().into_any()
}

/// Returns a text such as "Incident opened · Slack · 2 attempts · 503 · next attempt after 4 s".
pub(crate) fn delivery_detail(delivery: &Delivery) -> String {
    let attempts = u64::from(delivery.attempts);
    let [at, next] = [Some(&delivery.at), delivery.next_attempt_at.as_ref()].map(|at| parse_time(at?));
    let wait = next.zip(at).map(|(next, at)| next - at).filter(|wait| *wait > 0);
    let event = if delivery.only_alert {
        tr("Alert closed")
    } else {
        event_label(delivery.event)
    };
    let mut parts = vec![event.to_owned(), type_label(&delivery.kind).to_owned()];
    parts.extend((attempts > 1).then(|| plural(attempts, "attempt", "attempts")));
    parts.push(delivery.message.to_string());
    parts.extend(wait.map(|wait| tr_format!("next attempt after {}", format_duration(wait))));
    parts.retain(|part| !part.is_empty());
    parts.join(" · ")
}

fn event_label(event: EventKind) -> &'static str {
    match event {
        EventKind::Opened => tr("Incident opened"),
        EventKind::Reopened => tr("Incident reopened"),
        EventKind::MoreSevere => tr("Severity raised"),
        EventKind::Acknowledged => tr("Incident acknowledged"),
        EventKind::Resolved => tr("Incident resolved"),
        EventKind::ApprovalWaiting => tr("Approval needed"),
        EventKind::ApprovalExpiring => tr("Approval request expires soon"),
        EventKind::ApprovalEnded => tr("Approval request closed"),
        EventKind::FixSucceeded => tr("Fix succeeded"),
        EventKind::FixFailed => tr("Fix failed"),
        EventKind::FixUndone => tr("Fix undone"),
        EventKind::Escalated => tr("Escalation"),
        EventKind::SlaWarning => tr("SLA at risk"),
        EventKind::SlaBreached => tr("SLA breached"),
        EventKind::Commented => tr("Note on incident"),
        EventKind::Corrected => tr("Incident corrected"),
        EventKind::CauseFound => tr("Cause found"),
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
