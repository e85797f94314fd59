//! Identifies a cluster.

use crate::client::PROBE_TIMEOUT;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, Client};
use tokio::time::timeout;

/// Returns the UID of the namespace `kube-system`, which cannot be deleted, and which a restore of
/// objects into another cluster does not copy. None if it cannot be read.
pub async fn cluster_uid(client: Client) -> Option<String> {
    let namespaces = Api::<Namespace>::all(client);
    let response = timeout(PROBE_TIMEOUT, namespaces.get("kube-system")).await;
    response.ok()?.ok()?.metadata.uid
}
