//! Stores which incidents of an earlier release are moved to Opsdeck's namespace. They are chosen
//! once for each installation, so that nobody can add one later by writing an Issue in `default`.

use crate::{
    document::{Document, Location},
    source::BoxError,
    state_secrets::StateSecrets,
};
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, Client, api::ListParams};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, time::Duration};
use tokio::time::timeout;

const READ_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
struct Choice {
    /// The UIDs of the Issues that are not moved yet. None before the choice.
    pending: Option<BTreeSet<String>>,
}

#[derive(Debug)]
pub struct RelocationStore {
    location: Location<Choice>,
    namespaces: Api<Namespace>,
    /// All if empty.
    watched: Vec<String>,
}

impl Document for Choice {
    const ENTRY: &str = "relocation.json";
}

impl RelocationStore {
    pub fn new(client: Client, own_namespace: &str, secret: &str, copies: &StateSecrets, watched: Vec<String>) -> Self {
        Self {
            location: Location::secret(client.clone(), own_namespace, secret).kept_by(copies),
            namespaces: Api::all(client),
            watched,
        }
    }

    /// Returns the UIDs of the Issues to move, or None if they are not chosen yet.
    pub async fn pending(&self) -> Result<Option<BTreeSet<String>>, BoxError> {
        Ok(self.location.update(|_| {}).await?.pending)
    }

    pub async fn set_pending(&self, uids: &BTreeSet<String>) -> Result<(), BoxError> {
        let set = |choice: &mut Choice| choice.pending = Some(uids.clone());
        self.location.update(set).await.map(drop)
    }

    /// Returns whether Opsdeck is known to be unable to store an incident in a namespace. The empty
    /// name stands for the whole cluster.
    pub async fn is_unusable(&self, name: &str) -> bool {
        if name.is_empty() || !self.watched.is_empty() {
            return !self.watched.iter().any(|watched| watched == name);
        }
        let named = ListParams::default().fields(&format!("metadata.name={name}"));
        match timeout(READ_TIMEOUT, self.namespaces.list(&named)).await {
            Ok(Ok(found)) => found
                .iter()
                .all(|namespace| namespace.metadata.deletion_timestamp.is_some()),
            _ => false,
        }
    }
}
