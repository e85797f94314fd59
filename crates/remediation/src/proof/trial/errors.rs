//! Decides whether the errors that have begun with a write count against it.

use super::bearing::{Bearing, Case, START_TIME};
use crate::{
    lookup,
    proof::{
        after,
        level::{WARM_UP_TIME, span},
        scope::created,
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cause, Finding, NewError, ResourceRef, Series, Signal, lean::Pod, ready_since};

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
    /// It has begun with a later change of something that the workloads call, or the Service that
    /// it names still waits for its new pods.
    pub follows_callee: bool,
    /// The workloads had run well with the write before it began.
    pub is_late: bool,
}

/// Returns the new error that speaks most against the write.
pub(super) fn worst(case: &Case<'_>, ready_at: Timestamp) -> Option<Error> {
    let errors = case.reach.new_errors.iter().filter(|it| counts(case, it, ready_at));
    let weighed = errors.filter_map(|error| {
        let servers = replaced_servers(case, error);
        let served_at = servers.iter().copied().filter_map(ready_since).min();
        let awaits_server = !servers.is_empty() && served_at.is_none();
        let start = served_at.map_or(ready_at, |time| time.max(ready_at));
        let rates = error.rates.within(after(start, WARM_UP_TIME)..);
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
            follows_callee: awaits_server || case.follows_callee(busy.first().map(|point| point.time)),
            is_late: busy.first().is_some_and(|point| point.time > case.proven_at()),
            is_lasting: busy.len() >= MIN_INTERVALS[1] && span(&busy) >= MIN_ERROR_TIME,
        })
    });
    weighed.max_by_key(|error| (error.is_lasting, !error.follows_callee, !error.is_late))
}

/// Returns the pods of the other Service that an error names, if one of them is new. Its clients
/// log errors until a pod is ready, whatever the write has changed.
fn replaced_servers<'a>(case: &Case<'a>, error: &NewError) -> Vec<&'a Pod> {
    // A server finds the target among the objects of the changed namespaces only.
    let words = error
        .line
        .split(|c: char| !c.is_ascii_alphanumeric() && !"-.".contains(c));
    let qualified = words.filter_map(|word| {
        let mut labels = word.split('.');
        let (name, namespace) = (labels.next()?, labels.next()?);
        Some(ResourceRef::new("Service", namespace, name))
    });
    let cluster = case.diagnosed.cluster;
    let mut named = error.target.iter().cloned().chain(qualified);
    let service = named.find(|it| cluster.services.find(it).is_some());
    let Some(service) = service.filter(|it| !case.reach.services.contains(it)) else {
        return Vec::new();
    };
    let pods = lookup::backends(cluster, &service);
    let earliest = after(case.write.time, -START_TIME);
    let has_new_pod = pods.iter().copied().filter_map(created).any(|time| time >= earliest);
    if has_new_pod { pods } else { Vec::new() }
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
