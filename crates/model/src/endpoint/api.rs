//! The formats of the three APIs that vendors offer.

use super::{
    originals::Original,
    response::{Message, Stop},
};
use crate::{
    Question,
    answer::as_text,
    step::{Prompt, Tool, Turn},
};
use serde_json::{Value, json};

const NOT_RUN: &str = "Not run, because only the first call of a step runs.";
/// The members of a chat message and of a call that a checked step can replace.
const PLAIN_MESSAGE: [&str; 3] = ["role", "content", "tool_calls"];
const PLAIN_CALL: [&str; 3] = ["id", "type", "function"];

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Api {
    Chat,
    /// Of OpenAI.
    Responses,
    /// Of Anthropic.
    Messages,
}

impl Api {
    pub const ALL: [Self; 3] = [Self::Chat, Self::Responses, Self::Messages];

    pub fn path(self) -> &'static str {
        match self {
            Self::Chat => "/chat/completions",
            Self::Responses => "/responses",
            Self::Messages => "/messages",
        }
    }

    /// Returns the request for an answer with this JSON schema, which the question describes too.
    pub(super) fn question(self, question: &Question, schema: &Value) -> Value {
        let (mut body, name) = (self.body(question, Vec::new()), "explanation");
        match self {
            Self::Chat => {
                body["response_format"] =
                    json!({"type": "json_schema", "json_schema": {"name": name, "schema": schema}})
            }
            Self::Responses => {
                body["text"]["format"] = json!({"type": "json_schema", "name": name, "schema": schema, "strict": false})
            }
            // Its schemas allow fewer optional members than the actions have parameters.
            Self::Messages => {}
        }
        body
    }

    /// Without `has_calls`, the earlier steps are plain text, which needs no reasoning.
    pub(super) fn step(self, prompt: &Prompt, has_calls: bool) -> Value {
        let turns = prompt.turns.iter().zip(&prompt.originals).enumerate();
        let turns = turns.flat_map(|(index, (turn, original))| {
            let order = prompt.orders[index].trim_start();
            let original = original.as_deref().filter(|it| it.api == self).cloned();
            match original.or_else(|| self.rebuilt(index, turn)) {
                Some(original) if has_calls => {
                    [original.items, self.results(&original.call_ids, &turn.result, order)].concat()
                }
                _ => as_plain_text(turn, order),
            }
        });
        let mut body = self.body(&prompt.question, turns.collect());
        body["tools"] = prompt.tools.iter().map(|tool| self.tool(tool)).collect();
        match self {
            Self::Chat | Self::Responses => body["parallel_tool_calls"] = false.into(),
            Self::Messages => body["tool_choice"] = json!({"type": "auto", "disable_parallel_tool_use": true}),
        }
        // Writing to the cache costs extra, and no request would read the last step.
        if self == Self::Messages && prompt.ending.is_none() {
            body["cache_control"] = json!({"type": "ephemeral"});
        }
        body
    }

    fn body(self, question: &Question, turns: Vec<Value>) -> Value {
        let parts = question
            .parts
            .iter()
            .map(|it| json!({"role": it.name, "content": it.text}));
        let messages = Vec::from_iter(parts.chain(turns));
        match (self, messages.split_first()) {
            (Self::Messages, Some((system, rest))) => json!({"system": system["content"], "messages": rest}),
            // By default, the vendor would store the incident.
            (Self::Responses, _) => {
                json!({"input": messages, "store": false, "include": ["reasoning.encrypted_content"]})
            }
            _ => json!({"messages": messages}),
        }
    }

    fn tool(self, tool: &Tool) -> Value {
        let (name, description, schema) = (&tool.name, &tool.description, &tool.parameters);
        match self {
            Self::Chat => json!({"type": "function", "function": tool}),
            // A strict schema has no optional arguments.
            Self::Responses => json!({
                "type": "function", "name": name, "description": description, "parameters": schema, "strict": false,
            }),
            Self::Messages => json!({"name": name, "description": description, "input_schema": schema}),
        }
    }

    fn rebuilt(self, index: usize, turn: &Turn) -> Option<Original> {
        let call = turn.call.as_ref().filter(|_| self == Self::Chat)?;
        // Mistral accepts only ids of nine letters and digits.
        let id = json!(format!("call{index:05}"));
        let function = json!({"name": call.tool, "arguments": call.arguments.to_string()});
        let calls = json!([{"id": id, "type": "function", "function": function}]);
        Some(Original {
            api: self,
            items: vec![json!({"role": "assistant", "content": turn.said, "tool_calls": calls})],
            call_ids: vec![id],
            tokens: 0,
            news: String::new(),
            parts: Vec::new(),
        })
    }

    /// Each call needs a result, although only the first one has run. The order of Opsdeck follows
    /// as a text of the user, because models are trained to distrust orders in results.
    fn results(self, call_ids: &[Value], result: &str, order: &str) -> Vec<Value> {
        let texts = std::iter::once(result).chain(std::iter::repeat(NOT_RUN));
        let results = call_ids.iter().zip(texts).map(|(id, text)| match self {
            Self::Chat => json!({"role": "tool", "tool_call_id": id, "content": text}),
            Self::Responses => json!({"type": "function_call_output", "call_id": id, "output": text}),
            Self::Messages => json!({"type": "tool_result", "tool_use_id": id, "content": text}),
        });
        let orders = (!order.is_empty()).then_some(order).into_iter();
        match self {
            _ if call_ids.is_empty() => vec![user_text(result, order)],
            Self::Messages => {
                let blocks = results.chain(orders.map(|text| json!({"type": "text", "text": text})));
                vec![json!({"role": "user", "content": Value::from_iter(blocks)})]
            }
            _ => results.chain(orders.map(|text| user_text(text, ""))).collect(),
        }
    }

    /// Returns None if a response does not have the format of this API. With `has_updates`, the
    /// request has asked for the words between calls.
    pub(super) fn read(self, body: &Value, has_updates: bool) -> Option<Message> {
        let count = |name: &str| body["usage"][name].as_u64().unwrap_or_default();
        let mut tokens = [count("input_tokens"), count("output_tokens")];
        let (items, calls, [id, name, arguments], reason) = match self {
            Self::Chat => {
                let message = body.pointer("/choices/0/message").filter(|it| it.is_object())?;
                // Gemini counts its reasoning only in the total.
                let input = count("prompt_tokens");
                tokens = [
                    input,
                    count("completion_tokens").max(count("total_tokens").saturating_sub(input)),
                ];
                let calls = Vec::from_iter(message["tool_calls"].as_array().into_iter().flatten());
                let reason = body["choices"][0].get("finish_reason");
                (
                    vec![message.clone()],
                    calls,
                    ["/id", "/function/name", "/function/arguments"],
                    reason,
                )
            }
            Self::Responses => {
                let items = body["output"].as_array()?;
                let calls = items.iter().filter(|it| it["type"] == "function_call").collect();
                let details = body.pointer("/incomplete_details/reason").filter(|it| it.is_string());
                let reason = details.or(body.get("status"));
                (items.clone(), calls, ["/call_id", "/name", "/arguments"], reason)
            }
            Self::Messages => {
                // Only this API leaves the cached tokens out of its input.
                let cached = count("cache_read_input_tokens").saturating_add(count("cache_creation_input_tokens"));
                tokens[0] = tokens[0].saturating_add(cached);
                let blocks = body["content"].as_array()?;
                let calls = blocks.iter().filter(|it| it["type"] == "tool_use").collect();
                let message = json!({"role": "assistant", "content": blocks});
                (
                    vec![message],
                    calls,
                    ["/id", "/name", "/input"],
                    body.get("stop_reason"),
                )
            }
        };
        let has_error = !body["error"].is_null() || !body["choices"][0]["error"].is_null();
        let stop = match reason {
            _ if items.iter().any(has_refusal) => Stop::Declined,
            Some(reason) => Stop::of(reason),
            None if has_error => Stop::Interrupted(String::new()),
            // Simple servers do not have the member at all.
            None => Stop::Complete,
        };
        let mut words: String = items.iter().map(content).collect();
        if has_updates && words.trim().is_empty() {
            words = progress_update(body).unwrap_or_default().to_owned();
        }
        let at = |value: &Value, pointer: &str| value.pointer(pointer).cloned().unwrap_or_default();
        Some(Message {
            content: words,
            // Some servers send the arguments as an object.
            call: (calls.first()).map(|call| [name, arguments].map(|pointer| as_text(&at(call, pointer)))),
            stop,
            tokens,
            bytes: items.iter().map(|item| item.to_string().len()).sum(),
            original: (self != Self::Chat || items.iter().any(has_reasoning)).then(|| Original {
                api: self,
                call_ids: calls.iter().map(|call| at(call, id)).collect(),
                items,
                tokens: tokens[1],
                news: String::new(),
                parts: Vec::new(),
            }),
        })
    }
}

/// Each vendor has its own members for reasoning and signatures, so any further text counts.
fn has_reasoning(message: &Value) -> bool {
    let has_more = |object: &Value, plain: &[&str]| {
        let mut members = object.as_object().into_iter().flatten();
        members.any(|(name, value)| !plain.contains(&name.as_str()) && has_text(value))
    };
    let mut calls = message["tool_calls"].as_array().into_iter().flatten();
    has_more(message, &PLAIN_MESSAGE) || calls.any(|call| has_more(call, &PLAIN_CALL))
}

fn has_text(value: &Value) -> bool {
    match value {
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => items.iter().any(has_text),
        Value::Object(members) => members.values().any(has_text),
        _ => false,
    }
}

fn has_refusal(message: &Value) -> bool {
    let mut parts = message["content"].as_array().into_iter().flatten();
    has_text(&message["refusal"]) || parts.any(|part| part["type"] == "refusal")
}

/// Returns the words of Claude for its first call, which are the thinking block just before it.
fn progress_update(body: &Value) -> Option<&str> {
    let blocks = body["content"].as_array()?;
    let call = blocks.iter().position(|block| block["type"] == "tool_use")?;
    blocks[..call].last()?["thinking"].as_str()
}

fn user_text(text: &str, order: &str) -> Value {
    json!({"role": "user", "content": format!("{text}\n\n{order}").trim_end()})
}

fn as_plain_text(turn: &Turn, order: &str) -> Vec<Value> {
    let said = Some(&turn.said).filter(|said| !said.is_empty());
    let result = match &turn.call {
        Some(call) => format!(
            "Your call of {} with {} gave: {}",
            call.tool, call.arguments, turn.result
        ),
        None => turn.result.clone(),
    };
    vec![
        json!({"role": "assistant", "content": said.map_or("I need a tool.", String::as_str)}),
        user_text(&result, order),
    ]
}

/// Returns the text of a message without the reasoning, which is another member or another part.
fn content(message: &Value) -> String {
    match &message["content"] {
        Value::String(text) => text.clone(),
        Value::Array(parts) => {
            let texts = parts
                .iter()
                .filter(|it| it["type"] == "text" || it["type"] == "output_text");
            texts.filter_map(|part| part["text"].as_str()).collect()
        }
        _ => String::new(),
    }
}
