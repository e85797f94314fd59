//! Alerts from Alertmanager and Grafana.

use crate::StringMap;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An alert as evidence of an incident. Credentials are masked, and long texts are cut.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentAlert {
    pub name: String,
    #[serde(default)]
    pub summary: String,
    #[serde(default)]
    pub labels: StringMap,
    #[schema(format = DateTime)]
    pub starts_at: String,
    /// Null while the alert fires.
    #[schema(format = DateTime)]
    pub ends_at: Option<String>,
    /// The `http` or `https` URL of the rule or its graph.
    pub url: Option<String>,
    /// The `http` or `https` URL in the annotation `runbook_url`.
    pub runbook_url: Option<String>,
    /// The `http` or `https` URL in the annotation `dashboard_url`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dashboard_url: Option<String>,
}

/// The webhook of Alertmanager or Grafana. Other members are ignored.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AlertWebhook {
    #[schema(required)]
    pub alerts: Option<Vec<WebhookAlert>>,
}

#[derive(Clone, Debug, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct WebhookAlert {
    /// `firing` or `resolved`. The default is the `status` of the webhook, or `firing`.
    pub status: Option<String>,
    /// Identify the alert, and name its workload and severity.
    pub labels: StringMap,
    /// `summary`, `description`, `message`, `runbook_url` and `dashboard_url` are shown.
    pub annotations: Option<StringMap>,
    #[schema(format = DateTime)]
    pub starts_at: Option<String>,
    #[schema(format = DateTime)]
    pub ends_at: Option<String>,
    #[serde(rename = "generatorURL")]
    pub generator_url: Option<String>,
    pub fingerprint: Option<String>,
}

/// The effect of a webhook. Each alert counts in one of the numbers.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, ToSchema)]
pub struct AlertReceipt {
    /// Alerts that have opened or reopened an incident.
    pub opened: usize,
    /// Alerts that have joined an open incident.
    pub joined: usize,
    /// Firing alerts that were stored already.
    pub repeated: usize,
    /// Alerts that have ended. Their incident is resolved after the last one.
    pub resolved: usize,
    /// `Watchdog`, test alerts, late messages, ends of alerts that are not stored, and alerts
    /// outside the namespaces of the key.
    pub ignored: usize,
    /// Alerts of an incident that has no room for more.
    pub untracked: usize,
    /// Alerts that cannot be read. `warnings` has the reasons.
    pub invalid: usize,
    /// The incidents of the alerts. At most 100.
    pub incidents: Vec<IncidentName>,
    pub warnings: Vec<String>,
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, ToSchema)]
pub struct IncidentName {
    pub name: String,
    pub namespace: String,
}
