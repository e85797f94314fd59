//! Masks credentials before objects are shown or searched: values under sensitive names, the
//! channel settings of notification policies, and texts with the shape of a known token.

#![forbid(unsafe_code)]

mod arguments;
mod assignments;
mod continuations;
mod credentials;
mod cut_off;
mod errors;
mod escapes;
mod files;
mod literals;
mod manifests;
mod markup;
mod names;
mod objects;
mod pairs;
mod personal;
mod pieces;
mod policy;
mod private_keys;
mod requests;
mod source;
mod tokens;
mod unmasked;
mod variables;

pub use credentials::{Candidates, Credentials, unmasks};
pub use errors::{api_error, cut, without_values};
pub use manifests::has_secret_manifest;
pub use names::is_sensitive_name;
pub use objects::{ObjectClass, UnmaskedObject};
pub use personal::{Scrubber, for_model};
pub use policy::{mask_urls, policy};
pub use tokens::text;
pub use unmasked::{SerializeGuard, Unmasked, UnmaskedText, original_positions, without_first_word, without_last_word};
pub use variables::is_sensitive_variable;

use opsdeck_resources::audit_event::Actor;
use serde_json::{Map, Value};
use std::{collections::BTreeMap, mem, ops::Range};

/// Replaces a credential.
pub const MASK: &str = "***";

/// Masks the parameters of a remediation action.
pub fn params(action: &str, params: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    mask_values(params, |key| is_sensitive_param(action, key))
}

/// Returns whether the value of an action's parameter is always masked.
pub fn is_sensitive_param(action: &str, key: &str) -> bool {
    if action == "RotateSecret" {
        // Its other parameters become the content of a Secret.
        !["secret", "sourceSecret"].contains(&key)
    } else {
        is_sensitive_name(key)
    }
}

/// Masks labels, annotations and similar maps.
pub fn entries(entries: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    mask_values(entries, is_sensitive_name)
}

/// Masks the details of an audit event. Errors of failed notifications contain webhook URLs, so
/// only the text that a person wrote keeps its URLs.
pub fn details(details: &BTreeMap<String, String>, actor: &Actor) -> BTreeMap<String, String> {
    const FREE_TEXTS: [&str; 7] = [
        "comments",
        "note",
        "notes",
        "overrideRootCause",
        "reason",
        "resolution",
        "text",
    ];
    let mut masked = entries(details);
    for (key, value) in &mut masked {
        // Earlier releases stored the whole error of a refused fix.
        if key == "message" {
            *value = without_values(value);
        }
        if actor.kind != "user" || !FREE_TEXTS.contains(&key.as_str()) {
            *value = mask_urls(value);
        }
    }
    masked
}

fn mask_values(values: &BTreeMap<String, String>, is_sensitive: impl Fn(&str) -> bool) -> BTreeMap<String, String> {
    let mask = |key: &str, value: &str| match is_sensitive(key) {
        true => MASK.to_owned(),
        false => text(value).into_owned(),
    };
    values
        .iter()
        .map(|(key, value)| (key.clone(), mask(key, value)))
        .collect()
}

/// Masks the values of sensitive flags and variables in a command whose words are joined by spaces.
pub fn command_line(line: &str) -> String {
    let mut follows_flag = false;
    let words = line.split(' ').map(|word| {
        let is_value = mem::take(&mut follows_flag) && !word.starts_with('-');
        match word.split_once('=') {
            _ if is_value => MASK.to_owned(),
            Some((name, _)) if is_sensitive_name(name) => format!("{name}={MASK}"),
            Some(_) => word.to_owned(),
            None => {
                follows_flag = word.starts_with('-') && is_sensitive_name(word);
                word.to_owned()
            }
        }
    });
    text(&words.collect::<Vec<_>>().join(" ")).into_owned()
}

/// Masks a Kubernetes object, or a part of one, that is stored as JSON text.
pub fn json_text(json: &str) -> String {
    match serde_json::from_str::<Value>(json) {
        Ok(mut object) => {
            json_value(&mut object);
            object.to_string()
        }
        Err(_) => text(json).into_owned(),
    }
}

/// Masks every sensitive value in a Kubernetes object, or in a part of one.
pub fn json_value(value: &mut Value) {
    match value {
        Value::Object(members) => {
            let is_secret = members.get("kind").is_some_and(|kind| kind == "Secret");
            let has_sensitive_name = pair_name(members).is_some_and(is_sensitive_name);
            for (name, member) in members {
                if is_sensitive_name(name)
                    || (is_secret && ["data", "stringData"].contains(&name.as_str()))
                    || (has_sensitive_name && name == "value")
                {
                    mask_all(member);
                } else {
                    if name == "env" {
                        mask_variables(member);
                    }
                    json_value(member);
                }
            }
        }
        Value::Array(values) => {
            // Command line arguments: ["--token", "…"].
            let mut follows_flag = false;
            for value in values.iter_mut() {
                let is_flag = (value.as_str()).is_some_and(|text| text.starts_with('-') && is_sensitive_name(text));
                if follows_flag && !is_flag {
                    mask_all(value);
                } else {
                    json_value(value);
                }
                follows_flag = is_flag && !value.as_str().is_some_and(|text| text.contains('='));
            }
            mask_command(values);
        }
        Value::String(string) => *string = text(string).into_owned(),
        Value::Number(_) | Value::Bool(_) | Value::Null => {}
    }
}

/// Returns the name of the member `value`, as in `{"name": "DB_PASSWORD", "value": "…"}`.
fn pair_name(members: &Map<String, Value>) -> Option<&str> {
    let text = |member: &str| members.get(member).and_then(Value::as_str);
    // The key of a taint or a selector is a label.
    let is_label = members.contains_key("operator") || members.contains_key("effect");
    match text("key") {
        Some(key) if !is_label && is_sensitive_variable(key, "") && !text("name").is_some_and(is_sensitive_name) => {
            Some(key)
        }
        _ => text("name"),
    }
}

/// Masks options that only the program makes sensitive, as in `["redis-cli", "-a", "…"]`.
fn mask_command(words: &mut [Value]) {
    let line = Vec::from_iter(words.iter().filter_map(Value::as_str)).join(" ");
    let masked = text(&line);
    if masked.split(' ').count() != line.split(' ').count() {
        return;
    }
    let mut parts = masked.split(' ');
    for word in words {
        if let Value::String(word) = word {
            *word = Vec::from_iter(parts.by_ref().take(word.split(' ').count())).join(" ");
        }
    }
}

fn mask_variables(list: &mut Value) {
    for variable in list.as_array_mut().into_iter().flatten() {
        let text = |member: &str| variable[member].as_str();
        if (text("name").zip(text("value"))).is_some_and(|(name, value)| is_sensitive_variable(name, value)) {
            mask_all(&mut variable["value"]);
        }
    }
}

/// Masks all texts and numbers below a value.
fn mask_all(value: &mut Value) {
    match value {
        Value::Object(members) => members.values_mut().for_each(mask_all),
        Value::Array(values) => values.iter_mut().for_each(mask_all),
        Value::String(text) if text.is_empty() => {}
        Value::String(_) | Value::Number(_) => *value = MASK.into(),
        Value::Bool(_) | Value::Null => {}
    }
}

/// Replaces parts of a text. Parts that touch or overlap share one mask.
fn replace_ranges(text: &str, mut ranges: Vec<Range<usize>>) -> String {
    ranges.sort_by_key(|range| range.start);
    let (mut masked, mut position) = (String::new(), 0);
    for range in ranges {
        if range.start > position || masked.is_empty() {
            masked.extend([&text[position..range.start], MASK]);
        }
        position = position.max(range.end);
    }
    masked + &text[position..]
}
