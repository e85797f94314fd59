//! The messages of the package `chatcli.v1` that Opsdeck uses. The field numbers are those of
//! ChatCLI 1.211. Fields that are left out are skipped when a message is decoded.

use prost::Message;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Message, PartialEq)]
pub(crate) struct HealthResponse {
    /// An enum in which 0 is `SERVING`.
    #[prost(int32, tag = "1")]
    pub(crate) status: i32,
}

#[derive(Clone, Eq, Message, PartialEq)]
pub struct ServerInfo {
    #[prost(string, tag = "1")]
    pub version: String,
    #[prost(string, tag = "2")]
    pub provider: String,
    #[prost(string, tag = "3")]
    pub model: String,
}

#[derive(Clone, Eq, Message, PartialEq)]
pub struct WatcherAlert {
    /// The field `type`, such as `OOMKilled`.
    #[prost(string, tag = "1")]
    pub name: String,
    #[prost(string, tag = "2")]
    pub severity: String,
    #[prost(string, tag = "3")]
    pub message: String,
    /// The name of a pod, or `Kind/name`.
    #[prost(string, tag = "4")]
    pub object: String,
    #[prost(string, tag = "5")]
    pub namespace: String,
    /// The name of the watched workload, whatever its kind.
    #[prost(string, tag = "6")]
    pub deployment: String,
    #[prost(int64, tag = "7")]
    pub timestamp_unix: i64,
}

#[derive(Clone, Message, PartialEq)]
pub(crate) struct GetAlertsResponse {
    #[prost(message, repeated, tag = "1")]
    pub(crate) alerts: Vec<WatcherAlert>,
}

#[derive(Clone, Copy, Message, PartialEq)]
pub(crate) struct StreamAlertsRequest {
    #[prost(bool, tag = "3")]
    pub(crate) include_current: bool,
}

#[derive(Clone, Message, PartialEq)]
pub(crate) struct StreamAlertsResponse {
    /// None in a heartbeat.
    #[prost(message, optional, tag = "1")]
    pub(crate) alert: Option<WatcherAlert>,
}

#[derive(Clone, Message, PartialEq)]
pub struct AnalyzeIssueRequest {
    /// At most 1 KiB.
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
    /// At most 50 KiB.
    #[prost(string, tag = "7")]
    pub description: String,
    #[prost(int32, tag = "8")]
    pub risk_score: i32,
    /// Empty for the provider of the server.
    #[prost(string, tag = "9")]
    pub provider: String,
    /// Empty for the model of the server.
    #[prost(string, tag = "10")]
    pub model: String,
    /// At most 1 MiB.
    #[prost(string, tag = "11")]
    pub kubernetes_context: String,
    #[prost(string, tag = "12")]
    pub previous_failure_context: String,
}

#[derive(Clone, Message, PartialEq)]
pub struct AnalyzeIssueResponse {
    #[prost(string, tag = "1")]
    pub analysis: String,
    #[prost(float, tag = "2")]
    pub confidence: f32,
    #[prost(string, repeated, tag = "3")]
    pub recommendations: Vec<String>,
    #[prost(string, tag = "4")]
    pub model: String,
    #[prost(string, tag = "5")]
    pub provider: String,
    #[prost(message, repeated, tag = "6")]
    pub suggested_actions: Vec<SuggestedAction>,
    /// None from older servers.
    #[prost(message, optional, tag = "7")]
    pub usage: Option<TokenUsage>,
}

#[derive(Clone, Message, PartialEq)]
pub struct SuggestedAction {
    #[prost(string, tag = "1")]
    pub name: String,
    #[prost(string, tag = "2")]
    pub action: String,
    #[prost(string, tag = "3")]
    pub description: String,
    #[prost(btree_map = "string, string", tag = "4")]
    pub params: BTreeMap<String, String>,
}

#[derive(Clone, Copy, Message, PartialEq)]
pub struct TokenUsage {
    #[prost(int32, tag = "1")]
    pub prompt: i32,
    #[prost(int32, tag = "2")]
    pub completion: i32,
    #[prost(bool, tag = "6")]
    pub estimated: bool,
}

#[derive(Clone, Message, PartialEq)]
pub struct AgenticStepRequest {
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
    pub history: Vec<AgenticHistoryEntry>,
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
pub struct AgenticHistoryEntry {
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

#[derive(Clone, Message, PartialEq)]
pub struct AgenticStepResponse {
    #[prost(string, tag = "1")]
    pub reasoning: String,
    #[prost(bool, tag = "2")]
    pub resolved: bool,
    #[prost(message, optional, tag = "3")]
    pub next_action: Option<SuggestedAction>,
    #[prost(string, tag = "5")]
    pub root_cause: String,
    #[prost(message, optional, tag = "11")]
    pub usage: Option<TokenUsage>,
}
