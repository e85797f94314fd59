//! The rollout after which a workload has begun to fail.

use jiff::{SignedDuration, Timestamp};

use crate::{
    changes::timeline::Timeline,
    facts::{Index, Workload, revisions},
    model::{Change, time::TIME_TOLERANCE},
};

/// A rollout that has changed more than the pods.
pub(super) struct Release {
    pub time: Timestamp,
    pub changes: Vec<Change>,
}

impl Release {
    /// Returns the latest release, unless it was a rollback, or came more than `max_lead` before
    /// `start`. A release whose pods fail beside working ones of an earlier revision has no limit.
    pub(super) fn before(
        index: &Index<'_>,
        workload: &Workload<'_>,
        start: Timestamp,
        max_lead: SignedDuration,
    ) -> Option<Self> {
        let revisions = revisions::of(index, workload);
        let (current, earlier) = revisions.split_first()?;
        let is_stuck = !current.works && !current.failing_pods.is_empty() && earlier.iter().any(|it| it.works);
        let is_too_old = |time: Timestamp| !is_stuck && start.duration_since(time) > max_lead;
        if !workload.is_running() || current.rolled_out().is_none_or(is_too_old) {
            return None;
        }
        let timeline = Timeline::new(workload, &revisions);
        for (position, pair) in revisions.windows(2).enumerate() {
            let (rollout, mut changes) = timeline.step(position, &pair[1].template()?, &pair[0].template()?);
            let time = rollout.time?;
            changes.retain(|change| !change.is_restart());
            if rollout.is_rollback || is_too_old(time) {
                return None;
            }
            if !changes.is_empty() {
                return (time.duration_since(start) <= TIME_TOLERANCE).then_some(Self { time, changes });
            }
        }
        None
    }

    pub(super) fn changes_any(&self, fields: &[&str]) -> bool {
        let mut changed = self.changes.iter().map(|change| &change.field);
        changed.any(|path| fields.iter().any(|field| path.contains(field)))
    }
}
