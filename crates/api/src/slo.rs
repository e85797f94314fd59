//! Service level objectives and their error budgets.

use crate::kind_info::{KindInfo, NAMESPACE, SearchFields};
use crate::{Number, Phrase};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub static SLOS: KindInfo = KindInfo {
    kind: "ServiceLevelObjective",
    api_kind: "ServiceLevelObjective",
    noun: "SLO",
    label: "SLOs",
    list: "/slos",
    page: "/slos",
    page_query: "",
    default_namespace: None,
    filters: &[NAMESPACE],
    has_period: false,
    sort_fields: &[
        "service",
        "sli",
        "target",
        "currentValue",
        "errorBudgetTotal",
        "errorBudgetUsed",
        "errorBudgetRemaining",
        "burnRate1h",
        "burnRate6h",
        "burnRate24h",
        "burnRate72h",
        "activeAlerts",
        "state",
        "shownState",
    ],
    csv_columns: &[
        "name",
        "namespace",
        "service",
        "sli",
        "target",
        "window",
        "currentValue",
        "errorBudgetTotal",
        "errorBudgetUsed",
        "errorBudgetRemaining",
        "burnRate1h",
        "burnRate6h",
        "burnRate24h",
        "burnRate72h",
        "budgetHistory",
        "activeAlerts",
        "state",
        "creationTimestamp",
        "message",
        "source",
    ],
    search: SearchFields {
        title: "/service",
        texts: &["/sli", "/window"],
        ..SearchFields::DEFAULT
    },
};

/// `target`, `currentValue` and `errorBudgetRemaining` are percentages. `errorBudgetTotal` and
/// `errorBudgetUsed` are fractions.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SloItem {
    pub name: String,
    pub namespace: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub service: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub sli: String,
    /// For example 99.9.
    pub target: Number,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub window: String,
    pub current_value: Number,
    pub error_budget_total: Number,
    pub error_budget_used: Number,
    pub error_budget_remaining: Number,
    #[serde(rename = "burnRate1h")]
    pub burn_rate_1h: Number,
    #[serde(rename = "burnRate6h")]
    pub burn_rate_6h: Number,
    #[serde(rename = "burnRate24h")]
    pub burn_rate_24h: Number,
    #[serde(rename = "burnRate72h")]
    pub burn_rate_72h: Number,
    /// Longest window first. Empty before the first calculation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub budget_history: Vec<BudgetPoint>,
    pub active_alerts: u64,
    /// `Healthy`, `AtRisk` or `Breached`. Empty while the objective has no value.
    pub state: String,
    /// Reason why the objective has no value, and what to do.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub message: Phrase,
    /// A sentence that tells whether Opsdeck has computed the values from Prometheus or incidents.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub source: Phrase,
    #[schema(format = DateTime)]
    pub creation_timestamp: String,
}

/// The error budget at the start of a window that ends now.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct BudgetPoint {
    /// Length of the window.
    pub hours: u32,
    /// Burn rate in the window.
    pub burn_rate: Number,
    /// Budget in percent that was left, estimated from the burn rate.
    pub remaining: Number,
}

/// The error budget of an objective, in the units of `SloItem`.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SloBudget {
    pub name: String,
    pub target: Number,
    pub current_value: Number,
    pub error_budget_total: Number,
    pub error_budget_used: Number,
    pub error_budget_remaining: Number,
    /// Burn rate in the last hour.
    pub burn_rate: Number,
    pub window: String,
    pub state: String,
}
