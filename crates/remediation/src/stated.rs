//! The masking of the values that a proposer has written.

use crate::{DiffLine, LineChange, Request, Step};
use opsdeck_masking::{Credentials, is_sensitive_variable, json_text};
use opsdeck_resources::Action;
use serde_json::{Value, json};
use std::sync::Arc;

/// Returns the credentials that the actions themselves mark, by a name or by a shape.
pub fn marked(actions: &[Action]) -> Credentials {
    let as_object = |Action { params, .. }: &Action| {
        let field = params.get("field").map_or("", |it| it.trim_end_matches(".value"));
        let key = field.trim_end_matches(']').rsplit(['.', '[', '=']).next();
        let value = params.get("value").map(|text| parse(text));
        json!({"kind": "ConfigMap", "data": [params, {key.unwrap_or_default(): value}]})
    };
    Credentials::of(&Vec::from_iter(actions.iter().map(as_object)))
}

/// Returns the `known` credentials that the actions repeat without marking them. A mask on one of
/// many values would tell the proposer which guess is right.
pub fn guessed(actions: &[Action], known: &Credentials) -> Credentials {
    repeated(actions, known).without(&marked(actions))
}

/// Returns the `known` credentials that occur in the actions.
pub fn repeated(actions: &[Action], known: &Credentials) -> Credentials {
    let params = actions.iter().flat_map(|action| &action.params);
    let texts = params.map(|(name, text)| format!("{name}\n{text}\n{}\n", searchable(&parse(text))));
    known.within(&String::from_iter(texts))
}

/// Returns the credentials to mask in the whole fix, and those to mask only in existing lines.
pub(crate) fn masks(
    actions: &[Action],
    steps: &[Step],
    of_namespace: &Credentials,
) -> (Arc<Credentials>, Arc<Credentials>) {
    let live = Vec::from_iter(steps.iter().map(|step| &step.live));
    let versions = || steps.iter().flat_map(|step| [&step.live, &step.before, &step.after]);
    let own_guesses = guessed(actions, &Credentials::of(live.clone()));
    let own = Credentials::of(versions()).without(&own_guesses);
    let guesses = repeated(actions, of_namespace);
    let others = of_namespace.without(&guesses).without_public(versions());
    // For a later step, the guesses of an earlier one are existing lines.
    let existing = guesses
        .within(&searchable(&json!(live)))
        .without_public(live)
        .without(&own);
    (Arc::new(own).and(&others), Arc::new(own_guesses).and(&existing))
}

/// Masks the lines of a diff that the proposer has not written.
pub fn mask_existing(diff: &mut [DiffLine], guesses: &Credentials) {
    let existing = diff.iter_mut().filter(|line| line.change != LineChange::Added);
    existing.for_each(|line| guesses.mask_repeats(&mut line.text));
}

/// Short credentials match only whole words, and an escape would join the word after it.
fn searchable(value: &Value) -> String {
    let json = value.to_string();
    format!(
        "{json}\n{}",
        json.replace("\\n", "\n").replace("\\t", "\t").replace("\\r", "\r")
    )
}

fn parse(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|_| text.into())
}

/// Returns whether a new word of a command would be masked, or names a new masked variable.
pub(crate) fn hides_command(step: &Step, credentials: &Credentials) -> bool {
    if let Request::Exec { command, .. } = &step.operation.request {
        return !credentials
            .within(&format!("command: {}", command.join(" ")))
            .is_empty();
    }
    let is_new = |key: &str, item: &Value| !lists(&step.before, key).iter().any(|list| list.contains(item));
    let hidden = Vec::from_iter(lists(&step.after, "env").into_iter().flatten().filter_map(|variable| {
        let (name, value) = variable["name"].as_str().zip(variable["value"].as_str())?;
        (is_sensitive_variable(name, value) && is_new("env", variable)).then_some(name)
    }));
    ["command", "args"].into_iter().any(|key| {
        lists(&step.after, key).into_iter().any(|words| {
            let shown = credentials.mask(&format!("{key}: {}", json_text(&json!(words).to_string())));
            let mut new = words.iter().filter(|word| is_new(key, word)).map(Value::to_string);
            new.any(|word| !shown.contains(&word) || hidden.iter().any(|name| word.contains(name)))
        })
    })
}

/// Returns the lists with this key, at any depth.
fn lists<'a>(value: &'a Value, key: &str) -> Vec<&'a Vec<Value>> {
    let members = value.as_object().into_iter().flat_map(|it| it.values());
    let children = members.chain(value.as_array().into_iter().flatten());
    (children
        .flat_map(|child| lists(child, key))
        .chain(value[key].as_array()))
    .collect()
}
