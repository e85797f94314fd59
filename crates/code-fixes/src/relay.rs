//! The model requests of an agent.
//!
//! A provider can search the web, call servers and fetch URLs for its client, which would bypass the
//! pod's NetworkPolicy. So a request is rebuilt from the members, tools and parts that are known to
//! do none of that, and anything else is left out.

mod usage;

pub use usage::Meter;

use opsdeck_model::Api;
use opsdeck_resources::limits::{Exceeded, check_json};
use serde_json::{Map, Value, json};

pub const MAX_REQUEST_BYTES: usize = 2 << 20;
const MAX_REQUEST_VALUES: usize = 50_000;
const MAX_OUTPUT_TOKENS: u64 = 32_000;
/// Covers the prompt that a provider adds for tools.
const HIDDEN_INPUT_TOKENS: u64 = 1000;
const LEFT_OUT: &str = "[Left out by Opsdeck, which passes only text to the model.]";

const COMMON_MEMBERS: [&str; 5] = ["stream", "temperature", "top_p", "tools", "tool_choice"];
/// Tools that the client runs. A namespace is a group of tools.
const CLIENT_TOOLS: [&str; 4] = ["function", "custom", "local_shell", "namespace"];
/// A gateway can take any other member for a tool of the provider, such as `urlContext`.
const TOOL_MEMBERS: [&str; 11] = [
    "type",
    "name",
    "description",
    "parameters",
    "input_schema",
    "strict",
    "format",
    "function",
    "custom",
    "tools",
    "cache_control",
];
/// Entries of a conversation in the Responses API. The others refer to data at the provider.
const ITEMS: [&str; 9] = [
    "message",
    "reasoning",
    "function_call",
    "function_call_output",
    "custom_tool_call",
    "custom_tool_call_output",
    "local_shell_call",
    "local_shell_call_output",
    "additional_tools",
];
const TEXT_PARTS: [&str; 9] = [
    "text",
    "input_text",
    "output_text",
    "reasoning_text",
    "refusal",
    "thinking",
    "redacted_thinking",
    "tool_use",
    "tool_result",
];

/// A request that may go to the provider.
#[derive(Debug)]
pub struct Checked {
    pub body: Vec<u8>,
    /// The most that it can cost, because a token has at least one byte.
    pub max_tokens: u64,
}

#[derive(Debug, thiserror::Error)]
pub enum InvalidRequest {
    #[error("the request is refused, because {0}")]
    Exceeded(#[from] Exceeded),
    #[error("the request is no JSON object: {0}")]
    Json(#[from] serde_json::Error),
}

/// Returns the request for `model`, with a limit on its answer.
pub fn check(api: Api, request: &[u8], model: &str) -> Result<Checked, InvalidRequest> {
    check_json(request, MAX_REQUEST_VALUES)?;
    let mut members: Map<String, Value> = serde_json::from_slice(request)?;
    let limit = match api {
        Api::Responses => "max_output_tokens",
        Api::Chat if members.contains_key("max_completion_tokens") => "max_completion_tokens",
        Api::Chat | Api::Messages => "max_tokens",
    };
    let wanted = members.get(limit).and_then(Value::as_u64).filter(|count| *count > 0);
    let output_tokens = wanted.unwrap_or(MAX_OUTPUT_TOKENS).min(MAX_OUTPUT_TOKENS);
    let is_known = |name: &str| COMMON_MEMBERS.contains(&name) || own_members(api).contains(&name);
    members.retain(|name, value| is_known(name) && !value.is_null());
    let mut body = Value::Object(members);
    keep_client_tools(&mut body);
    // Chat completions refuse an empty list of tools, and these settings without one.
    if api == Api::Chat && body["tools"] == json!([]) {
        keep_members(&mut body, |name| {
            !["tools", "tool_choice", "parallel_tool_calls"].contains(&name)
        });
    }
    if let Some(system) = body.get_mut("system") {
        keep_text(system, api);
    }
    for name in ["messages", "input", "instructions"] {
        let Some(items) = body.get_mut(name).filter(|items| !items.is_string()) else {
            continue;
        };
        keep_conversation(items, api);
    }
    match api {
        Api::Chat if body["stream"] == true => body["stream_options"] = json!({"include_usage": true}),
        Api::Chat => {}
        Api::Responses => body["store"] = false.into(),
        Api::Messages => {
            // The API refuses a budget for thinking that is not below the limit of the answer.
            if let Some(budget) = body.pointer_mut("/thinking/budget_tokens") {
                *budget = budget.as_u64().unwrap_or_default().min(output_tokens - 1).into();
            }
        }
    }
    body["model"] = model.into();
    body[limit] = output_tokens.into();
    let body = serde_json::to_vec(&body)?;
    let max_tokens = body.len() as u64 + HIDDEN_INPUT_TOKENS + output_tokens;
    Ok(Checked { body, max_tokens })
}

fn own_members(api: Api) -> &'static [&'static str] {
    match api {
        Api::Chat => &[
            "messages",
            "parallel_tool_calls",
            "reasoning_effort",
            "response_format",
            "stop",
        ],
        Api::Responses => &[
            "include",
            "input",
            "instructions",
            "parallel_tool_calls",
            "prompt_cache_key",
            "reasoning",
            "text",
        ],
        Api::Messages => &[
            "cache_control",
            "messages",
            "output_config",
            "stop_sequences",
            "system",
            "thinking",
            "top_k",
        ],
    }
}

fn keep_conversation(conversation: &mut Value, api: Api) {
    let mut items = take_list(conversation);
    // An item with only an id refers to a stored one.
    items.retain(|item| has_type(item, &ITEMS) || (item.get("type").is_none() && item.get("role").is_some()));
    for item in &mut items {
        keep_client_tools(item);
        for name in ["content", "output"] {
            if let Some(parts) = item.get_mut(name) {
                keep_text(parts, api);
            }
        }
    }
    *conversation = items.into();
}

/// Filters the member `tools` of a request, an item or a namespace.
fn keep_client_tools(holder: &mut Value) {
    let Some(listed) = holder.get_mut("tools") else { return };
    let mut tools = take_list(listed);
    // A client's tool in the Messages API has a schema, and needs no type.
    tools.retain(|tool| {
        has_type(tool, &CLIENT_TOOLS) || (tool.get("type").is_none() && tool.get("input_schema").is_some())
    });
    for tool in &mut tools {
        keep_members(tool, |name| TOOL_MEMBERS.contains(&name));
        keep_client_tools(tool);
    }
    *listed = tools.into();
}

fn keep_members(object: &mut Value, is_kept: impl Fn(&str) -> bool) {
    if let Some(members) = object.as_object_mut() {
        members.retain(|name, _| is_kept(name));
    }
}

/// Replaces images and documents, which can be URLs, and cost more tokens than bytes.
fn keep_text(content: &mut Value, api: Api) {
    if content.is_string() || content.is_null() {
        return;
    }
    let mut parts = take_list(content);
    for part in &mut parts {
        if !has_type(part, &TEXT_PARTS) {
            let kind = if api == Api::Responses { "input_text" } else { "text" };
            *part = json!({"type": kind, "text": LEFT_OUT});
        } else if let Some(inner) = part.get_mut("content") {
            keep_text(inner, api);
        }
    }
    *content = parts.into();
}

/// Returns no elements for any other value, so that no other form passes unchecked.
fn take_list(value: &mut Value) -> Vec<Value> {
    match value.take() {
        Value::Array(elements) => elements,
        _ => Vec::new(),
    }
}

fn has_type(value: &Value, types: &[&str]) -> bool {
    value["type"].as_str().is_some_and(|kind| types.contains(&kind))
}
