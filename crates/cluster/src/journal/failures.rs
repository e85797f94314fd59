//! The values and revisions of an object that are known to have failed.

use super::{Journal, record::Record};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::failed_value::FailedValue;
use opsdeck_diagnosis::{ResourceRef, Standing, sets_failed_value};
use opsdeck_resources::moment;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use std::{cmp::Reverse, collections::BTreeMap, mem, sync::Arc};

const VERSION: u32 = 1;
const MAX_AGE: SignedDuration = SignedDuration::from_hours(90 * 24);
/// A value that has run well for this long is no longer a fault.
const GOOD_TIME: SignedDuration = SignedDuration::from_hours(24);
const MAX_VALUES: usize = 10;
/// Estimates the memory of a value without its fields, and of a revision.
const VALUE_BYTES: usize = 1024;
const REVISION_BYTES: usize = 128;

#[derive(Clone, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub(super) struct Failures {
    /// Newest first.
    #[serde(deserialize_with = "readable")]
    values: Vec<Remembered>,
    /// The last time at which each revision was blamed, by name.
    pub(super) revisions: BTreeMap<String, Timestamp>,
}

#[derive(Clone, Deserialize, PartialEq, Serialize)]
struct Remembered {
    version: u32,
    value: Arc<FailedValue>,
    /// True while the object has the value again.
    is_set: bool,
    /// The start of the present healthy time with the value.
    works_since: Option<Timestamp>,
}

/// Leaves out the records of other versions, so that the rest of the shard stays readable.
fn readable<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Remembered>, D::Error> {
    let stored = Vec::<Value>::deserialize(deserializer)?;
    let known = stored.iter().filter(|it| it["version"] == VERSION);
    Ok(known.filter_map(|it| Remembered::deserialize(it).ok()).collect())
}

pub(super) fn proven_at(value: &FailedValue) -> Timestamp {
    moment::parse(&value.proven_at).unwrap_or_default()
}

pub(super) fn value_bytes(value: &FailedValue) -> usize {
    VALUE_BYTES + serde_json::to_vec(&value.fields).map_or(0, |json| json.len())
}

fn is_same_failure(one: &FailedValue, other: &FailedValue) -> bool {
    let [one, other] = [one, other].map(|it| it.fields.iter().map(|field| (&field.field, &field.failed)));
    one.eq(other)
}

impl Failures {
    pub(super) fn is_empty(&self) -> bool {
        self.values.is_empty() && self.revisions.is_empty()
    }

    pub(super) fn has_values(&self) -> bool {
        !self.values.is_empty()
    }

    pub(super) fn bytes(&self) -> usize {
        let values: usize = self.values.iter().map(|it| value_bytes(&it.value)).sum();
        values + self.revisions.len() * REVISION_BYTES
    }

    /// Keeps the later one of two proofs against the same values.
    fn add(&mut self, mut new: Remembered) {
        match self.values.iter_mut().find(|it| is_same_failure(&it.value, &new.value)) {
            // The end of the incident can change the length of its outage.
            Some(known) if known.value.proven_at == new.value.proven_at => {
                new.works_since = new.works_since.or(known.works_since);
                *known = new;
            }
            Some(known) if proven_at(&known.value) < proven_at(&new.value) => *known = new,
            Some(_) => {}
            None => self.values.push(new),
        }
        self.values.sort_by_key(|it| Reverse(proven_at(&it.value)));
        self.values.truncate(MAX_VALUES);
    }

    /// Adds what an earlier process has stored.
    pub(super) fn merge(&mut self, stored: Self) {
        stored.values.into_iter().for_each(|value| self.add(value));
        for (name, blamed) in stored.revisions {
            self.revisions.entry(name).or_insert(blamed);
        }
    }

    /// Notes which values a manifest has, and returns them.
    pub(super) fn find_in(&mut self, manifest: &Value) -> Vec<Arc<FailedValue>> {
        for it in &mut self.values {
            it.is_set = sets_failed_value(manifest, &it.value);
            if !it.is_set {
                it.works_since = None;
            }
        }
        let set = self.values.iter().filter(|it| it.is_set);
        set.map(|it| it.value.clone()).collect()
    }

    /// Ends the values that have run well for a day. Returns whether anything has changed.
    pub(super) fn follow(&mut self, standing: Option<Standing>, now: Timestamp) -> bool {
        let mut has_changed = false;
        self.values.retain_mut(|it| {
            let since = match standing {
                _ if !it.is_set => None,
                Some(Standing::Healthy) => it.works_since.or(Some(now)),
                // Pods that start after a scaling or a drain do not speak against the value.
                Some(Standing::Unproven) => it.works_since,
                Some(Standing::Failing) | None => None,
            };
            let has_ended =
                standing == Some(Standing::Healthy) && since.is_some_and(|it| now.duration_since(it) >= GOOD_TIME);
            has_changed |= mem::replace(&mut it.works_since, since) != since || has_ended;
            !has_ended
        });
        has_changed
    }

    pub(super) fn expire(&mut self, now: Timestamp) {
        self.values.retain(|it| is_current(&it.value, now));
    }
}

fn is_current(value: &FailedValue, now: Timestamp) -> bool {
    now.duration_since(proven_at(value)) <= MAX_AGE
}

impl Journal {
    /// Returns the UID and the present manifest of an object. The manifest is not masked.
    pub fn present_version(&self, object: &ResourceRef) -> Option<(String, Value)> {
        let state = self.lock();
        let record = state.records.get(object).filter(|it| !it.is_deleted)?;
        Some((record.uid.clone().unwrap_or_default(), record.manifest()))
    }

    /// Remembers the failed values of the object with this UID. A repeated call changes nothing.
    pub fn add_failed_value(&self, object: &ResourceRef, uid: &str, value: FailedValue) {
        self.update(|state| {
            let is_same_object = |it: &&mut Record| it.uid.as_deref().unwrap_or_default() == uid;
            let Some(record) = state.records.get_mut(object).filter(is_same_object) else {
                return;
            };
            let before = record.failures.clone();
            record.failures.add(Remembered {
                version: VERSION,
                value: Arc::new(value),
                is_set: false,
                works_since: None,
            });
            record.mark_failed_values();
            if record.failures != before {
                state.note_change(object, false);
            }
        });
    }

    /// Returns the failed values of the selected objects, newest first.
    pub fn failed_values(
        &self,
        keep: impl Fn(&ResourceRef) -> bool,
        now: Timestamp,
    ) -> Vec<(ResourceRef, Arc<FailedValue>)> {
        let mut found = Vec::new();
        for (object, record) in &self.lock().records {
            let values = record.failures.values.iter().map(|it| &it.value);
            let values = values.filter(|value| is_current(value, now) && keep(object));
            found.extend(values.map(|value| (object.clone(), value.clone())));
        }
        found.sort_by_cached_key(|(_, value)| Reverse(proven_at(value)));
        found
    }
}
