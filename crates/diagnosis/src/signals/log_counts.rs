//! Counts of the errors and requests in the logs of ready pods.

mod calls;
mod container;
mod interval;
mod messages;
mod occurrences;
mod pattern;
mod requests;
mod routes;
mod timed;
pub(crate) mod wordings;

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    sync::Arc,
};

use jiff::Timestamp;
use opsdeck_masking::without_last_word;
use serde::{Deserialize, Serialize};

pub use self::timed::TimedLog;
pub(crate) use self::{
    calls::{Call, Link},
    container::ContainerCounts,
    interval::INTERVAL,
    messages::Message,
    pattern::Pattern,
};
use self::{
    interval::{Interval, time_of},
    occurrences::Occurrences,
};
use super::{Retention, Series};
use crate::{
    logs::{LogRules, occurrence::Occurrence, sampled::error_weight},
    model::{ContainerRef, ResourceRef, Signal, shares::remove_excess},
    signals,
};

/// Pruning copies the counts that the last diagnosis shares. With many workloads, each one waits
/// for this many seconds, so that they are not all in memory twice.
const PRUNE_DELAY: i64 = 60;
const MANY_WORKLOADS: usize = 500;
/// No rule takes fewer errors in a minute for a rise.
const MIN_SUSPECT_ERRORS: u32 = 3;
/// The first occurrences of the errors of all containers.
const MAX_OCCURRENCE_BYTES: usize = 8 << 20;

/// The counts of all workloads whose logs were read. A copy shares the counts.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(from = "Listed", into = "Listed")]
pub struct LogCounts {
    workloads: BTreeMap<ResourceRef, Arc<Containers>>,
    /// The proxies whose calls count as the requests of each workload.
    proxies: Arc<BTreeMap<ResourceRef, BTreeSet<ResourceRef>>>,
}

/// The counts by the name of the container. Pods come and go, so that a revision can be compared
/// with the one before it. A map has room for eleven values, so they are boxed.
type Containers = BTreeMap<String, Box<ContainerCounts>>;
/// JSON has only texts as keys.
type Listed = Vec<(ResourceRef, Containers)>;

impl LogCounts {
    pub const MAX_EXAMPLE_CHARS: usize = 500;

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
        self.add_timed(workload, container, covered, &TimedLog::new(log), log_rules, mask);
    }

    /// Like [`Self::add`], for a log that is counted more than once.
    pub fn add_timed(
        &mut self,
        workload: &ResourceRef,
        container: &ContainerRef,
        covered: Range<Timestamp>,
        log: &TimedLog<'_>,
        log_rules: &LogRules,
        mask: impl Fn(&str) -> String,
    ) {
        let start = covered
            .start
            .max(self.read_until(workload, container).unwrap_or(covered.start));
        if start >= covered.end {
            return;
        }
        let containers = Arc::make_mut(self.workloads.entry(workload.clone()).or_default());
        let counts = containers.entry(container.container.clone()).or_default();
        counts.add(&container.pod, start..covered.end, log, log_rules.on(workload), mask);
    }

    /// Returns whether another read of a known workload has a new kind of line.
    pub fn lacks_wording_of(&self, other: &Self, workload: &ResourceRef) -> bool {
        other.containers(workload).any(|(name, added)| {
            let own = self.of_container(workload, name);
            own.is_some_and(|own| {
                added
                    .wordings
                    .examples
                    .iter()
                    .any(|it| own.wordings.first_seen(it.wording).is_none())
            })
        })
    }

    /// Notes that a log was read from the start of its container. `uncounted` has those first lines
    /// that [`Self::add`] has not got. None of their text is kept.
    pub fn add_start(&mut self, workload: &ResourceRef, container: &ContainerRef, started: Timestamp, uncounted: &str) {
        if let Some(containers) = self.workloads.get_mut(workload)
            && let Some(counts) = Arc::make_mut(containers).get_mut(&container.container)
        {
            counts.wordings.add_start(started, uncounted);
        }
    }

    /// Takes over the messages of a read of a further pod, but not its requests. Such a pod is read
    /// only during a problem, so it would seem to change the traffic.
    pub fn add_clues(&mut self, further: Self) {
        for (workload, containers) in further.workloads {
            let Some(own) = self.workloads.get_mut(&workload).map(Arc::make_mut) else {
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
        let counts = self.workloads.get(workload)?.get(&container.container)?;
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
            .any(|(_, counts)| !counts.migrations.is_empty())
    }

    /// Returns the lines that tell of a migration.
    pub(crate) fn migrations(&self) -> impl Iterator<Item = (ContainerRef, &str)> {
        self.workloads.iter().flat_map(|(workload, containers)| {
            containers.iter().flat_map(move |(name, counts)| {
                let lines = counts.migrations.iter();
                lines.map(move |(pod, line)| (ContainerRef::new(&workload.namespace, pod, name), line.as_str()))
            })
        })
    }

    /// Returns the workloads whose logs were read.
    pub fn workloads(&self) -> impl Iterator<Item = &ResourceRef> {
        self.workloads.keys()
    }

    /// Returns the workloads with an error that contains a text.
    pub(crate) fn naming(&self, text: &str) -> impl Iterator<Item = &ResourceRef> {
        self.workloads.iter().filter_map(move |(workload, containers)| {
            let mut errors = containers.values().flat_map(|it| it.patterns.values());
            errors.any(|it| it.example.contains(text)).then_some(workload)
        })
    }

    /// Returns the workloads of a namespace that have logged an error.
    pub(crate) fn with_errors_in(&self, namespace: &str) -> Vec<&ResourceRef> {
        let mut found = Vec::new();
        // The workloads are sorted by kind and then by namespace.
        let mut next_kind = self.workloads.keys().next();
        while let Some(ResourceRef { kind, .. }) = next_kind {
            let all = self.workloads.range(ResourceRef::new(kind, namespace, "")..);
            let own = all.take_while(|(workload, _)| workload.kind == *kind && workload.namespace == namespace);
            let failing = own.filter(|(_, containers)| containers.values().any(|it| !it.patterns.is_empty()));
            found.extend(failing.map(|(workload, _)| workload));
            let after_kind = ResourceRef::new(&format!("{kind} "), "", "");
            next_kind = self.workloads.range(after_kind..).next().map(|(workload, _)| workload);
        }
        found
    }

    /// Returns whether the last minute that was read has errors, failed requests or slow ones.
    pub fn has_errors(&self, workload: &ResourceRef) -> bool {
        self.containers(workload)
            .any(|(_, counts)| counts.recent_errors().next().is_some())
    }

    /// Returns the workloads whose errors may become a problem. Most healthy programs log an
    /// occasional error, so following each one would mean following the whole cluster.
    pub fn suspects<'a>(&'a self, rules: &'a LogRules) -> impl Iterator<Item = &'a ResourceRef> {
        let by_own_log = self.workloads.iter().filter_map(|(workload, containers)| {
            let is_suspect = containers.values().any(|counts| {
                let errors: u32 = counts.recent_errors().sum();
                // One line is enough for the rule of a team.
                errors >= MIN_SUSPECT_ERRORS || (errors > 0 && (counts.is_idle() || rules.apply_to(workload)))
            });
            is_suspect.then_some(workload)
        });
        by_own_log.chain(self.failing_callees())
    }

    /// Returns whether a workload has logged errors since a time, and each has ended or paused. An
    /// episode ends only after a longer healthy time, for which a verdict must not fail a deploy.
    pub fn have_errors_stopped(&self, workload: &ResourceRef, since: Timestamp, now: Timestamp) -> bool {
        let errors = self
            .containers(workload)
            .flat_map(|(_, counts)| counts.errors_since(since));
        let mut errors = errors.peekable();
        let is_present =
            |it: Message<'_>| it.is_open() && now.duration_since(it.latest.last) <= super::episodes::MIN_EPISODE_TIME;
        errors.peek().is_some() && !errors.any(is_present)
    }

    /// Returns the lines per minute of the error that a finding quotes with this time.
    pub fn quoted_error(&self, workload: &ResourceRef, time: Timestamp) -> Option<Series> {
        self.containers(workload).find_map(|(_, counts)| {
            let quoted = counts.errors_since(time).filter(|error| {
                let mut episodes = error.episodes.ended.iter().chain(&error.episodes.open);
                error.pattern.time == time || episodes.any(|it| it.start == time)
            });
            Some(counts.errors(quoted.max_by_key(|error| error_weight(error.line()))?.pattern))
        })
    }

    pub fn retain(&mut self, keep: impl Fn(&ResourceRef) -> bool) {
        self.workloads.retain(|workload, _| keep(workload));
        let with_calls = |containers: &&mut Arc<Containers>| containers.values().any(|it| !it.calls.is_empty());
        for containers in self.workloads.values_mut().filter(with_calls) {
            for counts in Arc::make_mut(containers).values_mut() {
                counts.calls.retain(&keep);
            }
        }
        self.list_proxies();
    }

    /// Rewrites the examples.
    pub fn mask(&mut self, mask: impl Fn(&ResourceRef, &str) -> String) {
        for (workload, containers) in &mut self.workloads {
            for counts in Arc::make_mut(containers).values_mut() {
                counts.mask(|text| mask(workload, text));
            }
        }
    }

    /// Removes the counts that are no longer needed.
    pub fn prune(&mut self, retention: &Retention) {
        let delay = if self.workloads.len() > MANY_WORKLOADS {
            PRUNE_DELAY
        } else {
            0
        };
        let due = retention.now.as_second() - signals::SIGNAL_WINDOW.as_secs() - delay;
        self.workloads.retain(|workload, containers| {
            let keeps = retention.of(workload);
            let is_current =
                |counts: &ContainerCounts| counts.intervals.range(..=due).all(|(start, _)| keeps(time_of(*start)));
            if !containers.values().map(Box::as_ref).all(is_current) {
                Arc::make_mut(containers).retain(|_, counts| {
                    counts.prune(&keeps);
                    counts.calls.prune(retention);
                    !counts.intervals.is_empty()
                });
            }
            !containers.is_empty()
        });
        self.limit_occurrences(MAX_OCCURRENCE_BYTES);
    }

    /// An incident stores a new error within a minute, so the old errors of the namespace with the
    /// most text go first.
    fn limit_occurrences(&mut self, max_bytes: usize) {
        let all = || {
            self.workloads.iter().flat_map(|(workload, containers)| {
                (containers.iter()).map(move |(name, counts)| (workload, name, &counts.occurrences))
            })
        };
        if all().map(|(.., it)| it.len()).sum::<usize>() * Occurrence::MAX_BYTES <= max_bytes {
            return;
        }
        let mut kept: Vec<_> = all().filter(|(.., it)| !it.is_empty()).collect();
        kept.sort_by_key(|(.., it)| Reverse(it.newest()));
        let excess = remove_excess(&mut kept, max_bytes, |(workload, _, it)| {
            (&workload.namespace, it.bytes())
        });
        let excess: Vec<_> = (excess.into_iter())
            .map(|(workload, name, _)| (workload.clone(), name.clone()))
            .collect();
        for (workload, name) in excess {
            if let Some(counts) = (self.workloads.get_mut(&workload)).and_then(|it| Arc::make_mut(it).get_mut(&name)) {
                counts.occurrences = Occurrences::default();
            }
        }
    }

    pub(crate) fn containers(&self, workload: &ResourceRef) -> impl Iterator<Item = (&String, &ContainerCounts)> {
        let containers = self
            .workloads
            .get(workload)
            .into_iter()
            .flat_map(|containers| &**containers);
        containers.map(|(name, counts)| (name, &**counts))
    }

    /// Returns the errors of a workload that no healthy time has followed.
    pub(crate) fn open_errors<'a>(&'a self, workload: &ResourceRef) -> impl Iterator<Item = Message<'a>> + use<'a> {
        let containers = self.workloads.get(workload).into_iter().flat_map(|it| it.values());
        containers.flat_map(|counts| counts.open_errors())
    }

    pub(crate) fn of_container(&self, workload: &ResourceRef, name: &str) -> Option<&ContainerCounts> {
        self.workloads.get(workload)?.get(name).map(Box::as_ref)
    }

    pub(crate) fn series(&self, workload: &ResourceRef, signal: Signal) -> Series {
        let containers = || self.containers(workload).map(|(_, counts)| counts);
        let of_requests = |value: &dyn Fn(&Interval) -> Option<f64>| self.of_requests(workload, signal, value);
        let latency = |position: usize| of_requests(&|i| (i.timed > 0).then(|| i.latency[position].into()));
        match signal {
            Signal::Requests => of_requests(&|i| Some(f64::from(i.requests) / INTERVAL as f64)),
            Signal::SuccessRatio => {
                of_requests(&|i| (i.requests > 0).then(|| 1.0 - f64::from(i.failed) / f64::from(i.requests)))
            }
            Signal::RejectedRatio => of_requests(&|i| (i.requests > 0).then(|| i.rejected_ratio())),
            Signal::AbortedRatio => {
                of_requests(&|i| (i.requests > 0).then(|| f64::from(i.aborted) / f64::from(i.requests)))
            }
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

/// Cuts a masked line between words, because a command reads the credentials of ConfigMaps only
/// after it has found errors.
fn shorten_example(line: &str) -> String {
    match line.char_indices().nth(LogCounts::MAX_EXAMPLE_CHARS) {
        Some((end, _)) => format!("{}…", without_last_word(&line[..end])),
        None => line.to_owned(),
    }
}

impl From<Listed> for LogCounts {
    fn from(listed: Listed) -> Self {
        let mut counts = Self {
            workloads: listed.into_iter().map(|(key, counts)| (key, counts.into())).collect(),
            proxies: Arc::default(),
        };
        counts.list_proxies();
        counts
    }
}

impl From<LogCounts> for Listed {
    fn from(counts: LogCounts) -> Self {
        let all = counts.workloads.into_iter();
        all.map(|(key, counts)| (key, Arc::unwrap_or_clone(counts))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn noisy_namespace_loses_its_oldest_traces() {
        let mut counts = LogCounts::default();
        let workloads = [("quiet", "a"), ("noisy", "b"), ("noisy", "c"), ("noisy", "d")]
            .map(|(namespace, name)| ResourceRef::new("Deployment", namespace, name));
        for (second, workload) in (0..).zip(&workloads) {
            let [start, end] = [second, second + 1].map(|it| Timestamp::from_second(it).unwrap());
            let container = ContainerRef::new(&workload.namespace, "pod", "app");
            let log = format!("{start} ERROR the price is missing\n");
            counts.add(
                workload,
                &container,
                start..end,
                &log,
                &LogRules::default(),
                str::to_owned,
            );
        }
        let bytes = |counts: &LogCounts, workload| counts.of_container(workload, "app").unwrap().occurrences.bytes();
        let one = bytes(&counts, &workloads[0]);
        counts.limit_occurrences(3 * one);
        assert_eq!(
            workloads.each_ref().map(|it| bytes(&counts, it) > 0),
            [true, false, true, true]
        );
    }
}
