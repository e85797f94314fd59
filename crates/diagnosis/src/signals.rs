//! Short time series of workloads and nodes.

mod client_text;
mod log_counts;
pub(crate) mod requests;
mod series;
mod targets;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

pub(crate) use self::log_counts::{ContainerCounts, INTERVAL, Pattern};
pub use self::{
    log_counts::LogCounts,
    series::{Point, Series},
    targets::{LogTarget, Priority, logs_to_sample, workloads_of_pods},
};
use crate::{Cluster, ResourceRef};

/// Signals and counts of logs cover this time before a diagnosis.
pub const SIGNAL_WINDOW: SignedDuration = SignedDuration::from_mins(15);
/// A series that has ended earlier tells nothing about the present.
pub const MAX_SIGNAL_AGE: SignedDuration = SignedDuration::from_mins(5);
/// This time before and after the start of a problem is kept for as long as the problem lasts.
const AROUND_START: SignedDuration = SignedDuration::from_mins(5);
const MAX_METRIC_DELAY: SignedDuration = SignedDuration::from_mins(2);

/// Defines [`Signal`] from a table: variant, name in `signals.csv`, title and unit.
macro_rules! signals {
    ($($variant:ident: $name:literal, $title:literal, $unit:ident;)*) => {
        /// A quantity that is measured over time.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Signal {
            $(#[doc = $title] $variant,)*
        }

        impl Signal {
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// Returns the name in `signals.csv` and in the API.
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $name,)* }
            }

            /// Returns a short phrase for people, for example "successful requests".
            pub fn title(self) -> &'static str {
                match self { $(Self::$variant => $title,)* }
            }

            pub fn unit(self) -> Unit {
                match self { $(Self::$variant => Unit::$unit,)* }
            }
        }
    };
}

signals! {
    // Workloads. Each value is the sum of all pods, or is about all their requests. The share of
    // the limit is that of the container with the highest one.
    ReadyReplicas: "ready_replicas", "ready replicas", Count;
    Restarts: "restarts", "restarts", Count;
    CpuCores: "cpu_cores", "CPU", Cores;
    CpuThrottled: "cpu_throttled_seconds_per_second", "CPU throttling", Ratio;
    CpuLimitRatio: "cpu_limit_ratio", "used share of the CPU limit", Ratio;
    MemoryBytes: "memory_bytes", "memory", Bytes;
    MemoryLimitRatio: "memory_limit_ratio", "used share of the memory limit", Ratio;
    LogErrors: "log_errors_per_minute", "errors in the log", PerMinute;
    Requests: "requests_per_second", "requests", PerSecond;
    SuccessRatio: "success_ratio", "successful requests", Ratio;
    RejectedRatio: "rejected_ratio", "rejected requests", Ratio;
    LatencyP50: "latency_p50_seconds", "median latency", Seconds;
    LatencyP90: "latency_p90_seconds", "p90 latency", Seconds;
    LatencyP95: "latency_p95_seconds", "p95 latency", Seconds;

    // PersistentVolumeClaims
    VolumeUsedRatio: "volume_used_ratio", "volume usage", Ratio;

    // Nodes
    CpuRatio: "cpu_ratio", "CPU usage", Ratio;
    MemoryRatio: "memory_ratio", "memory usage", Ratio;
    TcpRetransmits: "tcp_retransmits_per_second", "TCP retransmits", PerSecond;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    Count,
    Cores,
    Bytes,
    /// 1 is 100 %.
    Ratio,
    Seconds,
    PerSecond,
    PerMinute,
}

/// A source of metrics that has answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum MetricsSource {
    MetricsServer,
    Kubelet,
    Prometheus,
    /// The file `signals.csv`.
    Recording,
}

/// The measured series of all objects. A copy shares the points.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Signals {
    series: BTreeMap<Arc<ResourceRef>, Arc<BTreeMap<Signal, Series>>>,
    pub sources: BTreeSet<MetricsSource>,
}

/// Decides which points and counts are still needed.
#[derive(Clone, Debug)]
pub struct Retention {
    pub now: Timestamp,
    /// The start of the problem of each object that has one, or is affected by one. Without the
    /// time before it, a long problem would become the normal state.
    pub starts: BTreeMap<ResourceRef, Timestamp>,
}

impl Cluster {
    /// Returns the measured series if there is one, and else the one that the logs give.
    pub fn series(&self, resource: &ResourceRef, signal: Signal) -> Series {
        let measured = self.metric(resource, signal).cloned();
        measured.unwrap_or_else(|| self.log_counts.series(resource, signal))
    }

    /// Returns a measured series, unless it has ended and the logs continue it.
    pub fn metric(&self, resource: &ResourceRef, signal: Signal) -> Option<&Series> {
        let measured = self.signals.get(resource, signal)?;
        let logged = self.log_counts.series(resource, signal);
        let ends = logged.last().zip(measured.last());
        let has_ended =
            ends.is_some_and(|(logged, measured)| logged.time.duration_since(measured.time) > MAX_METRIC_DELAY);
        (!has_ended).then_some(measured)
    }
}

impl Signal {
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|signal| signal.name() == name)
    }
}

impl Unit {
    /// Returns a value with its unit, for example `120 ms` or `97 %`.
    pub fn format(self, value: f64) -> String {
        const MIB: f64 = 1024.0 * 1024.0;
        match self {
            Self::Count => rounded(value),
            Self::Cores => format!("{:.0}m", value * 1000.0),
            Self::Bytes => format!("{} MiB", rounded(value / MIB)),
            Self::Ratio => format!("{} %", rounded(value * 100.0)),
            Self::Seconds if value < 1.0 => format!("{} ms", rounded(value * 1000.0)),
            Self::Seconds => format!("{} s", rounded(value)),
            Self::PerSecond => format!("{}/s", rounded(value)),
            Self::PerMinute => format!("{}/min", rounded(value)),
        }
    }
}

/// Returns a number with one decimal place if it is below 10, and else with none.
fn rounded(value: f64) -> String {
    let scale = if value.abs() < 10.0 { 10.0 } else { 1.0 };
    ((value * scale).round() / scale).to_string()
}

impl Signals {
    /// Adds a point, or replaces the one with the same time. Ignores values that are not finite.
    pub fn add(&mut self, resource: &ResourceRef, signal: Signal, point: Point) {
        if !point.value.is_finite() {
            return;
        }
        let all = match self.series.get_mut(resource) {
            Some(all) => all,
            None => self.series.entry(Arc::new(resource.clone())).or_default(),
        };
        Arc::make_mut(all).entry(signal).or_default().insert(point);
    }

    /// Adds the points and the sources of `other`.
    pub fn merge(&mut self, other: &Self) {
        for (resource, signal, series) in other.iter() {
            series.iter().for_each(|point| self.add(resource, signal, *point));
        }
        self.sources.extend(&other.sources);
    }

    /// Returns a measured series. [`crate::Cluster::series`] also has those from logs.
    pub fn get(&self, resource: &ResourceRef, signal: Signal) -> Option<&Series> {
        self.series.get(resource)?.get(&signal)
    }

    /// Returns whether current metrics tell how many requests of a workload fail.
    pub fn measure_requests(&self, workload: &ResourceRef, now: Timestamp) -> bool {
        let last = self
            .get(workload, Signal::SuccessRatio)
            .and_then(|series| series.last());
        last.is_some_and(|point| now.duration_since(point.time) <= MAX_METRIC_DELAY)
    }

    pub fn iter(&self) -> impl Iterator<Item = (&ResourceRef, Signal, &Series)> {
        let all = self.series.iter();
        all.flat_map(|(resource, all)| all.iter().map(move |(signal, series)| (&**resource, *signal, series)))
    }

    /// Returns the time of the newest point.
    pub fn end(&self) -> Option<Timestamp> {
        self.iter().filter_map(|(_, _, series)| Some(series.last()?.time)).max()
    }

    /// Returns whether an object has other series than those that its status gives.
    pub(crate) fn has_metrics(&self, resource: &ResourceRef) -> bool {
        let mut signals = self.series.get(resource).into_iter().flat_map(|all| all.keys());
        signals.any(|signal| !matches!(signal, Signal::ReadyReplicas | Signal::Restarts))
    }

    pub(crate) fn resources(&self) -> impl Iterator<Item = &ResourceRef> {
        self.series.keys().map(|resource| &**resource)
    }

    pub fn retain(&mut self, keep: impl Fn(&ResourceRef) -> bool) {
        self.series.retain(|resource, _| keep(resource));
        self.sources.retain(|_| !self.series.is_empty());
    }

    /// Removes the points that are no longer needed.
    pub fn prune(&mut self, retention: &Retention) {
        self.series.retain(|resource, all| {
            let keeps = retention.of(resource);
            if all.values().all(|series| series.iter().all(|point| keeps(point.time))) {
                return true;
            }
            Arc::make_mut(all).retain(|_, series| {
                series.retain(|point| keeps(point.time));
                !series.is_empty()
            });
            !all.is_empty()
        });
    }
}

impl Retention {
    /// Returns whether the data of an object at a time is still needed.
    pub(crate) fn of(&self, resource: &ResourceRef) -> impl Fn(Timestamp) -> bool + use<> {
        let (now, start) = (self.now, self.starts.get(resource).copied());
        move |time| {
            now.duration_since(time) <= SIGNAL_WINDOW
                || start.is_some_and(|start| time.duration_since(start).abs() <= AROUND_START)
        }
    }
}
