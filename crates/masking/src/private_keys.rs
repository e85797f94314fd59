//! Private keys in the PEM format. A mask ends at the first line that cannot belong to a key.
//!
//! Serialized JSON stays valid: a mask includes no quote, and only whole escapes.

use regex::Regex;
use std::{ops::Range, sync::LazyLock};

const BEGIN: &str = "-----BEGIN [A-Z ]*PRIVATE KEY-----";
const END: &str = "-----END [A-Z ]*PRIVATE KEY-----";
const BASE64: &str = r"(?:[A-Za-z0-9+/=]|\\+/|\\+u00(?:2[bB]|3[dD]))";
const BREAK: &str = r"(?:[ \t]*(?:[\r\n]|\\+[nr])[ \t]*)+";
/// PEM has 64 characters in a line, and OpenSSH has 70.
const MIN_FULL_LINE_BYTES: usize = 60;
const MIN_LAST_LINE_BYTES: usize = 8;
/// A logger puts at most this much between two lines of a key.
const MAX_PREFIX_BYTES: usize = 256;
const MAX_KEY_BYTES: usize = 16 << 10;

static KEY: LazyLock<Regex> = LazyLock::new(|| {
    let headers = format!("(?:{BREAK}(?:Proc-Type|DEK-Info): [A-Za-z0-9,-]+)*");
    let whole = format!("{BEGIN}{headers}(?:(?:{BREAK}|{BASE64})*|(?: |{BASE64})*){END}");
    let start = format!("{BEGIN}{headers}(?:(?:{BREAK}| *){BASE64}{{40,}})*");
    // The end of a log can start within a key.
    let end = format!(r"(?:^[A-Za-z0-9+/=\r\n]+)?{END}");
    regex(&format!("(?P<whole>{whole})|(?P<start>{start})|{end}"))
});
static WORD_OR_ESCAPE: LazyLock<Regex> = LazyLock::new(|| regex(&format!(r"{BASE64}+|\\+(?:u[0-9a-fA-F]{{4}}|.)")));

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is tested")
}

/// Returns true for the first and the last line of a key, which are the same in all keys.
pub(crate) fn is_marker(text: &str) -> bool {
    static MARKER: LazyLock<Regex> = LazyLock::new(|| regex(&format!("^(?:{BEGIN}|{END})$")));
    text.starts_with("-----") && MARKER.is_match(text)
}

/// Returns None if the text has no key.
pub(crate) fn mask(text: &str) -> Option<String> {
    if !text.contains("PRIVATE KEY-----") {
        return None;
    }
    let (mut secrets, mut surroundings) = (Vec::new(), Vec::new());
    for key in KEY.captures_iter(text) {
        let range = key.get(0)?.range();
        if key.name("start").is_some() {
            surroundings.push(range.start..range.end + MAX_KEY_BYTES);
        } else if key.name("whole").is_none() {
            surroundings.push(range.start.saturating_sub(MAX_KEY_BYTES)..range.end);
        }
        secrets.push(range);
    }
    secrets.extend(scattered_lines(text, surroundings));
    Some(crate::replace_ranges(text, secrets))
}

/// Finds the lines of keys that a logger has prefixed, or that other lines interrupt.
fn scattered_lines(text: &str, mut surroundings: Vec<Range<usize>>) -> Vec<Range<usize>> {
    surroundings.sort_by_key(|range| range.start);
    let mut surroundings = surroundings.into_iter().peekable();
    let (mut found, mut next_line_until) = (Vec::new(), 0);
    for word in WORD_OR_ESCAPE.find_iter(text) {
        while surroundings.next_if(|range| range.end <= word.start()).is_some() {}
        let Some(range) = surroundings.peek() else { break };
        if word.start() < range.start || word.len() < MIN_LAST_LINE_BYTES || !looks_encoded(word.as_str()) {
            continue;
        }
        if word.len() >= MIN_FULL_LINE_BYTES {
            next_line_until = word.end() + MAX_PREFIX_BYTES;
        }
        if word.start() < next_line_until {
            found.push(word.range());
        }
    }
    found
}

/// Tells Base64 from words, times, hashes and fields such as `level=INFO`.
fn looks_encoded(word: &str) -> bool {
    let value = word.trim_end_matches('=').rsplit('=').next().unwrap_or_default();
    value.contains(char::is_lowercase) && value.chars().skip(1).any(char::is_uppercase)
}
