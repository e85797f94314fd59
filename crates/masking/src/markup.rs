//! Credentials in the elements and attributes of XML and HTML.
//!
//! Serialized JSON stays valid: a value never includes the quote that ends a JSON string.

use crate::{MASK, assignments::AFTER_STRING, is_sensitive_name};
use regex::Regex;
use std::{cell::LazyCell, collections::BTreeMap, ops::Range, sync::LazyLock};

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
static ANY_TAG: LazyLock<Regex> = LazyLock::new(|| regex(&format!(r"{OPEN}(\\*/)?({NAME})")));
/// Matches the end of a start tag, and what stands before the text of its element.
static BEFORE_TEXT: LazyLock<Regex> =
    LazyLock::new(|| regex(&format!(r"^{SPACE}*{CLOSE}({SPACE}*)({OPEN}!\[CDATA\[)?")));
static OPENING: LazyLock<Regex> = LazyLock::new(|| regex(&format!(r"{OPEN}(?:\\*/)?")));
static CLOSING: LazyLock<Regex> = LazyLock::new(|| regex(CLOSE));
static LAST_SPACE: LazyLock<Regex> = LazyLock::new(|| regex(&format!("{SPACE}+$")));
/// Characters that follow a placeholder, as in `<user>:<password>@<host>`.
const AFTER_PLACEHOLDER: &str = "@:/,.;?&|'`()[]}>";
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
    let tags = LazyCell::new(|| all_tags(text));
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
        // <name>password</name><value>…</value>, or <password><value>…</value></password>
        if holds_secret {
            if let Some(content) = content(text, end, end_tag(&tags, name, end)) {
                is_value_secret = content.is_empty();
                position = content.end;
                found.push(content);
            }
        } else if is_name(name) {
            is_value_secret = name_in_element(text, end).is_some_and(is_secret);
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

/// Returns the name and position of each tag, and whether it is an end tag.
fn all_tags(text: &str) -> BTreeMap<(&str, usize), bool> {
    let tags = ANY_TAG.captures_iter(text);
    tags.filter_map(|tag| Some(((tag.get(2)?.as_str(), tag.get(0)?.start()), tag.get(1).is_some())))
        .collect()
}

/// Returns the position of the next tag with a name, if it is an end tag.
fn end_tag<'a>(tags: &BTreeMap<(&'a str, usize), bool>, name: &'a str, start: usize) -> Option<usize> {
    let (&(_, at), &is_end) = tags.range((name, start)..(name, start + MAX_VALUE_BYTES)).next()?;
    is_end.then_some(at)
}

/// Returns the text of an element that holds a name, and thus no tags.
fn name_in_element(text: &str, start: usize) -> Option<&str> {
    let rest = window(text, start);
    let rest = &rest[BEFORE_TEXT.find(rest)?.end()..];
    let next = OPENING.find(rest)?;
    let name = without_last_space(&rest[..next.start()]).split("]]").next()?;
    next.as_str().ends_with('/').then_some(name)
}

/// Returns the text of an element, which is empty if it has children. A placeholder such as
/// `<password>` has no end tag, and no word directly after it.
fn content(text: &str, start: usize, end_tag: Option<usize>) -> Option<Range<usize>> {
    let before = BEFORE_TEXT.captures(window(text, start))?;
    let start = start + before[0].len();
    let rest = window(text, start);
    let ends_string = |at: usize| {
        let backslashes = rest[..at].bytes().rev().take_while(|byte| *byte == b'\\');
        rest[at..].starts_with('"')
            && backslashes.count().is_multiple_of(2)
            && text[start + at + 1..].starts_with(AFTER_STRING)
    };
    let range = |length: usize| Some(start..start + rest[..length].trim_end_matches('\\').len());
    if before.get(2).is_some() {
        let mut ends = rest.match_indices(['"', ']']).map(|(at, _)| at);
        let end = ends.find(|at| rest[*at..].starts_with("]]") || ends_string(*at));
        return range(end.unwrap_or(rest.len()));
    }
    let closed = end_tag.and_then(|end| rest.get(..end.checked_sub(start)?));
    let next = OPENING.find(rest);
    if next.is_some_and(|next| next.start() == 0) && closed.is_none_or(|value| CLOSING.is_match(value)) {
        return range(0);
    }
    let other_end = next.filter(|next| next.as_str().ends_with('/'));
    if let Some(value) = closed.or(other_end.map(|end| &rest[..end.start()])) {
        let end = value.match_indices('"').map(|(at, _)| at).find(|at| ends_string(*at));
        return range(end.unwrap_or_else(|| without_last_space(value).len()));
    }
    if !before[1].is_empty() || rest.starts_with(|c: char| AFTER_PLACEHOLDER.contains(c)) {
        return None;
    }
    let word = rest
        .split(|c: char| c.is_whitespace() || c == '"' || c == '\\')
        .next()?;
    if word.is_empty() { None } else { range(word.len()) }
}

fn without_last_space(text: &str) -> &str {
    &text[..LAST_SPACE.find(text).map_or(text.len(), |space| space.start())]
}
