//! The messages of `chatcli.v1`. They are separate from those of the client, so that both cannot
//! share a wrong field number.

use prost::Message;
use serde::Deserialize;
use std::collections::BTreeMap;

#[derive(Clone, Message)]
pub(crate) struct Health {
    #[prost(int32, tag = "1")]
    pub(crate) status: i32,
    #[prost(string, tag = "2")]
    pub(crate) version: String,
}

#[derive(Clone, Message)]
pub(crate) struct Info {
    #[prost(string, tag = "1")]
    pub(crate) version: String,
    #[prost(string, tag = "2")]
    pub(crate) provider: String,
    #[prost(string, tag = "3")]
    pub(crate) model: String,
    #[prost(string, repeated, tag = "4")]
    pub(crate) available_providers: Vec<String>,
}

/// The request of `GetAlerts`, which lacks the last field, and of `StreamAlerts`.
#[derive(Clone, Message)]
pub(crate) struct AlertFilter {
    #[prost(string, tag = "1")]
    pub(crate) namespace: String,
    #[prost(string, tag = "2")]
    pub(crate) deployment: String,
    #[prost(bool, tag = "3")]
    pub(crate) include_current: bool,
}

#[derive(Clone, Deserialize, Message, PartialEq)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Alert {
    #[prost(string, tag = "1")]
    r#type: String,
    #[prost(string, tag = "2")]
    severity: String,
    #[prost(string, tag = "3")]
    message: String,
    #[prost(string, tag = "4")]
    object: String,
    #[prost(string, tag = "5")]
    namespace: String,
    #[prost(string, tag = "6")]
    deployment: String,
    #[prost(int64, tag = "7")]
    timestamp_unix: i64,
}

#[derive(Clone, Message)]
pub(crate) struct Alerts {
    #[prost(message, repeated, tag = "1")]
    pub(crate) alerts: Vec<Alert>,
}

#[derive(Clone, Message)]
pub(crate) struct AlertEvent {
    #[prost(message, optional, tag = "1")]
    pub(crate) alert: Option<Alert>,
    #[prost(bool, tag = "2")]
    pub(crate) heartbeat: bool,
}

/// The request of `AnalyzeIssue`.
#[derive(Clone, Message, PartialEq)]
pub struct AnalysisRequest {
    #[prost(string, tag = "1")]
    pub issue_name: String,
    #[prost(string, tag = "2")]
    pub namespace: String,
    #[prost(string, tag = "3")]
    pub resource_kind: String,
    #[prost(string, tag = "4")]
    pub resource_name: String,
    #[prost(string, tag = "5")]
    pub signal_type: String,
    #[prost(string, tag = "6")]
    pub severity: String,
    #[prost(string, tag = "7")]
    pub description: String,
    #[prost(int32, tag = "8")]
    pub risk_score: i32,
    #[prost(string, tag = "9")]
    pub provider: String,
    #[prost(string, tag = "10")]
    pub model: String,
    #[prost(string, tag = "11")]
    pub kubernetes_context: String,
    #[prost(string, tag = "12")]
    pub previous_failure_context: String,
}

#[derive(Clone, Deserialize, Message)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Analysis {
    #[prost(string, tag = "1")]
    analysis: String,
    #[prost(float, tag = "2")]
    confidence: f32,
    #[prost(string, repeated, tag = "3")]
    recommendations: Vec<String>,
    #[prost(string, tag = "4")]
    #[serde(skip)]
    pub(crate) model: String,
    #[prost(string, tag = "5")]
    #[serde(skip)]
    pub(crate) provider: String,
    #[prost(message, repeated, tag = "6")]
    suggested_actions: Vec<Action>,
    #[prost(message, optional, tag = "7")]
    usage: Option<Usage>,
}

#[derive(Clone, Deserialize, Message)]
#[serde(default, deny_unknown_fields)]
struct Action {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "2")]
    action: String,
    #[prost(string, tag = "3")]
    description: String,
    #[prost(btree_map = "string, string", tag = "4")]
    params: BTreeMap<String, String>,
}

#[derive(Clone, Deserialize, Message)]
#[serde(default, deny_unknown_fields)]
struct Usage {
    #[prost(int32, tag = "1")]
    prompt: i32,
    #[prost(int32, tag = "2")]
    completion: i32,
}

/// The request of `AgenticStep`.
#[derive(Clone, Message, PartialEq)]
pub struct StepRequest {
    #[prost(string, tag = "1")]
    pub issue_name: String,
    #[prost(string, tag = "2")]
    pub namespace: String,
    #[prost(string, tag = "3")]
    pub resource_kind: String,
    #[prost(string, tag = "4")]
    pub resource_name: String,
    #[prost(string, tag = "5")]
    pub signal_type: String,
    #[prost(string, tag = "6")]
    pub severity: String,
    #[prost(string, tag = "7")]
    pub description: String,
    #[prost(int32, tag = "8")]
    pub risk_score: i32,
    #[prost(string, tag = "11")]
    pub kubernetes_context: String,
    #[prost(message, repeated, tag = "12")]
    pub history: Vec<HistoryEntry>,
    #[prost(int32, tag = "13")]
    pub max_steps: i32,
    #[prost(int32, tag = "14")]
    pub current_step: i32,
    #[prost(string, tag = "15")]
    pub insight_analysis: String,
    #[prost(string, repeated, tag = "17")]
    pub insight_recommendations: Vec<String>,
}

#[derive(Clone, Message, PartialEq)]
pub struct HistoryEntry {
    #[prost(int32, tag = "1")]
    pub step_number: i32,
    #[prost(string, tag = "2")]
    pub ai_message: String,
    #[prost(string, tag = "3")]
    pub action: String,
    #[prost(btree_map = "string, string", tag = "4")]
    pub params: BTreeMap<String, String>,
    #[prost(string, tag = "5")]
    pub observation: String,
}

#[derive(Clone, Message)]
pub(crate) struct Step {
    #[prost(string, tag = "1")]
    reasoning: String,
    #[prost(bool, tag = "2")]
    resolved: bool,
    #[prost(message, optional, tag = "3")]
    next_action: Option<Action>,
    #[prost(message, optional, tag = "11")]
    usage: Option<Usage>,
}

impl Analysis {
    /// Returns the suggested action at this position as a step. After the last one, it is resolved.
    pub(crate) fn step(&self, index: usize) -> Step {
        Step {
            reasoning: self.analysis.clone(),
            resolved: index >= self.suggested_actions.len(),
            next_action: self.suggested_actions.get(index).cloned(),
            usage: self.usage.clone(),
        }
    }
}

impl AlertFilter {
    pub(crate) fn admits(&self, alert: &Alert) -> bool {
        (self.namespace.is_empty() || self.namespace == alert.namespace)
            && (self.deployment.is_empty() || self.deployment == alert.deployment)
    }
}
