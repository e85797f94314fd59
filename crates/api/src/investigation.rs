//! The runs in which a language model investigates an incident step by step.

use crate::{
    Phrase,
    explanation::TokenUsage,
    finding::{FixStance, ModelFinding},
    fix::Fix,
    remark::Stance,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// `provider` of the AIInsights that store runs.
pub const RUN_PROVIDER: &str = "investigation";
/// `model` of the run in the preview, which no model has written.
pub const SAMPLE_MODEL: &str = "sample data";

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
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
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
    #[schema(value_type = String)]
    pub message: Phrase,
    /// Oldest first.
    pub steps: Vec<InvestigationStep>,
    pub usage: TokenUsage,
    pub limits: RunLimits,
    /// Opsdeck has started the run, which only reads.
    #[serde(default)]
    pub automatic: bool,
    /// The run has read source code, so its words go to no channel.
    #[serde(default)]
    pub has_read_source: bool,
    /// Null until the model concludes.
    pub finding: Option<ModelFinding>,
}

impl IncidentInvestigations {
    /// Returns the newest run that has a finding, without its steps. Its stance is left out once
    /// that fix no longer waits.
    pub fn leading(&self, fixes: &[Fix]) -> Option<Investigation> {
        let mut run = self.items.iter().find(|run| run.finding.is_some())?.clone();
        run.steps.clear();
        let finding = run.finding.as_mut()?;
        if let Some(stance) = finding.stance.take() {
            // A fix that is planned again has another name, and keeps its remarks.
            let is_meant =
                |fix: &&Fix| fix.name == stance.fix || fix.stances_of(&run.name).any(|it| it != Stance::Suggests);
            let mut waiting = fixes
                .iter()
                .filter(|fix| fix.applied_at.is_none() && fix.ended_at.is_none());
            finding.stance = waiting.find(is_meant).map(|fix| FixStance {
                fix: fix.name.clone(),
                ..stance
            });
        }
        Some(run)
    }
}

impl Fix {
    /// Returns the stances that a run has taken on this fix.
    pub fn stances_of(&self, run: &str) -> impl Iterator<Item = Stance> {
        let of_models = self.remarks.iter().filter_map(|remark| remark.model.as_ref());
        of_models.filter(move |it| it.run == run).map(|it| it.stance)
    }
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
    /// The model has concluded before any limit.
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

/// Objects of the cluster.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct IncidentObjects {
    /// Each object as `Kind/name`, or each event with its message. At most 100.
    pub items: Vec<String>,
    pub total: usize,
    /// The masked object as JSON text, if only one is selected.
    pub manifest: Option<String>,
    /// Tells why objects are missing.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
}
