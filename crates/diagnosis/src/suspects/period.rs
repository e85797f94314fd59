//! Estimates when a problem began, to tell which changes came before it.

use jiff::{SignedDuration, Timestamp};

use crate::{
    changes::weight::{MAX_CHANGE_AGE, MAX_DELAY},
    facts::{
        Index, Workload,
        crash_loop::first_crash,
        metadata::created,
        pod::{containers, has_restarted, is_ready, not_ready_since, ready_since},
        pod_context::needs_check,
    },
    model::{Symptom, time::TIME_TOLERANCE},
    signals::INTERVAL,
};

/// Later pods can have replaced those of the rollout.
pub(super) const MAX_ROLLOUT_TIME: SignedDuration = SignedDuration::from_mins(5);

/// The period in which a problem began.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Onset {
    earliest: Option<Timestamp>,
    latest: Timestamp,
}

impl Onset {
    /// `Symptom::since` can be too late: a pod without a readiness probe is ready after each crash.
    pub(super) fn of(index: &Index<'_>, symptom: &Symptom) -> Self {
        let workload = index.workload(&symptom.resource);
        let pods = workload.iter().flat_map(|workload| &workload.pods);
        let starts = pods.filter(|pod| needs_check(index, pod)).filter_map(|pod| {
            let crashes = containers(pod).filter_map(|container| first_crash(&container));
            crashes.min().or_else(|| not_ready_since(pod))
        });
        let first_seen = index
            .cluster
            .past
            .faults
            .first_seen(&symptom.resource, symptom.cause, symptom.severity);
        let first_seen = first_seen.unwrap_or(index.now);
        Self {
            earliest: starts.chain(symptom.since).min().map(|start| start.min(first_seen)),
            latest: symptom.since.map_or(first_seen, |since| since.min(first_seen)),
        }
    }

    pub(super) fn is_known(self) -> bool {
        self.earliest.is_some()
    }

    /// Returns the time from a change to the problem. It is negative only if the problem is
    /// surely older.
    pub(crate) fn healthy_time(self, change: Timestamp) -> Option<SignedDuration> {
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

    /// Returns whether the first failure precedes a time, if all clocks agree. A start from logs is
    /// that of the interval with the first failure.
    pub(super) fn is_probably_before(self, time: Timestamp) -> bool {
        time.duration_since(self.latest) > SignedDuration::from_secs(INTERVAL)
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
