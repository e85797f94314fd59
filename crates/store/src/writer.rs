//! The audited, conditional write of handlers and controllers: ask a rule for the change, write it
//! if the object is still the same, and add one audit event.

mod operation;
mod retries;
mod writable;

pub use retries::ConflictRetries;
pub use writable::Writable;

use crate::source::{Source, WriteError};
use futures_util::future::BoxFuture;
use jiff::Timestamp;
use operation::Operation;
use opsdeck_domain::{
    access::audit::{AuditAction, Author},
    storage::planned_write::{ChangedBy, PlannedWrite},
};
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::{Address, Change, Invalid};
use serde_json::Value;
use std::{convert::Infallible, panic::resume_unwind, sync::Arc};
use tokio_util::task::TaskTracker;
use tracing::Instrument as _;

/// Writes to a source. A write continues if its caller is dropped, so that no change lacks its
/// audit event.
#[derive(Clone, OpaqueDebug)]
pub struct Writer {
    source: Arc<dyn Source>,
    #[shown]
    in_progress: TaskTracker,
}

/// The reason why an audited write has failed. `E` is the error of the rule.
#[derive(Debug)]
pub enum UpdateError<E = Infallible> {
    Refused(E),
    /// The object was deleted, and another one has its name.
    Replaced,
    /// Others kept changing the object. Contains the last of them, if known.
    Contended(Option<ChangedBy>),
    /// The change is stored, but the stored object cannot be parsed.
    Unreadable(Invalid),
    Write(WriteError),
}

impl Writer {
    pub fn new(source: Arc<dyn Source>) -> Self {
        Self {
            source,
            in_progress: TaskTracker::new(),
        }
    }

    /// Applies `rule` to the object and returns it as stored. `rule` is asked again after a
    /// conflict, with the current object.
    pub async fn update<K: Writable, P: Into<Option<PlannedWrite>>, E: Send + 'static>(
        &self,
        object: Arc<K>,
        by: Author,
        action: AuditAction,
        rule: impl Fn(&K, Timestamp) -> Result<P, E> + Send + Sync + 'static,
    ) -> Result<Arc<K>, UpdateError<E>> {
        let operation = self.operation(by, action);
        let rule = move |object: &K, now| rule(object, now).map(Into::into);
        self.run_detached(Box::pin(async move { operation.update(object, &rule).await }))
            .await
    }

    /// Writes a plan that is valid for this version of the object only. A conflict is returned.
    pub async fn apply<K: Writable>(
        &self,
        object: Arc<K>,
        by: Author,
        action: AuditAction,
        plan: PlannedWrite,
        now: Timestamp,
    ) -> Result<Value, WriteError> {
        let operation = self.operation(by, action);
        self.run_detached(Box::pin(async move { operation.apply(&*object, plan, now).await }))
            .await
    }

    /// Creates an object and returns it as stored. `existing_uid` belongs to the object that has
    /// the name at present, so that a retry does not mistake it for the new one.
    pub async fn create<K: Writable>(
        &self,
        address: Address,
        existing_uid: Option<String>,
        by: Author,
        action: AuditAction,
        plan: PlannedWrite,
    ) -> Result<Arc<K>, UpdateError> {
        let operation = self.operation(by, action);
        self.run_detached(Box::pin(
            async move { operation.create(address, existing_uid, plan).await },
        ))
        .await
    }

    /// Writes a change that needs no audit event of its own.
    pub async fn write(&self, change: Change) -> Result<Value, WriteError> {
        let source = self.source.clone();
        self.run_detached(Box::pin(async move { source.write(change).await }))
            .await
    }

    /// Like [`Self::write`], but succeeds if an earlier attempt has already created the object.
    pub async fn write_idempotent(&self, change: Change) -> Result<(), WriteError> {
        match self.write(change).await {
            Ok(_) | Err(WriteError::Exists(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Keeps a new Issue in memory after the source has refused it, so that it still pages.
    pub fn keep_in_memory(&self, creation: Change, refusal: WriteError) -> Result<Value, WriteError> {
        match self.source.memory() {
            Some(memory) => memory.keep(creation, refusal),
            None => Err(refusal),
        }
    }

    /// Creates an Issue beside its object, or else in Opsdeck's namespace, or else in memory.
    /// Returns its address.
    pub async fn open_incident(&self, creation: Change, own_namespace: &str) -> Result<Address, WriteError> {
        let mut moved = creation.clone();
        own_namespace.clone_into(&mut moved.address.namespace);
        let (home, elsewhere) = (creation.address.clone(), moved.address.clone());
        let mut result = self.write(creation.clone()).await.map(|_| home.clone());
        if home != elsewhere && result.as_ref().is_err_and(WriteError::is_refusal) {
            result = self.write(moved).await.map(|_| elsewhere);
        }
        match result {
            Err(error) if error.is_refusal() => self.keep_in_memory(creation, error).map(|_| home),
            result => result,
        }
    }

    /// Resolves when no write is in progress. For the shutdown.
    pub async fn finish(&self) {
        self.in_progress.close();
        self.in_progress.wait().await;
    }

    fn operation(&self, by: Author, action: AuditAction) -> Operation {
        Operation {
            source: self.source.clone(),
            by,
            action,
        }
    }

    /// Takes a boxed future, because tokio compiles its task again for each type of future.
    async fn run_detached<T: Send + 'static>(&self, write: BoxFuture<'static, T>) -> T {
        match self
            .in_progress
            .spawn(write.in_current_span())
            .await
            .map_err(|error| error.try_into_panic())
        {
            Ok(result) => result,
            Err(Ok(panic)) => resume_unwind(panic),
            // Only the end of the runtime cancels the task, and it drops the caller too.
            Err(Err(_)) => std::future::pending().await,
        }
    }
}
