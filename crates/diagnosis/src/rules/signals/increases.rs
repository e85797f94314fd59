//! Finds the rise of a workload's requests around the start of a problem.

use jiff::{SignedDuration, Timestamp};

use super::deviations::{OF_LOGS, rise};
use crate::{
    facts::{Index, Workload},
    graph::errors::target,
    logs::built_in::connection_fault,
    model::{ResourceRef, Signal, time::after},
    signals::{Point, SIGNAL_WINDOW, Series},
};

/// The rate of requests must grow by this factor, and by this many per second. That is more
/// than the clue about traffic needs, because this rule replaces a cause and proposes a repair.
const MIN_FACTOR: f64 = 2.0;
const MIN_AMOUNT: f64 = 2.0;
/// A shorter rise is a burst.
const MIN_POINTS: usize = 3;
/// The usual rate must be known for this long.
const MIN_LEAD: SignedDuration = SignedDuration::from_secs(30);
/// A later rise can be the retries of clients, which follow from the failure.
pub(super) const MAX_LAG: SignedDuration = SignedDuration::from_secs(15);
/// A saturated server logs fewer and fewer requests, so its rate this long before a failure counts.
const MAX_FALL_TIME: SignedDuration = SignedDuration::from_mins(3);
/// Pods that have served a load for longer fail for another reason.
pub(super) const MAX_ENDURED_TIME: SignedDuration = SignedDuration::from_mins(5);
/// Probes fail within this time of the first burst that saturates a server.
const MAX_BURST_LEAD: SignedDuration = SignedDuration::from_mins(1);
/// A load has ended if the rate is back within this factor of the usual one.
const MAX_USUAL_FACTOR: f64 = 1.5;
pub(super) const LATENCIES: [Signal; 3] = [Signal::LatencyP50, Signal::LatencyP90, Signal::LatencyP95];

/// A rise of the requests per second.
pub(super) struct Increase {
    pub start: Timestamp,
    pub before: f64,
    pub now: f64,
    pub state: State,
}

/// The rate since a rise. Of several witnesses, the first state counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum State {
    Raised,
    Usual,
    /// A server that answers less than usual can still be under the load.
    Low,
}

/// Returns whether a workload gets many more requests than before the start of a problem.
pub(in crate::rules) fn has_more_requests(index: &Index<'_>, workload: &ResourceRef, began: Timestamp) -> bool {
    Increase::of(index, workload, began).is_some_and(|increase| increase.state != State::Usual)
}

/// Returns whether a server answers clearly fewer requests than before a time, or has never logged
/// any.
pub(super) fn has_fewer_requests(index: &Index<'_>, workload: &ResourceRef, start: Timestamp) -> bool {
    let requests = index.cluster.series(workload, Signal::Requests);
    let [before, now] = [requests.within(..start), requests.within(start..)].map(|it| it.quantile(0.5).unwrap_or(0.0));
    now <= before * 0.75
}

/// Returns whether the durations of a workload's requests are known.
pub(super) fn is_timed(index: &Index<'_>, workload: &ResourceRef) -> bool {
    LATENCIES
        .iter()
        .any(|signal| !index.cluster.series(workload, *signal).is_empty())
}

/// Returns a short peak of requests that goes on in the errors of a caller. A server that its
/// liveness probe stops again and again logs only a few of its requests.
pub(super) fn increase_of_failed_calls(index: &Index<'_>, server: &Workload<'_>, began: Timestamp) -> Option<Increase> {
    let answered = index.cluster.series(&server.resource, Signal::Requests);
    let logs = &index.cluster.log_counts;
    let others = logs.with_errors_in(&server.resource.namespace).into_iter();
    let callers = others.filter_map(|it| index.workload(it));
    let mut containers = callers.flat_map(|it| logs.containers(&it.resource).map(move |(_, counts)| (it, counts)));
    let is_own = |service: ResourceRef| index.with_backends(&service).contains(&server.resource);
    containers.find_map(|(caller, counts)| {
        let calls_server =
            |line: &str| connection_fault(line).is_some() && target(index, caller, line).is_some_and(is_own);
        let failed = counts.errors_per_second(calls_server);
        // A later point replaces an earlier one of the same time.
        let failed = failed.iter().filter(|point| point.value > 0.0);
        let increase = Increase::find(&answered.iter().chain(failed).copied().collect(), began)?;
        // Retries against a server that hangs also raise the errors, but never its responses.
        let peak = answered.within(after(increase.start, -MAX_LAG)..).quantile(1.0)?;
        let has_risen = peak >= increase.before * MIN_FACTOR && peak - increase.before >= MIN_AMOUNT;
        has_risen.then_some(Increase { now: peak, ..increase })
    })
}

impl Increase {
    pub(super) fn of(index: &Index<'_>, workload: &ResourceRef, began: Timestamp) -> Option<Self> {
        let requests = index.cluster.series(workload, Signal::Requests);
        let steady = Self::find(&requests, began);
        let mut losses = index.losses(&workload.namespace).iter();
        if steady.is_none() && losses.any(|loss| loss.workloads.contains(workload)) {
            return Self::find_in_bursts(&requests, began);
        }
        steady
    }

    /// Returns the rise at a server that gets requests only while it is briefly ready.
    fn find_in_bursts(requests: &Series, began: Timestamp) -> Option<Self> {
        let first = requests.first()?.time;
        let before = requests.within(..began).quantile(0.5)?;
        let raised = (before * MIN_FACTOR).max(before + MIN_AMOUNT);
        let bursts: Series = requests.iter().copied().filter(|point| point.value >= raised).collect();
        let (start, now) = (bursts.first()?.time, bursts.quantile(0.5)?);
        let is_timely =
            start.duration_since(first) >= MIN_LEAD && (start..=after(start, MAX_BURST_LEAD)).contains(&began);
        let has_returned = bursts.len() >= MIN_POINTS && bursts.last()?.time > began;
        (before > 0.0 && is_timely && has_returned).then_some(Self {
            start,
            before,
            now,
            state: State::Raised,
        })
    }

    /// Returns the rise that has led to the highest rate around the start of a problem.
    fn find(requests: &Series, began: Timestamp) -> Option<Self> {
        let requests = &without_ended_peaks(requests, began);
        let recent = requests.within(began.checked_sub(MAX_FALL_TIME).ok()?..);
        let now = recent.windows(MIN_POINTS).map(lowest).reduce(f64::max)?;
        // On a ramp, the load has begun to rise long before its peak.
        let first = requests.first()?.time;
        let usual = requests.within(..=first.checked_add(MIN_LEAD).ok()?).mean()?;
        let raised = (usual * MIN_FACTOR).max(usual + MIN_AMOUNT).max(now / 4.0);
        let start = requests.windows(MIN_POINTS).find(|points| lowest(points) >= raised)?[0].time;
        let before = requests.within(..start).quantile(0.5)?;
        // Without earlier requests, the service has only begun its work.
        let has_risen = before > 0.0 && now >= before * MIN_FACTOR && now - before >= MIN_AMOUNT;
        let is_timely = start.duration_since(first) >= MIN_LEAD
            && (-MAX_LAG..=MAX_ENDURED_TIME).contains(&began.duration_since(start));
        (has_risen && is_timely).then(|| Self {
            start,
            before,
            now,
            state: State::since_last_peak(requests, before, raised),
        })
    }
}

impl State {
    /// Judges all requests since the last raised points, because a few seconds vary too much.
    fn since_last_peak(requests: &Series, usual: f64, raised: f64) -> Self {
        let last_peak = requests
            .windows(MIN_POINTS)
            .rposition(|points| lowest(points) >= raised);
        let later = &requests[last_peak.map_or(0, |position| position + MIN_POINTS)..];
        // The first interval has the end of the peak, and the last one is rarely complete.
        let [first, complete @ .., last] = later else {
            return Self::Raised;
        };
        let Some(rate) = complete.iter().copied().collect::<Series>().mean() else {
            return Self::Raised;
        };
        let seconds = last.time.duration_since(first.time).as_secs_f64();
        // Random arrivals vary by the root of their number.
        let is_chance = rate > 0.0 && (rate - usual).abs() * seconds <= 3.0 * (usual * seconds).sqrt();
        if is_chance || (usual / MAX_USUAL_FACTOR..=usual * MAX_USUAL_FACTOR).contains(&rate) {
            Self::Usual
        } else if rate < usual {
            Self::Low
        } else {
            Self::Raised
        }
    }
}

fn lowest(points: &[Point]) -> f64 {
    points.iter().map(|point| point.value).fold(f64::MAX, f64::min)
}

/// Returns the rates before and since the start of a problem, without the peaks that ended earlier.
fn without_ended_peaks(requests: &Series, began: Timestamp) -> Series {
    let recent = requests.within(after(began, -SIGNAL_WINDOW)..);
    let mut peaks = rise(MIN_FACTOR, MIN_AMOUNT, OF_LOGS, true).episodes(&recent).ended;
    peaks.retain(|it| began.duration_since(it.last) > MAX_FALL_TIME);
    let is_usual = |point: &Point| !peaks.iter().any(|it| it.covers(point.time));
    recent.iter().copied().filter(is_usual).collect()
}
