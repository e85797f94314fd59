//! Recognizes the lines in which any program counts the data that waits in its process.

use std::{cmp::Ordering, collections::BTreeMap, sync::LazyLock};

use aho_corasick::AhoCorasick;
use serde::{Deserialize, Serialize};

use super::{
    counts::{counted_message, is_plural, is_positive, searcher, words_and_numbers},
    grouping::signature,
    lines::Level,
    records::Record,
    sampled::problem,
    unsaved::{CACHES, FAILING, KEEPING, RETRYING},
};
use crate::model::{settings::words, text::has_any};

const BUFFERS: &str = "backlog|buffer|buffered|buffering|dirty|held|holding|holds|spool|spooled|undelivered|unsent";
/// A queue is often that of a broker, so these count only in a line with one of [`IN_PROCESS`].
const QUEUES: &str = "awaiting|outbox|pending|queue|queued|remain|waiting";
const IN_PROCESS: &str = "flush|heap|in process|internal|local|memory|ram|retry queue|send queue|sending queue|\
                          write back|write behind";
/// The search is cheap enough for every line.
static STEMS: LazyLock<AhoCorasick> =
    LazyLock::new(|| searcher(&Vec::from_iter(BUFFERS.split('|').chain(QUEUES.split('|')))));

const MAX_DISTANCE: usize = 5;
/// One of these can stand between a buffer and its count.
const AMOUNTS: &str = "count|depth|fullness|items|len|length|now|size|total";
/// A number after one of these is a setting, a code, or work that is done.
const NO_COUNT_AFTER: &str = "attempt|buffer size|capacity|code|consumed|delivered|errno|flushed|http|id|limit|line|\
                              max|maximum|offset|partition|port|processed|retry|sent|status|try|wrote";
/// A number before one of these counts no data. Unlike the names of data, these are few.
const NO_COUNT_BEFORE: &str = "arguments|attempts|backends|brokers|bytes|calls|checks|clients|connections|days|descriptors|\
                               endpoints|errors|failures|goroutines|handles|hosts|hours|lock|locks|millis|milliseconds|\
                               minutes|ms|nodes|open files|options|peers|pods|queries|replicas|requests|retries|s|seconds|\
                               secs|servers|settings|slots|sockets|threads|timeouts|times|tries|upstreams|warnings|workers";
/// In "404 from payments", the plural is not what the number counts.
const PREPOSITIONS: &str = "at|by|for|from|in|on|to";
/// The items of such a line are gone, or have never been accepted.
const GIVEN_UP: &str = "deprecated|discarded|discarding|dropped|dropping|expired|ignored|ignoring|rejected|returned|\
                        skipped|skipping|slow";
/// These outlast the process, or hold no data.
const ELSEWHERE: &str = "consumer|durable|lag|persistent|pool";
const UNWRITTEN_CACHES: &str = "dirty|write back|write behind";

/// Fewer rises in a row can be chance.
const MIN_RISES: u8 = 3;
const DELIVERING: &str = "commit|deliver|delivery|export|exporting|flush|flushing|forward|insert|persist|publish|push|\
                          save|send|sending|ship|store|submit|sync|upload|write|writing";

/// Returns the number of items that wait in a process, if a line has one above zero.
pub(crate) fn backlog(line: &str) -> Option<u64> {
    if !STEMS.is_match(line) {
        return None;
    }
    let all = words(line);
    let has = |phrases| has_any(&all, phrases);
    if has(ELSEWHERE) || (has(CACHES) && !has(UNWRITTEN_CACHES)) {
        return None;
    }
    let is_in_process = has(IN_PROCESS) || line.contains(" in /");
    let names_buffer = |words: &[String]| has_any(words, BUFFERS) || (is_in_process && has_any(words, QUEUES));
    let record = Record::of(line);
    let fields = record.fields().map(|(key, value)| format!("{key}={value}"));
    let mut texts = [counted_message(&record)].into_iter().chain(fields);
    texts.find_map(|text| count(&words_and_numbers(&text), names_buffer, false))
}

/// Returns the number of any items of data that a line does not give up.
fn any_items(line: &str) -> Option<u64> {
    let items = count(&words_and_numbers(&counted_message(&Record::of(line))), |_| false, true)?;
    let all = words(line);
    let is_gone = [ELSEWHERE, CACHES, GIVEN_UP]
        .iter()
        .any(|phrases| has_any(&all, phrases));
    (!is_gone).then_some(items)
}

/// Returns whether a warning counts any items of data, or an error those that it tries again.
fn warns_of_items(line: &str) -> bool {
    let all = words(line);
    let is_warning = Record::of(line).level() == Some(Level::Warning);
    (is_warning || has_any(&all, RETRYING) || has_any(&all, KEEPING)) && any_items(line).is_some()
}

/// Follows the count in a line that a program repeats. If it rises in an error, the items pile up,
/// whatever the program calls them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize, Serialize)]
pub(crate) struct Growth {
    items: u64,
    rises: u8,
}

impl Growth {
    /// Takes the next error, warning or line with a [`backlog`].
    pub(crate) fn add(&mut self, line: &str) {
        let items = backlog(line).or_else(|| any_items(line)).unwrap_or(0);
        self.rises = match items.cmp(&self.items) {
            Ordering::Greater if self.items > 0 => self.rises.saturating_add(1),
            // A full buffer stays at its limit.
            Ordering::Equal => self.rises,
            _ => 0,
        };
        self.items = items;
    }

    pub(crate) fn is_rising(self) -> bool {
        self.rises >= MIN_RISES
    }

    pub(crate) fn is_empty(self) -> bool {
        self.items == 0
    }
}

/// Returns the newest line of those whose count rises. `lines` begin with the newest.
pub(crate) fn growing_backlog<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let mut patterns = BTreeMap::<u64, Growth>::new();
    for line in lines.iter().rev() {
        if backlog(line).is_some() || problem(&Record::of(line)).is_some() {
            patterns.entry(signature(line)).or_default().add(line);
        }
    }
    let is_rising = |line: &&str| patterns.get(&signature(line)).is_some_and(|it| it.is_rising());
    lines.iter().copied().find(is_rising)
}

/// Each program has its own name for its items. So a count is a number before a plural or right
/// after its buffer, which the number of an order is not.
fn count(all: &[String], names_buffer: impl Fn(&[String]) -> bool, is_any_plural: bool) -> Option<u64> {
    let is_count = |at: &usize| {
        let before = |distance: usize| &all[at.saturating_sub(distance)..*at];
        let after = |distance: usize| &all[at + 1..all.len().min(at + 1 + distance)];
        let has_plural = after(2).iter().any(|word| is_plural(word)) && !has_any(after(1), PREPOSITIONS);
        let is_near = names_buffer(before(MAX_DISTANCE)) || names_buffer(after(MAX_DISTANCE));
        let follows_buffer = names_buffer(before(1 + usize::from(has_any(before(1), AMOUNTS))));
        // In "0 / 10000", the second number is the capacity.
        let is_other =
            has_any(before(2), NO_COUNT_AFTER) || has_any(before(2), "0") || has_any(after(2), NO_COUNT_BEFORE);
        !is_other && (follows_buffer || (has_plural && (is_near || is_any_plural)))
    };
    let mut numbers = (0..all.len()).filter(|at| is_positive(&all[*at]));
    all[numbers.find(is_count)?].parse().ok()
}

/// Returns the line about a buffer of which its program warns, or that it cannot empty.
/// `lines` begin with the newest.
///
/// A buffer alone is routine: a program that can deliver empties it when it is stopped.
pub(crate) fn stuck_backlog<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let cannot_deliver = lines.iter().any(|line| {
        let all = words(line);
        (has_any(&all, FAILING) && has_any(&all, DELIVERING)) || has_any(&all, RETRYING)
    });
    let Some(newest) = lines.iter().copied().find(|line| backlog(line).is_some()) else {
        // A program that cannot deliver, and warns of some items, probably still holds them.
        return lines
            .iter()
            .copied()
            .find(|line| cannot_deliver && warns_of_items(line));
    };
    let warns = Record::of(newest).level() >= Some(Level::Warning);
    (warns || cannot_deliver).then_some(newest)
}
