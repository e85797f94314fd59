//! Splits a line into its time, its level and its message.

use std::borrow::Cow;

use jiff::Timestamp;
use memchr::memchr;

pub use super::formats::Level;
use super::{
    fields::Fields,
    formats::{FORMATS, Header},
    requests::Request,
    times::{Clock, LoggedTime},
};

/// The rest of a longer line is not read.
pub const MAX_LINE_BYTES: usize = 16 * 1024;
/// The level follows the time, the thread and similar fields.
const MAX_WORDS_BEFORE_LEVEL: usize = 8;
/// A longer line in logfmt is quoted without its other fields.
const MAX_QUOTED_FIELDS_BYTES: usize = 250;
const MAX_PREFIXES: usize = 4;
/// Begins the code of a color.
const ESCAPE: u8 = 0x1b;

/// One line of a log.
#[derive(Clone, Debug)]
pub(crate) struct Line<'a> {
    /// Only a time with a date and a zone.
    pub time: Option<Timestamp>,
    pub clock: Option<Clock>,
    pub level: Option<Level>,
    /// The line as the program has written it, with its indentation and without colors.
    pub text: Cow<'a, str>,
    /// The text without time, level and source. Of fields, it has the message and the error.
    pub message: Cow<'a, str>,
    /// True if the program has written a time or a level, and so has begun a new record.
    pub has_header: bool,
    /// True if people would rather read the message than the text.
    is_verbose: bool,
}

impl<'a> Line<'a> {
    pub(crate) fn parse(line: &'a str) -> Self {
        let line = &line[..line.floor_char_boundary(MAX_LINE_BYTES)];
        if memchr(ESCAPE, line.as_bytes()).is_some() {
            return Line::parse_plain(&without_colors(line)).into_owned();
        }
        Self::parse_plain(line)
    }

    fn parse_plain(line: &'a str) -> Self {
        let (outer_time, text) = strip_prefixes(line.trim_end());
        let trimmed = text.trim_start();
        let (mut message, mut is_verbose) = (None, false);
        let mut header = Header {
            time: None,
            level: None,
            rest: trimmed,
        };
        if let Some(fields) = Fields::of(trimmed) {
            let is_json = fields.is_json();
            let known = fields.known();
            is_verbose = is_json || (known.has_error && text.len() > MAX_QUOTED_FIELDS_BYTES);
            (header.time, header.level, message) = (known.time, known.level, known.message);
            // Some libraries log each response at one level, also with its error.
            let has_failed = || Request::of(trimmed).status.is_some_and(|status| status >= 500);
            if known.has_error && header.level != Some(Level::Fatal) && has_failed() {
                header.level = Some(Level::Error);
            }
            // A collector wraps the line of a program.
            if let (None, Some(wrapped)) = (header.level, &message) {
                let inner = read_header(wrapped, false);
                header.level = inner.level;
                if inner.level.is_some() {
                    message = Some(inner.rest.to_owned().into());
                }
            }
        } else {
            header = read_header(trimmed, outer_time.is_some());
        }
        let time = outer_time.or(header.time);
        Self {
            time: outer_time
                .and_then(LoggedTime::timestamp)
                .or_else(|| header.time?.timestamp()),
            clock: time.map(LoggedTime::clock),
            level: header.level,
            text: text.into(),
            has_header: header.time.is_some() || header.level.is_some() || message.is_some(),
            message: message.unwrap_or(header.rest.into()),
            is_verbose,
        }
    }

    pub(super) fn into_owned(self) -> Line<'static> {
        Line {
            time: self.time,
            clock: self.clock,
            level: self.level,
            text: self.text.into_owned().into(),
            message: self.message.into_owned().into(),
            has_header: self.has_header,
            is_verbose: self.is_verbose,
        }
    }

    /// Returns the line for people.
    pub(crate) fn readable(&self) -> &str {
        if self.is_verbose {
            self.message.trim()
        } else {
            self.text.trim()
        }
    }

    pub(super) fn indentation(&self) -> usize {
        let blanks = self.text.bytes().take_while(|byte| matches!(byte, b' ' | b'\t'));
        blanks.map(|byte| if byte == b'\t' { 4 } else { 1 }).sum()
    }
}

/// Splits off the time that `kubectl logs --timestamps` puts in front of a line.
pub fn split_time(line: &str) -> (Option<Timestamp>, &str) {
    let (first, rest) = line.split_once(' ').unwrap_or((line, ""));
    // Most lines have no time, and a failed parse is slow.
    let can_be_time = first.as_bytes().get(10) == Some(&b'T');
    match can_be_time.then(|| first.parse().ok()).flatten() {
        Some(time) => (Some(time), rest),
        None => (None, line),
    }
}

/// Returns the time of the runtime, and the text of the program.
fn strip_prefixes(mut text: &str) -> (Option<LoggedTime<'_>>, &str) {
    let mut time = None;
    for _ in 0..MAX_PREFIXES {
        if time.is_none()
            && let Some((own, rest)) = runtime_time(text)
        {
            (time, text) = (Some(own), rest);
        }
        let Some(prefix) = FORMATS.prefixes.read(text) else {
            break;
        };
        (time, text) = (time.or(prefix.time), prefix.rest);
    }
    (time, text)
}

fn runtime_time(text: &str) -> Option<(LoggedTime<'_>, &str)> {
    if text.as_bytes().get(10) != Some(&b'T') {
        return None;
    }
    let time = LoggedTime::at_start(text)?;
    let rest = text.get(time.len()..)?;
    let rest = rest.strip_prefix([' ', '\t']).or(rest.is_empty().then_some(rest))?;
    Some((time, rest))
}

fn read_header(text: &str, follows_time: bool) -> Header<'_> {
    let described = FORMATS.headers.read(text);
    let mut header = described.unwrap_or_else(|| find_level(text, follows_time));
    while let Some((time, rest)) = strip_label(header.rest) {
        (header.time, header.rest) = (header.time.or(time), rest);
    }
    header.rest = header.rest.trim_start();
    header
}

/// Looks for the level among the first words of a line in an unknown format.
fn find_level(text: &str, mut follows_time: bool) -> Header<'_> {
    let mut header = Header {
        time: None,
        level: None,
        rest: text,
    };
    let mut rest = text;
    for position in 0..MAX_WORDS_BEFORE_LEVEL {
        if let Some((time, after)) = strip_time(rest) {
            header.time = header.time.or(Some(time));
            (rest, follows_time) = (after.trim_start(), true);
        }
        let (word, after) = split_word(rest);
        let is_column = follows_time || after.starts_with('\t') || after.starts_with("  ");
        if let Some(level) = level_of_word(word, position == 0, is_column) {
            header.level = Some(level);
            // "cannot open the store: error: locked" keeps its start.
            let is_in_sentence = position > 0 && word.ends_with(':') && word.contains(char::is_lowercase);
            let has_only_level = word
                .trim_end_matches([':', ']', '|', '>'])
                .bytes()
                .all(|byte| byte != b':');
            if !is_in_sentence && has_only_level {
                header.rest = after;
            }
            break;
        }
        (rest, follows_time) = (after.trim_start(), false);
    }
    header
}

fn split_word(text: &str) -> (&str, &str) {
    let length = text.bytes().position(|byte| matches!(byte, b' ' | b'\t'));
    text.split_at(length.unwrap_or(text.len()))
}

fn strip_time(text: &str) -> Option<(LoggedTime<'_>, &str)> {
    let text = text.strip_prefix('[').unwrap_or(text);
    let time = LoggedTime::at_start(text)?;
    let rest = text.get(time.len()..)?;
    Some((time, rest.strip_prefix([']', ':']).unwrap_or(rest)))
}

/// Removes a time, a thread, a place in the source or a separator from the start of a message.
fn strip_label(text: &str) -> Option<(Option<LoggedTime<'_>>, &str)> {
    let text = text.trim_start();
    if let Some((time, rest)) = strip_time(text) {
        return Some((Some(time), rest));
    }
    if text.starts_with('[') {
        let (_, rest) = text.split_once(']')?;
        return (rest.len() > 1).then_some((None, rest));
    }
    let (word, rest) = split_word(text);
    let is_column = rest.starts_with('\t');
    let rest = rest.get(1..)?;
    let has_dot = word.bytes().any(|byte| byte == b'.');
    let is_logger = has_dot && matches!(rest.trim_start().as_bytes(), [b':' | b'-' | b'>', b' ', ..]);
    let has_no_letter = !word.bytes().any(|byte| byte.is_ascii_alphabetic() || !byte.is_ascii());
    let is_source = has_dot
        && word
            .rsplit_once(':')
            .is_some_and(|(_, line)| line.parse::<u32>().is_ok());
    // The arrow marks an inner exception of .NET, and `#1` a frame.
    let is_marker = word == "--->" || word.starts_with('#');
    let is_label = is_column || is_logger || (has_no_letter && !is_marker) || (is_source && !has_no_letter);
    is_label.then_some((None, rest))
}

/// Reads `ERROR`, `[error]`, `error:` and `level=error`, but not the word in a sentence.
fn level_of_word(word: &str, is_first: bool, is_column: bool) -> Option<Level> {
    if let Some(name) = word.strip_prefix("level=").or(word.strip_prefix("lvl=")) {
        return Level::named(name.trim_matches('"'));
    }
    let word = word.trim_start_matches(['[', '|', '<']);
    let length = word.bytes().take_while(u8::is_ascii_alphabetic).count();
    let (name, rest) = word.split_at(length);
    let is_upper_case = !name.contains(|c: char| c.is_ascii_lowercase()) && !rest.starts_with(['_', '=']);
    let is_bare =
        is_column && rest.is_empty() && matches!(name, "debug" | "info" | "warn" | "warning" | "error" | "fatal");
    if !is_upper_case && !is_bare && !rest.starts_with([':', ']', '>']) {
        return None;
    }
    let level = Level::named(name)?;
    // "cannot open log: permission denied" has no level.
    let is_in_sentence = !is_upper_case && rest.starts_with(':') && !is_first && level == Level::Info;
    (!is_in_sentence).then_some(level)
}

pub(crate) fn without_colors(text: &str) -> String {
    let mut parts = text.split("\x1b[");
    let start = parts.next().unwrap_or_default();
    let rest = parts.map(|part| {
        let part = part.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';');
        part.strip_prefix('m').unwrap_or(part)
    });
    [start].into_iter().chain(rest).collect()
}

/// Returns whether a line begins the help text of a program.
pub(crate) fn is_usage(text: &str) -> bool {
    let is_heading = text.get(..6).is_some_and(|start| start.eq_ignore_ascii_case("usage:"));
    is_heading || (text.starts_with("Usage of ") && text.split(' ').nth(2).is_some_and(|it| it.ends_with(':')))
}

/// Recognizes the line in which a JVM repeats its options, such as `-XX:+ExitOnOutOfMemoryError`.
pub(crate) fn is_echo_of_options(text: &str) -> bool {
    let rest = text.trim_start_matches("NOTE: ").strip_prefix("Picked up ");
    rest.is_some_and(|rest| rest.contains("_OPTIONS:"))
}
