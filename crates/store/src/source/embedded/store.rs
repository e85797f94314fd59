//! SQLite storage of objects, with transactions.

use super::{
    StatusHook,
    schema::{self, OpenError},
    semantics,
};
use crate::source::{Batch, CatalogUpdate, WriteError, remove_annotation};
use opsdeck_cluster::Clock;
use opsdeck_domain::{incidents::lifecycle::write_outage::WriteOutage, storage::stored::keys};
use opsdeck_resources::{Address, Change, Kind, Object, Verb, validation_errors};
use rusqlite::{Connection, ErrorCode, OptionalExtension, Transaction, TransactionBehavior, params};
use serde_json::Value;
use std::{path::Path, time::Duration};

/// A small write can still fit on a disk that takes no incident.
const PROBE_BYTES: i64 = 1 << 20;

/// A connection to the store. `opsdeck import` and `opsdeck export` use it without a server.
#[derive(Debug)]
pub struct Store {
    connection: Connection,
    pub(super) clock: Clock,
    /// New objects get this prefix and their address as their UID.
    uid_prefix: Option<String>,
}

/// The result of [`StoreTransaction::upsert`].
#[derive(Debug)]
pub(crate) enum Upserted {
    Created(Value),
    Updated(Value),
    Unchanged,
}

#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    #[error("database error: {0}")]
    Database(#[from] rusqlite::Error),
    #[error("{object} is not stored as valid JSON: {cause}")]
    Damaged { object: String, cause: serde_json::Error },
}

impl StoreError {
    /// Returns whether another process, such as `opsdeck import`, holds the lock.
    pub(super) fn is_busy(&self) -> bool {
        let Self::Database(error) = self else {
            return false;
        };
        matches!(
            error.sqlite_error_code(),
            Some(ErrorCode::DatabaseBusy | ErrorCode::DatabaseLocked)
        )
    }

    /// Returns None for a lock, and for an error that concerns only one object.
    pub(super) fn outage(&self) -> Option<WriteOutage> {
        if self.is_busy() {
            return None;
        }
        match self {
            Self::Database(error) if error.sqlite_error_code() == Some(ErrorCode::DiskFull) => {
                Some(WriteOutage::DiskFull)
            }
            Self::Database(_) => Some(WriteOutage::DatabaseFails),
            Self::Damaged { .. } => None,
        }
    }
}

impl From<StoreError> for WriteError {
    fn from(error: StoreError) -> WriteError {
        match error {
            StoreError::Damaged { object, cause } => WriteError::Damaged(object, cause.into()),
            StoreError::Database(_) => WriteError::Unavailable(error.into()),
        }
    }
}

/// An open transaction. It is rolled back unless [`Store::transact`] commits it.
pub(crate) struct StoreTransaction<'a> {
    transaction: Transaction<'a>,
    /// The last resourceVersion that was assigned.
    version: i64,
    clock: &'a Clock,
    uid_prefix: Option<&'a str>,
}

// === impl Store ===

impl Store {
    /// Opens the file and creates it if it is missing.
    pub fn open(path: &Path) -> Result<Store, OpenError> {
        schema::open(path, schema::MIGRATIONS).map(Store::new)
    }

    pub fn open_existing(path: &Path) -> Result<Store, OpenError> {
        schema::open_existing(path, schema::MIGRATIONS).map(Store::new)
    }

    pub fn temporary() -> Result<Store, OpenError> {
        schema::temporary("").map(Store::new)
    }

    /// Each replica has its own such store during an outage. The ids of messages derive from the
    /// UID, and must be equal in all of them, so that a receiver can drop the duplicates. They
    /// differ by cluster, because two clusters can share a receiver.
    pub(super) fn in_memory(cluster: &str) -> Result<Store, OpenError> {
        Ok(Store {
            uid_prefix: Some(cluster.to_owned()),
            ..Store::new(schema::temporary(":memory:")?)
        })
    }

    fn new(connection: Connection) -> Store {
        Store {
            connection,
            clock: Clock::system(),
            uid_prefix: None,
        }
    }

    /// Sets how long a transaction waits while another process writes.
    pub(super) fn set_lock_timeout(&self, timeout: Duration) -> rusqlite::Result<()> {
        self.connection.busy_timeout(timeout)
    }

    /// Calls `visit` with every object, ordered by kind, namespace and name. The mark of an import
    /// is left out, because it only applies to this store.
    pub fn each<E: From<StoreError>>(&self, mut visit: impl FnMut(Value) -> Result<(), E>) -> Result<(), E> {
        let sql = "SELECT kind, namespace, name, object FROM objects ORDER BY kind, namespace, name";
        let mut statement = self.connection.prepare(sql).map_err(StoreError::from)?;
        let mut rows = statement.query([]).map_err(StoreError::from)?;
        while let Some(row) = rows.next().map_err(StoreError::from)? {
            let mut object = read(row)?;
            if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
                remove_annotation(metadata, keys::IMPORTED_AT);
            }
            visit(object)?;
        }
        Ok(())
    }

    /// Visits all objects of a kind. Unreadable objects are skipped with a warning.
    pub(super) fn for_each_object(&self, kind: Kind, mut visit: impl FnMut(Object)) -> Result<(), StoreError> {
        let sql = "SELECT kind, namespace, name, object FROM objects WHERE kind = ?1";
        let mut statement = self.connection.prepare_cached(sql)?;
        let mut rows = statement.query([kind.as_str()])?;
        while let Some(row) = rows.next()? {
            let object = read(row).map_err(|error| error.to_string());
            match object.and_then(|object| Object::parse(kind, object).map_err(|error| error.to_string())) {
                Ok(object) => visit(object),
                Err(error) => {
                    let (namespace, name): (String, String) = (row.get("namespace")?, row.get("name")?);
                    tracing::warn!(%kind, namespace, name, error, "skipping unreadable object");
                }
            }
        }
        Ok(())
    }

    /// Runs `work` in a transaction, which is rolled back if `work` fails.
    pub(crate) fn transact<T, E: From<StoreError>>(
        &mut self,
        work: impl FnOnce(&mut StoreTransaction<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let mut transaction = StoreTransaction::begin(self)?;
        let result = work(&mut transaction)?;
        transaction.commit()?;
        Ok(result)
    }

    /// Writes a large row to the disk, and rolls it back.
    pub(super) fn probe(&mut self) -> Result<(), StoreError> {
        let StoreTransaction { transaction, .. } = StoreTransaction::begin(self)?;
        let sql = "INSERT INTO objects (kind, namespace, name, object) VALUES ('', '', '', hex(zeroblob(?1)))";
        transaction.execute(sql, [PROBE_BYTES / 2])?;
        transaction.cache_flush()?;
        Ok(transaction.rollback()?)
    }

    /// Returns a number that changes when another connection commits.
    pub(super) fn data_version(&self) -> Result<i64, StoreError> {
        Ok(self.connection.query_row("PRAGMA data_version", [], |row| row.get(0))?)
    }
}

// === impl StoreTransaction ===

impl<'a> StoreTransaction<'a> {
    fn begin(store: &'a mut Store) -> Result<Self, StoreError> {
        let transaction = store
            .connection
            .transaction_with_behavior(TransactionBehavior::Immediate)?;
        let version = transaction.query_row("SELECT version FROM clock", [], |row| row.get(0))?;
        Ok(Self {
            transaction,
            version,
            clock: &store.clock,
            uid_prefix: store.uid_prefix.as_deref(),
        })
    }

    fn commit(self) -> Result<(), StoreError> {
        self.transaction
            .execute("UPDATE clock SET version = ?1 WHERE version < ?1", [self.version])?;
        Ok(self.transaction.commit()?)
    }

    /// Writes a batch. Returns the first object as stored, and the update for the catalog.
    pub(super) fn write(
        &mut self,
        Batch { first, then }: Batch,
        mut hook: Option<&mut (dyn StatusHook + 'static)>,
    ) -> Result<(Value, CatalogUpdate), WriteError> {
        let address = first.address.clone();
        let mut update = CatalogUpdate::default();
        let mut stored = self.write_one(first, hook.as_deref_mut(), &mut update)?;
        for change in then(&stored) {
            let is_first = change.address == address;
            let object = self.write_one(change, hook.as_deref_mut(), &mut update)?;
            if is_first {
                stored = object;
            }
        }
        Ok((stored, update))
    }

    /// Like [`Self::write`], but the transaction can continue after the inner error.
    pub(super) fn write_or_undo(
        &mut self,
        batch: Batch,
        hook: Option<&mut (dyn StatusHook + 'static)>,
    ) -> Result<Result<(Value, CatalogUpdate), WriteError>, StoreError> {
        self.transaction.execute_batch("SAVEPOINT batch")?;
        let version = self.version;
        let written = match self.write(batch, hook) {
            // SQLite can end the whole transaction after such an error, as on a full disk.
            Err(WriteError::Unavailable(error)) => match error.downcast::<StoreError>() {
                Ok(error) => return Err(*error),
                Err(other) => Err(WriteError::Unavailable(other)),
            },
            written => written,
        };
        if written.is_err() {
            self.transaction.execute_batch("ROLLBACK TO batch")?;
            self.version = version;
        }
        self.transaction.execute_batch("RELEASE batch")?;
        Ok(written)
    }

    /// Writes one change the way the Kubernetes API server does.
    fn write_one(
        &mut self,
        change: Change,
        hook: Option<&mut (dyn StatusHook + 'static)>,
        update: &mut CatalogUpdate,
    ) -> Result<Value, WriteError> {
        let Change {
            address,
            precondition,
            verb,
        } = change;
        let Some(stored) = self.get(&address)? else {
            let Verb::Create(object) = verb else {
                return Err(WriteError::NotFound(address));
            };
            let mut object = semantics::create(&address, object, self.clock.now());
            if let Some(prefix) = self.uid_prefix {
                object["metadata"]["uid"] = format!("{prefix}/{address}").into();
            }
            return self.store(&address, None, object, hook, update);
        };
        if precondition.is_some_and(|version| stored["metadata"]["resourceVersion"] != version) {
            return Err(WriteError::Conflict(address, Box::new(stored)));
        }
        let object = match verb {
            Verb::Create(_) => return Err(WriteError::Exists(address)),
            Verb::Patch(patch) => semantics::patch(&address, &stored, patch)?,
            Verb::PatchStatus(patch) => semantics::patch_status(&address, &stored, patch)?,
            Verb::Delete => {
                self.delete(&address)?;
                update.delete(address);
                return Ok(stored);
            }
        };
        if object == stored {
            return Ok(stored);
        }
        self.store(&address, Some(&stored), object, hook, update)
    }

    /// Validates and stores an object, with the changes that the hook adds.
    fn store(
        &mut self,
        address: &Address,
        before: Option<&Value>,
        mut object: Value,
        mut hook: Option<&mut (dyn StatusHook + 'static)>,
        update: &mut CatalogUpdate,
    ) -> Result<Value, WriteError> {
        if let Some(hook) = hook.as_deref_mut()
            && let Some(patch) = hook.status_patch(&Object::parse(address.kind, object.clone())?)
        {
            object = semantics::patch_status(address, &object, patch)?;
        }
        validate(address.kind, before, &object)?;
        self.put(address, &mut object)?;
        let parsed = Object::parse(address.kind, object.clone())?;
        let follow_ups = hook.map(|hook| hook.follow_ups(before, &parsed)).unwrap_or_default();
        update.apply(parsed);
        for change in follow_ups {
            let is_same = change.address == *address;
            match self.write_one(change, None, update) {
                Ok(stored) if is_same => object = stored,
                Ok(_) | Err(WriteError::Exists(_) | WriteError::NotFound(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(object)
    }

    /// Creates or replaces an object that the caller has validated. Also replaces damaged objects.
    pub(crate) fn upsert(&mut self, address: &Address, object: Value) -> Result<Upserted, WriteError> {
        let (exists, stored) = match self.get(address) {
            Ok(stored) => (stored.is_some(), stored),
            Err(StoreError::Damaged { .. }) => (true, None),
            Err(error) => return Err(error.into()),
        };
        let mut object = semantics::import(address, object, stored.as_ref(), self.clock.now());
        if stored.as_ref() == Some(&object) {
            return Ok(Upserted::Unchanged);
        }
        self.put(address, &mut object)?;
        Ok(if exists {
            Upserted::Updated(object)
        } else {
            Upserted::Created(object)
        })
    }

    pub(crate) fn get(&self, Address { kind, namespace, name }: &Address) -> Result<Option<Value>, StoreError> {
        let sql = "SELECT * FROM objects WHERE kind = ?1 AND namespace = ?2 AND name = ?3";
        let mut statement = self.transaction.prepare_cached(sql)?;
        let found = statement.query_row(params![kind.as_str(), namespace, name], |row| Ok(read(row)));
        found.optional()?.transpose()
    }

    /// Stores an object under the next resourceVersion.
    fn put(&mut self, address: &Address, object: &mut Value) -> Result<(), StoreError> {
        self.version += 1;
        object["metadata"]["resourceVersion"] = self.version.to_string().into();
        let sql = "INSERT OR REPLACE INTO objects (kind, namespace, name, version, object) VALUES (?1, ?2, ?3, ?4, ?5)";
        let Address { kind, namespace, name } = address;
        let row = params![kind.as_str(), namespace, name, self.version, object.to_string()];
        self.transaction.prepare_cached(sql)?.execute(row)?;
        Ok(())
    }

    fn delete(&mut self, Address { kind, namespace, name }: &Address) -> Result<(), StoreError> {
        self.version += 1;
        let sql = "DELETE FROM objects WHERE kind = ?1 AND namespace = ?2 AND name = ?3";
        self.transaction.execute(sql, params![kind.as_str(), namespace, name])?;
        Ok(())
    }
}

/// Rejects schema violations, except those that the stored object has already.
fn validate(kind: Kind, stored: Option<&Value>, object: &Value) -> Result<(), WriteError> {
    let mut violations = validation_errors(kind, object);
    if let Some(stored) = stored.filter(|_| !violations.is_empty()) {
        let known = validation_errors(kind, stored);
        violations.retain(|violation| !known.contains(violation));
    }
    if violations.is_empty() {
        Ok(())
    } else {
        Err(WriteError::Rejected(violations))
    }
}

fn read(row: &rusqlite::Row<'_>) -> Result<Value, StoreError> {
    let text: String = row.get("object")?;
    let column = |name| row.get::<_, String>(name);
    match serde_json::from_str(&text) {
        Ok(object) => Ok(object),
        Err(cause) => Err(StoreError::Damaged {
            object: format!(
                "{} {} in namespace {}",
                column("kind")?,
                column("name")?,
                column("namespace")?
            ),
            cause,
        }),
    }
}
