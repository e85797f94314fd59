//! A write-ahead journal, which gives a change its audit event although a cluster has no
//! transactions.
//!
//! An entry is added before the change, and removed after the event. Every replica completes the
//! entries that others have left. The journal is a Secret, because whoever can write an entry can
//! create an audit event in any name. Each entry has its own key, so replicas need no precondition.

mod intent;
mod recovery;

pub use intent::Intent;
pub(super) use intent::{MARK, manager_of};

use super::{Kubernetes, WRITE_TIMEOUT, within};
use crate::{catalog::Catalog, lock, source::WriteError};
use k8s_openapi::{ByteString, api::core::v1::Secret};
use kube::{
    Api, Client,
    api::{Patch, PatchParams, PostParams},
};
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::Change;
use serde_json::{Map, Value, json};
use std::{
    collections::BTreeMap,
    mem,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
};
use uuid::Uuid;

/// Suffix of the key which notes that only the audit event of an entry is missing. Its value is the
/// UID of the object.
const STORED: &str = ".stored";

#[derive(OpaqueDebug)]
pub struct Journal {
    client: Client,
    secrets: Api<Secret>,
    #[shown]
    name: String,
    catalog: Arc<Catalog>,
    /// The keys that the next write of the Secret sets or removes.
    pending: Mutex<Map<String, Value>>,
    /// The result of the last write, locked during the next one. The API server applies concurrent
    /// patches of one object by retrying them, which is slower than sending them as one.
    written: tokio::sync::Mutex<Entries>,
    /// Changes bypass the journal until the recovery can write it.
    is_refused: AtomicBool,
}

/// The data of the Secret.
#[derive(Clone, Default)]
struct Entries(BTreeMap<String, ByteString>);

// === impl Kubernetes ===

impl Kubernetes {
    /// Keeps a journal of audited writes in this Secret, and completes the interrupted ones.
    pub fn keep_journal(&mut self, namespace: &str, name: &str) {
        let journal = Arc::new(Journal {
            client: self.client.clone(),
            secrets: Api::namespaced(self.client.clone(), namespace),
            name: name.to_owned(),
            catalog: self.catalog.clone(),
            pending: Mutex::default(),
            written: tokio::sync::Mutex::default(),
            is_refused: AtomicBool::new(false),
        });
        self.tasks
            .spawn(journal.clone().recover_periodically(self.status.clone()));
        self.journal = Some(journal);
    }
}

// === impl Journal ===

impl Journal {
    /// Adds an entry, marks the change with its id, and returns the id. Returns None if the cluster
    /// refuses the Secret, so that an installation without that permission can still write.
    pub async fn begin(&self, intent: &Intent, change: &mut Change) -> Result<Option<String>, WriteError> {
        if self.is_refused.load(Ordering::Relaxed) {
            return Ok(None);
        }
        let id = Uuid::new_v4().simple().to_string();
        let entries = match self.set(&id, json!(intent).to_string()).await {
            Ok(entries) => entries,
            Err(kube::Error::Api(status)) if matches!(status.code, 400 | 403 | 404 | 413 | 422) => {
                self.report_refusal(&status.message);
                return Ok(None);
            }
            Err(error) => return Err(WriteError::Unavailable(error.into())),
        };
        // This change can overwrite the marks of earlier ones.
        for (other_id, other) in entries.intents().filter(|(other_id, _)| *other_id != id) {
            if other.object().as_ref() == Some(&change.address)
                && !self.has_event(&other)
                && let Err(error) = self.confirm(other_id, &other, &entries).await
            {
                self.finish(id);
                return Err(WriteError::Unavailable(error.into()));
            }
        }
        intent::mark(&mut change.verb, &id);
        Ok(Some(id))
    }

    /// Removes an entry with the next write of the Secret, which saves a request.
    pub fn finish(&self, id: String) {
        lock(&self.pending).extend([format!("{id}{STORED}"), id].map(|key| (key, Value::Null)));
    }

    /// Sets a key, and returns all entries. Concurrent calls share a request.
    async fn set(&self, key: &str, value: String) -> kube::Result<Entries> {
        let value = json!(ByteString(value.into_bytes()));
        let enqueue = || lock(&self.pending).insert(key.to_owned(), value.clone());
        enqueue();
        in_time(async {
            let mut written = self.written.lock().await;
            if !written.0.contains_key(key) {
                // A request that has failed may have taken the key.
                enqueue();
                *written = self.write_pending().await?;
            }
            Ok(written.clone())
        })
        .await
    }

    async fn write_pending(&self) -> kube::Result<Entries> {
        // After a failure, the recovery finds the finished entries again.
        let patch = Patch::Merge(json!({ "data": mem::take(&mut *lock(&self.pending)) }));
        let params = PatchParams::default();
        let secret = match self.secrets.patch(&self.name, &params, &patch).await {
            Err(kube::Error::Api(status)) if status.code == 404 => {
                self.create().await?;
                self.secrets.patch(&self.name, &params, &patch).await?
            }
            written => written?,
        };
        if self.is_refused.swap(false, Ordering::Relaxed) {
            tracing::info!(secret = self.name, "the journal works again");
        }
        Ok(Entries::of(Some(secret)))
    }

    async fn create(&self) -> kube::Result<()> {
        let mut secret = Secret::default();
        secret.metadata.name = Some(self.name.clone());
        match self.secrets.create(&PostParams::default(), &secret).await {
            // Another write was faster.
            Err(kube::Error::Api(status)) if status.code == 409 => Ok(()),
            created => created.map(drop),
        }
    }

    fn report_refusal(&self, error: &str) {
        if !self.is_refused.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                secret = self.name,
                error,
                "cannot write the journal, so a crash can lose audit events. `opsdeck rbac` prints the Secret and \
                 the permissions"
            );
        }
    }
}

// === impl Entries ===

impl Entries {
    fn of(secret: Option<Secret>) -> Self {
        Self(secret.and_then(|secret| secret.data).unwrap_or_default())
    }

    /// Returns the entries with their ids. Skips keys with other content.
    fn intents(&self) -> impl Iterator<Item = (&str, Intent)> {
        (self.0.iter()).filter_map(|(id, json)| Some((id.as_str(), serde_json::from_slice(&json.0).ok()?)))
    }

    /// Returns the UID of the object if the change of the entry is known to be stored.
    fn stored_uid(&self, id: &str) -> Option<String> {
        String::from_utf8(self.0.get(&format!("{id}{STORED}"))?.0.clone()).ok()
    }

    /// Returns the ids that were confirmed while their writer removed the entry.
    fn orphans(&self) -> impl Iterator<Item = &str> {
        let confirmed = self.0.keys().filter_map(|key| key.strip_suffix(STORED));
        confirmed.filter(|id| !self.0.contains_key(*id))
    }
}

async fn in_time<T>(request: impl Future<Output = kube::Result<T>>) -> kube::Result<T> {
    within(WRITE_TIMEOUT, request).await
}
