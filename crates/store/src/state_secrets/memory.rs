//! The copy of one Secret, and the decision to write it back.

use super::losses;
use k8s_openapi::api::core::v1::Secret;
use opsdeck_domain::incidents::lifecycle::lost_state::{Content, Loss};
use serde_json::Value;
use std::time::Duration;
use tokio::time::Instant;

/// Describes the last write into the Secret while it had no data.
const FILL_ANNOTATION: &str = "opsdeck.io/filled";
/// A new pod that finds an empty Secret makes new keys, so the write-back must precede its start.
const READ_INTERVAL: Duration = Duration::from_secs(2);
/// The leader has this time for its write-back. Then any replica writes, because the leader may be
/// gone. A tool that has deleted the Secret has this time to create it again.
pub(super) const GRACE_TIME: Duration = Duration::from_secs(5);
/// An older copy can have a revoked key, so the other replicas go first.
const MAX_CURRENT_AGE: Duration = Duration::from_secs(30);
pub(super) const ALARM_DELAY: Duration = Duration::from_secs(20);

#[derive(Default)]
pub(super) struct Memory {
    /// The last version with data, and the time of its last read.
    copy: Option<(Secret, Instant)>,
    /// The first read without data after the copy.
    emptied_at: Option<Instant>,
    checked_at: Option<Instant>,
    written_back_at: Option<Instant>,
    pub times_emptied: u64,
    /// The losses that are not reported yet.
    pub losses: Vec<Loss>,
    /// None after [`Self::take_unused`] has returned it.
    pub content: Option<Content>,
    start: Start,
}

/// The state in which this process has found the Secret.
#[derive(Clone, Copy, Default)]
enum Start {
    #[default]
    Unread,
    WithData,
    Empty,
    MissingSince(Instant),
    /// A process without a copy has written the first data.
    Filled,
}

/// The variants with a Secret have the copy.
#[derive(Debug, PartialEq)]
pub(super) enum Step {
    UseFound,
    /// Another response has overtaken this one.
    UseNewer(Secret),
    Wait(Secret),
    WriteBack(Secret),
}

/// A write into a Secret without data.
pub(super) struct Fill {
    uid: String,
    empty_version: u64,
    /// The version whose data was written. 0 for the data of a new installation.
    copy_version: u64,
}

// === impl Memory ===

impl Memory {
    /// Takes the response to a request from the time `sent`. `found` is None for a missing Secret.
    pub(super) fn observe(&mut self, found: Option<&Secret>, sent: Instant, now: Instant, is_leader: bool) -> Step {
        self.checked_at = Some(now);
        // A lower version alone proves nothing, because a restore of etcd also lowers it.
        if let Some((copy, read_at)) = &self.copy
            && sent < *read_at
            && found.map_or(0, version) < version(copy)
        {
            return Step::UseNewer(copy.clone());
        }
        if let Some(found) = found.filter(|found| has_data(found)) {
            self.replace_copy(found, sent, now);
            return Step::UseFound;
        }
        let Some((copy, read_at)) = &self.copy else {
            self.start = match (self.start, found) {
                (_, Some(_)) => Start::Empty,
                (Start::MissingSince(at), None) => Start::MissingSince(at),
                (_, None) => Start::MissingSince(now),
            };
            return Step::UseFound;
        };
        self.times_emptied += u64::from(self.emptied_at.is_none());
        let emptied_at = *self.emptied_at.get_or_insert(now);
        let goes_first = is_leader && found.is_some() && emptied_at.duration_since(*read_at) <= MAX_CURRENT_AGE;
        let has_turn = goes_first || now.duration_since(emptied_at) >= GRACE_TIME;
        if !has_turn || is_recent(self.written_back_at, now) {
            return Step::Wait(copy.clone());
        }
        self.written_back_at = Some(now);
        Step::WriteBack(copy.clone())
    }

    /// Returns whether the Secret must be read now, and notes that read.
    pub(super) fn take_check(&mut self, now: Instant) -> bool {
        let is_due = self.copy.is_some() && !is_recent(self.checked_at, now);
        if is_due {
            self.checked_at = Some(now);
        }
        is_due
    }

    pub(super) fn is_unwritable(&self, now: Instant) -> bool {
        self.emptied_at.is_some_and(|at| now.duration_since(at) >= ALARM_DELAY)
    }

    pub(super) fn has_seen_no_data(&self) -> bool {
        matches!(self.start, Start::Empty | Start::MissingSince(_))
    }

    pub(super) fn note_first_write(&mut self) {
        self.start = Start::Filled;
    }

    /// Returns the content once, if the Secret has got its first data during this process, or stays
    /// missing. Until then, an older replica can write its copy back.
    pub(super) fn take_unused(&mut self, now: Instant) -> Option<Content> {
        match self.start {
            Start::Filled => self.content.take(),
            Start::MissingSince(at) if now.duration_since(at) >= ALARM_DELAY => self.content.take(),
            _ => None,
        }
    }

    fn replace_copy(&mut self, found: &Secret, sent: Instant, now: Instant) {
        // The response to the first write can get lost, and another new replica can be faster.
        let is_first_data = Fill::stored_in(found).is_some_and(|fill| fill.copy_version == 0);
        if self.has_seen_no_data() && is_first_data {
            self.start = Start::Filled;
        } else if !matches!(self.start, Start::Filled) {
            self.start = Start::WithData;
        }
        let was_emptied = self.emptied_at.take().is_some_and(|at| at <= sent);
        self.written_back_at = None;
        let Some((copy, _)) = self.copy.replace((found.clone(), now)) else {
            return;
        };
        // Data that replaces other data is a change on purpose, such as a restore.
        let lacks_copy = match Fill::stored_in(found).filter(|fill| fill.empty_version > version(&copy)) {
            Some(fill) => fill.copy_version < version(&copy),
            None => was_emptied,
        };
        if lacks_copy {
            self.losses.extend(losses::between(&copy, found));
        }
    }
}

// === impl Fill ===

impl Fill {
    pub(super) fn of(empty: &Secret, copy: Option<&Secret>) -> Self {
        Self {
            uid: empty.metadata.uid.clone().unwrap_or_default(),
            empty_version: version(empty),
            copy_version: copy.map_or(0, version),
        }
    }

    pub(super) fn add_to(&self, patch: &mut Value) {
        let text = format!("{}/{}/{}", self.uid, self.empty_version, self.copy_version);
        patch["metadata"]["annotations"][FILL_ANNOTATION] = text.into();
    }

    /// Ignores an annotation that a backup has brought from another Secret.
    fn stored_in(secret: &Secret) -> Option<Self> {
        let mut parts = secret.metadata.annotations.as_ref()?.get(FILL_ANNOTATION)?.split('/');
        let fill = Self {
            uid: parts.next()?.to_owned(),
            empty_version: parts.next()?.parse().ok()?,
            copy_version: parts.next()?.parse().ok()?,
        };
        (secret.metadata.uid.as_ref() == Some(&fill.uid)).then_some(fill)
    }
}

pub(super) fn has_data(secret: &Secret) -> bool {
    secret.data.as_ref().is_some_and(|data| !data.is_empty())
}

fn version(secret: &Secret) -> u64 {
    let text = secret.metadata.resource_version.as_deref();
    text.and_then(|text| text.parse().ok()).unwrap_or_default()
}

fn is_recent(time: Option<Instant>, now: Instant) -> bool {
    time.is_some_and(|time| now.duration_since(time) < READ_INTERVAL)
}
