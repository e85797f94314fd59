//! Reads a chat completion, or the error in its place.

use crate::{Error, Question, Said, answer::as_text, reported_usage, text::shown_line};
use bytes::Bytes;
use http::{Response, StatusCode};
use opsdeck_domain::masking::MASK;
use serde_json::Value;

const MAX_MESSAGE_BYTES: usize = 300;
/// Local servers accept placeholders such as `x` or `ollama`, which also occur in normal text.
const MIN_SECRET_BYTES: usize = 8;
/// The usual sizes of a context that a question can exceed.
const SMALL_CONTEXTS: [u64; 3] = [2048, 4096, 8192];
/// The places of the message in the errors of OpenAI, Ollama, vLLM, FastAPI and Gemini.
const MESSAGES: [&str; 5] = ["/error/message", "/error", "/message", "/detail", "/0/error/message"];

/// The first choice of a completion.
pub(super) struct Message {
    pub(super) content: String,
    /// The name and the arguments of the first tool call.
    pub(super) call: Option<(String, String)>,
    pub(super) is_cut: bool,
}

pub(super) fn read<T>(
    response: &Response<Bytes>,
    question: &Question,
    key: Option<&str>,
    read_message: impl FnOnce(Message) -> Result<T, Error>,
) -> Result<Said<T>, Error> {
    let without_key = |text: &str| match key.filter(|key| key.len() >= MIN_SECRET_BYTES) {
        Some(key) => text.replace(key, MASK),
        None => text.to_owned(),
    };
    let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    let message = MESSAGES.iter().find_map(|pointer| body.pointer(pointer)?.as_str());
    let message = shown_line(&without_key(message.unwrap_or_default()), MAX_MESSAGE_BYTES);
    match response.status() {
        // This message often quotes a part of the key.
        status @ StatusCode::UNAUTHORIZED => Err(Error::Refused {
            status,
            message: String::new(),
        }),
        status if !status.is_success() => Err(Error::Refused { status, message }),
        _ if !body["choices"][0]["message"].is_object() => Err(Error::NotACompletion(message)),
        _ => {
            let (choice, usage) = (&body["choices"][0], &body["usage"]);
            // Some servers send the arguments as an object.
            let text = |value: &Value| without_key(&as_text(value));
            let function = choice.pointer("/message/tool_calls/0/function");
            let message = Message {
                content: without_key(&content(&choice["message"])),
                call: function.map(|function| (text(&function["name"]), text(&function["arguments"]))),
                is_cut: choice["finish_reason"] == "length",
            };
            let count = |name: &str| usage[name].as_u64().unwrap_or_default();
            if body["system_fingerprint"] == "fp_ollama" && is_cut(question, count("prompt_tokens")) {
                return Err(Error::QuestionCut(count("prompt_tokens")));
            }
            // Gemini counts its reasoning only in the total.
            let output = count("completion_tokens").max(count("total_tokens").saturating_sub(count("prompt_tokens")));
            Ok(Said {
                answer: read_message(message),
                usage: reported_usage(count("prompt_tokens"), output),
                bytes: choice["message"].to_string().len(),
            })
        }
    }
}

/// Ollama drops the start of a long prompt, with the instructions, and tells only its log. It keeps
/// as many tokens as its context has, or one less, or half of them and two, by version.
fn is_cut(question: &Question, read_tokens: u64) -> bool {
    let is_limit = |context: &u64| [*context, context - 1, context / 2 + 2].contains(&read_tokens);
    read_tokens < question.typical_tokens() && SMALL_CONTEXTS.iter().any(is_limit)
}

/// Returns the text of a message without the reasoning, which is another member or another part.
fn content(message: &Value) -> String {
    match &message["content"] {
        Value::String(text) => text.clone(),
        Value::Array(parts) => {
            let texts = parts.iter().filter(|part| part["type"] == "text");
            texts.filter_map(|part| part["text"].as_str()).collect()
        }
        _ => message["refusal"].as_str().unwrap_or_default().to_owned(),
    }
}
