//! The patterns of the folder `log-patterns`, and what they tell about a line.

use std::sync::LazyLock;

use aho_corasick::AhoCorasickKind;

use super::{
    matcher::{self, Matcher},
    messages,
    pattern::{ConnectionFault, Kind, Pattern},
    pattern_file,
};
use crate::model::Cause;

/// Among patterns of the same kind, the first match wins.
const FILES: [(&str, &str); 8] = [
    ("network", include_str!("../../log-patterns/network.yaml")),
    ("databases", include_str!("../../log-patterns/databases.yaml")),
    ("state", include_str!("../../log-patterns/state.yaml")),
    ("security", include_str!("../../log-patterns/security.yaml")),
    ("runtime", include_str!("../../log-patterns/runtime.yaml")),
    ("kubernetes", include_str!("../../log-patterns/kubernetes.yaml")),
    ("classes", include_str!("../../log-patterns/classes.yaml")),
    ("connections", include_str!("../../log-patterns/connections.yaml")),
];

pub(crate) static BUILT_IN: LazyLock<Matcher> = LazyLock::new(|| {
    let entries = FILES.into_iter().flat_map(|(name, yaml)| {
        pattern_file::read(yaml, |_| Ok(())).unwrap_or_else(|error| panic!("{name}.yaml: {error}"))
    });
    let mut patterns: Vec<Pattern> = entries.map(|entry| entry.pattern).collect();
    let unanswered = patterns
        .iter()
        .filter(|pattern| pattern.fault.is_some_and(ConnectionFault::is_unanswered));
    let connection_errors: Vec<String> = unanswered.flat_map(|pattern| pattern.any.clone()).collect();
    for pattern in patterns.iter_mut().filter(|pattern| pattern.any_connection_error) {
        pattern.any.clone_from(&connection_errors);
    }
    patterns.sort_by_key(|pattern| (pattern.cause.is_none(), pattern.kind));
    Matcher::new(patterns, Some(AhoCorasickKind::DFA)).expect("the phrases are few and short")
});

/// Returns the English texts of the built-in log and message patterns, each with its Portuguese
/// translation. Both have a capital first letter, like the texts of the other catalogs.
pub fn log_translations() -> impl Iterator<Item = (String, String)> {
    let pairs = BUILT_IN
        .patterns
        .iter()
        .chain(messages::patterns())
        .flat_map(|pattern| {
            let portuguese = &pattern.portuguese;
            [
                (&*pattern.reason, &*portuguese.reason),
                (&*pattern.advice, &*portuguese.advice),
            ]
        });
    let translated = pairs.filter(|(_, translation)| !translation.is_empty());
    translated.map(|(english, portuguese)| (capitalize(english), capitalize(portuguese)))
}

fn capitalize(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

/// Returns the first pattern without a cause that a line matches, among those of some kinds.
pub(crate) fn find(line: &str, kinds: &[Kind]) -> Option<&'static Pattern> {
    let mut matching = BUILT_IN.find(line, &[]).into_iter();
    matching.find(|pattern| pattern.cause.is_none() && kinds.contains(&pattern.kind))
}

/// Returns the pattern of an error without a cause, whose advice fits wherever the error occurs.
pub(crate) fn known(line: &str) -> Option<&'static Pattern> {
    find(line, &[Kind::State, Kind::Proxy, Kind::Specific])
}

/// Returns the advice for the class of an error in a log, a condition or an event of any object.
pub(crate) fn remedy(message: &str) -> Option<&'static str> {
    let matching = BUILT_IN.find(message, &[]);
    // The advice for most causes is about the container that has logged the line.
    let fits = |pattern: &&Pattern| {
        let is_of_certificate = matches!(
            pattern.cause,
            Some(Cause::CertificateExpired | Cause::CertificateUntrusted)
        );
        (pattern.cause.is_none() || is_of_certificate) && !pattern.advice.is_empty()
    };
    Some(&matching.into_iter().find(fits)?.advice)
}

/// Like [`remedy`], but without the classes whose words also occur in other messages.
pub(crate) fn specific_remedy(message: &str) -> Option<&'static str> {
    Some(&find(message, &[Kind::Proxy, Kind::Specific])?.advice)
}

pub(crate) fn cause(line: &str) -> Option<Cause> {
    BUILT_IN.find(line, &[]).first()?.cause
}

/// Returns the way in which a connection or a lookup fails, according to a line.
pub(crate) fn connection_fault(line: &str) -> Option<ConnectionFault> {
    matcher::fault(&BUILT_IN.find(line, &[]))
}

/// Returns whether a line says that a connection is refused or gets no answer.
pub(crate) fn is_connection_error(line: &str) -> bool {
    connection_fault(line).is_some_and(ConnectionFault::is_unanswered)
}

/// Returns whether a line says that a client has waited in vain.
pub(crate) fn is_timeout(line: &str) -> bool {
    use ConnectionFault::{ConnectTimeout, ResponseTimeout, Timeout};
    matches!(connection_fault(line), Some(ConnectTimeout | ResponseTimeout | Timeout))
}

pub(crate) fn is_known(line: &str) -> bool {
    known(line).is_some()
}

/// Returns whether a database refuses further connections, and not the pool of its client.
pub(crate) fn is_of_full_database(line: &str) -> bool {
    let mut matching = BUILT_IN.find(line, &[]).into_iter();
    let exhausted = matching.find(|pattern| pattern.cause == Some(Cause::DatabaseConnectionsExhausted));
    exhausted.is_some_and(|pattern| !pattern.is_of_pool())
}

pub(crate) fn is_wait(line: &str) -> bool {
    known(line).is_some_and(|pattern| pattern.waits)
}

/// Returns whether an error tells that a host cannot be resolved, reached or trusted, or names
/// another known cause.
pub(crate) fn names_cause(error: &str) -> bool {
    cause(error).is_some() || is_connection_error(error)
}
