//! One step of an investigation: the transcript that is sent, and the call that comes back.

use crate::{
    Error, Facts, Question,
    answer::{self, without_reasoning},
    endpoint::originals::{Original, Originals},
    text::{masked, outgoing, quoted, shown},
};
use opsdeck_api::insight::SuggestedAction;
use serde::Serialize;
use serde_json::{Value, json};
use std::sync::Arc;

/// The tool for changes. Its arguments are `reason`, and `actions` with `type` and `params`.
pub const PROPOSE_FIX: &str = "propose_fix";

const MAX_SAID_BYTES: usize = 1500;
const MAX_REASON_BYTES: usize = 600;
const MAX_ARGUMENT_BYTES: usize = 2000;
const MAX_RESULT_BYTES: usize = 6000;
const MAX_NAME_CHARS: usize = 64;

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Tool {
    pub name: String,
    pub description: String,
    /// The JSON schema of the arguments.
    pub parameters: Value,
}

/// A call as the model has made it. The tool need not exist.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Call {
    pub tool: String,
    /// Always an object.
    pub arguments: Value,
}

/// An earlier step with its result.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Turn {
    pub said: String,
    pub call: Option<Call>,
    pub result: String,
}

#[derive(Clone, Copy, Debug)]
pub struct Transcript<'a> {
    pub facts: &'a Facts,
    pub tools: &'a [Tool],
    pub turns: &'a [Turn],
    pub max_steps: usize,
}

/// A transcript that is masked, bounded and ready to be sent.
#[derive(Clone, Debug)]
pub struct Prompt {
    pub(crate) question: Question,
    /// The object and its incident. It keeps their reasoning out of the runs about others.
    pub(crate) subject: Value,
    pub(crate) tools: Vec<Tool>,
    pub(crate) turns: Vec<Turn>,
    /// One for each turn.
    pub(crate) originals: Vec<Option<Arc<Original>>>,
    pub(crate) max_steps: usize,
}

/// The answer of a model. It is masked and bounded, but nobody has checked that it is true.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub said: String,
    /// None if the model concludes.
    pub call: Option<Call>,
}

// === impl Prompt ===

impl Prompt {
    pub(crate) fn new(
        mut question: Question,
        tools: &[Tool],
        transcript: &Transcript<'_>,
        originals: &Originals,
    ) -> Self {
        let subject = json!([question.target(), transcript.facts.name]);
        let earlier = transcript.turns.iter().enumerate();
        let originals = Vec::from_iter(earlier.map(|(index, turn)| originals.get(&subject, index, turn)));
        // Only the text is frozen. Actions are still checked against the current facts.
        if let Some(latest) = originals.iter().flatten().next_back() {
            question.parts.clone_from(&latest.parts);
        }
        let reasoning = originals
            .iter()
            .flatten()
            .map(|it| it.tokens.min(question.answer_tokens.into()));
        question.added_tokens += reasoning.sum::<u64>();
        let turns: Vec<_> = transcript.turns.iter().map(Turn::outgoing).collect();
        question.other_bytes = json!([tools, turns]).to_string().len();
        Self {
            question,
            subject,
            tools: tools.to_vec(),
            turns,
            originals,
            max_steps: transcript.max_steps,
        }
    }

    pub fn has_tools(&self) -> bool {
        !self.tools.is_empty()
    }

    /// Returns an upper estimate of the tokens of prompt and answer.
    pub fn max_tokens(&self) -> u64 {
        self.question.max_tokens()
    }

    /// Estimates the tokens of the prompt and of the longest answer.
    pub fn likely_tokens(&self) -> u64 {
        let usage = self.question.estimate_usage(None);
        usage.input_tokens + usage.output_tokens
    }

    /// Returns the actions of a call of [`PROPOSE_FIX`], or the reason why one of them is refused.
    pub fn actions(&self, call: &Call) -> Result<Vec<SuggestedAction>, String> {
        let (target, own) = (&call.arguments["target"], self.question.target());
        let is_own = target["kind"] == own.kind && target["name"] == own.name;
        if !target.is_null() && !is_own {
            return Err("A model may only change the object of the incident. Leave out `target`.".into());
        }
        match call.arguments["actions"].as_array() {
            Some(actions) if !actions.is_empty() => answer::check_all(actions, &self.question.scope),
            _ => Err("`actions` must be a list with at least one action.".into()),
        }
    }
}

// === impl Turn ===

impl Turn {
    fn outgoing(&self) -> Self {
        // In JSON, the letter of an escape would hide the start of an address from the masking.
        let result = self.result.replace("\\n", "\n").replace("\\t", " ");
        Self {
            said: outgoing(&self.said),
            call: self.call.as_ref().map(|call| Call {
                tool: call.tool.clone(),
                arguments: map_texts(&call.arguments, outgoing),
            }),
            result: quoted(&result, MAX_RESULT_BYTES),
        }
    }
}

// === impl Step ===

impl Step {
    /// Checks what a model has sent. `is_cut` tells that the model has reached its token limit.
    pub(crate) fn checked(said: &str, call: Option<(&str, Value)>, is_cut: bool) -> Result<Self, Error> {
        let said = shown(without_reasoning(said), MAX_SAID_BYTES);
        let has_whole_call = call.as_ref().is_some_and(|(_, arguments)| arguments.is_object());
        if is_cut && !has_whole_call {
            return Err(Error::TokenLimit);
        }
        if call.is_none() && !said.contains(char::is_alphanumeric) {
            return Err(Error::NoAnalysis);
        }
        let call = call.map(|(tool, arguments)| Call::checked(tool, &arguments));
        Ok(Self { said, call })
    }
}

// === impl Call ===

impl Call {
    /// Replaces a malformed name or arguments, because servers refuse a transcript that has them.
    fn checked(tool: &str, arguments: &Value) -> Self {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-".contains(c);
        let is_name =
            (1..=MAX_NAME_CHARS).contains(&tool.len()) && masked(tool) == tool && tool.chars().all(is_allowed);
        let mut arguments = map_texts(arguments, masked);
        if let Some(Value::String(reason)) = arguments.get_mut("reason") {
            *reason = shown(reason, MAX_REASON_BYTES);
        }
        if !arguments.is_object() || arguments.to_string().len() > MAX_ARGUMENT_BYTES {
            arguments = json!({"invalid": format!("not a JSON object of at most {MAX_ARGUMENT_BYTES} bytes")});
        }
        Self {
            tool: if is_name { tool } else { "invalid" }.to_owned(),
            arguments,
        }
    }
}

fn map_texts(value: &Value, map: fn(&str) -> String) -> Value {
    match value {
        Value::String(text) => map(text).into(),
        Value::Array(items) => items.iter().map(|item| map_texts(item, map)).collect(),
        Value::Object(members) => (members.iter())
            .map(|(name, member)| (map(name), map_texts(member, map)))
            .collect(),
        other => other.clone(),
    }
}
