//! Reads the fields of a line in JSON or logfmt.
//!
//! The scanner borrows from the line, and keeps the fields before a damaged one. A runtime splits
//! long lines, and a JSON parser would then return nothing.

use std::borrow::Cow;

use super::{
    formats::{FORMATS, Level, position_in},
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
            let (key, rest) = text.strip_prefix('"')?.split_once('"')?;
            (key, rest.trim_start().strip_prefix(':')?.trim_start())
        } else {
            let (words, rest) = text.split_once('=')?;
            (words.rsplit(' ').next()?, rest)
        };
        let (value, rest) = rest.split_at_checked(value_length(rest.as_bytes(), self.is_json))?;
        self.rest = rest;
        Some((key, value))
    }
}

impl<'a> Found<'a> {
    fn add(&mut self, fields: Fields<'a>, depth: usize) {
        let names = &FORMATS.fields;
        // A field of the line itself wins against one of a nested object.
        let offset = depth * 100;
        for (key, value) in fields {
            if value.starts_with('{') {
                self.add_object(key, value, depth);
            } else if let Some(position) = position_in(&names.message, key) {
                self.message.offer(offset + position, value);
            } else if let Some(position) = position_in(&names.error, key) {
                self.error.offer(offset + position, value);
            } else if position_in(&names.level, key).is_some() {
                let level = level_of(value.trim_matches('"'));
                self.level = if depth == 0 {
                    level.or(self.level)
                } else {
                    self.level.or(level)
                };
            } else if self.time.is_none() && position_in(&names.time, key).is_some() {
                self.time = LoggedTime::at_start(value.trim_start_matches('"'));
            } else if depth == 0 && key.len() <= MAX_SHORT_KEY_BYTES && value.starts_with('"') {
                self.level_of_short_key = self.level_of_short_key.or(level_named(value.trim_matches('"')));
            }
        }
    }

    fn add_object(&mut self, key: &str, object: &'a str, depth: usize) {
        let (Some(mut members), names) = (Fields::of(object), &FORMATS.fields) else {
            return;
        };
        if let Some(position) = position_in(&names.error, key) {
            let is_text = |key: &str| {
                position_in(&names.message, key)
                    .or(position_in(&names.error, key))
                    .is_some()
            };
            if let Some((_, text)) = members.find(|(key, value)| is_text(key) && value.starts_with('"')) {
                self.error.offer(position, text);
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
    let (mut depth, mut is_in_string, mut is_escaped) = (0_usize, false, false);
    for (position, byte) in bytes.iter().enumerate() {
        if is_in_string {
            is_in_string = is_escaped || *byte != b'"';
            is_escaped = !is_escaped && *byte == b'\\';
            continue;
        }
        match byte {
            b'"' => is_in_string = true,
            b'{' | b'[' if is_json => depth += 1,
            b'}' | b']' if depth > 0 => depth -= 1,
            b',' | b'}' if is_json && depth == 0 => return position,
            b' ' if depth == 0 => return position,
            _ => {}
        }
    }
    bytes.len()
}

/// Returns the text of a value without its quotes and escapes.
pub(super) fn unquote(value: &str) -> Cow<'_, str> {
    let Some(text) = value.strip_prefix('"') else {
        return value.into();
    };
    let text = text.strip_suffix('"').unwrap_or(text);
    if !text.contains('\\') {
        return text.into();
    }
    serde_json::from_str::<String>(value).map_or(text.into(), Cow::Owned)
}

/// Returns the lines of a value that tell what has happened. The others are a stack trace.
fn first_lines(value: &str) -> Cow<'_, str> {
    let text = unquote(value);
    if !text.contains('\n') {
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
