//! The texts of a prompt that count as evidence: those from the cluster, as they were sent.

use super::passage::{find, key};
use crate::{
    step::{Call, PROPOSE_FIX, Prompt},
    text::{is_name, private, shown_line},
};
use opsdeck_api::{ResourceRef, finding::FindingQuote};
use serde_json::{Map, Value};

/// The members of an answer that can repeat the arguments or the proposals of a model.
const ECHOES: [&str; 7] = ["fixes", "note", "notice", "rest", "summary", "warning", "warnings"];
/// The members that name what a tool has read, the most exact one first.
const SUBJECTS: [&str; 4] = ["path", "object", "pod", "name"];
const MAX_SUBJECT_BYTES: usize = 253;

/// The results of the tools, newest first, and then the question.
pub(super) struct Sources(Vec<Source>);

struct Source {
    /// A quote without its text.
    origin: FindingQuote,
    texts: Vec<String>,
    /// The key of the message. The masking of a whole message can hide more than that of its texts.
    sent: String,
}

impl Sources {
    pub(super) fn of(prompt: &Prompt) -> Self {
        let turns = prompt.turns.iter().zip(&prompt.results).enumerate().rev();
        let results = turns.filter_map(|(index, (turn, result))| {
            Source::of_result(index + 1, turn.call.as_ref()?, result, &turn.result)
        });
        let parts = prompt.question.parts.iter().map(|part| part.text.as_str());
        let news = prompt.orders.iter().map(String::as_str);
        Self(results.chain(parts.chain(news).map(Source::of_question)).collect())
    }

    /// Returns the passage with this key, if the model was given one.
    pub(super) fn quote(&self, wanted: &str) -> Option<FindingQuote> {
        let mut sources = self.0.iter().filter(|source| source.sent.contains(wanted));
        sources.find_map(|source| {
            let passage = source.texts.iter().find_map(|text| find(text, wanted))?;
            source.sent.contains(&key(passage)).then(|| FindingQuote {
                text: passage.to_owned(),
                ..source.origin.clone()
            })
        })
    }

    /// Reads `Kind/name`, if the model was shown such an object beside that of the incident.
    pub(super) fn object(&self, given: &str, own: &ResourceRef) -> Option<ResourceRef> {
        let (kind, name) = given.trim().split_once(['/', ' '])?;
        let name = name.strip_prefix(&format!("{}/", own.namespace)).unwrap_or(name);
        let forms = [format!("{kind}/{name}"), format!("{kind} {}/{name}", own.namespace)];
        let mut texts = self.0.iter().flat_map(|source| &source.texts);
        let is_shown = texts.any(|text| forms.iter().any(|form| has_word(text, form)));
        let is_kind = is_name(kind) && kind.starts_with(char::is_uppercase);
        (is_shown && is_kind && is_name(name)).then(|| ResourceRef::new(kind, &own.namespace, name))
    }
}

impl Source {
    /// Reads the quoted lines. The others are instructions and headings.
    fn of_question(text: &str) -> Self {
        let lines: Vec<String> = text
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok())
            .collect();
        Self {
            origin: FindingQuote::default(),
            texts: vec![lines.join("\n")],
            sent: key(text),
        }
    }

    /// Returns None for an error, which is no JSON.
    fn of_result(step: usize, call: &Call, result: &str, sent: &str) -> Option<Self> {
        let answer: Map<String, Value> = serde_json::from_str(result).ok()?;
        let arguments = key(&call.arguments.to_string());
        let mut texts = Vec::new();
        for (name, value) in &answer {
            let is_echo = ECHOES.contains(&name.as_str())
                || (call.tool == PROPOSE_FIX && name != "output")
                || value.as_str().is_some_and(|text| arguments.contains(&key(text)));
            if !is_echo {
                add_texts(value, &mut texts);
                texts.push(format!("\"{name}\":{value}"));
            }
        }
        let names = SUBJECTS
            .iter()
            .flat_map(|&name| [answer.get(name), call.arguments.get(name)]);
        let subject = names.flatten().filter_map(Value::as_str).find(|name| !name.is_empty());
        Some(Self {
            origin: FindingQuote {
                step: Some(step),
                tool: Some(call.tool.clone()),
                subject: subject.map(|name| shown_line(name, MAX_SUBJECT_BYTES)),
                ..FindingQuote::default()
            },
            texts: texts.iter().map(|text| private(text)).collect(),
            sent: key(sent),
        })
    }
}

/// Joins a list of lines, because a quote can span some of them.
fn add_texts(value: &Value, texts: &mut Vec<String>) {
    match value {
        Value::String(text) => texts.push(text.clone()),
        Value::Array(items) => match items.iter().map(Value::as_str).collect::<Option<Vec<_>>>() {
            Some(lines) => texts.push(lines.join("\n")),
            None => items.iter().for_each(|item| add_texts(item, texts)),
        },
        Value::Object(members) => members.values().for_each(|member| add_texts(member, texts)),
        _ => {}
    }
}

fn has_word(text: &str, word: &str) -> bool {
    let continues = |c: char| c.is_alphanumeric() || c == '-';
    text.match_indices(word)
        .any(|(start, _)| !text[..start].ends_with(continues) && !text[start + word.len()..].starts_with(continues))
}
