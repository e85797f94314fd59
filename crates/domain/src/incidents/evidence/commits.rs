//! The commits that led to an incident. They are stored with its AIInsight, for display only.

use crate::{
    formats::text::{clean, shorten},
    storage::{
        object::conditional,
        stored::{RecordKind, keys},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    diagnosis::{IncidentCommit, NoRevert},
};
use opsdeck_resources::{AIInsight, Change, Verb};
use serde::{Deserialize, Serialize};
use serde_json::json;

const RECORD: RecordKind<CommitRecord> = RecordKind::new(keys::COMMITS, 1, 32 * 1024);
const MAX_ITEMS: usize = 10;
const MAX_LINE_CHARS: usize = 200;
const MAX_NOTICE_CHARS: usize = 1000;
/// The owner can record its sync after the start of the problem, so a search without a result is
/// repeated after each of these seconds.
const RETRY_SECONDS: [i64; 4] = [3, 10, 30, 300];
/// The further delays after errors. The last one repeats. A search can take hundreds of requests.
const BACKOFF_MINUTES: [i64; 4] = [15, 60, 180, 360];

/// The result of the last search in Git.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct CommitRecord {
    /// The start of the outage, or of the relapse, that the commits explain.
    pub onset: Option<Timestamp>,
    /// The number of changes that the diagnosis had suspected.
    pub changes: usize,
    /// Newest first.
    pub commits: Vec<IncidentCommit>,
    /// Tells why Git could not be read.
    pub notice: Option<Phrase>,
}

impl CommitRecord {
    /// Returns false after a relapse or a further suspected change, which need a new search.
    pub fn explains(&self, onset: Timestamp, changes: usize) -> bool {
        self.onset == Some(onset) && self.changes == changes && are_conclusive(&self.commits)
    }
}

/// Returns false if the cause can still be in a sync that the owner has not recorded yet.
pub fn are_conclusive(commits: &[IncidentCommit]) -> bool {
    commits
        .iter()
        .any(|it| matches!(it.no_revert, None | Some(NoRevert::Protects)))
}

/// Returns the delay after a search without a result, or None to give up. `attempt` counts from 0.
pub fn retry_delay(attempt: usize, has_failed: bool) -> Option<SignedDuration> {
    if let Some(seconds) = RETRY_SECONDS.get(attempt) {
        return Some(SignedDuration::from_secs(*seconds));
    }
    let minutes = BACKOFF_MINUTES
        .get(attempt - RETRY_SECONDS.len())
        .or(BACKOFF_MINUTES.last())?;
    has_failed.then(|| SignedDuration::from_mins(*minutes))
}

/// Returns None until a search has ended.
pub fn stored(insight: &AIInsight) -> Option<CommitRecord> {
    RECORD.read(insight).ok()?.map(cleaned)
}

/// Returns the write that stores a result. One without commits keeps those of the same onset.
pub fn write(insight: &AIInsight, record: CommitRecord) -> Option<Change> {
    let mut record = cleaned(record);
    let knows_more =
        |old: &CommitRecord| old.onset == record.onset && record.commits.is_empty() && !old.commits.is_empty();
    if stored(insight).is_some_and(|old| old == record || knows_more(&old)) {
        return None;
    }
    let text = RECORD.write_shrinking(insight, &mut record, |record| record.commits.pop().is_some());
    let patch = json!({"metadata": {"annotations": {keys::COMMITS: text.ok()?}}});
    Some(conditional(insight, Verb::Patch(patch)))
}

/// Returns the write that adds the commits of one workload to those of a shared incident. The first
/// notice stays until any commit is found.
pub fn add(insight: &AIInsight, commits: &[IncidentCommit], notice: Option<&Phrase>) -> Option<Change> {
    let mut record = stored(insight).unwrap_or_default();
    let known = record.commits.len();
    for commit in commits {
        if record.commits.iter().all(|other| other.id != commit.id) {
            record.commits.push(commit.clone());
        }
    }
    if record.commits.len() > known {
        record.commits.sort_by(|a, b| b.time.cmp(&a.time));
        record.notice = None;
    } else if known == 0 && record.notice.is_none() {
        record.notice = Some(notice?.clone());
    }
    write(insight, record)
}

/// Authors of commits and tenants can write these texts, and pages show the URL as a link.
fn cleaned(mut record: CommitRecord) -> CommitRecord {
    record.commits.truncate(MAX_ITEMS);
    for commit in &mut record.commits {
        commit.files.truncate(MAX_ITEMS);
        for text in (commit.files.iter_mut()).chain([&mut commit.author, &mut commit.title]) {
            *text = shorten(&clean(text).replace('\n', " "), MAX_LINE_CHARS);
        }
        if !commit.url.starts_with("https://") && !commit.url.starts_with("http://") {
            commit.url.clear();
        }
    }
    record.notice = record
        .notice
        .map(|notice| notice.edited(|text| shorten(&clean(text), MAX_NOTICE_CHARS)));
    record
}
