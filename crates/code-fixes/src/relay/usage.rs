//! Reads the tokens of a model's response while it passes.

use serde::Deserialize;

/// The last event of the Responses API repeats the instructions, the tools and the answer.
const MAX_EVENT_BYTES: usize = 1 << 20;
/// Providers charge about a tenth for cached input, which is most of an agent's input.
const CACHE_DISCOUNT: u64 = 10;

/// Takes a JSON body, or server-sent events.
#[derive(Debug, Default)]
pub struct Meter {
    is_stream: bool,
    /// The present line of a stream, or the whole body.
    pending: Vec<u8>,
    input: u64,
    /// None until the count at the end of the response.
    output: Option<u64>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Event {
    usage: Option<Usage>,
    /// The first event of the Messages API.
    message: Option<Holder>,
    /// The last event of the Responses API.
    response: Option<Holder>,
}

#[derive(Deserialize)]
struct Holder {
    usage: Option<Usage>,
}

/// Some gateways send each count under both of its names, which serde refuses for an alias.
#[derive(Deserialize)]
struct Usage {
    input_tokens: Option<u64>,
    prompt_tokens: Option<u64>,
    output_tokens: Option<u64>,
    completion_tokens: Option<u64>,
    /// Gemini counts its reasoning only here.
    total_tokens: Option<u64>,
    input_tokens_details: Option<Details>,
    prompt_tokens_details: Option<Details>,
    /// Only the Messages API has these, beside its input.
    cache_read_input_tokens: Option<u64>,
    cache_creation_input_tokens: Option<u64>,
}

#[derive(Deserialize)]
struct Details {
    cached_tokens: Option<u64>,
}

impl Meter {
    pub fn new(is_stream: bool) -> Self {
        Self {
            is_stream,
            ..Self::default()
        }
    }

    pub fn add(&mut self, chunk: &[u8]) {
        for part in chunk.split_inclusive(|byte| *byte == b'\n') {
            let room = MAX_EVENT_BYTES - self.pending.len();
            self.pending.extend(&part[..part.len().min(room)]);
            if self.is_stream && part.ends_with(b"\n") {
                self.read_pending();
            }
        }
    }

    /// Returns None if the response has ended without its count.
    pub fn finish(mut self) -> Option<u64> {
        self.read_pending();
        Some(self.input.saturating_add(self.output?))
    }

    fn read_pending(&mut self) {
        let json = if self.is_stream {
            self.pending.strip_prefix(b"data:").unwrap_or_default()
        } else {
            &self.pending
        };
        let event: Event = serde_json::from_slice(json).unwrap_or_default();
        self.pending.clear();
        if let Some(first) = event.message.and_then(|message| message.usage) {
            self.input = self.input.max(first.input());
        }
        if let Some(last) = event.usage.or(event.response.and_then(|response| response.usage)) {
            self.input = self.input.max(last.input());
            self.output = self.output.max(last.output());
        }
    }
}

impl Usage {
    fn reported_input(&self) -> u64 {
        self.input_tokens.max(self.prompt_tokens).unwrap_or_default()
    }

    fn input(&self) -> u64 {
        let details = self
            .prompt_tokens_details
            .as_ref()
            .or(self.input_tokens_details.as_ref());
        let included = details.and_then(|details| details.cached_tokens).unwrap_or_default();
        let fresh = self.reported_input().saturating_sub(included);
        let cached = included.saturating_add(self.cache_read_input_tokens.unwrap_or_default());
        (fresh.saturating_add(self.cache_creation_input_tokens.unwrap_or_default()))
            .saturating_add(cached / CACHE_DISCOUNT)
    }

    fn output(&self) -> Option<u64> {
        let rest = (self.total_tokens.unwrap_or_default()).saturating_sub(self.reported_input());
        Some(self.output_tokens.max(self.completion_tokens)?.max(rest))
    }
}
