//! Reads the logs of ready pods, and keeps only their counts.

use super::schedule::{History, Read};
use crate::logs::{read_pod, request_log};
use futures_util::{StreamExt as _, stream::FuturesUnordered};
use http::StatusCode;
use hyper::body::Bytes;
use jiff::{SignedDuration, Timestamp};
use kube::Client;
use opsdeck_diagnosis::{
    Cluster, ContainerRef, LogCounts, LogRules, LogTarget, MAX_LOG_HISTORY, SIGNAL_WINDOW, TimedLog,
};
use opsdeck_masking::Credentials;
use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet, HashSet},
    ops::Range,
    sync::Arc,
};
use tokio::time::{Instant, timeout_at};

const MAX_LINES: usize = 3000;
const SHORT_READ_LINES: usize = 200;
const SHORT_READ_TIME: SignedDuration = SignedDuration::from_secs(30);
const MAX_BYTES: usize = 1 << 20;
const START_BYTES: usize = 16 << 10;
const MAX_FIRST_LINE_DELAY: SignedDuration = SignedDuration::from_mins(1);
const MAX_CONCURRENT_READS: usize = 16;
/// A round in which no read has succeeded ends after half of its time, or after so many failures.
const MAX_FAILURES: usize = 32;
/// A node whose clock is behind can still write lines with a time up to this long ago.
const CLOCK_TOLERANCE: SignedDuration = SignedDuration::from_secs(2);
/// The kubelet rotates a log at 10 MiB by default, and serves only the newest file.
const MIN_ROTATED_BYTES: f64 = 2e6;

#[derive(Default)]
pub(super) struct LogSampler {
    pub(super) counts: LogCounts,
    pub(super) rules: LogRules,
    /// The namespaces whose latest read was forbidden.
    pub(super) refused: BTreeSet<String>,
    /// A command has not seen the start of a lasting fault, so its first round reads further back.
    pub(super) reads_history: bool,
    containers: BTreeMap<ContainerRef, Progress>,
}

/// The state of the reads of one run of a container.
#[derive(Default)]
struct Progress {
    started: Option<Timestamp>,
    /// Failed reads count, too, so that a broken node does not use up every round.
    tried: Timestamp,
    /// The number of lines that fit into [`MAX_BYTES`], which would cut off the newest ones.
    max_lines: Option<usize>,
    /// The last response has reached a limit. A gap in such a log is a rotation.
    is_busy: bool,
    needs_full_read: bool,
    has_start: bool,
    credentials: Option<Credentials>,
}

struct Query<'a> {
    read: Read<'a>,
    since: Timestamp,
    max_lines: usize,
    is_busy: bool,
    credentials: Option<Credentials>,
}

enum Outcome {
    /// The flag is true if lines before the first one may be lost.
    Read(Bytes, bool, Credentials),
    Short(Bytes),
    Forbidden,
    Failed,
}

impl LogSampler {
    pub(super) fn history(&self, container: &ContainerRef) -> History {
        let history = self.containers.get(container).map(|progress| History {
            last: Some(progress.tried),
            has_credentials: progress.credentials.is_some(),
            has_start: progress.has_start,
            needs_full_read: progress.needs_full_read,
        });
        history.unwrap_or_default()
    }

    /// Removes the state of the containers and namespaces that are no longer sampled.
    pub(super) fn forget_others(&mut self, targets: &[LogTarget]) {
        let sampled = targets
            .iter()
            .flat_map(|target| target.containers.iter().chain(&target.further));
        let sampled: HashSet<&ContainerRef> = sampled.map(|(container, _)| container).collect();
        self.containers.retain(|container, _| sampled.contains(container));
        (self.refused).retain(|namespace| targets.iter().any(|target| target.workload.namespace == *namespace));
    }

    /// Reads and counts logs. Returns the reads whose newest lines did not fit into the response.
    pub(super) async fn read<'a>(
        &mut self,
        client: &Client,
        cluster: &Cluster,
        reads: Vec<Read<'a>>,
        deadline: Instant,
        now: Timestamp,
    ) -> Vec<Read<'a>> {
        let (mut waiting, mut running, mut cut) = (reads.into_iter(), FuturesUnordered::new(), Vec::new());
        let (mut until, mut failures) = (deadline - deadline.duration_since(Instant::now()) / 2, Some(0));
        // Even a cached set is compared with all objects of its namespace.
        let mut sets = BTreeMap::<String, Arc<Credentials>>::new();
        while Instant::now() < until && failures.is_none_or(|count: usize| count < MAX_FAILURES) {
            while running.len() < MAX_CONCURRENT_READS
                && let Some(read) = waiting.next()
            {
                let query = self.begin(read, now);
                running.push(async move {
                    let (outcome, start) = tokio::join!(fetch(client, &query), fetch_start(client, query.read));
                    (query, outcome.unwrap_or(Outcome::Failed), start)
                });
            }
            let Ok(Some((query, outcome, start))) = timeout_at(until, running.next()).await else {
                break;
            };
            failures = failures.map(|count| count + 1);
            match outcome {
                Outcome::Read(log, is_rotated, credentials) => {
                    (until, failures) = (deadline, None);
                    cut.extend((log.len() >= MAX_BYTES).then_some(query.read));
                    let set = sets.entry(query.read.container.namespace.clone());
                    let search = |name: &String| crate::blocking::run(|| cluster.credentials(name));
                    let of_namespace = move || Arc::clone(set.or_insert_with_key(search));
                    self.count(of_namespace, &query, &log, is_rotated, credentials, now);
                }
                Outcome::Short(log) => {
                    (until, failures) = (deadline, None);
                    self.count_short(&query, &log, now);
                }
                Outcome::Forbidden => self.refused.extend([query.read.container.namespace.clone()]),
                Outcome::Failed => {}
            }
            if let Some((log, started)) = start.zip(query.read.started) {
                self.counts
                    .add_start(query.read.workload, query.read.container, started, &log);
            }
        }
        cut
    }

    fn begin<'a>(&mut self, read: Read<'a>, now: Timestamp) -> Query<'a> {
        let started = read.started;
        let progress = self.containers.entry(read.container.clone()).or_default();
        // A pod of a StatefulSet keeps its name when its variables change.
        if progress.started != started {
            (progress.started, progress.credentials) = (started, None);
        }
        (progress.tried, progress.needs_full_read) = (now, false);
        progress.has_start |= read.with_start;
        let (window, lines) = match read.is_short {
            true => (SHORT_READ_TIME, SHORT_READ_LINES),
            false if self.reads_history => (MAX_LOG_HISTORY, MAX_LINES),
            false => (SIGNAL_WINDOW, MAX_LINES),
        };
        // The time before the start must not count as a time without errors.
        let limits = [started, self.counts.read_until(read.workload, read.container)];
        Query {
            read,
            since: limits.into_iter().flatten().fold(now - window, Ord::max),
            max_lines: progress.max_lines.unwrap_or(lines).min(lines),
            is_busy: progress.is_busy,
            credentials: progress.credentials.clone(),
        }
    }

    /// Counts the end of a log only if it has no errors, so it keeps no text and needs no mask.
    fn count_short(&mut self, query: &Query<'_>, log: &[u8], now: Timestamp) {
        let (workload, container) = (query.read.workload, query.read.container);
        self.refused.remove(&container.namespace);
        let text = String::from_utf8_lossy(log);
        let is_full = crate::log_reader::pieces(&text) >= query.max_lines;
        // All lines of a busy log can be newer than the start of the round.
        let end = text.lines().rev().find_map(time_of).unwrap_or(now);
        let requested = query.since..end.clamp(now, now + super::ROUND_TIMEOUT * 2);
        let Some(covered) = covered(&text, requested, is_full, log.len() >= MAX_BYTES) else {
            return;
        };
        let (rules, lines, mut trial) = (&self.rules, TimedLog::new(&text), LogCounts::default());
        let is_start = query.read.started == Some(covered.start);
        if is_start || !lines.has_only_successes() || rules.apply_to(workload) {
            trial.add_timed(workload, container, covered.clone(), &lines, rules, str::to_owned);
        }
        let is_new_start = is_start && self.counts.lacks_wording_of(&trial, workload);
        if !trial.has_errors(workload) && !trial.has_migration(workload) && !is_new_start {
            (self.counts).add_timed(workload, container, covered, &lines, rules, |_| String::new());
        } else if let Some(progress) = self.containers.get_mut(container) {
            progress.needs_full_read = true;
        }
    }

    fn count(
        &mut self,
        of_namespace: impl FnOnce() -> Arc<Credentials>,
        query: &Query<'_>,
        log: &[u8],
        is_rotated: bool,
        credentials: Credentials,
        now: Timestamp,
    ) {
        let (workload, container) = (query.read.workload, query.read.container);
        self.refused.remove(&container.namespace);
        let is_cut = log.len() >= MAX_BYTES;
        let text = String::from_utf8_lossy(log);
        let is_full = is_cut || crate::log_reader::pieces(&text) >= query.max_lines;
        if let Some(progress) = self.containers.get_mut(container) {
            progress.is_busy = is_full;
            progress.max_lines = Some(fitting_lines(&text));
            // A copy from before the first use lacks the searcher, which is large.
            progress.credentials = Some(credentials.clone());
        }
        // A credential in a cut line is not recognized.
        let text: &str = match is_cut {
            true => text.rsplit_once('\n').unwrap_or_default().0,
            false => &text,
        };
        let Some(covered) = covered(text, query.since..now, is_full || is_rotated, is_cut) else {
            return;
        };
        // The sets of all namespaces would take much memory. Only cuts and rules need one so early.
        let of_namespace = LazyCell::new(of_namespace);
        let mask = |line: &str| {
            let masked = credentials.mask(line);
            if masked.len() > LogCounts::MAX_EXAMPLE_CHARS || self.rules.match_line(&masked) {
                return of_namespace.mask(&masked);
            }
            masked
        };
        if query.read.is_further {
            let mut further = LogCounts::default();
            further.add(workload, container, covered, text, &self.rules, mask);
            self.counts.add_clues(further);
        } else {
            let start = covered.start;
            self.counts.add(workload, container, covered, text, &self.rules, mask);
            if query.read.started == Some(start) {
                self.counts.add_start(workload, container, start, "");
            }
        }
    }
}

async fn fetch(client: &Client, query: &Query<'_>) -> Option<Outcome> {
    let (container, lines) = (query.read.container, query.max_lines);
    let (namespace, pod) = (&container.namespace, &container.pod);
    let since = query.since.strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
    let common = format!("container={}&timestamps=true", container.container);
    let parameters = format!("{common}&sinceTime={since}&tailLines={lines}&limitBytes={MAX_BYTES}");
    let (status, log) = request_log(client, namespace, pod, &parameters).await?;
    if status != StatusCode::OK {
        return (status == StatusCode::FORBIDDEN).then_some(Outcome::Forbidden);
    }
    if query.read.is_short {
        return Some(Outcome::Short(log));
    }
    if let Some(credentials) = &query.credentials {
        return Some(Outcome::Read(log, query.is_busy, credentials.clone()));
    }
    // The lines of a rotated log would all seem new. Only an earlier line rules that out.
    let mut is_rotated = may_be_rotated(&String::from_utf8_lossy(&log), query.read.started, query.since);
    if is_rotated && let Some((_, head)) = request_log(client, namespace, pod, &format!("{common}&limitBytes=64")).await
    {
        is_rotated = time_of(&String::from_utf8_lossy(&head)).is_none_or(|first| first >= query.since);
    }
    let pod = read_pod(client, namespace, pod).await.ok()?;
    Some(Outcome::Read(log, is_rotated, Credentials::of([&pod])))
}

/// Returns the first lines of a container, unless the kubelet has rotated them away.
async fn fetch_start(client: &Client, read: Read<'_>) -> Option<String> {
    if !read.with_start {
        return None;
    }
    let ContainerRef {
        namespace,
        pod,
        container,
    } = read.container;
    let parameters = format!("container={container}&timestamps=true&limitBytes={START_BYTES}");
    let (status, log) = request_log(client, namespace, pod, &parameters).await?;
    let text = String::from_utf8_lossy(&log).into_owned();
    let is_start = text.is_empty() || time_of(&text)?.duration_since(read.started?) <= MAX_FIRST_LINE_DELAY;
    (status == StatusCode::OK && is_start).then_some(text)
}

/// Returns whether a log begins late, and would have filled a file before that at its present rate.
fn may_be_rotated(log: &str, started: Option<Timestamp>, since: Timestamp) -> bool {
    let (Some(first), Some(last)) = (time_of(log), log.lines().rev().find_map(time_of)) else {
        return false;
    };
    let rate = log.len() as f64 / last.duration_since(first).as_secs_f64().max(10.0);
    let age = first.duration_since(started.unwrap_or_default()).as_secs_f64();
    first.duration_since(since).as_secs() >= 10 && rate * age >= MIN_ROTATED_BYTES
}

/// Returns the time at the start of a text.
fn time_of(text: &str) -> Option<Timestamp> {
    text.split(' ').next()?.parse().ok()
}

/// Returns the part of the requested time of which a response has all lines.
fn covered(log: &str, requested: Range<Timestamp>, lacks_start: bool, is_cut: bool) -> Option<Range<Timestamp>> {
    let (mut start, mut end) = (requested.start, requested.end - CLOCK_TOLERANCE);
    if is_cut || !log.is_empty() {
        // A kubelet that cannot open the log responds with 200, and a message without a time.
        let (first, last) = (time_of(log)?, log.lines().rev().find_map(time_of)?);
        if lacks_start {
            start = start.max(first);
        }
        end = requested.end.min(if is_cut { last } else { last.max(end) });
    }
    (start < end).then_some(start..end)
}

/// Returns the number of lines like these that fill three quarters of a response.
fn fitting_lines(log: &str) -> usize {
    let line_length = log.len().checked_div(log.lines().count()).unwrap_or(0);
    (MAX_BYTES / 4 * 3 / line_length.max(1)).clamp(2, MAX_LINES)
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOG: &str = "1970-01-01T00:00:20.000000000Z a\n1970-01-01T00:00:30.000000000Z b\n";

    /// Returns the seconds that a response to a request for the time from 10 s covers.
    fn seconds(log: &str, now: i64, lacks_start: bool, is_cut: bool) -> Option<Range<i64>> {
        let [since, now] = [10, now].map(|second| Timestamp::from_second(second).unwrap());
        covered(log, since..now, lacks_start, is_cut).map(|time| time.start.as_second()..time.end.as_second())
    }

    #[test]
    fn whole_log_covers_the_requested_time() {
        assert_eq!(seconds(LOG, 60, false, false), Some(10..58));
        assert_eq!(seconds("", 60, false, false), Some(10..58));
        assert_eq!(seconds(LOG, 31, false, false), Some(10..30));
        assert_eq!(seconds(LOG, 25, false, false), Some(10..25));
    }

    #[test]
    fn limits_shorten_the_covered_time() {
        assert_eq!(seconds(LOG, 60, true, false), Some(20..58));
        assert_eq!(seconds(LOG, 60, true, true), Some(20..30));
        assert_eq!(seconds("", 60, true, true), None);
    }

    #[test]
    fn error_of_the_kubelet_covers_nothing() {
        assert_eq!(seconds("unable to retrieve container logs", 60, false, false), None);
    }

    #[test]
    fn only_large_logs_can_be_rotated() {
        let at = |second| Timestamp::from_second(second).unwrap();
        assert!(may_be_rotated(LOG, Some(at(-1_000_000)), at(0)));
        assert!(!may_be_rotated(LOG, Some(at(-1_000_000)), at(15)));
        assert!(!may_be_rotated(LOG, Some(at(-1_000)), at(0)));
    }

    #[test]
    fn long_lines_reduce_the_requested_number() {
        assert_eq!([fitting_lines(""), fitting_lines(LOG)], [MAX_LINES; 2]);
        assert_eq!(fitting_lines(&"x".repeat(1024)), 768);
    }
}
