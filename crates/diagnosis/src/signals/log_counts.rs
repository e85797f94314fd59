//! Counts of the errors and requests in the logs of ready pods.

mod pattern;
mod routes;

use std::{
    collections::BTreeMap,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
    ops::Range,
    sync::Arc,
};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

pub(crate) use self::pattern::Pattern;
use self::routes::Routes;
use super::{Point, Retention, Series, series::quantile};
use crate::{
    logs::{
        LogRules, WorkloadRules,
        backlog::backlog,
        data_changes::change_at_start,
        lines::split_time,
        migrations::{Sign, is_migration},
        records::{Record, records},
        requests::Request,
        sampled::{Problem, error_weight, example, problem, signature_of, team_error},
        unsaved::holds_unsaved,
    },
    model::{ContainerRef, ResourceRef, Signal},
    signals,
};

/// The length of an interval in seconds.
pub(crate) const INTERVAL: i64 = 5;
/// Further errors of a container share one pattern. Replacing old patterns would make them seem new
/// when they return. Each rule of a team has a pattern beyond this limit.
const MAX_PATTERNS: usize = 24;
const OTHER_PATTERNS: u64 = 0;
/// The warnings of a container that are counted at a time.
const MAX_WARNINGS: usize = 16;
const MAX_MIGRATIONS: usize = 4;
const MAX_EXAMPLE_CHARS: usize = 500;
/// Responses that are missing for fewer intervals can be slow ones.
const MIN_STALL_INTERVALS: usize = 6;
/// Pruning copies the counts that the last diagnosis shares. With many workloads, each one waits
/// for this many seconds, so that they are not all in memory twice.
const PRUNE_DELAY: i64 = 60;
const MANY_WORKLOADS: usize = 500;

/// The counts of all workloads whose logs were read. A copy shares the counts.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(from = "Listed", into = "Listed")]
pub struct LogCounts(BTreeMap<ResourceRef, Arc<Containers>>);

/// The counts by the name of the container. Pods come and go, so that a revision can be compared
/// with the one before it. A map has room for eleven values, so they are boxed.
type Containers = BTreeMap<String, Box<ContainerCounts>>;
/// JSON has only texts as keys.
type Listed = Vec<(ResourceRef, Containers)>;

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ContainerCounts {
    /// The end of the last read of each pod.
    pub read_until: BTreeMap<String, Timestamp>,
    /// The start of the first read of each pod.
    #[serde(default)]
    pub read_from: BTreeMap<String, Timestamp>,
    /// The start of the first read of each further pod. The intervals are those of the other pods.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    further_from: BTreeMap<String, Timestamp>,
    /// The last error or failed request of each pod.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    last_failures: BTreeMap<String, Timestamp>,
    /// All intervals that were read, by their start in Unix time.
    intervals: BTreeMap<i64, Interval>,
    /// The errors by their signatures.
    pub patterns: BTreeMap<u64, Pattern>,
    /// They open no incident, but a new one can be the clue to the failure of a caller. The errors
    /// that only further pods log are among them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub warnings: BTreeMap<u64, Pattern>,
    /// The last pods that have told of a migration, each with its last such line, masked.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    migrations: Vec<(String, String)>,
    /// The line in which a pod has told of another change of data at its start, masked.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    start_changes: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Routes::is_empty")]
    pub routes: Routes,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize, Serialize)]
struct Interval {
    /// Lines that are no errors, parts of stack traces, or probes.
    lines: u32,
    /// Lines that name a request, but no response.
    #[serde(default)]
    arrivals: u32,
    requests: u32,
    failed: u32,
    /// Requests with a status 4xx, and those of them with 404.
    rejected: u32,
    not_found: u32,
    /// Requests with a duration, and their median and 90th percentile in seconds.
    timed: u32,
    latency: [f32; 2],
}

impl LogCounts {
    /// Counts the lines of a log that was read with `timestamps=true`. `covered` is the time of
    /// which it has all lines. Lines that an earlier read has covered are skipped.
    pub fn add(
        &mut self,
        workload: &ResourceRef,
        container: &ContainerRef,
        covered: Range<Timestamp>,
        log: &str,
        log_rules: &LogRules,
        mask: impl Fn(&str) -> String,
    ) {
        let start = covered
            .start
            .max(self.read_until(workload, container).unwrap_or(covered.start));
        if start >= covered.end {
            return;
        }
        let containers = Arc::make_mut(self.0.entry(workload.clone()).or_default());
        let counts = containers.entry(container.container.clone()).or_default();
        counts.add(&container.pod, start..covered.end, log, log_rules.on(workload), mask);
    }

    /// Notes a change of data in a log that begins with the start of its container. [`Self::add`]
    /// must have counted that log.
    pub fn add_start(
        &mut self,
        workload: &ResourceRef,
        container: &ContainerRef,
        log: &str,
        mask: impl Fn(&str) -> String,
    ) {
        let lines: Vec<&str> = log.lines().map(|line| split_time(line).1).collect();
        if let Some(line) = change_at_start(&lines)
            && let Some(containers) = self.0.get_mut(workload)
            && let Some(counts) = Arc::make_mut(containers).get_mut(&container.container)
        {
            let line = mask(line).chars().take(MAX_EXAMPLE_CHARS).collect();
            counts.start_changes.insert(container.pod.clone(), line);
        }
    }

    /// Takes over the messages of a read of a further pod, but not its requests. Such a pod is read
    /// only during a problem, so it would seem to change the traffic.
    pub fn add_clues(&mut self, further: Self) {
        for (workload, containers) in further.0 {
            let Some(own) = self.0.get_mut(&workload).map(Arc::make_mut) else {
                continue;
            };
            for (name, added) in Arc::unwrap_or_clone(containers) {
                if let Some(counts) = own.get_mut(&name) {
                    counts.add_clues(*added);
                }
            }
        }
    }

    pub fn read_until(&self, workload: &ResourceRef, container: &ContainerRef) -> Option<Timestamp> {
        let counts = self.0.get(workload)?.get(&container.container)?;
        counts.read_until.get(&container.pod).copied()
    }

    /// Returns the end of the last read of a pod, and the time of its last error or failed request.
    pub fn of_pod(&self, workload: &ResourceRef, pod: &str) -> [Option<Timestamp>; 2] {
        self.containers(workload)
            .fold([None; 2], |[read, failed], (_, counts)| {
                [
                    read.max(counts.read_until.get(pod).copied()),
                    failed.max(counts.last_failures.get(pod).copied()),
                ]
            })
    }

    pub fn has_migration(&self, workload: &ResourceRef) -> bool {
        self.containers(workload)
            .any(|(_, counts)| !counts.migrations.is_empty() || !counts.start_changes.is_empty())
    }

    /// Returns the lines that tell of a migration.
    pub(crate) fn migrations(&self) -> impl Iterator<Item = (ContainerRef, &str, Sign)> {
        self.0.iter().flat_map(|(workload, containers)| {
            containers.iter().flat_map(move |(name, counts)| {
                let explicit = counts.migrations.iter().map(|(pod, line)| (pod, line, Sign::Explicit));
                let at_start = counts
                    .start_changes
                    .iter()
                    .map(|(pod, line)| (pod, line, Sign::ChangeAtStart));
                let all = explicit.chain(at_start);
                all.map(move |(pod, line, sign)| {
                    (ContainerRef::new(&workload.namespace, pod, name), line.as_str(), sign)
                })
            })
        })
    }

    /// Returns the workloads whose logs were read.
    pub fn workloads(&self) -> impl Iterator<Item = &ResourceRef> {
        self.0.keys()
    }

    /// Returns the workloads with an error that contains a text.
    pub(crate) fn naming(&self, text: &str) -> impl Iterator<Item = &ResourceRef> {
        self.0.iter().filter_map(move |(workload, containers)| {
            let mut errors = containers.values().flat_map(|it| it.patterns.values());
            errors.any(|it| it.example.contains(text)).then_some(workload)
        })
    }

    /// Returns the workloads of a namespace that have logged an error.
    pub(crate) fn with_errors_in(&self, namespace: &str) -> Vec<&ResourceRef> {
        let mut found = Vec::new();
        // The workloads are sorted by kind and then by namespace.
        let mut next_kind = self.0.keys().next();
        while let Some(ResourceRef { kind, .. }) = next_kind {
            let all = self.0.range(ResourceRef::new(kind, namespace, "")..);
            let own = all.take_while(|(workload, _)| workload.kind == *kind && workload.namespace == namespace);
            let failing = own.filter(|(_, containers)| containers.values().any(|it| !it.patterns.is_empty()));
            found.extend(failing.map(|(workload, _)| workload));
            let after_kind = ResourceRef::new(&format!("{kind} "), "", "");
            next_kind = self.0.range(after_kind..).next().map(|(workload, _)| workload);
        }
        found
    }

    /// Returns whether the last minute that was read has errors, failed requests or slow ones.
    pub fn has_errors(&self, workload: &ResourceRef) -> bool {
        self.containers(workload).any(|(_, counts)| {
            let mut recent = counts.intervals.iter().rev().take((60 / INTERVAL) as usize);
            let has_pattern = |start| counts.patterns.values().any(|p| p.counts.contains_key(start));
            recent.any(|(start, interval)| interval.failed > 0 || interval.latency[1] >= 1.0 || has_pattern(start))
        })
    }

    /// Returns the lines per minute of the error that a finding quotes with this time.
    pub fn quoted_error(&self, workload: &ResourceRef, time: Timestamp) -> Option<Series> {
        self.containers(workload).find_map(|(_, counts)| {
            let quoted = counts.patterns.values().filter(|pattern| pattern.time == time);
            Some(counts.errors(quoted.max_by_key(|pattern| error_weight(&pattern.example))?))
        })
    }

    pub fn retain(&mut self, keep: impl Fn(&ResourceRef) -> bool) {
        self.0.retain(|workload, _| keep(workload));
    }

    /// Rewrites the examples.
    pub fn mask(&mut self, mask: impl Fn(&ResourceRef, &str) -> String) {
        for (workload, containers) in &mut self.0 {
            let containers = Arc::make_mut(containers);
            for (_, line) in containers.values_mut().flat_map(|counts| &mut counts.migrations) {
                *line = mask(workload, line);
            }
            for line in containers
                .values_mut()
                .flat_map(|counts| counts.start_changes.values_mut())
            {
                *line = mask(workload, line);
            }
            for pattern in containers.values_mut().flat_map(|counts| counts.routes.patterns_mut()) {
                pattern.example = mask(workload, &pattern.example);
            }
            let all = containers.values_mut();
            for pattern in all.flat_map(|counts| counts.patterns.values_mut().chain(counts.warnings.values_mut())) {
                pattern.example = mask(workload, &pattern.example);
            }
        }
    }

    /// Removes the counts that are no longer needed.
    pub fn prune(&mut self, retention: &Retention) {
        let delay = if self.0.len() > MANY_WORKLOADS { PRUNE_DELAY } else { 0 };
        let due = retention.now.as_second() - signals::SIGNAL_WINDOW.as_secs() - delay;
        self.0.retain(|workload, containers| {
            let keeps = retention.of(workload);
            let keeps_interval = |start: &i64| keeps(time_of(*start));
            let is_current =
                |counts: &ContainerCounts| counts.intervals.range(..=due).all(|(start, _)| keeps_interval(start));
            if !containers.values().map(Box::as_ref).all(is_current) {
                Arc::make_mut(containers).retain(|_, counts| {
                    counts.last_failures.retain(|_, time| keeps(*time));
                    counts.read_until.retain(|_, time| keeps(*time));
                    counts.read_from.retain(|pod, _| counts.read_until.contains_key(pod));
                    counts.further_from.retain(|pod, _| counts.read_until.contains_key(pod));
                    counts.migrations.retain(|(pod, _)| counts.read_until.contains_key(pod));
                    counts
                        .start_changes
                        .retain(|pod, _| counts.read_until.contains_key(pod));
                    counts.intervals.retain(|start, _| keeps_interval(start));
                    counts.routes.prune(&keeps);
                    for patterns in [&mut counts.patterns, &mut counts.warnings] {
                        patterns.retain(|_, pattern| {
                            pattern.counts.retain(|start, _| keeps_interval(start));
                            pattern.growth.retain(|pod, _| counts.read_until.contains_key(pod));
                            !pattern.counts.is_empty()
                        });
                    }
                    !counts.intervals.is_empty()
                });
            }
            !containers.is_empty()
        });
    }

    pub(crate) fn containers(&self, workload: &ResourceRef) -> impl Iterator<Item = (&String, &ContainerCounts)> {
        let containers = self.0.get(workload).into_iter().flat_map(|containers| &**containers);
        containers.map(|(name, counts)| (name, &**counts))
    }

    pub(crate) fn of_container(&self, workload: &ResourceRef, name: &str) -> Option<&ContainerCounts> {
        self.0.get(workload)?.get(name).map(Box::as_ref)
    }

    pub(crate) fn series(&self, workload: &ResourceRef, signal: Signal) -> Series {
        let containers = || self.containers(workload).map(|(_, counts)| counts);
        // A proxy in the pod logs the same requests again, so only one container counts.
        let of_busiest = |count: fn(&Interval) -> u32, value: &dyn Fn(&Interval) -> Option<f64>| {
            let total = |counts: &&ContainerCounts| counts.intervals.values().map(|i| u64::from(count(i))).sum::<u64>();
            let busiest = containers().max_by_key(total).filter(|counts| total(counts) > 0);
            busiest.map_or_else(Series::default, |counts| {
                let stall = counts.unanswered_since().unwrap_or(i64::MAX);
                counts.series(|start, interval| {
                    value(&if start < stall {
                        *interval
                    } else {
                        interval.unanswered()
                    })
                })
            })
        };
        let latency = |position: usize| of_busiest(|i| i.timed, &|i| (i.timed > 0).then(|| i.latency[position].into()));
        match signal {
            Signal::Requests => of_busiest(|i| i.requests, &|i| Some(f64::from(i.requests) / INTERVAL as f64)),
            Signal::SuccessRatio => of_busiest(|i| i.requests, &|i| {
                (i.requests > 0).then(|| 1.0 - f64::from(i.failed) / f64::from(i.requests))
            }),
            Signal::RejectedRatio => of_busiest(|i| i.requests, &|i| (i.requests > 0).then(|| i.rejected_ratio())),
            Signal::LatencyP50 => latency(0),
            Signal::LatencyP90 => latency(1),
            Signal::LogErrors => {
                let patterns = || containers().flat_map(|counts| counts.patterns.values());
                let errors = |start: i64| patterns().fold(0.0, |sum, pattern| sum + pattern.per_minute(start));
                // A busy container is read less far back, and its errors would seem to begin there.
                let with_errors = containers().filter(|counts| !counts.patterns.is_empty());
                let shortest = with_errors.min_by_key(|counts| counts.intervals.len());
                let counts = shortest.or_else(|| containers().next());
                counts.map_or_else(Series::default, |counts| counts.series(|start, _| Some(errors(start))))
            }
            _ => Series::default(),
        }
    }
}

impl ContainerCounts {
    fn add(
        &mut self,
        pod: &str,
        covered: Range<Timestamp>,
        log: &str,
        log_rules: WorkloadRules<'_>,
        mask: impl Fn(&str) -> String,
    ) {
        self.read_until.insert(pod.into(), covered.end);
        self.read_from.entry(pod.into()).or_insert(covered.start);
        for start in (interval_of(covered.start)..covered.end.as_second()).step_by(INTERVAL as usize) {
            self.intervals.entry(start).or_default();
        }
        // A map that grows at its end has half-empty nodes, and a collected one has full ones.
        self.intervals = std::mem::take(&mut self.intervals).into_iter().collect();
        let mut durations = BTreeMap::<i64, Vec<f64>>::new();
        let timed = log
            .lines()
            .map(split_time)
            .filter_map(|(time, text)| Some((time?, text)));
        let lines: Vec<(Timestamp, &str)> = timed.filter(|(time, _)| covered.contains(time)).collect();
        for record in records(lines.iter().map(|(_, text)| *text)) {
            let own = &lines[record.position..=record.position + record.continuation.len()];
            for (position, &(time, text)) in own.iter().enumerate() {
                let request = Request::of(text);
                let is_first = position == 0;
                // Most lines of a busy log are such requests, and the search for an error is slow.
                let has_succeeded = request.status.is_some_and(|status| status < 400);
                let problem = if is_first && !has_succeeded {
                    // At any level, such a line must be at hand before a restart is proposed.
                    problem(&record)
                        .or_else(|| (holds_unsaved(text) || backlog(text).is_some()).then_some(Problem::Warning))
                } else {
                    None
                };
                if !has_succeeded && is_migration(text) {
                    self.note_migration(pod, &mask(text));
                }
                let of_team = team_error(log_rules, text);
                let is_error = of_team.is_some() || problem == Some(Problem::Error);

                let interval = self.intervals.entry(interval_of(time)).or_default();
                let is_work = !request.is_probe && (request.status.is_some() || is_first);
                interval.lines += u32::from(!is_error && is_work);
                interval.arrivals += u32::from(request.is_arrival);
                interval.requests += u32::from(request.status.is_some());
                interval.failed += u32::from(request.has_failed());
                interval.rejected += u32::from(request.is_rejected());
                interval.not_found += u32::from(request.status == Some(404));
                durations.entry(interval_of(time)).or_default().extend(request.seconds);
                self.routes.add(request, pod, time, || mask(text));
                if is_error || request.has_failed() {
                    self.last_failures.insert(pod.into(), time);
                }

                if let Some((rule, message)) = of_team {
                    self.patterns
                        .entry(rule_key(rule))
                        .or_default()
                        .count(pod, time, || mask(&message));
                } else if let Some(pattern) = problem.and_then(|problem| self.pattern_of(&record, problem, time)) {
                    pattern.count(pod, time, || mask(&example(&record)));
                    pattern.follow_count(pod, text);
                }
            }
        }
        for (start, durations) in durations {
            self.intervals.entry(start).or_default().add_durations(&durations);
        }
    }

    fn add_clues(&mut self, further: Self) {
        for (pod, from) in further.read_from {
            if !self.read_until.contains_key(&pod) {
                self.further_from.insert(pod, from);
            }
        }
        self.read_until.extend(further.read_until);
        self.last_failures.extend(further.last_failures);
        for (key, added) in further.patterns.into_iter().chain(further.warnings) {
            if !self.patterns.contains_key(&key)
                && let Some(pattern) = self.warning(key)
            {
                pattern.merge(added);
            }
        }
    }

    fn note_migration(&mut self, pod: &str, line: &str) {
        self.migrations.retain(|(other, _)| other != pod);
        if self.migrations.len() == MAX_MIGRATIONS {
            self.migrations.remove(0);
        }
        let line = line.chars().take(MAX_EXAMPLE_CHARS).collect();
        self.migrations.push((pod.into(), line));
    }

    /// Returns None for a warning beyond the limit.
    fn pattern_of(&mut self, record: &Record<'_>, problem: Problem, time: Timestamp) -> Option<&mut Pattern> {
        let key = signature_of(record);
        if problem == Problem::Warning {
            return self.warning(key);
        }
        if self.patterns.len() < MAX_PATTERNS || self.patterns.contains_key(&key) {
            return Some(self.patterns.entry(key).or_default());
        }
        let others = self.patterns.entry(OTHER_PATTERNS).or_default();
        // The counts in different errors are no series.
        others.growth.clear();
        if !others.counts.contains_key(&interval_of(time)) {
            others.example.clear();
            others.time = time;
        }
        Some(others)
    }

    /// Returns None beyond the limit.
    fn warning(&mut self, key: u64) -> Option<&mut Pattern> {
        if self.warnings.len() >= MAX_WARNINGS && !self.warnings.contains_key(&key) {
            // A rare warning gives way. One that is repeated would seem new when it returns.
            let rare = self.warnings.iter().filter(|(_, pattern)| pattern.counts.len() == 1);
            let (&oldest, _) = rare.min_by_key(|(_, pattern)| pattern.time)?;
            self.warnings.remove(&oldest);
        }
        Some(self.warnings.entry(key).or_default())
    }

    /// Returns the start of the earliest interval that was read.
    pub(crate) fn start(&self) -> Option<Timestamp> {
        self.intervals.keys().next().copied().map(time_of)
    }

    /// Returns the earliest time that was read in the logs with a pattern. The read of a busy
    /// further pod begins later than that of the other pods.
    pub(crate) fn start_of_logs_with(&self, pattern: &Pattern) -> Option<Timestamp> {
        let of_pod = |pod: &String| self.further_from.get(pod).copied().max(self.start());
        pattern.pods.iter().filter_map(of_pod).min()
    }

    /// Returns the start of the time in which requests arrive as before, but none gets a response.
    fn unanswered_since(&self) -> Option<i64> {
        let (last, _) = self.intervals.iter().rfind(|(_, it)| it.requests > 0)?;
        let later = self.intervals.range(last + 1..).map(|(_, it)| f64::from(it.arrivals));
        let later = Some(Vec::from_iter(later)).filter(|later| later.len() >= MIN_STALL_INTERVALS)?;
        let earlier = || self.intervals.range(last - 60..*last).map(|(_, it)| it);
        let usual = quantile(earlier().map(|it| it.requests.into()).collect(), 0.25)?;
        // A new release can have a format without a status.
        let is_new_format = earlier().all(|it| it.arrivals == 0)
            && self
                .read_from
                .values()
                .any(|from| (from.as_second() - last).abs() <= 60);
        (usual > 0.0 && quantile(later, 0.75)? >= usual / 4.0 && !is_new_format).then_some(last + INTERVAL)
    }

    /// Returns the lines of a pattern per minute.
    pub(crate) fn errors(&self, pattern: &Pattern) -> Series {
        // Until the pattern got a place of its own, its lines can have been among the others.
        let others = self.patterns.get(&OTHER_PATTERNS).filter(|others| *others != pattern);
        self.series(|start, _| {
            let earlier = others.filter(|_| start < interval_of(pattern.time));
            Some(pattern.per_minute(start) + earlier.map_or(0.0, |others| others.per_minute(start)))
        })
    }

    /// Returns the lines of a pattern per minute, without those that it may have shared.
    pub(crate) fn rates(&self, pattern: &Pattern) -> Series {
        self.series(|start, _| Some(pattern.per_minute(start)))
    }

    /// Returns the responses with a status 4xx, for each interval with requests.
    pub(crate) fn rejections(&self) -> Series {
        self.series(|_, interval| (interval.requests > 0).then(|| interval.rejected.into()))
    }

    /// Returns the lines that are no errors, per interval.
    pub(crate) fn activity(&self) -> Series {
        self.series(|_, interval| Some(interval.lines.into()))
    }

    fn series(&self, value: impl Fn(i64, &Interval) -> Option<f64>) -> Series {
        let points = self.intervals.iter().filter_map(|(start, interval)| {
            let (time, value) = (time_of(*start), value(*start, interval)?);
            Some(Point { time, value })
        });
        points.collect()
    }
}

impl Interval {
    fn unanswered(self) -> Self {
        Self {
            requests: self.arrivals,
            failed: self.arrivals,
            ..self
        }
    }

    /// Counts 404 only if hardly a request succeeds, because dead links cause it at any time.
    fn rejected_ratio(&self) -> f64 {
        let share = |count: u32| f64::from(count) / f64::from(self.requests);
        if share(self.rejected) + share(self.failed) >= 0.9 {
            share(self.rejected)
        } else {
            share(self.rejected) - share(self.not_found)
        }
    }

    /// The durations of earlier reads are gone, so their percentiles are averaged with the new
    /// ones.
    fn add_durations(&mut self, durations: &[f64]) {
        let (old, new) = (self.timed as f32, durations.len() as f32);
        for (value, share) in self.latency.iter_mut().zip([0.5, 0.9]) {
            if let Some(added) = quantile(durations.to_vec(), share) {
                *value = (*value * old + added as f32 * new) / (old + new);
            }
        }
        self.timed += durations.len() as u32;
    }
}

impl From<Listed> for LogCounts {
    fn from(listed: Listed) -> Self {
        Self(listed.into_iter().map(|(key, counts)| (key, counts.into())).collect())
    }
}

impl From<LogCounts> for Listed {
    fn from(counts: LogCounts) -> Self {
        let all = counts.0.into_iter();
        all.map(|(key, counts)| (key, Arc::unwrap_or_clone(counts))).collect()
    }
}

fn rule_key(id: &str) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(("rule", id))
}

fn interval_of(time: Timestamp) -> i64 {
    time.as_second().div_euclid(INTERVAL) * INTERVAL
}

fn time_of(start: i64) -> Timestamp {
    Timestamp::from_second(start).unwrap_or_default()
}
