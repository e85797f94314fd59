//! Reads and writes that all kinds of stored objects share.

use crate::storage::planned_write::annotations_patch;
use crate::{formats::text::shorten, masking};
use jiff::Timestamp;
use opsdeck_api::{Phrase, Phrases};
use opsdeck_resources::{Change, Condition, ConditionStatus, ResourceRef, Typed, Verb, phrases};
use serde::Serialize;
use serde_json::{Value, json};

pub const MANAGED_BY_LABEL: &str = "app.kubernetes.io/managed-by";
pub const MANAGER: &str = "opsdeck";
pub const READY: &str = "Ready";
/// Starts the UID of an object that exists only in the leader's memory. Kubernetes assigns all other
/// UIDs, so nobody can forge it.
pub const MEMORY_UID_PREFIX: &str = "memory-";
const MAX_MESSAGE_CHARS: usize = 1000;

/// Sets the conditions of one object.
#[derive(Debug)]
pub(crate) struct Conditions<'a> {
    list: &'a mut Vec<Condition>,
    generation: i64,
    now: Timestamp,
}

impl<'a> Conditions<'a> {
    pub(crate) fn new(list: &'a mut Vec<Condition>, object: &impl Typed, now: Timestamp) -> Self {
        Self::of_generation(list, object.meta().generation.unwrap_or_default(), now)
    }

    pub(crate) fn of_generation(list: &'a mut Vec<Condition>, generation: i64, now: Timestamp) -> Self {
        Self {
            list,
            generation,
            now: whole_second(now),
        }
    }

    /// Keeps the time of the transition if the status is the same. Masks the message.
    pub(crate) fn set(&mut self, type_: &str, is_true: bool, reason: &str, message: impl Into<Phrase>) {
        let status = match is_true {
            true => ConditionStatus::True,
            false => ConditionStatus::False,
        };
        self.set_status(type_, status, reason, message);
    }

    pub(crate) fn set_status(
        &mut self,
        type_: &str,
        status: ConditionStatus,
        reason: &str,
        message: impl Into<Phrase>,
    ) {
        let mut new = Condition {
            type_: type_.to_owned(),
            status,
            observed_generation: self.generation,
            last_transition_time: Some(self.now),
            reason: reason.to_owned(),
            message: message
                .into()
                .edited(|text| shorten(&masking::text(text), MAX_MESSAGE_CHARS)),
        };
        match self.list.iter_mut().find(|old| old.type_ == type_) {
            Some(old) => {
                if old.status == new.status {
                    new.last_transition_time = old.last_transition_time;
                }
                *old = new;
            }
            None => self.list.push(new),
        }
    }

    pub(crate) fn remove(&mut self, type_: &str) {
        self.list.retain(|condition| condition.type_ != type_);
    }
}

pub fn find<'a>(conditions: &'a [Condition], type_: &str) -> Option<&'a Condition> {
    conditions.iter().find(|condition| condition.type_ == type_)
}

/// Returns the write that replaces the status of this version of the object, unless it is equal.
pub fn replace<S: PartialEq + Serialize>(object: &impl Typed, old: Option<&S>, new: &S) -> Option<Change> {
    if old == Some(new) {
        return None;
    }
    let mut status = status_json(new);
    // Empty fields are not serialized, and a merge patch would keep their old values.
    for field in json!(old).as_object().into_iter().flat_map(serde_json::Map::keys) {
        if status.get(field).is_none() {
            status[field] = Value::Null;
        }
    }
    Some(conditional(object, Verb::PatchStatus(json!({ "status": status }))))
}

/// Returns the JSON of a whole status, with the slots of its phrases.
pub fn status_json(status: &impl Serialize) -> Value {
    let (mut json, slots) = Phrases::record(|| json!(status));
    phrases::add_condition(&mut json, &slots);
    json
}

/// Returns a write that fails if the object has changed.
pub fn conditional(object: &impl Typed, verb: Verb) -> Change {
    Change {
        address: object.address(),
        precondition: object.meta().resource_version.clone(),
        verb,
    }
}

/// Removes the fraction of the second, as Kubernetes does.
pub fn whole_second(at: Timestamp) -> Timestamp {
    Timestamp::from_second(at.as_second()).unwrap_or(at)
}

/// Returns whether an object is labelled as Opsdeck's. The label proves nothing.
pub fn is_managed(object: &impl Typed) -> bool {
    object.label(MANAGED_BY_LABEL) == Some(MANAGER)
}

/// Returns the UID, which every stored object has.
pub fn uid(object: &impl Typed) -> &str {
    object.meta().uid.as_deref().unwrap_or_default()
}

/// Returns the write that sets annotations of this version of the object.
pub(crate) fn annotate(object: &impl Typed, annotations: Value) -> Change {
    conditional(object, Verb::Patch(annotations_patch(annotations)))
}

/// Returns a reference to an object of the cluster.
pub fn resource(kind: &str, namespace: &str, name: &str) -> ResourceRef {
    let [kind, namespace, name] = [kind, namespace, name].map(str::to_owned);
    ResourceRef { kind, name, namespace }
}

pub(crate) fn is_label_value(text: &str) -> bool {
    let inner = ['-', '_', '.'];
    text.len() <= 63
        && text.trim_matches(inner) == text
        && text.chars().all(|c| c.is_ascii_alphanumeric() || inner.contains(&c))
}
