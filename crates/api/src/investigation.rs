//! The runs in which a language model investigates an incident step by step.

use crate::explanation::TokenUsage;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// `provider` of the AIInsights that store runs.
pub const RUN_PROVIDER: &str = "investigation";

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentInvestigations {
    /// Null if no model is configured.
    pub model: Option<String>,
    /// Newest first.
    pub items: Vec<Investigation>,
    /// A request would start a run now.
    pub accepts_requests: bool,
    /// Tells why no run can start, such as a used budget.
    pub notice: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Investigation {
    pub name: String,
    pub namespace: String,
    pub incident: String,
    pub model: String,
    pub started_by: String,
    #[schema(format = DateTime)]
    pub started_at: String,
    #[schema(format = DateTime)]
    pub ended_at: Option<String>,
    /// Null while the run continues.
    pub ending: Option<RunEnding>,
    /// Tells what the run waits for, or why it has ended.
    pub message: String,
    /// Oldest first.
    pub steps: Vec<InvestigationStep>,
    pub usage: TokenUsage,
    pub limits: RunLimits,
}

/// One reply of the model. Its texts are masked, but nobody has checked that they are true.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct InvestigationStep {
    #[schema(format = DateTime)]
    pub at: String,
    pub said: String,
    /// Null if the model concludes.
    pub tool: Option<String>,
    /// The arguments of the tool, as JSON text.
    pub arguments: String,
    /// The answer of the tool, or the outcome of the fix. Null until it is known.
    pub result: Option<String>,
    /// Name of the remediation plan that the step has proposed.
    pub fix: Option<String>,
    /// Texts are left out, because they can quote logs or objects that the caller may not read.
    pub hidden: bool,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum RunEnding {
    /// A fix of the run is proven.
    Fixed,
    /// The incident has ended in another way.
    Resolved,
    /// The model has no further step.
    Concluded,
    StepLimit,
    TimeLimit,
    /// The tokens of the run or of the day are used.
    TokenLimit,
    Repeated,
    Stopped,
    Failed,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct RunLimits {
    pub steps: usize,
    /// Includes the waits for approvals and proofs.
    pub seconds: i64,
    pub tokens: u64,
}

impl RunLimits {
    pub const DEFAULT: Self = Self {
        steps: 12,
        seconds: 3600,
        tokens: 100_000,
    };
}

impl Default for RunLimits {
    fn default() -> Self {
        Self::DEFAULT
    }
}

/// Objects in the namespace of an incident.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct IncidentObjects {
    /// Each object as `Kind/name`, or each event with its message. At most 100.
    pub items: Vec<String>,
    pub total: usize,
    /// The masked fields that the diagnosis reads, as JSON text, if one object is selected.
    pub manifest: Option<String>,
    /// Tells why objects are missing.
    pub notice: Option<String>,
}
