//! Joins the episodes of one error, unless something may have repaired it in between.

use jiff::{SignedDuration, Timestamp};

use super::errors::LoggedError;
use crate::{
    facts::{Index, Workload, config::last_config_change, pod::ready_since, revisions},
    model::time::{TIME_TOLERANCE, after},
    signals::SIGNAL_WINDOW,
};

/// An error can go on for this long after its repair, as during a rollout.
const MAX_REPAIR_TIME: SignedDuration = SignedDuration::from_mins(1);

/// Returns the start of the first wave of an open error.
pub(super) fn first_start(index: &Index<'_>, workload: &Workload<'_>, error: &LoggedError<'_>) -> Timestamp {
    let mut start = error.episode.start;
    for earlier in error.earlier.iter().rev() {
        if start.duration_since(earlier.last) > SIGNAL_WINDOW {
            break;
        }
        let from = after(earlier.last, -MAX_REPAIR_TIME).max(after(earlier.start, TIME_TOLERANCE));
        let between = from..after(start, TIME_TOLERANCE);
        // Not all calls are known, so any neighbor can have been repaired.
        let mut neighbors = index.workloads_in(&workload.resource.namespace);
        if neighbors.any(|it| !it.is_batch() && renewals(index, it).iter().any(|time| between.contains(time))) {
            break;
        }
        start = earlier.start;
    }
    start
}

fn renewals(index: &Index<'_>, workload: &Workload<'_>) -> Vec<Timestamp> {
    let rollouts = revisions::of(index, workload).into_iter().map(|it| it.rolled_out());
    let pods = workload.pods.iter().map(|pod| ready_since(pod));
    rollouts
        .chain(pods)
        .chain([last_config_change(index, workload)])
        .flatten()
        .collect()
}
