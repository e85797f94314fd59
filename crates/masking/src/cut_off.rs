//! Known credentials whose end a program has cut off, as PHP does with the arguments of a frame.
//!
//! Only a start of a fixed length is compared. Otherwise the mask would confirm a guess one
//! character at a time.

use regex::Regex;
use std::{collections::BTreeSet, ops::Range, sync::LazyLock};

/// Follows the start of a credential in a set of values. No text has this noncharacter, so the
/// start alone masks nothing.
const MARK: char = '\u{ffff}';
const RANDOM_START_CHARS: usize = 8;
/// A start such as `postgres` is also a word of other texts.
const WORDY_START_CHARS: usize = 12;
const MAX_KEPT_BYTES: usize = 256;

/// Node puts the ellipsis behind the closing quote, and pytest shows the end of the value again.
static ELLIPSIS: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(?:\\*["'])?(?:\.\.\.+|…)(?P<end>[A-Za-z0-9]*)"#).expect("the pattern is valid"));

/// Returns the value by which [`find`] recognizes a credential.
pub(crate) fn marked_start(value: &str) -> Option<String> {
    let short = first_chars(value, RANDOM_START_CHARS)?;
    let looks_random = short.chars().skip(1).any(|c| c.is_numeric() || c.is_uppercase());
    let start = if looks_random {
        short
    } else {
        first_chars(value, WORDY_START_CHARS)?
    };
    // Other addresses begin like one under a sensitive name.
    (start.len() < value.len() && !value.contains("://")).then(|| format!("{start}{MARK}"))
}

/// Returns the parts of credentials in a text, each with its [`marked_start`] among the `values`.
pub(crate) fn find<'a>(text: &str, values: &'a BTreeSet<String>) -> Vec<(Range<usize>, &'a String)> {
    let (mut found, mut position) = (Vec::new(), 0);
    if values.is_empty() || !(text.contains("...") || text.contains('…')) {
        return found;
    }
    for ellipsis in ELLIPSIS.captures_iter(text) {
        let (Some(whole), Some(end)) = (ellipsis.get(0), ellipsis.name("end")) else {
            continue;
        };
        let earliest = text.ceil_char_boundary(whole.start().saturating_sub(MAX_KEPT_BYTES));
        if let Some((length, start)) = kept_part(&text[position.max(earliest)..whole.start()], values) {
            found.push((whole.start() - length..whole.start(), start));
            found.extend((!end.is_empty()).then(|| (end.range(), start)));
        }
        position = end.start();
    }
    found
}

/// Returns the length of the credential with which a text ends.
fn kept_part<'a>(text: &str, values: &'a BTreeSet<String>) -> Option<(usize, &'a String)> {
    let line = text.rsplit(['\n', '"']).next()?;
    line.char_indices().find_map(|(at, _)| {
        let kept = &line[at..];
        let known = |count| values.get(&format!("{}{MARK}", first_chars(kept, count)?));
        let start = known(RANDOM_START_CHARS).or_else(|| known(WORDY_START_CHARS))?;
        let is_one_value = start.contains(' ') || !kept.contains(' ');
        is_one_value.then_some((kept.len(), start))
    })
}

fn first_chars(text: &str, count: usize) -> Option<&str> {
    let (at, last) = text.char_indices().nth(count - 1)?;
    Some(&text[..at + last.len_utf8()])
}
