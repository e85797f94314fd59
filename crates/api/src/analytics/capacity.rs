//! Capacity of workloads with incidents. Computed from requests and limits, without usage history.

use crate::{Number, Phrase, ResourceRef};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Requests and limits of a Deployment.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "PascalCase")]
pub struct CapacityForecast {
    pub resource: ResourceRef,
    /// Requests of the first container.
    pub current_usage: Compute,
    /// Limits of the first container. 0 without a limit.
    pub limits: Compute,
    pub usage_percentage: UsagePercentage,
    pub trend: Trend,
    pub forecast: Forecast,
    pub incident_correlation: IncidentCorrelation,
    /// Always `requests`.
    pub usage_source: String,
    pub history_available: bool,
    /// `plan` or `none`.
    pub urgency: String,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "PascalCase")]
pub struct Compute {
    #[serde(rename = "CPUMillicores")]
    pub cpu_millicores: i64,
    pub memory_bytes: i64,
}

/// Requests in percent of the limits. 0 without a limit.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "PascalCase")]
pub struct UsagePercentage {
    #[serde(rename = "CPU")]
    pub cpu: Number,
    pub memory: Number,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "PascalCase")]
pub struct Trend {
    #[serde(rename = "CPUTrendPerDay")]
    pub cpu_trend_per_day: Number,
    pub memory_trend_per_day: Number,
    /// Always `insufficient_history`.
    pub direction: String,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "PascalCase")]
pub struct Forecast {
    #[serde(rename = "CPUExhaustionDate")]
    pub cpu_exhaustion_date: Option<String>,
    pub memory_exhaustion_date: Option<String>,
    #[serde(rename = "DaysUntilCPUExhaustion")]
    pub days_until_cpu_exhaustion: i64,
    pub days_until_memory_exhaustion: i64,
    #[schema(value_type = String)]
    pub recommendation: Phrase,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "PascalCase")]
pub struct IncidentCorrelation {
    /// Incidents in the namespace.
    pub incidents_in_window: u64,
    /// Incidents of this workload.
    pub resource_related_incidents: u64,
    pub resource_is_bottleneck: bool,
}
