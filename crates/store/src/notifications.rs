//! Stores the state of the notification channels. Handlers and the controller share one
//! [`ChannelStore`]. If its location cannot be used, it works from memory.

mod secrets;

pub use secrets::{SecretCache, SecretError};

use crate::{
    document::{Document, Location},
    lock,
    source::BoxError,
};
use jiff::Timestamp;
use opsdeck_api::notification::Attempt;
use opsdeck_domain::notifications::{
    channels::SharedState,
    record::{alert::AlertKey, open_keys::OpenKeys},
};
use std::{collections::BTreeMap, sync::Mutex, time::Duration};
use tokio::time::{Instant, timeout};

/// Limits the writes for the last attempts during a storm.
const ATTEMPT_INTERVAL: Duration = Duration::from_secs(1);
const REFRESH_INTERVAL: Duration = Duration::from_secs(15);
/// Without channels, a missing permission is no reason for frequent requests.
const IDLE_RETRY_INTERVAL: Duration = Duration::from_secs(300);
/// A page waits for the read.
const READ_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub struct ChannelStore {
    pub location: Location<SharedState>,
    memory: Mutex<Memory>,
    /// Keeps the result of an earlier update from replacing that of a later one in `memory`.
    updating: tokio::sync::Mutex<()>,
}

#[derive(Debug, Default)]
struct Memory {
    state: SharedState,
    unsaved_attempts: BTreeMap<String, Attempt>,
    unsaved_keys: OpenKeys,
    last_update: Option<Instant>,
    /// The error of the last update.
    failure: Option<String>,
}

impl Document for SharedState {
    const ENTRY: &str = "channels.json";
}

// === impl ChannelStore ===

impl ChannelStore {
    pub fn new(location: Location<SharedState>) -> Self {
        Self {
            location,
            ..Self::default()
        }
    }

    /// Returns the stored state, or the one in memory with the reason why the location is unusable.
    pub async fn read(&self) -> (SharedState, Option<String>) {
        let stored = timeout(READ_TIMEOUT, self.location.update(|_| {})).await;
        let stored = stored.unwrap_or_else(|_| Err("the API server does not respond".into()));
        let memory = lock(&self.memory);
        // The leader repeats a failed update. In other replicas, an old failure means nothing.
        let is_recent = memory
            .last_update
            .is_some_and(|last| last.elapsed() < REFRESH_INTERVAL * 2);
        let (mut state, failure) = match stored {
            Ok(stored) if memory.failure.is_none() || !is_recent => (stored, None),
            Ok(_) => (memory.state.clone(), memory.failure.clone()),
            Err(error) => (memory.state.clone(), Some(describe(&error))),
        };
        add_attempts(&mut state, &memory.unsaved_attempts);
        (state, failure)
    }

    /// Stores a change, together with the unsaved attempts and keys.
    pub async fn update(&self, change: impl Fn(&mut SharedState) + Sync) -> Result<(), BoxError> {
        let _updating = self.updating.lock().await;
        let attempts = lock(&self.memory).unsaved_attempts.clone();
        let keys = lock(&self.memory).unsaved_keys.clone();
        let with_attempts = |state: &mut SharedState| {
            state.open_keys.extend(&keys);
            add_attempts(state, &attempts);
            change(state);
        };
        let stored = self.location.update(with_attempts).await;
        let mut memory = lock(&self.memory);
        memory.last_update = Some(Instant::now());
        memory.failure = stored.as_ref().err().map(describe);
        memory.state = stored?;
        memory.unsaved_keys.remove(&keys);
        memory
            .unsaved_attempts
            .retain(|id, attempt| attempts.get(id) != Some(&*attempt));
        Ok(())
    }

    /// Returns the state after an idempotent change. Uses the location only if the change has an
    /// effect, if attempts are unsaved, or if the state in memory is old.
    pub async fn reconcile(&self, change: impl Fn(&mut SharedState) + Sync) -> SharedState {
        let is_due = lock(&self.memory).is_update_due(&change);
        let result = if is_due { self.update(&change).await } else { Ok(()) };
        let mut memory = lock(&self.memory);
        change(&mut memory.state);
        if let (Err(error), true) = (result, memory.state.has_channels()) {
            tracing::warn!(location = %self.location, error = describe(&error), "cannot store the state of the channels");
        }
        memory.state.clone()
    }

    /// Notes an attempt, which the next update stores.
    pub fn add_attempt(&self, channel: &str, attempt: Attempt) {
        lock(&self.memory).unsaved_attempts.insert(channel.to_owned(), attempt);
    }

    /// Notes a trigger or a resolve, which the next update stores.
    pub fn add_key(&self, channel: &str, key: &AlertKey, is_resolved: bool, now: Timestamp) {
        let keys = &mut lock(&self.memory).unsaved_keys;
        keys.add(channel, key, is_resolved, now);
    }

    /// Returns the keys as of the last update, with the unsaved changes.
    pub fn open_keys(&self) -> OpenKeys {
        let memory = lock(&self.memory);
        let mut keys = memory.state.open_keys.clone();
        keys.extend(&memory.unsaved_keys);
        keys
    }

    pub fn has_unsaved_attempts(&self) -> bool {
        !lock(&self.memory).unsaved_attempts.is_empty()
    }
}

// === impl Memory ===

impl Memory {
    fn is_update_due(&self, change: impl Fn(&mut SharedState)) -> bool {
        let mut next = self.state.clone();
        change(&mut next);
        let interval = match (self.failure.is_some(), next.has_channels()) {
            (true, true) => REFRESH_INTERVAL,
            (true, false) => IDLE_RETRY_INTERVAL,
            _ if next != self.state => Duration::ZERO,
            _ if !self.unsaved_attempts.is_empty() || !self.unsaved_keys.is_empty() => ATTEMPT_INTERVAL,
            (false, true) => REFRESH_INTERVAL,
            (false, false) => Duration::MAX,
        };
        self.last_update.is_none_or(|last| last.elapsed() >= interval)
    }
}

fn add_attempts(state: &mut SharedState, attempts: &BTreeMap<String, Attempt>) {
    for (channel, attempt) in attempts {
        state.add_attempt(channel, attempt);
    }
}

/// Leaves out the names and addresses of the API server's message, because pages show the text.
fn describe(error: &BoxError) -> String {
    match error.downcast_ref() {
        Some(kube::Error::Api(status)) => format!("the API server responds with {} {}", status.code, status.reason),
        Some(_) => "the API server cannot be reached".to_owned(),
        None => error.to_string(),
    }
}
