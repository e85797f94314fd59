//! The episodes of the errors and warnings of a container.

use std::ops::Range;

use jiff::Timestamp;

use super::{
    ContainerCounts, Pattern,
    interval::{INTERVAL, interval_of, time_of},
};
use crate::signals::{
    episodes::{Episode, Episodes, MIN_EPISODE_TIME, Trials},
    series::quantile,
};

/// A pause can end an error if it exceeds this many usual ones by [`PAUSE_TOLERANCE`] seconds.
const MAX_USUAL_PAUSES: i64 = 5;
const PAUSE_TOLERANCE: i64 = 30;
/// Fewer pauses show no rhythm.
const MIN_PAUSES: usize = 3;

/// An error or a warning with its episodes.
#[derive(Clone, Debug)]
pub(crate) struct Message<'a> {
    pub pattern: &'a Pattern,
    /// The open episode, or else the last one.
    pub latest: Episode,
    pub episodes: Episodes,
}

impl<'a> Message<'a> {
    pub(crate) fn line(&self) -> &'a str {
        &self.pattern.example
    }

    pub(crate) fn is_open(&self) -> bool {
        self.episodes.open.is_some()
    }

    /// Returns the time since which the program writes such lines. An ended fault does not count,
    /// but single lines do.
    pub(crate) fn usual_since(&self) -> Timestamp {
        let spike = self.episodes.ended.iter().find(|it| !it.has_lasted());
        spike.unwrap_or(&self.latest).start
    }

    /// Returns whether the latest episode has at least `count` lines, and is not overdue.
    pub(crate) fn goes_on(&self, now: Timestamp, count: usize) -> bool {
        self.pattern.goes_on(self.latest.start..now, count)
    }
}

impl ContainerCounts {
    pub(crate) fn has_errors(&self) -> bool {
        !self.patterns.is_empty()
    }

    /// Returns the errors that no healthy time has followed.
    pub(crate) fn open_errors(&self) -> impl Iterator<Item = Message<'_>> {
        self.errors_since(Timestamp::MIN).filter(Message::is_open)
    }

    /// Returns the errors with a line since a time, also those that have ended.
    pub(crate) fn errors_since(&self, time: Timestamp) -> impl Iterator<Item = Message<'_>> {
        let patterns = self.patterns.values();
        let recent = patterns.filter(move |it| it.last_time().as_second() + INTERVAL > time.as_second());
        recent.filter_map(|it| self.message(it))
    }

    /// Returns the errors and the warnings by their signatures, also those that have ended.
    pub(crate) fn messages(&self) -> impl Iterator<Item = (u64, Message<'_>)> {
        let patterns = self.patterns.iter().chain(&self.warnings);
        patterns.filter_map(|(signature, it)| Some((*signature, self.message(it)?)))
    }

    /// Returns whether the program has done its work for a while after a time.
    pub(crate) fn has_served_since(&self, time: Timestamp) -> bool {
        self.has_served(interval_of(time) + INTERVAL..i64::MAX)
    }

    fn message<'a>(&self, pattern: &'a Pattern) -> Option<Message<'a>> {
        let episodes = self.episodes(pattern);
        Some(Message {
            pattern,
            latest: episodes.last()?,
            episodes,
        })
    }

    fn episodes(&self, pattern: &Pattern) -> Episodes {
        let longest = longest_pause(pattern);
        let has_ended = |open: &Episode, next: i64| {
            let gap = interval_of(open.last) + INTERVAL..next;
            // Nothing is known of the time that was not read, or is no longer kept.
            next - interval_of(open.last) > longest
                && self.seconds_read(gap.clone()) >= longest
                && (self.has_served(gap) || (open.has_lasted() && self.logs_only_errors()))
        };
        let mut episodes = Episodes::default();
        for (&start, &lines) in &pattern.counts {
            episodes
                .ended
                .extend(episodes.open.take_if(|open| has_ended(open, start)));
            let (time, bad) = (time_of(start), f64::from(lines));
            let next = Episode::of(Trials { time, bad, all: bad });
            episodes.open = Some(episodes.open.map_or(next, |open| open.followed_by(next)));
        }
        let end = self.intervals.keys().next_back().map_or(0, |last| last + INTERVAL);
        episodes
            .ended
            .extend(episodes.open.take_if(|open| has_ended(open, end)));
        // The first line has an exact time, and can be older than the counts.
        if let Some(first) = episodes.ended.first_mut().or(episodes.open.as_mut()) {
            let lead = first.start.duration_since(self.start().unwrap_or(first.start));
            let is_at_edge = lead.as_secs() <= longest && pattern.time < first.start;
            if is_at_edge || interval_of(pattern.time) == first.start.as_second() {
                (first.start, first.last) = (pattern.time, first.last.max(pattern.time));
            }
        }
        episodes
    }

    fn has_served(&self, period: Range<i64>) -> bool {
        let mut since = None;
        self.intervals.range(period).zip(0..).any(|((_, interval), position)| {
            if interval.has_lost_requests() {
                since = None;
                return false;
            }
            interval.lines > 0 && (position - *since.get_or_insert(position)) * INTERVAL >= MIN_EPISODE_TIME.as_secs()
        })
    }

    fn seconds_read(&self, period: Range<i64>) -> i64 {
        self.intervals.range(period).count() as i64 * INTERVAL
    }

    /// Such a program can show its recovery only by silence.
    fn logs_only_errors(&self) -> bool {
        self.intervals.values().filter(|it| it.lines > 0).count() * 10 < self.intervals.len()
    }
}

/// Returns the seconds for which an error can pause by chance.
fn longest_pause(pattern: &Pattern) -> i64 {
    let starts = pattern.counts.keys();
    let pauses = starts.clone().zip(starts.skip(1));
    let pauses: Vec<_> = pauses.map(|(earlier, later)| (later - earlier) as f64).collect();
    if pauses.len() < MIN_PAUSES {
        return PAUSE_TOLERANCE;
    }
    PAUSE_TOLERANCE + MAX_USUAL_PAUSES * quantile(pauses, 0.5).unwrap_or_default() as i64
}
