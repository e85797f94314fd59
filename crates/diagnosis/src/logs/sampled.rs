//! Judges the records in the logs of ready pods.

use super::{
    built_in::cause, grouping::signature, judge, lines::Level, quotes, records::Record, servers::is_host_character,
    stacks::is_frame, team::WorkloadRules,
};
use crate::model::{Basis, Cause, clue::Weight};

/// The lines below an error that its example keeps.
const MAX_DETAILS: usize = 2;

/// The kinds of records that are counted by their patterns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Problem {
    Error,
    Warning,
}

pub(crate) fn problem(record: &Record<'_>) -> Option<Problem> {
    let (weight, text) = (judge::weight_of(record), &*record.line.text);
    // nginx logs an error for each request that it answers with 404.
    if weight == Weight::None || text.contains("(2: No such file or directory), client: ") {
        return None;
    }
    let is_routine = record.level() == Some(Level::Info);
    // Many programs only warn when their database fails.
    if weight >= Weight::Error || (!is_routine && !text.contains(" HTTP/") && cause(text).is_some()) {
        return Some(Problem::Error);
    }
    (!is_routine || judge::tells_of_loss(&record.message())).then_some(Problem::Warning)
}

/// Returns the first line of a record for people.
fn heading(record: &Record<'_>) -> String {
    let (short, whole) = (quotes::first_line(record), record.line.text.trim());
    // The error can be in any field of a JSON object.
    if short != whole && cause(whole).is_some_and(|named| cause(&short) != Some(named)) {
        return whole.to_owned();
    }
    short
}

/// Returns the text that stands for the pattern of a record.
pub(crate) fn example(record: &Record<'_>) -> String {
    let details = record
        .details()
        .skip(usize::from(record.is_heading()))
        .take(MAX_DETAILS);
    details.fold(heading(record), |text, line| text + "\n" + line.readable())
}

/// Returns the key of an error. A caller logs the failures of all its callees in the same words, so
/// the callee is a part of the key.
pub(crate) fn signature_of(record: &Record<'_>) -> u64 {
    let heading = heading(record);
    let letters = called_service(&heading).unwrap_or_default().bytes();
    let letters = letters.filter(u8::is_ascii_alphabetic);
    letters.fold(signature(&heading), |key, letter| {
        key.rotate_left(5) ^ u64::from(letter)
    })
}

/// Returns the host of the first URL of a line, if it looks like the name of a Service.
fn called_service(line: &str) -> Option<&str> {
    // nginx ends its errors with the headers of the client.
    let (_, url) = line.split(", host: ").next()?.split_once("://")?;
    let (host, rest) = url.split_at(url.find(|c| !is_host_character(c)).unwrap_or(url.len()));
    let dots = host.matches('.').count();
    (dots == 0 || (dots == 1 && rest.starts_with(':')) || host.contains(".svc")).then_some(host)
}

/// Returns whether two quotes are of one error: they differ only in numbers and identifiers, or
/// have the same known cause.
pub fn is_same_error(one: &str, other: &str) -> bool {
    has_same_pattern(one, other) || cause(one).is_some_and(|known| cause(other) == Some(known))
}

/// Returns whether the first lines of two quotes differ only in numbers and identifiers.
pub fn has_same_pattern(one: &str, other: &str) -> bool {
    let key = |quote: &str| signature(quote.lines().next().unwrap_or_default());
    key(one) == key(other)
}

/// Returns the message of a line without time if it reports an error.
pub(crate) fn error_text(text: &str) -> Option<String> {
    let record = Record::of(text);
    (problem(&record) == Some(Problem::Error)).then(|| heading(&record))
}

/// Returns the id of the team's rule that a line without time matches, and the message of the line.
pub(crate) fn team_error<'r>(rules: WorkloadRules<'r>, text: &str) -> Option<(&'r str, String)> {
    let id = rules.of_team(text)?.id.as_str();
    let line = Record::of(text).line;
    if is_frame(&line) {
        return None;
    }
    let has_phrase = rules.of_team(line.readable()).is_some_and(|rule| rule.id == id);
    Some((id, if has_phrase { line.readable() } else { text }.to_owned()))
}

/// Orders errors by how much they tell. An exception tells more than the line that announces it.
pub(crate) fn error_weight(text: &str) -> impl Ord + use<> {
    (judge::weight_of(&Record::of(text)), text.contains(": "))
}

/// Returns whether a program that repeats a line cannot do its work.
pub(crate) fn is_fatal_to_requests(line: &str) -> bool {
    let is_fatal = |cause: Cause| cause.info().basis == Basis::RepeatedError || cause == Cause::DNSResolutionFailed;
    cause(line).is_some_and(|cause| is_fatal(cause) && cause != Cause::CertificateExpiring)
}

/// Returns whether a line tells that the program has lost its data store. A name that cannot be
/// resolved can be that of an optional service.
pub(crate) fn ends_service(line: &str) -> bool {
    cause(line).is_some_and(|cause| is_about_database(cause) || cause == Cause::DiskFull)
}

pub(crate) fn names_exception(line: &str) -> bool {
    judge::weight_of(&Record::of(line)) == Weight::Fatal
        || line
            .split(|c: char| !c.is_alphanumeric())
            .any(|it| is_exception_class(it) || it == "panic")
}

pub(crate) fn is_exception_class(word: &str) -> bool {
    word.ends_with("Exception") || (word.ends_with("Error") && word != "Error")
}

pub(crate) fn is_about_database(cause: Cause) -> bool {
    matches!(
        cause,
        Cause::DatabaseAuthenticationFailed
            | Cause::DatabaseConnectionsExhausted
            | Cause::DatabaseReadOnly
            | Cause::DatabaseUnreachable
    )
}
