//! The client of a model's HTTP API, without streaming.

mod api;
pub(crate) mod originals;
mod response;
mod url;

pub use self::{
    api::Api,
    url::{InvalidUrl, ModelUrl},
};
use self::{
    originals::Originals,
    response::{Message, Stop},
};
use crate::{
    Error, Question, Said, TIMEOUT, answer,
    scope::params_schema,
    step::{Prompt, Step, Turn},
};
use bytes::Bytes;
use http::{HeaderValue, Method, Request, Response, StatusCode, header};
use opsdeck_api::explanation::ModelAnswer;
use opsdeck_outgoing::{Client, Limits};
use secrecy::{ExposeSecret as _, SecretString};
use serde_json::{Value, json};
use std::{mem, path::PathBuf};

/// The deadline of the question comes first, because it covers all requests.
const LIMITS: Limits = Limits {
    timeout: TIMEOUT.saturating_mul(2),
    max_response_bytes: 512 * 1024,
};

/// Newer models of Anthropic withhold their words between calls unless a request has this beta.
const UPDATES_BETA: &str = "thinking-display-updates-2026-08-18";

#[derive(Clone, Debug)]
pub struct Endpoint {
    pub url: ModelUrl,
    pub model: String,
    /// Local servers often need none.
    pub key: Option<Key>,
    /// The limit of an answer, including the reasoning.
    pub answer_tokens: u32,
}

#[derive(Clone, Debug)]
pub enum Key {
    Value(SecretString),
    /// Read for each question, so that a new key needs no restart.
    File(PathBuf),
}

/// The parameters on which servers disagree.
#[derive(Clone, Copy, Debug)]
struct Dialect {
    api: Api,
    token_limit: &'static str,
    /// The request asks for the words between calls. See [`UPDATES_BETA`].
    has_updates: bool,
    has_optional: bool,
    has_calls: bool,
}

// === impl Endpoint ===

impl Endpoint {
    pub(crate) async fn ask(&self, client: &Client, question: &Question) -> Result<Said<ModelAnswer>, Error> {
        let body = |dialect: Dialect| dialect.api.question(question, &answer_schema());
        let read = |message: Message| answer::parse(&message.content, message.stop == Stop::Cut).check(&question.scope);
        self.complete(client, question, Dialect::of(self.url.api), body, read)
            .await
    }

    pub(crate) async fn step(
        &self,
        client: &Client,
        prompt: &Prompt,
        originals: &Originals,
    ) -> Result<Said<Step>, Error> {
        let read = |message: Message| {
            // The rest can reverse a conclusion, and a cut call can have valid arguments.
            if message.stop == Stop::Cut {
                return Err(Error::TokenLimit);
            }
            let call = message.call.as_ref().map(|[tool, arguments]| match arguments.trim() {
                "" => (tool.as_str(), json!({})),
                text => (tool.as_str(), serde_json::from_str(text).unwrap_or_default()),
            });
            let step = Step::checked(&message.content, call)?;
            let (Step { said, call }, result) = (step.clone(), String::new());
            originals.add(prompt, &Turn { said, call, result }, message.original);
            Ok(step)
        };
        let body = |dialect: Dialect| dialect.api.step(prompt, dialect.has_calls);
        // The setting also turns thinking on, which costs tokens. So a model gets it only after it
        // has thought by itself.
        let thinks = prompt.originals.iter().flatten().any(|it| it.has_thinking());
        let dialect = Dialect {
            has_updates: self.url.api == Api::Messages && thinks,
            ..Dialect::of(self.url.api)
        };
        self.complete(client, &prompt.question, dialect, body, read).await
    }

    async fn complete<T>(
        &self,
        client: &Client,
        question: &Question,
        mut dialect: Dialect,
        body: impl Fn(Dialect) -> Value,
        read: impl FnOnce(Message) -> Result<T, Error>,
    ) -> Result<Said<T>, Error> {
        let key = self.key.as_ref().map(Key::read).transpose()?;
        let key = key.as_ref().map(|key| key.expose_secret());
        loop {
            let sent = body(dialect);
            let request = self.request(sent.clone(), question.answer_tokens, dialect, key)?;
            let response = client.send(request, LIMITS).await?;
            if !response.status().is_success() && response::is_filtered(&response) {
                return Err(Error::Declined);
            }
            match dialect
                .after(&response)
                .filter(|next| next.has_calls || body(*next) != sent)
            {
                Some(next) => dialect = next,
                None => return response::read(dialect, &response, question, key, read),
            }
        }
    }

    /// Sets no temperature, because reasoning models refuse it.
    fn request(
        &self,
        mut body: Value,
        answer_tokens: u32,
        dialect: Dialect,
        key: Option<&str>,
    ) -> Result<Request<Bytes>, Error> {
        body["model"] = self.model.as_str().into();
        body["stream"] = false.into();
        body[dialect.token_limit] = answer_tokens.into();
        if dialect.has_updates {
            body["thinking"] = json!({"type": "adaptive", "display": "updates"});
        }
        if let Some(members) = body.as_object_mut().filter(|_| !dialect.has_optional) {
            members.retain(|name, _| !Dialect::OPTIONAL.contains(&name.as_str()));
        }
        let mut request = self.post(dialect.api, body.to_string().into(), key)?;
        if dialect.has_updates {
            let beta = HeaderValue::from_static(UPDATES_BETA);
            request.headers_mut().insert("anthropic-beta", beta);
        }
        Ok(request)
    }

    /// Returns a request with the URL and the headers of an API.
    pub fn post(&self, api: Api, body: Bytes, key: Option<&str>) -> Result<Request<Bytes>, Error> {
        let mut request = Request::new(body);
        *request.method_mut() = Method::POST;
        *request.uri_mut() = self.url.of(api).clone();
        let headers = request.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
        let (mut name, mut scheme) = ("authorization", "Bearer ");
        if api == Api::Messages {
            headers.insert("anthropic-version", HeaderValue::from_static("2023-06-01"));
            (name, scheme) = ("x-api-key", "");
        }
        if let Some(key) = key {
            let mut value = HeaderValue::try_from(format!("{scheme}{key}")).map_err(|_| Error::InvalidKey)?;
            value.set_sensitive(true);
            headers.insert(name, value);
        }
        Ok(request)
    }
}

/// Servers generate the members in the order of the schema, which is alphabetical here. So the
/// analysis comes before the actions that follow from it.
fn answer_schema() -> Value {
    let text = json!({"type": "string"});
    let action = json!({
        "type": "object",
        "properties": {"action": text, "params": params_schema(), "reason": text},
        "required": ["action", "params", "reason"],
    });
    json!({
        "type": "object",
        "properties": {
            "analysis": text,
            "recommendations": {"type": "array", "items": text},
            "suggestedActions": {"type": "array", "items": action},
        },
        "required": ["analysis", "recommendations", "suggestedActions"],
    })
}

// === impl Key ===

impl Key {
    /// Returns the key without the white space around it.
    pub fn read(&self) -> Result<SecretString, Error> {
        let text = match self {
            Self::Value(key) => key.clone(),
            Self::File(path) => opsdeck_settings::read_text(path)
                .map_err(|error| Error::KeyFile {
                    path: path.clone(),
                    cause: error.to_string(),
                })?
                .into(),
        };
        let key = text.expose_secret().trim();
        if key.is_empty() || !key.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(Error::InvalidKey);
        }
        Ok(key.into())
    }
}

// === impl Dialect ===

impl Dialect {
    /// Parameters without which the answer can still be read.
    const OPTIONAL: [&str; 6] = [
        "response_format",
        "parallel_tool_calls",
        "text",
        "include",
        "tool_choice",
        "cache_control",
    ];
    /// The reasoning models of OpenAI refuse `max_tokens`, and name this parameter in their error.
    const NEW_TOKEN_LIMIT: &str = "max_completion_tokens";

    fn of(api: Api) -> Self {
        Self {
            api,
            token_limit: match api {
                // Mistral and older servers refuse `max_completion_tokens`, and others ignore it.
                Api::Chat | Api::Messages => "max_tokens",
                Api::Responses => "max_output_tokens",
            },
            has_updates: false,
            has_optional: true,
            has_calls: true,
        }
    }

    /// Returns the dialect to try after a refused request, which has used no tokens. Each parameter
    /// changes only once.
    fn after(mut self, response: &Response<Bytes>) -> Option<Self> {
        let names = |word| self.api == Api::Chat && String::from_utf8_lossy(response.body()).contains(word);
        if response.status().is_client_error() && names("v1/responses") {
            return Some(Self::of(Api::Responses));
        }
        if ![StatusCode::BAD_REQUEST, StatusCode::UNPROCESSABLE_ENTITY].contains(&response.status()) {
            return None;
        }
        if names(Self::NEW_TOKEN_LIMIT) && self.token_limit != Self::NEW_TOKEN_LIMIT {
            self.token_limit = Self::NEW_TOKEN_LIMIT;
            return Some(self);
        }
        // Servers word their refusal of a parameter, or of a call without its reasoning, in many ways.
        (mem::take(&mut self.has_updates) || mem::take(&mut self.has_optional) || mem::take(&mut self.has_calls))
            .then_some(self)
    }
}
