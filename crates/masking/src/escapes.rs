//! Reads through the escapes of JSON. Each logger escapes other characters, such as `&` or `/`.

use regex::Regex;
use std::{ops::Range, sync::LazyLock};

static ESCAPE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"\\(?:u[0-9a-fA-F]{4}|["/\\])"#).expect("the pattern is tested"));

pub(crate) struct Unescaped {
    pub text: String,
    /// The end of each escape, in `text` and in the original.
    ends: Vec<(usize, usize)>,
}

impl Unescaped {
    /// Returns None if the text has only the escapes that JSON requires.
    pub(crate) fn of(original: &str) -> Option<Self> {
        if !original.contains(r"\u") && !original.contains(r"\/") {
            return None;
        }
        let (mut text, mut ends, mut position) = (String::new(), Vec::new(), 0);
        for escape in ESCAPE.find_iter(original) {
            let character = match escape.as_str().strip_prefix(r"\u") {
                Some(digits) => u32::from_str_radix(digits, 16).ok().and_then(char::from_u32),
                None => escape.as_str().chars().next_back(),
            };
            text.push_str(&original[position..escape.start()]);
            text.push(character.unwrap_or(char::REPLACEMENT_CHARACTER));
            position = escape.end();
            ends.push((text.len(), position));
        }
        text.push_str(&original[position..]);
        Some(Self { text, ends })
    }

    /// Returns the place of a part of `text` in the original.
    pub(crate) fn original_range(&self, range: Range<usize>) -> Range<usize> {
        let original = |position: usize| {
            let earlier = &self.ends[..self.ends.partition_point(|(end, _)| *end <= position)];
            earlier
                .last()
                .map_or(position, |(end, original)| original + position - end)
        };
        original(range.start)..original(range.end)
    }
}
