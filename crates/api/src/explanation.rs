//! The answers of a language model about an incident.

use crate::{Number, Phrase, insight::SuggestedAction};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Ends the name of the AIInsight that has a copy of the newest answer of an Instance.
pub const COPY_SUFFIX: &str = "-explanation";

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentExplanations {
    /// Null if no model is configured.
    pub model: Option<String>,
    /// Newest first.
    pub items: Vec<Explanation>,
    /// A request would ask the model now.
    pub accepts_requests: bool,
    /// Tells why the model cannot be asked, such as a used budget.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
}

/// One question to the model, and its result.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Explanation {
    /// The same for the same incident, changes and tried fixes.
    pub id: String,
    pub state: ExplanationState,
    pub model: String,
    /// Null if the model was asked automatically.
    pub requested_by: Option<String>,
    #[schema(format = DateTime)]
    pub requested_at: String,
    #[schema(format = DateTime)]
    pub finished_at: Option<String>,
    /// Exactly what was sent.
    pub sent: Vec<SentPart>,
    pub answer: Option<ModelAnswer>,
    /// Tells why there is no answer, and what to do.
    #[schema(value_type = Option<String>)]
    pub failure: Option<Phrase>,
    pub usage: Option<TokenUsage>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum ExplanationState {
    #[default]
    Pending,
    Answered,
    Failed,
}

/// A message of a chat, or a field of a request to an Instance.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SentPart {
    /// The role of the message, or the name of the field.
    pub name: String,
    pub text: String,
}

/// The text of a model. It is masked and bounded, but nobody has checked that it is true.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ModelAnswer {
    pub analysis: String,
    pub recommendations: Vec<String>,
    /// Valid actions on the objects of the incident. Nothing runs them unless a person proposes and
    /// approves them.
    pub actions: Vec<SuggestedAction>,
    /// One sentence for each suggested action that was dropped, with the reason.
    #[schema(value_type = Vec<String>)]
    pub refused_actions: Vec<Phrase>,
    /// Only an Instance reports it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<AnswerSource>,
}

/// The model that an Instance has asked.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct AnswerSource {
    pub provider: String,
    pub model: String,
    /// From 0 to 1, as the model claims it.
    pub confidence: Number,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TokenUsage {
    pub input_tokens: u64,
    pub output_tokens: u64,
    /// The server has reported no numbers, so they derive from the length of the texts.
    pub estimated: bool,
    /// US dollars. Null if no prices are configured.
    pub cost: Option<Number>,
}

/// The model of this installation.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ModelSettings {
    /// Null if no model is configured.
    pub model: Option<String>,
    /// The origin of the endpoint's URL, or `Instance namespace/name`.
    pub endpoint: Option<String>,
    /// Findings without a known cause are explained without a request.
    pub automatic: bool,
    /// So are findings with a known cause.
    #[serde(default)]
    pub all_incidents: bool,
    /// For each day in UTC.
    pub daily_tokens: u64,
    pub used_tokens: u64,
    /// The investigations of a usual length for which today's tokens suffice.
    #[serde(default)]
    pub runs_left: u64,
    /// An incident that pages, or whose fix has a remark, is investigated without a request.
    #[serde(default)]
    pub automatic_runs: bool,
    /// Channels get the words of an investigation, and not only its stance and a link.
    #[serde(default)]
    pub words_in_channels: bool,
    /// Tells why this server starts no investigation.
    #[schema(value_type = Option<String>)]
    pub runs_notice: Option<Phrase>,
}
