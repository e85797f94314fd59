//! Estimates when a container began to crash.

use jiff::{SignedDuration, Timestamp};

use super::{
    event::first_time,
    index::Index,
    metadata::created,
    pod::{ContainerView, finished_at, run_time},
};

/// The kubelet doubles the wait before each restart, up to five minutes.
const FIRST_BACKOFF_SECONDS: i64 = 10;
const MAX_BACKOFF_SECONDS: i64 = 300;
/// After a run of this length, the kubelet no longer sees a crash loop.
const STABLE_RUN_SECONDS: i64 = 600;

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
pub(crate) fn first_crash(container: &ContainerView<'_>) -> Option<Timestamp> {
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
