//! The kinds of lines that a container has logged at any level. They tell what a revision says that
//! the earlier ones have not said.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::shorten_example;
use crate::{
    logs::{lines::split_time, records::Record, requests::Request},
    model::prose::wording,
};

const MAX_WORDINGS: usize = 128;
/// Only the newest wordings keep a line.
const MAX_EXAMPLES: usize = 6;

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Wordings {
    /// The hash of each wording with the Unix time of its first line. The least recently used one
    /// comes first.
    seen: Vec<(u64, i64)>,
    /// The start of a container since which no wording has been forgotten.
    pub complete_since: Option<Timestamp>,
    /// Oldest first.
    pub examples: Vec<Example>,
}

/// The last line with one wording.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub(crate) struct Example {
    pub wording: u64,
    pub pod: String,
    pub line: String,
    pub time: Timestamp,
    /// The number of such lines in the log of that pod.
    pub count: u32,
}

/// Leaves out requests, and the lines of a key, which masking cannot recognize one by one.
pub(crate) fn is_message(line: &str, request: Request) -> bool {
    let is_base64 = line
        .trim()
        .bytes()
        .all(|it| it.is_ascii_alphanumeric() || b"+/=".contains(&it));
    request.status.is_none() && !request.is_arrival && !request.is_probe && !is_base64
}

pub(crate) fn wording_of(record: &Record<'_>) -> u64 {
    wording(&record.line.message)
}

impl Wordings {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Takes the wording, the time and the text of each line of one read.
    pub(super) fn add(&mut self, pod: &str, lines: &[(u64, Timestamp, &str)], mask: impl Fn(&str) -> String) {
        let mut last_lines = BTreeMap::new();
        for &(wording, time, line) in lines {
            if self.note(wording, time) {
                if self.examples.len() >= MAX_EXAMPLES {
                    self.examples.remove(0);
                }
                self.examples.push(Example {
                    wording,
                    pod: pod.into(),
                    line: String::new(),
                    time,
                    count: 0,
                });
            }
            let Some(example) = self.examples.iter_mut().find(|it| it.wording == wording) else {
                continue;
            };
            if example.pod != pod {
                (example.pod, example.count) = (pod.into(), 0);
            }
            (example.time, example.count) = (time, example.count.saturating_add(1));
            last_lines.insert(wording, line);
        }
        for example in &mut self.examples {
            // A read without the credentials of its pod masks everything.
            if let Some(line) = last_lines
                .get(&example.wording)
                .map(|it| mask(it))
                .filter(|it| !it.is_empty())
            {
                example.line = shorten_example(&line);
            }
        }
    }

    pub(super) fn merge(&mut self, further: Self) {
        for example in &further.examples {
            let first = further.first_seen(example.wording).unwrap_or(example.time);
            if self.note(example.wording, first) {
                self.examples.push(example.clone());
            }
        }
        self.examples.drain(..self.examples.len().saturating_sub(MAX_EXAMPLES));
    }

    pub(super) fn add_start(&mut self, started: Timestamp, uncounted: &str) {
        for (time, line) in uncounted.lines().map(split_time) {
            if is_message(line, Request::of(line)) {
                self.note(wording_of(&Record::of(line)), time.unwrap_or(started));
            }
        }
        if !self.is_full() {
            self.complete_since = Some(self.complete_since.map_or(started, |time| time.min(started)));
        }
    }

    /// Returns whether the wording is new.
    fn note(&mut self, wording: u64, time: Timestamp) -> bool {
        let position = self.seen.iter().rposition(|(known, _)| *known == wording);
        let mut first = time.as_second();
        if let Some(position) = position {
            first = first.min(self.seen.remove(position).1);
        } else if self.is_full() {
            self.seen.remove(0);
            self.complete_since = None;
        }
        self.seen.push((wording, first));
        position.is_none()
    }

    /// Returns whether the lines vary too much for a new wording to mean anything.
    pub(crate) fn is_full(&self) -> bool {
        self.seen.len() >= MAX_WORDINGS
    }

    pub(crate) fn first_seen(&self, wording: u64) -> Option<Timestamp> {
        let (_, first) = self.seen.iter().find(|(known, _)| *known == wording)?;
        Timestamp::from_second(*first).ok()
    }

    /// Returns the longest repeated line that first appeared near `start`, with its first time.
    pub(crate) fn repeated_since(&self, start: Timestamp) -> Option<(Timestamp, &str)> {
        const MIN_COUNT: u32 = 3;
        const MAX_DISTANCE_SECONDS: i64 = 20;
        if self.is_full() {
            return None;
        }
        let repeated = self
            .examples
            .iter()
            .filter(|it| it.count >= MIN_COUNT && !it.line.is_empty());
        let dated = repeated.filter_map(|it| Some((self.first_seen(it.wording)?, it.line.as_str())));
        let near = dated.filter(|(first, _)| first.duration_since(start).as_secs().abs() <= MAX_DISTANCE_SECONDS);
        near.max_by_key(|(_, line)| line.len())
    }

    pub(crate) fn seen_before(&self, time: Timestamp) -> impl Iterator<Item = u64> {
        let earlier = self.seen.iter().filter(move |(_, first)| *first < time.as_second());
        earlier.map(|(wording, _)| *wording)
    }
}
