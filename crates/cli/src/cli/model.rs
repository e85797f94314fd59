//! The flags for an OpenAI-compatible endpoint, shared by `serve`, `diagnose` and `fix`.

use crate::config::ConfigError;
use clap::{Args, value_parser};
use opsdeck_model::{DEFAULT_ANSWER_TOKENS, Endpoint, Key, Model};
use opsdeck_outgoing::Client;
use secrecy::{ExposeSecret as _, SecretString};
use std::{convert::Infallible, env, fmt::Display};

const URL_VARIABLE: &str = "OPSDECK_MODEL_URL";
/// The key has no flag, because other users of the machine can read flags.
const KEY_VARIABLE: &str = "OPSDECK_MODEL_KEY";

#[derive(Clone, Debug, Args)]
pub struct EndpointArgs {
    /// OpenAI-compatible API of a language model, such as https://api.openai.com/v1.
    // Checked later, because the errors of clap quote the value.
    #[arg(
        long,
        env = URL_VARIABLE,
        hide_env_values = true,
        value_name = "URL",
        value_parser = |text: &str| Ok::<_, Infallible>(SecretString::from(text))
    )]
    pub model_url: Option<SecretString>,
    /// Name of the model at --model-url.
    #[arg(long, env = "OPSDECK_MODEL", value_name = "NAME")]
    pub model: Option<String>,
    /// File with the API key for --model-url [default: the key in $OPSDECK_MODEL_KEY, or none].
    #[arg(long, env = "OPSDECK_MODEL_KEY_FILE", value_name = "FILE")]
    pub model_key_file: Option<String>,
    /// Maximum tokens per response from --model-url, including reasoning tokens. An investigation
    /// retries a truncated response with four times the limit.
    #[arg(
        long,
        env = "OPSDECK_MODEL_MAX_TOKENS",
        value_name = "N",
        default_value_t = DEFAULT_ANSWER_TOKENS,
        value_parser = value_parser!(u32).range(1..=100_000)
    )]
    pub model_max_tokens: u32,
}

impl EndpointArgs {
    /// Returns whether the URL is certainly from the command line, and thus meant for this call.
    pub fn has_url_flag(&self) -> bool {
        self.model_url.is_some() && env::var_os(URL_VARIABLE).is_none()
    }

    /// Returns None if no endpoint is configured.
    pub fn model(&self) -> Result<Option<Model>, ConfigError> {
        let url = non_blank(self.model_url.as_ref().map(|url| url.expose_secret()));
        let (url, model) = match (url, non_blank(self.model.as_deref())) {
            (Some(url), Some(model)) => (url, model),
            (None, None) => return Ok(None),
            (Some(_), None) => return Err(error("--model-url requires --model, the name of the model")),
            (None, Some(_)) => return Err(error("--model requires --model-url, such as https://api.openai.com/v1")),
        };
        let endpoint = Endpoint {
            url: url.parse().map_err(|cause| error(format!("--model-url: {cause}")))?,
            model: model.into(),
            key: self.key()?,
            answer_tokens: self.model_max_tokens,
        };
        let client = Client::from_environment().map_err(error)?;
        Ok(Some(Model::endpoint(endpoint, client)))
    }

    fn key(&self) -> Result<Option<Key>, ConfigError> {
        let key = match non_blank(self.model_key_file.as_deref()) {
            Some(path) => Some(Key::File(path.into())),
            None => non_blank(env::var(KEY_VARIABLE).ok().as_deref()).map(|key| Key::Value(key.into())),
        };
        key.as_ref().map(Key::read).transpose().map_err(error)?;
        Ok(key)
    }
}

fn non_blank(text: Option<&str>) -> Option<&str> {
    text.map(str::trim).filter(|text| !text.is_empty())
}

fn error(message: impl Display) -> ConfigError {
    ConfigError(message.to_string())
}
