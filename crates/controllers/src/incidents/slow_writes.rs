//! Writes that continue in the background, so that a slow object delays no other.

use crate::runtime::is_outdated;
use futures_util::future::BoxFuture;
use opsdeck_domain::incidents::lifecycle::IncidentWrite;
use opsdeck_resources::{Address, Change, Kind, Verb};
use opsdeck_store::source::WriteError;
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    future::pending,
    panic::resume_unwind,
    time::Duration,
};
use tokio::{
    task::{JoinError, JoinSet},
    time::Instant,
};
use tracing::Instrument;

/// After this time without any response, the running writes count as slow.
pub(super) const MAX_WAIT: Duration = Duration::from_secs(1);
/// With more, the API server itself is slow, and further requests would add to its load.
const MAX_WRITES: usize = 64;
const MAX_WRITES_PER_NAMESPACE: usize = 8;
/// For this long after a failure, nobody waits for the next write of the object.
const FAILURE_LIFETIME: Duration = Duration::from_secs(60);

type Outcome = (Address, Result<(), WriteError>);
pub(super) type RunningWrite = BoxFuture<'static, Outcome>;

/// The default has no room, so its owner waits for every write.
#[derive(Debug, Default)]
pub(super) struct SlowWrites {
    capacity: usize,
    tasks: JoinSet<Outcome>,
    /// The objects being written. A new Issue has the resource that it is about.
    running: BTreeMap<Address, Option<Value>>,
    failures: BTreeMap<Address, (Instant, String)>,
    refused: BTreeSet<Address>,
    has_new_success: bool,
}

/// Returns the resource for which a write opens an incident.
pub(super) fn new_subject(write: &IncidentWrite) -> Option<&Value> {
    let IncidentWrite::Update(Change { address, verb, .. }) = write else {
        return None;
    };
    match (address.kind, verb) {
        (Kind::Issue, Verb::Create(manifest)) => manifest.pointer("/spec/resource"),
        _ => None,
    }
}

impl SlowWrites {
    pub(super) fn in_background() -> Self {
        Self {
            capacity: MAX_WRITES,
            ..Self::default()
        }
    }

    pub(super) fn has_room(&self) -> bool {
        self.tasks.len() < self.capacity
    }

    pub(super) fn add(
        &mut self,
        addresses: impl IntoIterator<Item = (Address, Option<Value>)>,
        writes: impl IntoIterator<Item = RunningWrite>,
    ) {
        self.running.extend(addresses);
        self.tasks.extend(writes.into_iter().map(Instrument::in_current_span));
    }

    /// Returns whether the next write of an object must wait for a slow one.
    pub(super) fn blocks(&self, at: &Address, write: &IncidentWrite) -> bool {
        // A changed cause gives the same incident another name.
        let is_opening = |subject: &Value| self.running.values().flatten().any(|other| other == subject);
        has_or_is_full(&self.running, at) || new_subject(write).is_some_and(is_opening)
    }

    pub(super) fn expects_failure(&self, at: &Address) -> bool {
        has_or_is_full(&self.failures, at)
    }

    pub(super) fn failure(&self, at: &Address) -> Option<&str> {
        self.failures.get(at).map(|(_, error)| error.as_str())
    }

    pub(super) fn note_error(&mut self, at: &Address, error: &WriteError) {
        if error.is_refusal() {
            self.refused.insert(at.clone());
        }
    }

    /// Returns the objects of which a write was refused since the last call.
    pub(super) fn take_refused(&mut self) -> BTreeSet<Address> {
        std::mem::take(&mut self.refused)
    }

    /// Takes the results of the writes that have ended.
    pub(super) fn update(&mut self) {
        while let Some(ended) = self.tasks.try_join_next() {
            self.record(ended);
        }
        self.failures.retain(|_, (at, _)| at.elapsed() < FAILURE_LIFETIME);
    }

    /// Waits until an object can take its next write. Safe to cancel.
    pub(super) async fn next_success(&mut self) {
        while !std::mem::take(&mut self.has_new_success) {
            match self.tasks.join_next().await {
                Some(ended) => self.record(ended),
                None => pending().await,
            }
        }
    }

    fn record(&mut self, ended: Result<Outcome, JoinError>) {
        let (address, result) = match ended.map_err(JoinError::try_into_panic) {
            Ok(outcome) => outcome,
            Err(Ok(panic)) => resume_unwind(panic),
            // Only the end of the runtime cancels a task.
            Err(Err(_)) => return,
        };
        self.running.remove(&address);
        if let Some(error) = result.err().filter(|error| !is_outdated(error)) {
            self.note_error(&address, &error);
            self.failures.insert(address, (Instant::now(), error.to_string()));
        } else {
            self.failures.remove(&address);
            self.has_new_success = true;
        }
    }
}

/// Returns whether `objects` has this object, or the maximum for its namespace.
fn has_or_is_full<T>(objects: &BTreeMap<Address, T>, at: &Address) -> bool {
    let in_namespace = objects.keys().filter(|other| other.namespace == at.namespace);
    objects.contains_key(at) || in_namespace.count() >= MAX_WRITES_PER_NAMESPACE
}
