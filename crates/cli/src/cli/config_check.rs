//! The command `opsdeck config check`.

use super::{config_convert::ConvertArgs, serve::ServeArgs};
use crate::config::{Config, ConfigError};
use axum::BoxError;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
#[expect(clippy::large_enum_variant, reason = "a process has one command")]
pub enum ConfigCommand {
    /// Check the flags and the environment of `serve` without starting it.
    Check(ServeArgs),
    /// Translate the values of the ChatCLI operator's chart, and list those without an equivalent.
    Convert(ConvertArgs),
}

/// Fails if `serve` would not start, or would skip invalid entries of the list of API keys. A key
/// with an unknown role or field is only a warning.
pub fn run(args: ServeArgs) -> Result<(), BoxError> {
    let config = Config::try_from(args)?;
    if let Some(error) = config.access.keys.load().error() {
        return Err(ConfigError(format!("--api-keys-file: {error}")).into());
    }
    for key in config.access.keys.load().iter() {
        if let Err(reason) = &key.role {
            let (name, id) = (&key.identity, key.id());
            eprintln!(
                "warning: the API key {name:?} (id {id}) {reason} and no permissions. {}",
                reason.advice()
            );
        }
    }
    for problem in config.access.problems() {
        eprintln!("warning: {problem}");
    }
    println!("The configuration is valid.");
    Ok(())
}
