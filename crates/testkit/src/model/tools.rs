//! Tool calls: the steps of a script, and the documented format of tools and their messages.

use serde_json::{Value, json};

/// A message of the assistant.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Scripted(pub(super) Value, pub(super) Stop);

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Stop {
    Complete,
    Cut,
    Filtered,
}

impl Scripted {
    pub fn call(said: &str, tool: &str, arguments: Value) -> Self {
        let function = json!({"name": tool, "arguments": arguments.to_string()});
        let call = json!({"id": "call_1", "type": "function", "function": function});
        let content = Some(said).filter(|said| !said.is_empty());
        Self(
            json!({"role": "assistant", "content": content, "refusal": null, "tool_calls": [call]}),
            Stop::Complete,
        )
    }

    pub fn conclude(said: &str) -> Self {
        Self(
            json!({"role": "assistant", "content": said, "refusal": null}),
            Stop::Complete,
        )
    }

    /// Ends the message at the token limit.
    pub fn cut(self) -> Self {
        Self(self.0, Stop::Cut)
    }

    /// Ends the message as a content filter does, with the status 200.
    pub fn filtered(self) -> Self {
        Self(self.0, Stop::Filtered)
    }
}

/// Returns the step that follows the transcript of a request. The last one repeats.
pub(super) fn next_step(script: &[Scripted], request: &Value) -> Scripted {
    let messages = request["messages"].as_array().unwrap().iter();
    let taken = messages.filter(|message| message["role"] == "assistant").count();
    script[taken.min(script.len() - 1)].clone()
}

pub(super) fn is_tool(tool: &Value) -> bool {
    let schema = &tool["function"]["parameters"];
    is_function(tool) && schema["type"] == "object" && !has_open_map(schema)
}

/// Returns whether a schema has a map with free keys, which Gemini leaves empty.
pub(super) fn has_open_map(schema: &Value) -> bool {
    let mut members = schema.as_object().into_iter().flatten();
    schema["additionalProperties"].is_object() || members.any(|(_, member)| has_open_map(member))
}

/// Returns whether each call is well-formed, and has exactly one result before any other message.
pub(super) fn are_calls_answered(messages: &[Value]) -> bool {
    let mut open: Vec<&Value> = Vec::new();
    for message in messages {
        match open.iter().position(|call| call["id"] == message["tool_call_id"]) {
            Some(index) if message["role"] == "tool" => _ = open.remove(index),
            _ if message["role"] == "tool" || !open.is_empty() => return false,
            _ => open.extend(message["tool_calls"].as_array().into_iter().flatten()),
        }
        if !open.iter().copied().all(is_call) {
            return false;
        }
    }
    open.is_empty()
}

fn is_call(call: &Value) -> bool {
    let arguments = call["function"]["arguments"].as_str().unwrap_or_default();
    let arguments: Value = serde_json::from_str(arguments).unwrap_or_default();
    is_function(call) && call["id"].is_string() && arguments.is_object()
}

fn is_function(value: &Value) -> bool {
    let name = value["function"]["name"].as_str().unwrap_or_default();
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == '-';
    value["type"] == "function" && (1..=64).contains(&name.len()) && name.chars().all(is_allowed)
}
