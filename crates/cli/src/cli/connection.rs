//! The flags that select the cluster of a command.

use clap::Args;
use jiff::SignedDuration;
use opsdeck_cluster::ClusterAccess;
use std::path::PathBuf;

#[derive(Clone, Debug, Args)]
pub struct ConnectionArgs {
    /// Path of the kubeconfig [default: $KUBECONFIG or ~/.kube/config].
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// Context of the kubeconfig [default: the current context].
    #[arg(long)]
    context: Option<String>,
}

impl ConnectionArgs {
    /// Returns an access whose reads are repeated while the API server is slow.
    pub(super) fn access_with_retries(&self, time: SignedDuration) -> ClusterAccess {
        ClusterAccess {
            retry_time: time.unsigned_abs(),
            ..self.access()
        }
    }

    pub(super) fn access(&self) -> ClusterAccess {
        ClusterAccess {
            kubeconfig: self.kubeconfig.clone(),
            context: self.context.clone(),
            ..ClusterAccess::default()
        }
    }
}
