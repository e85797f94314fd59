//! Maps the commits that the source hydrator of Argo CD writes to those that people wrote.

use super::History;
use crate::{Error, refuse, sources::Checkout};
use opsdeck_api::phrase;
use serde_json::Value;

impl Checkout {
    /// Returns the checkout with the commits of its own branch.
    pub async fn with_dry_commits(mut self, history: &impl History) -> Result<Self, Error> {
        let Some(path) = self.hydrator_file.take() else {
            return Ok(self);
        };
        let mut known = Vec::new();
        for mut sync in self
            .history
            .split_off(self.history.len().saturating_sub(super::MAX_REVISIONS + 1))
        {
            if let Some(commit) = dry_commit(history, &sync.commit, &path).await? {
                sync.commit = commit;
                known.push(sync);
            }
        }
        let Some(synced) = &self.synced else { return Ok(self) };
        (self.synced, self.history) = (dry_commit(history, synced, &path).await?, known);
        match self.synced {
            Some(_) => Ok(self),
            None => refuse(phrase!(
                "Opsdeck cannot read the dry commit of {} from {path}.",
                self.owner
            )),
        }
    }
}

async fn dry_commit(history: &impl History, commit: &str, path: &str) -> Result<Option<String>, Error> {
    let Some(blob) = history.blobs(commit).await?.remove(path).flatten() else {
        return Ok(None);
    };
    let metadata: Value = serde_json::from_str(&history.text(&blob).await?.unwrap_or_default()).unwrap_or_default();
    Ok(metadata["drySha"].as_str().map(str::to_owned))
}
