//! Notification channels, and the messages that were sent to them.

use crate::{
    Phrase,
    reminder::{EscalationProgress, ReminderItem, SlaProgress},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The route that sends a test message.
pub const TEST_PATH: &str = "/notifications/test";

/// The reason for a message.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum EventKind {
    Opened,
    Reopened,
    MoreSevere,
    Acknowledged,
    Resolved,
    ApprovalWaiting,
    ApprovalExpiring,
    ApprovalEnded,
    FixSucceeded,
    FixFailed,
    FixUndone,
    Escalated,
    SlaWarning,
    SlaBreached,
    Commented,
    Corrected,
    /// Updates the open alert of a merged incident with the incident of its cause.
    CauseFound,
}

/// The channels of this installation.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct NotificationSettings {
    /// Reason why this server sends nothing, and what to do. Empty if it sends.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub notice: Phrase,
    /// Mistakes in policies or permissions that belong to no single channel.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Phrase>,
    /// The policies came by `opsdeck import`, so an admin enables and disables each of them.
    #[serde(default)]
    pub imported: bool,
    pub channels: Vec<ChannelStatus>,
}

/// A channel without its credentials.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ChannelStatus {
    /// `NAMESPACE/POLICY/NAME`, or only the name for a channel from the flags of the server.
    pub id: String,
    pub name: String,
    /// `slack`, `teams`, `pagerduty`, `opsgenie`, `email` or `webhook`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Null for a channel from the flags of the server.
    pub policy: Option<PolicyRef>,
    /// The only namespace that the policy of the channel covers. Null for any other channel.
    pub namespace: Option<String>,
    /// The only namespaces whose incidents the channel gets, in which `*` stands for any text.
    /// Absent for the whole cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespaces: Option<Vec<String>>,
    /// The host of the receiver. Empty if the settings are invalid.
    pub destination: String,
    pub state: ChannelState,
    /// Reason for the state and what to do. For `ready`, a hint or empty.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub message: Phrase,
    pub last_delivery: Option<Attempt>,
}

#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
pub struct PolicyRef {
    pub namespace: String,
    pub name: String,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum ChannelState {
    Ready,
    /// The last attempt has failed.
    Failing,
    /// The settings or their Secret cannot be used.
    Invalid,
    /// The policy has `enabled: false`.
    Disabled,
    /// The policy was imported, and no admin has enabled it.
    Imported,
}

/// One request to a receiver.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Attempt {
    #[schema(format = DateTime)]
    pub at: String,
    pub accepted: bool,
    /// The response of the receiver, or the reason why there is none. Credentials are masked.
    #[schema(value_type = String)]
    pub answer: Phrase,
}

/// Selects the channel for a test message.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestBody {
    /// The `id` of the channel.
    pub channel: String,
}

/// The messages about one incident.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentNotifications {
    /// Oldest first.
    pub deliveries: Vec<Delivery>,
    /// Reason why nobody was told. Empty if a message was sent or is waiting.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub notice: Phrase,
    /// Null if no EscalationPolicy has applied.
    pub escalation: Option<EscalationProgress>,
    /// Null if no IncidentSLA applies.
    pub sla: Option<SlaProgress>,
    /// Oldest first. At most 20.
    #[serde(default)]
    pub reminders: Vec<ReminderItem>,
    /// Present if the caller is an operator of an affected namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub team: Option<crate::acknowledgement::AffectedTeam>,
}

/// One message to one channel.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Delivery {
    pub event: EventKind,
    /// The event `resolved` has only closed a summary, or an alert that a new one has replaced.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_alert: bool,
    /// The `id` of the channel.
    pub channel: String,
    #[serde(rename = "type")]
    pub kind: String,
    pub state: DeliveryState,
    /// Time of the last attempt, or of the event.
    #[schema(format = DateTime)]
    pub at: String,
    pub attempts: u32,
    /// Earliest time of the next attempt. Only after a failed attempt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub next_attempt_at: Option<String>,
    /// The last error, or the reason why the message was skipped.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub message: Phrase,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum DeliveryState {
    /// Stored, and not yet accepted by the receiver.
    Pending,
    Sent,
    /// Sent as a line of a summary.
    Summarized,
    /// The receiver has refused the message, or the retries have ended.
    Failed,
    /// Not sent on purpose, for example during a snooze.
    Skipped,
}
