//! Decides whether the errors that have begun with a write count against it.

use super::bearing::{Bearing, Case};
use crate::proof::{
    after,
    level::{WARM_UP_TIME, span},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cause, Finding, NewError, ResourceRef, Series, Signal};

const TITLE: &str = "new errors in the log";
/// Connections and caches of the old pods cause errors for a shorter time.
const MIN_ERROR_TIME: SignedDuration = SignedDuration::from_secs(35);
/// An error that is missing for longer has ended.
const MAX_PAUSE: SignedDuration = SignedDuration::from_secs(20);
/// The least numbers of intervals with the error, for a suspicion and for a failure.
const MIN_INTERVALS: [usize; 2] = [2, 6];
/// With this share of successful requests, errors in a log do no harm.
const WORKING_RATIO: f64 = 0.9;

pub(super) struct Error {
    pub workload: ResourceRef,
    pub title: &'static str,
    pub text: String,
    pub is_lasting: bool,
    /// It has begun with a later change of something that the workloads call.
    pub follows_callee: bool,
}

/// Returns the new error that speaks most against the write.
pub(super) fn worst(case: &Case<'_>, ready_at: Timestamp) -> Option<Error> {
    let errors = case.reach.new_errors.iter().filter(|it| counts(case, it, ready_at));
    let weighed = errors.filter_map(|error| {
        let rates = error.rates.within(after(ready_at, WARM_UP_TIME)..);
        let busy: Series = rates.iter().filter(|point| point.value > 0.0).copied().collect();
        if busy.len() < MIN_INTERVALS[0] || case.diagnosed.time > after(busy.last()?.time, MAX_PAUSE) {
            return None;
        }
        let (workload, rate, line) = (&error.workload, rates.mean()?, &error.line);
        let (title, text) = if error.is_lost_route {
            let text =
                format!("{workload} no longer serves a route, which is requested {rate:.0} times a minute: {line}");
            (Cause::RequestsFail.title(), text)
        } else {
            let text = format!("{workload} has logged this error {rate:.0} times a minute since the change: {line}");
            (TITLE, text)
        };
        Some(Error {
            workload: workload.clone(),
            title,
            text,
            follows_callee: case.follows_callee(busy.first().map(|point| point.time)),
            is_lasting: busy.len() >= MIN_INTERVALS[1] && span(&busy) >= MIN_ERROR_TIME,
        })
    });
    weighed.max_by_key(|error| (error.is_lasting, !error.follows_callee))
}

fn counts(case: &Case<'_>, error: &NewError, ready_at: Timestamp) -> bool {
    let (reach, workload) = (case.reach, &error.workload);
    let works = |workload: &ResourceRef| {
        let successes = case.diagnosed.cluster.series(workload, Signal::SuccessRatio);
        // A status 404 counts as a success there.
        !error.is_lost_route && successes.within(ready_at..).mean() >= Some(WORKING_RATIO)
    };
    if !case.is_in_use() || reach.changed_callers.contains(workload) {
        return false;
    }
    if reach.workload(workload).is_some() {
        // A repaired Service brings back the requests, and their usual errors.
        let is_changed = !reach.services.contains(&case.write.object);
        let is_served = works(workload) || reach.callers.iter().any(works);
        return is_changed && !is_served && !case.is_excused(workload) && !case.has_other_new_problem();
    }
    if let Some(target) = &error.target {
        return reach.services.contains(target) && !reach.workloads.iter().any(|it| case.is_excused(&it.resource));
    }
    let is_of_other = |(finding, bearing): &(&Finding, Bearing)| {
        *bearing != Bearing::Caused
            && finding.resource != *workload
            && finding.resource.namespace == workload.namespace
            && (finding.affected.contains(workload) || finding.since >= Some(case.write.time))
    };
    !works(workload) && !case.findings.iter().any(is_of_other)
}
