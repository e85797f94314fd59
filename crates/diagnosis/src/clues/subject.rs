//! The workload that a problem is about, with what the comparisons and the checks need of it.

use jiff::{SignedDuration, Timestamp};

use crate::{
    facts::{
        Index, Workload,
        lean::Pod,
        metadata::name,
        pod::{is_active, is_ready, is_starting},
        pod_context::needs_check,
    },
    graph::claims::has_say,
    model::{Signal, Symptom, time::after},
    signals::{MAX_SIGNAL_AGE, Series},
};

/// The traffic has risen if it is this many times as high as before. A clue only tells the
/// fact, so it needs less than the rule that blames the load and proposes more replicas.
const MIN_RISE: f64 = 1.5;
/// A smaller rise, in requests per second, can be chance.
const MIN_RATE_DIFFERENCE: f64 = 1.0;
/// The traffic is as before if it differs by at most this share.
const MAX_USUAL_CHANGE: f64 = 0.25;
const MIN_POINTS: usize = 3;
/// The traffic of a problem is that of this time after its start.
const ONSET: SignedDuration = SignedDuration::from_mins(5);

#[derive(Debug)]
pub(super) struct Subject<'i, 'a> {
    pub workload: &'i Workload<'a>,
    pub start: Timestamp,
    pub failing: Vec<&'a Pod>,
    pub healthy: Vec<&'a Pod>,
    /// The workloads of its namespace that it calls. A team can write any address into its
    /// variables, so those of other namespaces are only a claim.
    pub callees: Vec<&'i Workload<'a>>,
    pub traffic: Option<Traffic>,
}

/// The requests per second before a problem, and after its start.
#[derive(Clone, Copy, Debug)]
pub(super) struct Traffic {
    pub before: f64,
    pub after: f64,
    /// The first time at which the rate was much higher than before.
    pub rise: Option<Timestamp>,
}

impl<'i, 'a> Subject<'i, 'a> {
    pub(super) fn of(index: &'i Index<'a>, symptom: &Symptom) -> Option<Self> {
        let workload = index.workload(&symptom.resource)?;
        let start = symptom.start().unwrap_or(index.now);
        let (mut failing, mut healthy) = (Vec::new(), Vec::new());
        for pod in workload.pods.iter().copied().filter(|pod| is_active(pod)) {
            if !symptom.cause.is_measured() {
                // A pod that has only just been created tells nothing yet.
                if needs_check(index, pod) && !(is_starting(pod) && index.is_new(&pod.metadata)) {
                    failing.push(pod);
                } else if is_ready(pod) {
                    healthy.push(pod);
                }
                continue;
            }
            // Only the log tells which of the ready pods fail their requests.
            let [read, failed] = index.cluster.log_counts.of_pod(&workload.resource, name(&pod.metadata));
            if failed >= Some(start) {
                failing.push(pod);
            } else if read > Some(start) {
                healthy.push(pod);
            }
        }
        let callees = index.callees(workload);
        let own = callees.iter().filter(|callee| has_say(&workload.resource, callee));
        Some(Self {
            workload,
            start,
            failing,
            healthy,
            callees: own.filter_map(|callee| index.workload(callee)).collect(),
            traffic: Traffic::of(&index.cluster.series(&workload.resource, Signal::Requests), start),
        })
    }
}

impl Traffic {
    fn of(series: &Series, start: Timestamp) -> Option<Self> {
        // The time before the first request tells no usual rate.
        let served = &series[series.iter().position(|point| point.value > 0.0)?..];
        let earlier = &served[..served.partition_point(|point| point.time < start)];
        let later = series.within(start..=after(start, ONSET));
        if earlier.len() < MIN_POINTS || later.is_empty() {
            return None;
        }
        // A rise comes before the problem that it causes, so the older half is the usual rate.
        let (usual, _) = earlier.split_at(earlier.len().div_ceil(2));
        let before = usual.iter().copied().collect::<Series>().quantile(0.5)?;
        let mut rest = served[usual.len()..].iter();
        Some(Self {
            before,
            after: later.quantile(0.5)?,
            rise: rest.find(|point| is_rise(before, point.value)).map(|point| point.time),
        })
    }

    pub(super) fn has_risen(self) -> bool {
        is_rise(self.before, self.after)
    }

    pub(super) fn is_usual(self) -> bool {
        self.before > 0.0 && (self.after - self.before).abs() <= self.before * MAX_USUAL_CHANGE
    }
}

fn is_rise(before: f64, after: f64) -> bool {
    after >= before * MIN_RISE && after - before >= MIN_RATE_DIFFERENCE
}

impl Subject<'_, '_> {
    /// Returns the highest value of a signal since shortly before the problem. None if the series
    /// has ended.
    pub(super) fn peak(&self, index: &Index<'_>, signal: Signal) -> Option<f64> {
        let series = index.cluster.signals.get(&self.workload.resource, signal)?;
        if index.age(series.last()?.time) > MAX_SIGNAL_AGE {
            return None;
        }
        let near = series
            .iter()
            .filter(|point| self.start.duration_since(point.time) <= ONSET);
        near.map(|point| point.value).reduce(f64::max)
    }
}
