//! The question about an incident, as a pure function of its facts.

mod data;
mod instructions;
mod surroundings;

pub(crate) use self::{
    instructions::{closing_order, order_after},
    surroundings::waiting_fix,
};
use crate::{Error, Facts, answer, scope::Scope, step::Transcript, text};
use opsdeck_api::{
    Phrase, ResourceRef,
    explanation::{ModelAnswer, SentPart, TokenUsage},
    insight::SuggestedAction,
};
use opsdeck_resources::Action;

/// The limit of an answer unless another one is set. It includes the reasoning of a model.
pub const DEFAULT_ANSWER_TOKENS: u32 = 4096;
/// Covers the chat template and the schema of the answer.
const CHAT_TOKENS: u64 = 512;
/// Covers the instructions that a ChatCLI server adds, about 18 KB.
const INSTANCE_TOKENS: u64 = 6500;
/// A request cannot limit the answer of a ChatCLI server, which allows up to 128,000 tokens. Only
/// the deadline does: this is what a model writes until then, at 200 tokens per second.
const INSTANCE_ANSWER_TOKENS: u32 = 24_000;
/// Typical of logs and names. English prose has about four.
const BYTES_PER_TOKEN: u64 = 3;
/// No tokenizer reaches this average.
const MAX_BYTES_PER_TOKEN: u64 = 32;
const MAX_TITLE_BYTES: usize = 300;

/// A question that is ready to be sent. It knows which actions its answer may have.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Question {
    /// All text that is sent. At most 20 KiB for a single question.
    pub parts: Vec<SentPart>,
    pub(crate) scope: Scope,
    /// The size of the tools and the earlier steps that follow the parts.
    pub(crate) other_bytes: usize,
    /// Tokens that the server adds to the parts.
    pub(crate) added_tokens: u64,
    pub(crate) answer_tokens: u32,
}

impl Question {
    /// Creates the messages for an OpenAI-compatible endpoint.
    pub fn for_chat(facts: &Facts, answer_tokens: u32) -> Self {
        let system = [instructions::TASK, instructions::DATA, instructions::FORMAT];
        let system = format!(
            "{}\n\n{}",
            system.join("\n\n"),
            instructions::actions(&Scope::of(facts))
        );
        Self::chat(
            facts,
            system,
            data::incident(facts) + &data::tried_fixes(facts),
            answer_tokens,
        )
    }

    /// Creates the first messages of an investigation.
    pub(crate) fn for_chat_step(transcript: &Transcript<'_>, answer_tokens: u32) -> Self {
        let facts = transcript.facts;
        let system = [
            instructions::investigate(transcript),
            instructions::DATA.into(),
            instructions::actions(&Scope::of(facts)),
            Scope::other_targets(),
        ];
        Self::chat(
            facts,
            system.join("\n\n"),
            surroundings::with_incident(facts),
            answer_tokens,
        )
    }

    pub(crate) fn for_trial(answer_tokens: u32) -> Self {
        let task = "Call the tool ping once. Then repeat its result.";
        Self {
            parts: parts([("system", "This is a test.".into()), ("user", task.into())]),
            ..Self::for_chat(&Facts::default(), answer_tokens)
        }
    }

    fn chat(facts: &Facts, system: String, user: String, answer_tokens: u32) -> Self {
        Self {
            parts: parts([("system", system), ("user", user)]),
            scope: Scope::of(facts),
            other_bytes: 0,
            added_tokens: CHAT_TOKENS,
            answer_tokens,
        }
    }

    /// Creates the fields of `AnalyzeIssue`. The server adds the task and the format of the answer.
    pub fn for_instance(facts: &Facts) -> Self {
        let actions = instructions::supported_actions(&Scope::of(facts));
        let fields = [
            ("kubernetes_context", data::incident(facts) + &actions),
            ("previous_failure_context", data::tried_fixes(facts)),
        ];
        Self::instance(facts, parts(fields))
    }

    /// Creates the fields of `AgenticStep`. The server presents the recommendations as guidance to
    /// follow, but only beside an analysis. So they have the instructions, and no cluster text.
    pub(crate) fn for_instance_step(transcript: &Transcript<'_>) -> Self {
        let facts = transcript.facts;
        let guidance = [
            instructions::DATA.into(),
            instructions::supported_actions(&Scope::of(facts)),
            instructions::conclude_without_tools(transcript),
            Scope::other_targets(),
        ];
        let fields = [
            ("kubernetes_context", surroundings::with_incident(facts)),
            (
                "insight_analysis",
                data::finding_of_rules(facts) + "The cluster state has the evidence.",
            ),
            ("insight_recommendations", guidance.join("\n")),
        ];
        Self::instance(facts, parts(fields))
    }

    fn instance(facts: &Facts, fields: Vec<SentPart>) -> Self {
        let scope = Scope::of(facts);
        // The server puts these fields into its prompt without quotes.
        let name = |name: &str| {
            if text::is_name(name) {
                name.to_owned()
            } else {
                String::new()
            }
        };
        let incident = parts([
            ("issue_name", name(&facts.name)),
            ("namespace", name(&facts.resource.namespace)),
            ("resource_kind", name(&facts.resource.kind)),
            ("resource_name", name(&facts.resource.name)),
            ("signal_type", name(&facts.signal)),
            ("severity", name(&facts.severity)),
            ("description", text::quoted(&facts.title, MAX_TITLE_BYTES)),
            ("risk_score", facts.risk_score.to_string()),
        ]);
        Self {
            parts: [incident, fields].concat(),
            scope,
            other_bytes: 0,
            added_tokens: INSTANCE_TOKENS,
            answer_tokens: INSTANCE_ANSWER_TOKENS,
        }
    }

    /// Reads and checks the text that a model has sent for this question. `is_cut` tells that the
    /// model has reached its token limit.
    pub fn read_answer(&self, text: &str, is_cut: bool) -> Result<ModelAnswer, Error> {
        answer::parse(text, is_cut).check(&self.scope)
    }

    /// Returns the object that all suggested actions refer to.
    pub fn target(&self) -> &ResourceRef {
        &self.scope.target
    }

    /// Checks a stored action like one of a new answer. The error is a sentence with the reason.
    pub fn check(&self, action: &SuggestedAction) -> Result<(), Phrase> {
        let action = Action {
            action: action.action.as_str().into(),
            params: action.params.clone(),
        };
        self.scope.check(&action).map(drop)
    }

    /// Returns an upper estimate of the tokens of question and answer. A token has at least one
    /// byte.
    pub fn max_tokens(&self) -> u64 {
        self.bytes() + self.added_tokens + u64::from(self.answer_tokens)
    }

    /// Returns the lowest count that can be true. With a lower one, the budget would limit nothing.
    pub(crate) fn min_input_tokens(&self) -> u64 {
        self.bytes() / MAX_BYTES_PER_TOKEN
    }

    /// Estimates the tokens of the parts.
    pub(crate) fn typical_tokens(&self) -> u64 {
        self.bytes().div_ceil(BYTES_PER_TOKEN)
    }

    /// Estimates the usage of an answer. Without its length, the answer counts as the longest one.
    pub(crate) fn estimate_usage(&self, answer_bytes: Option<usize>) -> TokenUsage {
        let tokens = |bytes: usize| (bytes as u64).div_ceil(BYTES_PER_TOKEN);
        TokenUsage {
            input_tokens: self.typical_tokens() + self.added_tokens,
            output_tokens: answer_bytes.map_or(self.answer_tokens.into(), tokens),
            estimated: true,
            cost: None,
        }
    }

    fn bytes(&self) -> u64 {
        let parts = self.parts.iter().map(|part| part.text.len());
        (parts.sum::<usize>() + self.other_bytes) as u64
    }
}

fn parts<const N: usize>(texts: [(&str, String); N]) -> Vec<SentPart> {
    let parts = texts.into_iter().map(|(name, text)| SentPart {
        name: name.into(),
        text: text.trim().into(),
    });
    parts.filter(|part| !part.text.is_empty()).collect()
}
