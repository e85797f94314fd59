//! Short time series of workloads and nodes, from metrics and from the lines of logs.

mod episodes;
pub(crate) mod log_counts;
mod series;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

pub(crate) use self::{
    episodes::{Episode, Episodes, Trials},
    log_counts::{ContainerCounts, INTERVAL, Link, Message, Pattern},
};
pub use self::{
    log_counts::{LogCounts, TimedLog},
    series::{Point, Series},
};
use crate::model::{ResourceRef, Signal};

/// Signals and counts of logs cover this time before a diagnosis.
pub const SIGNAL_WINDOW: SignedDuration = SignedDuration::from_mins(15);
/// A single diagnosis reads logs this far back, to find the start of a lasting fault.
pub const MAX_LOG_HISTORY: SignedDuration = SignedDuration::from_hours(1);
/// A series that has ended earlier tells nothing about the present.
pub const MAX_SIGNAL_AGE: SignedDuration = SignedDuration::from_mins(5);
/// This time before and after the start of a problem is kept for as long as the problem lasts.
const AROUND_START: SignedDuration = SignedDuration::from_mins(5);
pub(crate) const MAX_METRIC_DELAY: SignedDuration = SignedDuration::from_mins(2);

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
    /// True in a simulation, whose points have no noise and are no averages over a window.
    pub are_exact: bool,
}

/// Decides which points and counts are still needed.
#[derive(Clone, Debug)]
pub struct Retention {
    pub now: Timestamp,
    /// The start of the problem of each object that has one, or is affected by one. Without the
    /// time before it, a long problem would become the normal state.
    pub starts: BTreeMap<ResourceRef, Timestamp>,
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
        Arc::make_mut(all).entry(signal).or_default().insert_compact(point);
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
