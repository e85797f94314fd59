//! NotificationPolicy: rules for notifications.

use crate::{
    shared::{Condition, SecretRef, Stored, StringMap, default_true, five_minutes, is_default, never, number},
    vocabulary::{ChannelType, IssueState, Severity},
};
use jiff::Timestamp;
use kube::CustomResource;
use opsdeck_api::Phrase;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Rules for notifications in the cluster.
#[derive(Clone, CustomResource, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[kube(
    group = "platform.chatcli.io",
    version = "v1alpha1",
    kind = "NotificationPolicy",
    plural = "notificationpolicies",
    shortname = "np"
)]
#[kube(
    namespaced,
    status = "NotificationPolicyStatus",
    derive = "PartialEq",
    schema = "disabled"
)]
#[kube(printcolumn(name = "Enabled", type_ = "boolean", json_path = ".spec.enabled"))]
#[kube(printcolumn(name = "Sent", type_ = "integer", json_path = ".status.totalSent"))]
#[kube(printcolumn(name = "Failed", type_ = "integer", json_path = ".status.failedCount"))]
#[kube(printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"))]
#[serde(default, rename_all = "camelCase")]
pub struct NotificationPolicySpec {
    /// The policy is active.
    #[serde(default = "default_true")]
    pub enabled: bool,
    /// Notification channels.
    pub channels: Vec<NotificationChannel>,
    /// Rules that select channels.
    pub rules: Vec<NotificationRule>,
    /// Limits for notifications.
    #[serde(skip_serializing_if = "is_default")]
    pub throttle: Option<Throttle>,
    /// Message templates by event.
    #[serde(skip_serializing_if = "is_default")]
    pub templates: StringMap,
    /// The policy as it is stored, for API responses.
    #[serde(skip)]
    pub stored: Stored,
}

/// A notification channel.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NotificationChannel {
    /// Name of the channel.
    pub name: String,
    /// Type of the channel.
    #[serde(rename = "type")]
    pub kind: ChannelType,
    /// Settings of the channel. May contain secrets.
    pub config: StringMap,
    /// Secret with settings. Its entries override `config`.
    #[serde(skip_serializing_if = "is_default")]
    pub secret_ref: Option<SecretRef>,
}

/// Selects channels for incidents. Empty lists match everything.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NotificationRule {
    /// Name of the rule.
    pub name: String,
    /// Severities of the incident.
    #[serde(skip_serializing_if = "is_default")]
    pub severities: Vec<Severity>,
    /// Signal types of the incident.
    #[serde(skip_serializing_if = "is_default")]
    pub signal_types: Vec<String>,
    /// Namespaces of the incident.
    #[serde(skip_serializing_if = "is_default")]
    pub namespaces: Vec<String>,
    /// Kinds of the affected resource.
    #[serde(skip_serializing_if = "is_default")]
    pub resource_kinds: Vec<String>,
    /// States of the incident.
    #[serde(skip_serializing_if = "is_default")]
    pub states: Vec<IssueState>,
    /// Names of channels.
    pub channels: Vec<String>,
}

/// Limits for notifications.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Throttle {
    /// Most messages about one incident to one channel in an hour.
    #[serde(default = "number::<10>", skip_serializing_if = "never")]
    pub max_per_hour: i32,
    /// Time in which the same notification is not repeated.
    #[serde(default = "five_minutes", skip_serializing_if = "never")]
    pub deduplication_window: String,
    /// Time between two summaries.
    #[serde(default = "one_minute", skip_serializing_if = "never")]
    pub grouping_window: String,
}

/// Sent notifications.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NotificationPolicyStatus {
    /// Time of the last notification.
    #[serde(skip_serializing_if = "is_default")]
    pub last_notified_at: Option<Timestamp>,
    /// Number of sent notifications.
    pub total_sent: i64,
    /// Number of failed notifications.
    pub failed_count: i64,
    /// Recent notifications.
    #[serde(skip_serializing_if = "is_default")]
    pub recent_deliveries: Vec<Delivery>,
    /// Conditions of the policy.
    #[serde(skip_serializing_if = "is_default")]
    pub conditions: Vec<Condition>,
}

/// A sent or failed notification.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Delivery {
    /// Name of the channel.
    pub channel: String,
    /// Time of the notification.
    pub sent_at: Option<Timestamp>,
    /// The notification was delivered.
    pub success: bool,
    /// Error message. May contain a secret URL.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(with = "String")]
    pub error: Phrase,
}

fn one_minute() -> String {
    "1m".into()
}
