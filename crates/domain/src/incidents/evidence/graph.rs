//! The graph of an incident. The cluster has only the last minutes of each signal, so each update
//! adds them to the stored graph.
//!
//! Intervals double as the incident lasts, and each has its worst value. So a point that is added
//! twice changes nothing, and a short outage stays visible.

mod rates;
#[cfg(test)]
mod tests;
mod totals;
mod view;

pub use self::view::blocks;
pub(crate) use self::view::with_views;
use super::{measure::MAX_RECOVERY_LAG, report::resource};
use crate::incidents::record::{annotations, status};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Number,
    graph::{IncidentGraph, IncidentSeries},
};
use opsdeck_diagnosis::{Cluster, Finding, MAX_TRENDS, Point, ResourceRef, SIGNAL_WINDOW, Series, Signal, Trend};
use opsdeck_resources::{Issue, Typed as _, moment};

/// The series of the cause, and as many of affected workloads.
const MAX_SERIES: usize = 2 * MAX_TRENDS;
const MAX_VALUES: usize = 60;
const MIN_STEP_SECONDS: i64 = 5;
/// A graph begins at most this long before the problem.
const LEAD_SECONDS: i64 = 600;
/// A value lasts until the next one, unless that is later than this. Sources measure at least once
/// a minute.
const MAX_HOLD_SECONDS: i64 = 150;
/// A graph is written once in each of its intervals, within these limits. The upper one must be
/// below [`SIGNAL_WINDOW`], or points would be lost.
const UPDATE_SECONDS: [i64; 2] = [60, 600];
/// A closed incident gets its last update within this time.
const LAST_UPDATE_TIME: SignedDuration = SignedDuration::from_mins(2);

/// The intervals of a graph, in Unix seconds.
#[derive(Clone, Copy, Debug)]
struct Axis {
    from: i64,
    until: i64,
    step: i64,
}

#[derive(Clone, Copy, Debug)]
struct Course {
    began_at: Timestamp,
    /// The start of the problem or of its latest relapse.
    failed_at: Timestamp,
    recovered_at: Option<Timestamp>,
}

/// Returns the graph of a finding that has no incident, or None without data.
pub fn of_finding(finding: &Finding, now: Timestamp) -> Option<IncidentGraph> {
    let since = finding.since.or(now.checked_sub(SIGNAL_WINDOW).ok())?;
    let mut graph = merge(None, &finding.situation.trends, Course::since(since), now)?;
    // A short run of a command has no series of the ready replicas.
    if finding.situation.replicas.is_some_and(|(ready, _)| ready == 0) {
        let stopped = resource(&finding.resource);
        for series in &mut graph.series {
            if series.resource == stopped && tells_of_serving(series) {
                series.latest = None;
            }
        }
    }
    with_views(graph, &resource(&finding.resource))
}

/// Returns the recent signals of a workload, or None without data.
pub(crate) fn of_workload(workload: &ResourceRef, cluster: &Cluster, now: Timestamp) -> Option<IncidentGraph> {
    let mut trends = trends_of_alert(workload, cluster);
    trends.extend([Signal::MemoryBytes, Signal::CpuCores].map(|signal| trend(workload, signal, cluster)));
    let since = now.checked_sub(SIGNAL_WINDOW).ok()?;
    (trends.iter_mut()).for_each(|trend| trend.series = trend.series.within(since..));
    with_views(merge(None, &trends, Course::since(since), now)?, &resource(workload))
}

/// Returns whether the graph of an incident can still grow.
pub(crate) fn is_live(issue: &Issue, now: Timestamp) -> bool {
    status::is_open(issue) || status::closed_at(issue).is_some_and(|at| now.duration_since(at) <= LAST_UPDATE_TIME)
}

/// Returns whether the graph may be written without other news.
pub(crate) fn is_due(issue: &Issue, stored: Option<&IncidentGraph>, now: Timestamp) -> bool {
    let Some(Axis { until, step, .. }) = stored.and_then(Axis::of) else {
        return true;
    };
    // The graph must not contradict a headline that tells of a recovery or a relapse.
    let outage = status::outage(issue);
    // A measured recovery is noticed later than it is dated.
    let lag = annotations::measure(issue).map_or(SignedDuration::ZERO, |_| MAX_RECOVERY_LAG);
    let noticed_at = outage
        .ended_at
        .and_then(|at| Some(at.checked_add(lag).ok()?.min(now.max(at))));
    let turns = [outage.relapsed_at(), noticed_at, status::closed_at(issue)];
    let lacks_turn = (turns.into_iter().flatten()).any(|turn| until < turn.as_second() && turn <= now);
    let [least, most] = UPDATE_SECONDS;
    lacks_turn || (status::is_open(issue) && now.as_second() - until >= step.clamp(least, most))
}

/// Returns the series of a workload that only an alert reports.
pub(crate) fn trends_of_alert(workload: &ResourceRef, cluster: &Cluster) -> Vec<Trend> {
    use Signal as S;
    let signals = [
        S::ReadyReplicas,
        S::SuccessRatio,
        S::LatencyP90,
        S::LatencyMean,
        S::LogErrors,
    ];
    let trends = signals.map(|signal| trend(workload, signal, cluster));
    trends.into_iter().filter(|trend| trend.series.len() > 1).collect()
}

/// Returns the series of a finding, and one for each of the first workloads that it affects. They
/// are in its namespace if it has one, because all readers of that namespace see the stored graph.
pub(crate) fn trends_with_callers(finding: &Finding, cluster: &Cluster) -> Vec<Trend> {
    let own = &finding.situation.trends;
    let is_new = |object: &&ResourceRef| {
        ["", &object.namespace].contains(&finding.resource.namespace.as_str())
            && own.iter().all(|it| it.resource != **object)
    };
    let callers = finding.affected.iter().filter(is_new).filter_map(|object| {
        let trends = [Signal::SuccessRatio, Signal::ReadyReplicas].map(|signal| trend(object, signal, cluster));
        // A workload without ready pods gets no request that could fail.
        let has_fallen = |trend: &Trend| trend.series.iter().any(|point| point.value < 1.0);
        let measured = trends.into_iter().filter(|trend| trend.series.len() > 1);
        measured.min_by_key(|trend| !has_fallen(trend))
    });
    own.iter().cloned().chain(callers.take(MAX_TRENDS)).collect()
}

fn trend(object: &ResourceRef, signal: Signal, cluster: &Cluster) -> Trend {
    Trend {
        resource: object.clone(),
        signal,
        series: cluster.series(object, signal),
        limit: None,
    }
}

/// Returns the graph with the new points, or None if there are none. `found` are the series of the
/// finding, and empty when the finding is gone.
pub(crate) fn updated(
    issue: &Issue,
    stored: Option<&IncidentGraph>,
    found: &[Trend],
    cluster: &Cluster,
    own_namespace: &str,
    now: Timestamp,
) -> Option<IncidentGraph> {
    let mut trends = found.to_vec();
    for known in stored.iter().flat_map(|graph| graph.series.iter().take(MAX_SERIES)) {
        let is_found = trends.iter().any(|trend| is_same(known, trend));
        let Some(signal) = Signal::named(&known.signal).filter(|_| !is_found) else {
            continue;
        };
        let resource = measured_object(&known.resource, cluster);
        // A tenant can edit the stored graph, and must not get the series of another namespace.
        let series = match [own_namespace, resource.namespace.as_str()].contains(&issue.namespace()) {
            true => cluster.series(&resource, signal),
            false => Series::default(),
        };
        trends.push(Trend {
            resource,
            signal,
            series,
            limit: None,
        });
    }
    if let Some(first) = trends.iter().position(|it| it.signal == Signal::ReadyReplicas) {
        trends[..=first].rotate_right(1);
    }
    trends.truncate(MAX_SERIES);
    let until = stored.and_then(|graph| moment::parse(&graph.until));
    let mut points = trends.iter().flat_map(|trend| trend.series.iter());
    let has_news = points.any(|point| Some(point.time) > until && point.time <= now);
    if !has_news {
        return None;
    }
    let outage = status::outage(issue);
    let mut graph = merge(stored, &trends, Course::of(&outage), now)?;
    for trend in trends.iter().filter(|it| it.signal == Signal::SuccessRatio) {
        if let Some(series) = graph.series.iter_mut().find(|it| is_same(it, trend)) {
            let requests = cluster.series(&trend.resource, Signal::Requests);
            totals::add(&mut series.totals, &trend.series, &requests, &outage, now);
        }
    }
    Some(graph)
}

/// Adds the API group, which the references of a report lack.
fn measured_object(object: &opsdeck_api::ResourceRef, cluster: &Cluster) -> ResourceRef {
    let key = (&object.name, &object.namespace, &object.kind);
    let mut measured = cluster.signals.iter().map(|(other, ..)| other);
    let known = measured.find(|other| (&other.name, &other.namespace, &other.kind) == key);
    (known.cloned()).unwrap_or_else(|| ResourceRef::new(&object.kind, &object.namespace, &object.name))
}

fn is_same(series: &IncidentSeries, trend: &Trend) -> bool {
    series.signal == trend.signal.name() && series.resource == resource(&trend.resource)
}

/// Returns the graph of `trends` with their stored past.
fn merge(stored: Option<&IncidentGraph>, trends: &[Trend], course: Course, now: Timestamp) -> Option<IncidentGraph> {
    let earlier = stored.and_then(Axis::of);
    let points = trends.iter().flat_map(|trend| trend.series.iter());
    let times = points.map(|point| point.time.as_second());
    let recent = times.filter(|time| *time >= course.began_at.as_second() - LEAD_SECONDS);
    let axis = Axis::fitting(recent.chain(earlier.map(|axis| axis.from)).min()?, now.as_second())?;
    let series = trends.iter().map(|trend| {
        let known = stored.and_then(|graph| graph.series.iter().find(|series| is_same(series, trend)));
        merge_series(known.zip(earlier), trend, axis, course, now)
    });
    let mut series: Vec<_> = series.filter(|it| it.values.iter().any(Option::is_some)).collect();
    forget_rates_of_stopped(&mut series);
    let format = |second| Timestamp::from_second(second).ok().map(moment::format);
    Some(IncidentGraph {
        from: format(axis.from)?,
        until: format(axis.until)?,
        step_seconds: axis.step.try_into().ok()?,
        series,
    })
}

/// A rate averages the last minutes, so it outlasts the pods that it is about.
fn forget_rates_of_stopped(all: &mut [IncidentSeries]) {
    let is_stopped =
        |it: &&IncidentSeries| it.signal == Signal::ReadyReplicas.name() && it.latest.is_some_and(|it| it.0 < 1.0);
    let stopped: Vec<_> = all.iter().filter(is_stopped).map(|it| it.resource.clone()).collect();
    for series in all {
        if stopped.contains(&series.resource) && tells_of_serving(series) {
            series.latest = None;
        }
    }
}

/// Returns whether the latest value of a series says that its object answers requests.
pub(crate) fn tells_of_serving(series: &IncidentSeries) -> bool {
    use Signal as S;
    let is_of_answers = matches!(
        Signal::named(&series.signal),
        Some(S::Requests | S::SuccessRatio | S::LatencyMean | S::LatencyP50 | S::LatencyP90 | S::LatencyP95)
    );
    is_of_answers && series.latest.is_some_and(|latest| latest.0 > 0.0)
}

/// Returns the end of the last interval in which a series has a value.
pub(crate) fn measured_at(graph: &IncidentGraph, series: &IncidentSeries) -> Option<Timestamp> {
    let axis = Axis::of(graph)?;
    let start = axis.starts().nth(series.values.iter().rposition(Option::is_some)?)?;
    Timestamp::from_second((start + axis.step).min(axis.until)).ok()
}

fn merge_series(
    stored: Option<(&IncidentSeries, Axis)>,
    trend: &Trend,
    axis: Axis,
    course: Course,
    now: Timestamp,
) -> IncidentSeries {
    let (fresh, since) = (trend.series.within(..=now), course.began_at);
    let mut values: Vec<Option<Number>> = vec![None; axis.position(axis.until) + 1];
    let recovered = course.recovered_at.map(|at| at.as_second());
    let mut add = |from: i64, until: i64, value: f64| {
        let mut first = axis.position(from);
        // An interval is drawn from its start. A later value in the last interval of the outage,
        // such as the memory of a repaired pod, would appear before the fix.
        let follows_outage = recovered.is_some_and(|at| from >= at && axis.position(at - 1) == first);
        if follows_outage && values.get(first).is_some_and(Option::is_some) {
            first += 1;
        }
        if until >= axis.from {
            for slot in values.iter_mut().take(axis.position(until) + 1).skip(first) {
                *slot = worst(trend.signal, slot.iter().copied().chain([rounded(value)]));
            }
        }
    };
    let timed = |point: &Point| (point.time.as_second(), point.value);
    let mut points: Vec<_> = fresh.iter().map(timed).collect();
    if let Some((series, earlier)) = stored {
        for (time, value) in earlier.starts().zip(&series.values) {
            value.iter().for_each(|value| add(time, time, value.0));
        }
        // A new leader has no earlier points, but a short pause is no gap.
        let is_continued = points.first().is_some_and(|(time, _)| *time > earlier.until);
        if let Some(latest) = series.latest.filter(|_| is_continued) {
            points.insert(0, (earlier.until, latest.0));
        }
    }
    for (position, &(time, value)) in points.iter().enumerate() {
        let next = points.get(position + 1).map(|(next, _)| *next);
        let next = next.filter(|next| next - time <= MAX_HOLD_SECONDS);
        add(time, next.map_or(time, |next| time.max(next - 1)), value);
    }
    let known = stored.map(|(series, _)| series);
    // A value from before the problem says nothing about the present.
    let is_present = |last: &&Point| last.time >= since && axis.until - last.time.as_second() <= MAX_HOLD_SECONDS;
    let last = fresh.last().filter(is_present);
    let before = fresh.within(..since);
    let minutes = rates::by_minute(trend.signal, &fresh, course.failed_at);
    // The last minute before a recovery is no longer the present.
    let last_minute = minutes
        .as_ref()
        .and_then(|it| it.last())
        .filter(|_| course.recovered_at.is_none());
    let present = |last: &Point| last_minute.map_or_else(|| present_value(trend.signal, &fresh, *last), |it| it.value);
    let latest = last.map(|last| rounded(present(last)));
    let during = minutes.unwrap_or_else(|| fresh.within(since..));
    let during = during.iter().map(|point| rounded(point.value)).chain(latest);
    IncidentSeries {
        resource: resource(&trend.resource),
        signal: trend.signal.name().to_owned(),
        values,
        before: (known.and_then(|series| series.before)).or(before.quantile(0.5).map(rounded)),
        worst: worst(trend.signal, during.chain(known.and_then(|series| series.worst))),
        latest,
        limit: trend.limit.map(Number).or(known.and_then(|series| series.limit)),
        totals: known.and_then(|series| series.totals.clone()),
        view: None,
    }
}

/// The last interval of a log is incomplete and has few requests, so it must not decide alone.
fn present_value(signal: Signal, series: &Series, last: Point) -> f64 {
    let is_exact = matches!(signal, Signal::ReadyReplicas | Signal::Restarts);
    let start = last.time.checked_sub(SignedDuration::from_secs(2 * MIN_STEP_SECONDS));
    let recent = series.within(start.unwrap_or(last.time)..);
    let median = recent.quantile(0.5).filter(|_| !is_exact && recent.len() >= 3);
    median.unwrap_or(last.value)
}

fn worst(signal: Signal, values: impl Iterator<Item = Number>) -> Option<Number> {
    let is_low_bad = matches!(signal, Signal::ReadyReplicas | Signal::SuccessRatio | Signal::Requests);
    let worse = if is_low_bad { f64::min } else { f64::max };
    values.map(|value| value.0).reduce(worse).map(Number)
}

/// Keeps the stored record short.
fn rounded(value: f64) -> Number {
    Number((value * 1e4).round() / 1e4)
}

impl Course {
    fn since(start: Timestamp) -> Self {
        Self {
            began_at: start,
            failed_at: start,
            recovered_at: None,
        }
    }

    fn of(outage: &status::Outage) -> Self {
        Self {
            began_at: outage.began_at,
            failed_at: outage.relapsed_at().unwrap_or(outage.began_at),
            recovered_at: outage.ended_at,
        }
    }
}

impl Axis {
    fn of(graph: &IncidentGraph) -> Option<Self> {
        let [from, until] = [&graph.from, &graph.until].map(|time| moment::parse(time).map(|at| at.as_second()));
        let (from, until, step) = (from?, until?, i64::from(graph.step_seconds));
        (from <= until && step > 0).then_some(Self { from, until, step })
    }

    /// Returns the shortest intervals for a period. They begin at multiples of their length, so
    /// each interval of an earlier update lies within one of them.
    fn fitting(from: i64, until: i64) -> Option<Self> {
        let steps = (0..u32::BITS).map(|doublings| MIN_STEP_SECONDS << doublings);
        let mut axes = steps.map(|step| Self {
            from: from - from.rem_euclid(step),
            until,
            step,
        });
        axes.find(|axis| from <= until && axis.position(until) < MAX_VALUES)
    }

    /// Returns the number of the interval that contains a time, or 0 for an earlier time.
    fn position(self, time: i64) -> usize {
        usize::try_from((time - self.from) / self.step).unwrap_or_default()
    }

    fn starts(self) -> impl Iterator<Item = i64> {
        (0..MAX_VALUES as i64).map(move |position| self.from + position * self.step)
    }
}
