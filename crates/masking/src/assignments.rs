//! Values that follow the name of a secret, in the notation of any language.
//!
//! Serialized JSON stays valid: a value never includes the quote that ends a JSON string.

use crate::MASK;
use regex::{Captures, Regex};
use std::sync::LazyLock;

/// Matches a name and all that stands between the name and its value.
static HEAD: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r#"(?xi-u)
        (?: (?P<password> pass(?:word|wd|phrase)(?:_?[12]|_confirmation)? | requirepass | masterauth
              | identified\ (?:with\ \w+\ )?by | (?-i:_PASS|_PWD?) )
          | token | (?:api|access|secret|private)[_-]?key | secret_key_base
          | (?:client|jwt)[_-]?secret | (?-i:_SECRET)
          | (?P<vague> secret | credentials? | (?:\b|_)(?:pass|pwd) ) )
        (?P<close> \\*["']\]? | \] )?
        (?P<separator> [\ \t]*(?:=>|:=|->|=|:)[\ \t]* | ,\ ?(?:\\*["']value\\*["']:\ ?)? | [\ \t]+(?:is:?\ )? )
        (?: (?:[bu]|Some\()? (?P<open> \\*["'`] ) )?"#;
    Regex::new(pattern).expect("the pattern is tested")
});
/// Words that explain an error about a password, besides those that end with "ed" or "ing".
pub(crate) const EXPLANATIONS: &[&str] = &[
    "empty",
    "eof",
    "error",
    "false",
    "forbidden",
    "incorrect",
    "invalid",
    "mismatch",
    "nil",
    "no",
    "none",
    "null",
    "ok",
    "set",
    "timeout",
    "true",
    "unavailable",
    "unknown",
    "unset",
    "wrong",
    "yes",
];
/// Characters that follow the last quote of a string in JSON.
pub(crate) const AFTER_STRING: [char; 7] = [',', ':', '}', ']', ' ', '\r', '\n'];
pub(crate) const MAX_NAME_CHARS: usize = 256;
/// A word is judged by its start, so that a long one with many names takes linear time.
pub(crate) const MAX_JUDGED_BYTES: usize = 256;

/// Returns None if the text has no such value.
pub(crate) fn mask(text: &str) -> Option<String> {
    let (mut masked, mut position) = (String::new(), 0);
    for head in HEAD.captures_iter(text) {
        let range = head.get(0)?.range();
        if range.start >= position
            && let Some(length @ 1..) = value_length(&text[..range.start], &head, &text[range.end..])
        {
            masked.extend([&text[position..range.end], MASK]);
            position = range.end + length;
        }
    }
    (position > 0).then(|| masked + &text[position..])
}

fn value_length(before: &str, head: &Captures<'_>, rest: &str) -> Option<usize> {
    let has = |group: &str| head.name(group).is_some();
    let (spaced, is_password) = (&head["separator"], has("password"));
    let separator = spaced.trim();
    let name = before.bytes().rev().take(MAX_NAME_CHARS);
    let name = name.take_while(|byte| byte.is_ascii_alphanumeric() || b"-_./".contains(byte));
    let prefix = &before[before.len() - name.count()..];
    let start = &rest[..rest.floor_char_boundary(MAX_JUDGED_BYTES)];
    let word = &start[..word_length(start)];
    // The names of Secrets have no capital letters.
    let may_be_name = !word.contains(char::is_uppercase) && head[0].starts_with(['s', 'S', 'c', 'C']);
    if has("vague") && (may_be_name || !is_random(word)) {
        return None;
    }
    if let Some(open) = head.name("open") {
        let is_argument = prefix.starts_with('-') && !rest.starts_with('-');
        let is_value = match separator {
            "," => is_argument && has("close") && !rest[word.len()..].starts_with("\":"),
            "" => is_argument || (!has("close") && (is_password || (is_random(word) && !word.contains('-')))),
            _ => true,
        };
        let is_paired = head.name("close").is_some_and(|close| close.as_str() == open.as_str());
        let ends_string = !is_paired && rest.starts_with(AFTER_STRING);
        return (is_value && !ends_string).then(|| quoted_length(rest, open.as_str()));
    }
    let is_value = match separator {
        // `password= host=db` has an empty value, and a traceback shows `token = read()`.
        "=" | ":=" | "=>" => spaced == separator || (spaced != "= " && !word.contains(['(', '[', '{'])),
        // Opsdeck names a caller as `Ana (api-key: ci-2)`.
        _ if &head[0] == "api-key: " && before.ends_with('(') => false,
        // Paths and images end with such names, too.
        _ if has("close") || prefix.contains('/') || separator.starts_with(',') => false,
        ":" if spaced != separator => is_random(word) || (is_password && is_whole_setting(word, &rest[word.len()..])),
        _ => is_password && is_random(word) && word.starts_with(char::is_alphabetic),
    };
    is_value.then(|| word_length(rest))
}

/// Tells `hunter2` from words, numbers, paths, addresses and the labels in a chain of errors.
pub(crate) fn is_random(word: &str) -> bool {
    let word = word.trim_end_matches(['.', '!', ')']);
    word.len() >= 6
        && word.contains(char::is_alphabetic)
        && word.contains(|c: char| c.is_ascii_digit() || "!@#$%^&*+".contains(c))
        && !word.starts_with(['/', '(', '[', '{', '<', '$'])
        && !word.ends_with(':')
        && !word.contains("://")
}

/// Returns whether a word is all that follows a name, and explains no error.
pub(crate) fn is_whole_setting(word: &str, after: &str) -> bool {
    let word = word.trim_end_matches(['.', '!', ')', ']']).to_lowercase();
    let explains = EXPLANATIONS.contains(&word.as_str()) || word.ends_with("ed") || word.ends_with("ing");
    !explains && !after.starts_with([' ', '\'']) && word.starts_with(char::is_alphanumeric) && !word.ends_with(':')
}

fn word_length(text: &str) -> usize {
    let is_end = |c: char| c.is_whitespace() || "\\\"';".contains(c);
    let starts_setting = |rest: &str| {
        let after_name = rest.trim_start_matches(|c: char| c.is_alphanumeric() || "_-.".contains(c));
        after_name.starts_with(['=', ':']) || rest.chars().next().is_none_or(|c| is_end(c) || c == '&')
    };
    let mut characters = text.char_indices();
    let end = characters.find(|&(at, c)| is_end(c) || (matches!(c, ',' | '&') && starts_setting(&text[at + 1..])));
    let word = &text[..end.map_or(text.len(), |(at, _)| at)];
    if word.contains('{') {
        word.len()
    } else {
        word.trim_end_matches('}').len()
    }
}

/// Returns the length of a value up to its closing quote or the end of its line. `open` is the
/// opening quote with its backslashes.
pub(crate) fn quoted_length(text: &str, open: &str) -> usize {
    let mut backslashes = 0_usize;
    for (at, c) in text.char_indices() {
        let is_escaped = !backslashes.is_multiple_of(2);
        let closes = open.ends_with(c) && (backslashes < open.len() || !is_escaped);
        let ends_string = c == '"' && !is_escaped && (at + 1 == text.len() || text[at + 1..].starts_with(AFTER_STRING));
        if closes || ends_string || c == '\n' || (c == 'n' && is_escaped) {
            return at - backslashes;
        }
        backslashes = if c == '\\' { backslashes + 1 } else { 0 };
    }
    text.len()
}
