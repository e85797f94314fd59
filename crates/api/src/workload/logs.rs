//! The merged logs of the pods of a workload.

use crate::Phrase;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Credentials are masked. A record is a line with its continuation, such as a stack trace.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkloadLogs {
    /// The logs that were requested: at most 10, failing pods first.
    pub sources: Vec<LogSource>,
    /// The values for `pod`. At most 50.
    pub pods: Vec<String>,
    /// Number of all pods.
    pub pod_count: usize,
    /// The values for `container`.
    pub containers: Vec<String>,
    /// False for a recording, which gets no new lines.
    pub live: bool,
    /// The start of the period. It is not before the oldest line that was read.
    #[schema(format = DateTime)]
    pub from: String,
    #[schema(format = DateTime)]
    pub until: String,
    /// Set if earlier lines of the period can be missing, after a limit, a rotation or restarts.
    #[schema(format = DateTime)]
    pub complete_since: Option<String>,
    /// Set if a limit has left out lines that a request with an earlier `until` can read.
    #[schema(format = DateTime)]
    pub unread_before: Option<String>,
    /// The restarts and gaps within the period, oldest first.
    #[serde(default)]
    pub marks: Vec<LogMark>,
    /// True if the search has read more than the ends of the logs, which takes longer.
    #[serde(default)]
    pub scanned: bool,
    /// The oldest record that a search or a level selects, if it is before `records`.
    pub first_match: Option<LogEntry>,
    /// Number of the records that match.
    pub total: usize,
    /// Number of the matching records before `records`.
    pub earlier: usize,
    /// Oldest first. At most 500, and fewer if they are long.
    pub records: Vec<LogEntry>,
    /// Null if no matching record has a time.
    pub histogram: Option<LogHistogram>,
    /// New patterns come first, then severe and frequent ones. At most 20.
    pub patterns: Vec<LogPatternItem>,
    /// Number of all patterns that match the filters other than `pattern`.
    pub pattern_count: usize,
}

/// A place at which a log is interrupted.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct LogMark {
    #[schema(format = DateTime)]
    pub time: String,
    /// A position in `sources`.
    pub source: usize,
    pub kind: LogMarkKind,
    #[schema(value_type = String)]
    pub text: Phrase,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum LogMarkKind {
    /// A run of the container has ended, and another has begun.
    Restart,
    /// The node no longer has the logs of earlier runs.
    LostRuns,
    /// The log begins later than its container, as it does after a rotation.
    LateStart,
    /// A search has stopped before it has reached the newest lines.
    SearchLimit,
}

/// The log of one container.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LogSource {
    pub pod: String,
    pub container: String,
    /// The age of the pod.
    pub age_seconds: Option<i64>,
    /// Tells why the log is missing, or lacks its newest lines.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct LogEntry {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub time: Option<String>,
    /// A position in `sources`.
    pub source: usize,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<LogEntryLevel>,
    /// True for an error that the program calls fatal.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fatal: bool,
    /// The first line, shortened to about 1 000 characters.
    pub text: String,
    /// The further lines. At most 50.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub more: Vec<String>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
pub enum LogEntryLevel {
    /// Also debug and trace.
    Info,
    Warning,
    /// Also fatal errors and exceptions.
    Error,
}

/// The matching records over time.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LogHistogram {
    /// The start of the first step.
    #[schema(format = DateTime)]
    pub from: String,
    pub step_seconds: i64,
    /// One count for each step, as in the next two members.
    pub errors: Vec<u32>,
    pub warnings: Vec<u32>,
    pub others: Vec<u32>,
}

/// Records that differ only in their values.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LogPatternItem {
    /// The value for `pattern`.
    pub id: String,
    /// The words, with `<*>` in place of the values that vary.
    pub template: String,
    pub level: Option<LogEntryLevel>,
    /// True for errors that the program calls fatal.
    #[serde(default)]
    pub fatal: bool,
    pub count: u32,
    /// Positions in `sources`.
    pub sources: Vec<usize>,
    /// The time of the first record, if the logs reach further back without this pattern.
    #[schema(format = DateTime)]
    pub new_since: Option<String>,
    /// The counts in 16 equal parts of the period.
    pub counts: Vec<u32>,
}

impl LogEntryLevel {
    /// Returns the word with which programs print the level.
    pub const fn word(self, is_fatal: bool) -> &'static str {
        match self {
            Self::Info => "INFO",
            Self::Warning => "WARN",
            Self::Error if is_fatal => "FATAL",
            Self::Error => "ERROR",
        }
    }
}

impl LogSource {
    pub fn short_name(&self) -> &str {
        short_pod_name(&self.pod)
    }
}

/// Returns the end of the name of a pod, which tells it from the other pods of its workload.
pub fn short_pod_name(pod: &str) -> &str {
    const MIN_LENGTH: usize = 4;
    let mut ends = pod.rmatch_indices('-').map(|(at, _)| &pod[at + 1..]);
    ends.find(|end| end.len() >= MIN_LENGTH).unwrap_or(pod)
}

impl WorkloadLogs {
    /// Returns a sentence for each log that is missing or cut.
    pub fn notices(&self) -> Vec<String> {
        let notice = |source: &LogSource| Some(format!("{}: {}", source.pod, source.notice.as_ref()?));
        self.sources.iter().filter_map(notice).collect()
    }

    /// Returns a mark with its pod and its time, for a terminal or a model.
    pub fn line_of(&self, mark: &LogMark) -> String {
        let pod = self.sources.get(mark.source).map_or("", |source| source.pod.as_str());
        format!("{pod} at {}Z: {}", mark.time.get(..19).unwrap_or_default(), mark.text)
    }

    /// Returns the lines of a record for a terminal or a model.
    pub fn lines_of(&self, record: &LogEntry) -> Vec<String> {
        let time = record.time.as_deref().and_then(|time| time.get(..19));
        let time = time.map(|time| format!("{time}Z"));
        let pod = self.sources.get(record.source).map(LogSource::short_name);
        let level = record.level.map(|level| level.word(record.fatal));
        let words = [time.as_deref(), pod, level, Some(record.text.as_str())];
        let first = words.into_iter().flatten().collect::<Vec<_>>().join(" ");
        [first].into_iter().chain(record.more.iter().cloned()).collect()
    }
}
