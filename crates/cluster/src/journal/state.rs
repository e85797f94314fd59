//! The records of all objects, and their limits of age and size.

use super::{
    budget::{Budget, fit, is_spared},
    gaps::{self, Gap},
    record::{Entry, Record, note_bytes},
    segments::Unsaved,
    versions::Switch,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Change, Drift, Note, ObjectVersion, ResourceRef, Standings, shares::remove_excess};
use serde_json::Value;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

pub(super) const MAX_AGE: SignedDuration = SignedDuration::from_hours(7 * 24);
const MAX_BYTES: usize = 64 << 20;
/// Each diagnosis copies the recent changes and the drifts. These limits allow 2000 of each.
const MAX_INPUT_AGE: SignedDuration = SignedDuration::from_hours(24);
const MAX_INPUT_BYTES: usize = 4_000_000;
const MIN_INPUT_ITEM_BYTES: usize = 2000;
const MAX_NOTE_BYTES: usize = 1_000_000;
/// The limits are applied after this time, or after this growth.
const CLEANUP_INTERVAL: SignedDuration = SignedDuration::from_mins(10);
const CLEANUP_BYTES: usize = MAX_BYTES / 8;
/// The time for which an object without changes stays although its kind cannot be listed.
const MAX_UNLISTED_TIME: SignedDuration = SignedDuration::from_hours(24);

pub(super) type Records = BTreeMap<ResourceRef, Record>;
type Inputs = (Vec<Change>, Vec<Note>, Vec<Drift>);

#[derive(Default)]
pub(super) struct State {
    pub(super) records: Records,
    /// The complete lists, as [`list_of`] names them.
    pub(super) lists: BTreeSet<ResourceRef>,
    pub(super) ignored: BTreeSet<ResourceRef>,
    pub(super) unsaved: Unsaved,
    /// The switches to a ConfigMap that no watch has delivered yet.
    pub(super) switches: Vec<Switch>,
    /// True once the stored records have been added.
    is_restored: bool,
    /// True until the diagnosis has got the failed revisions and deploys of the stored records.
    pub(super) has_restored_past: bool,
    pub(super) is_stored: bool,
    pub(super) has_new_entries: bool,
    /// Cache of [`State::inputs`].
    pub(super) inputs: Option<Inputs>,
    /// Replaces [`MAX_BYTES`] in tests.
    pub(super) max_bytes: Option<usize>,
    has_warned: bool,
    cleaned: Timestamp,
    bytes_since_cleanup: usize,
}

/// Names the list of an object's kind in a namespace. The empty namespace stands for all.
pub(super) fn list_of(object: &ResourceRef, namespace: &str) -> ResourceRef {
    ResourceRef {
        group: object.group.clone(),
        ..ResourceRef::new(&object.kind, namespace, "")
    }
}

fn is_listed(lists: &BTreeSet<ResourceRef>, object: &ResourceRef) -> bool {
    lists.contains(&list_of(object, "")) || lists.contains(&list_of(object, &object.namespace))
}

pub(super) fn is_namespace(object: &ResourceRef) -> bool {
    object.kind == "Namespace" && object.group.is_empty()
}

/// Returns whether an object holds a Helm release, API keys or the cluster's CA.
fn is_internal(ResourceRef { kind, name, .. }: &ResourceRef) -> bool {
    let is_release = name.starts_with("sh.helm.release.");
    match kind.as_str() {
        "ConfigMap" => is_release || name == "chatcli-operator-config" || name == "kube-root-ca.crt",
        "Secret" => is_release,
        _ => false,
    }
}

impl State {
    pub(super) fn record(&mut self, version: &ObjectVersion, is_new: bool, now: Timestamp) {
        let object = &version.resource;
        if is_internal(object) || self.ignored.contains(object) {
            self.records.remove(object);
            return;
        }
        let bytes = |state: &Self| state.records.get(object).map_or(0, Record::bytes);
        let bytes_before = bytes(self);
        if let Some(record) = self.records.get_mut(object) {
            let is_replaced = !record.is_deleted && record.uid != version.metadata.uid;
            let earlier = record.manifest_text();
            if record.update(version, now) {
                self.note_switches(&earlier, version, now);
                self.note_change(object, is_replaced);
            }
        } else {
            let mut record = Record::new(version, !self.is_restored, now);
            if is_new {
                record.add(version.creation(None, now), now);
                record.add_notes(version.first_notes(&self.predecessor(version), now));
            } else if is_listed(&self.lists, object) {
                self.note_missed(object, version.last_write().unwrap_or(now));
            }
            self.records.insert(object.clone(), record);
            self.note_change(object, false);
        }
        self.compare_versions(now);
        self.bytes_since_cleanup += bytes(self).saturating_sub(bytes_before);
        self.clean_up_if_due(now);
    }

    /// Kustomize and many charts give each version of a ConfigMap a name that ends with its hash.
    /// Returns the manifest of the last version, or null.
    fn predecessor(&self, version: &ObjectVersion) -> Value {
        let (kind, namespace, name) = version.resource.key();
        let ("ConfigMap", Some((stem, _))) = (kind, name.rsplit_once('-')) else {
            return Value::Null;
        };
        let [first, end] = ['-', '.'].map(|next| ResourceRef::new(kind, namespace, &format!("{stem}{next}")));
        let versions = self
            .records
            .range(first..end)
            .filter(|(other, _)| other.name.len() == name.len());
        let last = versions.map(|(_, record)| record).max_by_key(|record| record.changed());
        last.map(Record::manifest).unwrap_or_default()
    }

    pub(super) fn delete(&mut self, object: &ResourceRef, now: Timestamp) {
        let Some(record) = self.records.get_mut(object) else {
            if !is_internal(object) && !self.ignored.contains(object) {
                self.note_missed(object, now);
            }
            return;
        };
        if record.delete(now) {
            self.note_change(object, true);
        }
    }

    /// Notes a write to an object without a record, if a full journal can have dropped that record.
    fn note_missed(&mut self, object: &ResourceRef, written: Timestamp) {
        let untracked_since = gaps::of(&self.records, &object.namespace).untracked_since;
        // The times of the API server have no fractions.
        if untracked_since.is_some_and(|since| since.as_second() <= written.as_second()) {
            self.note_gap(&object.namespace, Some(written));
        }
    }

    fn note_gap(&mut self, namespace: &str, until: Option<Timestamp>) {
        if gaps::widen(&mut self.records, namespace, Gap::until(until)) {
            self.unsaved.add(&gaps::key(namespace));
        }
    }

    /// Returns whether a listed object can lack its record although it exists.
    fn may_be_dropped(&self, object: &ResourceRef, stored: &Record) -> bool {
        let is_untracked = gaps::of(&self.records, &object.namespace).untracked_since.is_some();
        is_untracked && !stored.is_deleted && !is_spared(object, stored) && is_listed(&self.lists, object)
    }

    pub(super) fn complete_list(&mut self, list: &ResourceRef, exists: impl Fn(&ResourceRef) -> bool, now: Timestamp) {
        let later = self.records.range(list..).map(|(object, _)| object);
        let listed = later
            .take_while(|it| it.kind == list.kind && (list.namespace.is_empty() || it.namespace == list.namespace));
        let gone: Vec<_> = listed
            .filter(|it| it.group == list.group && !exists(it))
            .cloned()
            .collect();
        gone.iter().for_each(|object| self.delete(object, now));
        if self.lists.insert(list.clone()) {
            self.inputs = None;
        }
    }

    /// Adds stored records. The watches can have delivered their objects before, or do so later.
    pub(super) fn merge(&mut self, mut stored: Vec<(ResourceRef, Record)>, now: Timestamp) {
        // The deletion of a namespace applies to the stored records, too.
        stored.sort_by_key(|(object, _)| is_namespace(object));
        for (object, mut record) in stored {
            if !record.gap.is_empty() {
                // After its first read of the store, a replica has seen the changes for itself.
                if !self.is_restored {
                    // An object without a stored record can have changed while no process ran.
                    let missed = record.gap.untracked_since.map(|_| now);
                    self.note_gap(&object.namespace, record.gap.until.max(missed));
                }
            } else if let Some(known) = self.records.get_mut(&object) {
                let is_replaced = !record.is_deleted && (known.is_deleted || known.uid != record.uid);
                known.merge(&object, record, now);
                self.note_change(&object, is_replaced);
            } else if self.may_be_dropped(&object, &record) {
                self.note_gap(&object.namespace, record.changed());
            } else {
                record.seen = now;
                let is_gone = is_listed(&self.lists, &object) && record.delete(now);
                self.records.insert(object.clone(), record);
                self.note_change(&object, is_gone);
            }
        }
        (self.is_restored, self.has_restored_past) = (true, true);
        self.records.values_mut().for_each(Record::shrink);
        self.clean_up(now);
    }

    pub(super) fn follow(&mut self, standings: &Standings, now: Timestamp) {
        for (object, record) in &mut self.records {
            if record.follow_failures(object, standings, now) {
                self.unsaved.add(object);
            }
            if is_listed(&self.lists, object) && record.follow(object, standings, now) {
                self.unsaved.add(object);
                self.inputs = None;
            }
        }
    }

    pub(super) fn entries(&self, keep: impl Fn(&Change) -> bool) -> Vec<Arc<Entry>> {
        let all = self.records.values().flat_map(|record| &record.entries);
        let mut entries: Vec<_> = all.filter(|entry| keep(&entry.change)).cloned().collect();
        entries.sort_by_key(|entry| (entry.time(), entry.id));
        entries
    }

    /// Returns the recent changes, the notes and the drifts.
    pub(super) fn inputs(&mut self, now: Timestamp) -> Inputs {
        self.clean_up_if_due(now);
        let inputs = self
            .inputs
            .take()
            .unwrap_or_else(|| (self.recent_changes(now), self.notes(), self.drifts()));
        self.inputs.insert(inputs).clone()
    }

    fn recent_changes(&self, now: Timestamp) -> Vec<Change> {
        let mut entries = self.entries(|it| it.time.is_some_and(|time| now.duration_since(time) <= MAX_INPUT_AGE));
        entries.reverse();
        remove_excess(&mut entries, MAX_INPUT_BYTES, |entry| {
            (
                &entry.change.resource.namespace,
                entry.bytes().max(MIN_INPUT_ITEM_BYTES),
            )
        });
        entries.iter().rev().map(|entry| entry.with_earlier()).collect()
    }

    /// Returns the notes of the objects that exist, newest first.
    fn notes(&self) -> Vec<Note> {
        let existing = self.records.values().filter(|record| !record.is_deleted);
        let mut notes: Vec<&Note> = existing.flat_map(|record| &record.notes).collect();
        notes.sort_by_key(|note| Reverse(note.time));
        remove_excess(&mut notes, MAX_NOTE_BYTES, |note| {
            (&note.object.namespace, note_bytes(note))
        });
        notes.into_iter().cloned().collect()
    }

    fn drifts(&self) -> Vec<Drift> {
        let mut drifted = Vec::from_iter(&self.records);
        drifted.retain(|(object, record)| record.good.is_some() && !record.is_good() && is_listed(&self.lists, object));
        drifted.sort_by_cached_key(|(_, record)| record.changed());
        drifted.reverse();
        remove_excess(&mut drifted, MAX_INPUT_BYTES, |(object, record)| {
            (&object.namespace, record.state_bytes().max(MIN_INPUT_ITEM_BYTES))
        });
        drifted.iter().rev().flat_map(|(_, record)| record.drifts()).collect()
    }

    pub(super) fn note_change(&mut self, object: &ResourceRef, was_deleted: bool) {
        self.unsaved.add(object);
        (self.inputs, self.has_new_entries) = (None, true);
        if was_deleted && is_namespace(object) {
            self.forget_namespace(&object.name);
        }
    }

    /// The next namespace of the same name can belong to another tenant.
    fn forget_namespace(&mut self, name: &str) {
        self.records.retain(|object, record| {
            if object.namespace != name {
                return true;
            }
            self.unsaved.add(object);
            (record.entries, record.notes, record.good, record.failures) = Default::default();
            record.served = None;
            !record.is_deleted && is_listed(&self.lists, object)
        });
    }

    fn clean_up_if_due(&mut self, now: Timestamp) {
        if self.bytes_since_cleanup > CLEANUP_BYTES || now.duration_since(self.cleaned).abs() > CLEANUP_INTERVAL {
            self.clean_up(now);
        }
    }

    fn clean_up(&mut self, now: Timestamp) {
        (self.cleaned, self.bytes_since_cleanup, self.inputs) = (now, 0, None);
        self.records.retain(|object, record| {
            let count = record.entries.len();
            record
                .entries
                .retain(|entry| now.duration_since(entry.time()) <= MAX_AGE);
            record
                .notes
                .retain(|note| note.time.is_some_and(|time| now.duration_since(time) <= MAX_AGE));
            let has_expired = record.entries.len() < count;
            if has_expired && record.entries.is_empty() && !record.is_good() {
                (record.good, record.served) = (None, None);
            }
            record.gap.until.take_if(|time| now.duration_since(*time) > MAX_AGE);
            let is_known = is_listed(&self.lists, object)
                || !record.gap.is_empty()
                || !record.deploys.is_empty()
                || now.duration_since(record.seen) <= MAX_UNLISTED_TIME;
            // The next installation of a chart can bring a failed value back.
            record.failures.expire(now);
            !record.entries.is_empty() || record.failures.has_values() || (!record.is_deleted && is_known)
        });
        let budget = self.budget();
        for namespace in fit(&mut self.records, budget, now) {
            self.unsaved.add(&gaps::key(&namespace));
            if !std::mem::replace(&mut self.has_warned, true) {
                tracing::warn!(
                    namespace,
                    "the memory of changes is full, so the largest namespaces lose some"
                );
            }
        }
    }

    pub(super) fn budget(&self) -> Budget {
        Budget::of_memory(&self.records, self.max_bytes.unwrap_or(MAX_BYTES))
    }
}
