//! Decides when a channel gets its next request: after a failure, and during a storm.

mod throttle;

pub(crate) use throttle::{throttled, throttled_page};

use crate::{
    formats::duration::{self, later},
    notifications::{
        record::{Entry, MAX_AGE},
        routing::{pages, route::Route},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::ChannelType;
use std::collections::{BTreeSet, VecDeque};

const MIN_RETRY_DELAY: SignedDuration = SignedDuration::from_secs(1);
const MAX_RETRY_DELAY: SignedDuration = SignedDuration::from_secs(30);
const MAX_PAGER_DELAY: SignedDuration = SignedDuration::from_mins(1);
const MAX_NOT_FOUND_DELAY: SignedDuration = SignedDuration::from_mins(2);
/// A receiver that responds with 404 for longer is deleted, and not just being deployed.
pub const MAX_NOT_FOUND_TIME: SignedDuration = SignedDuration::from_mins(5);

/// The time in which messages are counted, and between two summaries.
pub(crate) const WINDOW: SignedDuration = SignedDuration::from_mins(1);
const MAX_MESSAGES: usize = 5;
const MAX_CRITICAL: usize = 3;
/// One incident can go from its start over a fix to its end within a window, and that is no storm.
const FEW_INCIDENTS: usize = 2;
const MAX_MESSAGES_OF_FEW: usize = 12;
/// A summary waits at least this long for further messages.
pub(crate) const COLLECTING_TIME: SignedDuration = SignedDuration::from_secs(10);
/// The incidents of a storm are resolved minutes after they were opened.
const STORM_TIME: SignedDuration = SignedDuration::from_mins(5);

/// Returns the pause after a failure. It grows with the time for which the channel has failed, so
/// that a receiver is served soon after a short outage.
pub fn retry_delay(failing_for: SignedDuration, requested: Option<SignedDuration>) -> SignedDuration {
    let delay = (failing_for / 4).clamp(MIN_RETRY_DELAY, MAX_RETRY_DELAY);
    requested.map_or(delay, |requested| requested.max(delay))
}

/// Returns the pause after a 404, or None if the retries end. It grows fast, because Discord
/// restricts callers that repeat such requests. A pager goes on, because no page may be lost.
pub fn not_found_delay(route: &Route, missing_for: SignedDuration) -> Option<SignedDuration> {
    (pages(route) || missing_for < MAX_NOT_FOUND_TIME)
        .then(|| (missing_for * 4).clamp(MIN_RETRY_DELAY, MAX_NOT_FOUND_DELAY))
}

/// Returns the longest pause of a channel, whatever its receiver asks for.
pub fn max_delay(route: &Route) -> SignedDuration {
    if pages(route) { MAX_PAGER_DELAY } else { MAX_AGE }
}

/// Returns whether a new entry is a page, which does not wait for the pause after a failure.
pub fn ends_pause(route: &Route, entry: &Entry) -> bool {
    pages(route) && entry.is_call() && entry.attempts == 0 && entry.batch.is_none()
}

/// Returns whether people read every message of a channel, so that a storm must be summarized.
pub fn is_read_by_people(kind: &ChannelType) -> bool {
    matches!(kind, ChannelType::Slack | ChannelType::Teams | ChannelType::Email)
}

/// Returns the shortest time between two summaries.
pub fn summary_interval(route: &Route) -> SignedDuration {
    let configured = route
        .throttle
        .as_ref()
        .map(|throttle| duration::parse(&throttle.grouping_window));
    configured
        .and_then(Result::ok)
        .unwrap_or(WINDOW)
        .clamp(COLLECTING_TIME, MAX_AGE)
}

/// The recent messages of a channel that people read. `K` identifies an incident.
#[derive(Debug, Default)]
pub struct StormLimit<K> {
    recent: VecDeque<(Timestamp, K)>,
    /// The time of the next summary, while messages are collected for it.
    summary_at: Option<Timestamp>,
    last_summary_at: Option<Timestamp>,
    storm_until: Option<Timestamp>,
    /// The times at which new critical incidents were announced.
    critical: Vec<Timestamp>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Next {
    Message,
    /// One message for everything that waits.
    Summary,
    WaitUntil(Timestamp),
}

impl<K: Ord + 'static> StormLimit<K> {
    /// Decides what to send, given the incidents whose messages wait.
    pub fn next<'a>(&mut self, waiting: impl Iterator<Item = &'a K>, interval: SignedDuration, now: Timestamp) -> Next {
        self.recent.retain(|(at, _)| now.duration_since(*at) < WINDOW);
        if self.summary_at.is_none() && self.storm_until <= Some(now) && self.recent.len() < self.limit(waiting) {
            return Next::Message;
        }
        let after_last = self.last_summary_at.map(|at| later(at, interval));
        let earliest = later(now, COLLECTING_TIME).max(after_last.unwrap_or(now));
        match *self.summary_at.get_or_insert(earliest) {
            at if at > now => Next::WaitUntil(at),
            _ => Next::Summary,
        }
    }

    /// Returns whether new critical incidents are so few that they need not wait for a summary.
    pub fn admits_critical(&mut self, waiting: usize, now: Timestamp) -> bool {
        self.critical.retain(|at| now.duration_since(*at) < WINDOW);
        self.critical.len() + waiting <= MAX_CRITICAL
    }

    /// Notes the number of new critical incidents in a message or summary.
    pub fn sent_critical(&mut self, incidents: usize, now: Timestamp) {
        self.critical
            .extend(std::iter::repeat_n(now, incidents.min(MAX_CRITICAL)));
    }

    /// Notes a single message that the receiver has accepted.
    pub fn sent_message(&mut self, incident: K, now: Timestamp) {
        self.recent.push_back((now, incident));
    }

    /// Notes the end of a summary about this number of incidents.
    pub fn sent_summary(&mut self, incidents: usize, now: Timestamp) {
        (self.summary_at, self.last_summary_at) = (None, Some(now));
        if incidents > MAX_MESSAGES {
            self.storm_until = Some(later(now, STORM_TIME));
        }
    }

    /// For a channel whose waiting messages were dropped.
    #[must_use]
    pub fn without_due_summary(self) -> Self {
        Self {
            summary_at: None,
            ..self
        }
    }

    fn limit<'a>(&self, waiting: impl Iterator<Item = &'a K>) -> usize {
        let mut incidents: BTreeSet<_> = self.recent.iter().map(|(_, incident)| incident).collect();
        for incident in waiting.take(FEW_INCIDENTS + 1) {
            incidents.insert(incident);
        }
        if incidents.len() > FEW_INCIDENTS {
            MAX_MESSAGES
        } else {
            MAX_MESSAGES_OF_FEW
        }
    }
}
