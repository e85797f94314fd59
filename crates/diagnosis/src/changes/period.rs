//! Estimates when a problem began, to tell which changes came before it.

use jiff::{SignedDuration, Timestamp};

use super::created;
pub(super) use crate::weight::{MAX_DELAY, TIME_TOLERANCE};
use crate::{
    Finding,
    event::first_time,
    index::Index,
    pod::{ContainerView, containers, finished_at, has_restarted, is_ready, not_ready_since, ready_since, run_time},
    pod_context::needs_check,
    workload::Workload,
};

/// The oldest change that is reported, if its effect can be late or the start is unknown.
pub(super) const MAX_CHANGE_AGE: SignedDuration = SignedDuration::from_hours(24);
/// Later pods can have replaced those of the rollout.
pub(super) const MAX_ROLLOUT_TIME: SignedDuration = SignedDuration::from_mins(5);
/// The kubelet doubles the wait before each restart, up to five minutes.
const FIRST_BACKOFF_SECONDS: i64 = 10;
const MAX_BACKOFF_SECONDS: i64 = 300;
/// After a run of this length, the kubelet no longer sees a crash loop.
const STABLE_RUN_SECONDS: i64 = 600;

/// The period in which a problem began.
#[derive(Clone, Copy, Debug)]
pub(super) struct Onset {
    earliest: Option<Timestamp>,
    latest: Timestamp,
}

impl Onset {
    /// `Finding::since` can be too late: a pod without a readiness probe is ready after each crash.
    pub(super) fn of(index: &Index<'_>, finding: &Finding) -> Self {
        let workload = index.workload(&finding.resource);
        let pods = workload.iter().flat_map(|workload| &workload.pods);
        let starts = pods.filter(|pod| needs_check(index, pod)).filter_map(|pod| {
            let crashes = containers(pod).filter_map(|container| first_crash(&container));
            crashes.min().or_else(|| not_ready_since(pod))
        });
        let first_seen = index.cluster.past.faults.first_seen(finding).unwrap_or(index.now);
        Self {
            earliest: starts.chain(finding.since).min().map(|start| start.min(first_seen)),
            latest: finding.since.map_or(first_seen, |since| since.min(first_seen)),
        }
    }

    pub(super) fn is_known(self) -> bool {
        self.earliest.is_some()
    }

    /// Returns the time from a change to the problem. It is negative only if the problem is
    /// surely older.
    pub(super) fn healthy_time(self, change: Timestamp) -> Option<SignedDuration> {
        if change > self.latest {
            return Some(self.latest.duration_since(change));
        }
        Some(self.earliest?.duration_since(change).max(SignedDuration::ZERO))
    }

    /// Returns when the first pod with a change began to serve, if that was soon and before
    /// the problem.
    pub(super) fn effect_of(self, workload: &Workload<'_>, change: Timestamp, max_delay: SignedDuration) -> Timestamp {
        let new = workload
            .pods
            .iter()
            .filter(|pod| created(&pod.metadata) >= Some(change));
        let first = new
            .filter_map(|pod| {
                ready_since(pod)
                    .filter(|_| !has_restarted(pod))
                    .or(created(&pod.metadata))
            })
            .min();
        first
            .filter(|time| !self.is_before(*time) && time.duration_since(change) <= max_delay)
            .unwrap_or(change)
    }

    /// Returns whether the problem already existed at a time.
    pub(super) fn is_before(self, time: Timestamp) -> bool {
        time.duration_since(self.latest) > TIME_TOLERANCE
    }

    /// Returns whether the problem began after a time, with at most the given delay.
    pub(super) fn follows(self, time: Timestamp, delay: SignedDuration) -> bool {
        !self.is_before(time) && time >= self.minus(delay)
    }

    /// Returns whether configuration from a time can be the reason. Pods read it when they start,
    /// which can be long after its change.
    pub(super) fn follows_config(self, workload: &Workload<'_>, time: Timestamp) -> bool {
        let has_worked = workload.pods.iter().any(|pod| {
            let start = created(&pod.metadata).filter(|start| *start > time);
            start.is_some_and(|start| is_ready(pod) || start < self.minus(MAX_DELAY))
        });
        self.follows(time, MAX_DELAY) || (self.follows(time, MAX_CHANGE_AGE) && !has_worked)
    }

    /// Returns the time of the oldest change that can have this delay.
    pub(super) fn minus(self, delay: SignedDuration) -> Timestamp {
        let (start, delay) = self
            .earliest
            .map_or((self.latest, MAX_CHANGE_AGE), |start| (start, delay));
        start.checked_sub(delay).unwrap_or(Timestamp::MIN)
    }
}

/// Returns the first failure of a crash loop, or None if the objects do not tell it.
///
/// The status has only the last run, and its count can include restarts from weeks ago. So the
/// count decides only if the loop can have lasted all through the life of the pod. Otherwise the
/// event of the first back-off does, which follows the second run.
pub(crate) fn first_failure(index: &Index<'_>, container: &ContainerView<'_>) -> Option<Timestamp> {
    let run = run_time(container.terminated()?).filter(|run| run.as_secs() < STABLE_RUN_SECONDS)?;
    let earliest = first_crash(container)?;
    if Some(earliest) == created(&container.pod.metadata) {
        return earliest.checked_add(run).ok();
    }
    let events = index.pod_events(container.pod).iter();
    let back_offs = events.filter(|event| event.reason.as_deref() == Some("BackOff"));
    let first = back_offs.filter_map(|event| first_time(event)).min()?;
    Some(first.checked_sub(run).ok()?.max(earliest))
}

/// Estimates the start of a crash loop from the number of restarts.
fn first_crash(container: &ContainerView<'_>) -> Option<Timestamp> {
    let restarts = i64::from(container.status.restart_count);
    let ended = container.terminated().filter(|_| restarts > 0)?;
    let finished = finished_at(ended)?;
    let run = run_time(ended)
        .map_or(0, |run| run.as_secs())
        .clamp(0, STABLE_RUN_SECONDS);
    let growing = restarts.min(i64::from((MAX_BACKOFF_SECONDS / FIRST_BACKOFF_SECONDS).ilog2()) + 1);
    let backoff = FIRST_BACKOFF_SECONDS * ((1 << growing) - 1) + (restarts - growing) * MAX_BACKOFF_SECONDS;
    // Each start also takes some time.
    let duration = SignedDuration::from_secs((backoff + restarts * run) * 11 / 10);
    finished
        .checked_sub(duration)
        .ok()
        .max(created(&container.pod.metadata))
}
