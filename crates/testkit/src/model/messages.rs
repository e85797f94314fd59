//! `POST /v1/messages` of Anthropic, with a model that always thinks and takes no forced tool.
//! See <https://platform.claude.com/docs/en/build-with-claude/thinking>.

use super::{INPUT_TOKENS, KEY, NAME, OUTPUT_TOKENS, Reply, Scripted, Server, require, tools::Stop};
use axum::{body::Bytes, extract::State};
use http::{HeaderMap, StatusCode};
use serde_json::{Value, json};
use std::{
    hash::{DefaultHasher, Hash as _, Hasher as _},
    sync::Arc,
};

const UPDATES_BETA: &str = "thinking-display-updates-2026-08-18";
const CACHE_READ_TOKENS: u64 = 600;
const CACHE_WRITE_TOKENS: u64 = 100;

pub(super) async fn create(State(server): State<Arc<Server>>, headers: HeaderMap, body: Bytes) -> Result<Reply, Reply> {
    let request: Value = serde_json::from_slice(&body).unwrap_or_default();
    validate(&headers, &request, &server.unsupported.lock().unwrap())?;
    let Scripted(message, stop) = server.answer(&request).await?;
    let content = content(&message, &request);
    let reason = match stop {
        Stop::Complete => message.get("tool_calls").map_or("end_turn", |_| "tool_use"),
        Stop::Cut => "max_tokens",
        Stop::Filtered => "refusal",
    };
    let (read, written) = if request["cache_control"].is_object() {
        (CACHE_READ_TOKENS, CACHE_WRITE_TOKENS)
    } else {
        (0, 0)
    };
    let usage = json!({
        "input_tokens": INPUT_TOKENS - read - written, "output_tokens": OUTPUT_TOKENS,
        "cache_read_input_tokens": read, "cache_creation_input_tokens": written,
    });
    let body = json!({
        "id": "msg_1", "type": "message", "role": "assistant", "model": NAME,
        "content": content, "stop_reason": reason, "usage": usage,
    });
    Ok((StatusCode::OK, body.to_string()))
}

/// The words before a call are a thinking block, which is empty unless the request asks for them.
fn content(message: &Value, request: &Value) -> Vec<Value> {
    let signature = signature(request, request["messages"].as_array().unwrap());
    let thinking = |text: &str| json!({"type": "thinking", "thinking": text, "signature": signature});
    let said = message["content"].as_str().unwrap_or_default();
    let Some(function) = message.pointer("/tool_calls/0/function") else {
        return vec![thinking(""), json!({"type": "text", "text": said})];
    };
    let update = if request["thinking"]["display"] == "updates" {
        said
    } else {
        ""
    };
    let input: Value = serde_json::from_str(function["arguments"].as_str().unwrap()).unwrap();
    let call =
        json!({"type": "tool_use", "id": format!("toolu_{signature}"), "name": function["name"], "input": input});
    vec![thinking(""), thinking(update), call]
}

/// Binds a thinking block to the system prompt, the tools and the earlier messages.
fn signature(request: &Value, earlier: &[Value]) -> String {
    let mut hasher = DefaultHasher::new();
    json!([request["system"], request["tools"], earlier])
        .to_string()
        .hash(&mut hasher);
    hasher.finish().to_string()
}

fn validate(headers: &HeaderMap, request: &Value, unsupported: &[&str]) -> Result<(), Reply> {
    let header = |name: &str| headers.get(name).map_or("", |value| value.to_str().unwrap());
    require(header("x-api-key") == KEY, 401, "invalid x-api-key")?;
    require(
        header("anthropic-version") == "2023-06-01",
        400,
        "anthropic-version is required.",
    )?;
    require(request["model"] == NAME, 404, "The model does not exist.")?;
    let has_required = request["messages"].is_array() && request["max_tokens"].is_u64();
    require(has_required, 400, "messages and max_tokens are required.")?;
    for (name, value) in request.as_object().unwrap() {
        let is_valid = match name.as_str() {
            "model" | "messages" | "max_tokens" => true,
            "system" => value.is_string(),
            "stream" => value.as_bool() == Some(false),
            "tools" => list(value)
                .iter()
                .all(|tool| tool["name"].is_string() && tool["input_schema"]["type"] == "object"),
            "tool_choice" => value["type"] == "auto" || value["type"] == "none",
            "cache_control" => value["type"] == "ephemeral",
            "thinking" => {
                value["type"] == "adaptive"
                    && (value["display"] != "updates" || header("anthropic-beta") == UPDATES_BETA)
            }
            _ => false,
        };
        let is_supported = is_valid && !unsupported.contains(&name.as_str());
        require(is_supported, 400, &format!("{name}: not supported for this model."))?;
    }
    let (messages, mut open) = (list(&request["messages"]), Vec::<&Value>::new());
    for (index, message) in messages.iter().enumerate() {
        let (role, blocks) = (
            if index % 2 == 0 { "user" } else { "assistant" },
            list(&message["content"]),
        );
        let has_text = message["content"] != "" && blocks.iter().all(|block| block["text"] != "");
        require(
            message["role"] == role && has_text,
            400,
            "A message is empty or has the wrong role.",
        )?;
        let results = blocks.iter().take_while(|block| block["type"] == "tool_result");
        let answered: Vec<_> = results.map(|block| &block["tool_use_id"]).collect();
        require(
            answered == open,
            400,
            "Each tool_use needs a tool_result first in the next message.",
        )?;
        let calls = blocks.iter().filter(|block| block["type"] == "tool_use");
        open = calls.map(|block| &block["id"]).collect();
        let expected = signature(request, &messages[..index]);
        let mut thinking = blocks.iter().filter(|block| block["type"] == "thinking");
        let is_bound = thinking.all(|block| block["signature"] == expected);
        require(is_bound, 400, "A thinking block belongs to another conversation.")?;
    }
    require(open.is_empty(), 400, "The last tool_use has no tool_result.")
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}
