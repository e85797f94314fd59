//! The changes of a workload before a given time, for a problem that no rule has found.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::Timestamp;
use opsdeck_api::Phrase;

use super::{
    objects::ObjectChanges,
    timeline::{Rollout, Timeline},
    weight::{Distance, Facts, Fit, MAX_CHANGE_AGE, weigh},
};
use crate::{
    facts::{
        Index, Workload,
        config::UsedConfig,
        revisions::{self, Revision, can_roll_back},
    },
    model::{Cause, Change, Reopening, ResourceRef},
};

const MAX_CHANGES: usize = 5;

/// The latest rollout of a workload, which came shortly before a problem and can be rolled back.
#[derive(Clone, Debug, PartialEq)]
pub struct SuspectRollout {
    pub time: Timestamp,
    /// A short name of a changed field, such as "image".
    pub subject: Phrase,
    /// The number of the revision from before the rollout.
    pub earlier_revision: i64,
}

/// The changes of the objects of some namespaces.
pub(crate) struct RecentChanges<'r, 'a> {
    index: &'r Index<'a>,
    objects: ObjectChanges,
}

/// The difference between a revision and the one before it.
struct Step<'s, 'a> {
    rollout: Rollout,
    changes: Vec<Change>,
    earlier: &'s Revision<'a>,
}

impl<'r, 'a> RecentChanges<'r, 'a> {
    /// Prepares the search for the given workloads, each with the start of its problem.
    pub(crate) fn new(index: &'r Index<'a>, problems: &[(&ResourceRef, Timestamp)]) -> Self {
        let namespaces: BTreeSet<_> = problems.iter().map(|(object, _)| object.namespace.clone()).collect();
        let first = problems.iter().map(|(_, since)| *since).min().unwrap_or(index.now);
        let earliest = first.checked_sub(MAX_CHANGE_AGE).unwrap_or(Timestamp::MIN);
        Self {
            index,
            objects: ObjectChanges::new(index.cluster, &namespaces, earliest),
        }
    }

    /// Returns the times of the changes of an object, newest first.
    pub(crate) fn times(&self, object: &ResourceRef) -> impl Iterator<Item = Timestamp> {
        self.objects.of(object).filter_map(|change| change.time)
    }

    /// Returns the changes of the day before `since`, newest first, and the rollout to undo.
    pub(crate) fn before(&self, workload: &Workload<'a>, since: Timestamp) -> (Vec<Change>, Option<SuspectRollout>) {
        let revisions = revisions::of(self.index, workload);
        let timeline = Timeline::new(workload, &revisions);
        let is_too_old = |time: Timestamp| since.duration_since(time) > MAX_CHANGE_AGE;
        let steps: Vec<_> = (1..revisions.len())
            .map_while(|position| Step::new(&timeline, &revisions, position))
            .take_while(|step| !step.rollout.time.is_some_and(is_too_old))
            .collect();
        let last = steps.iter().find(|step| !step.changes.iter().all(Change::is_restart));
        let suspect = last.filter(|_| can_roll_back(self.index, &workload.resource));
        let suspect = suspect.and_then(|step| step.suspect(workload, since));

        let is_recent = |change: &Change| change.time.is_some_and(|time| time <= since && !is_too_old(time));
        let config = UsedConfig::of(self.index, workload, Cause::UnknownCause).changes;
        let template = steps.into_iter().flat_map(|step| step.changes);
        // A workload that was created anew has no earlier revision.
        let drifts = self.index.cluster.drifts.iter().filter(|_| revisions.len() == 1);
        let drifted = drifts.flat_map(|drift| &drift.changes);
        let drifted = drifted.filter(|change| change.resource == workload.resource && change.is_of_template());
        let mut changes: Vec<_> = template
            .chain(drifted.cloned())
            .chain(config)
            .filter(is_recent)
            .collect();
        changes.sort_by_key(|change| Reverse((change.time, change.is_of_image())));
        // An autoscaler changes the replicas all the time, so only the last change counts.
        let own = self.objects.of(&workload.resource).find(|change| is_recent(change));
        changes.extend(own.cloned());
        changes.truncate(MAX_CHANGES);
        (changes.into_iter().map(Change::without_raw_values).collect(), suspect)
    }
}

impl<'s, 'a> Step<'s, 'a> {
    /// Compares the revision at a position with the one that has replaced it.
    fn new(timeline: &Timeline<'_, 'a>, revisions: &'s [Revision<'a>], position: usize) -> Option<Self> {
        let earlier = &revisions[position];
        let (rollout, changes) =
            timeline.step(position - 1, &earlier.template()?, &revisions[position - 1].template()?);
        Some(Self {
            rollout,
            changes,
            earlier,
        })
    }

    fn suspect(&self, workload: &Workload<'_>, since: Timestamp) -> Option<SuspectRollout> {
        let time = self.rollout.time.filter(|time| *time <= since)?;
        // An alert waits before it fires.
        weigh(&Facts {
            acts_late: true,
            is_by_opsdeck: self.changes.iter().any(Change::is_by_opsdeck),
            ..Facts::new(Fit::Possible, Distance::Own, Some(since.duration_since(time)))
        })?;
        // Somebody had a reason to leave the revision before a rollback.
        let has_failed = self.rollout.is_rollback || self.earlier.was_at_fault || !self.earlier.failing_pods.is_empty();
        // Without an error, nothing tells a client's credential from that of a server.
        let mut reopenings = self.changes.iter().filter_map(Change::reopened_by_undo);
        if has_failed || reopenings.any(|it| it != Reopening::Credential || !workload.services.is_empty()) {
            return None;
        }
        let changes = self.changes.iter().filter(|change| !change.is_restart());
        Some(SuspectRollout {
            time,
            // A release also changes labels with its version, which say less than the image.
            subject: changes.min_by_key(|change| !change.is_of_image())?.subject(),
            earlier_revision: self.earlier.number?,
        })
    }
}
