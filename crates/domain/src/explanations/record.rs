//! One question with its result, as it is stored. Whoever can edit the Issue can write a record, so
//! nothing may rely on its content.

use super::spending;
use crate::{alerts, notifications, planned_write::annotations_patch, reminder};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::explanation::{Explanation, ExplanationState, ModelAnswer, SentPart, TokenUsage};
use opsdeck_resources::{Issue, Verb, moment};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::cmp::Reverse;

/// The key of an annotation is this prefix and the id.
pub(super) const PREFIX: &str = "opsdeck.io/explanation-";
const MAX_RECORDS: usize = 3;
const MAX_BYTES: usize = 64 * 1024;
/// Kubernetes allows 256 KiB for all annotations of an object. These can grow to 170 KB at any
/// time.
const GROWING: [&str; 3] = [
    alerts::stored::ANNOTATION,
    notifications::record::ANNOTATION,
    reminder::ANNOTATION,
];
/// The rest, which the records share with comments and all other annotations.
const SHARED_BYTES: usize = 84 * 1024;
/// Keeps a request and its failure, so that it is not repeated automatically.
const MIN_BYTES: usize = 2 * 1024;
const ANSWER_BYTES: usize = 16 * 1024;
/// Ends a request even if no controller runs any more.
const MAX_WAIT: SignedDuration = SignedDuration::from_hours(1);

pub const NO_ROOM: &str = "The comments and other annotations of this incident leave no room for an answer. Use \
                           `opsdeck diagnose --explain` instead.";
const EXPIRED: &str = "The request has waited for an hour. Check the controller explanations, and ask again.";

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Record {
    #[serde(skip)]
    pub id: String,
    pub model: String,
    /// None for an automatic request.
    pub requested_by: Option<String>,
    pub requested_at: Timestamp,
    /// Stored before the question is sent, so that no replica sends it again.
    pub reserved_tokens: Option<u64>,
    #[serde(default)]
    pub sent: Vec<SentPart>,
    pub finished_at: Option<Timestamp>,
    pub answer: Option<ModelAnswer>,
    pub failure: Option<String>,
    pub usage: Option<TokenUsage>,
}

/// Returns the valid records of an incident, newest first.
pub fn records(issue: &Issue) -> Vec<Record> {
    let parse = |(key, json): (&String, &String)| {
        Some(Record {
            id: key.strip_prefix(PREFIX)?.to_owned(),
            ..serde_json::from_str(json).ok()?
        })
    };
    let mut records: Vec<_> = issue.metadata.annotations.iter().flatten().filter_map(parse).collect();
    records.sort_by_key(|record| Reverse(record.requested_at));
    records.truncate(MAX_RECORDS);
    records
}

pub fn find(issue: &Issue, id: &str) -> Option<Record> {
    records(issue).into_iter().find(|record| record.id == id)
}

pub fn pending(issue: &Issue, now: Timestamp) -> Option<Record> {
    records(issue).into_iter().find(|record| record.is_pending(now))
}

/// Returns whether a question and its answer can be stored.
pub fn has_room(issue: &Issue, question: &Record) -> bool {
    json!(question).to_string().len() + ANSWER_BYTES <= room(issue, 0)
}

/// Returns the annotations of a patch that removes the oldest records, as far as another annotation
/// needs their room to grow by `bytes`.
pub(crate) fn make_room(issue: &Issue, bytes: usize) -> Value {
    keep_only(issue, records(issue), room(issue, bytes))
}

/// Returns the patch that stores a record and counts its usage. It removes the oldest records that
/// exceed the limits.
pub fn write(issue: &Issue, record: &Record) -> Verb {
    let json = json!(record).to_string();
    let others = records(issue).into_iter().filter(|other| other.id != record.id);
    let room = room(issue, 0).saturating_sub(json.len());
    let mut annotations = keep_only(issue, others.take(MAX_RECORDS - 1).collect(), room);
    annotations[format!("{PREFIX}{}", record.id)] = json.into();
    if let (Some(usage), Some(at)) = (&record.usage, record.finished_at) {
        annotations[spending::ANNOTATION] = spending::added(issue, usage, at).into();
    }
    Verb::Patch(annotations_patch(annotations))
}

/// Returns the bytes that all records may have once the other annotations have grown.
fn room(issue: &Issue, growth: usize) -> usize {
    let others = issue.metadata.annotations.iter().flatten();
    let others = others.filter(|(key, _)| !key.starts_with(PREFIX) && !GROWING.contains(&key.as_str()));
    let used: usize = others.map(|(key, value)| key.len() + value.len()).sum();
    SHARED_BYTES.saturating_sub(used + growth).clamp(MIN_BYTES, MAX_BYTES)
}

/// Returns the annotations of a patch that removes all records but the first of `kept` that fit.
fn keep_only(issue: &Issue, mut kept: Vec<Record>, room: usize) -> Value {
    let mut bytes = 0;
    kept.retain(|record| {
        bytes += json!(record).to_string().len();
        bytes <= room
    });
    let keys = issue.metadata.annotations.iter().flatten().map(|(key, _)| key);
    let is_removed = |id: &str| kept.iter().all(|record| record.id != id);
    let removed = keys.filter(|key| key.strip_prefix(PREFIX).is_some_and(is_removed));
    removed.map(|key| (key.clone(), Value::Null)).collect()
}

impl Record {
    pub fn new(id: &str, model: &str, requested_by: Option<&str>, now: Timestamp) -> Self {
        Self {
            id: id.to_owned(),
            model: model.to_owned(),
            requested_by: requested_by.map(str::to_owned),
            requested_at: now,
            ..Self::default()
        }
    }

    pub fn state(&self, now: Timestamp) -> ExplanationState {
        if self.answer.is_some() {
            ExplanationState::Answered
        } else if self.finished_at.is_some() || now.duration_since(self.requested_at) > MAX_WAIT {
            ExplanationState::Failed
        } else {
            ExplanationState::Pending
        }
    }

    pub fn is_pending(&self, now: Timestamp) -> bool {
        self.state(now) == ExplanationState::Pending
    }

    #[must_use]
    pub fn finished(self, result: Result<ModelAnswer, String>, usage: Option<TokenUsage>, now: Timestamp) -> Self {
        Self {
            finished_at: Some(now),
            failure: result.as_ref().err().cloned(),
            answer: result.ok(),
            usage,
            ..self
        }
    }

    pub fn into_item(self, now: Timestamp) -> Explanation {
        let state = self.state(now);
        Explanation {
            id: self.id,
            state,
            model: self.model,
            requested_by: self.requested_by,
            requested_at: moment::format(self.requested_at),
            finished_at: self.finished_at.map(moment::format),
            sent: self.sent,
            answer: self.answer,
            failure: (state == ExplanationState::Failed).then(|| self.failure.unwrap_or_else(|| EXPIRED.to_owned())),
            usage: self.usage,
        }
    }
}
