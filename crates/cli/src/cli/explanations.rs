//! The flags that let a language model explain incidents.

use super::{model::EndpointArgs, values::parse_proof_timeout};
use crate::config::ConfigError;
use clap::{
    Args,
    builder::{BoolishValueParser, RangedU64ValueParser},
    value_parser,
};
use jiff::SignedDuration;
use opsdeck_api::investigation::RunLimits;
use opsdeck_controllers::explanations::{DEFAULT_DAILY_TOKENS, Settings};
use opsdeck_domain::{incidents::explanations::spending::Prices, investigations::MAX_STEPS};
use opsdeck_model::{DEFAULT_ANSWER_TOKENS, Model};

#[derive(Debug, Args)]
pub struct ExplanationArgs {
    #[command(flatten)]
    pub endpoint: EndpointArgs,
    /// Ask the Instance of --aiops-instance instead of --model-url.
    #[arg(long, env = "OPSDECK_MODEL_FROM_INSTANCE", value_parser = BoolishValueParser::new())]
    pub model_from_instance: bool,
    /// Ask the model automatically when the diagnosis finds no cause for an incident.
    #[arg(long, env = "OPSDECK_MODEL_AUTOMATIC", value_parser = BoolishValueParser::new())]
    pub model_automatic: bool,
    /// Ask the model automatically about every diagnosed incident.
    #[arg(long, env = "OPSDECK_MODEL_ALL_INCIDENTS", value_parser = BoolishValueParser::new())]
    pub model_all_incidents: bool,
    /// Token budget of the model per day (UTC), shared by all replicas.
    #[arg(
        long,
        env = "OPSDECK_MODEL_DAILY_TOKENS",
        value_name = "N",
        default_value_t = DEFAULT_DAILY_TOKENS,
        value_parser = value_parser!(u64).range(1..)
    )]
    pub model_daily_tokens: u64,
    /// US dollars per million input and output tokens, for the cost in the analytics.
    #[arg(long, env = "OPSDECK_MODEL_PRICES", value_name = "IN,OUT", value_parser = parse_prices)]
    pub model_prices: Option<Prices>,
    /// Let the model investigate each incident that pages, or whose fix has a remark. These
    /// investigations are read-only.
    #[arg(long, env = "OPSDECK_INVESTIGATION_AUTOMATIC", value_parser = BoolishValueParser::new())]
    pub investigation_automatic: bool,
    /// Send the text of a model's finding to the incident's channels. The text can quote logs.
    #[arg(long, env = "OPSDECK_INVESTIGATION_WORDS_IN_CHANNELS", value_parser = BoolishValueParser::new())]
    pub investigation_words_in_channels: bool,
    #[command(flatten)]
    pub run: RunArgs,
}

#[derive(Clone, Debug, Args)]
pub struct RunArgs {
    /// Maximum number of model replies in one investigation, up to 40.
    #[arg(
        long = "investigation-steps",
        env = "OPSDECK_INVESTIGATION_STEPS",
        value_name = "N",
        default_value_t = RunLimits::DEFAULT.steps,
        value_parser = RangedU64ValueParser::<usize>::new().range(1..=MAX_STEPS as u64)
    )]
    steps: usize,
    /// Timeout for an investigation, including time spent waiting for approvals.
    #[arg(
        long = "investigation-time",
        env = "OPSDECK_INVESTIGATION_TIME",
        value_name = "DURATION",
        default_value = "1h",
        value_parser = parse_proof_timeout
    )]
    time: SignedDuration,
    /// Tokens that one investigation may use.
    #[arg(
        long = "investigation-tokens",
        env = "OPSDECK_INVESTIGATION_TOKENS",
        value_name = "N",
        default_value_t = RunLimits::DEFAULT.tokens,
        value_parser = value_parser!(u64).range(1..)
    )]
    tokens: u64,
}

#[derive(Debug)]
pub struct ExplanationConfig {
    pub backend: Backend,
    pub settings: Settings,
}

#[derive(Debug)]
pub enum Backend {
    Endpoint(Box<Model>),
    /// The Instance of `--aiops-instance`.
    Instance,
}

impl ExplanationArgs {
    /// Returns None if no model is configured.
    pub fn config(&self) -> Result<Option<ExplanationConfig>, ConfigError> {
        let error = |message: &str| Err(ConfigError(message.into()));
        let backend = match (self.endpoint.model()?, self.model_from_instance) {
            (Some(_), true) => return error("give either --model-url or --model-from-instance"),
            (Some(model), false) => Backend::Endpoint(Box::new(model)),
            (None, true) => Backend::Instance,
            (None, false) if self.model_automatic => {
                return error("--model-automatic requires --model-url or --model-from-instance");
            }
            (None, false) if self.model_all_incidents => {
                return error("--model-all-incidents requires --model-url or --model-from-instance");
            }
            (None, false) if self.investigation_automatic => {
                return error("--investigation-automatic requires --model-url or --model-from-instance");
            }
            (None, false) => return Ok(None),
        };
        let settings = Settings {
            is_automatic: self.model_automatic || self.model_all_incidents,
            explains_all: self.model_all_incidents,
            daily_tokens: self.model_daily_tokens,
            prices: self.model_prices,
            run_limits: self.run.limits(),
            starts_runs: self.investigation_automatic,
            sends_words: self.investigation_words_in_channels,
        };
        Ok(Some(ExplanationConfig { backend, settings }))
    }
}

impl RunArgs {
    pub fn limits(&self) -> RunLimits {
        RunLimits {
            steps: self.steps,
            seconds: self.time.as_secs(),
            tokens: self.tokens,
        }
    }
}

impl ExplanationConfig {
    /// Returns the configuration with the default settings.
    pub fn new(model: Model) -> Self {
        Self {
            backend: Backend::Endpoint(Box::new(model)),
            settings: Settings::default(),
        }
    }

    /// Returns the model that the browser tests give to the preview.
    pub fn for_tests(url: &str) -> Result<Option<Self>, ConfigError> {
        let args = ExplanationArgs {
            endpoint: EndpointArgs {
                model_url: Some(url.into()),
                model: Some("test-model".into()),
                model_key_file: None,
                model_max_tokens: DEFAULT_ANSWER_TOKENS,
            },
            run: RunArgs {
                steps: RunLimits::DEFAULT.steps,
                time: SignedDuration::from_secs(RunLimits::DEFAULT.seconds),
                tokens: RunLimits::DEFAULT.tokens,
            },
            model_from_instance: false,
            model_automatic: false,
            model_all_incidents: false,
            investigation_automatic: false,
            investigation_words_in_channels: false,
            model_daily_tokens: DEFAULT_DAILY_TOKENS,
            model_prices: Some(Prices {
                input: 1.0,
                output: 2.0,
            }),
        };
        args.config()
    }
}

fn parse_prices(text: &str) -> Result<Prices, &'static str> {
    let price = |text: &str| (text.trim().parse().ok()).filter(|price| (0.0..=1e6).contains(price));
    let prices = text.split_once(',').and_then(|(input, output)| {
        Some(Prices {
            input: price(input)?,
            output: price(output)?,
        })
    });
    prices.ok_or("give two prices in US dollars per million tokens, such as 0.15,0.60")
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::{Command, FromArgMatches as _};

    fn config(flags: &str) -> Result<Option<ExplanationConfig>, ConfigError> {
        let command = ExplanationArgs::augment_args(Command::new("serve").no_binary_name(true));
        let matches = command.try_get_matches_from(flags.split_whitespace()).unwrap();
        ExplanationArgs::from_arg_matches(&matches).unwrap().config()
    }

    #[test]
    fn automatic_questions_need_one_model() {
        assert!(config("").unwrap().is_none());
        assert!(
            config("--model-automatic")
                .unwrap_err()
                .0
                .contains("requires --model-url")
        );
        let both = config("--model-from-instance --model-url https://example.com/v1 --model small");
        assert!(both.unwrap_err().0.starts_with("give either"));
        let instance = config("--model-from-instance --model-automatic").unwrap().unwrap();
        assert!(instance.settings.is_automatic);
    }

    #[test]
    fn automatic_runs_need_their_own_flag() {
        assert!(
            config("--investigation-automatic")
                .unwrap_err()
                .0
                .contains("requires --model-url")
        );
        for (flag, expected) in [
            ("--model-all-incidents", [true, false, false]),
            ("--investigation-automatic", [false, true, false]),
            ("--investigation-words-in-channels", [false, false, true]),
        ] {
            let settings = config(&format!("--model-from-instance {flag}"))
                .unwrap()
                .unwrap()
                .settings;
            assert_eq!(
                [settings.is_automatic, settings.starts_runs, settings.sends_words],
                expected
            );
        }
    }

    #[test]
    fn prices_are_two_amounts() {
        assert_eq!(
            parse_prices("0, 0.6"),
            Ok(Prices {
                input: 0.0,
                output: 0.6
            })
        );
        for text in ["", "1", "1,2,3", "-1,2", "NaN,1", "1,inf", "$1,$2"] {
            assert!(parse_prices(text).is_err(), "{text}");
        }
    }
}
