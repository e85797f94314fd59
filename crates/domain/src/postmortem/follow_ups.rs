//! The owner, date and completion of follow-ups. Their texts stay in `preventionActions`, which the
//! ChatCLI operator's schema limits to strings.

use super::{MAX_NAME_CHARS, PostMortemError, at_most, editing};
use crate::{
    formats::text::clean,
    postmortem::tracker::{Subject, Tracked},
    storage::{
        planned_write::{PlannedWrite, annotations_patch},
        stored::{RecordKind, WriteError, keys},
    },
};
use jiff::civil::Date;
use opsdeck_api::{
    postmortem::FollowUp,
    request::{FollowUpBody, FollowUpChange},
    tracker::TrackerState,
};
use opsdeck_resources::{PostMortem, Typed as _, Verb};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use strsim::sorensen_dice;

pub(crate) const RECORD: RecordKind<BTreeMap<String, Progress>> = RecordKind::new(keys::FOLLOW_UPS, 1, 32_000);
/// Limits the comparisons of one edit.
const MAX_REWORDED: usize = 50;
const MIN_SIMILARITY: f64 = 0.5;
const INVALID_DATE: &str = "due is not a date. Example: 2026-10-31";
const UNKNOWN_ID: &str = "the post-mortem has no follow-up with this id. Its text may have changed: reload it";

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct Progress {
    owner: Option<String>,
    due: Option<Date>,
    done: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    issue: Option<Tracked>,
}

impl Subject for PostMortem {
    fn slots(&self) -> Vec<(String, Option<Tracked>)> {
        let mut record = RECORD.read_or_default(self);
        let slot = |FollowUp { id, .. }| {
            let tracked = record.remove(&id).and_then(|progress| progress.issue);
            (id, tracked)
        };
        list(self).into_iter().map(slot).collect()
    }

    /// Closing the issue completes the follow-up, and reopening it undoes that. In between, a
    /// person can decide otherwise.
    fn store(&self, follow_up: &str, tracked: Option<&Tracked>) -> Result<PlannedWrite, WriteError> {
        let mut record = RECORD.read_or_default(self);
        let progress = record.entry(follow_up.to_owned()).or_default();
        let state = |tracked: Option<&Tracked>| Some(tracked?.issue.as_ref()?.state);
        match (state(progress.issue.as_ref()), state(tracked)) {
            (
                Some(TrackerState::Closed),
                Some(TrackerState::Open | TrackerState::NotPlanned | TrackerState::Duplicate),
            ) => progress.done = false,
            (Some(TrackerState::Closed | TrackerState::Deleted), _) => {}
            (_, Some(TrackerState::Closed)) => progress.done = true,
            _ => {}
        }
        progress.issue = tracked.cloned();
        let patch = annotations_patch(json!({ RECORD.key: RECORD.write(self, &record)? }));
        Ok(PlannedWrite::new(Verb::Patch(patch)))
    }
}

pub fn list(postmortem: &PostMortem) -> Vec<FollowUp> {
    let (mut record, mut seen) = (RECORD.read_or_default(postmortem), BTreeSet::new());
    let texts = postmortem.status.iter().flat_map(|status| &status.prevention_actions);
    let items = texts.filter(|text| seen.insert(*text)).map(|text| {
        let id = id(postmortem, text);
        let progress = record.remove(&id).unwrap_or_default();
        FollowUp {
            id,
            text: text.clone(),
            owner: progress.owner,
            due: progress.due.map(|due| due.to_string()),
            done: progress.done,
            tracker_issue: progress.issue.and_then(|it| it.issue),
        }
    });
    items.collect()
}

/// Appends one follow-up, whatever others have changed meanwhile.
pub fn add(postmortem: &PostMortem, body: &FollowUpBody) -> Result<PlannedWrite, PostMortemError> {
    let (text, mut write) = editing::append_follow_up(postmortem, &body.text)?;
    let change = FollowUpChange {
        id: id(postmortem, &text),
        owner: body.owner.clone(),
        due: body.due.clone(),
        done: Some(false),
        previous_owner: None,
        previous_due: None,
    };
    if body.owner.is_none() && body.due.is_none() && !RECORD.read_or_default(postmortem).contains_key(&change.id) {
        return Ok(write);
    }
    let progress = store(postmortem, &change)?;
    write.details.extend(progress.details);
    Ok(write.followed_by(progress.verb))
}

pub fn update(postmortem: &PostMortem, change: &FollowUpChange) -> Result<PlannedWrite, PostMortemError> {
    let Some(stored) = list(postmortem).into_iter().find(|it| it.id == change.id) else {
        return Err(PostMortemError::Invalid("id", UNKNOWN_ID.into()));
    };
    for (new, read, stored) in [
        (&change.owner, &change.previous_owner, stored.owner),
        (&change.due, &change.previous_due, stored.due),
    ] {
        if new.is_some() && read.as_ref().is_some_and(|read| *read != stored.unwrap_or_default()) {
            return Err(PostMortemError::Outdated);
        }
    }
    store(postmortem, change)
}

/// Returns the write that hands the progress of each reworded follow-up to its new text.
pub(super) fn carry_over(postmortem: &PostMortem, texts: &str) -> Option<Verb> {
    let (mut record, mut removed) = (RECORD.read(postmortem).ok()??, list(postmortem));
    let mut added = BTreeMap::from_iter(texts.lines().map(|text| (id(postmortem, text), text)));
    removed.retain(|old| added.remove(&old.id).is_none());
    let is_one_line = added.len() == 1 && removed.len() == 1;
    for (id, text) in added.into_iter().take(MAX_REWORDED) {
        let scores = removed.iter().map(|old| (sorensen_dice(&old.text, text), &old.id));
        let (score, old) = scores.max_by(|a, b| a.0.total_cmp(&b.0))?;
        let is_similar = score >= MIN_SIMILARITY;
        if let Some(mut progress) = record.get(old).filter(|_| is_similar || is_one_line).cloned() {
            // Other words can be another task, which must not start as done.
            progress.done &= is_similar;
            progress.issue.take_if(|_| !is_similar);
            record.insert(id, progress);
        }
    }
    record.retain(|id, _| removed.iter().all(|old| old.id != *id));
    let text = RECORD.write(postmortem, &record).ok()?;
    Some(Verb::Patch(annotations_patch(json!({ RECORD.key: text }))))
}

fn store(postmortem: &PostMortem, change: &FollowUpChange) -> Result<PlannedWrite, PostMortemError> {
    let (mut record, present) = (RECORD.read_or_default(postmortem), list(postmortem));
    record.retain(|id, _| present.iter().any(|it| it.id == *id));
    let progress = record.entry(change.id.clone()).or_default();
    if let Some(owner) = &change.owner {
        progress.owner = Some(clean(at_most(MAX_NAME_CHARS, "owner", owner.trim())?)).filter(|it| !it.is_empty());
    }
    if let Some(due) = &change.due {
        let date = (!due.is_empty()).then(|| Date::strptime("%F", due)).transpose();
        progress.due = date.map_err(|_| PostMortemError::Invalid("due", INVALID_DATE.into()))?;
    }
    progress.done = change.done.unwrap_or(progress.done);
    let (owner, done) = (progress.owner.clone().unwrap_or_default(), progress.done);
    let text = (RECORD.write(postmortem, &record)).map_err(|error| PostMortemError::Invalid("id", error.phrase()))?;
    let patch = Verb::Patch(annotations_patch(json!({ RECORD.key: text })));
    Ok(PlannedWrite::new(patch)
        .with_audit_detail("followUp", &change.id)
        .with_audit_detail("owner", owner)
        .with_audit_detail("due", change.due.clone().unwrap_or_default())
        .with_audit_detail("done", done.to_string()))
}

/// Hashes the cleaned text, so that an id reveals no credential, and outlasts edits of other lines.
fn id(postmortem: &PostMortem, text: &str) -> String {
    let identity = [postmortem.namespace(), postmortem.name(), &clean(text.trim())].join("/");
    hex::encode(&Sha256::digest(identity)[..4])
}
