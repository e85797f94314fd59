//! The use of CPU and memory, compared with the limits and with the time before.

use jiff::Timestamp;

use super::{
    deviations::{START_TIME, THROTTLING},
    fault::{Baseline, Fault},
    shift::Rise,
};
use crate::{
    facts::{
        Index, Workload,
        limits::{of_containers, total_memory},
        metadata::created,
        pod::is_ready,
    },
    model::Signal,
    signals::{MAX_SIGNAL_AGE, Series},
};

/// A container that uses this share of its CPU limit is throttled.
const AT_CPU_LIMIT: f64 = 0.9;
/// Near its memory limit, a container loses its page cache, and collects garbage more often.
const AT_MEMORY_LIMIT: f64 = 0.95;
/// A rise is steep if the use reaches one of these shares of the limit, and has grown by
/// its factor.
const STEEP_RISES: [(f64, f64); 2] = [(0.5, 2.2), (0.2, 4.0)];
const MIN_SURGE_SECONDS: i64 = 45;
/// During a steep rise, requests count as slower from this factor and these seconds.
const SLOWDOWN: (f64, f64) = (1.6, 0.05);

/// A steep rise of the use of CPU.
#[derive(Clone, Copy, Debug)]
pub(super) struct Surge {
    pub fault: Fault,
    pub reaches_limit: bool,
}

impl Surge {
    pub(super) fn of(index: &Index<'_>, workload: &Workload<'_>) -> Option<Self> {
        let (signal, limit) = cpu_gauge(index, workload);
        let series = index.cluster.signals.get(&workload.resource, signal)?;
        let last = series.last().filter(|last| index.age(last.time) <= MAX_SIGNAL_AGE)?;
        let recent: Series = series.iter().rev().take(3).copied().collect();
        let now = recent.quantile(0.5)?;
        let start = series.iter().rev().take_while(|it| it.value >= now * 0.6).last()?.time;
        let fault = fault_since(signal, series, start)?;
        let before = fault.baseline?.value;
        let reaches_limit = limit.is_some_and(|limit| recent.iter().any(|it| it.value >= limit * AT_CPU_LIMIT));
        // Without a limit, many programs still cannot use more than one core.
        let share = fault.now / limit.unwrap_or(f64::from(workload.ready.max(1)));
        let is_steep = STEEP_RISES
            .iter()
            .any(|(least, factor)| share >= *least && fault.now >= before * factor);
        if !is_steep || last.time.duration_since(start).as_secs() < MIN_SURGE_SECONDS || is_of_start(workload, start) {
            return None;
        }
        let requests = index.cluster.series(&workload.resource, Signal::Requests);
        let traffic = fault_since(Signal::Requests, &requests, start).and_then(|it| Some((it.baseline?, it.now)));
        let follows_traffic = traffic.is_some_and(|(usual, rate)| 2.0 * rate * before > usual.value * fault.now);
        (reaches_limit || !follows_traffic).then_some(Self { fault, reaches_limit })
    }

    /// Returns the latency if it has risen together with the use of CPU.
    pub(super) fn slowdown(self, signal: Signal, latency: &Series) -> Option<Fault> {
        let fault = fault_since(signal, latency, self.fault.start)?;
        let (factor, seconds) = SLOWDOWN;
        (fault.now >= fault.baseline?.value * factor && fault.amount() >= seconds).then_some(fault)
    }
}

/// Compares the medians before and after a time.
fn fault_since(signal: Signal, series: &Series, start: Timestamp) -> Option<Fault> {
    let (before, now) = (
        series.within(..start).quantile(0.45)?,
        series.within(start..).quantile(0.5)?,
    );
    let length = start.duration_since(series.first()?.time);
    Some(Fault {
        signal,
        now,
        baseline: Some(Baseline { value: before, length }),
        start,
        end: series.last()?.time,
    })
}

/// Returns the signal for the use of CPU, and its value at the limit. The sum of several containers
/// can hide that one of them is at its own limit.
fn cpu_gauge(index: &Index<'_>, workload: &Workload<'_>) -> (Signal, Option<f64>) {
    let has = |signal| index.cluster.signals.get(&workload.resource, signal).is_some();
    let pod = workload.pods.iter().find(|pod| is_ready(pod));
    let limits = pod.map(|pod| of_containers(workload, pod, "cpu")).unwrap_or_default();
    if has(Signal::CpuLimitRatio) && (limits.len() > 1 || !has(Signal::CpuCores)) {
        return (Signal::CpuLimitRatio, Some(1.0));
    }
    let replicas = f64::from(workload.ready.max(1));
    let of_pod = limits.into_iter().sum::<Option<f64>>().filter(|sum| *sum > 0.0);
    (Signal::CpuCores, of_pod.map(|limit| limit * replicas))
}

/// Many programs use all their CPU while they start, so such a rise alone is no problem.
fn is_of_start(workload: &Workload<'_>, rise: Timestamp) -> bool {
    let mut pods = workload.pods.iter().filter_map(|pod| created(&pod.metadata));
    pods.any(|time| rise.duration_since(time).abs() <= START_TIME)
}

/// Returns the throttling, or else the use of CPU if it is at the limit.
pub(super) fn cpu_shortage(index: &Index<'_>, workload: &Workload<'_>) -> Option<Fault> {
    let replicas = f64::from(workload.ready.max(1));
    let fault = |signal: Signal, amount: f64| {
        let series = index.cluster.signals.get(&workload.resource, signal)?;
        // The kubelet gives a single point.
        let single = series.last().filter(|last| series.len() < 3 && last.value >= amount);
        let single = single.map(|last| Fault {
            signal,
            now: last.value,
            baseline: None,
            start: last.time,
            end: last.time,
        });
        let fault = Fault::of(signal, series, Rise { amount, ..THROTTLING }, index.now).or(single)?;
        if is_of_start(workload, fault.start) {
            return Some(Fault {
                baseline: None,
                ..fault
            });
        }
        Some(fault)
    };
    let (signal, limit) = cpu_gauge(index, workload);
    fault(Signal::CpuThrottled, THROTTLING.amount * replicas).or_else(|| fault(signal, limit? * AT_CPU_LIMIT))
}

/// Returns the used share of the memory limit if nearly all of it is used.
pub(super) fn memory_shortage(index: &Index<'_>, workload: &Workload<'_>) -> Option<f64> {
    let last = |signal| index.cluster.signals.get(&workload.resource, signal)?.last();
    let of_container = last(Signal::MemoryLimitRatio).filter(|it| index.age(it.time) <= MAX_SIGNAL_AGE);
    let share = match of_container {
        Some(highest) => highest.value,
        None => last(Signal::MemoryBytes)?.value / total_memory(workload)?,
    };
    (share >= AT_MEMORY_LIMIT).then_some(share)
}
