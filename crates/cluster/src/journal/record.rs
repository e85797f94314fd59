//! The memory of one object: its last version, its changes and its last healthy state.

use super::{
    failures::{Failures, proven_at, value_bytes},
    gaps::Gap,
};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::{failed_value::FailedValue, verdict::ChangeVerdict};
use opsdeck_diagnosis::{
    Change, DeployHistory, Drift, FIELD_MANAGER, GoodState, Note, ObjectVersion, ResourceRef, Standing, Standings,
    Write, manifest_changes, overlaps,
};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Value, json};
use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

/// Keeps an autoscaler that sets the replicas every minute from displacing other changes.
const MAX_CHANGES_PER_FIELD: usize = 10;
const MAX_CHANGES_PER_UPDATE: usize = 50;
const MAX_CHANGES: usize = 100;
const MAX_NOTES: usize = 20;
const MAX_HISTORY_BYTES: usize = 512 * 1024;
/// Estimates the memory of an entry or a record without its texts.
const OVERHEAD_BYTES: usize = 512;
/// Faults that leave the pods ready show late.
const PROOF_TIME: SignedDuration = SignedDuration::from_mins(5);
/// A state that was healthy for this long when the next deploy came is the one to return to.
const SERVING_TIME: SignedDuration = SignedDuration::from_mins(1);
/// Two replicas date one change differently by at most this time.
const TIME_TOLERANCE: SignedDuration = SignedDuration::from_secs(5);
/// `kubectl annotate` states the reason in a write of its own, just before or after the change.
const REASON_TIME: SignedDuration = SignedDuration::from_secs(30);

/// One change in the journal.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Entry {
    /// Increases with each entry of one process.
    #[serde(skip, default = "next_id")]
    pub id: u64,
    /// Like `id`, but also increases with each verdict.
    #[serde(skip, default = "next_id")]
    pub version: u64,
    /// Has a time, and lacks `earlier`.
    pub change: Change,
    /// JSON text, which is many times smaller than a tree of maps.
    earlier: Option<Box<str>>,
    long_texts: Option<[Option<String>; 2]>,
    /// The entries of one write have the same verdict.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verdict: Option<Arc<ChangeVerdict>>,
    /// The earlier failure of the new value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed_before: Option<Arc<FailedValue>>,
}

#[derive(Clone, Default, Deserialize, Serialize)]
pub(super) struct Record {
    /// The cleaned manifest as JSON text. It stays after a deletion.
    manifest: Arc<str>,
    pub(super) uid: Option<String>,
    written: Option<Timestamp>,
    pub(super) is_deleted: bool,
    /// Oldest first.
    pub(super) entries: Vec<Arc<Entry>>,
    /// The new annotations with a text, and the texts of a new ConfigMap. Oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty", serialize_with = "notes_in_clear")]
    pub(super) notes: Vec<Note>,
    /// The last healthy manifest, with the start of its health.
    pub(super) good: Option<(Arc<str>, Timestamp)>,
    /// A later manifest that was healthy until the next deploy, but not for long enough to prove
    /// it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) served: Option<(Arc<str>, Timestamp)>,
    /// Only in the record that stands for the deploys of a namespace.
    #[serde(default, skip_serializing_if = "DeployHistory::is_empty")]
    pub(super) deploys: DeployHistory,
    #[serde(default, skip_serializing_if = "Failures::is_empty")]
    pub(super) failures: Failures,
    /// Only in the record that stands for the lost changes of a namespace.
    #[serde(default, skip_serializing_if = "Gap::is_empty")]
    pub(super) gap: Gap,
    /// The start of the health of the present manifest.
    #[serde(skip)]
    healthy_since: Option<Timestamp>,
    /// The time at which this process has learned of the object, or of its last change.
    #[serde(skip)]
    pub(super) seen: Timestamp,
    /// A stated reason whose change has not come yet, with its time.
    #[serde(skip)]
    reason: Option<(String, Timestamp)>,
    /// JSON of the first `managedFields`, which tell who made the changes since a stored version.
    #[serde(skip)]
    first_metadata: Option<Arc<str>>,
}

fn next_id() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    NEXT.fetch_add(1, Ordering::Relaxed)
}

pub(super) fn note_bytes(note: &Note) -> usize {
    OVERHEAD_BYTES + note.text.len()
}

/// The rules need the real texts after a restart, and only the server can read the stored journal.
fn notes_in_clear<S: Serializer>(notes: &[Note], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(notes.iter().map(|note| {
        let Note {
            object,
            place,
            text,
            time,
        } = note;
        json!({"object": object, "place": place, "text": text.real_value(), "time": time})
    }))
}

fn parse(json: &str) -> Value {
    serde_json::from_str(json).unwrap_or_default()
}

// === impl Entry ===

impl Entry {
    pub fn new(mut change: Change) -> Self {
        let earlier = change.earlier.take().map(|value| value.to_string().into());
        let long_texts = change.has_long_values().then(|| [change.from.take(), change.to.take()]);
        Self {
            id: next_id(),
            version: next_id(),
            change,
            earlier,
            long_texts,
            verdict: None,
            failed_before: None,
        }
    }

    /// Returns the old and the new value, even if they are too long for the change.
    pub fn texts(&self) -> [Option<String>; 2] {
        match &self.long_texts {
            _ if self.change.is_of_whole_object() => [None, None],
            Some(texts) => texts.clone(),
            None => [self.change.from.clone(), self.change.to.clone()],
        }
    }

    pub(super) fn with_earlier(&self) -> Change {
        let earlier = self.earlier.as_deref().map(parse);
        Change {
            earlier,
            long_texts: self.long_texts.clone().map(Arc::new),
            failed_before: self.failed_before.clone(),
            verdict: self.verdict.as_ref().map(|it| it.state),
            ..self.change.clone()
        }
    }

    pub(super) fn time(&self) -> Timestamp {
        self.change.time.unwrap_or_default()
    }

    fn is_after(&self, other: &Self) -> bool {
        self.time().duration_since(other.time()) > TIME_TOLERANCE
    }

    pub(super) fn bytes(&self) -> usize {
        let Change {
            field,
            from,
            to,
            reason,
            ..
        } = &self.change;
        let texts = self.long_texts.iter().flatten().chain([from, to, reason]).flatten();
        let earlier = self.earlier.as_deref().map_or(0, str::len);
        let failure = self.failed_before.as_deref().map_or(0, value_bytes);
        OVERHEAD_BYTES + field.len() + earlier + failure + texts.map(String::len).sum::<usize>()
    }
}

// === impl Record ===

impl Record {
    pub(super) fn new(version: &ObjectVersion, may_be_stored: bool, now: Timestamp) -> Self {
        let metadata = &version.metadata;
        let first =
            || json!({"creationTimestamp": metadata.creation_timestamp, "managedFields": metadata.managed_fields});
        Self {
            manifest: version.manifest.to_string().into(),
            uid: metadata.uid.clone(),
            written: version.last_write(),
            seen: now,
            first_metadata: may_be_stored.then(|| first().to_string().into()),
            ..Self::default()
        }
    }

    /// Frees the memory that only the merge with a stored record has needed.
    pub(super) fn shrink(&mut self) {
        self.first_metadata = None;
        if let Some((good, _)) = self.good.as_mut().filter(|(good, _)| *good == self.manifest) {
            *good = self.manifest.clone();
        }
    }

    /// Returns whether the version has changes.
    pub(super) fn update(&mut self, version: &ObjectVersion, now: Timestamp) -> bool {
        if self.uid != version.metadata.uid {
            let created = version.metadata.creation_timestamp.as_ref();
            self.delete(created.map_or(now, |time| time.0));
        }
        let manifest = version.manifest.to_string();
        let changes = if self.is_deleted {
            version.creation(Some(&parse(&self.manifest)), now)
        } else if *self.manifest == *manifest {
            return false;
        } else {
            version.changes_since(&parse(&self.manifest), self.written, now)
        };
        let old = parse(&self.manifest);
        let stated = version.reason_since(&old);
        let has_new_notes = self.update_notes(version, &old, now);
        let (was_good, has_changes) = (self.is_good(), !changes.is_empty());
        if let Some(since) = self
            .healthy_since
            .filter(|since| now.duration_since(*since) >= SERVING_TIME)
            && !self.is_deleted
            && changes.iter().any(|it| it.field != "spec.replicas")
        {
            self.served = (!was_good).then(|| (self.manifest.clone(), since));
        }
        (self.manifest, self.uid, self.is_deleted) = (manifest.into(), version.metadata.uid.clone(), false);
        if has_changes {
            self.written = version.last_write();
            self.add(changes, now);
            self.mark_failed_values();
        } else if let Some((good, _)) = self.good.as_mut().filter(|_| was_good) {
            // A leader election changes an annotation every few seconds.
            *good = self.manifest.clone();
        }
        let earlier = self
            .reason
            .take()
            .filter(|(_, time)| now.duration_since(*time) <= REASON_TIME);
        self.reason = stated.map(|reason| (reason, now)).or(earlier);
        self.assign_reason(now) || has_changes || has_new_notes
    }

    /// Returns whether the notes have changed. Somebody who removes an annotation takes it back.
    fn update_notes(&mut self, version: &ObjectVersion, old: &Value, now: Timestamp) -> bool {
        let count = self.notes.len();
        self.notes.retain(|note| version.has_place(&note.place));
        let added = version.annotations_since(old, Some(now));
        let has_changed = self.notes.len() < count || !added.is_empty();
        self.add_notes(added);
        has_changed
    }

    pub(super) fn add_notes(&mut self, notes: Vec<Note>) {
        self.notes.extend(notes.into_iter().take(MAX_NOTES));
        self.notes.drain(..self.notes.len().saturating_sub(MAX_NOTES));
    }

    pub(super) fn manifest(&self) -> Value {
        parse(&self.manifest)
    }

    pub(super) fn manifest_text(&self) -> Arc<str> {
        self.manifest.clone()
    }

    /// Marks the changes that have brought back a failed value which the object has at present.
    pub(super) fn mark_failed_values(&mut self) {
        if !self.failures.has_values() {
            return;
        }
        for value in self.failures.find_in(&parse(&self.manifest)) {
            for field in &value.fields {
                let last = (self.entries.iter_mut()).rfind(|entry| overlaps(&entry.change.field, &field.field));
                if let Some(entry) = last.filter(|it| it.failed_before.is_none() && it.time() >= proven_at(&value)) {
                    Arc::make_mut(entry).failed_before = Some(value.clone());
                }
            }
        }
    }

    /// Returns whether the last update has got the stated reason.
    fn assign_reason(&mut self, now: Timestamp) -> bool {
        // An autoscaler sets the replicas all the time, but does not stop a workload.
        let is_edit = |it: &Change| it.field != "spec.replicas" || it.to.as_deref() == Some("0");
        let edits = (self.entries.iter())
            .filter(|it| is_edit(&it.change) && it.change.manager.as_deref() != Some(FIELD_MANAGER));
        let last = edits
            .map(|it| it.time())
            .max()
            .filter(|time| now.duration_since(*time) <= REASON_TIME);
        let Some((reason, _)) = self.reason.take_if(|_| last.is_some()) else {
            return false;
        };
        for entry in self.entries.iter_mut().filter(|entry| entry.change.time == last) {
            Arc::make_mut(entry).change.reason.get_or_insert_with(|| reason.clone());
        }
        true
    }

    /// Returns whether the verdict is new.
    pub(super) fn set_verdict(&mut self, write: &Write, verdict: &Arc<ChangeVerdict>) -> bool {
        let mut is_new = false;
        for entry in &mut self.entries {
            if write.includes(&entry.change) && entry.verdict.as_ref() != Some(verdict) {
                let entry = Arc::make_mut(entry);
                (entry.verdict, entry.version, is_new) = (Some(verdict.clone()), next_id(), true);
            }
        }
        is_new
    }

    /// Returns false if the deletion is known.
    pub(super) fn delete(&mut self, now: Timestamp) -> bool {
        let has_existed = !std::mem::replace(&mut self.is_deleted, true);
        if has_existed {
            self.add(vec![Change::deletion(&parse(&self.manifest), Some(now))], now);
        }
        has_existed
    }

    pub(super) fn add(&mut self, changes: Vec<Change>, now: Timestamp) {
        // The template of a workload with an autoscaler could otherwise never prove itself.
        if changes.iter().any(|change| change.field != "spec.replicas") {
            self.healthy_since = None;
        }
        (self.seen, self.first_metadata) = (now, None);
        let added = changes.len().min(MAX_CHANGES_PER_UPDATE);
        let last_update = self.changed();
        for mut change in changes.into_iter().take(added) {
            // The times of the API server have no fractions, and its clock can differ.
            change.time = change.time.min(Some(now)).max(last_update);
            let is_same_field = |entry: &Arc<Entry>| entry.change.field == change.field;
            if self.entries.iter().filter(|entry| is_same_field(entry)).count() >= MAX_CHANGES_PER_FIELD
                && let Some(oldest) = self.entries.iter().position(is_same_field)
            {
                self.entries.remove(oldest);
            }
            self.entries.push(Arc::new(Entry::new(change)));
        }
        while self.entries.len() > MAX_CHANGES
            || (self.entries.len() > added && self.history_bytes() > MAX_HISTORY_BYTES)
        {
            self.entries.remove(0);
        }
    }

    /// Adds what an earlier process has stored.
    pub(super) fn merge(&mut self, resource: &ResourceRef, mut stored: Self, now: Timestamp) {
        if let Some(metadata) = self.first_metadata.take() {
            let metadata = serde_json::from_str(&metadata).unwrap_or_default();
            let version = ObjectVersion {
                resource: resource.clone(),
                manifest: parse(&self.manifest),
                metadata: ObjectMeta {
                    uid: self.uid.clone(),
                    ..metadata
                },
            };
            stored.update(&version, now);
        }
        let (earlier, later): (Vec<_>, Vec<_>) = (stored.entries.into_iter())
            .partition(|entry| self.entries.first().is_none_or(|first| first.is_after(entry)));
        self.add_missed(&later);
        self.entries.splice(..0, earlier);
        stored
            .notes
            .retain(|note| self.notes.iter().all(|own| own.text != note.text));
        self.notes.splice(..0, stored.notes);
        self.failures.merge(stored.failures);
        self.mark_failed_values();
        // A healthy state from before the last change is the most recent one that has worked.
        let is_own_reliable = self.good.is_some() && (!self.is_good() || self.is_proven(now));
        if stored.good.is_some() && stored.good != self.good && !is_own_reliable {
            self.good = stored.good;
        }
        if self.served.is_none() && !is_own_reliable {
            self.served = stored.served;
        }
        self.deploys.merge(stored.deploys);
    }

    /// Adds edits that the last leader has stored after this process had first read the store. Only
    /// those that cancel out are missing, because a comparison of the manifests finds all others.
    fn add_missed(&mut self, stored: &[Arc<Entry>]) {
        for field in stored.iter().map(|it| &it.change.field) {
            let is_of_field = |it: &&Arc<Entry>| it.change.field == *field && !it.change.is_of_whole_object();
            let known = Vec::from_iter(self.entries.iter().filter(is_of_field));
            let is_missing = |it: &&Arc<Entry>| known.iter().all(|own| own.is_after(it) || it.is_after(own));
            let missed = Vec::from_iter(stored.iter().filter(is_of_field).filter(is_missing).cloned());
            if let [first, .., last] = &missed[..]
                && first.texts()[0] == last.texts()[1]
                && known.len() + missed.len() <= MAX_CHANGES_PER_FIELD
            {
                for entry in missed {
                    let position = self.entries.iter().rposition(|it| it.time() <= entry.time());
                    self.entries.insert(position.map_or(0, |it| it + 1), entry);
                }
            }
        }
    }

    /// Returns whether a failed value has begun or ceased to work, or is forgotten.
    pub(super) fn follow_failures(&mut self, resource: &ResourceRef, standings: &Standings, now: Timestamp) -> bool {
        if !self.failures.has_values() {
            return false;
        }
        let standing = standings.of(resource, self.changed().or(self.written));
        self.failures.follow(standing, now)
    }

    /// Returns whether the present state has become the healthy one.
    pub(super) fn follow(&mut self, resource: &ResourceRef, standings: &Standings, now: Timestamp) -> bool {
        let changed = self.changed();
        match standings.of(resource, changed.or(self.written)) {
            // The diagnosis has not seen a later change.
            Some(Standing::Healthy) if self.seen <= now => {}
            Some(Standing::Healthy | Standing::Unproven) => return false,
            Some(Standing::Failing) | None => {
                self.healthy_since = None;
                return false;
            }
        }
        let since = *self.healthy_since.get_or_insert(now);
        let is_suspect = || changed.is_some_and(|time| standings.suspects_change(&resource.namespace, time));
        let replaces = match &mut self.good {
            None => !self.is_deleted,
            Some((good, _)) if !self.is_deleted && *good == self.manifest => {
                // Equal texts share their memory.
                *good = self.manifest.clone();
                self.served = None;
                false
            }
            Some(_) => self.is_proven(now) && !is_suspect(),
        };
        if replaces {
            self.good = (!self.is_deleted).then(|| (self.manifest.clone(), since));
            self.served = None;
        }
        replaces
    }

    fn is_proven(&self, now: Timestamp) -> bool {
        (self.healthy_since).is_some_and(|since| now.duration_since(since) >= PROOF_TIME)
    }

    /// Returns whether the present state is the healthy one.
    pub(super) fn is_good(&self) -> bool {
        let is_present = |good| Arc::ptr_eq(good, &self.manifest) || *good == self.manifest;
        !self.is_deleted && self.good.as_ref().is_some_and(|(good, _)| is_present(good))
    }

    /// Returns the step since the last state that has served, and then all since the proven one.
    pub(super) fn drifts(&self) -> impl Iterator<Item = Drift> {
        self.served
            .iter()
            .chain(&self.good)
            .filter_map(|state| self.drift(state))
    }

    fn drift(&self, (good, since): &(Arc<str>, Timestamp)) -> Option<Drift> {
        let present = (!self.is_deleted).then(|| parse(&self.manifest));
        let mut changes = manifest_changes(&parse(good), present.as_ref());
        for change in &mut changes {
            let same_field = self.entries.iter().rfind(|entry| entry.change.field == change.field);
            change.time = same_field.map(|entry| entry.time()).or(self.changed());
            change.manager = same_field.and_then(|entry| entry.change.manager.clone());
            change.reason = same_field.and_then(|entry| entry.change.reason.clone());
        }
        let source = GoodState::Healthy(*since);
        (!changes.is_empty()).then_some(Drift { source, changes })
    }

    pub(super) fn changed(&self) -> Option<Timestamp> {
        self.entries.iter().map(|entry| entry.time()).max()
    }

    pub(super) fn manifest_len(&self) -> usize {
        self.manifest.len()
    }

    /// Returns the memory that is needed to notice the next change.
    pub(super) fn baseline_bytes(&self) -> usize {
        OVERHEAD_BYTES + self.manifest.len() + self.first_metadata.as_deref().map_or(0, str::len)
    }

    pub(super) fn state_bytes(&self) -> usize {
        let good = self.good.as_ref().filter(|_| !self.is_good()).map(|(good, _)| good);
        let served = self.served.as_ref().map(|(manifest, _)| manifest);
        let texts = [good, served];
        self.baseline_bytes()
            + self.failures.bytes()
            + self.deploys.bytes()
            + texts.into_iter().flatten().map(|text| text.len()).sum::<usize>()
    }

    pub(super) fn history_bytes(&self) -> usize {
        self.entries
            .iter()
            .map(|entry| entry.bytes())
            .chain(self.notes.iter().map(note_bytes))
            .sum()
    }

    pub(super) fn bytes(&self) -> usize {
        self.state_bytes() + self.history_bytes()
    }
}
