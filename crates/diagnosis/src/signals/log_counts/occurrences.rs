//! The first occurrences of the newest errors of a container, for the incident that they may open.

use std::sync::Arc;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::timed::TimedLog;
use crate::logs::occurrence::Occurrence;

/// An incident keeps three errors, and a program can log each as two unrelated records.
const MAX_OCCURRENCES: usize = 6;

/// Oldest first.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub(crate) struct Occurrences(Vec<Sampled>);

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub(crate) struct Sampled {
    /// The signatures of its records, such as a heading and an exception.
    patterns: Vec<u64>,
    pub pod: String,
    pub time: Timestamp,
    pub occurrence: Arc<Occurrence>,
}

/// The first line of a pattern in one read.
#[derive(Clone, Copy, Debug)]
pub(super) struct FirstLine {
    pub pattern: u64,
    /// The position in the read.
    pub position: usize,
    /// The pattern is new, or is back after a pause.
    pub is_new: bool,
}

impl Occurrences {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn bytes(&self) -> usize {
        self.0
            .iter()
            .flat_map(|it| it.occurrence.lines())
            .map(String::len)
            .sum()
    }

    pub(super) fn newest(&self) -> Option<Timestamp> {
        self.0.iter().map(|it| it.time).max()
    }

    pub(super) fn of(&self, pattern: u64) -> Option<&Sampled> {
        self.0.iter().find(|it| it.patterns.contains(&pattern))
    }

    /// A new error displaces the oldest one. A lasting error only takes a free place, so that a
    /// container with many of them is not masked again in each read.
    pub(super) fn add(&mut self, pod: &str, log: &TimedLog<'_>, firsts: &[FirstLine], mask: impl Fn(&str) -> String) {
        let mut texts = Vec::new();
        // The end of the last occurrence of this read.
        let mut end = 0;
        for first in &firsts[firsts.len().saturating_sub(2 * MAX_OCCURRENCES)..] {
            if !first.is_new && (self.of(first.pattern).is_some() || self.0.len() >= MAX_OCCURRENCES) {
                continue;
            }
            for earlier in &mut self.0 {
                earlier.patterns.retain(|pattern| *pattern != first.pattern);
            }
            if first.position < end
                && let Some(last) = self.0.last_mut()
            {
                last.patterns.push(first.pattern);
                continue;
            }
            if texts.is_empty() {
                texts.extend(log.0.iter().map(|line| line.text));
            }
            let mut occurrence = Occurrence::of_error(&texts, first.position);
            let start = first.position - occurrence.deciding_line.unwrap_or_default() + occurrence.before.len();
            end = start + occurrence.error.len();
            occurrence.after.clear();
            occurrence.mask(&mask);
            occurrence.fit(Occurrence::MAX_BYTES);
            self.push(Sampled {
                patterns: vec![first.pattern],
                pod: pod.to_owned(),
                time: log.0[first.position].time,
                occurrence: Arc::new(occurrence),
            });
        }
        // A short read keeps no text.
        self.0
            .retain(|it| !it.patterns.is_empty() && !it.occurrence.error.is_empty());
    }

    /// Takes over the errors that only a further pod has logged.
    pub(super) fn merge(&mut self, other: Self) {
        for sampled in other.0 {
            if self.0.len() < MAX_OCCURRENCES && sampled.patterns.iter().any(|it| self.of(*it).is_none()) {
                self.0.push(sampled);
            }
        }
    }

    pub(super) fn mask(&mut self, mask: impl Fn(&str) -> String) {
        for sampled in &mut self.0 {
            Arc::make_mut(&mut sampled.occurrence).mask(&mask);
        }
    }

    pub(super) fn prune(&mut self, keeps: impl Fn(Timestamp) -> bool) {
        self.0.retain(|it| keeps(it.time));
    }

    fn push(&mut self, sampled: Sampled) {
        self.0.retain(|it| !it.patterns.is_empty());
        if self.0.len() >= MAX_OCCURRENCES {
            self.0.remove(0);
        }
        self.0.push(sampled);
    }
}
