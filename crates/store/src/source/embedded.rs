//! The embedded store: objects in a SQLite database.

mod file;
mod schema;
mod semantics;
mod store;

pub use schema::OpenError;
pub(crate) use store::Upserted;
pub use store::{Store, StoreError};

use crate::{
    audit_log,
    catalog::Catalog,
    lock,
    source::{Batch, CatalogUpdate, CommitFuture, Committed, ReadFuture, Source, WriteError},
};
use file::DatabaseFile;
use jiff::Timestamp;
use opsdeck_cluster::Clock;
use opsdeck_domain::incidents::lifecycle::write_outage::WriteOutage;
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::{Address, AuditEvent, Change, Kind, Object, Typed as _, manifest};
use serde_json::Value;
use std::{
    iter, mem,
    path::Path,
    sync::{Arc, Mutex, mpsc},
    thread,
    time::Duration,
};
use tokio::task::spawn_blocking;

/// Interval at which the file is checked for changes by other processes, such as `opsdeck import`.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

const DATABASE_LOST: &str = "the database file was deleted or replaced, restore it and restart the server";

/// How long a request waits while another process writes to the file.
const LOCK_TIMEOUT: Duration = Duration::from_secs(5);

/// Extends writes, in the same transaction. The approval controller uses it.
pub trait StatusHook: Send {
    /// Returns a merge patch `{"status": {…}}` to store together with the object.
    fn status_patch(&mut self, object: &Object) -> Option<Value>;

    /// Returns changes to write after the object. Creations of existing objects and changes to
    /// missing ones are skipped.
    fn follow_ups(&mut self, _before: Option<&Value>, _now: &Object) -> Vec<Change> {
        Vec::new()
    }
}

#[derive(OpaqueDebug)]
pub struct Embedded {
    /// Poisoning is ignored: a panic rolls back the open transaction.
    synced: Arc<Mutex<SyncedStore>>,
    waiting: Arc<Mutex<Vec<WaitingBatch>>>,
    /// None for a temporary store.
    file: Option<Arc<DatabaseFile>>,
}

/// A batch that waits for the store, and the channel for its result.
type WaitingBatch = (Batch, mpsc::Sender<Result<Value, WriteError>>);

/// The store and the catalog that mirrors it.
struct SyncedStore {
    store: Store,
    catalog: Arc<Catalog>,
    hook: Option<Box<dyn StatusHook>>,
    /// SQLite's counter of commits by other connections at the last reload.
    data_version: Option<i64>,
}

// === impl Embedded ===

impl Embedded {
    /// Opens the store, creates it if it is missing, and loads all objects into the catalog.
    pub fn open(path: &Path, catalog: Arc<Catalog>) -> Result<Embedded, OpenError> {
        let store = Store::open(path)?;
        store
            .set_lock_timeout(LOCK_TIMEOUT)
            .map_err(|error| schema::unreadable(path, error))?;
        let file = Arc::new(DatabaseFile::find(path).map_err(|error| schema::unreadable(path, error))?);
        let mut embedded = Embedded::new(store, catalog).map_err(|error| schema::unreadable(path, error))?;
        embedded.file = Some(file.clone());
        let synced = Arc::downgrade(&embedded.synced);
        thread::spawn(move || {
            let mut was_lost = false;
            while let Some(synced) = synced.upgrade() {
                let is_lost = file.is_lost();
                if is_lost && !was_lost {
                    tracing::error!(path = %file.path.display(), "{DATABASE_LOST}");
                }
                was_lost = is_lost;
                file.probe_if_due(|| lock(&synced).store.probe());
                lock(&synced).poll();
                drop(synced);
                thread::sleep(POLL_INTERVAL);
            }
        });
        Ok(embedded)
    }

    pub fn temporary(catalog: Arc<Catalog>) -> Result<Embedded, OpenError> {
        let unreadable = |error: StoreError| schema::unreadable(Path::new("the temporary store"), error);
        Embedded::new(Store::temporary()?, catalog).map_err(unreadable)
    }

    /// Needs no writable directory, which a pod of the chart lacks.
    pub fn in_memory(catalog: Arc<Catalog>, cluster: &str) -> Result<Embedded, super::BoxError> {
        Ok(Embedded::new(Store::in_memory(cluster)?, catalog)?)
    }

    fn new(store: Store, catalog: Arc<Catalog>) -> Result<Embedded, StoreError> {
        let mut synced = SyncedStore {
            store,
            catalog,
            hook: None,
            data_version: None,
        };
        synced.reload_if_changed()?;
        Ok(Embedded {
            synced: Arc::new(Mutex::new(synced)),
            waiting: Arc::default(),
            file: None,
        })
    }

    /// Sets the clock from which new objects get their `creationTimestamp`.
    pub fn set_clock(&self, clock: Clock) {
        lock(&self.synced).store.clock = clock;
    }

    /// Calls `hook` in every later write.
    pub fn set_status_hook(&self, hook: impl StatusHook + 'static) {
        lock(&self.synced).hook = Some(Box::new(hook));
    }

    /// Creates or replaces objects in one transaction. Keeps their status, uid and timestamps.
    pub async fn load(&self, objects: Vec<Value>) -> Result<(), WriteError> {
        self.run(|synced| lock(synced).load(objects)).await
    }

    /// Commits a batch in one transaction with the others that wait for the store. Each transaction
    /// waits for the disk, which would limit a storm to a few hundred writes per second.
    async fn commit_in_group(&self, batch: Batch) -> Result<Value, WriteError> {
        let waiting = self.waiting.clone();
        self.run(move |synced| {
            let (sender, receiver) = mpsc::channel();
            lock(&waiting).push((batch, sender));
            let mut synced = lock(synced);
            let result = receiver.try_recv().or_else(|_| {
                let group = mem::take(&mut *lock(&waiting));
                synced.commit_group(group);
                receiver.try_recv()
            });
            result.map_err(|_| WriteError::Unavailable("a write of the same transaction has panicked".into()))?
        })
        .await
    }

    /// Runs SQLite calls on a blocking thread. They complete even if the caller is dropped.
    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Mutex<SyncedStore>) -> Result<T, WriteError> + Send + 'static,
    ) -> Result<T, WriteError> {
        let (synced, file) = (self.synced.clone(), self.file.clone());
        let task = spawn_blocking(move || {
            let Some(file) = file else { return work(&synced) };
            if file.is_lost() {
                return Err(WriteError::DatabaseLost(DATABASE_LOST));
            }
            let result = work(&synced);
            if let Err(WriteError::Unavailable(error)) = &result
                && let Some(error) = error.downcast_ref()
            {
                file.note(error);
            }
            result
        });
        task.await.map_err(|error| WriteError::Unavailable(error.into()))?
    }
}

impl Source for Embedded {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        Box::pin(async move {
            // For other kinds, the hook must find each earlier write in the catalog.
            let stored = match batch.first.address.kind {
                Kind::Issue => self.commit_in_group(batch).await?,
                _ => self.run(|synced| lock(synced).commit(batch)).await?,
            };
            Ok(Committed {
                stored,
                remaining: Vec::new(),
            })
        })
    }

    fn read(&self, address: Address) -> ReadFuture<'_> {
        Box::pin(self.run(move |synced| {
            let stored = lock(synced).store.transact(|transaction| transaction.get(&address))?;
            let kind = address.kind;
            Ok(Object::parse(kind, stored.ok_or(WriteError::NotFound(address))?)?)
        }))
    }

    fn issue_refusal(&self) -> Option<WriteOutage> {
        self.file.as_ref()?.outage()
    }
}

// === impl SyncedStore ===

impl SyncedStore {
    fn commit(&mut self, batch: Batch) -> Result<Value, WriteError> {
        let hook = &mut self.hook;
        let (stored, update) = self
            .store
            .transact(|transaction| transaction.write(batch, hook.as_deref_mut()))?;
        self.publish(update);
        Ok(stored)
    }

    /// A batch that fails does not affect the others. Results are sent after the commit.
    fn commit_group(&mut self, group: Vec<WaitingBatch>) {
        let (batches, senders): (Vec<_>, Vec<_>) = group.into_iter().unzip();
        let (hook, mut update) = (&mut self.hook, CatalogUpdate::default());
        let committed = self.store.transact(|transaction| {
            let mut results = Vec::new();
            for batch in batches {
                let written = transaction.write_or_undo(batch, hook.as_deref_mut())?;
                results.push(written.map(|(stored, changes)| {
                    update.0.extend(changes.0);
                    stored
                }));
            }
            Ok::<_, StoreError>(results)
        });
        let results = match committed {
            Ok(results) => {
                self.publish(update);
                results
            }
            Err(error) => {
                // The first write gets the error with its type, which tells the kind of outage.
                let text = error.to_string();
                let others = (1..senders.len()).map(|_| WriteError::Unavailable(text.as_str().into()));
                iter::once(WriteError::Unavailable(error.into()))
                    .chain(others)
                    .map(Err)
                    .collect()
            }
        };
        for (sender, result) in senders.into_iter().zip(results) {
            // The receivers wait on threads that cannot be cancelled.
            let _ = sender.send(result);
        }
    }

    fn load(&mut self, objects: Vec<Value>) -> Result<(), WriteError> {
        let update = self.store.transact(|transaction| {
            let mut update = CatalogUpdate::default();
            for object in objects {
                let address = manifest::address(&object)?;
                if let Upserted::Created(object) | Upserted::Updated(object) = transaction.upsert(&address, object)? {
                    update.apply(Object::parse(address.kind, object)?);
                }
            }
            Ok::<_, WriteError>(update)
        })?;
        self.publish(update);
        Ok(())
    }

    fn publish(&mut self, update: CatalogUpdate) {
        for event in update.0.values().flatten().filter_map(AuditEvent::of) {
            audit_log::write(event);
        }
        let mut admitted = CatalogUpdate::default();
        for (address, object) in update.0 {
            match object {
                Some(object) => self.admit(object, &mut admitted),
                None => admitted.release(&self.catalog, address, false),
            }
        }
        admitted.publish(&self.catalog);
        self.poll();
    }

    fn admit(&self, object: Object, update: &mut CatalogUpdate) {
        if self.catalog.has_memory_limit() {
            update.admit(&self.catalog, object, 0);
        } else {
            update.apply(object);
        }
    }

    /// Reloads the catalog after a write of another process, or if ignored objects fit again.
    fn poll(&mut self) {
        if let Err(error) = self.reload_if_changed() {
            tracing::warn!(%error, "reading changes of other processes failed");
        }
    }

    fn reload_if_changed(&mut self) -> Result<(), StoreError> {
        let data_version = Some(self.store.data_version()?);
        let has_regained_room = Kind::ALL.iter().any(|kind| self.catalog.has_regained_room(*kind, None));
        if data_version != self.data_version || has_regained_room {
            for kind in Kind::ALL {
                let mut listed = CatalogUpdate::default();
                self.catalog.release_room(kind, None);
                self.store
                    .for_each_object(kind, |object| self.admit(object, &mut listed))?;
                self.catalog.reset(kind, listed.into_objects(), Timestamp::now());
                self.catalog.end_list(kind, None);
            }
            self.data_version = data_version;
        }
        Ok(())
    }
}
