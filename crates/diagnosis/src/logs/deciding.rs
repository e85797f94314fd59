//! Chooses the line of a log that names the error.

use super::{
    built_in::{is_connection_error, is_known, is_wait},
    lines::{Level, is_echo_of_options, is_stack_frame, is_usage, level, readable, split_time},
    servers::has_address,
};
use crate::model::text::contains_any;

/// An error is over if so many other messages follow.
const MAX_LATER_MESSAGES: usize = 30;
/// A wait is over if so many other messages follow.
pub(crate) const MAX_MESSAGES_AFTER_WAIT: usize = 3;
const MAX_EXPLAINING_LINES: usize = 3;
/// The subject of an error is in one of so many messages before it.
const MAX_EARLIER_MESSAGES: usize = 4;
const MAX_SUBJECT_CHARS: usize = 300;
/// Labels of the lines with which PostgreSQL and others explain an error.
const EXPLAINING_LABELS: &[&str] = &["DETAIL: ", "HINT: ", "detail: ", "hint: "];

/// Texts of runtimes that end a process.
const FATAL_TEXTS: &[&str] = &[
    "caused by:",
    "exception in thread",
    "unhandled exception",
    "uncaught ",
    "panicked at",
    "fatal error",
    "segmentation fault",
];
/// Texts of errors in lines without a level.
const FAILURE_TEXTS: &[&str] = &[
    "error ",
    "error:",
    "failed",
    "failure",
    "fatal",
    "cannot ",
    "can't ",
    "could not ",
    "couldn't ",
    "unable to ",
    "denied",
    "refused",
    "not permitted",
    "forbidden",
    "unauthorized",
    "not found",
    "no such ",
    "does not exist",
    "not defined",
    "invalid",
    "illegal",
    "unknown ",
    "unrecognized",
    "unexpected",
    "missing",
    "is required",
    "timed out",
];
/// Texts that give a reason in the last lines of a log. Elsewhere, they are often only remarks.
const REASON_TEXTS: &[&str] = &[
    "must be ",
    "must specify",
    "must provide",
    "need to specify",
    "not allowed",
    "not a valid",
    "not supported",
    "unsupported",
    "incompatible",
    "mismatch",
    "refusing to",
    "has expired",
    "is corrupt",
];
/// A line of only these words tells that something has failed, but not what or why.
const VAGUE_WORDS: &str = "a above an app application command critical details during err error errors failed failure fatal for has initialization level log logs main msg occurred process program run see server service start starting startup t the time to unable unexpected with z";
/// Texts of lines that follow the error and only say that the process ends.
const CLOSING_TEXTS: &[&str] = &[
    "exiting",
    "exit status",
    "exit code",
    "exited with",
    "shutting down",
    "giving up",
    "aborting",
    "failed to boot",
    "startup failed",
    "did not exit normally",
];

/// The likelihood that a line names the reason for a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    None,
    /// Mentions a failure, but is no error.
    Hint,
    Error,
    Fatal,
}

/// The line of a log that explains a failure best.
#[derive(Debug)]
pub(crate) struct DecidingLine<'a> {
    pub line: &'a str,
    pub position: usize,
    /// The line for people. A heading is joined with the line below it, and explanations follow.
    pub text: String,
    pub weight: Weight,
}

/// Returns the last of the most severe lines near the end of a log.
///
/// The last one is the root cause in the stack traces of Java, and the exception in those of
/// Python. An error with a known remedy is preferred to the general errors that follow it.
pub(crate) fn find<'a>(log: &[&'a str]) -> Option<DecidingLine<'a>> {
    let lines = log.iter().map(|line| split_time(line).1).enumerate().rev();
    let help = help_text(log);
    let is_help = |position: &usize, text: &str| help.contains(position) && !is_complaint(text);
    let messages = lines
        .filter(|(position, text)| is_message(text) && !is_help(position, text))
        .take(MAX_LATER_MESSAGES);
    let mut has_gone_on = false;
    let ranks = messages.enumerate().map(|(later, (position, text))| {
        let still_waits = later < MAX_MESSAGES_AFTER_WAIT && is_wait(text);
        let gives_reason = later < MAX_MESSAGES_AFTER_WAIT
            && !has_gone_on
            && level(text).is_none()
            && contains_any(&text.to_lowercase(), REASON_TEXTS);
        let weight = match weight(text) {
            _ if is_usage(text) && later < MAX_MESSAGES_AFTER_WAIT => Weight::Hint,
            weight if still_waits || gives_reason => weight.max(Weight::Error),
            weight => weight,
        };
        let is_vague = is_vague(text);
        has_gone_on |= later > MAX_EARLIER_MESSAGES || level(text) == Some(Level::Info);
        let is_known = weight >= Weight::Error && is_known(text);
        // The exception that ends a program often tells only that one of its processes failed.
        let rank = if is_known && !has_gone_on {
            Weight::Fatal
        } else if is_vague {
            weight.min(Weight::Error)
        } else {
            weight
        };
        let explains = weight >= Weight::Error && !is_vague && later <= MAX_EARLIER_MESSAGES;
        has_gone_on |= weight == Weight::Fatal && !contains_any(&text.to_lowercase(), &["worker", "process", "child"]);
        (rank, is_known, explains, position, weight)
    });
    let (.., position, weight) = ranks.max()?;
    let mut texts = log
        .iter()
        .map(|line| readable(split_time(line).1))
        .enumerate()
        .skip(position);
    let (_, mut text) = texts.next()?;
    if text.ends_with(':')
        && let Some((below, next)) = texts.find(|(_, next)| !next.is_empty())
    {
        text = format!("{text} {next}{}", explanation(&log[below + 1..]));
    } else if weight >= Weight::Error {
        text += &context(log, position);
    }
    let line = log[position];
    Some(DecidingLine {
        line,
        position,
        text,
        weight,
    })
}

/// Returns the positions from below the last "Usage:" to the next line with a level.
fn help_text(log: &[&str]) -> std::ops::Range<usize> {
    let start = log
        .iter()
        .rposition(|line| is_usage(split_time(line).1))
        .map_or(log.len(), |usage| usage + 1);
    let is_entry = |text: &str| !text.starts_with([' ', '\t', '-']) && level(text).is_some();
    start
        ..(start..log.len())
            .find(|position| is_entry(split_time(log[*position]).1))
            .unwrap_or(log.len())
}

/// Recognizes the error that some programs print below their help, such as `unknown flag: --x`.
fn is_complaint(text: &str) -> bool {
    let lower = text.to_lowercase();
    let has_form = lower.contains(": ") || FAILURE_TEXTS.iter().any(|start| lower.starts_with(start));
    has_form && !text.trim_start().starts_with('-') && weight(text) >= Weight::Error
}

pub(super) fn is_vague(text: &str) -> bool {
    let lower = readable(text).to_lowercase();
    let mut words = lower
        .split(|c: char| !c.is_alphabetic())
        .filter(|word| !word.is_empty());
    !lower.ends_with(':') && words.all(|word| VAGUE_WORDS.split(' ').any(|vague| vague == word))
}

/// Returns whether a line names a failure outside of options such as `--exit-on-error`.
fn names_failure(lower: &str) -> bool {
    let words = || lower.split_inclusive(' ').filter(|word| !word.starts_with('-'));
    contains_any(lower, FAILURE_TEXTS) && contains_any(&words().collect::<String>(), FAILURE_TEXTS)
}

/// Returns the lines that explain the error at a position, each after a line break.
pub(crate) fn context(log: &[&str], position: usize) -> String {
    explanation(&log[position + 1..]) + &subject(&log[..=position]).unwrap_or_default()
}

/// Returns the earlier line that tells what the error in the last line is about: the address of a
/// failed connection, or the exception that a root cause has led to.
fn subject(log: &[&str]) -> Option<String> {
    let texts = log.iter().rev().map(|line| split_time(line).1);
    let mut messages = texts
        .enumerate()
        .filter(|(later, text)| *later == 0 || is_message(text))
        .map(|(_, text)| readable(text));
    let error = messages.next()?;
    let mut earlier = messages.take(MAX_EARLIER_MESSAGES).filter(|text| *text != error);
    let lacks_address = is_connection_error(&error) && !has_address(&error);
    let names_server = |text: &String| lacks_address && has_address(text) && text.to_lowercase().contains("connect");
    let is_outer = |text: &String| error.starts_with("Caused by:") && text.contains("Exception");
    let found = earlier.clone().find(names_server).or_else(|| earlier.find(is_outer))?;
    Some(
        "\nContext: "
            .chars()
            .chain(found.chars().take(MAX_SUBJECT_CHARS))
            .collect(),
    )
}

/// Returns the first lines if they explain the error above them, each after a line break.
fn explanation(following: &[&str]) -> String {
    let explains = |text: &&str| {
        let trimmed = text.trim();
        let is_sentence = trimmed.starts_with(char::is_uppercase)
            && trimmed.ends_with(['.', '?'])
            && !trimmed.ends_with("..")
            && trimmed.split(' ').count() > 4;
        let is_continued = !is_message(text) && !is_stack_frame(text) && trimmed.contains(char::is_alphabetic);
        EXPLAINING_LABELS.iter().any(|label| text.contains(label))
            || ((is_sentence || is_continued) && level(text).is_none())
    };
    let texts = following
        .iter()
        .map(|line| split_time(line).1)
        .take(MAX_EXPLAINING_LINES);
    texts
        .take_while(explains)
        .flat_map(|text| ["\n".to_owned(), readable(text)])
        .collect()
}

/// Returns false for lines that continue another one, such as stack frames and usage texts.
fn is_message(text: &str) -> bool {
    let trimmed = text.trim();
    let is_indented = text.starts_with("  ") || text.starts_with('\t');
    !trimmed.is_empty() && !is_stack_frame(text) && (!is_indented || is_exception(trimmed))
}

pub(crate) fn weight(text: &str) -> Weight {
    let message = readable(text);
    let lower = message.to_lowercase();
    let contains = |texts: &[&str]| texts.iter().any(|text| lower.contains(text));
    // Spring Boot explains a failed start below the heading "Description:".
    let is_fatal = is_exception(&message) || contains(FATAL_TEXTS) || message == "Description:";
    let weight = match level(text) {
        _ if is_echo_of_options(&message) => Weight::None,
        Some(Level::Info | Level::Warning) if is_fatal || contains(FAILURE_TEXTS) => Weight::Hint,
        Some(Level::Info | Level::Warning) => Weight::None,
        Some(Level::Fatal) => Weight::Fatal,
        _ if is_fatal => Weight::Fatal,
        Some(Level::Error) => Weight::Error,
        // The path in an access log can contain any word.
        None if names_failure(&lower) && !message.contains(" HTTP/") => Weight::Error,
        None if is_known(&message) && !is_wait(&message) => Weight::Error,
        None => Weight::None,
    };
    if is_closing(&lower) {
        weight.min(Weight::Hint)
    } else {
        weight
    }
}

/// Returns whether a line says that the process ends, and gives no reason after that.
fn is_closing(lower: &str) -> bool {
    let mut rests = CLOSING_TEXTS.iter().filter_map(|text| lower.split_once(text));
    lower.starts_with("npm err") || rests.any(|(_, rest)| !rest.contains(": "))
}

/// Recognizes `KeyError: 'id'`, `java.io.IOException`, `app.errors.BadConfig: …` and
/// `… (NameError)`.
fn is_exception(text: &str) -> bool {
    let text = text.trim_start_matches("---> ");
    let word = text.split(' ').next().unwrap_or_default();
    let name = word.trim_end_matches(':');
    if !name.chars().all(|c| c.is_ascii_alphanumeric() || "._$".contains(c)) {
        return text.ends_with("Error)");
    }
    let has_message = word.ends_with(':');
    let class = name.rsplit_once('.').map(|(_, class)| class);
    let is_class = class.is_some_and(|class| class.starts_with(|c: char| c.is_ascii_uppercase()));
    let is_error = name.ends_with("Error") || name.ends_with("Exception");
    (is_error && (has_message || is_class)) || (is_class && has_message)
}
