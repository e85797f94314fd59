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
use opsdeck_domain::{
    incidents::alerts::senders::{Admission, Senders},
    notifications::{
        channels::SharedState,
        record::{alert::AlertKey, open_keys::OpenKeys},
    },
};
use std::{collections::BTreeMap, sync::Mutex, time::Duration};
use tokio::{
    sync::Notify,
    time::{Instant, timeout},
};

/// Limits the writes for the last attempts during a storm.
const ATTEMPT_INTERVAL: Duration = Duration::from_secs(1);
const REFRESH_INTERVAL: Duration = Duration::from_secs(15);
/// Without channels, a missing permission is no reason for frequent requests.
const IDLE_RETRY_INTERVAL: Duration = Duration::from_secs(300);
/// A page waits for the read.
const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// A replica learns the senders and the `writable_at` of the others after this time.
const FOLLOW_INTERVAL: Duration = Duration::from_secs(3);
const FOLLOW_RETRY_INTERVAL: Duration = Duration::from_secs(30);
const MAX_UNSAVED_ADMISSIONS: usize = 500;

#[derive(Debug, Default)]
pub struct ChannelStore {
    pub location: Location<SharedState>,
    memory: Mutex<Memory>,
    /// Keeps the result of an earlier update from replacing that of a later one in `memory`.
    updating: tokio::sync::Mutex<()>,
    admitted: Notify,
}

#[derive(Debug, Default)]
struct Memory {
    state: SharedState,
    unsaved_attempts: BTreeMap<String, Attempt>,
    unsaved_keys: OpenKeys,
    unsaved_admissions: Vec<Admission>,
    /// As of the last read or write, with the unsaved admissions.
    senders: Senders,
    /// As of the last read or write. `state` can have changes that were never stored.
    writable_at: Option<Timestamp>,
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

    /// Stores a change, together with the unsaved attempts, keys and admissions.
    pub async fn update(&self, change: impl Fn(&mut SharedState) + Sync) -> Result<(), BoxError> {
        let _updating = self.updating.lock().await;
        let attempts = lock(&self.memory).unsaved_attempts.clone();
        let keys = lock(&self.memory).unsaved_keys.clone();
        let admissions = lock(&self.memory).unsaved_admissions.clone();
        let with_attempts = |state: &mut SharedState| {
            add_admissions(&mut state.senders, &admissions);
            state.open_keys.extend(&keys);
            add_attempts(state, &attempts);
            change(state);
        };
        let stored = self.location.update(with_attempts).await;
        let mut memory = lock(&self.memory);
        memory.last_update = Some(Instant::now());
        memory.failure = stored.as_ref().err().map(describe);
        let stored = stored?;
        memory.unsaved_admissions.drain(..admissions.len());
        memory.note_stored(&stored);
        memory.state = stored;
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

    /// Notes a request with alerts. One that tells nothing new, such as that of a stranger, causes
    /// no write.
    pub fn add_admission(&self, admission: Admission) {
        let mut memory = lock(&self.memory);
        if memory.senders.note(&admission) && memory.unsaved_admissions.len() < MAX_UNSAVED_ADMISSIONS {
            memory.unsaved_admissions.push(admission);
            self.admitted.notify_one();
        }
    }

    pub fn senders(&self) -> Senders {
        lock(&self.memory).senders.clone()
    }

    /// Returns [`SharedState::writable_at`] as it was last read, also while the location is gone.
    pub fn writable_at(&self) -> Option<Timestamp> {
        lock(&self.memory).writable_at
    }

    /// Stores [`SharedState::writable_at`]. Returns whether that has worked. A failure leaves the
    /// state in memory alone, which can still be read.
    pub async fn set_writable_at(&self, now: Timestamp) -> bool {
        let is_stored = self
            .location
            .update(|state| state.writable_at = Some(now))
            .await
            .is_ok();
        if is_stored {
            lock(&self.memory).writable_at = Some(now);
        }
        is_stored
    }

    /// Reads the senders and `writable_at`. Returns whether that has worked.
    pub async fn refresh(&self) -> bool {
        let last_update = lock(&self.memory).last_update;
        let Ok(Ok(stored)) = timeout(READ_TIMEOUT, self.location.update(|_| {})).await else {
            return false;
        };
        let mut memory = lock(&self.memory);
        // An update that has overtaken the read has a later state.
        if memory.last_update == last_update || memory.failure.is_some() {
            memory.note_stored(&stored);
        }
        true
    }

    /// Stores the admissions of this replica, and follows those of the others. Never returns.
    pub async fn follow(&self) {
        loop {
            let has_unsaved = !lock(&self.memory).unsaved_admissions.is_empty();
            let works = if has_unsaved {
                self.update(|_| {}).await.is_ok()
            } else {
                self.refresh().await
            };
            let pause = if works { FOLLOW_INTERVAL } else { FOLLOW_RETRY_INTERVAL };
            let _ = timeout(pause, self.admitted.notified()).await;
        }
    }
}

// === impl Memory ===

impl Memory {
    fn note_stored(&mut self, stored: &SharedState) {
        (self.senders, self.writable_at) = (stored.senders.clone(), stored.writable_at);
        add_admissions(&mut self.senders, &self.unsaved_admissions);
    }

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

fn add_admissions(senders: &mut Senders, admissions: &[Admission]) {
    for admission in admissions {
        senders.note(admission);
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
