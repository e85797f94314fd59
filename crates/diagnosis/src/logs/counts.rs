//! Reads the numbers in the lines that tell of data.

use aho_corasick::AhoCorasick;

use super::records::Record;
use crate::model::settings::words;

/// These end like plurals.
const SINGULARS: &str = "as|aws|dns|does|has|holds|https|its|kubernetes|nats|nfs|postgres|sqs|tls|was";

pub(super) fn searcher(stems: &[&str]) -> AhoCorasick {
    let searcher = AhoCorasick::builder().ascii_case_insensitive(true).build(stems);
    searcher.expect("the stems are few and short")
}

/// Returns a message with the count at its start, which the reader takes for a part of the header.
pub(super) fn counted_message(record: &Record<'_>) -> String {
    let message = &*record.line.message;
    let header = record.line.text.strip_suffix(message).unwrap_or_default();
    match header.split_whitespace().next_back() {
        Some(count) if count.bytes().all(|byte| byte.is_ascii_digit()) => format!("{count} {message}"),
        _ => message.into(),
    }
}

pub(super) fn is_positive(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit()) && text.bytes().any(|byte| byte != b'0')
}

pub(super) fn is_plural(word: &str) -> bool {
    let is_singular =
        ["is", "ss", "us"].iter().any(|end| word.ends_with(end)) || SINGULARS.split('|').any(|it| it == word);
    word.ends_with('s') && word.chars().all(char::is_alphabetic) && !is_singular
}

/// Leaves out the digits of addresses, times and names.
pub(super) fn words_and_numbers(text: &str) -> Vec<String> {
    let is_number = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit());
    let tokens = text.split([' ', '=']).flat_map(|token| {
        let mut parts = words(token);
        if !token
            .trim_matches(|c: char| !c.is_alphanumeric())
            .split('/')
            .all(is_number)
        {
            parts.retain(|part| !is_number(part));
        }
        parts
    });
    tokens.collect()
}
