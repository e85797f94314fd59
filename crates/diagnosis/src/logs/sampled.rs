//! Judges single lines from the logs of ready pods.

use super::{
    built_in::cause,
    deciding::{Weight, weight},
    lines::{Level, is_stack_frame, level, readable},
    team::LogRules,
};
use crate::model::{Basis, Cause, text::contains_any};

/// Returns the message of a line without time if it reports an error.
pub(crate) fn error_text(text: &str) -> Option<String> {
    // Many programs only warn when their database fails.
    let is_known = || level(text) != Some(Level::Info) && !text.contains(" HTTP/") && cause(text).is_some();
    // .NET indents the exception below the line with the level.
    let is_error = || match text.starts_with("  ") {
        true => weight(text) == Weight::Fatal,
        false => weight(text) >= Weight::Error || is_known(),
    };
    // nginx logs an error for each request that it answers with 404.
    let is_dead_link = || text.contains("(2: No such file or directory), client: ");
    if is_stack_frame(text) || !is_error() || is_dead_link() {
        return None;
    }
    // The error can be in any field of a JSON object.
    let short = Some(readable(text)).filter(|short| cause(short) == cause(text));
    Some(short.unwrap_or_else(|| text.to_owned()))
}

/// Returns the id of the team's rule that a line without time matches, and the message of the line.
pub(crate) fn team_error<'r>(rules: &'r LogRules, text: &str) -> Option<(&'r str, String)> {
    let id = rules.of_team(text).filter(|_| !is_stack_frame(text))?.id.as_str();
    let short = Some(readable(text)).filter(|short| rules.of_team(short).is_some_and(|rule| rule.id == id));
    Some((id, short.unwrap_or_else(|| text.to_owned())))
}

/// Orders errors by how much they tell. An exception tells more than the line that announces it.
pub(crate) fn error_weight(text: &str) -> impl Ord + use<> {
    (weight(text), text.contains(": "))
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

/// Returns whether a line without time belongs to the stack trace of another line.
pub(crate) fn continues_error(text: &str) -> bool {
    const STARTS: &[&str] = &[
        "  ",
        "\t",
        "#",
        "Traceback ",
        "Stack trace",
        "During handling",
        "The above exception",
    ];
    STARTS.iter().any(|start| text.starts_with(start)) || !text.contains(char::is_alphanumeric) || is_stack_frame(text)
}

pub(crate) fn names_exception(line: &str) -> bool {
    let is_class = |word: &str| word.ends_with("Exception") || (word.ends_with("Error") && word != "Error");
    weight(line) == Weight::Fatal
        || line
            .split(|c: char| !c.is_alphanumeric())
            .any(|it| is_class(it) || it == "panic")
}

/// Returns whether working programs also log an error: it is about telemetry, or a client has left.
pub(crate) fn is_incidental(line: &str) -> bool {
    const TEXTS: &[&str] = &[
        "telemetry",
        "otlp",
        "exporter",
        "traces",
        "spans",
        "metrics",
        "statsd",
        "sentry",
        "deprecat",
        "broken pipe",
        "reset by peer",
        "handshake error",
        "falling back",
        "fallback",
    ];
    contains_any(&line.to_lowercase(), TEXTS)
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
