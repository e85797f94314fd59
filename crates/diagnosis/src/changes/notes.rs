//! Finds the texts that a write has added for people, without asking what they mean.

use std::collections::BTreeSet;

use jiff::Timestamp;
use opsdeck_fields::Step;
use opsdeck_masking::has_secret_manifest;
use serde_json::Value;

use super::observed::ObjectVersion;
use crate::{
    facts::annotations::{is_flag, is_new_note},
    model::{
        Change,
        note::{Note, NotePlace},
        prose::{Tokens, comment, wording},
    },
};

/// Bounds the work for a ConfigMap that holds a dashboard or a script.
const MAX_COMMENTS: usize = 20;

impl ObjectVersion {
    /// Returns the notes in the annotations that an earlier manifest lacks. `old` is null for a
    /// new object.
    pub fn annotations_since(&self, old: &Value, time: Option<Timestamp>) -> Vec<Note> {
        let mut notes = Vec::new();
        let is_alone = ["spec", "data"].iter().all(|field| old[field] == self.manifest[field]);
        for (key, text) in texts(&self.manifest["metadata"]["annotations"]) {
            let earlier = old["metadata"]["annotations"][key].as_str();
            let note = |text: &str| Note::new(&self.resource, NotePlace::Annotation(key.into()), text, time);
            if is_new_note(key, text, earlier) {
                notes.push(note(text));
            } else if !old.is_null() && earlier.is_none() && is_flag(key, text, is_alone) {
                notes.push(note(&format!("{key}: {text}")));
            }
        }
        notes
    }

    /// Returns false if the annotation or the key of a note is gone.
    pub fn has_place(&self, place: &NotePlace) -> bool {
        match place {
            NotePlace::Annotation(key) => self.manifest["metadata"]["annotations"][key].is_string(),
            NotePlace::Comment(key) | NotePlace::Value(key) => self.manifest["data"][key].is_string(),
            NotePlace::Release(_) => true,
        }
    }

    /// Returns the notes of a new object. `predecessor` is null, or the manifest that it replaces.
    pub fn first_notes(&self, predecessor: &Value, time: Timestamp) -> Vec<Note> {
        let mut notes = self.annotations_since(predecessor, Some(time));
        if self.resource.kind == "ConfigMap" {
            for (key, text) in texts(&self.manifest["data"]) {
                let added = added_texts(key, predecessor["data"][key].as_str().unwrap_or_default(), text);
                notes.extend(added.map(|(place, text)| Note::new(&self.resource, place, &text, Some(time))));
            }
        }
        notes
    }
}

impl Change {
    /// Returns the notes in the new value: an annotation of a pod template, comments, and other
    /// text.
    pub(crate) fn notes_in_value(&self) -> Vec<Note> {
        let [old, Some(new)] = self.texts() else {
            return Vec::new();
        };
        let note = |place, text: &str| Note::new(&self.resource, place, text, self.time);
        if let Some(key) = self.field.key_after("annotations") {
            if !is_new_note(key, new, old) {
                return Vec::new();
            }
            return vec![note(NotePlace::Annotation(key.into()), new)];
        }
        let last_step = self.field.steps().last().map(Step::text);
        let name = self.field.key_after("env").or(last_step).unwrap_or_default();
        let can_be_text = self.field.touches(&["data", "env"]);
        added_texts(name, old.unwrap_or_default(), new)
            .filter(|(place, _)| can_be_text || matches!(place, NotePlace::Comment(_)))
            .map(|(place, text)| note(place, &text))
            .collect()
    }
}

fn texts(map: &Value) -> impl Iterator<Item = (&str, &str)> {
    let members = map.as_object().into_iter().flatten();
    members.filter_map(|(key, value)| Some((key.as_str(), value.as_str()?)))
}

/// Returns each new comment of a file, and then its other new lines with words as one text.
fn added_texts(name: &str, old: &str, new: &str) -> impl Iterator<Item = (NotePlace, String)> {
    // A single line would not show that it belongs to a Secret.
    let new = if has_secret_manifest(new) { "" } else { new };
    // A setting that has become a comment is no new text, nor is a header with a new build number.
    let known: BTreeSet<u64> = old
        .lines()
        .chain(old.lines().filter_map(comment))
        .map(wording)
        .collect();
    let is_new = |text: &str| !known.contains(&wording(text));
    let (mut comments, mut lines) = (Vec::<String>::new(), Vec::new());
    let mut continues_comment = false;
    for line in new.lines() {
        let added = comment(line).filter(|text| is_new(text) && Tokens::of(text).words > 0);
        match (added, comments.last_mut()) {
            (Some(text), Some(last)) if continues_comment => last.extend(["\n", text]),
            (Some(text), _) => comments.push(text.into()),
            (None, _) if comment(line).is_none() && is_new(line) && Tokens::of(line).is_text() => lines.push(line),
            (None, _) => {}
        }
        continues_comment = added.is_some();
    }
    comments.truncate(MAX_COMMENTS);
    let rest = (!lines.is_empty()).then(|| (NotePlace::Value(name.into()), lines.join("\n")));
    let comments = comments.into_iter().map(|text| (NotePlace::Comment(name.into()), text));
    comments.chain(rest)
}
