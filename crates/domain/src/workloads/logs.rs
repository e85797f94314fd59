//! Merges the logs of the pods of a workload, and filters them.

mod figures;
mod records;

use self::records::{MaskedLog, Merged, Record};
use crate::{masking::Credentials, text::shorten};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::workload::logs::{LogEntry, LogEntryLevel, LogSource, WorkloadLogs};
use opsdeck_resources::moment;
use std::sync::Arc;

/// The logs that one request reads.
pub const MAX_SOURCES: usize = 10;
pub const MAX_RECORDS: usize = 500;
/// The records may take this much of a page, which has them as HTML and as JSON.
const PAGE_BYTES: usize = 110_000;
/// The time, the pod, the level and the markup of a record, in both forms.
const RECORD_BYTES: usize = 200;
const MAX_LINE_CHARS: usize = 1000;
const MAX_FURTHER_LINES: usize = 50;
const MAX_FURTHER_LINE_CHARS: usize = 300;
const MAX_DOWNLOAD_BYTES: usize = 512 * 1024;
const DEFAULT_PERIOD: SignedDuration = SignedDuration::from_mins(15);
/// With fewer records, the default period would hide the start or the crash of a quiet program.
const MIN_DEFAULT_RECORDS: usize = 100;

/// The log of one container, unmasked.
#[derive(Debug, Default)]
pub struct SourceLog {
    pub source: LogSource,
    /// Each line can begin with the time of the runtime.
    pub text: String,
    /// A limit has left out earlier lines.
    pub lacks_start: bool,
    /// The credentials of the pod.
    pub credentials: Credentials,
}

#[derive(Clone, Debug, Default)]
pub struct LogFilter {
    /// Text to find in any case.
    pub search: String,
    /// Text to find as a log rule does.
    pub phrase: Option<String>,
    /// The lowest level.
    pub level: Option<LogEntryLevel>,
    pub pattern: Option<String>,
    pub since: Option<Timestamp>,
    pub until: Option<Timestamp>,
    /// The number of the newest records to leave out.
    pub skip: usize,
    pub skip_patterns: usize,
    pub max_records: usize,
}

/// The masked logs of one request.
#[derive(Debug)]
pub struct Logs {
    logs: Vec<MaskedLog>,
    now: Timestamp,
}

/// The records that a filter selects.
struct Selection<'m, 'a> {
    from: Timestamp,
    until: Timestamp,
    /// The records that match everything except the pattern.
    candidates: Vec<&'m Record<'a>>,
    matching: Vec<&'m Record<'a>>,
}

impl LogFilter {
    /// Returns the start and the end of a period that has an end.
    pub fn closed_period(&self) -> Option<(Timestamp, Timestamp)> {
        let until = self.until?;
        Some((self.since.or(until.checked_sub(DEFAULT_PERIOD).ok())?, until))
    }
}

impl Logs {
    /// Masks the logs before anything else reads them, because a search could guess a password.
    pub fn new(logs: Vec<SourceLog>, of_namespace: Arc<Credentials>, now: Timestamp) -> Self {
        let credentials = logs.iter().fold(of_namespace, |all, log| all.and(&log.credentials));
        Self {
            logs: logs.into_iter().map(|log| MaskedLog::new(log, &credentials)).collect(),
            now,
        }
    }

    /// Returns a page of the records with its figures. The caller adds the pods and containers.
    pub fn page(&self, filter: &LogFilter) -> WorkloadLogs {
        let merged = Merged::new(&self.logs);
        let selection = self.select(&merged, filter);
        let (from, until, total) = (selection.from, selection.until, selection.matching.len());
        let (mut records, mut bytes) = (Vec::new(), 0);
        let newest = selection.matching.iter().rev().skip(filter.skip);
        for entry in newest.take(filter.max_records.min(MAX_RECORDS)).map(|it| entry(it)) {
            bytes += page_bytes(&entry);
            if bytes > PAGE_BYTES && !records.is_empty() {
                break;
            }
            records.push(entry);
        }
        records.reverse();
        let cut_logs = self.logs.iter().filter(|log| log.lacks_start);
        let complete_since = cut_logs.filter_map(MaskedLog::start).max();
        let baseline = complete_since.or(merged.start()).unwrap_or(from);
        let mut patterns = figures::patterns(&merged, &selection.candidates, [from, until], baseline);
        let pattern_count = patterns.len();
        patterns.drain(..filter.skip_patterns.min(pattern_count));
        patterns.truncate(figures::MAX_PATTERNS);
        WorkloadLogs {
            sources: self.logs.iter().map(|log| log.source.clone()).collect(),
            from: moment::format_exact(from),
            until: moment::format_exact(until),
            complete_since: complete_since.filter(|time| *time >= from).map(moment::format),
            total,
            earlier: total.saturating_sub(filter.skip).saturating_sub(records.len()),
            records,
            histogram: figures::histogram(&selection.matching, [from, until]),
            patterns,
            pattern_count,
            ..WorkloadLogs::default()
        }
    }

    /// Returns the newest matching lines as the programs have written them, with time and pod.
    pub fn text(&self, filter: &LogFilter) -> String {
        let merged = Merged::new(&self.logs);
        let (mut texts, mut bytes) = (Vec::new(), 0);
        for record in self.select(&merged, filter).matching.iter().rev().skip(filter.skip) {
            let time = record.time.map_or_else(|| "-".to_owned(), moment::format_exact);
            let pod = &self.logs[record.source].source.pod;
            let text = format!("{time} {pod} {}\n", record.lines.join("\n"));
            bytes += text.len();
            if bytes > MAX_DOWNLOAD_BYTES {
                texts.push("Earlier lines are left out. Choose an earlier period to download them.\n".into());
                break;
            }
            texts.push(text);
        }
        texts.reverse();
        texts.concat()
    }

    fn select<'m, 'a>(&self, merged: &'m Merged<'a>, filter: &LogFilter) -> Selection<'m, 'a> {
        // The clock of a node can be ahead.
        let newest = merged.records.last().and_then(|it| it.time);
        let until = filter.until.unwrap_or(newest.map_or(self.now, |it| it.max(self.now)));
        let since = filter.since.or_else(|| {
            let since = until.checked_sub(DEFAULT_PERIOD).ok()?;
            let recent = merged.records.iter().filter(|it| it.is_within(since, until));
            (recent.count() >= MIN_DEFAULT_RECORDS).then_some(since)
        });
        let from = since.max(merged.start()).unwrap_or(until);
        let search = filter.search.to_lowercase();
        let is_found = |record: &Record<'_>| record.lines.iter().any(|it| it.to_lowercase().contains(&search));
        let mut candidates: Vec<_> = merged.records.iter().collect();
        candidates.retain(|it| it.is_within(from, until) && it.level >= filter.level);
        if !search.is_empty() {
            candidates.retain(|it| is_found(it));
        }
        if let Some(rule) = filter.phrase.as_deref().map(opsdeck_diagnosis::LogRules::of_text) {
            candidates.retain(|it| it.lines.iter().any(|line| rule.match_line(line)));
        }
        let mut matching = candidates.clone();
        if let Some(wanted) = &filter.pattern {
            matching.retain(|it| merged.patterns[it.pattern].id == *wanted);
        }
        Selection {
            from: from.min(until),
            until,
            candidates,
            matching,
        }
    }
}

fn entry(record: &Record<'_>) -> LogEntry {
    let further = record.lines.iter().skip(1).filter(|line| !line.trim().is_empty());
    let mut more: Vec<_> = further.map(|line| shorten(line, MAX_FURTHER_LINE_CHARS)).collect();
    if more.len() > MAX_FURTHER_LINES {
        // A stack trace can have its cause at either end.
        let (start, end) = (MAX_FURTHER_LINES / 2 - 1, more.len() - MAX_FURTHER_LINES / 2);
        more.drain(start + 1..end);
        more[start] = "…".into();
    }
    LogEntry {
        time: record.time.map(moment::format_exact),
        source: record.source,
        level: record.level,
        text: shorten(&record.headline(), MAX_LINE_CHARS),
        more,
    }
}

/// Estimates the bytes that a record adds to a page.
fn page_bytes(entry: &LogEntry) -> usize {
    const ESCAPED_BYTES: usize = 12;
    const LINE_BREAK_BYTES: usize = 8;
    let further_markup = if entry.more.is_empty() { 0 } else { RECORD_BYTES / 2 };
    let bytes = |line: &String| {
        let escaped = line.matches(['"', '\\', '<', '>', '&', '\t']).count();
        2 * line.len() + escaped * ESCAPED_BYTES + LINE_BREAK_BYTES
    };
    RECORD_BYTES + further_markup + bytes(&entry.text) + entry.more.iter().map(bytes).sum::<usize>()
}
