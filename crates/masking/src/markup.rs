//! Credentials in the elements and attributes of XML and HTML.
//!
//! Serialized JSON stays valid: a value never includes the quote that ends a JSON string.

use crate::{MASK, assignments::AFTER_STRING, is_sensitive_name};
use regex::Regex;
use std::{ops::Range, sync::LazyLock};

// Go escapes angle brackets in JSON, and SOAP escapes the documents that it carries.
const OPEN: &str = r"(?:<|\\+u003[cC]|&lt;)";
const CLOSE: &str = r"(?:>|\\+u003[eE]|&gt;)";
const SPACE: &str = r"(?:[ \t\r\n]|\\+[nrt])";
const NAME: &str = r"[A-Za-z_][A-Za-z0-9_:.-]*";

static TAG: LazyLock<Regex> = LazyLock::new(|| regex(&format!("{OPEN}({NAME})")));
static ATTRIBUTE: LazyLock<Regex> = LazyLock::new(|| {
    regex(&format!(
        r#"^{SPACE}+({NAME}) ?= ?(?:\\*"([^"\n]*?)\\*"|'([^'"\n]*)'|&quot;([^"\n]*?)&quot;)"#
    ))
});
/// Matches the end of a start tag, and the text up to the next tag.
static CONTENT: LazyLock<Regex> = LazyLock::new(|| {
    regex(&format!(
        r"(?s)^{SPACE}*{CLOSE}{SPACE}*(?:{OPEN}!\[CDATA\[(.*?)(?:\]\]|$)|(.*?){SPACE}*{OPEN}(\\*/)?)"
    ))
});
/// Bytes in which the end of an attribute or element is searched, so that the time stays linear.
const MAX_VALUE_BYTES: usize = 8 << 10;

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is tested")
}

/// Returns None if the text has no such credential.
pub(crate) fn mask(text: &str) -> Option<String> {
    let (mut masked, mut position) = (String::new(), 0);
    for range in secrets(text) {
        let value = &text[range.clone()];
        if range.start >= position && !matches!(value, "" | "true" | "false") {
            masked.extend([&text[position..range.start], MASK]);
            position = range.end;
        }
    }
    (position > 0).then(|| masked + &text[position..])
}

fn secrets(text: &str) -> Vec<Range<usize>> {
    let (mut found, mut is_value_secret, mut position) = (Vec::new(), false, 0);
    for name in TAG.captures_iter(text).filter_map(|tag| tag.get(1)) {
        if name.start() < position {
            continue;
        }
        let (attributes, end) = attributes(text, name.end());
        position = end;
        let is_name = |name: &str| ["name", "key"].iter().any(|end| name.to_lowercase().ends_with(end));
        let is_value = |name: &str| name.to_lowercase().ends_with("value") || name == "string";
        // <property name="password" value="…"/>
        let is_named = attributes
            .iter()
            .any(|(name, value)| is_name(name) && !is_secret(name) && is_secret(&text[value.clone()]));
        let secret = attributes
            .into_iter()
            .filter(|(name, _)| is_secret(name) || (is_named && is_value(name)));
        found.extend(secret.map(|(_, value)| value));

        let name = name.as_str();
        let holds_secret = is_secret(name) || is_named || (is_value_secret && is_value(name));
        is_value_secret = false;
        if (holds_secret || is_name(name))
            && let Some(content) = content(text, end)
        {
            // <name>password</name><value>…</value>, or <password><value>…</value></password>
            is_value_secret = if holds_secret {
                content.is_empty()
            } else {
                is_secret(&text[content.clone()])
            };
            if holds_secret {
                position = content.end;
                found.push(content);
            }
        }
    }
    found
}

fn is_secret(name: &str) -> bool {
    let local = name.rsplit(':').next().unwrap_or(name);
    // In objects of Kubernetes, these two are a reference and a directory.
    let is_plain = ["secret", "pwd"].iter().any(|it| local.eq_ignore_ascii_case(it));
    !name.starts_with("xmlns") && !name.contains(' ') && (is_plain || is_sensitive_name(local))
}

fn window(text: &str, start: usize) -> &str {
    &text[start..text.floor_char_boundary(start + MAX_VALUE_BYTES)]
}

/// Returns the names and values of the attributes that begin at `start`, and their end.
fn attributes(text: &str, mut start: usize) -> (Vec<(&str, Range<usize>)>, usize) {
    let mut all = Vec::new();
    while let Some(found) = ATTRIBUTE.captures(window(text, start))
        && let Some((name, value)) = found.get(1).zip(found.iter().skip(2).flatten().next())
    {
        let range = start + value.start()..start + value.end();
        if text[..range.start].ends_with('"') && value.as_str().starts_with(AFTER_STRING) {
            break;
        }
        all.push((name.as_str(), range));
        start += found[0].len();
    }
    (all, start)
}

/// Returns the text of an element. A placeholder such as `<password>` has no end tag, and no text.
fn content(text: &str, start: usize) -> Option<Range<usize>> {
    let found = CONTENT.captures(window(text, start))?;
    let is_closed = found.get(3).is_some();
    let value = found.get(1).or(found.get(2).filter(|it| is_closed || it.is_empty()))?;
    let start = start + value.start();
    let ends_string = |&(at, _): &(usize, &str)| {
        let backslashes = value.as_str()[..at].bytes().rev().take_while(|byte| *byte == b'\\');
        backslashes.count().is_multiple_of(2) && text[start + at + 1..].starts_with(AFTER_STRING)
    };
    let end = value.as_str().match_indices('"').find(ends_string);
    let value = &value.as_str()[..end.map_or(value.len(), |(at, _)| at)];
    Some(start..start + value.trim_end_matches('\\').len())
}
