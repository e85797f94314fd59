//! The client of an OpenAI-compatible endpoint: `POST /chat/completions`, without streaming.

mod response;
mod tools;
mod url;

use self::response::Message;
pub use self::url::{CompletionsUrl, InvalidUrl};
use crate::{
    Error, Question, Said, TIMEOUT, answer,
    step::{Prompt, Step},
};
use bytes::Bytes;
use http::{HeaderValue, Method, Request, Response, StatusCode, header};
use opsdeck_api::explanation::ModelAnswer;
use opsdeck_outgoing::{Client, Limits};
use secrecy::{ExposeSecret as _, SecretString};
use serde_json::{Value, json};
use std::path::PathBuf;

/// The deadline of the question comes first, because it covers all requests.
const LIMITS: Limits = Limits {
    timeout: TIMEOUT.saturating_mul(2),
    max_response_bytes: 512 * 1024,
};

#[derive(Clone, Debug)]
pub struct Endpoint {
    pub url: CompletionsUrl,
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
    token_limit: &'static str,
    has_optional: bool,
}

// === impl Endpoint ===

impl Endpoint {
    pub(crate) async fn ask(&self, client: &Client, question: &Question) -> Result<Said<ModelAnswer>, Error> {
        let body = json!({"messages": messages(question), "response_format": response_format()});
        let read = |message: Message| answer::parse(&message.content, message.is_cut).check(&question.scope);
        self.complete(client, question, &body, read).await
    }

    pub(crate) async fn step(&self, client: &Client, prompt: &Prompt) -> Result<Said<Step>, Error> {
        self.complete(client, &prompt.question, &tools::body(prompt), tools::step)
            .await
    }

    async fn complete<T>(
        &self,
        client: &Client,
        question: &Question,
        body: &Value,
        read: impl FnOnce(Message) -> Result<T, Error>,
    ) -> Result<Said<T>, Error> {
        let key = self.key.as_ref().map(Key::read).transpose()?;
        let key = key.as_ref().map(|key| key.expose_secret());
        let mut dialect = Dialect::COMMON;
        loop {
            let response = client.send(self.request(body.clone(), dialect, key)?, LIMITS).await?;
            match dialect.after(&response) {
                Some(next) => dialect = next,
                None => return response::read(&response, question, key, read),
            }
        }
    }

    /// Sets no temperature, because reasoning models refuse it.
    fn request(&self, mut body: Value, dialect: Dialect, key: Option<&str>) -> Result<Request<Bytes>, Error> {
        body["model"] = self.model.as_str().into();
        body["stream"] = false.into();
        body[dialect.token_limit] = self.answer_tokens.into();
        if let Some(members) = body.as_object_mut().filter(|_| !dialect.has_optional) {
            members.retain(|name, _| !Dialect::OPTIONAL.contains(&name.as_str()));
        }
        let mut request = Request::new(Bytes::from(body.to_string()));
        *request.method_mut() = Method::POST;
        *request.uri_mut() = self.url.uri().clone();
        let headers = request.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
        if let Some(key) = key {
            let mut value = HeaderValue::try_from(format!("Bearer {key}")).map_err(|_| Error::InvalidKey)?;
            value.set_sensitive(true);
            headers.insert(header::AUTHORIZATION, value);
        }
        Ok(request)
    }
}

fn messages(question: &Question) -> Vec<Value> {
    let parts = question.parts.iter();
    parts
        .map(|part| json!({"role": part.name, "content": part.text}))
        .collect()
}

/// Servers generate the members in the order of the schema, which is alphabetical here. So the
/// analysis comes before the actions that follow from it.
fn response_format() -> Value {
    let text = json!({"type": "string"});
    let params = json!({"type": "object", "additionalProperties": text});
    let action = json!({
        "type": "object",
        "properties": {"action": text, "params": params, "reason": text},
        "required": ["action", "params", "reason"],
    });
    let schema = json!({
        "type": "object",
        "properties": {
            "analysis": text,
            "recommendations": {"type": "array", "items": text},
            "suggestedActions": {"type": "array", "items": action},
        },
        "required": ["analysis", "recommendations", "suggestedActions"],
    });
    json!({"type": "json_schema", "json_schema": {"name": "explanation", "schema": schema}})
}

// === impl Key ===

impl Key {
    /// Returns the key without the white space around it.
    pub fn read(&self) -> Result<SecretString, Error> {
        let text = match self {
            Self::Value(key) => key.clone(),
            Self::File(path) => std::fs::read_to_string(path)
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
    /// Mistral and older servers refuse `max_completion_tokens`, and others ignore it.
    const COMMON: Self = Self {
        token_limit: "max_tokens",
        has_optional: true,
    };
    /// Parameters without which the answer can still be read.
    const OPTIONAL: [&str; 2] = ["response_format", "parallel_tool_calls"];
    /// The reasoning models of OpenAI refuse `max_tokens`, and name this parameter in their error.
    const NEW_TOKEN_LIMIT: &str = "max_completion_tokens";

    /// Returns the dialect to try after a refused request, which has used no tokens. Each parameter
    /// changes only once.
    fn after(self, response: &Response<Bytes>) -> Option<Self> {
        if ![StatusCode::BAD_REQUEST, StatusCode::UNPROCESSABLE_ENTITY].contains(&response.status()) {
            return None;
        }
        let names_new_limit = String::from_utf8_lossy(response.body()).contains(Self::NEW_TOKEN_LIMIT);
        if names_new_limit && self.token_limit != Self::NEW_TOKEN_LIMIT {
            return Some(Self {
                token_limit: Self::NEW_TOKEN_LIMIT,
                ..self
            });
        }
        // Servers word their refusal of a parameter in many ways.
        self.has_optional.then_some(Self {
            has_optional: false,
            ..self
        })
    }
}
