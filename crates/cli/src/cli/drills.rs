//! The flags of the controller `drills`.

use crate::config::{ConfigError, SourceConfig, parse_namespace};
use clap::Args;
use opsdeck_domain::drills::Settings;
use std::collections::BTreeSet;

#[derive(Debug, Args)]
pub struct DrillArgs {
    #[command(flatten)]
    pub scope: DrillScopeArgs,
    /// Image of Opsdeck, for the stress pods of drills.
    #[arg(long, env = "OPSDECK_CHAOS_IMAGE", value_name = "IMAGE")]
    pub chaos_image: Option<String>,
}

/// The flag that decides the permissions.
#[derive(Debug, Args)]
pub struct DrillScopeArgs {
    /// Namespaces whose ChaosExperiments Opsdeck runs [default: none].
    #[arg(
        long,
        env = "OPSDECK_CHAOS_NAMESPACES",
        value_name = "NAMESPACE,…",
        value_delimiter = ','
    )]
    pub chaos_namespaces: Vec<String>,
}

impl DrillArgs {
    pub fn settings(&self, source: &SourceConfig) -> Result<Settings, ConfigError> {
        let namespaces = match source {
            SourceConfig::Cluster { namespaces, .. } => self.scope.namespaces(namespaces)?,
            _ if self.scope.chaos_namespaces.is_empty() => BTreeSet::new(),
            _ => return Err(ConfigError("--chaos-namespaces requires --source kubernetes".into())),
        };
        let image = self.chaos_image.clone();
        Ok(Settings { namespaces, image })
    }
}

impl DrillScopeArgs {
    /// Returns the listed namespaces. They must be among `watched`, unless that is empty.
    pub fn namespaces(&self, watched: &[String]) -> Result<BTreeSet<String>, ConfigError> {
        let parse = |name: &String| match parse_namespace(name.trim(), "--chaos-namespaces")? {
            name if watched.is_empty() || watched.contains(&name) => Ok(name),
            name => Err(ConfigError(format!(
                "--chaos-namespaces: namespace {name} is not watched. Add it to --watch-namespaces"
            ))),
        };
        self.chaos_namespaces.iter().map(parse).collect()
    }
}
