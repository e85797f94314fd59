//! Turns the last reply of a model into a finding.

mod passage;
mod sources;

use self::sources::Sources;
use crate::{
    answer::as_text,
    step::{CONCLUDE, MAX_TEXT_BYTES, PROPOSE_FIX, Prompt, Step},
    text::{shown, shown_line},
};
use opsdeck_api::finding::{FindingQuote, FixStance, ModelFinding};
use serde_json::{Value, json};
use std::{mem, slice};

/// Applies to the cause and the quotes together.
const MAX_SCREEN_WORDS: usize = 80;
/// The card never folds the cause, and needs the other words for its labels.
const MAX_CAUSE_WORDS: usize = 40;
/// Limits a text with few spaces, such as JSON or Chinese.
const MAX_BYTES_PER_WORD: usize = 16;
const MAX_QUOTES: usize = 3;
const MAX_CHECKED_QUOTES: usize = 12;
const MAX_PARAGRAPH_BYTES: usize = 2000;

impl Prompt {
    /// Returns the finding in the reply to this prompt, or None if the reply names no cause. In the
    /// last step, the words beside any call count as plain text.
    pub fn finding(&self, step: &Step) -> Option<ModelFinding> {
        let given = match &step.call {
            Some(call) if call.tool == CONCLUDE => call.arguments.clone(),
            Some(_) if self.ending.is_none() => return None,
            Some(call) if call.tool == PROPOSE_FIX => json!({"fix": call.arguments}),
            _ => Value::Null,
        };
        let mut text = shown(&as_text(&given["cause"]), MAX_TEXT_BYTES);
        let is_plain = text.is_empty();
        if is_plain && (step.call.is_none() || self.ending.is_some()) {
            let reason = paragraph(&given["fix"]["reason"]);
            text = format!("{}\n{reason}", step.said).trim().to_owned();
        }
        if !text.contains(char::is_alphanumeric) {
            return None;
        }
        let (cause, sources) = (first_sentences(&text), Sources::of(self));
        let mut finding = ModelFinding {
            text: if is_plain || cause != text { text } else { String::new() },
            cause,
            object: sources.object(&as_text(&given["object"]), self.question.target()),
            inferred: paragraph(&given["inferred"]),
            advice: paragraph(&given["advice"]),
            stance: self.stance(&given),
            ..ModelFinding::default()
        };
        add_quotes(&mut finding, &given["quotes"], &sources);
        // Models often fill in a fix that says nothing.
        let fix = &given["fix"];
        if !items(&fix["actions"]).is_empty() || !as_text(&fix["prepared"]).is_empty() {
            match self.suggestion(fix) {
                Ok(suggestion) => finding.suggestion = Some(suggestion),
                Err(reason) => finding.refused_suggestion = shown_line(&reason, MAX_PARAGRAPH_BYTES),
            }
        }
        Some(finding)
    }

    fn stance(&self, given: &Value) -> Option<FixStance> {
        let word = given["waitingFix"].as_str().unwrap_or_default().trim().to_lowercase();
        let reason = paragraph(&given["waitingFixReason"]);
        if reason.is_empty() && !word.starts_with("oppos") && !word.starts_with("support") {
            return None;
        }
        Some(FixStance {
            fix: self.waiting.as_ref()?.name.clone(),
            // A reason with any other word can be an objection, which must not get lost.
            opposes: !["support", "supports", "supported"].contains(&word.as_str()),
            reason,
        })
    }
}

fn add_quotes(finding: &mut ModelFinding, given: &Value, sources: &Sources) {
    let texts = items(given).iter().take(MAX_CHECKED_QUOTES).map(as_text);
    for wanted in texts.filter_map(|text| passage::key_of_quote(&text)) {
        match sources.quote(&wanted) {
            Some(quote) if finding.quotes.contains(&quote) => {}
            Some(quote) => finding.quotes.push(quote),
            None => finding.rejected_quotes += 1,
        }
    }
    finding.quotes.truncate(MAX_QUOTES);
    share_words(&mut finding.quotes, MAX_SCREEN_WORDS - count_words(&finding.cause));
}

/// Shortens quotes to a total of words. Short quotes leave their share to the long ones.
fn share_words(quotes: &mut [FindingQuote], mut words: usize) {
    let mut by_length: Vec<_> = quotes.iter_mut().collect();
    by_length.sort_by_key(|quote| count_words(&quote.text));
    for (remaining, quote) in (1..=by_length.len()).rev().zip(by_length) {
        let start = first_words(&quote.text, words / remaining);
        words -= count_words(&start);
        if start != one_line(&quote.text) {
            quote.full = mem::take(&mut quote.text);
        }
        quote.text = start;
    }
}

/// Returns the whole sentences that fit into a cause, or else the start of the first one.
fn first_sentences(text: &str) -> String {
    let start = first_words(text, MAX_CAUSE_WORDS);
    match start.rsplit_once(". ") {
        Some((sentences, _)) if start.ends_with('…') && count_words(sentences) >= MAX_CAUSE_WORDS / 4 => {
            format!("{sentences}.")
        }
        _ => start,
    }
}

fn first_words(text: &str, count: usize) -> String {
    let line = one_line(text);
    let end = line
        .match_indices(' ')
        .nth(count - 1)
        .map_or(line.len(), |(index, _)| index);
    let end = end.min(line.floor_char_boundary(count * MAX_BYTES_PER_WORD));
    if end == line.len() {
        return line;
    }
    format!("{}…", line[..end].trim_end())
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn count_words(text: &str) -> usize {
    text.split_whitespace().count()
}

fn paragraph(value: &Value) -> String {
    let texts: Vec<_> = items(value).iter().map(as_text).collect();
    shown_line(&texts.join(" "), MAX_PARAGRAPH_BYTES)
}

/// Reads a list or a single value, because models confuse them.
fn items(value: &Value) -> &[Value] {
    match value {
        Value::Array(items) => items,
        Value::Null => &[],
        one => slice::from_ref(one),
    }
}
