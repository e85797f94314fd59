//! The tool calls of a chat completion.

use super::{messages, response::Message};
use crate::{
    Error,
    step::{Prompt, Step, Turn},
};
use serde_json::{Value, json};

pub(super) fn body(prompt: &Prompt) -> Value {
    let mut messages = messages(&prompt.question);
    messages.extend(prompt.turns.iter().enumerate().flat_map(exchange));
    let tools = prompt
        .tools
        .iter()
        .map(|tool| json!({"type": "function", "function": tool}));
    json!({"messages": messages, "tools": Value::from_iter(tools), "parallel_tool_calls": false})
}

fn exchange((index, turn): (usize, &Turn)) -> [Value; 2] {
    let mut said = json!({"role": "assistant", "content": turn.said});
    let Some(call) = &turn.call else {
        return [said, json!({"role": "user", "content": turn.result})];
    };
    // Mistral accepts only ids of nine letters and digits.
    let id = format!("call{index:05}");
    let function = json!({"name": call.tool, "arguments": call.arguments.to_string()});
    said["tool_calls"] = json!([{"id": id, "type": "function", "function": function}]);
    [
        said,
        json!({"role": "tool", "tool_call_id": id, "content": turn.result}),
    ]
}

pub(super) fn step(message: Message) -> Result<Step, Error> {
    let call = message.call.as_ref().map(|(tool, arguments)| match arguments.trim() {
        "" if !message.is_cut => (tool.as_str(), json!({})),
        text => (tool.as_str(), serde_json::from_str(text).unwrap_or_default()),
    });
    Step::checked(&message.content, call, message.is_cut)
}
