//! Tells what a remedy would do, whatever its type.

use opsdeck_fields::FieldPath;
use serde_json::Value;

use super::Review;
use crate::{
    changes::diff::diff,
    facts::{Workload, revisions},
    model::{
        Change, Remedy, ResourceRef,
        change::{CREATED, DELETED, overlaps},
    },
    remedies::surroundings::Intervention,
};

pub(super) const REPLICAS: &str = "spec.replicas";

pub(super) struct Effect<'r, 'a> {
    pub remedy: &'r Remedy,
    pub workload: Option<&'r Workload<'a>>,
    /// The fields that the remedy writes.
    pub fields: Vec<FieldPath>,
    /// The new value of each field. Null if it is removed or unknown.
    values: Vec<Value>,
    /// The known changes of the object, with the last write of each field from the journal.
    pub changes: Vec<&'r Change>,
    /// The workloads whose pods the remedy replaces.
    pub restarted: Vec<&'r Workload<'a>>,
    /// True if the remedy starts what is stopped.
    pub starts: bool,
}

impl<'r, 'a> Effect<'r, 'a> {
    pub(super) fn of(review: &Review<'r, 'a>, remedy: &'r Remedy) -> Self {
        let (index, resource) = (review.index, remedy.resource());
        let workload = index.workload(resource);
        let (fields, values): (Vec<_>, Vec<_>) = written_fields(review, remedy).into_iter().unzip();
        let writes = |wanted: &str| fields.iter().any(|field| field.starts_with(wanted));
        let replaces_own = writes("spec.template")
            || matches!(
                remedy,
                Remedy::Restart { .. }
                    | Remedy::ReplacePods { .. }
                    | Remedy::DeleteOutdatedPod { .. }
                    | Remedy::ResetVolume { .. }
                    | Remedy::RaiseMemoryLimit { .. }
            );
        let others: &[ResourceRef] = match remedy {
            Remedy::Revert { restarts, .. } | Remedy::Recreate { restarts, .. } => restarts,
            _ => &[],
        };
        let restarted = replaces_own.then_some(resource).into_iter().chain(others);
        let starts = (writes(REPLICAS) && workload.is_some_and(|it| it.desired == 0))
            || writes("spec.suspend")
            || matches!(remedy, Remedy::RetryJob { .. } | Remedy::Uncordon { .. });

        let mut changes: Vec<&Change> = Vec::new();
        let journal = index.cluster.observed_changes.iter().rev();
        for change in journal.filter(|it| it.resource == *resource) {
            if changes.iter().all(|later| later.field != change.field) {
                changes.push(change);
            }
        }
        let drifted = index.cluster.drifts.iter().flat_map(|drift| &drift.changes);
        let others = review.changes.iter().copied().chain(drifted);
        changes.extend(others.filter(|it| it.resource == *resource));
        Self {
            remedy,
            workload,
            restarted: restarted.filter_map(|it| index.workload(it)).collect(),
            fields,
            values,
            changes,
            starts,
        }
    }

    /// Returns the changes whose values the remedy replaces.
    pub(super) fn undone(&self) -> impl Iterator<Item = &'r Change> {
        let is_written = |change: &&Change| self.fields.iter().any(|field| overlaps(field, &change.field));
        self.changes.iter().copied().filter(is_written)
    }

    pub(super) fn intervention(&self) -> Intervention {
        let object = self.remedy.resource();
        let fields = self.fields.iter().zip(&self.values);
        Intervention {
            objects: vec![object.clone()],
            fields: fields
                .map(|(field, value)| (object.clone(), field.clone(), value.clone()))
                .collect(),
            ended: self.restarted.iter().map(|it| it.resource.clone()).collect(),
        }
    }

    /// Returns whether the remedy ends a stop or a visible closure.
    pub(super) fn reopens(&self) -> bool {
        self.starts || self.undone().any(Change::closes)
    }

    /// Returns the present images that the remedy replaces.
    pub(super) fn replaced_images(&self) -> Vec<&'a str> {
        let fields = self.fields.iter().filter(|field| field.ends_with(".image"));
        let images = fields.filter_map(|field| {
            let name = field.key_after("containers").or(field.key_after("initContainers"))?;
            self.workload?.containers().find(|it| it.name == name)?.image.as_deref()
        });
        images.collect()
    }
}

fn written_fields(review: &Review<'_, '_>, remedy: &Remedy) -> Vec<(FieldPath, Value)> {
    let field = match remedy {
        Remedy::Revert { fields, .. } | Remedy::Correct { fields, .. } => {
            return fields.clone();
        }
        Remedy::Rollback { workload, revision, .. } => {
            return rolled_back_fields(review, workload, *revision).unwrap_or_default();
        }
        Remedy::RestoreJob { .. } => "spec.jobTemplate",
        Remedy::Recreate { .. } => DELETED,
        Remedy::Delete { .. } => CREATED,
        Remedy::Scale { .. } => REPLICAS,
        Remedy::Uncordon { .. } => "spec.unschedulable",
        Remedy::RaiseMaximum { .. } => "spec.maxReplicas",
        Remedy::RaiseMemoryLimit { .. }
        | Remedy::DeleteOutdatedPod { .. }
        | Remedy::ResetVolume { .. }
        | Remedy::Restart { .. }
        | Remedy::ReplacePods { .. }
        | Remedy::SuspendJob { .. }
        | Remedy::RetryJob { .. } => return Vec::new(),
    };
    vec![(field.into(), Value::Null)]
}

fn rolled_back_fields(review: &Review<'_, '_>, workload: &ResourceRef, number: i64) -> Option<Vec<(FieldPath, Value)>> {
    let all = revisions::of(review.index, review.index.workload(workload)?);
    let earlier = all.iter().find(|it| it.number == Some(number))?.template()?;
    let mut changes = diff(workload, "spec.template", &earlier, &all.first()?.template()?);
    changes.retain(|change| !change.is_restart());
    Some(
        changes
            .into_iter()
            .map(|change| (change.field, change.earlier.unwrap_or_default()))
            .collect(),
    )
}
