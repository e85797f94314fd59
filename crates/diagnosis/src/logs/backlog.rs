//! Recognizes the lines in which any program counts the data that waits in its process.

use std::{slice, sync::LazyLock};

use aho_corasick::AhoCorasick;

use super::{
    data::{CACHES, FAILING, RETRYING, counted_message, is_positive, searcher},
    lines::Level,
    records::Record,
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
const NO_COUNT_AFTER: &str = "buffer size|capacity|consumed|delivered|errno|flushed|limit|max|maximum|processed|sent|\
                              wrote|code|id|offset|partition|port|status";
/// A number before one of these counts no data. Unlike the names of data, these are few.
const NO_COUNT_BEFORE: &str = "arguments|attempts|backends|brokers|bytes|calls|checks|clients|connections|days|descriptors|\
                               endpoints|errors|failures|goroutines|handles|hosts|hours|lock|locks|millis|milliseconds|\
                               minutes|ms|nodes|open files|options|peers|pods|queries|replicas|requests|retries|s|seconds|\
                               secs|servers|settings|slots|sockets|threads|timeouts|times|tries|upstreams|warnings|workers";
/// These end with an s, and are no plurals.
const SINGULARS: &str = "as|does|has|holds|is|its|process|status|this|was";
/// The items of such a line are gone, or have never been accepted.
const GIVEN_UP: &str = "deprecated|discarded|discarding|dropped|dropping|expired|ignored|ignoring|rejected|returned|\
                        skipped|skipping|slow";
/// These outlast the process, or hold no data.
const ELSEWHERE: &str = "consumer|durable|lag|persistent|pool";
const UNWRITTEN_CACHES: &str = "dirty|write back|write behind";

/// Fewer rising counts can be chance.
const MIN_RISING_COUNTS: usize = 4;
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

/// Returns whether a warning counts any items of data.
fn warns_of_items(line: &str) -> bool {
    let (record, all) = (Record::of(line), words(line));
    let is_relevant = [ELSEWHERE, CACHES, GIVEN_UP]
        .iter()
        .all(|phrases| !has_any(&all, phrases));
    let text = words_and_numbers(&counted_message(&record));
    record.level() == Some(Level::Warning) && is_relevant && count(&text, |_| false, true).is_some()
}

/// Each program has its own name for its items. So a count is a number before a plural or right
/// after its buffer, which the number of an order is not.
fn count(all: &[String], names_buffer: impl Fn(&[String]) -> bool, is_any_plural: bool) -> Option<u64> {
    let is_count = |at: &usize| {
        let before = |distance: usize| &all[at.saturating_sub(distance)..*at];
        let after = |distance: usize| &all[at + 1..all.len().min(at + 1 + distance)];
        let is_plural = |word: &String| word.ends_with('s') && !has_any(slice::from_ref(word), SINGULARS);
        let has_plural = after(2).iter().any(is_plural);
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

/// Leaves out the digits of addresses, times and names.
fn words_and_numbers(text: &str) -> Vec<String> {
    let is_number = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit());
    let tokens = text.split([' ', '=']).flat_map(|token| {
        let mut parts = words(token);
        if !token
            .trim_matches(|c: char| !c.is_alphanumeric())
            .split('/')
            .all(is_number)
        {
            parts.retain(|part| !is_number(part));
        }
        parts
    });
    tokens.collect()
}

/// Returns the line about a buffer that grows, of which its program warns, or that it cannot empty.
/// `lines` begin with the newest.
///
/// A buffer alone is routine: a program that can deliver empties it when it is stopped.
pub(crate) fn stuck_backlog<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let cannot_deliver = lines.iter().any(|line| {
        let all = words(line);
        (has_any(&all, FAILING) && has_any(&all, DELIVERING)) || has_any(&all, RETRYING)
    });
    let counts = Vec::from_iter(lines.iter().filter_map(|line| Some((*line, backlog(line)?))));
    let Some((newest, _)) = counts.first() else {
        // A program that cannot deliver, and warns of some items, probably still holds them.
        return lines
            .iter()
            .copied()
            .find(|line| cannot_deliver && warns_of_items(line));
    };
    let recent = counts.first_chunk::<MIN_RISING_COUNTS>();
    let grows = recent.is_some_and(|it| it.is_sorted_by(|later, earlier| later.1 > earlier.1));
    let warns = Record::of(newest).level() >= Some(Level::Warning);
    (grows || warns || cannot_deliver).then_some(newest)
}
