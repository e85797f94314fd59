//! Described autoscalers and custom resources.

use super::field::Field;
use serde_json::{Map, Value, json};

/// Bounds the recursion. No rule reads deeper fields.
const MAX_DEPTH: usize = 8;

/// Returns the object, or None for a description of another kind, or without a state.
pub(crate) fn object(lines: &[String]) -> Option<Value> {
    let lines: Vec<_> = lines.iter().filter(|line| !line.trim().is_empty()).cloned().collect();
    let root = Field {
        line: "",
        below: &lines,
    };
    let mut object = if root.has("Max replicas") {
        autoscaler(root)?
    } else {
        custom(root)?
    };
    let created = root
        .get("Metadata")
        .text("Creation Timestamp")
        .and_then(|time| time.parse().ok());
    object["metadata"] = json!({
        "name": root.text("Name")?, "namespace": root.text("Namespace"), "labels": root.get("Labels").map('='),
        "creationTimestamp": root.time("CreationTimestamp").or(created),
        "generation": root.get("Metadata").number("Generation"),
    });
    Some(object)
}

fn autoscaler(root: Field<'_>) -> Option<Value> {
    let (kind, name) = root.text("Reference")?.split_once('/')?;
    let pods = root.get(&format!("{kind} pods"));
    let conditions = root.get("Conditions").lines().into_iter().filter_map(|row| {
        let words: Vec<_> = row.split_whitespace().collect();
        let [type_, status @ ("True" | "False"), reason, ref message @ ..] = *words else {
            return None;
        };
        Some(json!({"type": type_, "status": status, "reason": reason, "message": message.join(" ")}))
    });
    Some(json!({
        "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler",
        "spec": {
            "scaleTargetRef": {"kind": kind, "name": name},
            "minReplicas": root.number("Min replicas"), "maxReplicas": root.number("Max replicas")?,
        },
        "status": {
            "currentReplicas": pods.count("current"), "desiredReplicas": pods.count("desired")?,
            "conditions": conditions.collect::<Vec<_>>(),
        },
    }))
}

fn custom(root: Field<'_>) -> Option<Value> {
    let [spec, status] = ["Spec", "Status"].map(|key| value(root.get(key), MAX_DEPTH));
    let (api_version, kind) = (root.text("API Version")?, root.text("Kind")?);
    status
        .is_object()
        .then(|| json!({"apiVersion": api_version, "kind": kind, "spec": spec, "status": status}))
}

/// Converts a field. kubectl prints the sorted members of all items of a list below each other.
fn value(field: Field<'_>, depth: usize) -> Value {
    if field.value().is_some() {
        let text = field.lines().join("\n");
        let scalar = text.parse().ok().filter(|it: &Value| it.is_number() || it.is_boolean());
        return scalar.unwrap_or(text.into());
    }
    if field.below.is_empty() || depth == 0 {
        return Value::Null;
    }
    if field.children().all(|child| !child.line.contains(':')) {
        return field.lines().into();
    }
    let mut items = Vec::<Map<String, Value>>::new();
    let is_conditions = field.key() == "Conditions";
    for child in field.children() {
        let key = camel_case(child.key());
        let member = (key.clone(), value(child, depth - 1));
        // The type is the last member of a condition.
        let last_key = if is_conditions { "type" } else { &key };
        match items.last_mut() {
            Some(item) if !item.contains_key(last_key) => item.extend([member]),
            _ => items.push([member].into_iter().collect()),
        }
    }
    if items.len() == 1 && !is_conditions {
        return items.remove(0).into();
    }
    items.into()
}

/// Turns `Last Transition Time` into `lastTransitionTime`.
fn camel_case(label: &str) -> String {
    let (first, rest) = label.split_once(' ').unwrap_or((label, ""));
    first.to_lowercase() + &rest.replace(' ', "")
}
