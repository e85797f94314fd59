//! Keeps the slots of phrases whose texts are stored as plain strings.

use super::{Phrase, Slot};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// These limits bound the size and the nesting of a stored record.
const MAX_PHRASES: usize = 24;
const MAX_PHRASE_BYTES: usize = 2048;
const KEY_PREFIX: char = '#';

/// The slots of some texts, by the hash of each. A text that was masked or cut is not found, so its
/// translation reveals nothing.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(from = "BTreeMap<String, Vec<Slot>>")]
pub struct Phrases(BTreeMap<String, Vec<Slot>>);

impl Phrases {
    /// Notes the slots of a phrase, and returns its text.
    pub fn add(&mut self, Phrase { text, slots }: Phrase) -> String {
        if !slots.is_empty() && text.len() <= MAX_PHRASE_BYTES {
            self.0.insert(key(&text), slots);
        }
        text
    }

    pub fn get(&self, text: &str) -> Phrase {
        Phrase {
            text: text.to_owned(),
            slots: self.0.get(&key(text)).cloned().unwrap_or_default(),
        }
    }

    pub fn merge(&mut self, other: &Self) {
        self.0.extend(other.0.clone());
    }

    /// Keeps only the slots of these texts, which come in the order of their importance.
    pub fn retain<'a>(&mut self, texts: impl IntoIterator<Item = &'a String>) {
        let kept = texts.into_iter().filter_map(|text| self.0.remove_entry(&key(text)));
        self.0 = kept.take(MAX_PHRASES).collect();
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl FromIterator<Phrase> for Phrases {
    fn from_iter<T: IntoIterator<Item = Phrase>>(phrases: T) -> Self {
        let mut table = Self::default();
        for phrase in phrases {
            table.add(phrase);
        }
        table
    }
}

/// Fixes of earlier releases have each whole text as its key.
impl From<BTreeMap<String, Vec<Slot>>> for Phrases {
    fn from(stored: BTreeMap<String, Vec<Slot>>) -> Self {
        let entries = stored.into_iter().map(|(name, slots)| {
            let name = if name.starts_with(KEY_PREFIX) { name } else { key(&name) };
            (name, slots)
        });
        Self(entries.collect())
    }
}

/// Returns the FNV-1a hash. After a collision, no template fits and the text stays English.
fn key(text: &str) -> String {
    let step = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    format!("{KEY_PREFIX}{:08x}", text.bytes().fold(0x811c_9dc5, step))
}
