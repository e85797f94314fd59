//! The tools with which a model proposes and concludes.

use super::{CONCLUDE, PROPOSE_FIX, Tool};
use crate::scope::params_schema;
use serde_json::{Value, json};

impl Tool {
    /// Returns the tool for changes. Unlike that of agents, its answer is the outcome.
    pub fn propose_fix() -> Self {
        Self {
            name: PROPOSE_FIX.into(),
            description: "Proposes a fix. A person decides. After the approval, Opsdeck applies it, proves that the \
                          problem is gone, and undoes it otherwise. Returns the outcome."
                .into(),
            parameters: fix(),
        }
    }

    pub fn conclude() -> Self {
        let quotes = "Up to 3 passages of at most 15 words that show the cause. Copy each exactly from one log line, \
                      event or object that you were given, not from a summary or warning. Others are dropped.";
        let properties = json!({
            "cause": text("The root cause in one sentence of at most 30 words, or that it is unknown."),
            "object": text("The object at fault, as Kind/name."),
            "quotes": {"type": "array", "items": {"type": "string"}, "description": quotes},
            "inferred": text("What you assume without having seen it."),
            "advice": text("What the engineer should do, in one or two sentences."),
            "waitingFix": {"type": "string", "enum": ["supports", "opposes"], "description": "Set it if a fix waits."},
            "waitingFixReason": text("One or two sentences for its approver. Name any harm first."),
            "fix": fix(),
        });
        Self {
            name: CONCLUDE.into(),
            description: "Ends the investigation with your finding. Leave out `fix` unless it removes the cause."
                .into(),
            parameters: json!({"type": "object", "properties": properties, "required": ["cause", "quotes"]}),
        }
    }
}

fn fix() -> Value {
    let params = params_schema();
    let action = json!({
        "type": "object", "properties": {"type": {"type": "string"}, "params": params}, "required": ["type"],
    });
    let properties = json!({
        "target": text("Another workload of the namespace, as Kind/name."),
        "actions": {"type": "array", "items": action},
        "prepared": text("The name of a prepared fix, instead of actions."),
        "reason": text("One or two sentences for the approver. Name any harm first."),
    });
    json!({"type": "object", "properties": properties, "required": ["reason"]})
}

fn text(description: &str) -> Value {
    json!({"type": "string", "description": description})
}
