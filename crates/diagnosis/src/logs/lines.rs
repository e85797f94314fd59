//! The parts of a log line in the common formats: plain text, JSON, logfmt and klog.

use jiff::Timestamp;
use serde_json::{Map, Value};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Level {
    Info,
    Warning,
    Error,
    Fatal,
}

const LEVELS: &[(Level, &[&str])] = &[
    (
        Level::Info,
        &[
            "trace",
            "debug",
            "dbg",
            "info",
            "inf",
            "information",
            "log",
            "note",
            "notice",
        ],
    ),
    (Level::Warning, &["warn", "warning", "wrn"]),
    (Level::Error, &["error", "erro", "err", "fail", "severe"]),
    (
        Level::Fatal,
        &["fatal", "fata", "ftl", "panic", "crit", "critical", "alert", "emerg"],
    ),
];
/// The level follows the time, the thread and similar fields.
const MAX_WORDS_BEFORE_LEVEL: usize = 8;

const LEVEL_FIELDS: &[&str] = &["level", "severity", "lvl", "levelname", "log.level", "@level", "@l"];
const MESSAGE_FIELDS: &[&str] = &["msg", "message", "@message", "@m", "event"];
const ERROR_FIELDS: &[&str] = &["error", "err", "exception", "error.message", "@x"];

/// Splits off the time that `kubectl logs --timestamps` puts in front of a line.
pub(crate) fn split_time(line: &str) -> (Option<Timestamp>, &str) {
    let (first, rest) = line.split_once(' ').unwrap_or((line, ""));
    // Most lines have no time, and a failed parse is slow.
    let can_be_time = first.as_bytes().get(10) == Some(&b'T');
    match can_be_time.then(|| first.parse().ok()).flatten() {
        Some(time) => (Some(time), rest),
        None => (None, line),
    }
}

/// Returns the level of a line without time, if it states one.
pub(crate) fn level(text: &str) -> Option<Level> {
    if let Some(fields) = json_fields(text) {
        return match LEVEL_FIELDS.iter().find_map(|name| fields.get(*name))? {
            Value::String(name) => level_named(name),
            // pino and Bunyan
            number => Some(match number.as_u64()? {
                60.. => Level::Fatal,
                50.. => Level::Error,
                40.. => Level::Warning,
                _ => Level::Info,
            }),
        };
    }
    let text = without_colors(text);
    let mut words = text.split_whitespace().take(MAX_WORDS_BEFORE_LEVEL).enumerate();
    klog_level(&text).or_else(|| words.find_map(|(position, word)| level_of_word(word, position == 0)))
}

/// Reads the start of `E0102 15:04:05.000000`.
fn klog_level(text: &str) -> Option<Level> {
    let [letter, date @ .., b' '] = text.as_bytes().get(..6)? else {
        return None;
    };
    match letter {
        _ if !date.iter().all(u8::is_ascii_digit) => None,
        b'I' => Some(Level::Info),
        b'W' => Some(Level::Warning),
        b'E' => Some(Level::Error),
        b'F' => Some(Level::Fatal),
        _ => None,
    }
}

/// Reads `ERROR`, `[error]`, `error:` and `level=error`, but not the word in a sentence.
fn level_of_word(word: &str, is_first: bool) -> Option<Level> {
    if let Some(name) = word.strip_prefix("level=").or(word.strip_prefix("lvl=")) {
        return level_named(name.trim_matches('"'));
    }
    let word = word.trim_start_matches(['[', '|']);
    let rest = word.trim_start_matches(|c: char| c.is_ascii_alphabetic());
    let name = word.strip_suffix(rest)?;
    let is_upper_case = !name.contains(|c: char| c.is_ascii_lowercase()) && !rest.starts_with(['_', '=']);
    let level = level_named(name)?;
    // "cannot open log: permission denied" has no level.
    let is_label = rest.starts_with(':') && (is_first || level > Level::Info);
    (is_upper_case || is_label || rest.starts_with(']')).then_some(level)
}

fn level_named(name: &str) -> Option<Level> {
    let is_listed = |names: &[&str]| names.iter().any(|known| known.eq_ignore_ascii_case(name));
    LEVELS
        .iter()
        .find(|(_, names)| is_listed(names))
        .map(|(level, _)| *level)
}

fn json_fields(text: &str) -> Option<Map<String, Value>> {
    text.starts_with('{').then(|| serde_json::from_str(text).ok())?
}

/// Returns a line for people: without colors, and of a JSON object only message and error.
pub(crate) fn readable(text: &str) -> String {
    let message = json_fields(text).and_then(|fields| {
        let field = |names: &[&str]| {
            let value = names.iter().find_map(|name| fields.get(*name))?;
            // An error can be an object, or a text that ends with a stack trace.
            value.get("message").unwrap_or(value).as_str()?.lines().next()
        };
        let message = field(MESSAGE_FIELDS)?;
        Some(match field(ERROR_FIELDS).filter(|error| *error != message) {
            Some(error) => format!("{message}: {error}"),
            None => message.to_owned(),
        })
    });
    message.unwrap_or_else(|| without_colors(text).trim().to_owned())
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

/// Returns whether a line is part of a stack trace of Java, .NET, Node.js, Python, Ruby or Go.
pub(crate) fn is_stack_frame(line: &str) -> bool {
    const INDENTED_STARTS: &[&str] = &["at ", "... ", "File \"", "from ", "/"];
    let (_, text) = split_time(line);
    if text.starts_with([' ', '\t']) {
        let text = text.trim_start();
        return INDENTED_STARTS.iter().any(|start| text.starts_with(start));
    }
    let is_ruby_call = text.contains(":in ") && text.ends_with('\'');
    let is_go_call = text.ends_with(')') && text.split_once('(').is_some_and(|(name, _)| !name.contains(' '));
    // "mkdir() failed (13: Permission denied)" is a message.
    ((is_go_call || is_ruby_call) && !text.contains(": "))
        || text.starts_with("goroutine ")
        || text.starts_with("created by ")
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
