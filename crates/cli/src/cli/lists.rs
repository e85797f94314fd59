//! The flags that extend the built-in lists: what is masked for a model, and what a fix may do.

use super::{Command, config_check::ConfigCommand};
use crate::config::ConfigError;
use clap::{Args, builder::BoolishValueParser};
use opsdeck_domain::masking::Scrubber;
use opsdeck_remediation::actions::Extras;

#[derive(Clone, Debug, Args)]
pub struct ListArgs {
    /// Regular expressions whose matches are masked for models and agents.
    #[arg(
        long,
        env = "CHATCLI_LOG_SCRUB_PATTERNS",
        hide_env_values = true,
        value_name = "REGEX,…"
    )]
    log_scrub_patterns: Option<String>,
    /// Do not mask e-mail and IP addresses for models and agents.
    #[arg(long, env = "OPSDECK_MODEL_SEND_ADDRESSES", value_parser = BoolishValueParser::new())]
    model_send_addresses: bool,
    /// Additional command lines that the ExecDiagnostic action may run.
    #[arg(long, env = "CHATCLI_ALLOWED_DIAGNOSTIC_COMMANDS", value_name = "COMMAND,…")]
    allowed_diagnostic_commands: Option<String>,
    /// Additional kinds that the ApplyManifest action may apply.
    #[arg(long, env = "CHATCLI_ALLOWED_RESOURCE_TYPES", value_name = "KIND,…")]
    allowed_resource_types: Option<String>,
}

/// Applies the lists of a command to the whole process.
pub fn install(command: &Command) -> Result<(), ConfigError> {
    let args = match command {
        Command::Serve(args) | Command::Config(ConfigCommand::Check(args)) => &args.lists,
        Command::Diagnose(args) => &args.lists,
        Command::Fix(args) => &args.lists,
        Command::Mcp(args) => &args.lists,
        _ => return Ok(()),
    };
    let patterns = args.log_scrub_patterns.as_deref().unwrap_or_default();
    Scrubber::new(patterns, args.model_send_addresses)
        .map_err(|error| ConfigError(format!("--log-scrub-patterns (CHATCLI_LOG_SCRUB_PATTERNS): {error}")))?
        .install();
    let extras = Extras::new(
        args.allowed_diagnostic_commands.as_deref().unwrap_or_default(),
        args.allowed_resource_types.as_deref().unwrap_or_default(),
    );
    for kind in extras.refused_kinds() {
        tracing::warn!(
            kind,
            "ApplyManifest never applies this kind. Remove it from --allowed-resource-types"
        );
    }
    extras.install();
    Ok(())
}
