//! One question with its result, as it is stored. Whoever can edit the Issue can write a record, so
//! nothing may rely on its content.

use super::spending;
use crate::planned_write::annotations_patch;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::explanation::{Explanation, ExplanationState, ModelAnswer, SentPart, TokenUsage};
use opsdeck_resources::{Issue, Verb, moment};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::cmp::Reverse;

/// The key of an annotation is this prefix and the id.
pub(super) const PREFIX: &str = "opsdeck.io/explanation-";
const MAX_RECORDS: usize = 3;
/// Kubernetes allows 256 KiB for all annotations of an object.
const MAX_BYTES: usize = 64 * 1024;
/// Ends a request even if no controller runs any more.
const MAX_WAIT: SignedDuration = SignedDuration::from_hours(1);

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

/// Returns the patch that stores a record and counts its usage. It removes the oldest records that
/// exceed the limits.
pub fn write(issue: &Issue, record: &Record) -> Verb {
    let json = json!(record).to_string();
    let (mut others, mut bytes) = (records(issue), json.len());
    others.retain(|other| {
        bytes += if other.id == record.id {
            0
        } else {
            json!(other).to_string().len()
        };
        other.id != record.id && bytes <= MAX_BYTES
    });
    others.truncate(MAX_RECORDS - 1);
    let mut annotations = json!({});
    for (key, _) in issue.metadata.annotations.iter().flatten() {
        if (key.strip_prefix(PREFIX)).is_some_and(|id| others.iter().all(|kept| kept.id != id)) {
            annotations[key] = Value::Null;
        }
    }
    annotations[format!("{PREFIX}{}", record.id)] = json.into();
    if let (Some(usage), Some(at)) = (&record.usage, record.finished_at) {
        annotations[spending::ANNOTATION] = spending::added(issue, usage, at).into();
    }
    Verb::Patch(annotations_patch(annotations))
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
