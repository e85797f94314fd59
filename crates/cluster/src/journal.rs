//! Remembers the changes that the watches have seen, and the last healthy state of each object.

mod budget;
mod failures;
mod gaps;
mod past;
mod record;
mod segments;
mod shards;
mod state;
#[cfg(test)]
mod tests;
mod versions;

pub use self::{
    record::Entry,
    segments::{MAX_SEGMENT_BYTES, SEGMENTS},
    shards::{MAX_SHARD_BYTES, SHARD_KEY, SHARDS, Shard, shard_names},
};

use self::state::State;
use crate::Clock;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::verdict::ChangeVerdict;
use opsdeck_diagnosis::{Change, Cluster, ObjectVersion, ResourceRef, Standings, Write};
use opsdeck_macros::OpaqueDebug;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::watch;

/// The memory of one cluster. Clones share it. Its values are not masked.
#[derive(Clone, Default, OpaqueDebug)]
pub struct Journal {
    state: Arc<Mutex<State>>,
    changed: watch::Sender<()>,
    pub(crate) clock: Clock,
}

/// The memory that a journal uses.
#[derive(Debug)]
pub struct JournalUsage {
    pub used_bytes: u64,
    pub limit_bytes: u64,
    /// The time and the bytes of each change.
    pub changes: Vec<(Timestamp, u64)>,
    pub kept_for: SignedDuration,
}

impl Journal {
    pub fn usage(&self) -> JournalUsage {
        let state = self.lock();
        let entries = state.records.values().flat_map(|record| &record.entries);
        JournalUsage {
            used_bytes: budget::used_bytes(&state.records) as u64,
            limit_bytes: state.budget().total() as u64,
            changes: entries.map(|entry| (entry.time(), entry.bytes() as u64)).collect(),
            kept_for: state::MAX_AGE,
        }
    }

    /// Returns the selected changes of the last seven days, oldest first.
    pub fn entries(&self, keep: impl Fn(&Change) -> bool) -> Vec<Arc<Entry>> {
        self.lock().entries(keep)
    }

    /// Returns all entries of each object that has a selected one, oldest first.
    pub fn histories(&self, is_selected: impl Fn(&Entry) -> bool) -> Vec<Vec<Arc<Entry>>> {
        let state = self.lock();
        let all = state.records.values().map(|record| &record.entries);
        let selected = all.filter(|entries| entries.iter().any(|entry| is_selected(entry)));
        selected.cloned().collect()
    }

    /// Gives a verdict to the entries of a write.
    pub fn set_verdict(&self, write: &Write, verdict: ChangeVerdict) {
        let verdict = Arc::new(verdict);
        self.update(|state| {
            let record = state.records.get_mut(&write.object);
            if record.is_some_and(|record| record.set_verdict(write, &verdict)) {
                state.has_new_entries = true;
                // After a restart, an open trial begins again.
                if verdict.state.is_decided() {
                    state.unsaved.add(&write.object);
                    state.inputs = None;
                }
            }
        });
    }

    /// Returns a receiver that is notified of new entries and verdicts.
    pub fn subscribe(&self) -> watch::Receiver<()> {
        self.changed.subscribe()
    }

    /// Returns false if no watch feeds the journal.
    pub fn is_recording(&self) -> bool {
        !self.lock().lists.is_empty()
    }

    /// Returns the kinds that the diagnosis can do without, and whose changes no watch delivers.
    pub fn unread_optional_kinds(&self) -> Vec<&'static str> {
        let mut kinds = vec![
            "ConfigMap",
            "Secret",
            "LimitRange",
            "MutatingWebhookConfiguration",
            "ValidatingWebhookConfiguration",
        ];
        let state = self.lock();
        kinds.retain(|kind| state.lists.iter().all(|list| list.kind != *kind));
        kinds
    }

    /// Returns false if the journal ends with the process.
    pub fn is_stored(&self) -> bool {
        self.lock().is_stored
    }

    pub fn set_stored(&self, is_stored: bool) {
        self.lock().is_stored = is_stored;
    }

    /// Leaves out an object in which Opsdeck keeps its own state.
    pub fn ignore(&self, object: ResourceRef) {
        let mut state = self.lock();
        state.records.remove(&object);
        state.ignored.insert(object);
    }

    /// Records a write that no watch delivers. `old` is None for a creation, and `new` for a
    /// deletion.
    pub fn record_manifests(&self, old: Option<&Value>, new: Option<&Value>, manager: &str, time: Timestamp) {
        let [old, mut new] = [old, new].map(|object| ObjectVersion::new(object?.clone()));
        let Some(resource) = new.as_ref().or(old.as_ref()).map(|it| it.resource.clone()) else {
            return;
        };
        if let Some(new) = &mut new {
            let fields = json!({"f:spec": {}, "f:data": {}, "f:webhooks": {}, "f:metadata": {"f:labels": {}}});
            let managers = json!([{"manager": manager, "time": time, "fieldsV1": fields}]);
            new.metadata.managed_fields = serde_json::from_value(managers).ok();
        }
        self.update(|state| {
            state.lists.insert(state::list_of(&resource, ""));
            if let Some(old) = old.filter(|_| !state.records.contains_key(&resource)) {
                state.record(&old, false, time);
            }
            match &new {
                Some(new) => state.record(new, true, time),
                None => state.delete(&resource, time),
            }
        });
    }

    /// Keeps the states that a diagnosis has found healthy. `now` is the time of its start.
    pub fn follow(&self, standings: &Standings, now: Timestamp) {
        self.lock().follow(standings, now);
    }

    /// Adds the changes of the last day, and the differences to the healthy states.
    pub fn add_to(&self, cluster: &mut Cluster, now: Timestamp) {
        (cluster.observed_changes, cluster.observed_notes, cluster.drifts) = self.lock().inputs(now);
    }

    /// Records a version of an object. `is_new` is true if the object did not exist before.
    pub(crate) fn record(&self, version: &ObjectVersion, is_new: bool) {
        self.update(|state| state.record(version, is_new, self.clock.now()));
    }

    pub(crate) fn delete(&self, object: &ResourceRef) {
        self.update(|state| state.delete(object, self.clock.now()));
    }

    /// Notes that a list is complete, so the objects that it lacks are deleted.
    pub(crate) fn complete_list(&self, list: &ResourceRef, exists: impl Fn(&ResourceRef) -> bool) {
        self.update(|state| state.complete_list(list, exists, self.clock.now()));
    }

    /// Notes that the objects of a list cannot be read any more.
    pub(crate) fn lose_list(&self, list: &ResourceRef) {
        let mut state = self.lock();
        state.lists.remove(list);
        state.inputs = None;
    }

    fn update(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.lock();
        change(&mut state);
        if std::mem::take(&mut state.has_new_entries) {
            self.changed.send_replace(());
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
