//! Judges an episode by its totals. That needs no earlier level, which is unknown after a rollout,
//! for a long fault, and with few requests.

use jiff::{SignedDuration, Timestamp};

use super::{
    deviations::MIN_OUTAGE_OF_METRICS,
    fault::{Baseline, Fault},
};
use crate::{
    facts::Index,
    logs::{judge::is_incidental, sampled::names_exception},
    model::{ResourceRef, Signal},
    signals::{ContainerCounts, Episodes, INTERVAL, MAX_SIGNAL_AGE, Message, Point, Series, Trials},
};

/// The least share of failed requests for a new problem, and for a reported one. That does not end
/// because its share varies.
const MIN_SHARES: [f64; 2] = [0.2, 0.15];
/// The shares after a time with hardly a failure. With few requests, only totals show such a rise.
const SHARES_OF_RISE: [f64; 2] = [0.1, 0.05];
const MAX_USUAL_SHARE: f64 = 0.02;
const MIN_FAILED_OF_RISE: f64 = 30.0;
/// The present share is that of this time, and of at least so many points.
const RECENT: (SignedDuration, usize) = (SignedDuration::from_mins(2), 24);
const MIN_ERRORS: usize = 3;
const MIN_FAILED_REQUESTS: f64 = 10.0;
/// Programs start in steps, so errors in fewer intervals can end by themselves.
const MIN_POINTS: usize = 6;
/// An episode without a failure for this long tells nothing about the present.
const MAX_PAUSE: SignedDuration = SignedDuration::from_mins(2);
/// The requests of one moment fail together, so more of them tell nothing more.
const MAX_TRIALS: f64 = 25.0;
/// The least errors per minute, and the most other lines for each error.
const OF_EXCEPTIONS: (f64, f64) = (15.0, 1.5);
const OF_OTHER_ERRORS: (f64, f64) = (30.0, 0.2);

/// Returns the episodes of a share of the requests.
pub(super) fn episodes(shares: &Series, requests: &Series) -> Episodes {
    Episodes::find(shares.iter().map(|&Point { time, value }| {
        let known = &requests[..requests.partition_point(|it| it.time <= time)];
        let count = match known {
            [.., earlier, rate] => rate.value * rate.time.duration_since(earlier.time).as_secs_f64().min(60.0),
            [rate] => rate.value * INTERVAL as f64,
            [] => MAX_TRIALS,
        };
        let all = count.min(MAX_TRIALS);
        let bad = value.clamp(0.0, 1.0) * all;
        Trials { time, bad, all }
    }))
}

/// Returns the fault of an open episode in which many requests have failed. `is_high` tells that
/// its last points show that, too.
pub(super) fn failures(
    index: &Index<'_>,
    workload: &ResourceRef,
    (shares, episodes): (&Series, &Episodes),
    is_high: bool,
) -> Option<Fault> {
    let open = episodes.open?;
    let is_reported = index.cluster.past.has_measured_problem(workload);
    let is_metric = index.cluster.metric(workload, Signal::SuccessRatio).is_some();
    let earlier = shares.within(..open.start);
    let has_risen = !is_metric
        && open.bad >= MIN_FAILED_OF_RISE
        && earlier.len() >= 2 * MIN_POINTS
        && earlier.mean().is_some_and(|usual| usual <= MAX_USUAL_SHARE);
    let [new, reported] = if has_risen { SHARES_OF_RISE } else { MIN_SHARES };
    let least = if is_reported { reported } else { new };
    if is_metric && !is_reported && index.age(open.start) < MIN_OUTAGE_OF_METRICS {
        return None;
    }
    let is_present = is_high || (!episodes.is_fading && index.age(open.last) <= MAX_PAUSE);
    // Where some requests always fail, no gap ends an outage, and it stays in the totals.
    let during = shares.within(open.start..);
    let (time, count) = RECENT;
    let recent = during.iter().rev().enumerate();
    let recent = recent.take_while(|(age, it)| index.age(it.time) <= time || (!is_metric && *age < count));
    let present = recent.map(|(_, it)| *it).collect::<Series>().mean()?;
    // A share of an unknown number of requests can be that of a single one.
    let is_large = open.points >= MIN_POINTS
        && open.share().min(present) >= least
        && open.bad >= MIN_FAILED_REQUESTS
        && !index.cluster.series(workload, Signal::Requests).is_empty();
    (is_present && is_large).then_some(Fault {
        signal: Signal::SuccessRatio,
        now: present,
        baseline: None,
        start: open.start,
        end: open.last,
    })
}

/// Returns the mean rate of an error that is repeated and not overdue.
pub(super) fn errors(error: &Message<'_>, rates: &Series, now: Timestamp) -> Option<Fault> {
    let start = rates
        .iter()
        .find(|it| it.value > 0.0 && error.latest.covers(it.time))?
        .time;
    let (end, lead) = (rates.last()?.time, start.duration_since(rates.first()?.time));
    if now.duration_since(end) > MAX_SIGNAL_AGE || !error.goes_on(end, MIN_ERRORS) {
        return None;
    }
    let rate = rates.within(start..).mean()?;
    // Otherwise the time before it can be one of its pauses.
    let is_first = error.usual_since() == error.latest.start && lead.as_secs_f64() * rate >= 60.0;
    Some(Fault {
        signal: Signal::LogErrors,
        now: rate,
        baseline: is_first.then_some(Baseline {
            value: 0.0,
            length: lead,
        }),
        start,
        end,
    })
}

/// Returns whether an error is steady, and makes up much of what its container logs.
pub(super) fn is_dominant(line: &str, errors: &Series, counts: &ContainerCounts) -> bool {
    let (least, other_lines) = if names_exception(line) {
        OF_EXCEPTIONS
    } else {
        OF_OTHER_ERRORS
    };
    // The first interval has the lines of the program's start.
    let work = errors
        .get(1)
        .and_then(|second| counts.activity().within(second.time..).mean());
    let work = work.unwrap_or_default() * 60.0 / INTERVAL as f64;
    errors.len() >= MIN_POINTS
        && errors.quantile(0.3) > Some(0.0)
        && errors
            .mean()
            .is_some_and(|rate| rate >= least && work <= rate * other_lines)
        && !is_incidental(line)
}
