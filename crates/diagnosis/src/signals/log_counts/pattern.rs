//! The counts of one error or warning.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{
    interval::{INTERVAL, interval_of, time_of},
    shorten_example,
};

/// Seconds by which a repeated error can be late, and still go on.
const PAUSE_TOLERANCE: i64 = 30;

/// Records that differ only in numbers and identifiers.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub(crate) struct Pattern {
    /// The first line, masked. For the errors over the limit of patterns, a recent line.
    pub example: String,
    pub time: Timestamp,
    /// The first two pods that have written such a line.
    pub pods: BTreeSet<String>,
    pub(super) counts: BTreeMap<i64, u32>,
}

impl Pattern {
    pub(super) fn count(&mut self, pod: &str, time: Timestamp, example: impl FnOnce() -> String) {
        if self.counts.is_empty() {
            self.time = time;
        }
        if self.example.is_empty() {
            self.example = shorten_example(&example());
        }
        *self.counts.entry(interval_of(time)).or_default() += 1;
        if self.pods.len() < 2 {
            self.pods.insert(pod.into());
        }
    }

    pub(super) fn merge(&mut self, other: Self) {
        if self.counts.is_empty() || other.time < self.time {
            self.time = other.time;
        }
        if self.example.is_empty() {
            self.example = other.example;
        }
        for (start, lines) in other.counts {
            *self.counts.entry(start).or_default() += lines;
        }
        if self.pods.len() < 2 {
            self.pods.extend(other.pods);
        }
    }

    pub(crate) fn total_since(&self, time: Timestamp) -> u32 {
        self.counts
            .range(interval_of(time)..)
            .fold(0, |sum, (_, count)| sum.saturating_add(*count))
    }

    /// Returns the time of the last line, to the interval.
    pub(crate) fn last_time(&self) -> Timestamp {
        let last = self.counts.keys().next_back().copied().map(time_of);
        last.map_or(self.time, |last| last.max(self.time))
    }

    /// Returns whether a period has at least `count` lines, and does not end with a pause that is
    /// much longer than those between them.
    pub(crate) fn goes_on(&self, period: Range<Timestamp>, count: usize) -> bool {
        let intervals = || self.counts.range(interval_of(period.start)..);
        let Some(((first, _), (last, _))) = intervals().next().zip(intervals().next_back()) else {
            return false;
        };
        let usual_pause = (last - first) / (intervals().count() as i64 - 1).max(1);
        intervals().map(|(_, lines)| *lines as usize).sum::<usize>() >= count
            && period.end.as_second() - last <= 2 * usual_pause + PAUSE_TOLERANCE
    }

    pub(super) fn per_minute(&self, start: i64) -> f64 {
        let count = self.counts.get(&start).copied().unwrap_or_default();
        f64::from(count) * 60.0 / INTERVAL as f64
    }
}
