//! The lists of `log-words.yaml`. That file explains each one.

use std::{collections::BTreeMap, sync::LazyLock};

use foldhash::HashMap;
use serde::Deserialize;

const FILE: &str = include_str!("../../log-words.yaml");

pub(super) static VOCABULARY: LazyLock<Vocabulary> =
    LazyLock::new(|| serde_saphyr::from_str(FILE).expect("a test reads log-words.yaml"));
pub(crate) static TERMS: LazyLock<&TermLists> = LazyLock::new(|| &VOCABULARY.terms);
pub(crate) static TEXTS: LazyLock<&TextLists> = LazyLock::new(|| &VOCABULARY.texts);
static FILLERS: LazyLock<HashMap<&str, &[Context]>> = LazyLock::new(|| {
    let mut fillers = HashMap::default();
    for group in &VOCABULARY.fillers {
        fillers.extend(
            group
                .words
                .split_whitespace()
                .map(|word| (word, group.contexts.as_slice())),
        );
    }
    fillers
});

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Vocabulary {
    pub phrases: BTreeMap<Class, Vec<String>>,
    terms: TermLists,
    texts: TextLists,
    fillers: Vec<Fillers>,
}

/// The meaning of a phrase.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
#[serde(rename_all = "lowercase")]
pub(super) enum Class {
    Crash,
    Failure,
    Reason,
    Cause,
    Status,
    Rejection,
    Trouble,
    Loss,
    Farewell,
    Signal,
    Cleanup,
    Consequence,
    Child,
    Start,
    Serving,
    Success,
    Negation,
    Incidental,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(crate) struct TermLists {
    pub absence: Terms,
    pub lookup: Terms,
    pub tunnel: Terms,
    pub servers: Terms,
    pub handed_over: Terms,
    pub maybe_of_image: Terms,
    pub leaks: Terms,
    pub pooled: Terms,
    pub used_up: Terms,
    pub not_held: Terms,
    pub lending: Terms,
    pub borrowing: Terms,
    pub unready: Terms,
    pub queued: Terms,
    pub dead_end: Terms,
    pub locks: Terms,
    pub versions: Terms,
    pub stored_data: Terms,
    pub no_room: Terms,
    pub pod_groups: Terms,
    pub parts_of_image: Vec<Terms>,
    pub code_errors: Terms,
    pub tls_errors: Terms,
    pub login_errors: Terms,
    pub capacity_errors: Terms,
    pub address_errors: Terms,
    pub delay_errors: Terms,
    pub lost_connection_errors: Terms,
    pub bug_errors: Terms,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(crate) struct TextLists {
    pub before_unresolved: Texts,
    pub before_host: Texts,
    pub client_fields: Texts,
    pub message_fields: Texts,
    pub settings: Texts,
    pub announcements: Texts,
    pub status_fields: Texts,
    pub duration_fields: Texts,
    pub before_exit_code: Texts,
    pub host_access: Texts,
    pub passing: Texts,
    pub handled: Texts,
    pub controller_marks: Texts,
    pub not_writable: Texts,
    pub missing_file: Texts,
    pub disk_errors: Texts,
    pub before_listener: Texts,
    pub before_port: Texts,
    pub peer_waits: Texts,
    pub quorum_waits: Texts,
    pub problems: Texts,
    pub standby: Texts,
    pub leading: Texts,
    pub source_files: Texts,
    pub common_variables: Texts,
    pub explaining_labels: Texts,
    pub probe_paths: Texts,
    pub grpc_failures: Texts,
    pub outgoing: Texts,
    pub kills: Texts,
    pub rejected_configuration: Texts,
    pub chain_starts: Texts,
    pub frame_starts: Texts,
    pub indented_frame_starts: Texts,
    pub code_starts: Texts,
    pub read_errors: Texts,
    pub log_requests: Texts,
    pub tunnel_refusals: Texts,
    pub missing_secret: Texts,
    pub unknown_api: Texts,
    pub request_without_tls: Texts,
    pub response_without_tls: Texts,
    pub wrong_protocol: Texts,
}

/// Sequences of whole words, each with a space at both ends.
#[derive(Default, Deserialize)]
#[serde(from = "Vec<String>")]
pub(crate) struct Terms(Vec<String>);

impl From<Vec<String>> for Terms {
    fn from(terms: Vec<String>) -> Self {
        Self(terms.iter().map(|term| format!(" {term} ")).collect())
    }
}

impl Terms {
    /// Returns whether one of the terms is among the words of a message.
    pub(crate) fn occur_in(&self, words: &[String]) -> bool {
        let text = format!(" {} ", words.join(" "));
        self.0.iter().any(|term| text.contains(term.as_str()))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Texts that are compared as they are written. One match is enough.
#[derive(Default, Deserialize)]
#[serde(transparent)]
pub(crate) struct Texts(Vec<String>);

impl Texts {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }

    pub(crate) fn include(&self, word: &str) -> bool {
        self.iter().any(|text| text == word)
    }

    pub(crate) fn occur_in(&self, line: &str) -> bool {
        self.iter().any(|text| line.contains(text))
    }

    pub(crate) fn start(&self, line: &str) -> bool {
        self.iter().any(|text| line.starts_with(text))
    }

    pub(crate) fn end(&self, line: &str) -> bool {
        self.iter().any(|text| line.ends_with(text))
    }
}

/// The purpose for which the words of a message are read.
#[derive(Clone, Copy, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Context {
    Failure,
    Comparison,
    Status,
}

#[derive(Deserialize)]
struct Fillers {
    contexts: Vec<Context>,
    words: String,
}

/// Returns whether a word in lower case tells nothing in a context.
pub(crate) fn is_filler(word: &str, context: Context) -> bool {
    FILLERS.get(word).is_some_and(|contexts| contexts.contains(&context))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::Value;

    use super::{FILE, VOCABULARY};
    use crate::model::settings::words;

    fn lists(value: &Value) -> Vec<Vec<&str>> {
        match value {
            Value::Object(named) => named.values().flat_map(lists).collect(),
            Value::Array(items) if items[0].is_array() => items.iter().flat_map(lists).collect(),
            Value::Array(items) => vec![items.iter().filter_map(Value::as_str).collect()],
            other => panic!("{other} is no list"),
        }
    }

    #[test]
    fn no_list_repeats_an_entry() {
        let file: Value = serde_saphyr::from_str(FILE).unwrap();
        let mut all = ["phrases", "terms", "texts"]
            .map(|section| lists(&file[section]))
            .concat();
        let fillers = VOCABULARY.fillers.iter();
        all.push(fillers.flat_map(|group| group.words.split_whitespace()).collect());
        for list in all {
            let mut seen = BTreeSet::new();
            for entry in list {
                assert!(seen.insert(entry), "{entry} is listed twice");
            }
        }
    }

    #[test]
    fn each_term_adds_a_match() {
        let file: Value = serde_saphyr::from_str(FILE).unwrap();
        for list in lists(&file["terms"]) {
            for term in &list {
                let text = format!(" {} ", words(term).join(" "));
                let matches: Vec<_> = list
                    .iter()
                    .filter(|other| text.contains(&format!(" {other} ")))
                    .collect();
                assert_eq!(matches, [term]);
            }
        }
    }
}
