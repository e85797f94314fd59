//! The command `opsdeck config check`.

use super::{config_convert::ConvertArgs, serve::ServeArgs};
use crate::config::{Config, ConfigError};
use axum::BoxError;
use clap::Subcommand;
use opsdeck_server::auth::{authentication::AccessControl, keys::KeySet};
use opsdeck_settings::{blanks, read_text};
use std::path::Path;
use tracing::subscriber::{NoSubscriber, with_default};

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
    let key_file = args.api_keys_file.clone();
    if let Some(advice) = key_file.as_deref().and_then(refused_blank) {
        eprintln!("warning: --api-keys-file: {advice}.");
    }
    let config = Config::try_from(args)?;
    let keys = config.access.keys.load();
    if let Some(error) = keys.error() {
        return Err(ConfigError(format!("--api-keys-file: {error}")).into());
    }
    for key in keys.iter() {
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
    // An empty list is how an admin revokes all keys, so the server starts with it.
    let mut empty = Vec::new();
    if let Some(path) = key_file
        && keys.is_empty()
    {
        empty.push(format!("{} has no API keys", path.display()));
    }
    if let Some(path) = config.rules.empty_file() {
        empty.push(format!("{} has no rules", path.display()));
    }
    if empty.is_empty() {
        println!("The configuration is valid.");
    } else {
        println!("The server would start, but {}.", empty.join(", and "));
    }
    Ok(())
}

/// Names the tab or the unusual space that costs a key its rights, or makes the list invalid.
fn refused_blank(key_file: &Path) -> Option<String> {
    // A pipe would be empty for the actual check.
    if !key_file.is_file() {
        return None;
    }
    let faults = |yaml: &str| {
        let keys = KeySet::read(yaml, None);
        let have_roles = Vec::from_iter(keys.iter().map(|key| key.role.is_ok()));
        (have_roles, AccessControl::new(keys).problems())
    };
    let yaml = read_text(key_file).ok()?;
    // Each reading would log the warnings of the list again.
    with_default(NoSubscriber::default(), || blanks::refused_blank(&yaml, faults))
}
