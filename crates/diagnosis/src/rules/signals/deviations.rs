//! The signals of one workload that differ from the time before.

use jiff::{SignedDuration, Timestamp};

use super::{
    errors::{LoggedError, logged_error},
    fault::{Baseline, Fault},
    outage,
    shift::Rise,
    totals,
    usage::{Surge, cpu_shortage},
};
use crate::{
    facts::{
        Index, Workload,
        metadata::{created, label},
    },
    logs::built_in,
    model::{Severity, Signal},
    signals::{INTERVAL, Point, Series},
};

/// Metrics are averages over half a minute or more, so they need more points than logs.
const OF_METRICS: [i64; 2] = [30, 20];
pub(super) const OF_LOGS: [i64; 2] = [10, 10];
const FAILURES: Rise = rise(3.0, 0.1, OF_LOGS, true);
const REJECTIONS: Rise = rise(3.0, 0.3, OF_LOGS, true);
const LATENCY: Rise = rise(3.0, 0.02, [20, 20], false);
pub(super) const THROTTLING: Rise = rise(3.0, 0.3, OF_METRICS, false);
pub(super) const RETRANSMITS: Rise = rise(5.0, 1.5, OF_METRICS, false);

/// Users notice a response that takes this many seconds longer.
const NOTICED_DELAY: f64 = 0.2;
const SEVERE_DELAY: f64 = 1.0;
/// A busy node slows Opsdeck by less, which keeps nobody from using it.
const OWN_NOTICED_DELAY: f64 = 5.0;
/// This share of failed requests is never the normal state.
const MOST_REQUESTS: f64 = 0.5;
/// From this share on, failed requests are critical at once.
const TOTAL_OUTAGE: f64 = 0.9;
/// Without the time before, only this share of rejected requests is unusual.
const NEARLY_ALL_REQUESTS: f64 = 0.8;
/// Checks of load balancers are often rejected, but are fewer per second.
const MIN_REJECTION_RATE: f64 = 0.5;
/// Rejections count if the other requests have fallen by this share.
const MIN_LOST_SUCCESSES: f64 = 0.2;
/// Metrics with few requests vary too much to tell that in a shorter time.
pub(super) const MIN_OUTAGE_OF_METRICS: SignedDuration = SignedDuration::from_mins(2);
/// Fewer failed requests in half a minute can be chance.
const MIN_FAILED_REQUESTS: f64 = 4.0;
/// The signals of one fault rise within this time.
const MAX_LEAD: SignedDuration = SignedDuration::from_secs(30);
/// With fewer requests per second, two or three slow ones decide a high percentile.
const FEW_REQUESTS: f64 = 0.5;
/// With fewer requests per second, a high percentile varies by up to [`CLEAR_FACTOR`].
const MANY_REQUESTS: f64 = 2.0;
const CLEAR_FACTOR: f64 = 5.0;
const MIN_TIMED_REQUESTS: f64 = 8.0;
/// The first line or the first use of CPU follows the creation of a pod within this time.
pub(super) const START_TIME: SignedDuration = SignedDuration::from_secs(90);

pub(super) const fn rise(factor: f64, amount: f64, seconds: [i64; 2], is_rate: bool) -> Rise {
    Rise {
        factor,
        amount,
        seconds,
        is_rate,
    }
}

#[derive(Debug, Default)]
pub(super) struct Deviations<'a> {
    /// The share of failed requests.
    pub failures: Option<Fault>,
    /// A large share has failed for long enough to page.
    is_outage: bool,
    /// The share of requests with a status 4xx. Clients can cause them, so they need a change.
    pub rejections: Option<Fault>,
    /// The 90th or 95th percentile, or the mean of metrics without buckets.
    pub latency: Option<Fault>,
    pub median: Option<Fault>,
    /// The present latency if it has not risen. A new pod or a log of slow queries has no other.
    pub steady_latency: Option<Fault>,
    pub error: Option<LoggedError<'a>>,
    pub cpu: Option<Fault>,
    /// The use of CPU has risen steeply, but is below the limit.
    pub has_spare_cpu: bool,
    /// The latency rests on too few requests or points to be a problem by itself.
    has_weak_latency: bool,
    /// The success or the duration of requests is measured.
    pub has_requests: bool,
}

impl<'a> Deviations<'a> {
    pub(super) fn of(index: &Index<'a>, workload: &Workload<'_>) -> Self {
        let (cluster, resource) = (index.cluster, &workload.resource);
        let logs = &cluster.log_counts;
        let is_logged = logs.containers(resource).next().is_some() || logs.proxies_of(resource).next().is_some();
        if !cluster.signals.has_metrics(resource) && !is_logged {
            return Self::default();
        }
        let rise_of = |signal: Signal, rise: Rise| {
            let is_measured = cluster.metric(resource, signal).is_some();
            let seconds = if is_measured { OF_METRICS } else { rise.seconds };
            Rise { seconds, ..rise }
        };
        let requests = cluster.series(resource, Signal::Requests);
        let share_of_requests = |signal, series: &Series, rise| {
            let episodes = totals::episodes(series, &requests);
            let fault = Fault::after(signal, series, &episodes, rise_of(signal, rise), index.now);
            (fault, episodes)
        };
        // Some exporters report a latency of 0 for a time without requests.
        let latency = |signal| {
            map(&cluster.series(resource, signal), |value| {
                (value > 0.0).then_some(value)
            })
        };
        let high = [Signal::LatencyP95, Signal::LatencyP90, Signal::LatencyMean]
            .into_iter()
            .find(|signal| cluster.metric(resource, *signal).is_some())
            .unwrap_or(Signal::LatencyP90);
        let failed = map(&cluster.series(resource, Signal::SuccessRatio), |v| Some(1.0 - v));
        let (failing, episodes) = share_of_requests(Signal::SuccessRatio, &failed, FAILURES);
        let by_totals = totals::failures(index, resource, (&failed, &episodes), failing.is_some());
        let began = failing.filter(Fault::has_risen).or(by_totals).map(|it| it.start);
        let error = logged_error(index, workload, began);
        let is_from_logs = cluster.metric(resource, Signal::SuccessRatio).is_none();
        let is_failure = |fault: &Fault| {
            let rate = requests.within(fault.start..).mean();
            let is_real = |baseline| !is_from_logs || is_beyond_chance(fault, baseline, &requests);
            let is_unusual = fault.baseline.is_some_and(is_real)
                || (fault.now >= MOST_REQUESTS && (is_from_logs || index.age(fault.start) >= MIN_OUTAGE_OF_METRICS))
                || error.as_ref().is_some_and(|error| error.is_of_one_pod);
            is_unusual && rate.is_none_or(|rate| rate * 30.0 * fault.now >= MIN_FAILED_REQUESTS)
        };
        let is_rejection = |fault: &Fault| {
            let rate = requests.within(fault.start..).mean();
            let has_reason = error
                .as_ref()
                .is_some_and(|it| built_in::specific_remedy(it.line()).is_some());
            // Otherwise the series begins where the logs were first read.
            let mut starts = workload.pods.iter().filter_map(|pod| created(&pod.metadata));
            let begins_with_pod = starts.any(|time| fault.start.duration_since(time) <= START_TIME);
            let is_new = (fault.now >= NEARLY_ALL_REQUESTS || has_reason) && begins_with_pod;
            (fault.has_risen() || is_new) && rate.is_none_or(|rate| rate * fault.now >= MIN_REJECTION_RATE)
        };
        // People try keys and roles right after an upgrade of Opsdeck, which refuses some.
        let is_opsdeck =
            (workload.pods.iter()).any(|pod| label(&pod.metadata, "app.kubernetes.io/name") == Some("opsdeck"));
        let rejected = cluster.series(resource, Signal::RejectedRatio);
        // A delay has not ended while only its median is back.
        let delays = LATENCY.episodes(&latency(high));
        let fault = |signal| Fault::after(signal, &latency(signal), &delays, rise_of(signal, LATENCY), index.now);
        let (high_latency, median) = (fault(high), fault(Signal::LatencyP50).filter(Fault::has_risen));
        let (rejections, _) = share_of_requests(Signal::RejectedRatio, &rejected, REJECTIONS);
        let delay = high_latency.filter(Fault::has_risen).or(median);
        let delay = delay.filter(|it| !is_opsdeck || it.amount() >= OWN_NOTICED_DELAY);
        let is_sound = |fault: Fault| {
            let is_metric = cluster.metric(resource, fault.signal).is_some();
            let rate = request_rate(&requests, fault.start);
            let seconds = fault.end.duration_since(fault.start).as_secs_f64() + if is_metric { 60.0 } else { 0.0 };
            let least = match fault.signal {
                Signal::LatencyP50 => 0.0,
                // A single slow request raises the mean of a few.
                Signal::LatencyMean if fault.amount() < SEVERE_DELAY => MANY_REQUESTS,
                _ if fault.factor() < CLEAR_FACTOR => MANY_REQUESTS,
                _ => FEW_REQUESTS,
            };
            rate.is_none_or(|rate| rate >= least && rate * seconds >= MIN_TIMED_REQUESTS)
                && (!is_metric || has_enough_points(fault, &latency(fault.signal)))
        };
        let new_error = error.as_ref().map(|error| error.fault).filter(Fault::has_risen);
        // A request that ends in an exception often gets no line in the access log.
        let have_ended = new_error.is_some_and(|error| have_ended(&requests, error.start));
        let failures = failing.filter(is_failure).or(by_totals);
        // Where many requests always fail, only the rule of an outage finds the rise.
        let large = failures.or(failing.filter(|it| it.now >= outage::MIN_SHARE));
        let is_outage = large.is_some() && outage::is_critical(index, resource, (&failed, &episodes), &requests);
        let mut deviations = Self {
            failures: if is_outage { large } else { failures },
            is_outage,
            rejections: rejections
                .filter(|it| !is_opsdeck && is_rejection(it) && !successes_continue(it, &requests, &rejected)),
            latency: delay,
            has_weak_latency: !delay.into_iter().chain(median).any(is_sound),
            median,
            steady_latency: high_latency.filter(|fault| !fault.has_risen()),
            error,
            cpu: cpu_shortage(index, workload),
            has_spare_cpu: false,
            has_requests: (!failed.is_empty() || !latency(high).is_empty()) && !have_ended,
        };
        if let Some(surge) = Surge::of(index, workload) {
            deviations.add_surge(surge, surge.slowdown(high, &latency(high)), &requests);
        }
        deviations
    }

    fn add_surge(&mut self, surge: Surge, slowdown: Option<Fault>, requests: &Series) {
        // Exceptions and retries cost CPU, too.
        let has_errors = self.failures.is_some() || self.error.as_ref().is_some_and(|error| error.is_new);
        if !surge.reaches_limit && (slowdown.is_none() || has_errors) {
            return;
        }
        self.has_spare_cpu = self.cpu.is_none() && !surge.reaches_limit;
        self.cpu = self.cpu.filter(Fault::has_risen).or(Some(surge.fault));
        if self.has_weak_latency {
            (self.latency, self.has_weak_latency) = (slowdown, false);
        }
        // A few requests do not show that a lack of CPU is harmless.
        self.has_requests &= request_rate(requests, surge.fault.start).is_none_or(|rate| rate >= FEW_REQUESTS);
    }

    /// Returns the effect on users, if the requests of this workload show one.
    pub(super) fn severity(&self) -> Option<Severity> {
        let of_failures = self.failures.map(|fault| {
            if self.is_outage || fault.now >= TOTAL_OUTAGE {
                Severity::Critical
            } else {
                Severity::High
            }
        });
        let of_latency = self.latency.and_then(|fault| match fault.amount() {
            SEVERE_DELAY.. => Some(Severity::High),
            amount => (amount >= NOTICED_DELAY && fault.has_lasted()).then_some(Severity::Medium),
        });
        of_failures.max(of_latency.filter(|_| !self.has_weak_latency))
    }

    /// Returns the faults, the one that matters most to users first.
    pub(super) fn faults(&self) -> impl Iterator<Item = Fault> {
        let error = self.error.as_ref().map(|error| error.fault);
        [self.failures, self.latency, self.rejections, self.cpu, error]
            .into_iter()
            .flatten()
    }

    /// Returns the first rise, or else the time from which the deviations are known.
    pub(super) fn start(&self) -> Option<Timestamp> {
        let rises = || self.faults().filter(Fault::has_risen).map(|fault| fault.start);
        // An earlier rise of a lesser signal did no harm, and would hide the change in between.
        let worst = rises().next();
        let related = rises().filter(|start| worst.is_some_and(|worst| worst.duration_since(*start) <= MAX_LEAD));
        related.min().or_else(|| self.faults().map(|fault| fault.start).max())
    }

    /// Compares workloads whose calls are unknown. Where a delay begins, nearly all requests have
    /// it, and it is large against their usual duration. Callers have it in some requests only.
    pub(super) fn strength(&self) -> f64 {
        let [high, median] = [self.latency, self.median].map(|fault| fault.map_or(1.0, |fault| fault.factor()));
        let failures = self.failures.map_or(0.0, |fault| fault.now);
        high * median * median * (1.0 + 10.0 * failures)
    }
}

/// Returns whether a share of failed requests has risen by three standard errors. In a log with few
/// requests, a short time without failures is common.
fn is_beyond_chance(fault: &Fault, baseline: Baseline, requests: &Series) -> bool {
    let count = |part: Series| part.iter().map(|point| point.value * INTERVAL as f64).sum::<f64>();
    let (before, after) = (
        count(requests.within(..fault.start)),
        count(requests.within(fault.start..)),
    );
    let pooled = (baseline.value * before + fault.now * after) / (before + after);
    fault.now - baseline.value >= 3.0 * (pooled * (1.0 - pooled) * (1.0 / before + 1.0 / after)).sqrt()
}

/// Returns whether as many requests pass as before the rejections began. The rejected ones are then
/// additional, such as those of a scanner.
fn successes_continue(rejections: &Fault, requests: &Series, rejected: &Series) -> bool {
    let passed = |point: &Point| {
        let share = rejected
            .iter()
            .rfind(|it| it.time <= point.time)
            .map_or(0.0, |it| it.value);
        let value = point.value * (1.0 - share);
        Point { value, ..*point }
    };
    // The last interval is rarely complete.
    let passed: Series = requests.within(..rejections.end).iter().map(passed).collect();
    let (earlier, later) = (passed.within(..rejections.start), passed.within(rejections.start..));
    let (Some(before), Some(now)) = (earlier.mean(), later.mean()) else {
        return false;
    };
    // A new pod has no requests in its first seconds, which tells nothing about the usual rate.
    if !rejections.has_risen() && (earlier.len() as i64) * INTERVAL < START_TIME.as_secs() {
        return false;
    }
    let seconds = rejections.end.duration_since(rejections.start).as_secs_f64();
    // Random arrivals vary by the root of their number.
    let is_chance = now > 0.0 && (before - now) * seconds < 2.0 * (before * seconds).sqrt();
    before - now <= before * MIN_LOST_SUCCESSES || is_chance
}

/// Returns the higher of the rates before and after a time. Clients that wait send fewer requests.
fn request_rate(requests: &Series, start: Timestamp) -> Option<f64> {
    let parts = [requests.within(..start), requests.within(start..)];
    parts.iter().filter_map(Series::mean).reduce(f64::max)
}

/// Returns whether three points show the earlier level, and the last three are all above it.
fn has_enough_points(fault: Fault, series: &Series) -> bool {
    let is_raised = |point: &Point| fault.baseline.is_some_and(|usual| point.value >= 2.0 * usual.value);
    series.within(..fault.start).len() >= 3 && series.iter().rev().take(3).all(is_raised)
}

/// Returns whether a steady flow of responses has ended at a time.
fn have_ended(requests: &Series, start: Timestamp) -> bool {
    let (usual, later) = (requests.within(..start).quantile(0.5), requests.within(start..));
    later.len() >= 5 && usual > Some(0.0) && later.iter().skip(2).all(|point| point.value == 0.0)
}

fn map(series: &Series, change: impl Fn(f64) -> Option<f64>) -> Series {
    let changed = |point: &Point| change(point.value).map(|value| Point { value, ..*point });
    series.iter().filter_map(changed).collect()
}
