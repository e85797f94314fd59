//! The flags that select the embedded store or a cluster for `opsdeck export` and `opsdeck import`.

use super::serve::StoreArgs;
use crate::config::ConfigError;
use clap::{Args, ValueEnum};
use opsdeck_cluster::ClusterAccess;
use std::path::PathBuf;

// No flag has an environment variable: a script for the embedded store must never reach a cluster.
#[derive(Debug, Args)]
pub struct StorageArgs {
    /// Storage backend [default: kubernetes with --kubeconfig or --context, otherwise embedded].
    #[arg(long, value_enum)]
    source: Option<Backend>,
    /// Path of the kubeconfig [default: $KUBECONFIG, the pod's service account or ~/.kube/config].
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// Context of the kubeconfig [default: the current context].
    #[arg(long)]
    context: Option<String>,
    #[command(flatten)]
    pub embedded: StoreArgs,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
enum Backend {
    Kubernetes,
    Embedded,
}

impl StorageArgs {
    /// Returns None for the embedded store.
    pub(super) fn cluster(&self) -> Result<Option<ClusterAccess>, ConfigError> {
        let access = ClusterAccess {
            kubeconfig: self.kubeconfig.clone(),
            context: self.context.clone(),
            ..ClusterAccess::default()
        };
        match (self.source, self.kubeconfig.is_some() || self.context.is_some()) {
            (Some(Backend::Embedded), true) => Err(ConfigError(
                "--source embedded uses no cluster. Remove --kubeconfig and --context, or --source".into(),
            )),
            (Some(Backend::Kubernetes), _) | (None, true) => Ok(Some(access)),
            (_, false) => Ok(None),
        }
    }
}

pub(super) fn needs_cluster(flag: &str) -> ConfigError {
    ConfigError(format!("{flag} works only with a cluster. Add --source kubernetes"))
}
