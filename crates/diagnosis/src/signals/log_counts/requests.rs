//! The requests of a workload, from its own access log and from those of its proxies.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{
    Call, ContainerCounts, Link, LogCounts, MIN_SUSPECT_ERRORS,
    interval::{INTERVAL, Interval, time_of},
};
use crate::{
    logs::upstreams::Upstream,
    model::{ResourceRef, Signal},
    signals::{Point, Series},
};

/// A read of a proxy is worth more than one of a server if it tells of this many workloads.
const MIN_SHARED_CALLEES: usize = 3;

impl LogCounts {
    /// Returns the proxies whose logs count the requests of several workloads.
    pub fn shared_proxies(&self) -> BTreeSet<ResourceRef> {
        let mut callees = BTreeMap::<_, usize>::new();
        for proxy in self.proxies.values().flatten() {
            *callees.entry(proxy).or_default() += 1;
        }
        callees.retain(|_, count| *count >= MIN_SHARED_CALLEES);
        callees.into_keys().cloned().collect()
    }

    /// Returns the workloads for which a proxy has logged failed requests in its last minute.
    pub(super) fn failing_callees(&self) -> impl Iterator<Item = &ResourceRef> {
        self.proxies.keys().filter(|callee| {
            let failures = self.calls_to(callee).filter_map(|(counts, call)| {
                let (last, _) = counts.intervals.last_key_value()?;
                Some(call.totals_since(time_of(last + INTERVAL - 60)).failed)
            });
            failures.sum::<u32>() >= MIN_SUSPECT_ERRORS
        })
    }

    /// Returns the proxies whose logs count the requests of a workload.
    pub fn proxies_of(&self, workload: &ResourceRef) -> impl Iterator<Item = &ResourceRef> + use<'_> {
        self.proxies.get(workload).into_iter().flatten()
    }

    /// Returns the workloads whose requests a proxy counts.
    pub(crate) fn proxied(&self) -> impl Iterator<Item = &ResourceRef> {
        self.proxies.keys()
    }

    pub(crate) fn has_unlinked_calls(&self) -> bool {
        let mut containers = self.workloads.values().flat_map(|it| it.values());
        containers.any(|it| it.calls.has_unlinked())
    }

    /// Assigns the new calls to their workloads. `resolve` gets the caller and the upstream.
    pub(crate) fn link(&mut self, resolve: impl Fn(&ResourceRef, &Upstream) -> Option<Link>) {
        for (caller, containers) in &mut self.workloads {
            if containers.values().any(|it| it.calls.has_unlinked()) {
                for counts in Arc::make_mut(containers).values_mut() {
                    counts.calls.link(caller, |upstream| resolve(caller, upstream));
                }
            }
        }
        self.list_proxies();
    }

    pub(super) fn list_proxies(&mut self) {
        let mut proxies = BTreeMap::<_, BTreeSet<_>>::new();
        for (caller, containers) in &self.workloads {
            let calls = containers.values().flat_map(|it| it.calls.iter());
            for call in calls.filter(|it| it.is_believed) {
                proxies.entry(call.callee.clone()).or_default().insert(caller.clone());
            }
        }
        self.proxies = Arc::new(proxies);
    }

    /// Returns the calls that count as requests of a workload, each with the log that has it.
    pub(crate) fn calls_to<'a>(
        &'a self,
        workload: &'a ResourceRef,
    ) -> impl Iterator<Item = (&'a ContainerCounts, &'a Call)> {
        let containers = self.proxies_of(workload).flat_map(|proxy| self.containers(proxy));
        containers.filter_map(move |(_, counts)| {
            let call = counts
                .calls
                .iter()
                .find(|it| it.is_believed && it.callee == *workload)?;
            Some((counts, call))
        })
    }

    /// Returns one value for each interval of the requests to a workload.
    pub(super) fn of_requests(
        &self,
        workload: &ResourceRef,
        signal: Signal,
        value: &dyn Fn(&Interval) -> Option<f64>,
    ) -> Series {
        let is_latency = matches!(signal, Signal::LatencyP50 | Signal::LatencyP90);
        let count = |it: &Interval| u64::from(if is_latency { it.timed } else { it.requests });
        let total = |counts: &&ContainerCounts| counts.intervals.values().map(count).sum::<u64>();
        let point = |(start, interval): (i64, Interval)| {
            let (time, value) = (time_of(start), value(&interval)?);
            Some(Point { time, value })
        };
        // A proxy in the pod logs the same requests again, so only one container counts.
        let containers = self.containers(workload).map(|(_, counts)| counts);
        let Some(busiest) = containers.max_by_key(total).filter(|counts| total(counts) > 0) else {
            return self.sum_of_calls(workload).into_iter().filter_map(point).collect();
        };
        let stall = busiest.unanswered_since().unwrap_or(i64::MAX);
        let own = busiest.intervals.iter();
        let own = own.map(|(start, it)| (*start, if *start < stall { *it } else { it.unanswered() }));
        // A proxy measures longer durations than its server, so a mix of both would seem to rise.
        let is_count = matches!(signal, Signal::Requests | Signal::SuccessRatio | Signal::AbortedRatio);
        if !is_count || !self.proxies.contains_key(workload) {
            return own.filter_map(point).collect();
        }
        let mut all: BTreeMap<_, _> = own.collect();
        for (start, calls) in self.sum_of_calls(workload) {
            all.entry(start).or_default().complete(calls);
        }
        all.into_iter().filter_map(point).collect()
    }

    /// Has an empty interval for each one in which a proxy was read, and has passed on no request.
    fn sum_of_calls(&self, workload: &ResourceRef) -> BTreeMap<i64, Interval> {
        let mut sum = BTreeMap::<i64, Interval>::new();
        for (counts, call) in self.calls_to(workload) {
            let first = call.intervals.keys().next().copied().unwrap_or(i64::MAX);
            for (start, _) in counts.intervals.range(first..) {
                sum.entry(*start).or_default();
            }
            for (start, interval) in &call.intervals {
                sum.entry(*start).or_default().merge(*interval);
            }
        }
        sum
    }
}
