//! Prepares text from tokens and responses for pages, logs and the audit log.

use regex::Regex;
use std::{fmt::Display, sync::LazyLock};

const MAX_DETAIL_CHARS: usize = 300;

static INVISIBLE_CHARS: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]";
    Regex::new(pattern).expect("the pattern is tested")
});

/// Removes control and invisible characters, and cuts the text after `max_chars`.
pub(crate) fn printable(text: &str, max_chars: usize) -> String {
    let visible = INVISIBLE_CHARS.replace_all(text, "");
    visible.trim().chars().take(max_chars).collect()
}

/// Returns foreign text as a part of an error message.
pub(crate) fn detail(text: impl Display) -> String {
    printable(&text.to_string(), MAX_DETAIL_CHARS)
}
