//! The places in which an object keeps the slots of the phrases in its spec and its status.
//!
//! The schemas of the ChatCLI operator have no field for them. A status has them in a condition,
//! because an annotation would take a second write and the right to patch the whole object.

use crate::{Condition, ConditionStatus, Typed};
use jiff::Timestamp;
use opsdeck_api::Phrases;
use serde_json::{Value, json};

pub const ANNOTATION: &str = "opsdeck.io/phrases";
const CONDITION: &str = "opsdeck.io/Phrases";

/// Returns the slots that the annotation of an object has.
pub fn of(object: &impl Typed) -> Phrases {
    parse(object.annotation(ANNOTATION))
}

/// Adds the annotation to a manifest or a merge patch.
pub fn annotate(manifest: &mut Value, phrases: &Phrases) {
    if !phrases.is_empty() {
        manifest["metadata"]["annotations"][ANNOTATION] = json!(phrases).to_string().into();
    }
}

/// Adds the condition to a status that replaces the conditions of its object.
pub fn add_condition(status: &mut Value, phrases: &Phrases) {
    let Some(conditions) = status.get_mut("conditions").and_then(Value::as_array_mut) else {
        return;
    };
    conditions.retain(|condition| condition["type"] != CONDITION);
    if !phrases.is_empty() {
        conditions.push(json!(Condition {
            type_: CONDITION.into(),
            status: ConditionStatus::True,
            observed_generation: 0,
            last_transition_time: Some(Timestamp::UNIX_EPOCH),
            reason: "ForTranslation".into(),
            message: json!(phrases).to_string().into(),
        }));
    }
}

/// Returns the slots of a stored object, and removes the condition so that no reader sees it.
pub(crate) fn take(object: &mut Value) -> Phrases {
    let mut phrases = parse(object["metadata"]["annotations"][ANNOTATION].as_str());
    let conditions = object.get_mut("status").and_then(|status| status.get_mut("conditions"));
    if let Some(Value::Array(conditions)) = conditions {
        for condition in conditions.extract_if(.., |condition| condition["type"] == CONDITION) {
            phrases.merge(&parse(condition["message"].as_str()));
        }
    }
    phrases
}

fn parse(json: Option<&str>) -> Phrases {
    json.and_then(|json| serde_json::from_str(json).ok())
        .unwrap_or_default()
}
