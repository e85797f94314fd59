//! The freezes of the servers in a cluster, as `opsdeck mcp` sees them.

use super::installation::{FreezeState, Installation};
use crate::{lock, source::BoxError};
use kube::Client;
use opsdeck_macros::OpaqueDebug;
use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
};

#[derive(OpaqueDebug)]
pub struct ServerFreezes {
    client: Client,
    /// The result of the last search, if that has found a server.
    installation: Mutex<Option<Arc<Installation>>>,
}

/// Selects whether to look for servers again. A search lists Secrets in all namespaces, and a
/// frozen fix asks every second.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Search {
    Again,
    UnlessFound,
}

impl ServerFreezes {
    pub fn new(client: Client) -> Self {
        Self {
            client,
            installation: Mutex::default(),
        }
    }

    /// Reads the present freezes. An error can hide one.
    pub async fn read(&self, namespaces: &BTreeSet<&str>, search: Search) -> Result<FreezeState, BoxError> {
        let mut installation = lock(&self.installation).clone();
        if installation.is_none() || search == Search::Again {
            installation = Installation::find(self.client.clone(), None).await?.map(Arc::new);
            lock(&self.installation).clone_from(&installation);
        }
        match installation {
            Some(installation) => Ok(installation.freeze(namespaces).await?),
            None => Ok(FreezeState::Free),
        }
    }
}
