//! Validates objects like the API server: against the schema, and by the rules for names, labels
//! and annotations. Types are checked when parsing. Patterns are ignored, because only conditions
//! and fallback providers have them.

use crate::{Invalid, Kind, definitions};
use opsdeck_api::{Phrase, phrase};
use serde_json::{Map, Value};
use std::{collections::HashMap, sync::LazyLock};

static SCHEMAS: LazyLock<HashMap<Kind, Value>> = LazyLock::new(|| {
    let schema = |kind| Some((kind, definitions::schema(kind)?));
    Kind::ALL.into_iter().filter_map(schema).collect()
});

/// Maximum total size of all annotation keys and values.
const MAX_ANNOTATION_BYTES: usize = 256 * 1024;

/// Returns all validation errors.
pub fn validation_errors(kind: Kind, object: &Value) -> Vec<Invalid> {
    let mut found = Vec::new();
    if let Some(Value::Object(metadata)) = object.get("metadata") {
        check_metadata(metadata, &mut found);
    }
    if let Some(schema) = SCHEMAS.get(&kind) {
        check(schema, object, "", &mut found);
    }
    found
}

fn check(schema: &Value, value: &Value, at: &str, found: &mut Vec<Invalid>) {
    let mut add_error = |message: Phrase| found.push(Invalid::new(at, message));
    if let Some(words) = schema["enum"].as_array()
        && value.is_string()
        && !words.contains(value)
    {
        let words: Vec<_> = words.iter().filter_map(Value::as_str).collect();
        add_error(phrase!("{value} is not supported, use one of {}", words.join(", ")));
    }
    if let Some(number) = value.as_f64() {
        if let Some(min) = schema["minimum"].as_f64().filter(|min| number < *min) {
            add_error(phrase!("must be at least {min}"));
        }
        if let Some(max) = schema["maximum"].as_f64().filter(|max| number > *max) {
            add_error(phrase!("must be at most {max}"));
        }
    }
    if let Some(text) = value.as_str() {
        let length = text.chars().count() as u64;
        if let Some(min) = schema["minLength"].as_u64().filter(|min| length < *min) {
            add_error(phrase!("must be at least {min} characters long"));
        }
        if let Some(max) = schema["maxLength"].as_u64().filter(|max| length > *max) {
            add_error(phrase!("must be at most {max} characters long"));
        }
    }
    match value {
        Value::Object(members) => check_members(schema, members, at, found),
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                check(&schema["items"], item, &format!("{at}[{index}]"), found);
            }
        }
        _ => {}
    }
}

fn check_members(schema: &Value, members: &Map<String, Value>, at: &str, found: &mut Vec<Invalid>) {
    let below = |name: &str| match at {
        "" => name.to_owned(),
        at => format!("{at}.{name}"),
    };
    // Null means "unset".
    let given = |name: &str| members.get(name).filter(|value| !value.is_null());
    for name in schema["required"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
    {
        if given(name).is_none() && schema["properties"][name].get("default").is_none() {
            found.push(Invalid::new(below(name), "is required"));
        }
    }
    for (name, schema) in schema["properties"].as_object().into_iter().flatten() {
        if let Some(value) = given(name) {
            check(schema, value, &below(name), found);
        }
    }
    if schema["additionalProperties"].is_object() {
        for (name, value) in members {
            check(&schema["additionalProperties"], value, &below(name), found);
        }
    }
}

fn check_metadata(metadata: &Map<String, Value>, found: &mut Vec<Invalid>) {
    let mut add_error = |member: &str, message: String| found.push(Invalid::new(format!("metadata.{member}"), message));
    let text = |member: &str| metadata.get(member).and_then(Value::as_str);
    let texts = |member: &str| {
        let members = metadata.get(member).and_then(Value::as_object).into_iter().flatten();
        members.filter_map(|(key, value)| Some((key, value.as_str()?)))
    };
    if text("name").is_some_and(|name| !is_subdomain(name)) {
        let message = "must be lower-case letters, digits, - and ., begin and end with a letter or digit, and be at most 253 long";
        add_error("name", message.into());
    }
    if text("namespace").is_some_and(|namespace| !is_dns_label(namespace)) {
        let message =
            "must be lower-case letters, digits and -, begin and end with a letter or digit, and be at most 63 long";
        add_error("namespace", message.into());
    }
    const KEY: &str = "the key must be letters, digits, -, _ and ., at most 63, after a domain and / or nothing";
    for (key, value) in texts("labels") {
        if !is_qualified(key) {
            add_error("labels", format!("{key:?}: {KEY}"));
        } else if !(value.is_empty() || is_word(value)) {
            let message =
                "must be letters, digits, -, _ and ., begin and end with a letter or digit, and be at most 63 long";
            add_error("labels", format!("{value:?}: {message}"));
        }
    }
    let mut size = 0;
    for (key, value) in texts("annotations") {
        size += key.len() + value.len();
        if !is_qualified(&key.to_lowercase()) {
            add_error("annotations", format!("{key:?}: {KEY}"));
        }
    }
    if size > MAX_ANNOTATION_BYTES {
        add_error("annotations", "are more than 256 KiB together".into());
    }
}

/// Checks the name of an object (RFC 1123 subdomain).
fn is_subdomain(text: &str) -> bool {
    text.len() <= 253 && text.split('.').all(is_part)
}

/// Checks the name of a namespace (RFC 1123 label).
pub fn is_dns_label(text: &str) -> bool {
    text.len() <= 63 && is_part(text)
}

fn is_part(text: &str) -> bool {
    let alphanumeric = |byte: &u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    has_valid_characters(text, |byte| alphanumeric(byte), |byte| *byte == b'-')
}

/// Checks the key of a label or annotation.
fn is_qualified(key: &str) -> bool {
    match key.split_once('/') {
        Some((prefix, name)) => is_subdomain(prefix) && is_word(name),
        None => is_word(key),
    }
}

fn is_word(text: &str) -> bool {
    text.len() <= 63 && has_valid_characters(text, u8::is_ascii_alphanumeric, |byte| b"-_.".contains(byte))
}

/// Checks that a text is not empty, starts and ends with `ends`, and contains only `ends` and
/// `between`.
fn has_valid_characters(text: &str, ends: impl Fn(&u8) -> bool, between: impl Fn(&u8) -> bool) -> bool {
    let bytes = text.as_bytes();
    bytes.first().is_some_and(&ends)
        && bytes.last().is_some_and(&ends)
        && bytes.iter().all(|byte| ends(byte) || between(byte))
}

#[cfg(test)]
mod tests {
    use super::validation_errors;
    use crate::Kind;
    use serde_json::{Value, json};

    fn runbook() -> Value {
        json!({
            "metadata": {"name": "restart", "namespace": "shop"},
            "spec": {
                "trigger": {"signalType": "oom_kill", "severity": "high", "resourceKind": ""},
                "steps": [{"name": "", "action": ""}],
            },
        })
    }

    fn fields(kind: Kind, object: &Value) -> Vec<String> {
        validation_errors(kind, object)
            .into_iter()
            .map(|refused| refused.field)
            .collect()
    }

    #[test]
    fn valid_objects_pass() {
        let mut odd = runbook();
        assert_eq!(fields(Kind::Runbook, &odd), Vec::<String>::new());
        odd["spec"]["maxAttempts"] = json!(-3);
        odd["spec"]["unknown"] = json!({"member": null});
        odd["spec"]["description"] = Value::Null;
        odd["metadata"]["name"] = json!("a.b-c.1");
        odd["metadata"]["labels"] = json!({"app.kubernetes.io/Name": "x_Y.z", "team": ""});
        assert_eq!(fields(Kind::Runbook, &odd), Vec::<String>::new());
    }

    #[test]
    fn all_errors_are_returned() {
        let broken = json!({
            "metadata": {"name": "Restart", "namespace": "a.b", "labels": {"-x": "", "team": "a b"}, "annotations": {"a/b/c": ""}},
            "spec": {"trigger": {"signalType": "tired", "severity": ""}},
        });
        assert_eq!(
            fields(Kind::Runbook, &broken),
            [
                "metadata.name",
                "metadata.namespace",
                "metadata.labels",
                "metadata.labels",
                "metadata.annotations",
                "spec.steps",
                "spec.trigger.resourceKind",
                "spec.trigger.severity",
                "spec.trigger.signalType",
            ]
        );
        let error = validation_errors(Kind::Runbook, &broken).pop().unwrap();
        assert!(
            error
                .message
                .starts_with(r#""tired" is not supported, use one of pod_restart, "#),
            "{}",
            error.message
        );
    }

    #[test]
    fn nested_limits_are_checked() {
        let postmortem = json!({
            "metadata": {"name": "pm", "namespace": "shop"},
            "spec": {
                "issueRef": {"name": "i"}, "severity": "high",
                "resource": {"kind": "Deployment", "name": "x", "namespace": "shop"},
            },
            "status": {
                "state": "Open", "feedback": {"remediationAccuracy": 6},
                "actionsExecuted": [{"action": "a", "result": "success", "detail": "", "timestamp": "2026-09-23T12:00:00Z"}, {}],
            },
        });
        let found = fields(Kind::PostMortem, &postmortem);
        for field in [
            "status.feedback.remediationAccuracy",
            "status.actionsExecuted[1].action",
        ] {
            assert!(found.contains(&field.to_owned()), "{found:?}");
        }
        assert!(
            !found.iter().any(|field| field.contains("actionsExecuted[0]")),
            "{found:?}"
        );
    }

    #[test]
    fn names_and_keys_have_a_length() {
        let mut long = runbook();
        long["metadata"]["name"] = json!("a".repeat(254));
        long["metadata"]["labels"] = json!({"a".repeat(64): "", "b": "b".repeat(64)});
        assert_eq!(fields(Kind::Runbook, &long).len(), 3);
        long["metadata"] = json!({"name": "a".repeat(253), "labels": {"a".repeat(63): "b".repeat(63)}});
        assert_eq!(fields(Kind::Runbook, &long), Vec::<String>::new());
        long["metadata"] = json!({"name": "a", "annotations": {"a": "b".repeat(256 * 1024)}});
        assert_eq!(fields(Kind::Runbook, &long), ["metadata.annotations"]);
    }
}
