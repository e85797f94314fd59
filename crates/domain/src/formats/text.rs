//! Makes texts of clusters and people fit for storing and showing.

pub use opsdeck_diagnosis::{GAP, shorten_middle};

use crate::masking;
use regex::Regex;
use std::{borrow::Cow, sync::LazyLock};

/// Colors of a terminal, and control characters other than line breaks and tabs.
static CONTROL_CHARACTERS: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"\x1b\[[0-9;?]*[A-Za-z]|[\x00-\x08\x0b-\x1f\x7f]";
    Regex::new(pattern).expect("a valid pattern")
});

/// Returns a text without credentials and control characters.
pub(crate) fn clean(text: &str) -> String {
    // Colors can separate the name of a credential from its value.
    masking::text(&printable(text)).into_owned()
}

/// Returns a text without colors and control characters. Line breaks and tabs stay.
pub fn printable(text: &str) -> Cow<'_, str> {
    CONTROL_CHARACTERS.replace_all(text, "")
}

/// Returns the text of a person as one line, without the invisible characters of a pasted text.
pub fn typed_line(text: &str) -> String {
    visible(text).split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Like [`printable`], and also removes the control characters of Unicode and changes of direction.
pub fn visible(text: &str) -> String {
    let is_hidden = |c: char| is_directional(c) || (c.is_control() && !c.is_whitespace());
    printable(text).replace(is_hidden, "")
}

/// Returns true for the characters that change the direction of the text that follows them.
pub fn is_directional(c: char) -> bool {
    matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Cuts a text after `max_chars` characters.
pub fn shorten(text: &str, max_chars: usize) -> String {
    match text.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Returns a model's text as one line without mentions, tags or links. A log line can dictate that
/// text, and chats and mail programs link even the bare name of a host.
pub fn inert(text: &str) -> String {
    let line = clean(text).split_whitespace().collect::<Vec<_>>().join(" ");
    let mut inert = String::with_capacity(line.len());
    for (position, character) in line.char_indices() {
        let rest = &line[position + character.len_utf8()..];
        match character {
            '.' if rest.starts_with(char::is_alphabetic) => inert.push_str("[.]"),
            ':' if rest.starts_with("//") => inert.push_str("[:]"),
            '@' => inert.push_str("[at]"),
            '<' => inert.push('‹'),
            '(' if inert.ends_with(']') => inert.push_str(" ("),
            _ => inert.push(character),
        }
    }
    inert
}
