//! One step of an investigation: the transcript that is sent, and the call that comes back.

mod tools;

pub use opsdeck_domain::investigations::{CONCLUDE, PROPOSE_FIX};

use crate::{
    Error, Facts, Question,
    answer::{as_text, objects, without_reasoning},
    endpoint::originals::{Original, Originals},
    question::{closing_order, order_after, waiting_fix},
    text::{masked, outgoing, quoted, shown},
};
use opsdeck_api::{
    finding::SuggestedFix,
    fix::Fix,
    investigation::RunEnding,
    remark::{FixRemark, RemarkKind},
};
use serde::Serialize;
use serde_json::{Value, json};
use std::sync::Arc;

/// Covers a call or a conclusion, with some reasoning.
const TYPICAL_ANSWER_TOKENS: u64 = 600;
/// A call with a result of the full size.
const MAX_TURN_TOKENS: u64 = 3000;
const TYPICAL_TURN_TOKENS: u64 = 1000;
const TYPICAL_STEPS: u64 = 5;
/// The factor for the limit of answers after a cut one. Vendors charge for cut reasoning, so the
/// same limit would only cost the same again.
const LONGER_ANSWER_FACTOR: u32 = 4;

/// Applies to a conclusion.
pub(crate) const MAX_TEXT_BYTES: usize = 6000;
const MAX_SAID_BYTES: usize = 1500;
const MAX_REASON_BYTES: usize = 600;
const MAX_ARGUMENT_BYTES: usize = 2000;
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
    /// It is sent whole, because only its tool knows where a record ends.
    pub result: String,
}

#[derive(Clone, Copy, Debug)]
pub struct Transcript<'a> {
    pub facts: &'a Facts,
    pub tools: &'a [Tool],
    pub turns: &'a [Turn],
    pub max_steps: usize,
    /// The ending because of which the model must conclude now.
    pub ending: Option<RunEnding>,
}

/// A transcript that is masked and ready to be sent.
#[derive(Clone, Debug)]
pub struct Prompt {
    pub(crate) question: Question,
    /// The object and its incident. It keeps their reasoning out of the runs about others.
    pub(crate) subject: Value,
    pub(crate) tools: Vec<Tool>,
    pub(crate) turns: Vec<Turn>,
    /// One for each turn.
    pub(crate) originals: Vec<Option<Arc<Original>>>,
    /// The text of Opsdeck after the result of each turn. Most are empty.
    pub(crate) orders: Vec<String>,
    pub(crate) max_steps: usize,
    /// The results of the turns before they were quoted.
    pub(crate) results: Vec<String>,
    /// The end of the last order, which only the present facts explain.
    pub(crate) news: String,
    /// The newest fix that this prompt shows as waiting.
    pub(crate) waiting: Option<Fix>,
    pub(crate) may_propose: bool,
    pub ending: Option<RunEnding>,
}

/// The answer of a model. It is masked and bounded, but nobody has checked that it is true.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub said: String,
    /// None if the model concludes with plain text.
    pub call: Option<Call>,
}

// === impl Transcript ===

impl Transcript<'_> {
    pub(crate) fn may_propose(&self) -> bool {
        self.tools.iter().any(|tool| tool.name == PROPOSE_FIX)
    }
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
        let mut originals = Vec::from_iter(earlier.map(|(index, turn)| originals.get(&subject, index, turn)));
        let mut tools = tools.to_vec();
        // Some vendors refuse a forced tool, and others ignore the demand. So the last step has no
        // other tool, and does without the earlier reasoning, which is valid only with all tools.
        if transcript.ending.is_some() {
            tools.retain(|tool| tool.name == CONCLUDE);
            originals.fill(None);
        }
        // Only the text is frozen. Actions are still checked against the current facts.
        if let Some(latest) = originals.iter().flatten().next_back() {
            question.parts.clone_from(&latest.parts);
        }
        let longest = question.answer_tokens.saturating_mul(LONGER_ANSWER_FACTOR);
        let reasoning = originals.iter().flatten().map(|it| it.tokens.min(longest.into()));
        question.added_tokens += reasoning.sum::<u64>();
        let orders = transcript
            .turns
            .iter()
            .map(|turn| order_after(turn, transcript).to_owned());
        let mut prompt = Self {
            question,
            subject,
            tools,
            turns: transcript.turns.iter().map(Turn::outgoing).collect(),
            originals,
            orders: orders.collect(),
            max_steps: transcript.max_steps,
            results: transcript.turns.iter().map(|turn| turn.result.clone()).collect(),
            news: String::new(),
            waiting: transcript.facts.waiting.clone(),
            may_propose: transcript.may_propose(),
            ending: transcript.ending,
        };
        if prompt.tools.iter().any(|tool| tool.name == CONCLUDE) {
            prompt.add_news(&waiting_fix(transcript.facts));
        }
        prompt.question.other_bytes = json!([prompt.tools, prompt.turns, prompt.orders.concat()])
            .to_string()
            .len();
        prompt
    }

    /// Raises the limit of the answer, after the model has reached it.
    pub fn allow_longer_answer(&mut self) {
        self.question.answer_tokens = self.question.answer_tokens.saturating_mul(LONGER_ANSWER_FACTOR);
    }

    /// Appends what a frozen question lacks to the last order, and earlier news to their orders.
    fn add_news(&mut self, waiting_fix: &str) {
        let mut told = self.question.parts.last().map_or("", |part| &part.text);
        for (order, next) in self.orders.iter_mut().zip(self.originals.iter().skip(1)) {
            if let Some(next) = next.as_ref().filter(|next| !next.news.is_empty()) {
                *order += &next.news;
                told = &next.news;
            }
        }
        if !told.ends_with(waiting_fix) {
            self.news = format!("\n\nThis replaces what you were told about a waiting fix.\n{waiting_fix}");
        }
        if let Some(ending) = self.ending {
            self.news += &format!("\n\n{}", closing_order(ending));
        }
        let question = self.question.parts.last_mut().map(|part| &mut part.text);
        if let Some(last) = self.orders.last_mut().or(question) {
            *last += &self.news;
        }
    }

    /// Returns whether a remark on the waiting fix can quote a log or a ConfigMap.
    pub fn is_restricted(&self) -> bool {
        let is_public = |remark: &FixRemark| {
            matches!(remark.kind, RemarkKind::Note | RemarkKind::Event)
                && remark.object.iter().all(|object| object.kind != "ConfigMap")
        };
        let mut remarks = self.waiting.iter().flat_map(|fix| &fix.remarks);
        remarks.any(|remark| !remark.quote.is_empty() && !is_public(remark))
    }

    pub fn has_tools(&self) -> bool {
        !self.tools.is_empty()
    }

    /// Returns an upper estimate of the tokens of prompt and answer.
    pub fn max_tokens(&self) -> u64 {
        self.question.max_tokens()
    }

    /// Estimates the tokens of the prompt and of a typical answer.
    pub fn likely_tokens(&self) -> u64 {
        let usage = self.question.estimate_usage(None);
        usage.input_tokens + usage.output_tokens.min(TYPICAL_ANSWER_TOKENS)
    }

    /// Estimates the tokens of this step and of a concluding one after it.
    pub fn likely_tokens_with_conclusion(&self) -> u64 {
        if self.ending.is_some() {
            return self.likely_tokens();
        }
        2 * self.likely_tokens() + MAX_TURN_TOKENS
    }

    /// Estimates the tokens of a typical run from its first prompt. Each step sends the earlier
    /// ones again.
    pub fn likely_run_tokens(&self) -> u64 {
        (0..TYPICAL_STEPS)
            .take(self.max_steps)
            .map(|turns| self.likely_tokens() + turns * TYPICAL_TURN_TOKENS)
            .sum()
    }

    /// Checks the arguments of [`PROPOSE_FIX`], or the `fix` of a conclusion.
    pub fn suggestion(&self, fix: &Value) -> Result<SuggestedFix, String> {
        self.question.scope.suggestion(fix)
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
            result: quoted(&result, usize::MAX),
        }
    }
}

// === impl Step ===

impl Step {
    /// Checks a complete reply of a model.
    pub(crate) fn checked(said: &str, call: Option<(&str, Value)>) -> Result<Self, Error> {
        let said = without_reasoning(said);
        if let Some((tool, arguments)) = call {
            return Ok(Self {
                said: shown(said, MAX_SAID_BYTES),
                call: Some(Call::checked(tool, &arguments)),
            });
        }
        if let Some(arguments) = written_conclusion(said) {
            let before = said.split(['{', '`', '<']).next().unwrap_or_default();
            return Self::checked(before, Some((CONCLUDE, arguments)));
        }
        let said = shown(said, MAX_TEXT_BYTES);
        if !said.contains(char::is_alphanumeric) {
            return Err(Error::NoAnalysis);
        }
        Ok(Self { said, call: None })
    }
}

/// Returns the arguments of [`CONCLUDE`] if a model has written them into its text.
pub(crate) fn written_conclusion(text: &str) -> Option<Value> {
    objects(text)
        .map(Value::Object)
        .find(|object| object["cause"].is_string() && object["quotes"].is_array())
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
        // A finding limits each of its texts, so that a long one does not cost the others.
        let is_finding = tool == CONCLUDE && as_text(&arguments["cause"]).contains(char::is_alphanumeric);
        let is_too_long = !is_finding && arguments.to_string().len() > MAX_ARGUMENT_BYTES;
        if !arguments.is_object() || is_too_long {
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
