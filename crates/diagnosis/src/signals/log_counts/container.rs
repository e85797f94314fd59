//! The counts of one container, over all pods of its workload.

use std::{
    collections::BTreeMap,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
    ops::Range,
};

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use super::{
    Pattern,
    calls::{Calls, Totals},
    interval::{INTERVAL, Interval, interval_of, time_of},
    occurrences::{FirstLine, Occurrences, Sampled},
    routes::Routes,
    shorten_example,
    timed::{TimedLine, TimedLog},
    wordings::{Wordings, is_message, wording_of},
};
use crate::{
    logs::{
        WorkloadRules,
        messages::Messages,
        records::{Record, records},
        sampled::{Problem, error_weight, example, names_exception, problem, signature_of, team_error},
    },
    signals::{Point, Series, series::quantile},
};

/// Further errors of a container share one pattern. Replacing old patterns would make them seem new
/// when they return. Each rule of a team has a pattern beyond this limit.
const MAX_PATTERNS: usize = 24;
const OTHER_PATTERNS: u64 = 0;
/// The warnings of a container that are counted at a time.
const MAX_WARNINGS: usize = 16;
const MAX_MIGRATIONS: usize = 4;
/// Responses that are missing for fewer intervals can be slow ones.
const MIN_STALL_INTERVALS: usize = 6;
/// This time before a stall shows the usual work.
const USUAL_SECONDS: i64 = 60;
/// An error that returns after this time can be a new fault, and gets a new first occurrence.
const MIN_PAUSE: SignedDuration = SignedDuration::from_mins(2);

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
    pub(super) last_failures: BTreeMap<String, Timestamp>,
    /// All intervals that were read, by their start in Unix time.
    pub(super) intervals: BTreeMap<i64, Interval>,
    /// The errors by their signatures.
    pub(super) patterns: BTreeMap<u64, Pattern>,
    /// They open no incident, but a new one can be the clue to the failure of a caller. The errors
    /// that only further pods log are among them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) warnings: BTreeMap<u64, Pattern>,
    /// The last pods that have told of a migration, each with its last such line, masked.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) migrations: Vec<(String, String)>,
    #[serde(default, skip_serializing_if = "Wordings::is_empty")]
    pub wordings: Wordings,
    #[serde(default, skip_serializing_if = "Routes::is_empty")]
    pub routes: Routes,
    #[serde(default, skip_serializing_if = "Calls::is_empty")]
    pub calls: Calls,
    #[serde(default, skip_serializing_if = "Occurrences::is_empty")]
    pub(super) occurrences: Occurrences,
}

impl ContainerCounts {
    pub(super) fn add(
        &mut self,
        pod: &str,
        covered: Range<Timestamp>,
        log: &TimedLog<'_>,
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
        let all = log.0.iter().enumerate();
        let (positions, lines): (Vec<_>, Vec<_>) = all.filter(|(_, line)| covered.contains(&line.time)).unzip();
        let (mut messages, mut firsts) = (Vec::new(), Vec::<FirstLine>::new());
        for record in records(lines.iter().map(|line| line.text)) {
            let own = &lines[record.position..=record.position + record.continuation.len()];
            for (position, line) in own.iter().enumerate() {
                let (time, text, request) = (line.time, line.text, line.request());
                let is_first = position == 0;
                // Most lines of a busy log are such requests, and the search for an error is slow.
                let has_succeeded = request.has_succeeded();
                let problem = if is_first && !has_succeeded {
                    problem(&record)
                } else {
                    None
                };
                if !has_succeeded && Messages::Migrations.matches(text) {
                    self.note_migration(pod, &mask(text));
                }
                if is_first && is_message(text, request) {
                    messages.push((wording_of(&record), time, text));
                }
                // A rule could guess a password. Masking is slow, so only its hits are masked.
                let of_team = log_rules.of_team(text).and_then(|_| team_error(log_rules, &mask(text)));
                let is_error = of_team.is_some() || problem == Some(Problem::Error);

                let interval = self.intervals.entry(interval_of(time)).or_default();
                let is_work = !request.is_probe && (request.status.is_some() || is_first);
                interval.lines += u32::from(!is_error && is_work);
                interval.arrivals += u32::from(request.is_arrival);
                interval.count(request);
                durations.entry(interval_of(time)).or_default().extend(request.seconds);
                self.routes.add(request, pod, time, || mask(text));
                if is_error || request.has_failed() {
                    self.last_failures.insert(pod.into(), time);
                }

                if is_error {
                    let key = of_team
                        .as_ref()
                        .map_or_else(|| signature_of(&record), |it| rule_key(it.0));
                    let last = self.patterns.get(&key).map(Pattern::last_time);
                    let is_counted = last.is_some() || of_team.is_some() || self.patterns.len() < MAX_PATTERNS;
                    if is_counted && firsts.iter().all(|first| first.pattern != key) {
                        firsts.push(FirstLine {
                            pattern: key,
                            position: positions[record.position + position],
                            is_new: last.is_none_or(|last| time.duration_since(last) >= MIN_PAUSE),
                        });
                    }
                }
                if let Some((rule, message)) = of_team {
                    self.patterns
                        .entry(rule_key(rule))
                        .or_default()
                        .count(pod, time, || mask(&message));
                } else if let Some(pattern) = problem.and_then(|problem| self.pattern_of(&record, problem, time)) {
                    pattern.count(pod, time, || masked_example(own, &mask));
                }
            }
        }
        self.calls.add(&lines);
        self.occurrences.add(pod, log, &firsts, &mask);
        self.wordings.add(pod, &messages, mask);
        for (start, durations) in durations {
            self.intervals.entry(start).or_default().add_durations(&durations);
        }
    }

    pub(super) fn add_clues(&mut self, further: Self) {
        for (pod, from) in further.read_from {
            if !self.read_until.contains_key(&pod) {
                self.further_from.insert(pod, from);
            }
        }
        self.wordings.merge(further.wordings);
        self.occurrences.merge(further.occurrences);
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

    pub(super) fn mask(&mut self, mask: impl Fn(&str) -> String) {
        let migrations = self.migrations.iter_mut().map(|(_, line)| line);
        for line in migrations.chain(self.wordings.examples.iter_mut().map(|it| &mut it.line)) {
            *line = mask(line);
        }
        let messages = self.patterns.values_mut().chain(self.warnings.values_mut());
        for pattern in messages.chain(self.routes.patterns_mut()) {
            pattern.example = mask(&pattern.example);
        }
        self.occurrences.mask(mask);
    }

    pub(super) fn prune(&mut self, keeps: impl Fn(Timestamp) -> bool) {
        self.last_failures.retain(|_, time| keeps(*time));
        self.read_until.retain(|_, time| keeps(*time));
        self.read_from.retain(|pod, _| self.read_until.contains_key(pod));
        self.further_from.retain(|pod, _| self.read_until.contains_key(pod));
        self.migrations.retain(|(pod, _)| self.read_until.contains_key(pod));
        self.wordings
            .examples
            .retain(|it| self.read_until.contains_key(&it.pod));
        self.intervals.retain(|start, _| keeps(time_of(*start)));
        self.routes.prune(&keeps);
        self.occurrences.prune(&keeps);
        for patterns in [&mut self.patterns, &mut self.warnings] {
            patterns.retain(|_, pattern| {
                pattern.counts.retain(|start, _| keeps(time_of(*start)));
                !pattern.counts.is_empty()
            });
        }
    }

    fn note_migration(&mut self, pod: &str, line: &str) {
        self.migrations.retain(|(other, _)| other != pod);
        if self.migrations.len() == MAX_MIGRATIONS {
            self.migrations.remove(0);
        }
        self.migrations.push((pod.into(), shorten_example(line)));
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

    /// Returns the errors or failed requests of each interval with any, in the last minute that was
    /// read. Slow requests count as one.
    pub(super) fn recent_errors(&self) -> impl Iterator<Item = u32> {
        let recent = self.intervals.iter().rev().take((60 / INTERVAL) as usize);
        let errors = recent.map(|(start, it)| {
            let lines = self.patterns.values().filter_map(|pattern| pattern.counts.get(start));
            lines.sum::<u32>().max(it.failed).max((it.latency[1] >= 1.0).into())
        });
        errors.filter(|count| *count > 0)
    }

    /// Returns whether the log ends without any work. The last interval is rarely complete.
    pub(super) fn is_idle(&self) -> bool {
        self.intervals.values().rev().take(2).all(|it| it.lines == 0)
    }

    /// Returns the first occurrence of the error whose example matches.
    pub(crate) fn first_occurrence(&self, matches: impl Fn(&str) -> bool) -> Option<&Sampled> {
        let all = self.patterns.iter().chain(&self.warnings);
        let mut matching = all.filter(|(_, pattern)| matches(&pattern.example));
        matching.find_map(|(key, _)| self.occurrences.of(*key))
    }

    /// Returns the start of the earliest interval that was read.
    pub(crate) fn start(&self) -> Option<Timestamp> {
        self.intervals.keys().next().copied().map(time_of)
    }

    /// Returns the start of the last interval that was read.
    pub(crate) fn end(&self) -> Option<Timestamp> {
        self.intervals.keys().next_back().copied().map(time_of)
    }

    /// Returns the start of the last `count` intervals with failed requests.
    pub(crate) fn last_failures_since(&self, count: usize) -> Option<Timestamp> {
        let failing = self.intervals.iter().rev().filter(|(_, it)| it.failed > 0);
        failing.take(count).last().map(|(start, _)| time_of(*start))
    }

    pub(crate) fn totals_since(&self, time: Timestamp) -> Totals {
        Totals::of(&self.intervals, time)
    }

    /// Returns the earliest time that was read in the logs with a pattern. The read of a busy
    /// further pod begins later than that of the other pods.
    pub(crate) fn start_of_logs_with(&self, pattern: &Pattern) -> Option<Timestamp> {
        let of_pod = |pod: &String| self.further_from.get(pod).copied().max(self.start());
        pattern.pods.iter().filter_map(of_pod).min()
    }

    /// Returns the start of the time in which requests arrive as before, but none gets a response.
    pub(super) fn unanswered_since(&self) -> Option<i64> {
        let (last, _) = self.intervals.iter().rfind(|(_, it)| it.requests > 0)?;
        let later = self.intervals.range(last + 1..).map(|(_, it)| f64::from(it.arrivals));
        let later = Some(Vec::from_iter(later)).filter(|later| later.len() >= MIN_STALL_INTERVALS)?;
        let earlier = || self.intervals.range(last - USUAL_SECONDS..*last).map(|(_, it)| it);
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

    /// Returns the sum of the errors whose example matches.
    pub(crate) fn errors_per_second(&self, matches: impl Fn(&str) -> bool) -> Series {
        let patterns: Vec<&Pattern> = self.patterns.values().filter(|it| matches(&it.example)).collect();
        self.series(|start, _| Some(patterns.iter().map(|it| it.per_minute(start) / 60.0).sum()))
    }

    /// Returns the exception with which a steady log has ended, as when a thread has died.
    pub(crate) fn exception_before_silence(&self) -> Option<&Pattern> {
        let last = self
            .patterns
            .values()
            .max_by_key(|it| (interval_of(it.last_time()), error_weight(&it.example)))?;
        let end = interval_of(last.last_time());
        let earlier = self
            .intervals
            .range(end - USUAL_SECONDS..end)
            .map(|(_, it)| it.lines.into());
        let was_steady = quantile(earlier.collect(), 0.25)? > 0.0;
        let later = || self.intervals.range(end + INTERVAL..);
        let is_silent = later().count() >= MIN_STALL_INTERVALS && later().all(|(_, it)| it.lines == 0);
        // A program that has survived the same exception before is only idle.
        let is_new = end - interval_of(last.time) <= INTERVAL;
        (was_steady && is_new && is_silent && names_exception(&last.example)).then_some(last)
    }

    /// Returns the responses with a status 4xx, for each interval with requests.
    pub(crate) fn rejections(&self) -> Series {
        self.series(|_, interval| (interval.requests > 0).then(|| interval.rejected.into()))
    }

    /// Returns the lines that are no errors, per interval.
    pub(crate) fn activity(&self) -> Series {
        self.series(|_, interval| Some(interval.lines.into()))
    }

    pub(super) fn series(&self, value: impl Fn(i64, &Interval) -> Option<f64>) -> Series {
        let points = self.intervals.iter().filter_map(|(start, interval)| {
            let (time, value) = (time_of(*start), value(*start, interval)?);
            Some(Point { time, value })
        });
        points.collect()
    }
}

/// Masks a record before the reader cuts it, and again after the reader has unescaped it.
fn masked_example(lines: &[&TimedLine<'_>], mask: impl Fn(&str) -> String) -> String {
    let masked = mask(&Vec::from_iter(lines.iter().map(|line| line.text)).join("\n"));
    let record = records(masked.lines()).next();
    record.map(|record| mask(&example(&record))).unwrap_or_default()
}

fn rule_key(id: &str) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(("rule", id))
}
