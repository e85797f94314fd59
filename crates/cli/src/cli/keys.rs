//! The commands `opsdeck keys generate`, `opsdeck keys add` and `opsdeck keys reset-admin`.

use super::{remote::ServerKeysCommand, serve::KeySecretArgs};
use crate::config::ConfigError;
use axum::BoxError;
use clap::{ArgGroup, Args, Subcommand};
use opsdeck_api::{
    Role,
    access::{Grant, Grants},
};
use opsdeck_cluster::ClusterAccess;
use opsdeck_server::auth::{
    key_store::change_file,
    keys::{GeneratedKey, KeySet, check_grants, random_key},
    namespaces::check_patterns,
};
use opsdeck_store::source::kubernetes::{KeySecret, StoredKeys};
use std::{
    io::{self, IsTerminal as _, Write as _},
    path::PathBuf,
};

#[derive(Debug, Subcommand)]
pub enum KeysCommand {
    #[command(flatten)]
    Server(ServerKeysCommand),
    /// Generate an API key, and print it with its entry for the list of keys.
    Generate(GenerateKeyArgs),
    /// Generate an API key, add it to the key file or the Secret of the cluster, and print it.
    Add(AddKeyArgs),
    /// Replace the admin key in the Secret of the cluster, and print the new one.
    ResetAdmin(ClusterKeysArgs),
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("rights").required(true)))]
pub struct HolderArgs {
    /// viewer, operator or admin; commenter for a viewer who may comment; agent for a key that
    /// reads and proposes fixes; alerts for a key that can only send alerts.
    #[arg(long, group = "rights")]
    pub role: Option<Role>,
    /// Holder of the key, recorded in audit events.
    #[arg(long)]
    pub name: String,
    /// Limit the key to these namespaces. `*` is a wildcard [default: the whole cluster].
    #[arg(long, value_name = "NAMESPACE,…", value_delimiter = ',', conflicts_with = "grant")]
    pub namespaces: Option<Vec<String>>,
    /// One of several roles, instead of --role. Repeat it, such as `--grant operator:shop --grant
    /// commenter`. A role without namespaces covers the whole cluster.
    #[arg(long, value_name = "ROLE[:NAMESPACE,…]", value_parser = parse_grant, group = "rights")]
    pub grant: Vec<Grant>,
}

#[derive(Debug, Args)]
pub struct GenerateKeyArgs {
    #[command(flatten)]
    pub holder: HolderArgs,
    /// Store the key instead of its hash, for the ChatCLI operator or Grafana's HMAC signature.
    #[arg(long)]
    pub plain: bool,
}

#[derive(Debug, Args)]
pub struct AddKeyArgs {
    #[command(flatten)]
    pub key: GenerateKeyArgs,
    /// YAML list of API keys. Created if it is missing.
    #[arg(long, env = "OPSDECK_API_KEYS_FILE", value_name = "FILE")]
    pub api_keys_file: Option<PathBuf>,
    #[command(flatten)]
    pub cluster: ClusterKeysArgs,
}

#[derive(Debug, Args)]
pub struct ClusterKeysArgs {
    #[command(flatten)]
    pub secret: KeySecretArgs,
    /// Path of the kubeconfig [default: $KUBECONFIG, the pod's service account or ~/.kube/config].
    #[arg(long, value_name = "FILE")]
    pub kubeconfig: Option<PathBuf>,
}

/// Prints the key and its entry for the list of keys. Only a terminal gets headings.
pub fn generate(args: &GenerateKeyArgs) -> Result<(), BoxError> {
    let GeneratedKey { key, entry } = args.generate()?;
    let mut stdout = io::stdout().lock();
    if stdout.is_terminal() {
        writeln!(stdout, "API key, which is not shown again:\n{key}\n")?;
        write!(stdout, "Entry for the list of API keys:\n{entry}")?;
    } else {
        write!(stdout, "{key}\n{entry}")?;
    }
    Ok(())
}

/// Stores a new key and prints it. Running servers accept it within seconds.
pub fn add(args: &AddKeyArgs) -> Result<(), BoxError> {
    let new = args.key.generate()?;
    let add = |stored: &mut StoredKeys| -> Result<(), BoxError> {
        stored.yaml = new.added_to(&stored.yaml)?;
        Ok(())
    };
    if let Some(path) = &args.api_keys_file {
        change_file(path, true, add).map_err(|error| format!("cannot change {}: {error}", path.display()))?;
    } else {
        (args.cluster).change(async |access, name| KeySecret::connect(access, name).await?.change(add).await)?;
    }
    Ok(writeln!(io::stdout(), "{}", new.key)?)
}

/// Replaces the admin key of the cluster. Running servers accept the new key within seconds.
pub fn reset_admin(args: &ClusterKeysArgs) -> Result<(), BoxError> {
    let (name, key) = (&args.secret.api_keys_secret, random_key());
    let stored = args.change(async |access, name| KeySecret::set_admin_key(access, name, &key).await)?;
    writeln!(io::stdout(), "{key}")?;
    if let Err(error) = KeySet::parse(&stored.yaml, stored.session_secret.as_deref()) {
        eprintln!("warning: the entry `api-keys` of the Secret {name} is invalid: {error}");
    }
    Ok(())
}

fn parse_grant(text: &str) -> Result<Grant, BoxError> {
    let (role, list) = text
        .split_once(':')
        .map_or((text, None), |(role, list)| (role, Some(list)));
    let role = role.parse()?;
    let namespaces = list.map(|list| trimmed(list.split(',')));
    namespaces.as_deref().map_or(Ok(()), check_patterns)?;
    Ok(Grant { role, namespaces })
}

fn trimmed(patterns: impl IntoIterator<Item = impl AsRef<str>>) -> Vec<String> {
    patterns.into_iter().map(|it| it.as_ref().trim().to_owned()).collect()
}

impl GenerateKeyArgs {
    fn generate(&self) -> Result<GeneratedKey, ConfigError> {
        let (flag, grants) = match self.holder.role {
            Some(role) => {
                let namespaces = self.holder.namespaces.as_ref().map(trimmed);
                ("--namespaces", Grants(vec![Grant { role, namespaces }]))
            }
            None => ("--grant", Grants(self.holder.grant.clone())),
        };
        check_grants(&grants).map_err(|error| ConfigError(format!("{flag}: {error}")))?;
        // The operator gives the role `alerts` no permissions.
        let is_limited = |grant: &Grant| grant.namespaces.is_some() && grant.role != Role::Alerts;
        if self.plain && grants.0.iter().any(is_limited) {
            return Err(ConfigError(format!(
                "{flag}: the ChatCLI operator would accept a --plain key in all namespaces; omit --plain"
            )));
        }
        Ok(GeneratedKey::new(&grants, &self.holder.name, self.plain))
    }
}

impl ClusterKeysArgs {
    /// Runs a change of the Secret, which gets the cluster and the name of the Secret.
    fn change<T>(&self, change: impl AsyncFnOnce(&ClusterAccess, &str) -> Result<T, BoxError>) -> Result<T, BoxError> {
        let access = ClusterAccess {
            kubeconfig: self.kubeconfig.clone(),
            context: None,
            ..ClusterAccess::default()
        };
        let name = &self.secret.api_keys_secret;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let changed = runtime.block_on(change(&access, name));
        changed.map_err(|error| format!("cannot change the Secret {name}: {error}").into())
    }
}
