//! Tells when each revision of a workload was rolled out, and by whom.

use jiff::Timestamp;
use opsdeck_api::WorkloadKind;
use serde_json::Value;

use super::diff::diff;
use crate::{
    facts::{
        Workload,
        managers::{self, Manager},
        revisions::Revision,
    },
    model::{Change, time::TIME_TOLERANCE},
};

/// The rollout of a revision.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rollout {
    pub time: Option<Timestamp>,
    /// It takes up a revision that is older than others, with its old creation time.
    pub is_return: bool,
    /// It is a return, and not to a revision that has failed before, as by a stale pipeline.
    pub is_rollback: bool,
}

/// The revisions of a workload with its field managers.
pub(crate) struct Timeline<'t, 'a> {
    workload: &'t Workload<'a>,
    /// Newest first.
    revisions: &'t [Revision<'a>],
    managers: Vec<Manager<'a>>,
}

impl<'t, 'a> Timeline<'t, 'a> {
    pub(crate) fn new(workload: &'t Workload<'a>, revisions: &'t [Revision<'a>]) -> Self {
        let managers = workload
            .metadata
            .map(|metadata| managers::managers(&workload.resource.kind, metadata));
        Self {
            workload,
            revisions,
            managers: managers.unwrap_or_default(),
        }
    }

    pub(crate) fn diff(&self, old: &Value, new: &Value) -> Vec<Change> {
        let path = WorkloadKind::template_path(&self.workload.resource.kind);
        diff(&self.workload.resource, path, old, new)
    }

    /// Returns the rollout of the revision at a position, and its changes with time and author.
    pub(crate) fn step(&self, position: usize, old: &Value, new: &Value) -> (Rollout, Vec<Change>) {
        let mut changes = self.diff(old, new);
        let rollout = self.rollout(position, &changes);
        let current = self.revisions[0].template().filter(|_| position > 0);
        let later = current.map(|current| self.diff(new, &current)).unwrap_or_default();
        // The annotation stays until somebody replaces it, and a rollback restores an old one.
        let (revision, earlier) = (&self.revisions[position], self.revisions.get(position + 1));
        let is_new = |reason: &&str| !revision.is_reused && earlier.is_none_or(|it| it.reason != Some(*reason));
        for change in &mut changes {
            self.attribute(change, rollout);
            change.reason = revision.reason.filter(is_new).map(Into::into);
            // The manager of a field has written only its present value.
            if later
                .iter()
                .any(|it| it.field.starts_with(&*change.field) || change.field.starts_with(&*it.field))
            {
                change.manager = None;
            }
        }
        (rollout, changes)
    }

    /// Returns the rollout of the revision at a position, which brought the given changes.
    fn rollout(&self, position: usize, changes: &[Change]) -> Rollout {
        let revision = &self.revisions[position];
        let earlier = &self.revisions[position + 1..];
        let last_creation = earlier.iter().filter_map(|earlier| earlier.created).max();
        let is_return = revision.created.is_some() && revision.created < last_creation;
        let has_failed_before = revision.was_at_fault || earlier.iter().any(|it| revision.was_rolled_back_to(it));
        let earliest = last_creation.max(revision.created);
        // A manager keeps only the time of its last write, which can be that of a later revision.
        let later = self.revisions[..position].iter().filter(|later| !later.is_reused);
        let end = later
            .filter_map(|later| later.created)
            .filter(|time| Some(*time) > earliest)
            .min();
        let written = || {
            let owners = changes
                .iter()
                .filter_map(|change| managers::owner(&self.managers, change, earliest));
            let times = owners.filter_map(|manager| manager.time);
            times.filter(|time| end.is_none_or(|end| *time < end)).max()
        };
        let time = if is_return || revision.is_reused {
            // The manager can have written other fields since, and pods can have been replaced.
            let first_pod = revision.first_pod.filter(|_| revision.first_pod >= earliest);
            written().into_iter().chain(first_pod).min()
        } else {
            revision.created
        };
        Rollout {
            time,
            is_return,
            is_rollback: is_return && !has_failed_before,
        }
    }

    /// Sets the time and the manager of a change.
    fn attribute(&self, change: &mut Change, rollout: Rollout) {
        change.time = rollout.time;
        let is_near = |manager: &&Manager<'_>| {
            let times = manager.time.zip(rollout.time);
            times.is_some_and(|(written, time)| written.duration_since(time).abs() <= TIME_TOLERANCE)
        };
        let manager = if self.workload.is_batch() {
            // A Job is created at the next scheduled time after the change.
            let owner = managers::owner(&self.managers, change, None);
            let owner = owner.filter(|owner| change.to.is_some() && owner.time <= rollout.time);
            change.time = owner.and_then(|owner| owner.time).or(rollout.time);
            owner
        } else {
            let earliest = rollout.time.and_then(|time| time.checked_sub(TIME_TOLERANCE).ok());
            // A removed field has no owner.
            let nearest = || self.managers.iter().filter(is_near).max_by_key(|manager| manager.time);
            managers::owner(&self.managers, change, earliest).or_else(nearest)
        };
        change.manager = manager.map(|manager| manager.name.into());
    }
}
