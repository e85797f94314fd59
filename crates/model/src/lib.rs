//! The question to a language model, its clients, and the check of its answer.
//!
//! Neither the cluster's texts nor the model are trusted. [`Question`] masks, bounds and quotes
//! what is sent. [`Model::ask`] masks and bounds what comes back, and keeps only actions on the
//! objects of the incident. Nothing here runs an action.

#![forbid(unsafe_code)]

mod answer;
mod endpoint;
mod error;
mod facts;
mod finding;
mod instance;
mod question;
mod scope;
pub mod step;
mod text;

pub use endpoint::{Api, Endpoint, InvalidUrl, Key, ModelUrl};
pub use error::Error;
pub use facts::{Facts, was_tried};
pub use question::{DEFAULT_ANSWER_TOKENS, Question};

use self::{
    endpoint::originals::Originals,
    instance::Instance,
    step::{Prompt, Step, Tool, Transcript, Turn},
};
use opsdeck_api::{
    Phrase,
    explanation::{ModelAnswer, TokenUsage},
};
use opsdeck_chatcli::Target;
use opsdeck_outgoing::Client;
use std::{sync::Arc, time::Duration};

/// The deadline of a question. A local model on a CPU needs that long.
pub const TIMEOUT: Duration = Duration::from_secs(120);
/// A larger count is an error of the server. A smaller one may be charged, so it counts.
const MAX_REPORTED_TOKENS: u64 = 1_000_000;

#[derive(Clone, Debug)]
pub struct Model {
    origin: String,
    backend: Backend,
    timeout: Duration,
    originals: Arc<Originals>,
}

#[derive(Clone, Debug)]
enum Backend {
    Endpoint(Arc<Endpoint>, Box<Client>),
    Instance(Instance),
}

#[derive(Debug)]
pub struct Reply<T = ModelAnswer> {
    pub answer: Result<T, Error>,
    /// None if the model has not worked on the question. It has no cost.
    pub usage: Option<TokenUsage>,
}

/// The response of a backend.
#[derive(Debug)]
struct Said<T> {
    answer: Result<T, Error>,
    usage: Option<TokenUsage>,
    /// The length of the response, for an estimate of its tokens.
    bytes: usize,
}

impl Model {
    pub fn endpoint(endpoint: Endpoint, client: Client) -> Self {
        Self {
            origin: endpoint.url.origin().into(),
            backend: Backend::Endpoint(Arc::new(endpoint), Box::new(client)),
            timeout: TIMEOUT,
            originals: Arc::default(),
        }
    }

    /// Asks the Instance `namespace/name`. Each question calls `resolve`, because Secrets change.
    pub fn instance<F>(name: &str, resolve: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<Target, Phrase>> + Send + 'static,
    {
        Self {
            origin: format!("Instance {name}"),
            backend: Backend::Instance(Instance(Arc::new(move || Box::pin(resolve())))),
            timeout: TIMEOUT,
            originals: Arc::default(),
        }
    }

    /// Returns None for an Instance, which has no HTTP API.
    pub fn http_api(&self) -> Option<(&Endpoint, &Client)> {
        match &self.backend {
            Backend::Endpoint(endpoint, client) => Some((endpoint, client)),
            Backend::Instance(_) => None,
        }
    }

    /// Shortens the deadline of a question.
    pub fn with_timeout(self, timeout: Duration) -> Self {
        Self {
            timeout: timeout.min(TIMEOUT),
            ..self
        }
    }

    /// Returns the name of the model. It does not name an Instance, because incidents of all
    /// namespaces show it.
    pub fn name(&self) -> &str {
        match &self.backend {
            Backend::Endpoint(endpoint, _) => &endpoint.model,
            Backend::Instance(_) => "ChatCLI Instance",
        }
    }

    /// Returns the origin of the endpoint's URL, or `Instance namespace/name`.
    pub fn origin(&self) -> &str {
        &self.origin
    }

    pub fn question(&self, facts: &Facts) -> Question {
        match &self.backend {
            Backend::Endpoint(endpoint, _) => Question::for_chat(facts, endpoint.answer_tokens),
            Backend::Instance(_) => Question::for_instance(facts),
        }
    }

    /// Sends a question once, and checks the answer. Ends within [`TIMEOUT`].
    pub async fn ask(&self, question: &Question) -> Reply {
        match &self.backend {
            Backend::Endpoint(endpoint, client) => self.reply(question, endpoint.ask(client, question)).await,
            Backend::Instance(instance) => self.reply(question, instance.ask(question)).await,
        }
    }

    /// Returns the prompt for the next step of an investigation. An Instance takes no tools.
    pub fn prompt(&self, transcript: &Transcript<'_>) -> Prompt {
        match &self.backend {
            Backend::Endpoint(endpoint, _) => {
                let question = Question::for_chat_step(transcript, endpoint.answer_tokens);
                Prompt::new(question, transcript.tools, transcript, &self.originals)
            }
            Backend::Instance(_) => Prompt::new(
                Question::for_instance_step(transcript),
                &[],
                transcript,
                &self.originals,
            ),
        }
    }

    /// Returns a prompt without data of a cluster, which asks for one call of a tool.
    pub fn trial(&self, turns: &[Turn]) -> Prompt {
        let tool = Tool {
            name: "ping".into(),
            description: "Tests the connection.".into(),
            parameters: serde_json::json!({"type": "object", "properties": {"text": {"type": "string"}}}),
        };
        let transcript = Transcript {
            facts: &Facts {
                name: "connection-test".into(),
                ..Facts::default()
            },
            tools: &[tool],
            turns,
            max_steps: 2,
            ending: None,
        };
        let Backend::Endpoint(endpoint, _) = &self.backend else {
            return self.prompt(&transcript);
        };
        let question = Question::for_trial(endpoint.answer_tokens);
        Prompt::new(question, transcript.tools, &transcript, &self.originals)
    }

    /// Sends a prompt once, and checks the step. The last step fails unless it has a finding. Ends
    /// within [`TIMEOUT`].
    pub async fn step(&self, prompt: &Prompt) -> Reply<Step> {
        let mut reply = match &self.backend {
            Backend::Endpoint(endpoint, client) => {
                self.reply(&prompt.question, endpoint.step(client, prompt, &self.originals))
                    .await
            }
            Backend::Instance(instance) => self.reply(&prompt.question, instance.step(prompt)).await,
        };
        if prompt.ending.is_some() && reply.answer.as_ref().is_ok_and(|step| prompt.finding(step).is_none()) {
            reply.answer = Err(Error::NoAnalysis);
        }
        reply
    }

    async fn reply<T>(&self, question: &Question, said: impl Future<Output = Result<Said<T>, Error>>) -> Reply<T> {
        let said = tokio::time::timeout(self.timeout, said).await;
        match said.unwrap_or(Err(Error::Timeout(self.timeout))) {
            Ok(said) => Reply {
                usage: (said
                    .usage
                    .filter(|usage| usage.input_tokens >= question.min_input_tokens()))
                .or_else(|| Some(question.estimate_usage(Some(said.bytes)))),
                answer: said.answer,
            },
            Err(error) => Reply {
                usage: error.may_use_tokens().then(|| question.estimate_usage(None)),
                answer: Err(error),
            },
        }
    }
}

/// Returns None for counts that cannot be true. Some servers send zeros.
fn reported_usage(input_tokens: u64, output_tokens: u64) -> Option<TokenUsage> {
    let is_plausible = |tokens| (1..=MAX_REPORTED_TOKENS).contains(&tokens);
    (is_plausible(input_tokens) && is_plausible(output_tokens)).then_some(TokenUsage {
        input_tokens,
        output_tokens,
        estimated: false,
        cost: None,
    })
}
