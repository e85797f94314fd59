//! The rollout after which a workload has begun to fail.

use jiff::{SignedDuration, Timestamp};

use super::timeline::Timeline;
use crate::{
    facts::{Index, Workload, revisions},
    graph::{Relation, claims},
    model::{Change, ResourceRef, time::TIME_TOLERANCE},
};

/// A client that fails within this time after its own change does so because of it.
const OWN_CHANGE_LEAD: SignedDuration = SignedDuration::from_mins(5);

/// A rollout that has changed more than the pods.
pub(crate) struct Release {
    pub time: Timestamp,
    pub changes: Vec<Change>,
}

impl Release {
    /// Returns the latest release, unless it was a rollback, or came more than `max_lead` before
    /// `start`. A release whose pods fail beside working ones of an earlier revision has no limit.
    pub(crate) fn before(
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

    pub(crate) fn changes_any(&self, fields: &[&str]) -> bool {
        let mut changed = self.changes.iter().map(|change| &change.field);
        changed.any(|path| fields.iter().any(|field| path.contains(field)))
    }
}

/// Returns whether a workload has begun to fail just after its release, or an edit of its settings.
pub(crate) fn fails_after_own_change(index: &Index<'_>, user: &ResourceRef, start: Timestamp) -> bool {
    let Some(client) = index.workload(user) else {
        return false;
    };
    let is_just_before = |time: Timestamp| time <= start && start.duration_since(time) <= OWN_CHANGE_LEAD;
    let has_new_settings = index.needs(user, Relation::Reads).iter().any(|edge| {
        let mut changes = claims::changes_of(index, &edge.to);
        changes.any(|change| change.time.is_some_and(is_just_before))
    });
    has_new_settings || Release::before(index, client, start, OWN_CHANGE_LEAD).is_some()
}
