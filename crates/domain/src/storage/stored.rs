//! The one way to store a record as JSON in an annotation.
//!
//! A release can add members to a record without a new version, because other releases keep the
//! members that they do not know. Any other change needs a new version.

pub mod keys;
mod list;
#[cfg(test)]
mod tests;

pub use list::TolerantList;

use opsdeck_api::{Phrased, Phrases};
use opsdeck_resources::Typed;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::marker::PhantomData;

/// The limit of Kubernetes for the keys and values of all annotations of an object.
pub const MAX_ANNOTATIONS_BYTES: usize = 256 * 1024;
/// The member with the version. Version 1 omits it, so only version 1 can be an array.
const VERSION: &str = "recordVersion";
/// The member with the slots of the record's phrases. An array has no place for them.
const SLOTS: &str = "phraseSlots";

/// A kind of record, whose content is a `T`.
#[derive(Debug)]
pub struct RecordKind<T> {
    /// The key of the annotation.
    pub key: &'static str,
    /// The version that is written. `T` must read all earlier ones.
    pub version: u64,
    /// A stored record that is larger can be read and changed, but cannot grow.
    pub max_bytes: usize,
    content: PhantomData<fn() -> T>,
}

/// A record exists, but this release cannot read it. The text quotes nothing of the record.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum Unreadable {
    #[error("the annotation {key} has version {version} of a later release")]
    Newer { key: &'static str, version: u64 },
    #[error("the annotation {key} is damaged or from a later release")]
    Damaged { key: &'static str },
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum WriteError {
    #[error(transparent)]
    Unreadable(#[from] Unreadable),
    #[error("the annotation {key} would have {bytes} bytes, and may have {max_bytes}")]
    TooLarge {
        key: &'static str,
        bytes: usize,
        max_bytes: usize,
    },
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Header {
    record_version: u64,
    /// Not parsed yet, so that damaged slots cannot hide the version.
    phrase_slots: Value,
}

impl Header {
    fn of(text: &str) -> Self {
        // Most records have neither member, and are parsed only once.
        if !text.contains(VERSION) && !text.contains(SLOTS) {
            return Self::default();
        }
        serde_json::from_str(text).unwrap_or_default()
    }

    fn slots(&self) -> Phrases {
        Phrases::deserialize(&self.phrase_slots).unwrap_or_default()
    }
}

impl<T> RecordKind<T> {
    pub const fn new(key: &'static str, version: u64, max_bytes: usize) -> Self {
        Self {
            key,
            version,
            max_bytes,
            content: PhantomData,
        }
    }
}

impl<T: DeserializeOwned + Serialize> RecordKind<T> {
    /// Returns None if the object has no such record.
    pub fn read(&self, object: &impl Typed) -> Result<Option<T>, Unreadable> {
        object.annotation(self.key).map(|text| self.decode(text)).transpose()
    }

    /// Returns the default for a missing or unreadable record. Safe, because [`Self::write`] checks
    /// again.
    pub fn read_or_default(&self, object: &impl Typed) -> T
    where
        T: Default,
    {
        self.read(object).ok().flatten().unwrap_or_default()
    }

    /// Returns the new value of the annotation.
    pub fn write(&self, object: &impl Typed, record: &T) -> Result<String, WriteError> {
        self.encode(object.annotation(self.key), record)
    }

    /// Like [`Self::write`], but calls `shrink` until the record fits or `shrink` returns false.
    pub fn write_shrinking(
        &self,
        object: &impl Typed,
        record: &mut T,
        mut shrink: impl FnMut(&mut T) -> bool,
    ) -> Result<String, WriteError> {
        loop {
            match self.write(object, record) {
                Err(WriteError::TooLarge { .. }) if shrink(record) => {}
                result => return result,
            }
        }
    }

    pub fn decode(&self, text: &str) -> Result<T, Unreadable> {
        let (key, header) = (self.key, Header::of(text));
        if header.record_version > self.version {
            let version = header.record_version;
            return Err(Unreadable::Newer { key, version });
        }
        let record = header.slots().restore(|| serde_json::from_str(text));
        record.map_err(|_| Unreadable::Damaged { key })
    }

    /// Returns the text that replaces `previous`, with the unknown members of `previous`.
    pub fn encode(&self, previous: Option<&str>, record: &T) -> Result<String, WriteError> {
        let (mut next, phrases) = Phrases::record(|| json!(record));
        if let Some(previous) = previous {
            let known = json!(self.decode(previous)?);
            let all = serde_json::from_str(previous).map_err(|_| Unreadable::Damaged { key: self.key })?;
            keep_unknown(&all, &known, &mut next);
        }
        if let Some(members) = next.as_object_mut().filter(|_| self.version > 1) {
            members.insert(VERSION.to_owned(), self.version.into());
        }
        let max_bytes = self.max_bytes.max(previous.map_or(0, str::len));
        set_slots(&mut next, &phrases);
        let mut text = next.to_string();
        // A translation is less important than the content.
        if text.len() > max_bytes && !phrases.is_empty() {
            set_slots(&mut next, &Phrases::default());
            text = next.to_string();
        }
        if text.len() > max_bytes {
            return Err(WriteError::TooLarge {
                key: self.key,
                bytes: text.len(),
                max_bytes: self.max_bytes,
            });
        }
        Ok(text)
    }
}

/// Returns the slots that [`set_slots`] has stored in a record.
pub fn slots_of(text: &str) -> Phrases {
    Header::of(text).slots()
}

/// Replaces the slots in a record or a document.
pub fn set_slots(record: &mut Value, phrases: &Phrases) {
    let Some(members) = record.as_object_mut() else { return };
    members.remove(SLOTS);
    if !phrases.is_empty() {
        members.insert(SLOTS.to_owned(), json!(phrases));
    }
}

/// Copies to `next` the members of `all` that are missing in `known`. An element of an array gets
/// them if it is unchanged or has the same `id`.
pub fn keep_unknown(all: &Value, known: &Value, next: &mut Value) {
    match (all, known, next) {
        (Value::Object(all), Value::Object(known), Value::Object(next)) => {
            for (name, value) in all {
                match (known.get(name), next.get_mut(name)) {
                    (Some(known), Some(next)) => keep_unknown(value, known, next),
                    (None, None) => drop(next.insert(name.clone(), value.clone())),
                    _ => {}
                }
            }
        }
        (Value::Array(all), Value::Array(known), Value::Array(next)) if all.len() == known.len() => {
            for (value, known) in all.iter().zip(known).filter(|(value, known)| value != known) {
                let has_id = |next: &Value| known.get("id").is_some_and(|id| next.get("id") == Some(id));
                if let Some(next) = next.iter_mut().find(|next| *next == known || has_id(next)) {
                    keep_unknown(value, known, next);
                }
            }
        }
        _ => {}
    }
}
