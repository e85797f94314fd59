//! The calls that are failing now, from the access logs of proxies and from the errors of clients.
//!
//! A failed call belongs to the workload that it names. If its caller is of another team, the
//! callee's own log must confirm it.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use super::{
    deviations::{Deviations, START_TIME},
    origins::{SAME_START, Trace, is_refused_login},
};
use crate::{
    facts::{Workload, metadata::created},
    graph::claims::has_say,
    logs::{built_in, requests::names_failed_status},
    model::{ResourceRef, Severity, Signal, time::after},
    signals::ContainerCounts,
};

/// Fewer failed calls are routine.
const MIN_FAILED: u32 = 5;
/// So many failed calls are an outage, if they are this share of the caller's requests.
const MIN_HARMFUL: (u32, f64) = (10, 0.05);
/// Calls without a failure for this long are not failing now.
const MAX_PAUSE: SignedDuration = SignedDuration::from_mins(1);
/// An error that fills all of so short a log can have begun just before it.
const SHORT_LOG: SignedDuration = SignedDuration::from_mins(3);
/// The last intervals with failures show whose fault they are.
const RECENT_INTERVALS: usize = 3;

/// The failing calls of one workload to another.
#[derive(Clone, Copy, Debug)]
pub(super) struct FailedCalls<'i, 'a> {
    pub callee: &'i Workload<'a>,
    start: Timestamp,
    count: u32,
    source: Source,
    /// The caller has a say about the callee.
    pub is_believed: bool,
    /// The signals of the callee show the same fault.
    pub is_confirmed: bool,
    /// The requests of the caller's own clients fail with the calls.
    is_harmful: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Source {
    AccessLog,
    /// An error with the status of a response.
    Response,
    /// An error of a connection. The fault can also be on the way.
    Connection,
}

impl<'i, 'a> Trace<'i, 'a> {
    /// Finds the failing calls of all workloads.
    pub(super) fn add_calls(&mut self) {
        let (mut all, mut innocent) = (BTreeMap::new(), Vec::new());
        for (resource, (caller, own)) in &self.deviations {
            let mut calls = Vec::new();
            for (_, counts) in self.index.cluster.log_counts.containers(resource) {
                let passed_on = self.in_access_log(counts);
                if own.failures.is_some() && self.reaches_nobody(counts, &passed_on) {
                    innocent.extend(passed_on.iter().map(|it| &it.callee.resource));
                    continue;
                }
                let accepted: Vec<_> = passed_on.into_iter().filter_map(|it| self.weigh(caller, it)).collect();
                if !has_other_failures(counts, &accepted) {
                    calls.extend(accepted);
                }
            }
            // The errors of a proxy repeat its access log.
            let mut containers = self.index.cluster.log_counts.containers(resource);
            if containers.all(|(_, counts)| counts.calls.iter().next().is_none()) {
                calls.extend(
                    self.in_errors(caller, own)
                        .into_iter()
                        .filter_map(|it| self.weigh(caller, it)),
                );
            }
            if !calls.is_empty() {
                all.insert(*resource, calls);
            }
        }
        for callee in innocent {
            if let Some((_, own)) = self.deviations.get_mut(callee) {
                (own.failures, own.latency) = (None, None);
            }
        }
        self.calls = all;
    }

    pub(super) fn failed_calls(&self, caller: &Workload<'_>) -> &[FailedCalls<'i, 'a>] {
        self.calls.get(&caller.resource).map(Vec::as_slice).unwrap_or_default()
    }

    pub(super) fn has_confirmed_calls(&self, caller: &Workload<'_>, callee: &Workload<'_>) -> bool {
        let mut calls = self.failed_calls(caller).iter();
        calls.any(|it| it.is_confirmed && it.callee.resource == callee.resource)
    }

    /// Returns the callee with the most failed responses, although its own log shows no fault.
    pub(super) fn failing_callee(&self, caller: &Workload<'_>, start: Timestamp) -> Option<&'i Workload<'a>> {
        let calls = self.failed_calls(caller).iter();
        let timely = calls.filter(|it| it.source != Source::Connection && start.duration_since(it.start) <= SAME_START);
        timely.max_by_key(|it| it.count).map(|it| it.callee)
    }

    /// Returns the clients whose errors a workload confirms. A proxy also serves others, so it is
    /// affected only if its own deviations lead there.
    pub(super) fn failing_clients(&self, callee: &Workload<'_>) -> impl Iterator<Item = ResourceRef> {
        let of_clients = self.confirmed_calls_to(callee);
        let of_clients = of_clients.filter(|(_, it)| it.source != Source::AccessLog);
        of_clients.map(|(caller, _)| caller.clone())
    }

    /// Returns the severity of a workload's errors for its callers. They count no successes, so
    /// they never show that all requests fail.
    pub(super) fn severity_for_callers(&self, callee: &Workload<'_>) -> Option<Severity> {
        let mut calls = self.confirmed_calls_to(callee);
        calls.any(|(_, it)| it.is_harmful).then_some(Severity::High)
    }

    fn confirmed_calls_to(
        &self,
        callee: &Workload<'_>,
    ) -> impl Iterator<Item = (&'i ResourceRef, FailedCalls<'i, 'a>)> {
        let all = self.calls.iter();
        let all = all.flat_map(|(caller, calls)| calls.iter().map(move |call| (*caller, *call)));
        all.filter(move |(_, it)| it.is_confirmed && it.callee.resource == callee.resource)
    }

    fn in_access_log(&self, counts: &ContainerCounts) -> Vec<FailedCalls<'i, 'a>> {
        let failing = counts.calls.iter().filter_map(|call| {
            let (callee, _) = self.deviations.get(&call.callee)?;
            let episode = call.failures()?;
            let count = call.totals_since(episode.start).failed;
            let is_present = counts.end()?.duration_since(episode.last) <= MAX_PAUSE;
            (is_present && count >= MIN_FAILED).then_some(FailedCalls {
                callee,
                start: episode.start,
                count,
                source: Source::AccessLog,
                is_believed: call.is_believed,
                is_confirmed: false,
                is_harmful: episode.has_lasted() && count >= MIN_HARMFUL.0,
            })
        });
        failing.collect()
    }

    fn in_errors(&self, caller: &Workload<'a>, own: &Deviations<'_>) -> Vec<FailedCalls<'i, 'a>> {
        let Some(end) = own.error.as_ref().map(|it| it.fault.end) else {
            return Vec::new();
        };
        let (logs, mut calls) = (&self.index.cluster.log_counts, Vec::<FailedCalls<'i, 'a>>::new());
        let errors = logs.open_errors(&caller.resource);
        // An error with a known cause has a rule of its own.
        for error in errors.filter(|it| it.goes_on(end, MIN_FAILED as usize) && built_in::cause(it.line()).is_none()) {
            let source = if names_failed_status(error.line()) {
                Source::Response
            } else if built_in::connection_fault(error.line()).is_some() {
                Source::Connection
            } else {
                continue;
            };
            let (start, count) = (error.latest.start, error.pattern.total_since(error.latest.start));
            let named = self.named_in(caller, error.line());
            let Some(callee) = named.filter(|it| !self.was_moving(it, start, error.latest.last)) else {
                continue;
            };
            let share = self.index.cluster.failed_share(&caller.resource, start);
            let call = FailedCalls {
                callee,
                start,
                count,
                source,
                is_believed: has_say(&caller.resource, &callee.resource),
                is_confirmed: false,
                is_harmful: error.latest.has_lasted() && count >= MIN_HARMFUL.0 && share >= Some(MIN_HARMFUL.1),
            };
            calls.push(call);
        }
        calls
    }

    /// Returns None if the callee shows that it serves, or if only another team says otherwise.
    fn weigh(&self, caller: &Workload<'_>, call: FailedCalls<'i, 'a>) -> Option<FailedCalls<'i, 'a>> {
        let own = self.deviations(&call.callee.resource);
        let is_confirmed = own.is_some_and(|own| {
            let has_failures = own.failures.is_some_and(|it| {
                call.source == Source::AccessLog || !it.has_risen() || it.start.duration_since(call.start) <= SAME_START
            });
            has_failures || (!own.has_requests && self.has_matching_error(caller, &call, own))
        });
        // The requests of a callee include those in the access log of its proxy.
        let serves = call.source != Source::AccessLog && own.is_some_and(|own| own.has_requests);
        (is_confirmed || (call.is_believed && !serves)).then_some(FailedCalls { is_confirmed, ..call })
    }

    /// Returns whether a callee has logged an error for the failed calls: since then, and as often.
    fn has_matching_error(&self, caller: &Workload<'_>, call: &FailedCalls<'_, '_>, own: &Deviations<'_>) -> bool {
        let Some(error) = own.error.as_ref().filter(|it| !is_refused_login(call.callee, it)) else {
            return false;
        };
        let (past, callee, start) = (&self.index.cluster.past, call.callee, error.episode.start);
        // Only two of its pods are read.
        let pods = u32::try_from(callee.ready).unwrap_or_default().max(2);
        if error.pattern.total_since(call.start).saturating_mul(pods) < call.count {
            return false;
        }
        // Another team must not be able to turn the usual errors of a workload into an outage.
        let is_new = call.is_believed
            || error.fault.has_risen()
            || has_started_before(callee, start)
            || (error.is_dominant && self.index.age(start) <= SHORT_LOG)
            || past.has_measured_problem(&callee.resource);
        (is_new && start.duration_since(call.start).abs() <= SAME_START)
            || past.roots.get(&caller.resource) == Some(&callee.resource)
    }

    /// Returns whether none of a proxy's backends answers, although they show no fault themselves.
    fn reaches_nobody(&self, counts: &ContainerCounts, failing: &[FailedCalls<'_, '_>]) -> bool {
        let Some(recent) = counts.end().map(|end| after(end, -MAX_PAUSE)) else {
            return false;
        };
        let is_unreached = |callee: &ResourceRef| {
            let call = failing.iter().find(|it| it.callee.resource == *callee);
            call.is_some_and(|it| it.is_believed && !has_started_before(it.callee, it.start))
                && !self.index.cluster.log_counts.has_errors(callee)
                && self.index.cluster.metric(callee, Signal::SuccessRatio).is_none()
        };
        let totals = counts.calls.iter().map(|it| (&it.callee, it.totals_since(recent)));
        let mut called = totals.filter(|(_, totals)| totals.requests > 0);
        failing.len() > 1 && called.all(|(callee, totals)| totals.are_unanswered() && is_unreached(callee))
    }
}

/// Returns whether a proxy also fails requests that are not among some calls. One backend must not
/// hide those.
fn has_other_failures(counts: &ContainerCounts, explained: &[FailedCalls<'_, '_>]) -> bool {
    if explained.is_empty() {
        return false;
    }
    let Some(since) = counts.last_failures_since(RECENT_INTERVALS) else {
        return false;
    };
    let mut others = counts.totals_since(since);
    let calls = counts.calls.iter();
    for call in calls.filter(|call| explained.iter().any(|it| it.callee.resource == call.callee)) {
        let totals = call.totals_since(since);
        others.requests = others.requests.saturating_sub(totals.requests);
        others.failed = others.failed.saturating_sub(totals.failed);
    }
    others.failed as usize >= RECENT_INTERVALS && others.failed >= others.requests / 10
}

/// Returns whether a pod of a workload was created just before a time.
pub(super) fn has_started_before(workload: &Workload<'_>, time: Timestamp) -> bool {
    let mut starts = workload.pods.iter().filter_map(|pod| created(&pod.metadata));
    starts.any(|start| time.duration_since(start).abs() <= START_TIME)
}
