//! The parts of an object that explain a problem, but are none by themselves: messages anywhere in
//! the status, and references to other objects.

use serde_json::Value;

use super::{
    DynamicObject, Health, Level, Problem,
    health::Quote,
    json::{items, members, text, text_or, time},
    states,
    words::Words,
};
use crate::{facts::metadata::namespace, model::ResourceRef};

const MAX_NOTES: usize = 4;
const MAX_REFERENCES: usize = 8;
const MAX_DEPTH: usize = 4;
/// A status can list thousands of items.
const MAX_ITEMS: usize = 200;
/// The last words in the names of fields that hold an error.
const ERROR_WORDS: &[&str] = &["err", "error", "errors", "exception", "failure", "failures", "trace"];
/// The last words in the names of fields that explain the state next to them.
const MESSAGE_WORDS: &[&str] = &["message", "messages", "msg", "reason", "details", "description"];
const TIME_FIELDS: &[&str] = &["time", "timestamp", "lastTransitionTime", "lastUpdateTime"];

/// Returns the messages of a status that its problem does not quote.
pub(super) fn messages(object: &DynamicObject, health: &Health) -> Vec<Quote> {
    if matches!(health, Health::Good) {
        return Vec::new();
    }
    let problem = health.problem();
    let mut found = Vec::new();
    add_messages(&object.status, "", problem.is_some(), 0, &mut found);
    let mut notes: Vec<Quote> = Vec::new();
    for note in found {
        let mut quotes = notes.iter().chain(problem.into_iter().flat_map(|it| &it.quotes));
        let is_known = quotes.any(|quote| quote.text.contains(&note.message));
        if !is_known && notes.len() < MAX_NOTES {
            notes.extend(note.quotes);
        }
    }
    notes
}

/// `is_failing` is true if `parent` describes something that does not work.
fn add_messages(parent: &Value, path: &str, is_failing: bool, depth: usize, found: &mut Vec<Problem>) {
    let is_failing = is_failing || states::has_failed(parent);
    let since = TIME_FIELDS.iter().find_map(|field| time(&parent[*field]));
    for (field, value) in members(parent) {
        let words = Words::new(field);
        if field == "conditions" || words.contains(&["history", "previous"]) {
            continue;
        }
        let is_message = words.ends_with(MESSAGE_WORDS);
        let is_error = words.ends_with(ERROR_WORDS) || (is_message && words.is_failure());
        let is_list = value.is_array();
        let values = if is_list {
            items(value)
        } else {
            std::slice::from_ref(value)
        };
        for (position, value) in values.iter().take(MAX_ITEMS).enumerate() {
            if value.is_object() && depth < MAX_DEPTH {
                let path = if is_list {
                    format!("{path}{field}[{}].", states::item_name(value, position))
                } else {
                    format!("{path}{field}.")
                };
                add_messages(value, &path, is_error, depth + 1, found);
            } else if is_error || (is_message && is_failing) {
                // A single word is a code or a time.
                let message = states::first_error(text(value));
                if message.contains(' ') {
                    found.push(Problem::new(Level::Warning, format!("{path}{field}"), &message, since));
                }
            }
        }
    }
}

/// Returns the objects that the specification refers to, as in `clusterRef: {name: main}`. Without
/// a kind in the reference, the name of the field stands for it.
pub(super) fn references(object: &DynamicObject) -> Vec<ResourceRef> {
    let nested = members(&object.spec).flat_map(|(_, child)| members(child));
    let fields = members(&object.spec).chain(nested);
    let references = fields.flat_map(|(field, value)| {
        let stem = field.trim_end_matches("Refs").trim_end_matches("Ref");
        let listed = items(value)
            .iter()
            .filter(move |item| stem != field || item["kind"].is_string());
        listed.chain([value]).filter_map(move |reference| {
            let name = reference["name"].as_str()?;
            let kind = text_or(&reference["kind"], stem);
            Some(ResourceRef::new(kind, namespace(&object.metadata), name))
        })
    });
    references.take(MAX_REFERENCES).collect()
}
