//! Turns the answers of range queries into the points of signals.

use super::{
    objects::{Name, Objects},
    queries::REQUESTS,
    response::{Matrix, RangeSeries, Sample},
};
use jiff::Timestamp;
use opsdeck_diagnosis::{Cluster, Point, ResourceRef, SIGNAL_WINDOW, Signal, Signals, Unit};
use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    ops::RangeInclusive,
};

pub const STEP_SECONDS: i64 = 15;
/// The newest points are read again: VictoriaMetrics hides 30 seconds, and remote writes lag.
const REREAD_SECONDS: i64 = 120;
const MAX_UNTRUSTED: usize = 10;

/// The results of the queries of one source.
#[derive(Debug)]
pub struct Answer {
    /// The position of the source in the order of preference.
    pub rank: usize,
    pub period: RangeInclusive<i64>,
    pub results: Vec<(Signal, Matrix)>,
}

/// Remembers the source of each series. Two sources measure at different places, so a change
/// between them would look like a change of the workload.
#[derive(Debug, Default)]
pub struct Mapper {
    /// Metrics that are scraped in these namespaces can be about other namespaces and nodes.
    monitoring_namespaces: Vec<String>,
    /// The only namespace for which this Prometheus is trusted.
    pub only_namespace: Option<String>,
    /// The other namespaces whose series were dropped, because they are about foreign objects.
    pub untrusted: BTreeSet<String>,
    /// The rank of the source, and the time of its last answer with points.
    chosen: HashMap<(ResourceRef, Signal), (usize, Timestamp)>,
}

/// The result of the latest queries.
#[derive(Clone, Debug, Default)]
pub struct Coverage {
    /// The number of measured workloads by the id of the request metrics.
    pub workloads: BTreeMap<&'static str, usize>,
    pub failure: Option<String>,
    /// See [`Mapper::untrusted`].
    pub untrusted: BTreeSet<String>,
}

/// For each Unix time in order, the weighted sum of its values, and the sum of the weights. The
/// first read has the whole window of all workloads, for which maps would take twice the memory.
type Totals = Vec<(i64, (f64, f64))>;

/// Returns the Unix times to query. They are multiples of the step, so a point that is read again
/// replaces the earlier one.
pub fn period(read_until: Option<i64>, now: Timestamp) -> RangeInclusive<i64> {
    let end = now.as_second() / STEP_SECONDS * STEP_SECONDS;
    let earliest = end - SIGNAL_WINDOW.as_secs();
    read_until
        .map_or(earliest, |until| until - REREAD_SECONDS)
        .clamp(earliest, end)..=end
}

/// Returns whether a result has series, but none with a label that names an object.
pub fn lacks_labels(signal: Signal, matrix: &Matrix) -> bool {
    !matrix.result.is_empty() && matrix.result.iter().all(|series| Name::of(series, signal).is_none())
}

/// Returns whether most values of a share of requests, besides 0, are far outside of 0 to 1. Rates
/// are estimates, so a few can be.
pub fn is_out_of_range(signal: Signal, matrix: &Matrix) -> bool {
    let samples = matrix.result.iter().flat_map(|series| &series.values);
    let values = samples.map(|(_, sample)| sample.0).filter(|it| it.is_normal());
    let outside = values.clone().filter(|value| !(-0.1..=1.1).contains(value));
    matches!(signal, Signal::SuccessRatio | Signal::RejectedRatio) && outside.count() * 2 > values.count()
}

impl Mapper {
    pub fn new(monitoring_namespaces: Vec<String>) -> Self {
        Self {
            monitoring_namespaces,
            ..Self::default()
        }
    }

    pub fn signals(&mut self, cluster: &Cluster, mut answers: Vec<Answer>, now: Timestamp) -> Signals {
        let mut signals = Signals::default();
        if answers.is_empty() {
            return signals;
        }
        self.chosen
            .retain(|_, (_, at)| now.duration_since(*at) <= SIGNAL_WINDOW);
        let objects = Objects::new(cluster);
        answers.sort_by_key(|answer| answer.rank);
        for answer in answers {
            for ((resource, signal), totals) in totals(
                |series, signal| self.trusted(series, objects.of(series, signal)),
                &answer,
            ) {
                if self.only_namespace.iter().any(|only| *only != resource.namespace) {
                    continue;
                }
                let key = (resource.clone(), signal);
                let chosen = self.chosen.entry(key).or_insert((answer.rank, now));
                if chosen.0 < answer.rank {
                    continue;
                }
                *chosen = (answer.rank, now);
                for (second, (sum, weight)) in totals {
                    let value = if is_sum(signal) { sum } else { sum / weight };
                    if let Ok(time) = Timestamp::from_second(second) {
                        signals.add(&resource, signal, Point { time, value });
                    }
                }
            }
        }
        signals
    }

    /// Counts the workloads with points after `since`. The first ranks are the `own_queries`.
    pub fn coverage(&self, own_queries: usize, since: Timestamp) -> Coverage {
        let (mut coverage, mut counted) = (Coverage::default(), HashSet::new());
        for ((workload, signal), (rank, at)) in &self.chosen {
            let form = rank.checked_sub(own_queries).and_then(|index| REQUESTS.get(index));
            let id = form.map_or("prometheus.queries", |form| form.id.as_str());
            if matches!(signal, Signal::Requests | Signal::SuccessRatio)
                && *at > since
                && counted.insert((id, workload))
            {
                *coverage.workloads.entry(id).or_default() += 1;
            }
        }
        coverage.untrusted.clone_from(&self.untrusted);
        coverage
    }

    /// Prometheus sets `namespace` to that of the scraped pod, which chooses all other labels.
    fn trusted(&mut self, series: &RangeSeries, mut objects: Vec<ResourceRef>) -> Vec<ResourceRef> {
        let is_tenant = |reporter: &&str| !self.monitoring_namespaces.iter().any(|name| name == reporter);
        if let Some(tenant) = series.label(&["namespace"]).filter(is_tenant)
            && objects.iter().any(|it| it.namespace != tenant)
        {
            if self.untrusted.len() < MAX_UNTRUSTED {
                self.untrusted.insert(tenant.to_owned());
            }
            objects.clear();
        }
        objects
    }
}

/// Combines the series of each object. Ratios and latencies are weighted by requests, so that an
/// idle pod does not count as much as a busy one.
fn totals(
    mut objects_of: impl FnMut(&RangeSeries, Signal) -> Vec<ResourceRef>,
    answer: &Answer,
) -> HashMap<(ResourceRef, Signal), Totals> {
    let by_labels = |wanted: Signal| -> HashMap<_, _> {
        let results = answer.results.iter().filter(|(signal, _)| *signal == wanted);
        let all = results.flat_map(|(_, matrix)| &matrix.result);
        all.map(|series| (&series.metric, series)).collect()
    };
    let (requests, percentiles) = (by_labels(Signal::Requests), by_labels(Signal::LatencyP90));
    let mut totals: HashMap<_, Totals> = HashMap::new();
    for (signal, matrix) in &answer.results {
        for series in &matrix.result {
            // The mean only stands in for the percentiles of a metric without buckets.
            if *signal == Signal::LatencyMean && percentiles.contains_key(&series.metric) {
                continue;
            }
            let weights = requests.get(&series.metric).filter(|_| !is_sum(*signal));
            let weights = weights.map(|weights| values(weights, answer)).unwrap_or_default();
            let values = values(series, answer);
            for resource in objects_of(series, *signal).into_iter().filter(|_| !values.is_empty()) {
                let totals = totals
                    .entry((resource, *signal))
                    .or_insert_with(|| Vec::with_capacity(values.len()));
                for (second, value) in &values {
                    let weight = weights.get(second).copied().unwrap_or(1.0);
                    let position = totals.partition_point(|(known, _)| known < second);
                    if totals.get(position).is_none_or(|(known, _)| known != second) {
                        totals.insert(position, (*second, (0.0, 0.0)));
                    }
                    let (_, total) = &mut totals[position];
                    *total = match signal {
                        Signal::CpuLimitRatio | Signal::MemoryLimitRatio => (value.max(total.0), 1.0),
                        _ => (total.0 + value * weight, total.1 + weight),
                    };
                }
            }
        }
    }
    totals
}

fn values(series: &RangeSeries, answer: &Answer) -> BTreeMap<i64, f64> {
    let all = series.values.iter().map(|&(time, Sample(value))| (time as i64, value));
    all.filter(|(second, value)| answer.period.contains(second) && value.is_finite())
        .collect()
}

/// Returns whether the value of a workload is the sum of those of its pods.
fn is_sum(signal: Signal) -> bool {
    match signal {
        Signal::CpuThrottled => true,
        Signal::TcpRetransmits => false,
        _ => !matches!(signal.unit(), Unit::Ratio | Unit::Seconds),
    }
}
