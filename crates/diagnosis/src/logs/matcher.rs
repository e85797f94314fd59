//! Finds the patterns whose phrases a line has, with one pass over the line.

use std::{borrow::Cow, collections::BTreeSet};

use aho_corasick::{AhoCorasick, AhoCorasickKind, BuildError};

use super::{
    lines::{is_echo_of_options, split_time},
    pattern::{ConnectionFault, Pattern},
};

#[derive(Debug)]
pub(crate) struct Matcher {
    pub patterns: Vec<Pattern>,
    searcher: AhoCorasick,
    /// In the order of the texts of the searcher.
    phrases: Vec<Phrase>,
}

#[derive(Debug)]
struct Phrase {
    pattern: usize,
    list: List,
    /// The phrase begins with `^`.
    starts_line: bool,
    /// The phrase begins with `*`.
    has_open_start: bool,
    /// The phrase ends with `*`.
    has_open_end: bool,
    /// The words, if their case matters.
    spelling: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum List {
    Any,
    With,
    Unless,
}

impl Matcher {
    /// Without a `kind`, long lists get a searcher that is slower, and needs less memory.
    pub(crate) fn new(patterns: Vec<Pattern>, kind: Option<AhoCorasickKind>) -> Result<Self, BuildError> {
        let (mut phrases, mut texts) = (Vec::new(), Vec::new());
        for (position, pattern) in patterns.iter().enumerate() {
            let lists = [&pattern.any, &pattern.with, &pattern.unless];
            for (list, written) in [List::Any, List::With, List::Unless].into_iter().zip(lists) {
                texts.extend(written.iter().map(|phrase| fold(words_of(phrase)).into_owned()));
                phrases.extend(written.iter().map(|phrase| Phrase {
                    pattern: position,
                    list,
                    starts_line: phrase.starts_with('^'),
                    has_open_start: phrase.starts_with('*'),
                    has_open_end: phrase.ends_with('*'),
                    spelling: pattern.match_case.then(|| fold(words_of(phrase)).into_owned()),
                }));
            }
        }
        let mut builder = AhoCorasick::builder();
        let searcher = builder.ascii_case_insensitive(true).kind(kind).build(texts)?;
        Ok(Self {
            patterns,
            searcher,
            phrases,
        })
    }

    /// Returns the patterns that a line matches, in their order.
    pub(crate) fn find(&self, line: &str, volume_paths: &[&str]) -> Vec<&Pattern> {
        let text = &*fold(split_time(line).1);
        // Most lines have no phrase, and this search is faster than the one for all places.
        if !self.searcher.is_match(text) || is_echo_of_options(text) {
            return Vec::new();
        }
        let hits = self.searcher.find_overlapping_iter(text).filter_map(|hit| {
            let phrase = &self.phrases[hit.pattern().as_usize()];
            let is_whole = (!phrase.starts_line || hit.start() == 0)
                && (phrase.has_open_start || is_boundary(text, hit.start()))
                && (phrase.has_open_end || is_boundary(text, hit.end()))
                && phrase.spelling.as_ref().is_none_or(|words| *words == text[hit.range()]);
            is_whole.then_some((phrase.pattern, phrase.list))
        });
        let mut found = BTreeSet::new();
        found.extend(hits);
        let candidates = found.iter().filter(|(_, list)| *list == List::Any);
        let matching = candidates.filter_map(|&(position, _)| {
            let (pattern, has) = (&self.patterns[position], |list| found.contains(&(position, list)));
            let has_phrases = (pattern.with.is_empty() || has(List::With)) && !has(List::Unless);
            (has_phrases && pattern.meets_condition(line, volume_paths)).then_some(pattern)
        });
        let mut matching: Vec<&Pattern> = matching.collect();
        // Copied phrases lack the `with` and `unless` of their own patterns.
        if !fault(&matching).is_some_and(ConnectionFault::is_unanswered) {
            matching.retain(|pattern| !pattern.any_connection_error);
        }
        matching
    }
}

/// Returns the fault that counts among the patterns of one line.
pub(super) fn fault(matching: &[&Pattern]) -> Option<ConnectionFault> {
    matching.iter().filter_map(|pattern| pattern.fault).min()
}

/// Returns a phrase without the marks at its ends.
pub(crate) fn words_of(phrase: &str) -> &str {
    let phrase = phrase.strip_prefix(['^', '*']).unwrap_or(phrase);
    phrase.strip_suffix('*').unwrap_or(phrase)
}

/// Lowers the letters outside of ASCII, whose case the searcher does not ignore.
fn fold(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return text.into();
    }
    let lower = |c: char| c.to_lowercase().next().filter(|_| !c.is_ascii()).unwrap_or(c);
    text.chars().map(lower).collect()
}

/// Returns whether a word can begin or end at a position. `SQLTimeoutException2` has four words.
fn is_boundary(text: &str, position: usize) -> bool {
    let (before, after) = text.split_at(position);
    let mut following = after.chars();
    let (Some(last), Some(next)) = (before.chars().next_back(), following.next()) else {
        return true;
    };
    // Scripts without case, such as Chinese, put no spaces between words.
    let is_letter = |c: char| c.is_lowercase() || c.is_uppercase();
    if !is_letter(last) || !is_letter(next) {
        return !last.is_ascii_digit() || !next.is_ascii_digit();
    }
    let is_hump = last.is_ascii_lowercase() || following.next().is_some_and(|c| c.is_ascii_lowercase());
    (next.is_ascii_uppercase() && is_hump) || ends_with_escape(before)
}

/// Recognizes a line break or tab in a JSON string, and the code of a color.
fn ends_with_escape(text: &str) -> bool {
    let color = text.strip_suffix('m');
    let color = color.map(|rest| rest.trim_end_matches(|c: char| c.is_ascii_digit() || c == ';'));
    color.is_some_and(|rest| rest.ends_with("\x1b[") || rest.ends_with("\\u001b["))
        || text
            .strip_suffix(['n', 'r', 't'])
            .is_some_and(|rest| rest.ends_with('\\'))
}
