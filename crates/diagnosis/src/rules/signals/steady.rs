//! Failures without an earlier level. The logs from before a rollout are gone with their pods.

use jiff::{SignedDuration, Timestamp};

use super::{
    deviations::{Deviations, Level},
    origins::Trace,
};
use crate::{
    changes::recent::RecentChanges,
    facts::Workload,
    logs::{judge::is_incidental, sampled::names_exception},
    model::time::TIME_TOLERANCE,
    rules::logs,
    signals::{ContainerCounts, INTERVAL, Series},
};

/// Less than the window of signals, so that a server still has the level from before the change.
const MAX_CHANGE_AGE: SignedDuration = SignedDuration::from_mins(14);
const MIN_FAILED_SHARE: f64 = 0.25;
const MIN_FAILED_REQUESTS: f64 = 10.0;
/// Programs start in steps, so errors in fewer intervals can end by themselves.
const MIN_POINTS: usize = 6;
/// The least errors per minute, and the most other lines for each error.
const OF_EXCEPTIONS: (f64, f64) = (15.0, 1.5);
const OF_OTHER_ERRORS: (f64, f64) = (30.0, 0.2);

/// Returns the level if a large share of the requests has failed all through the series.
pub(super) fn failures(level: Level, failed: &Series, requests: &Series) -> Option<Level> {
    let (start, share) = (failed.first()?.time, failed.quantile(0.5)?);
    let count = share * requests.mean()? * level.end.duration_since(start).as_secs_f64();
    let is_steady = failed.len() >= MIN_POINTS && share >= MIN_FAILED_SHARE && count >= MIN_FAILED_REQUESTS;
    is_steady.then_some(Level {
        start,
        shift: None,
        ..level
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

impl<'a> Trace<'_, 'a> {
    /// Counts the steady failures of workloads that have just changed as new ones.
    pub(super) fn accept_steady_failures(&mut self) {
        let all = self.deviations.iter();
        let starts = all.filter_map(|(resource, (workload, own))| Some((*resource, self.first_seen(workload, own)?)));
        let starts = Vec::from_iter(starts);
        if starts.is_empty() {
            return;
        }
        let index = self.index;
        let changes = RecentChanges::new(index, &starts);
        for (resource, start) in starts {
            let Some((workload, own)) = self.deviations.get_mut(resource) else {
                continue;
            };
            let (all, _) = changes.before(workload, start.checked_add(TIME_TOLERANCE).unwrap_or(start));
            let mut times = all
                .iter()
                .filter(|it| it.field != "spec.replicas")
                .filter_map(|it| it.time);
            // A reported problem does not end because its change grows old.
            let mut reported = index.cluster.past.reported.keys();
            let is_reported = reported.any(|(object, cause)| object == resource && cause.is_measured());
            let now = if is_reported { start } else { index.now };
            if times.any(|time| now.duration_since(time) <= MAX_CHANGE_AGE) {
                own.failures = own.steady_failures;
                if let Some(error) = &mut own.error {
                    error.is_new |= error.is_dominant;
                }
            }
        }
    }

    /// Returns the first time of steady failures that no other rule reports.
    fn first_seen(&self, workload: &Workload<'a>, own: &Deviations<'a>) -> Option<Timestamp> {
        if own.has_requests {
            return own
                .steady_failures
                .filter(|_| own.failures.is_none())
                .map(|level| level.start);
        }
        let error = own
            .error
            .as_ref()
            .filter(|it| it.is_dominant && !it.is_new && own.failures.is_none())?;
        (!self.serves_callers(workload) && !logs::is_database(workload)).then_some(error.pattern.time)
    }

    /// Returns whether the measured requests of all callers succeed.
    pub(super) fn serves_callers(&self, workload: &Workload<'a>) -> bool {
        let callers = self.index.callers(&workload.resource).into_iter();
        let callers = callers.filter(|caller| caller.namespace == workload.resource.namespace);
        let measured: Vec<_> = callers
            .filter_map(|it| self.deviations(it))
            .filter(|it| it.has_requests)
            .collect();
        !measured.is_empty()
            && measured
                .iter()
                .all(|it| it.start().is_none() && it.steady_failures.is_none())
    }
}
