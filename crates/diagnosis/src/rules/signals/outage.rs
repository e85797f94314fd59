//! Decides whether so many requests of a workload have failed, for so long, that people are paged.
//!
//! Any period of the open episode counts, and not only the last one. So a share that varies around
//! the threshold keeps its severity until the requests succeed again.

use jiff::{SignedDuration, Timestamp};

use crate::{
    facts::Index,
    model::{ResourceRef, Signal},
    signals::{Episodes, INTERVAL, Point, Series, Trials},
};

pub(super) const MIN_SHARE: f64 = 0.25;
const MIN_DURATION: SignedDuration = SignedDuration::from_mins(2);
/// With fewer failed requests, the period is extended until it has so many.
const MIN_FAILED: f64 = 20.0;
/// The share must be this many times the usual one, and this many standard errors above it.
const MIN_FACTOR: f64 = 2.0;
const MIN_STANDARD_ERRORS: f64 = 3.0;
/// A rate tells nothing about a longer gap before its point.
const MAX_SECONDS_OF_POINT: f64 = 60.0;
/// A share of exactly the threshold can be rounded down.
const ROUNDING_ERROR: f64 = 1e-9;

/// Returns whether the open episode of the `failed` shares has had such a period.
pub(super) fn is_critical(
    index: &Index<'_>,
    workload: &ResourceRef,
    (failed, episodes): (&Series, &Episodes),
    requests: &Series,
) -> bool {
    let Some(open) = episodes.open else {
        return false;
    };
    let cluster = index.cluster;
    let is_metric = cluster.metric(workload, Signal::SuccessRatio).is_some();
    let aborted = if is_metric {
        let measured = cluster.signals.get(workload, Signal::AbortedRatio);
        measured.cloned().unwrap_or_default()
    } else {
        cluster.log_counts.series(workload, Signal::AbortedRatio)
    };
    let mut all = trials(failed, &aborted, requests);
    all.retain(|it| it.time <= open.last && !episodes.ended_faults().any(|ended| ended.covers(it.time)));
    let first = all.partition_point(|it| it.time < open.start);
    (first..all.len()).any(|start| {
        // Where some requests always fail, the episode is as old as the data.
        let usuals = [&all[..first], &all[..start]].map(Totals::of);
        period(&all[start..]).is_some_and(|period| {
            fails_throughout(period, is_metric) && usuals.iter().any(|usual| Totals::of(period).exceed(usual))
        })
    })
}

/// Returns the requests behind each point. Those that their clients have aborted are not bad.
fn trials(failed: &Series, aborted: &Series, requests: &Series) -> Vec<Trials> {
    let of_point = |&Point { time, value }: &Point| {
        let all = requests_at(requests, time)?;
        let aborted = aborted.iter().find(|it| it.time == time).map_or(0.0, |it| it.value);
        let bad = (value - aborted).clamp(0.0, 1.0) * all;
        (all > 0.0).then_some(Trials { time, bad, all })
    };
    failed.iter().filter_map(of_point).collect()
}

fn requests_at(requests: &Series, time: Timestamp) -> Option<f64> {
    let known = &requests[..requests.partition_point(|it| it.time <= time)];
    let (rate, earlier) = known.split_last()?;
    let seconds = earlier
        .last()
        .map_or(INTERVAL as f64, |it| rate.time.duration_since(it.time).as_secs_f64());
    Some(rate.value * seconds.min(MAX_SECONDS_OF_POINT))
}

/// Returns the shortest start of `points` that is long enough, and has enough failed requests.
fn period(points: &[Trials]) -> Option<&[Trials]> {
    let (start, mut failed) = (points.first()?.time, 0.0);
    let last = points.iter().position(|it| {
        failed += it.bad;
        failed >= MIN_FAILED && it.time.duration_since(start) >= MIN_DURATION
    })?;
    Some(&points[..=last])
}

/// A short total outage raises the mean of two minutes, too. So both halves of a period must reach
/// the share, and each point of a metric, which is a mean already.
fn fails_throughout(period: &[Trials], is_metric: bool) -> bool {
    let length = if is_metric { 1 } else { period.len().div_ceil(2) };
    let mut parts = period.chunks(length).map(Totals::of);
    parts.all(|part| part.share() + ROUNDING_ERROR >= MIN_SHARE)
}

struct Totals {
    bad: f64,
    all: f64,
}

impl Totals {
    fn of(points: &[Trials]) -> Self {
        Self {
            bad: points.iter().map(|it| it.bad).sum(),
            all: points.iter().map(|it| it.all).sum(),
        }
    }

    fn share(&self) -> f64 {
        self.bad / self.all
    }

    /// Returns false if there are no usual requests to compare with.
    fn exceed(&self, usual: &Self) -> bool {
        if usual.all <= 0.0 {
            return false;
        }
        let pooled = (self.bad + usual.bad) / (self.all + usual.all);
        let standard_error = (pooled * (1.0 - pooled) * (1.0 / self.all + 1.0 / usual.all)).sqrt();
        self.share() >= usual.share() * MIN_FACTOR
            && self.share() - usual.share() >= MIN_STANDARD_ERRORS * standard_error
    }
}
