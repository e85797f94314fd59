//! Merges the logs of the pods of a workload, and filters them.

mod excerpt;
mod figures;
mod records;
mod search;

pub use self::search::Search;
use self::{
    records::{MaskedLog, Merged, Record},
    search::Matcher,
};
use crate::masking::{Credentials, Unmasked};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    workload::logs::{LogEntry, LogEntryLevel, LogMark, LogMarkKind, LogSource, WorkloadLogs},
};
use opsdeck_resources::moment;
use std::sync::Arc;

/// The logs that one request reads.
pub const MAX_SOURCES: usize = 10;
pub const MAX_RECORDS: usize = 500;
/// The records may take this much of a page, which has them as HTML and as JSON.
const PAGE_BYTES: usize = 110_000;
/// The time, the pod, the level and the markup of a record, in both forms.
const RECORD_BYTES: usize = 200;
const MAX_DOWNLOAD_BYTES: usize = 512 * 1024;
const DEFAULT_PERIOD: SignedDuration = SignedDuration::from_mins(15);
/// With fewer records, the default period would hide the start or the crash of a quiet program.
const MIN_DEFAULT_RECORDS: usize = 100;

/// The log of one container, unmasked.
#[derive(Debug, Default)]
pub struct SourceLog {
    pub source: LogSource,
    /// Oldest first.
    pub runs: Vec<SourceRun>,
    pub marks: Vec<Mark>,
    /// The credentials of the pod.
    pub credentials: Credentials,
}

/// The log of one run of a container, unmasked.
#[derive(Debug, Default)]
pub struct SourceRun {
    pub previous: bool,
    /// Each line can begin with the time of the runtime.
    pub text: Unmasked,
    /// Set if a limit has left out the lines before this time.
    pub complete_since: Option<Timestamp>,
}

/// A place at which a log is interrupted.
#[derive(Debug)]
pub struct Mark {
    pub time: Timestamp,
    pub kind: LogMarkKind,
    pub text: Phrase,
}

/// A run whose earlier lines a limit has left out.
#[derive(Debug)]
struct Cut {
    source: usize,
    previous: bool,
    time: Timestamp,
    /// The time of the first line that a search has read before the cut.
    searched_since: Option<Timestamp>,
    /// A search has read all lines of the period that were left out.
    is_searched: bool,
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
    /// The lines of a record besides its first.
    pub max_further_lines: Option<usize>,
}

/// The masked logs of one request.
#[derive(Debug)]
pub struct Logs {
    sources: Vec<LogSource>,
    logs: Vec<MaskedLog>,
    /// Each with the position of its source.
    marks: Vec<(usize, Mark)>,
    cuts: Vec<Cut>,
    credentials: Arc<Credentials>,
    now: Timestamp,
}

/// The records that a filter selects.
struct Selection<'m, 'a> {
    /// The requested start, which can be before the oldest line.
    since: Option<Timestamp>,
    from: Timestamp,
    until: Timestamp,
    /// The records that match everything except the pattern.
    candidates: Vec<&'m Record<'a>>,
    matching: Vec<&'m Record<'a>>,
}

impl LogFilter {
    /// Returns the start of the requested or the default period.
    pub fn start(&self, now: Timestamp) -> Timestamp {
        let until = self.until.unwrap_or(now);
        self.since.or(until.checked_sub(DEFAULT_PERIOD).ok()).unwrap_or(until)
    }

    /// Returns whether the filter selects records by their text or level.
    pub fn is_search(&self) -> bool {
        !self.search.is_empty() || self.phrase.is_some() || self.level.is_some()
    }
}

impl Logs {
    /// Masks the logs before anything else reads them, because a search could guess a password.
    pub fn new(logs: Vec<SourceLog>, of_namespace: Arc<Credentials>, now: Timestamp) -> Self {
        let credentials = logs.iter().fold(of_namespace, |all, log| all.and(&log.credentials));
        let (mut sources, mut masked, mut marks, mut cuts) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        for (source, log) in logs.into_iter().enumerate() {
            sources.push(log.source);
            marks.extend(log.marks.into_iter().map(|mark| (source, mark)));
            for run in log.runs {
                masked.push(MaskedLog::new(source, &run.text, &credentials));
                cuts.extend(run.complete_since.map(|time| Cut {
                    source,
                    previous: run.previous,
                    time,
                    searched_since: None,
                    is_searched: false,
                }));
            }
        }
        Self {
            sources,
            logs: masked,
            marks,
            cuts,
            credentials,
            now,
        }
    }

    /// Returns a page of the records with its figures. The caller adds the pods and containers.
    pub fn page(&self, filter: &LogFilter) -> WorkloadLogs {
        let merged = Merged::new(&self.logs);
        let selection = self.select(&merged, filter);
        let (from, until, total) = (selection.from, selection.until, selection.matching.len());
        let entry = |record: &&Record<'_>| excerpt::entry(record, filter);
        let (mut records, mut bytes) = (Vec::new(), 0);
        let newest = selection.matching.iter().rev().skip(filter.skip);
        for entry in newest.take(filter.max_records.min(MAX_RECORDS)).map(entry) {
            bytes += page_bytes(&entry);
            if bytes > PAGE_BYTES && !records.is_empty() {
                break;
            }
            records.push(entry);
        }
        records.reverse();
        let earlier = total.saturating_sub(filter.skip).saturating_sub(records.len());
        let has_earlier_match = earlier > 0 && filter.is_search();
        let starts = self.cuts.iter().map(|cut| cut.searched_since.unwrap_or(cut.time));
        let start = starts.max().or(merged.start()).unwrap_or(from);
        let baseline = |source: usize, time: Timestamp| {
            let gaps = self.ends_of_gaps().filter(|(of, end)| *of == source && *end <= time);
            gaps.map(|(_, end)| end).fold(start, Ord::max)
        };
        let unread_before = self.ends_of_unread().map(|(_, end)| end).max();
        let mut patterns = figures::patterns(&merged, &selection.candidates, [from, until], baseline);
        let pattern_count = patterns.len();
        patterns.drain(..filter.skip_patterns.min(pattern_count));
        patterns.truncate(figures::MAX_PATTERNS);
        WorkloadLogs {
            sources: self.sources.clone(),
            from: moment::format_exact(from),
            until: moment::format_exact(until),
            complete_since: self.complete_since(&selection),
            unread_before: unread_before
                .filter(|end| Some(*end) >= selection.since)
                .map(moment::format),
            marks: self.marks(&selection),
            scanned: self.cuts.iter().any(|cut| cut.searched_since.is_some()),
            first_match: if has_earlier_match {
                selection.matching.first().map(entry)
            } else {
                None
            },
            total,
            earlier,
            records,
            histogram: figures::histogram(&selection.matching, [from, until]),
            patterns,
            pattern_count,
            ..WorkloadLogs::default()
        }
    }

    /// Returns the newest matching lines as the programs have written them, with time and pod.
    /// The gaps come first.
    pub fn text(&self, filter: &LogFilter) -> String {
        let merged = Merged::new(&self.logs);
        let (mut texts, mut bytes) = (Vec::new(), 0);
        let selection = self.select(&merged, filter);
        for record in selection.matching.iter().rev().skip(filter.skip) {
            let time = record.time.map_or_else(|| "-".to_owned(), moment::format_exact);
            let pod = &self.sources[record.source].pod;
            let text = format!("{time} {pod} {}\n", record.lines.join("\n"));
            bytes += text.len();
            if bytes > MAX_DOWNLOAD_BYTES {
                texts.push("Earlier lines are left out. Choose an earlier period to download them.\n".into());
                break;
            }
            texts.push(text);
        }
        texts.push(self.gaps_as_text(&selection));
        texts.reverse();
        texts.concat()
    }

    fn gaps_as_text(&self, selection: &Selection<'_, '_>) -> String {
        let page = WorkloadLogs {
            sources: self.sources.clone(),
            ..WorkloadLogs::default()
        };
        let mut lines = page.notices();
        lines.extend(self.marks(selection).iter().map(|mark| page.line_of(mark)));
        if let Some(time) = self.complete_since(selection) {
            lines.push(format!("The lines are complete only since {time}."));
        }
        lines.into_iter().map(|line| line + "\n").collect()
    }

    /// Returns the sources with the times before which a limit has left out lines.
    fn ends_of_unread(&self) -> impl Iterator<Item = (usize, Timestamp)> {
        self.cuts
            .iter()
            .filter(|cut| !cut.is_searched)
            .map(|cut| (cut.source, cut.time))
    }

    /// Returns the sources with the times before which they can lack lines for any reason.
    fn ends_of_gaps(&self) -> impl Iterator<Item = (usize, Timestamp)> {
        let marks = self.marks.iter();
        let losses = marks.filter(|(_, mark)| matches!(mark.kind, LogMarkKind::LateStart | LogMarkKind::LostRuns));
        self.ends_of_unread()
            .chain(losses.map(|(source, mark)| (*source, mark.time)))
    }

    fn complete_since(&self, selection: &Selection<'_, '_>) -> Option<String> {
        let time = self.ends_of_gaps().map(|(_, end)| end).max()?;
        (Some(time) >= selection.since).then(|| moment::format(time))
    }

    /// Includes the losses after the period, because they explain why it lacks lines.
    fn marks(&self, selection: &Selection<'_, '_>) -> Vec<LogMark> {
        let mut marks: Vec<_> = self.marks.iter().collect();
        marks.retain(|(_, it)| {
            Some(it.time) >= selection.since && (it.time <= selection.until || it.kind != LogMarkKind::Restart)
        });
        marks.sort_by_key(|(_, mark)| mark.time);
        let item = |(source, mark): &(usize, Mark)| LogMark {
            time: moment::format_exact(mark.time),
            source: *source,
            kind: mark.kind,
            text: mark.text.clone(),
        };
        marks.into_iter().map(item).collect()
    }

    fn select<'m, 'a>(&self, merged: &'m Merged<'a>, filter: &LogFilter) -> Selection<'m, 'a> {
        // The clock of a node can be ahead.
        let newest = merged.records.last().and_then(|it| it.time);
        let until = filter.until.unwrap_or(newest.map_or(self.now, |it| it.max(self.now)));
        let since = filter.since.or_else(|| {
            let since = until.checked_sub(DEFAULT_PERIOD).ok()?;
            let recent = merged.records.iter().filter(|it| it.is_within(since, until));
            let is_searched = self.cuts.iter().any(|cut| cut.is_searched);
            (is_searched || recent.count() >= MIN_DEFAULT_RECORDS).then_some(since)
        });
        let searched = self.cuts.iter().filter_map(|cut| cut.searched_since);
        let from = since.max(searched.chain(merged.start()).min()).unwrap_or(until);
        let matcher = Matcher::new(filter);
        let mut candidates: Vec<_> = merged.records.iter().collect();
        candidates.retain(|it| it.is_within(from, until) && matcher.matches(it));
        let mut matching = candidates.clone();
        if let Some(wanted) = &filter.pattern {
            matching.retain(|it| merged.patterns[it.pattern].id == *wanted);
        }
        Selection {
            since,
            from: from.min(until),
            until,
            candidates,
            matching,
        }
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
