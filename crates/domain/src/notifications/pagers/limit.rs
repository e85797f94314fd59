//! Collects the pages of a storm, and the problems from before the installation, for one summary.
//!
//! An entry is stored with its batch before anything is sent. So a new leader repeats a summary
//! under the same key, and can end its alert.

use super::holders::{IncidentKey, key_of};
use crate::{
    formats::duration::later,
    incidents::record::origin,
    notifications::{
        pacing::{COLLECTING_TIME, WINDOW},
        record::alert::Batch,
        routing::route::Route,
    },
    storage::object::whole_second,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{Issue, Severity};

const MAX_PAGES: usize = 3;
/// The limit for a page that seems unrelated to the storm: it has another cause, or follows a calm.
const MAX_UNRELATED_PAGES: usize = 5;
/// A page that can belong to the outage that has just paged waits this long for their shared cause.
const JOINING_TIME: SignedDuration = SignedDuration::from_secs(30);
/// A batch takes no entries in its last moment, because they must be stored first.
const STORING_TIME: SignedDuration = SignedDuration::from_secs(1);

/// The recent pages of one channel.
#[derive(Debug, Default)]
pub(super) struct PageLimit {
    recent: Vec<Page>,
    /// The time and the highest severity of each recent or planned summary.
    summaries: Vec<(Timestamp, Severity)>,
    last_batched_at: Option<Timestamp>,
    storm_due: Option<Timestamp>,
    installation_due: Option<Timestamp>,
    seen_at: Timestamp,
}

#[derive(Debug)]
struct Page {
    id: String,
    incident: IncidentKey,
    at: Timestamp,
    severity: Severity,
    cause: String,
}

impl PageLimit {
    pub(super) fn installation(&mut self, now: Timestamp) -> Batch {
        self.follow_clock(now);
        Batch::Installation(due(&mut self.installation_due, WINDOW, now))
    }

    /// Returns None if the entry `id` gets an alert of its own. Less severe pages do not count.
    ///
    /// An incident in memory waits for a summary only in a storm, because the next process could
    /// not derive the key of that summary, and would page again.
    pub(super) fn admit(
        &mut self,
        id: &str,
        (issue, severity): (&Issue, &Severity),
        route: &Route,
        is_in_memory: bool,
        now: Timestamp,
    ) -> Option<Batch> {
        self.follow_clock(now);
        self.recent.retain(|page| now.duration_since(page.at) < WINDOW);
        self.summaries.retain(|(at, _)| now.duration_since(*at) < WINDOW);
        // The write of a record is repeated after a conflict.
        if self.recent.iter().any(|page| page.id == id) {
            return None;
        }
        let page = Page {
            id: id.to_owned(),
            incident: key_of(issue),
            at: now,
            severity: severity.clone(),
            cause: origin::cause(issue).unwrap_or(&issue.spec.signal_type).to_owned(),
        };
        let stands_alone =
            !route.groups_pages || is_in_memory || origin::has_own_cause(issue) || origin::is_call_for_help(issue);
        if self.has_room(&page, stands_alone) {
            self.recent.push(page);
            return None;
        }
        let wait = if stands_alone { COLLECTING_TIME } else { JOINING_TIME };
        let summary = (due(&mut self.storm_due, wait, now), page.severity);
        if !self.summaries.contains(&summary) {
            self.summaries.push(summary.clone());
        }
        self.last_batched_at = Some(now);
        Some(Batch::Storm(summary.0))
    }

    /// An incident that does not stand alone can be a part of the outage that has just paged.
    fn has_room(&self, page: &Page, stands_alone: bool) -> bool {
        let counted = || self.recent.iter().filter(|other| other.severity <= page.severity);
        // An escalation can follow the first page of its own incident within a minute.
        let follows_own_pages = counted().next().is_some() && counted().all(|other| other.incident == page.incident);
        if !stands_alone && !follows_own_pages {
            return counted().next().is_none() && self.summaries.iter().all(|(_, other)| *other > page.severity);
        }
        let mut times = counted().map(|other| other.at).chain(self.last_batched_at);
        let is_unrelated = times.all(|at| page.at.duration_since(at) >= COLLECTING_TIME)
            || counted().all(|other| other.cause != page.cause);
        counted().count() < if is_unrelated { MAX_UNRELATED_PAGES } else { MAX_PAGES }
    }

    /// Forgets the pages after the clock has gone back, which would prolong the limit.
    fn follow_clock(&mut self, now: Timestamp) {
        if self.seen_at.duration_since(now) >= STORING_TIME {
            *self = Self::default();
        }
        self.seen_at = now;
    }
}

/// Returns the time of the batch that still collects, or starts the next one.
fn due(last: &mut Option<Timestamp>, wait: SignedDuration, now: Timestamp) -> Timestamp {
    let next = whole_second(later(now, wait).max(last.map_or(now, |at| later(at, WINDOW))));
    let collecting = last.filter(|at| later(now, STORING_TIME) < *at);
    *last.insert(collecting.unwrap_or(next))
}
