//! Finds the records and gaps that `opsdeck logs --follow` has not printed yet.

use jiff::Timestamp;
use opsdeck_api::workload::logs::{LogEntry, LogMark, LogMarkKind, WorkloadLogs};
use std::collections::{BTreeSet, HashMap};

/// More than the records of two responses.
const MAX_TIMES: usize = 2000;

#[derive(Default)]
pub(super) struct Printed {
    /// The times of the last printed records of each pod. Their clocks can differ.
    times: HashMap<String, BTreeSet<Option<Timestamp>>>,
    /// The notices and marks of the last response, and the end of its period.
    gaps: Vec<String>,
    until: Option<Timestamp>,
}

impl Printed {
    pub(super) fn new(first: &WorkloadLogs) -> Self {
        let mut printed = Self::default();
        // A pod whose lines are all before the first printed one has nothing new before that time.
        let start = first.records.first().and_then(time);
        for source in &first.sources {
            printed.times.insert(source.pod.clone(), [start].into());
        }
        printed.take_new(first);
        printed.take_gaps(first);
        printed
    }

    /// Returns the records that were not printed yet, and notes them as printed.
    pub(super) fn take_new<'a>(&mut self, logs: &'a WorkloadLogs) -> Vec<&'a LogEntry> {
        let new: Vec<_> = logs.records.iter().filter(|record| self.is_new(logs, record)).collect();
        for record in &new {
            let pod = logs.sources[record.source].pod.clone();
            let times = self.times.entry(pod).or_insert_with(|| [None].into());
            times.insert(time(record));
            if times.len() > MAX_TIMES {
                times.pop_first();
            }
        }
        new
    }

    /// Compares a record with those of its own run. The status of a pod tells of a restart late, so
    /// the end of a run can arrive after the start of the next.
    fn is_new(&self, logs: &WorkloadLogs, record: &LogEntry) -> bool {
        let (Some(source), Some(time)) = (logs.sources.get(record.source), time(record)) else {
            return false;
        };
        let Some(times) = self.times.get(&source.pod) else {
            return true;
        };
        let restarts = logs
            .marks
            .iter()
            .filter(|it| it.source == record.source && it.kind == LogMarkKind::Restart);
        let end = restarts.filter_map(|it| parse(&it.time)).find(|end| *end >= time);
        let last = times.range(..=end.or(Some(Timestamp::MAX))).next_back();
        last.is_some_and(|last| Some(time) > *last)
    }

    /// Returns a sentence for each gap and restart since the last response.
    pub(super) fn take_gaps(&mut self, logs: &WorkloadLogs) -> Vec<String> {
        let is_recent = |time: &str| parse(time).map(Timestamp::as_second) >= self.until.map(Timestamp::as_second);
        // A run that the node has dropped since an earlier response is printed already.
        let matters = |mark: &&LogMark| mark.kind != LogMarkKind::LostRuns || is_recent(&mark.time);
        let mut gaps = logs.notices();
        gaps.extend(logs.marks.iter().filter(matters).map(|mark| logs.line_of(mark)));
        if let Some(time) = logs.complete_since.as_ref().filter(|time| is_recent(time)) {
            gaps.push(format!("lines before {time} can be missing."));
        }
        let new = gaps.iter().filter(|gap| !self.gaps.contains(gap)).cloned().collect();
        (self.gaps, self.until) = (gaps, parse(&logs.until));
        new
    }
}

fn time(record: &LogEntry) -> Option<Timestamp> {
    parse(record.time.as_deref()?)
}

fn parse(time: &str) -> Option<Timestamp> {
    time.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: u8) -> String {
        format!("2026-01-01T12:00:{second:02}Z")
    }

    fn response(seconds: &[u8]) -> WorkloadLogs {
        let record = |second: &u8| LogEntry {
            time: Some(at(*second)),
            ..LogEntry::default()
        };
        WorkloadLogs {
            sources: vec![Default::default()],
            records: seconds.iter().map(record).collect(),
            ..WorkloadLogs::default()
        }
    }

    #[test]
    fn late_panic_is_printed_once() {
        let mut printed = Printed::new(&response(&[1]));
        assert_eq!(printed.take_new(&response(&[3])).len(), 1);
        let mut both = response(&[1, 2, 3]);
        both.marks.push(LogMark {
            time: at(2),
            source: 0,
            kind: LogMarkKind::Restart,
            text: "Restarted.".into(),
        });
        assert_eq!(printed.take_new(&both), [&both.records[1]]);
        assert_eq!(printed.take_gaps(&both).len(), 1);
        assert!(printed.take_new(&both).is_empty() && printed.take_gaps(&both).is_empty());
    }
}
