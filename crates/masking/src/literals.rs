//! Strings in the notation of any language, also inside serialized JSON.
//!
//! A string never includes the quote that ends a JSON string, so masked JSON stays valid.

use crate::assignments::{AFTER_STRING, quoted_length};
use std::ops::Range;

/// The backslashes before a quote in three layers of JSON.
const MAX_BACKSLASHES: usize = 7;

pub(crate) struct Literal {
    /// The text between the quotes.
    pub content: Range<usize>,
    /// The position behind the closing quote. None if the line ends before it.
    pub end: Option<usize>,
}

impl Literal {
    /// Reads the string that starts at a position.
    pub(crate) fn at(text: &str, position: usize) -> Option<Self> {
        // Python puts the type of a string before its quote.
        let opening = text[position..].strip_prefix(['b', 'u']).unwrap_or(&text[position..]);
        let backslashes = opening.bytes().take_while(|byte| *byte == b'\\').count();
        let rest = opening[backslashes..].strip_prefix(['"', '\''])?;
        let quote = &opening[..=backslashes];
        if backslashes > MAX_BACKSLASHES || (quote.ends_with('"') && rest.starts_with(AFTER_STRING)) {
            return None;
        }
        let start = text.len() - rest.len();
        let mut length = quoted_length(rest, quote);
        // PHP does not escape the quotes in an argument.
        if quote == "'"
            && let Some(more) = rest[length..].strip_prefix('\'')
            && !more.starts_with([',', ')', ']', ' ', '\n'])
        {
            let more_length = quoted_length(more, quote);
            if ["',", "')"].iter().any(|end| more[more_length..].starts_with(end)) {
                length += 1 + more_length;
            }
        }
        Some(Self {
            content: start..start + length,
            end: rest[length..].starts_with(quote).then(|| start + length + quote.len()),
        })
    }
}

/// Returns the position behind spaces and line breaks, which can be escaped.
pub(crate) fn skip_space(text: &str, position: usize) -> usize {
    let mut rest = text[position..].trim_start();
    while rest.starts_with('\\')
        && let Some(after) = rest.trim_start_matches('\\').strip_prefix(['n', 'r', 't'])
    {
        rest = after.trim_start();
    }
    text.len() - rest.len()
}

/// Returns the position of the next element, if a comma follows the one that ends at a position.
pub(crate) fn next_element(text: &str, position: usize) -> Option<usize> {
    let comma = skip_space(text, position);
    text[comma..].starts_with(',').then(|| skip_space(text, comma + 1))
}
