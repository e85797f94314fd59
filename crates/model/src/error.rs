//! The reasons why there is no answer.

use http::StatusCode;
use opsdeck_api::{Phrase, Phrased};
use std::{path::PathBuf, time::Duration};

/// Tells why there is no answer, and what to do. No message contains the key.
#[derive(Debug, Phrased, thiserror::Error)]
pub enum Error {
    #[error("the model did not answer within {0:?}. Try again, or choose a faster model")]
    Timeout(Duration),
    #[error("{0}. Check that --model-url is an OpenAI-compatible API, or lower --model-max-tokens")]
    TooLarge(opsdeck_outgoing::Error),
    #[error(transparent)]
    Connection(opsdeck_outgoing::Error),
    #[error("cannot read the key of the model from {}: {cause}. Check --model-key-file", path.display())]
    KeyFile { path: PathBuf, cause: String },
    #[error("the key of the model is empty or has invalid characters. Check --model-key-file or $OPSDECK_MODEL_KEY")]
    InvalidKey,
    #[error("the endpoint responded with {status}{}. {}", cause(message), advice(*status))]
    Refused { status: StatusCode, message: String },
    #[error(
        "the response is not a chat completion{}. Check that --model-url is an OpenAI-compatible API",
        cause(_0)
    )]
    NotACompletion(String),
    #[error("the model reached its token limit before it answered. Raise --model-max-tokens")]
    TokenLimit,
    #[error("the model or its vendor's content filter refused to answer. Choose another model, or adjust the filter")]
    Declined,
    #[error(
        "the model stopped before it finished its answer{}. Try again, or choose another model",
        cause(_0)
    )]
    Interrupted(String),
    #[error("Ollama has cut the question to {0} tokens. Start it with OLLAMA_CONTEXT_LENGTH=32768 or more")]
    QuestionCut(u64),
    #[error("the answer of the model has no analysis. Try again, or choose another model")]
    NoAnalysis,
    #[error("the Instance did not answer: {0}")]
    Instance(Phrase),
    #[error("the provider of the Instance has refused its API key. Check the Secret in spec.apiKeys of the Instance")]
    ProviderKey,
    #[error("the Instance could not ask its provider: {0}")]
    Provider(String),
}

impl Error {
    /// Returns the message without causes that can name the Instance and its Secrets.
    pub fn public(&self) -> Phrase {
        match self {
            Self::Instance(_) => "The Instance has not answered. The log of the Opsdeck server has the reason.".into(),
            Self::Provider(_) => {
                "The Instance could not ask its provider. The log of the Opsdeck server has the reason.".into()
            }
            other => other.phrase(),
        }
    }

    /// Returns whether the same request would fail again.
    pub fn is_permanent(&self) -> bool {
        match self {
            Self::Refused { status, .. } => matches!(status.as_u16(), 400 | 413 | 422),
            Self::Declined => true,
            _ => false,
        }
    }

    /// Returns whether a vendor may charge for the failed request.
    pub(crate) fn may_use_tokens(&self) -> bool {
        match self {
            Self::Timeout(_) | Self::TooLarge(_) | Self::QuestionCut(_) => true,
            Self::Refused { status, .. } => *status == StatusCode::GATEWAY_TIMEOUT,
            _ => false,
        }
    }
}

impl From<opsdeck_outgoing::Error> for Error {
    fn from(error: opsdeck_outgoing::Error) -> Self {
        match error {
            opsdeck_outgoing::Error::TooLarge { .. } => Self::TooLarge(error),
            _ => Self::Connection(error),
        }
    }
}

fn cause(message: &str) -> String {
    match message.trim_end_matches('.') {
        "" => String::new(),
        message => format!(": {message}"),
    }
}

fn advice(status: StatusCode) -> Phrase {
    let advice = match status.as_u16() {
        300..400 => "Opsdeck follows no redirect. Set --model-url to the final address",
        401 => "Set a valid key with --model-key-file or $OPSDECK_MODEL_KEY",
        403 => "Check that the key may use the model",
        404 | 405 => "Check --model and --model-url, for example https://api.openai.com/v1",
        402 | 429 => "Try again later, or check the rate limit and the credit of the account",
        400..500 => "Check --model, and that its context has room for 8,000 tokens and --model-max-tokens",
        _ => "Try again later, or read the log of the model server",
    };
    advice.into()
}
