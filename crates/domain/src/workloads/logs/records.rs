//! Masks logs, and reads their records in the order of their times.

use super::SourceLog;
use crate::{masking::Credentials, text::printable};
use jiff::Timestamp;
use opsdeck_api::workload::logs::{LogEntryLevel, LogSource};
use opsdeck_diagnosis::{LogLevel, LogPatterns, log_records, split_time};
use sha2::{Digest as _, Sha256};

/// A date, a time and a level. A longer header has more to tell, such as the id of a request.
const MAX_HIDDEN_WORDS: usize = 3;
/// The page has columns for these fields.
const SHOWN_FIELDS: [&str; 7] = ["@timestamp", "level", "lvl", "severity", "time", "timestamp", "ts"];
const ID_BYTES: usize = 5;

#[derive(Debug)]
pub(super) struct MaskedLog {
    pub source: LogSource,
    pub lacks_start: bool,
    text: String,
    /// One for each line of `text`.
    times: Vec<Option<Timestamp>>,
}

pub(super) struct Record<'a> {
    pub time: Option<Timestamp>,
    pub source: usize,
    pub level: Option<LogEntryLevel>,
    /// A position in the patterns.
    pub pattern: usize,
    pub lines: Vec<&'a str>,
}

pub(super) struct Pattern {
    pub id: String,
    pub template: String,
}

/// The records of all logs, oldest first. Those without a time come first, log by log.
pub(super) struct Merged<'a> {
    pub records: Vec<Record<'a>>,
    pub patterns: Vec<Pattern>,
}

impl MaskedLog {
    pub(super) fn new(log: SourceLog, credentials: &Credentials) -> Self {
        // With a time in front of each line, a credential of several lines would not be masked.
        let (times, lines): (Vec<_>, Vec<_>) = log.text.lines().map(split_time).unzip();
        let joined = lines.join("\n");
        let plain = printable(&joined);
        let text = credentials.mask(&plain);
        Self {
            times: times_of_masked_lines(&times, &plain, &text),
            source: log.source,
            lacks_start: log.lacks_start,
            text,
        }
    }

    pub(super) fn start(&self) -> Option<Timestamp> {
        self.times.iter().find_map(|time| *time)
    }
}

/// Drops the times of the lines that one mask has replaced, such as those of a private key.
fn times_of_masked_lines(times: &[Option<Timestamp>], plain: &str, masked: &str) -> Vec<Option<Timestamp>> {
    let [plain, masked] = [plain, masked].map(|text| text.split('\n').collect::<Vec<_>>());
    let (mut kept, mut position) = (Vec::new(), 0);
    let mut lost = plain.len().saturating_sub(masked.len());
    for (number, line) in masked.iter().enumerate() {
        kept.push(times.get(position).copied().flatten());
        let is_changed = plain.get(position) != Some(line);
        position += 1;
        if lost > 0 && is_changed {
            let mut following = plain.iter().skip(position).take(lost + 1);
            let skipped = following.position(|it| Some(it) == masked.get(number + 1));
            position += skipped.unwrap_or_default();
            lost -= skipped.unwrap_or_default();
        }
    }
    kept
}

impl<'a> Merged<'a> {
    pub(super) fn new(logs: &'a [MaskedLog]) -> Self {
        let (mut records, mut patterns) = (Vec::new(), LogPatterns::default());
        for (source, log) in logs.iter().enumerate() {
            let lines: Vec<&str> = log.text.lines().collect();
            let (mut position, mut time) = (0, None);
            for record in log_records(lines.iter().copied()) {
                let end = position + record.lines().count();
                time = log.times.get(position).copied().flatten().or(record.time()).or(time);
                records.push(Record {
                    time,
                    source,
                    level: record.implied_level().map(level),
                    pattern: patterns.add(&record, &log.source.pod),
                    lines: lines.get(position..end).unwrap_or_default().to_vec(),
                });
                position = end;
            }
        }
        records.sort_by_key(|record| record.time);
        let patterns = patterns.patterns().iter().map(|pattern| {
            let template = pattern.template();
            // The position of a pattern changes with each read.
            let hash = Sha256::digest(format!("{:?} {template}", pattern.level));
            let id = hex::encode(&hash[..ID_BYTES]);
            Pattern { id, template }
        });
        Self {
            records,
            patterns: patterns.collect(),
        }
    }

    pub(super) fn start(&self) -> Option<Timestamp> {
        self.records.iter().find_map(|record| record.time)
    }
}

fn level(level: LogLevel) -> LogEntryLevel {
    match level {
        LogLevel::Info => LogEntryLevel::Info,
        LogLevel::Warning => LogEntryLevel::Warning,
        LogLevel::Error | LogLevel::Fatal => LogEntryLevel::Error,
    }
}

impl Record<'_> {
    /// A record without a time is part of every period.
    pub(super) fn is_within(&self, from: Timestamp, until: Timestamp) -> bool {
        self.time.is_none_or(|time| from <= time && time <= until)
    }

    /// Returns the first line without its time and level.
    pub(super) fn headline(&self) -> String {
        let line = self.lines.first().map_or("", |line| line.trim_end());
        let Some(record) = log_records([line]).next() else {
            return line.into();
        };
        let message = record.message();
        if record.fields().next().is_some() {
            let others = record.fields().filter(|(key, value)| {
                let is_in_message = *value == message || (value.contains(' ') && message.contains(&**value));
                !SHOWN_FIELDS.contains(key) && !is_in_message && message != line.trim_start()
            });
            let others = others.map(|(key, value)| format!("{key}={value}"));
            let words: Vec<_> = [message.to_string()].into_iter().chain(others).collect();
            return words.join(" ");
        }
        let header = line.strip_suffix(&*message);
        let is_plain = header.is_some_and(|header| header.split_whitespace().count() <= MAX_HIDDEN_WORDS);
        if is_plain && record.level().is_some() && !message.is_empty() {
            return message.into_owned();
        }
        line.into()
    }
}
