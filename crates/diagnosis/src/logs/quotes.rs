//! Builds the text of a record for people, with the lines that explain it.

use super::{
    built_in::is_connection_error,
    judge::is_announcement,
    lines::{Line, is_usage},
    records::Record,
    servers::has_address,
    words::informative,
};

const MAX_EXPLAINING_LINES: usize = 3;
/// The subject of an error is in one of so many records before it.
const MAX_EARLIER_RECORDS: usize = 4;
const MAX_SUBJECT_CHARS: usize = 300;
const MIN_SENTENCE_WORDS: usize = 5;

/// Returns a record. A heading is joined with the line below it.
pub(super) fn of(records: &[Record<'_>], position: usize) -> String {
    first_line(&records[position]) + &context(records, position)
}

pub(crate) fn first_line(record: &Record<'_>) -> String {
    let text = record.line.readable();
    match record.details().next() {
        Some(below) if record.is_heading() => format!("{text} {}", below.readable()),
        _ => text.to_owned(),
    }
}

/// Returns the lines that explain a record, each after a line break.
pub(super) fn context(records: &[Record<'_>], position: usize) -> String {
    let record = &records[position];
    if is_usage(&record.line.text) {
        return String::new();
    }
    let mut lines: Vec<&Line<'_>> = record.details().skip(usize::from(record.is_heading())).collect();
    if lines.len() == record.continuation.len() {
        let following = records[position + 1..].iter().enumerate();
        let explaining =
            following.take_while(|(distance, next)| !next.is_exception && explains(record, &next.line, *distance));
        for (_, next) in explaining.take(MAX_EXPLAINING_LINES) {
            lines.push(&next.line);
            lines.extend(next.details());
        }
    }
    let mut text = String::new();
    for line in lines.into_iter().take(MAX_EXPLAINING_LINES) {
        text = text + "\n" + line.readable();
    }
    if let Some(subject) = subject(record, &records[..position]) {
        text.push_str("\nContext: ");
        text.extend(subject.chars().take(MAX_SUBJECT_CHARS));
    }
    text
}

/// Returns whether a line without a level belongs to the error above it.
fn explains(error: &Record<'_>, line: &Line<'_>, distance: usize) -> bool {
    let text = line.readable();
    let is_sentence = text.starts_with(char::is_uppercase)
        && text.ends_with(['.', '?'])
        && !text.ends_with("..")
        && text.split(' ').count() >= MIN_SENTENCE_WORDS;
    let message = error.message();
    let lacks_reason = is_announcement(&message) || informative(&message).next().is_none();
    let gives_reason = distance == 0 && lacks_reason && informative(&line.message).count() > 1;
    // Python prints the message of an exception last, and does not indent its further lines.
    let continues_message =
        error.ends_traceback && distance == 0 && !line.has_header && informative(text).next().is_some();
    line.level.is_none() && (is_sentence || gives_reason || continues_message)
}

/// Returns the earlier line that tells what an error is about: the address of a failed connection,
/// or the exception that a root cause has led to.
fn subject<'r>(record: &Record<'_>, earlier: &'r [Record<'_>]) -> Option<&'r str> {
    let error = record.line.readable();
    let earlier = earlier.iter().rev().take(MAX_EARLIER_RECORDS);
    let mut earlier = earlier
        .map(|record| record.line.readable())
        .filter(|text| *text != error);
    let lacks_address = is_connection_error(error) && !has_address(error);
    let names_server = |text: &&str| lacks_address && has_address(text) && text.to_lowercase().contains("connect");
    let is_outer = |text: &&str| error.starts_with("Caused by:") && text.contains("Exception");
    earlier.clone().find(names_server).or_else(|| earlier.find(is_outer))
}
