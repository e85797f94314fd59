//! Reads the fields of a line in JSON or logfmt.
//!
//! The scanner borrows from the line, and keeps the fields before a damaged one. A runtime splits
//! long lines, and a JSON parser would then return nothing.

use std::borrow::Cow;

use memchr::{memchr, memchr2};

use super::{
    formats::{FORMATS, Field, Level},
    times::LoggedTime,
};

/// The keys of a level that no list can know, such as `l` and `sev`.
const MAX_SHORT_KEY_BYTES: usize = 4;
/// The lines below the first one that the text of a field keeps.
const MAX_FURTHER_LINES: usize = 2;

/// The fields of a line, each with its value as it is written.
#[derive(Clone, Debug)]
pub(super) struct Fields<'a> {
    rest: &'a str,
    is_json: bool,
}

/// The fields with a meaning.
#[derive(Debug)]
pub(super) struct KnownFields<'a> {
    pub level: Option<Level>,
    pub time: Option<LoggedTime<'a>>,
    /// The message, followed by the error.
    pub message: Option<Cow<'a, str>>,
    pub has_error: bool,
}

/// A value with the position of its name in a list. The earliest name wins.
#[derive(Clone, Copy, Debug, Default)]
struct Best<'a>(Option<(usize, &'a str)>);

#[derive(Debug, Default)]
struct Found<'a> {
    level: Option<Level>,
    level_of_short_key: Option<Level>,
    time: Option<LoggedTime<'a>>,
    message: Best<'a>,
    error: Best<'a>,
}

impl<'a> Fields<'a> {
    /// Returns None for plain text.
    pub(super) fn of(text: &'a str) -> Option<Self> {
        if let Some(rest) = text.strip_prefix('{') {
            return rest
                .trim_start()
                .starts_with('"')
                .then_some(Self { rest, is_json: true });
        }
        let key = text.bytes().take_while(|byte| is_key_byte(*byte)).count();
        (key > 0 && text.as_bytes().get(key) == Some(&b'=')).then_some(Self {
            rest: text,
            is_json: false,
        })
    }

    pub(super) fn is_json(&self) -> bool {
        self.is_json
    }

    pub(super) fn known(self) -> KnownFields<'a> {
        let mut found = Found::default();
        found.add(self.clone(), 0);
        let level = found.level.or(found.level_of_short_key);
        let mut message = found.message.0.map(|(_, value)| value);
        if message.is_none() && found.error.0.is_none() && level.is_some() {
            // The message has a name of its own, and is the longest text.
            let texts = self.map(|(_, value)| value).filter(|value| is_sentence(value));
            message = texts.max_by_key(|value| value.len());
        }
        let message = message.map(first_lines);
        let error = found.error.0.map(|(_, value)| first_lines(value));
        KnownFields {
            level,
            time: found.time,
            has_error: error.is_some(),
            message: match (message, error) {
                (Some(message), Some(error)) if !message.contains(&*error) => {
                    Some(format!("{message}: {error}").into())
                }
                (message, error) => message.or(error),
            },
        }
    }
}

impl<'a> Iterator for Fields<'a> {
    type Item = (&'a str, &'a str);

    fn next(&mut self) -> Option<Self::Item> {
        let text = self.rest.trim_start_matches([' ', ',']);
        let (key, rest) = if self.is_json {
            let (key, rest) = split_at_byte(text.strip_prefix('"')?, b'"')?;
            (key, rest.trim_start().strip_prefix(':')?.trim_start())
        } else {
            let (words, rest) = split_at_byte(text, b'=')?;
            let key_start = words
                .bytes()
                .rposition(|byte| byte == b' ')
                .map_or(0, |space| space + 1);
            (words.get(key_start..)?, rest)
        };
        let (value, rest) = rest.split_at_checked(value_length(rest.as_bytes(), self.is_json))?;
        self.rest = rest;
        Some((key, value))
    }
}

impl<'a> Found<'a> {
    fn add(&mut self, fields: Fields<'a>, depth: usize) {
        // A field of the line itself wins against one of a nested object.
        let offset = depth * 100;
        for (key, value) in fields {
            if value.starts_with('{') {
                self.add_object(key, value, depth);
                continue;
            }
            match FORMATS.fields.get(key) {
                Some(Field::Message { rank }) => self.message.offer(offset + rank, value),
                Some(Field::Error { rank }) => self.error.offer(offset + rank, value),
                Some(Field::Level) if depth == 0 => self.level = level_of(value.trim_matches('"')).or(self.level),
                Some(Field::Level) => self.level = self.level.or(level_of(value.trim_matches('"'))),
                Some(Field::Time) if self.time.is_none() => {
                    self.time = LoggedTime::at_start(value.trim_start_matches('"'));
                }
                None if value.starts_with("\"Traceback ") => self.error.offer(usize::MAX, value),
                None if depth == 0 && key.len() <= MAX_SHORT_KEY_BYTES && value.starts_with('"') => {
                    self.level_of_short_key = self.level_of_short_key.or(level_named(value.trim_matches('"')));
                }
                _ => {}
            }
        }
    }

    fn add_object(&mut self, key: &str, object: &'a str, depth: usize) {
        let (Some(mut members), names) = (Fields::of(object), &FORMATS.fields) else {
            return;
        };
        if let Some(Field::Error { rank }) = names.get(key) {
            let is_text = |key: &str| matches!(names.get(key), Some(Field::Message { .. } | Field::Error { .. }));
            if let Some((_, text)) = members.find(|(key, value)| is_text(key) && value.starts_with('"')) {
                self.error.offer(rank, text);
            }
        } else if depth == 0 {
            self.add(members, 1);
        }
    }
}

impl<'a> Best<'a> {
    fn offer(&mut self, rank: usize, value: &'a str) {
        let is_empty = matches!(
            value,
            "" | "\"\"" | "null" | "nil" | "<nil>" | "\"<nil>\"" | "true" | "false" | "[]"
        );
        if !is_empty && self.0.is_none_or(|(best, _)| rank < best) {
            self.0 = Some((rank, value));
        }
    }
}

/// Splits at an ASCII character. For short keys, this is faster than `split_once`.
fn split_at_byte(text: &str, separator: u8) -> Option<(&str, &str)> {
    let position = text.bytes().position(|byte| byte == separator)?;
    Some((text.get(..position)?, text.get(position + 1..)?))
}

fn is_key_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"_.-@".contains(&byte)
}

fn is_sentence(value: &str) -> bool {
    value
        .strip_prefix('"')
        .is_some_and(|text| text.contains(' ') && LoggedTime::at_start(text).is_none())
}

fn level_of(value: &str) -> Option<Level> {
    level_named(value).or_else(|| value.parse().ok().map(Level::of_number))
}

fn level_named(value: &str) -> Option<Level> {
    match value.as_bytes() {
        [letter] => Level::of_letter(letter.to_ascii_uppercase()),
        _ => Level::named(value),
    }
}

/// Returns the length of a string, an object, an array or a plain value. Without its end, it has
/// the rest of the line.
fn value_length(bytes: &[u8], is_json: bool) -> usize {
    let (mut depth, mut position) = (0_usize, 0);
    while let Some(byte) = bytes.get(position) {
        match byte {
            b'"' => position += string_length(&bytes[position + 1..]),
            b'{' | b'[' if is_json => depth += 1,
            b'}' | b']' if depth > 0 => depth -= 1,
            b',' | b'}' if is_json && depth == 0 => return position,
            b' ' if depth == 0 => return position,
            _ => {}
        }
        position += 1;
    }
    bytes.len()
}

/// Returns the length of the rest of a string, with its closing quote.
fn string_length(bytes: &[u8]) -> usize {
    let mut length = 0;
    while let Some(found) = bytes.get(length..).and_then(|rest| memchr2(b'"', b'\\', rest)) {
        length += found + 1;
        if bytes[length - 1] == b'"' {
            return length;
        }
        length += 1;
    }
    bytes.len()
}

/// Returns the text of a value without its quotes and escapes.
pub(super) fn unquote(value: &str) -> Cow<'_, str> {
    let Some(text) = value.strip_prefix('"') else {
        return value.into();
    };
    let text = text.strip_suffix('"').unwrap_or(text);
    if memchr(b'\\', text.as_bytes()).is_none() {
        return text.into();
    }
    serde_json::from_str::<String>(value).map_or(text.into(), Cow::Owned)
}

/// Returns the lines of a value that tell what has happened. The others are a stack trace.
fn first_lines(value: &str) -> Cow<'_, str> {
    let text = unquote(value);
    if memchr(b'\n', text.as_bytes()).is_none() {
        return text;
    }
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    if text.starts_with("Traceback ") {
        return lines.next_back().unwrap_or_default().trim().to_owned().into();
    }
    let is_cause = |line: &&str| line.starts_with("Caused by: ") || line.trim_start().starts_with("---> ");
    let first = lines.next().unwrap_or_default();
    let is_message = |line: &&str| !is_cause(line) && !line.trim_start().starts_with("at ") && !line.starts_with('\t');
    let further = lines.clone().take_while(is_message).take(MAX_FURTHER_LINES);
    let parts = [first].into_iter().chain(further).chain(lines.rfind(is_cause));
    parts.map(str::trim).collect::<Vec<_>>().join(" ").into()
}
