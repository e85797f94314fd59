//! A text that a person can have written beside a change.

use jiff::Timestamp;
use opsdeck_masking::{Credentials, UnmaskedText};
use serde::{Deserialize, Serialize};

use super::resource::ResourceRef;

const MAX_NOTE_BYTES: usize = 4000;

#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Note {
    pub object: ResourceRef,
    pub place: NotePlace,
    pub text: UnmaskedText,
    pub time: Option<Timestamp>,
}

/// The part of an object that holds a note, with the name of its annotation, key or variable.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum NotePlace {
    Annotation(String),
    Comment(String),
    Value(String),
    /// The description of a revision of a Helm release.
    Release(u32),
}

impl Note {
    pub fn new(object: &ResourceRef, place: NotePlace, text: &str, time: Option<Timestamp>) -> Self {
        Self {
            object: object.clone(),
            place,
            text: first_words(text).into(),
            time,
        }
    }

    /// Returns the text as it may be shown, masked by its key and with known credentials.
    pub(crate) fn masked(&self, known: &Credentials) -> String {
        self.text.mask(self.key(), known)
    }

    /// Returns the name of the annotation, key or variable. A description has none.
    pub(crate) fn key(&self) -> &str {
        match &self.place {
            NotePlace::Annotation(key) | NotePlace::Comment(key) | NotePlace::Value(key) => key,
            NotePlace::Release(_) => "",
        }
    }

    /// Returns whether the text is a part of a ConfigMap, which not everybody may read.
    pub(crate) fn is_in_config_map(&self) -> bool {
        self.object.kind == "ConfigMap" && matches!(self.place, NotePlace::Comment(_) | NotePlace::Value(_))
    }
}

/// Bounds the memory of a note. It is cut between words, because a part of a password would not be
/// masked.
pub fn first_words(text: &str) -> &str {
    if text.len() <= MAX_NOTE_BYTES {
        return text;
    }
    let start = &text[..text.floor_char_boundary(MAX_NOTE_BYTES)];
    let ends_word = |c: char| c.is_whitespace() || super::prose::has_no_case(c);
    start.rsplit_once(ends_word).map_or("…", |(words, _)| words)
}
