//! The result of a rule that allows a change: the writes to make and the details for the audit
//! event.

use jiff::Timestamp;
use opsdeck_api::{Phrase, Phrases};
use opsdeck_resources::{StringMap, Verb};
use serde_json::{Value, json};

/// A permitted change of one object.
#[derive(Clone, Debug)]
pub struct PlannedWrite {
    pub verb: Verb,
    /// Second write to the same object, such as annotations beside a status.
    /// On a cluster the two are not atomic: the change counts as done after the first.
    pub follow_up: Option<Verb>,
    /// Details of the audit event.
    pub details: StringMap,
    /// The slots of the details that are texts of Opsdeck.
    pub phrases: Phrases,
}

/// The person who last changed an object, and the time.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ChangedBy {
    pub by: String,
    pub at: Option<Timestamp>,
}

// === impl PlannedWrite ===

impl PlannedWrite {
    pub fn new(verb: Verb) -> Self {
        Self {
            verb,
            follow_up: None,
            details: StringMap::new(),
            phrases: Phrases::default(),
        }
    }

    /// Also sets these annotations. Null removes one.
    #[must_use]
    pub fn with_annotations(self, annotations: Value) -> Self {
        self.followed_by(Verb::Patch(annotations_patch(annotations)))
    }

    #[must_use]
    pub fn followed_by(mut self, verb: Verb) -> Self {
        self.follow_up = Some(verb);
        self
    }

    /// Like [`Self::with_audit_detail`], for a text that is translated.
    #[must_use]
    pub fn with_audit_phrase(mut self, key: &str, phrase: impl Into<Phrase>) -> Self {
        let text = self.phrases.add(phrase.into());
        self.with_audit_detail(key, text)
    }

    /// Adds a detail to the audit event, unless it is empty.
    #[must_use]
    pub fn with_audit_detail(mut self, key: &str, value: impl Into<String>) -> Self {
        let value = value.into();
        if !value.is_empty() {
            self.details.insert(key.to_owned(), value);
        }
        self
    }
}

/// Returns the merge patch that sets these annotations. Null removes one.
pub fn annotations_patch(annotations: Value) -> Value {
    json!({ "metadata": { "annotations": annotations } })
}
