//! One question with its result, as it is stored.

use super::spending;
use crate::storage::{
    planned_write::annotations_patch,
    stored::{
        RecordKind, Unreadable, WriteError,
        keys::{FIXED_SHARES, SHARED_BYTES},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    explanation::{Explanation, ExplanationState, ModelAnswer, SentPart, TokenUsage},
};
use opsdeck_resources::{Issue, Typed as _, Verb, moment};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::cmp::Reverse;

/// The key of an annotation is this key and the id. The limit also applies to all records together.
pub(crate) const RECORD: RecordKind<ExplanationRecord> =
    RecordKind::new(crate::storage::stored::keys::EXPLANATION_PREFIX, 1, 64 * 1024);
const MAX_RECORDS: usize = 3;
/// Keeps a request and its failure, so that it is not repeated automatically.
pub(crate) const MIN_BYTES: usize = 2 * 1024;
const ANSWER_BYTES: usize = 16 * 1024;
/// Ends a request even if no controller runs any more.
const MAX_WAIT: SignedDuration = SignedDuration::from_hours(1);

pub const NO_ROOM: &str = "The comments and other annotations of this incident leave no room for an answer. Use \
                           `opsdeck diagnose --explain` instead.";
const EXPIRED: &str = "The request has waited for an hour. Check the controller explanations, and ask again.";

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ExplanationRecord {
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
    pub failure: Option<Phrase>,
    pub usage: Option<TokenUsage>,
}

/// Returns the valid records of an incident, newest first.
pub fn records(issue: &Issue) -> Vec<ExplanationRecord> {
    let with_id = |(id, record): (&str, Result<ExplanationRecord, _>)| {
        Some(ExplanationRecord {
            id: id.to_owned(),
            ..record.ok()?
        })
    };
    let mut records: Vec<_> = read_all(issue).filter_map(with_id).collect();
    records.sort_by_key(|record| Reverse(record.requested_at));
    records.truncate(MAX_RECORDS);
    records
}

pub(crate) fn unreadable(issue: &Issue) -> Option<Unreadable> {
    read_all(issue).find_map(|(_, record)| record.err())
}

fn read_all(issue: &Issue) -> impl Iterator<Item = (&str, Result<ExplanationRecord, Unreadable>)> {
    let annotations = issue.metadata.annotations.iter().flatten();
    annotations.filter_map(|(key, text)| Some((key.strip_prefix(RECORD.key)?, RECORD.decode(text))))
}

/// Returns whether the question is stored, even if its record cannot be read.
pub fn was_asked(issue: &Issue, id: &str) -> bool {
    issue.annotation(&key(id)).is_some()
}

fn key(id: &str) -> String {
    format!("{}{id}", RECORD.key)
}

pub fn find(issue: &Issue, id: &str) -> Option<ExplanationRecord> {
    records(issue).into_iter().find(|record| record.id == id)
}

pub fn pending(issue: &Issue, now: Timestamp) -> Option<ExplanationRecord> {
    records(issue).into_iter().find(|record| record.is_pending(now))
}

/// Returns whether a question and its answer can be stored.
pub fn has_room(issue: &Issue, question: &ExplanationRecord) -> bool {
    json!(question).to_string().len() + ANSWER_BYTES <= room(issue, 0)
}

/// Returns the annotations of a patch that removes the oldest records, as far as another annotation
/// needs their room to grow by `bytes`.
pub(crate) fn make_room(issue: &Issue, bytes: usize) -> Value {
    keep_only(issue, records(issue), room(issue, bytes))
}

/// Returns the patch that stores a record and counts its usage. It removes the oldest records that
/// exceed the limits.
pub fn write(issue: &Issue, record: &ExplanationRecord) -> Result<Verb, WriteError> {
    let json = RECORD.encode(issue.annotation(&key(&record.id)), record)?;
    let others = records(issue).into_iter().filter(|other| other.id != record.id);
    let room = room(issue, 0).saturating_sub(json.len());
    let mut annotations = keep_only(issue, others.take(MAX_RECORDS - 1).collect(), room);
    annotations[key(&record.id)] = json.into();
    if let (Some(usage), Some(at)) = (&record.usage, record.finished_at)
        && let Some(text) = spending::added(issue, usage, at)
    {
        annotations[spending::RECORD.key] = text.into();
    }
    Ok(Verb::Patch(annotations_patch(annotations)))
}

/// Returns the bytes that all records may have once the other annotations have grown.
fn room(issue: &Issue, growth: usize) -> usize {
    let others = issue.metadata.annotations.iter().flatten();
    let others =
        others.filter(|(key, _)| !key.starts_with(RECORD.key) && FIXED_SHARES.iter().all(|(fixed, _)| key != fixed));
    let used: usize = others.map(|(key, value)| key.len() + value.len()).sum();
    SHARED_BYTES
        .saturating_sub(used + growth)
        .clamp(MIN_BYTES, RECORD.max_bytes)
}

/// Returns the annotations of a patch that removes all readable records but the first of `kept`
/// that fit.
fn keep_only(issue: &Issue, mut kept: Vec<ExplanationRecord>, room: usize) -> Value {
    let mut bytes = 0;
    kept.retain(|record| {
        bytes += issue.annotation(&key(&record.id)).map_or(0, str::len);
        bytes <= room
    });
    let removed = read_all(issue).filter(|(id, record)| record.is_ok() && kept.iter().all(|kept| kept.id != *id));
    removed.map(|(id, _)| (key(id), Value::Null)).collect()
}

impl ExplanationRecord {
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
    pub fn finished(self, result: Result<ModelAnswer, Phrase>, usage: Option<TokenUsage>, now: Timestamp) -> Self {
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
            failure: (state == ExplanationState::Failed).then(|| self.failure.unwrap_or_else(|| EXPIRED.into())),
            usage: self.usage,
        }
    }
}
