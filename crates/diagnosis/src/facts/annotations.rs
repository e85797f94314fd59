//! The annotations that hold a text for people, and their times.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::de::IgnoredAny;

use super::{
    cluster::Cluster,
    metadata::{CHANGE_CAUSE_ANNOTATION, annotation, controller},
};
use crate::{
    logs::prohibitions::forbidden_by,
    model::{
        ResourceRef,
        note::first_words,
        prose::{Tokens, wording},
    },
};

/// Annotation that keeps Opsdeck from proposing a change of its object. The value is the reason.
pub const HOLD_ANNOTATION: &str = "opsdeck.io/hold";
/// Start of the annotation of a trimmed object that has the time of another annotation. The space
/// makes the key invalid, so no real object has it.
const TIME_PREFIX: &str = "time of ";
/// A text such as "Deploy web 2.4 (build 881)" has at most this many words.
const MAX_STAMP_WORDS: usize = 4;
const MAX_FLAG_BYTES: usize = 32;
const MAX_KEPT_NOTES: usize = 10;
/// The short values below these domains are settings.
const TOOL_DOMAINS: [&str; 7] = [
    "argoproj.io",
    "fluxcd.io",
    "helm.sh",
    "k8s.io",
    "kubernetes.io",
    "opsdeck.io",
    "prometheus.io",
];

impl Cluster {
    /// Returns whether an object of a built-in kind has the annotation `opsdeck.io/hold`.
    pub fn is_held(&self, object: &ResourceRef) -> bool {
        self.find_metadata(object)
            .is_some_and(|it| annotation(it, HOLD_ANNOTATION).is_some())
    }
}

fn is_of_tool(key: &str) -> bool {
    let (domain, _) = key.split_once('/').unwrap_or_default();
    TOOL_DOMAINS.iter().any(|tool| domain.ends_with(tool))
}

/// Returns whether an annotation is a text for people.
pub(crate) fn is_note(key: &str, text: &str) -> bool {
    if key == HOLD_ANNOTATION {
        return true;
    }
    if key.contains(' ') || (text.starts_with(['{', '[']) && serde_json::from_str::<IgnoredAny>(text).is_ok()) {
        return false;
    }
    if key == CHANGE_CAUSE_ANNOTATION {
        return says_more_than_version(text);
    }
    let tokens = Tokens::of(text);
    tokens.is_sentence() || (tokens.is_text() && !is_of_tool(key)) || (tokens.words > 0 && forbids(text))
}

/// Judges a change-cause or the description of a release, which pipelines fill at every deploy.
pub(crate) fn says_more_than_version(text: &str) -> bool {
    let tokens = Tokens::of(text);
    // `kubectl --record` states the command.
    let is_command = (text.starts_with("kubectl ") || text.starts_with("helm ")) && text.contains(['=', '/']);
    let is_stamp = is_command || (tokens.values > 0 && tokens.words <= (tokens.values + 1).min(MAX_STAMP_WORDS));
    (tokens.is_text() && !is_stamp) || forbids(text)
}

fn forbids(text: &str) -> bool {
    !forbidden_by(text).is_empty()
}

/// Returns whether a note says something that its earlier value has not said.
pub(crate) fn is_new_note(key: &str, text: &str, earlier: Option<&str>) -> bool {
    if earlier == Some(text) || !is_note(key, text) {
        return false;
    }
    let is_commit_title = key.contains("commit") && !text.trim().contains('\n');
    (!is_commit_title || forbids(text)) && !earlier.is_some_and(|earlier| repeats(text, earlier))
}

/// Returns whether a text differs from an earlier one only in values such as a build number.
pub(crate) fn repeats(text: &str, earlier: &str) -> bool {
    wording(text) == wording(earlier) && !forbids(text)
}

/// Recognizes a new annotation such as `frozen: "true"` or `hold: LEG-204`, whose key is a part of
/// its message. Together with a deploy, other short values are those of a pipeline.
pub(crate) fn is_flag(key: &str, text: &str, is_written_alone: bool) -> bool {
    let is_label = text.starts_with(char::is_alphabetic) && !text.chars().all(|c| c.is_ascii_hexdigit());
    let is_short = text.len() <= MAX_FLAG_BYTES && !key.contains("commit");
    !is_of_tool(key) && (text == "true" || (is_written_alone && is_label && is_short))
}

/// Returns the key and the text of each note. A pod has those of its template only as copies.
pub(crate) fn notes<'a>(kind: &str, metadata: &'a ObjectMeta) -> Vec<(&'a str, &'a str)> {
    let has_copies = kind == "Pod" && controller(metadata).is_some();
    let is_own = |key: &str| !has_copies || key == HOLD_ANNOTATION || annotated_at(metadata, key).is_some();
    let all = metadata.annotations.iter().flatten();
    all.filter(|(key, text)| is_own(key) && is_note(key, text))
        .map(|(key, text)| (key.as_str(), first_words(text)))
        .collect()
}

/// Returns the time of an annotation that was written apart from the specification of its object,
/// as by `kubectl annotate`.
pub(crate) fn annotated_at(metadata: &ObjectMeta, key: &str) -> Option<Timestamp> {
    if let Some(time) = annotation(metadata, &format!("{TIME_PREFIX}{key}")) {
        return time.parse().ok();
    }
    let field = format!("f:{key}");
    metadata.managed_fields.iter().flatten().find_map(|entry| {
        let fields = &entry.fields_v1.as_ref()?.0;
        fields["f:metadata"]["f:annotations"].get(&field)?;
        if fields.get("f:spec").is_some() {
            return None;
        }
        Some(entry.time.as_ref()?.0)
    })
}

/// Returns the annotations with which a trimmed object keeps its notes and their times.
pub(super) fn to_keep(kind: &str, metadata: &ObjectMeta) -> Vec<(String, String)> {
    let mut kept = Vec::new();
    for (key, text) in notes(kind, metadata).into_iter().take(MAX_KEPT_NOTES) {
        kept.push((key.to_owned(), text.to_owned()));
        if let Some(time) = annotated_at(metadata, key) {
            kept.push((format!("{TIME_PREFIX}{key}"), time.to_string()));
        }
    }
    kept
}
