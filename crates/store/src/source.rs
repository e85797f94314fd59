//! Reading and writing objects. A source fills the catalog, from a Kubernetes cluster or from the
//! embedded store, and request handlers do not know which one is in use.

pub mod embedded;
pub mod export;
pub mod import;
pub mod kubernetes;
pub mod memory;
pub mod sample;
mod sync_state;
mod update;

pub use sync_state::{SyncState, UnavailableReason};

use opsdeck_api::Phrase;
use opsdeck_domain::incidents::lifecycle::write_outage::WriteOutage;
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::{Address, Change, Invalid, Kind, Object, manifest::Rejection};
use serde_json::{Map, Value};
use std::{future::Future, pin::Pin};
use update::CatalogUpdate;

pub type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// Annotation with a copy of the whole object, written by `kubectl apply`.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// A change and the changes that belong to it, such as its audit event.
#[derive(OpaqueDebug)]
pub struct Batch {
    #[shown]
    pub first: Change,
    /// Returns the other changes, given the stored object of the first one.
    pub then: FollowUps,
}

pub type FollowUps = Box<dyn FnOnce(&Value) -> Vec<Change> + Send>;

/// The result of a [`Batch`].
#[derive(Debug)]
pub struct Committed {
    /// The first object as stored, or its last state if it was deleted.
    pub stored: Value,
    /// Changes that the caller still has to write.
    pub remaining: Vec<Change>,
}

/// An error of a write. A [`BoxError`] may contain internal names and addresses, so it is only
/// logged.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    #[error("{0} does not exist")]
    NotFound(Address),
    #[error("{0} already exists")]
    Exists(Address),
    /// The precondition failed. Contains the stored object.
    #[error("{0} was changed concurrently")]
    Conflict(Address, Box<Value>),
    #[error("invalid object: {field}: {message}")]
    Invalid { field: String, message: Phrase },
    /// The object violates its schema or a validation rule of the API server.
    #[error("invalid object: {}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))]
    Rejected(Vec<Invalid>),
    /// The server's service account lacks a permission.
    #[error("forbidden by the cluster: {0}")]
    ForbiddenByCluster(#[source] BoxError),
    #[error("namespace {0} does not exist")]
    NoNamespace(String),
    /// The CustomResourceDefinition of the kind is not installed.
    #[error("the cluster does not serve {0}")]
    KindUnavailable(Kind),
    /// The response is missing, so the write may have happened.
    #[error("timeout while writing {0}")]
    Timeout(Address),
    /// The stored object is corrupt. Only an import can replace it.
    #[error("{0} is damaged: {1}")]
    Damaged(String, #[source] BoxError),
    /// The database file is gone. Contains what happened and what to do.
    #[error("{0}")]
    DatabaseLost(&'static str),
    /// Nothing was written. The caller can retry.
    #[error("cannot write: {0}")]
    Unavailable(#[source] BoxError),
}

impl WriteError {
    /// Returns whether another namespace may take the new object. This one can be missing, not
    /// watched, out of quota, or closed by an admission policy.
    pub fn is_refusal(&self) -> bool {
        use WriteError::{ForbiddenByCluster, Invalid, NoNamespace, Rejected};
        matches!(
            self,
            NoNamespace(_) | Invalid { .. } | ForbiddenByCluster(_) | Rejected(_)
        )
    }

    /// Returns whether writes of other objects would fail too.
    pub fn is_outage(&self) -> bool {
        matches!(self, Self::Unavailable(_) | Self::Timeout(_) | Self::DatabaseLost(_))
    }
}

impl From<Invalid> for WriteError {
    fn from(Invalid { field, message }: Invalid) -> WriteError {
        WriteError::Invalid { field, message }
    }
}

impl From<Rejection> for WriteError {
    fn from(rejection: Rejection) -> WriteError {
        match rejection {
            Rejection::Invalid(reason) => reason.into(),
            Rejection::UnsupportedKind(kind) => Invalid::new("kind", format!("{kind} is not supported")).into(),
        }
    }
}

pub type WriteFuture<'a> = Pin<Box<dyn Future<Output = Result<Value, WriteError>> + Send + 'a>>;
pub type ReadFuture<'a> = Pin<Box<dyn Future<Output = Result<Object, WriteError>> + Send + 'a>>;
pub type CommitFuture<'a> = Pin<Box<dyn Future<Output = Result<Committed, WriteError>> + Send + 'a>>;

pub trait Source: Send + Sync {
    /// Writes a change and returns the stored object, or its last state after a deletion.
    ///
    /// The catalog is updated first, so the caller's next read shows the change.
    fn write(&self, change: Change) -> WriteFuture<'_> {
        Box::pin(async move { Ok(self.commit(change.into()).await?.stored) })
    }

    /// Writes a batch.
    ///
    /// The embedded store writes all changes or none. A cluster has no transactions: only the first
    /// change is written, and the others are returned to the caller.
    fn commit(&self, batch: Batch) -> CommitFuture<'_>;

    /// Reads an object for which the catalog has no room.
    fn read(&self, address: Address) -> ReadFuture<'_> {
        Box::pin(std::future::ready(Err(WriteError::KindUnavailable(address.kind))))
    }

    /// Returns the journal that completes interrupted batches. Transactions need none.
    fn journal(&self) -> Option<&kubernetes::Journal> {
        None
    }

    /// Returns None if only Opsdeck can write to the source, so that records need no signature.
    fn signing(&self) -> Option<&kubernetes::Signing> {
        None
    }

    /// Returns the place for the incidents that this source refuses to store.
    fn memory(&self) -> Option<&memory::Memory> {
        None
    }

    /// Returns how current the objects of this kind in the catalog are.
    fn sync_state(&self, _: Kind) -> SyncState {
        SyncState::Current
    }

    /// Returns true after the initial sync, also during later outages.
    fn has_synced(&self) -> bool {
        true
    }

    /// Returns why not even Opsdeck's namespace takes new Issues. None until a write has failed.
    fn issue_refusal(&self) -> Option<WriteOutage> {
        None
    }

    /// Returns whether the objects of Opsdeck's namespace are missing for lack of permissions,
    /// while other namespaces are watched.
    fn lacks_own_namespace(&self) -> bool {
        false
    }

    /// Returns a namespace that exists. On a cluster, it can belong to a tenant.
    fn default_namespace(&self) -> &str {
        "default"
    }
}

// === impl Batch ===

impl Batch {
    pub fn new(first: Change, rest: Vec<Change>) -> Self {
        Self {
            first,
            then: Box::new(|_| rest),
        }
    }
}

impl From<Change> for Batch {
    fn from(change: Change) -> Self {
        Self::new(change, Vec::new())
    }
}

/// Removes metadata that is not shown and is often larger than the object itself.
fn strip_bookkeeping(metadata: &mut Map<String, Value>) {
    metadata.remove("managedFields");
    remove_annotation(metadata, LAST_APPLIED);
}

fn remove_annotation(metadata: &mut Map<String, Value>, key: &str) {
    if let Some(Value::Object(annotations)) = metadata.get_mut("annotations")
        && annotations.remove(key).is_some()
        && annotations.is_empty()
    {
        metadata.remove("annotations");
    }
}
