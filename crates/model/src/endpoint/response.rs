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
/// The places of the message in the errors of OpenAI, Ollama, vLLM, FastAPI and Gemini.
const MESSAGES: [&str; 5] = ["/error/message", "/error", "/message", "/detail", "/0/error/message"];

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
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Stop {
    Complete,
    Cut,
    /// By the model or by a content filter, possibly in the middle of a sentence.
    Declined,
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
    let message = MESSAGES.iter().find_map(|pointer| body.pointer(pointer)?.as_str());
    let message = shown_line(&without_key(message.unwrap_or_default()), MAX_MESSAGE_BYTES);
    match response.status() {
        // This message often quotes a part of the key.
        status @ StatusCode::UNAUTHORIZED => Err(Error::Refused {
            status,
            message: String::new(),
        }),
        status if !status.is_success() => Err(Error::Refused { status, message }),
        _ => {
            let mut message = dialect
                .api
                .read(&body, dialect.has_updates)
                .ok_or(Error::NotACompletion(message))?;
            message.content = without_key(&message.content);
            message.call = message.call.map(|call| call.map(|text| without_key(&text)));
            let [input, output] = message.tokens;
            if body["system_fingerprint"] == "fp_ollama" && is_cut(question, input) {
                return Err(Error::QuestionCut(input));
            }
            Ok(Said {
                usage: reported_usage(input, output),
                bytes: message.bytes,
                answer: match message.stop {
                    Stop::Declined => Err(Error::Declined),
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
