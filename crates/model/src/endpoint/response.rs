//! Reads the answer of a model, or the error in its place.

use super::{Dialect, originals::Original};
use crate::{Error, Question, Said, reported_usage, text::shown_line};
use bytes::Bytes;
use http::{Response, StatusCode};
use opsdeck_domain::masking::MASK;
use serde_json::Value;

const MAX_MESSAGE_BYTES: usize = 300;
/// Local servers accept placeholders such as `x` or `ollama`, which also occur in normal text.
const MIN_SECRET_BYTES: usize = 8;
/// The usual sizes of a context that a question can exceed.
const SMALL_CONTEXTS: [u64; 3] = [2048, 4096, 8192];
/// The places of the message in the errors of OpenAI, Ollama, vLLM, FastAPI, Gemini and OpenRouter.
const MESSAGES: [&str; 6] = [
    "/error/message",
    "/error",
    "/message",
    "/detail",
    "/0/error/message",
    "/choices/0/error/message",
];

pub(super) struct Message {
    pub(super) content: String,
    /// The name and the arguments of the first tool call.
    pub(super) call: Option<[String; 2]>,
    pub(super) stop: Stop,
    /// Those of the input and of the output.
    pub(super) tokens: [u64; 2],
    pub(super) bytes: usize,
    /// None if the checked step can replace it.
    pub(super) original: Option<Original>,
}

/// The reason why a model has stopped writing.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Stop {
    Complete,
    Cut,
    /// By the model or by a content filter, possibly in the middle of a sentence.
    Declined,
    /// For any other reason, such as a failure of the provider. Has the name of that reason.
    Interrupted(String),
}

impl Stop {
    /// Reads a finish reason of any of the APIs. Only a known one stands for a complete answer.
    pub(super) fn of(reason: &Value) -> Self {
        let reason = reason.as_str().unwrap_or_default();
        match reason.to_ascii_lowercase().as_str() {
            "stop" | "tool_calls" | "function_call" | "completed" | "end_turn" | "tool_use" | "stop_sequence" => {
                Self::Complete
            }
            // Of Together AI and of Hugging Face's TGI.
            "eos" | "eos_token" => Self::Complete,
            "length" | "model_length" | "max_output_tokens" | "max_tokens" | "model_context_window_exceeded" => {
                Self::Cut
            }
            "refusal" | "content_filter" => Self::Declined,
            _ => Self::Interrupted(reason.into()),
        }
    }
}

/// Azure reports a filtered prompt as an invalid request.
pub(super) fn is_filtered(response: &Response<Bytes>) -> bool {
    let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    body["error"]["code"] == "content_filter"
}

pub(super) fn read<T>(
    dialect: Dialect,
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
    let problem = MESSAGES.iter().find_map(|pointer| body.pointer(pointer)?.as_str());
    let shown = |text: &str| shown_line(&without_key(text), MAX_MESSAGE_BYTES);
    let problem = shown(problem.unwrap_or_default());
    match response.status() {
        // This message often quotes a part of the key.
        status @ StatusCode::UNAUTHORIZED => Err(Error::Refused {
            status,
            message: String::new(),
        }),
        status if !status.is_success() => Err(Error::Refused {
            status,
            message: problem,
        }),
        _ => {
            let Some(mut message) = dialect.api.read(&body, dialect.has_updates) else {
                return Err(Error::NotACompletion(problem));
            };
            message.content = without_key(&message.content);
            message.call = message.call.map(|call| call.map(|text| without_key(&text)));
            let [input, output] = message.tokens;
            if body["system_fingerprint"] == "fp_ollama" && is_cut(question, input) {
                return Err(Error::QuestionCut(input));
            }
            Ok(Said {
                usage: reported_usage(input, output),
                bytes: message.bytes,
                answer: match &message.stop {
                    Stop::Declined => Err(Error::Declined),
                    Stop::Interrupted(reason) if problem.is_empty() => Err(Error::Interrupted(shown(reason))),
                    Stop::Interrupted(_) => Err(Error::Interrupted(problem)),
                    Stop::Complete | Stop::Cut => read_message(message),
                },
            })
        }
    }
}

/// Ollama shortens a long prompt, and tells only its log. It drops whole old messages first. Then
/// it keeps as many tokens as its context has, or one less, or half of them and two, by version.
fn is_cut(question: &Question, read_tokens: u64) -> bool {
    let is_limit = |context: &u64| [*context, context - 1, context / 2 + 2].contains(&read_tokens);
    let lacks_messages = question.other_bytes > 0 && (1..question.typical_tokens() / 2).contains(&read_tokens);
    lacks_messages || (read_tokens < question.typical_tokens() && SMALL_CONTEXTS.iter().any(is_limit))
}
