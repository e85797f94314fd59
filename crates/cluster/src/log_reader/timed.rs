//! Reads a log with the times of its lines, and finds out which lines are missing.

use super::{
    LogError, LogReader, MAX_BYTES, TIMED_READ_TIMEOUT, is_name, no_response, pieces,
    runs::{Interruption, Run, served_runs},
    unread_log, unread_pod, whole_lines,
};
use crate::{blocking, logs::read_pod};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{ContainerRef, is_output, split_time};
use opsdeck_masking::{Credentials, Unmasked};
use serde_json::Value;
use tokio::time::{Instant, timeout_at};

const MAX_LINES: usize = 5000;
/// The reads of one log, each with fewer lines.
const MAX_READS: usize = 3;
/// Enough to recognize the first line of a log.
const HEAD_BYTES: usize = 256;
/// The kubelet checks the size of a log at this interval. Most programs write a line sooner.
const MAX_FIRST_LINE_DELAY: SignedDuration = SignedDuration::from_secs(10);

/// The time that a request asks about.
#[derive(Clone, Copy, Debug)]
pub struct LogPeriod {
    pub since: Timestamp,
    /// None for the end of the log.
    pub until: Option<Timestamp>,
    /// The view shows all earlier lines too, if the period has few.
    pub can_widen: bool,
}

/// The log of a container, unmasked.
#[derive(Debug, Default)]
pub struct TimedLog {
    /// Oldest first.
    pub runs: Vec<RunLog>,
    pub interruptions: Vec<(Timestamp, Interruption)>,
    /// The log has no line, although the container has run long enough for a rotation.
    pub is_empty: bool,
    /// The credentials of the pod, which its log can repeat.
    pub credentials: Credentials,
}

/// A part of the log of one run, with the time in front of each line.
#[derive(Debug)]
pub struct RunLog {
    pub previous: bool,
    pub text: Unmasked,
    /// Set if a limit has left out the lines before this time.
    pub complete_since: Option<Timestamp>,
    /// A limit or an error has left out later lines.
    pub lacks_end: bool,
    /// The times of the oldest line that the kubelet has, and of the newest that was read.
    first_time: Option<Timestamp>,
    last_time: Option<Timestamp>,
}

/// One response of the kubelet. Its first and last line can be incomplete.
struct Part {
    text: String,
    is_cut: bool,
}

impl LogReader {
    /// Reads the end of a log, or the period if that is earlier. Adds the run before a restart
    /// within the period.
    pub async fn read_timed(
        &self,
        of: &ContainerRef,
        previous: bool,
        period: LogPeriod,
        now: Timestamp,
    ) -> Result<TimedLog, LogError> {
        let deadline = Instant::now() + TIMED_READ_TIMEOUT;
        check_names(of)?;
        let reads = async {
            tokio::join!(
                read_pod(&self.client, &of.namespace, &of.pod),
                self.read_run(of, previous, period)
            )
        };
        let (pod, newest) = timeout_at(deadline, reads).await.map_err(|_| no_response())?;
        let (newest, pod) = (newest?, pod.map_err(|error| unread_pod(&error))?);
        let runs = served_runs(&pod, &of.container, previous);
        let mut log = TimedLog {
            is_empty: newest.text.is_empty()
                && newest.first_time.is_none()
                && runs
                    .first()
                    .is_some_and(|run| is_late(run, run.finished.unwrap_or(now))),
            credentials: blocking::run(|| Credentials::of([&pod])),
            ..TimedLog::default()
        };
        let mut oldest = runs.last();
        if let [current, earlier] = &runs[..] {
            let mut end = earlier.finished.unwrap_or(current.started);
            let can_be_shown = period.can_widen && newest.complete_since.is_none();
            // The status has whole seconds.
            if can_be_shown || end.as_second() >= period.since.as_second() {
                match timeout_at(deadline, self.read_run(of, true, period)).await {
                    // After a restart between the reads, both have returned the same run.
                    Ok(Ok(read)) if read.first_time == newest.first_time => {}
                    Ok(Ok(read)) => {
                        end = end.max(read.last_time.unwrap_or(end));
                        log.add(read, Some(earlier));
                    }
                    Ok(Err(_)) | Err(_) => oldest = Some(current),
                }
            }
            let (number, exit_code) = (current.restarts, earlier.exit_code);
            log.interruptions
                .push((end, Interruption::Restart { number, exit_code }));
        }
        if let Some(run) = oldest.filter(|run| run.restarts > 0) {
            log.interruptions.push((run.started, Interruption::LostRuns));
        }
        log.add(newest, runs.first());
        Ok(log)
    }

    /// Returns the interruptions before the lines of one run. A rotation matters only to a caller
    /// that has the start of the log.
    pub(super) async fn interruptions_before(
        &self,
        of: &ContainerRef,
        pod: &Value,
        previous: bool,
        lacks_start: bool,
    ) -> Vec<Interruption> {
        let runs = served_runs(pod, &of.container, previous);
        let mut found = match &runs[..] {
            [current, earlier] => vec![Interruption::Restart {
                number: current.restarts,
                exit_code: earlier.exit_code,
            }],
            [only] if only.restarts > 0 => vec![Interruption::LostRuns],
            _ => Vec::new(),
        };
        if !lacks_start && let Some(run) = runs.first() {
            let head = self.read_part(of, previous, "", HEAD_BYTES).await;
            let first = head.ok().and_then(|head| time_of(&head.text));
            if first.or(run.finished).is_none_or(|time| is_late(run, time)) {
                found.push(Interruption::LateStart);
            }
        }
        found
    }

    async fn read_run(&self, of: &ContainerRef, previous: bool, period: LogPeriod) -> Result<RunLog, LogError> {
        let (head, end) = tokio::join!(
            self.read_part(of, previous, "", HEAD_BYTES),
            self.read_end(of, previous)
        );
        let (end, head) = (end?, head?);
        // The number of lines does not tell whether a log is whole: the kubelet counts pieces.
        let head = head.text.trim_end_matches(char::REPLACEMENT_CHARACTER);
        let lacks_start = !end.text.starts_with(head) && !head.starts_with(&end.text);
        let mut text = whole_lines(&end.text, lacks_start, end.is_cut);
        if lacks_start {
            text = after_time(text, time_of(&end.text));
        }
        let mut log = RunLog {
            previous,
            text: text.into(),
            complete_since: if lacks_start {
                time_of(text).or(time_of(&end.text))
            } else {
                None
            },
            lacks_end: end.is_cut,
            first_time: time_of(head).or(time_of(&end.text)),
            last_time: end.text.lines().rev().find_map(time_of),
        };
        if period.until.is_none() || log.complete_since <= period.until {
            return Ok(log);
        }
        let part = self
            .read_part(of, previous, &since_time(period.since), MAX_BYTES)
            .await?;
        // The rest of a long line that has begun earlier has no time.
        let lines = whole_lines(&part.text, time_of(&part.text).is_none(), part.is_cut).lines();
        let within: Vec<&str> = lines.take_while(|line| time_of(line) <= period.until).collect();
        let has_reached_end = !part.is_cut || part.text.lines().any(|line| time_of(line) > period.until);
        log.text = within[..within.len().min(MAX_LINES)].join("\n").as_str().into();
        log.lacks_end = !has_reached_end || within.len() > MAX_LINES;
        log.complete_since = None;
        Ok(log)
    }

    async fn read_end(&self, of: &ContainerRef, previous: bool) -> Result<Part, LogError> {
        let (mut lines, mut reads) = (MAX_LINES, 0);
        loop {
            let end = self
                .read_part(of, previous, &format!("&tailLines={lines}"), MAX_BYTES)
                .await?;
            reads += 1;
            if end.text.len() < MAX_BYTES || reads == MAX_READS {
                return Ok(end);
            }
            // The size limit cuts the newest lines, which matter most.
            lines = pieces(&end.text) * 3 / 4;
        }
    }

    async fn read_part(
        &self,
        of: &ContainerRef,
        previous: bool,
        range: &str,
        max_bytes: usize,
    ) -> Result<Part, LogError> {
        let query = query(of, previous, &format!("{range}&limitBytes={max_bytes}"));
        let body = self.request(&of.namespace, &of.pod, &query).await?;
        let text = String::from_utf8_lossy(&body).into_owned();
        let last = text.lines().next_back().unwrap_or_default();
        // The kubelet appends its error to the lines that it has sent, without a time.
        let has_failed = !last.is_empty() && time_of(last).is_none() && (!text.ends_with('\n') || !is_output(last));
        if has_failed && text.lines().count() == 1 {
            return Err(unread_log());
        }
        let is_cut = has_failed || body.len() >= max_bytes;
        Ok(Part { text, is_cut })
    }
}

impl TimedLog {
    fn add(&mut self, log: RunLog, run: Option<&Run>) {
        if let Some((first, run)) = log.first_time.zip(run)
            && is_late(run, first)
        {
            self.interruptions.push((first, Interruption::LateStart));
        }
        self.runs.push(log);
    }
}

/// Skips the first lines that have `time`, unless all do. Lines that were written together can
/// share their time, and a search continues by time.
fn after_time(text: &str, time: Option<Timestamp>) -> &str {
    let same = text.split_inclusive('\n').take_while(|line| time_of(line) == time);
    let rest = &text[same.map(str::len).sum::<usize>()..];
    if rest.is_empty() { text } else { rest }
}

fn is_late(run: &Run, time: Timestamp) -> bool {
    time.duration_since(run.started) > MAX_FIRST_LINE_DELAY
}

pub(super) fn check_names(of: &ContainerRef) -> Result<(), LogError> {
    if [&of.namespace, &of.pod, &of.container]
        .into_iter()
        .all(|name| is_name(name))
    {
        return Ok(());
    }
    Err(LogError::Missing("the name of the pod or container is invalid".into()))
}

pub(super) fn query(of: &ContainerRef, previous: bool, range: &str) -> String {
    format!("previous={previous}{range}&timestamps=true&container={}", of.container)
}

pub(super) fn since_time(since: Timestamp) -> String {
    format!(
        "&sinceTime={}",
        since.max(Timestamp::UNIX_EPOCH).strftime("%Y-%m-%dT%H:%M:%SZ")
    )
}

pub(super) fn time_of(text: &str) -> Option<Timestamp> {
    split_time(text).0
}
