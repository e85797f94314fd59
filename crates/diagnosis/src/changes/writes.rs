//! Groups the changes of fields into the writes that have made them.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::WorkloadKind;

use super::listing::list_changes;
use crate::{
    facts::{
        Cluster, Index,
        event::event_time,
        metadata::{controller, created, name, namespace},
    },
    model::{
        Change, ResourceRef,
        change::{CREATED, DELETED},
        time::{TIME_TOLERANCE, after},
    },
};

/// Changes of one object within this time are one write, because scripts set field after field.
const WRITE_TIME: SignedDuration = SignedDuration::from_secs(5);
/// An object that was created this long before the last edit belongs to an earlier deploy.
const CREATION_LEAD: SignedDuration = SignedDuration::from_secs(15);
const REPLICAS: &str = "spec.replicas";
/// The field managers that set the replicas for a HorizontalPodAutoscaler, and for KEDA.
const AUTOSCALERS: [&str; 2] = ["kube-controller-manager", "keda"];

/// The changes of one object at one time.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Write {
    pub object: ResourceRef,
    pub time: Timestamp,
    pub kind: WriteKind,
}

/// A write with changes of several kinds has the greatest one.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum WriteKind {
    Scaling,
    Edit,
    Deletion,
    /// A workload gets new pods, or is created.
    Rollout,
}

impl Write {
    /// Returns whether the write has made a change.
    pub fn includes(&self, change: &Change) -> bool {
        let period = self.time..=after(self.time, WRITE_TIME);
        change.resource == self.object && change.time.is_some_and(|time| period.contains(&time))
    }

    /// Returns whether a suspect of a finding is of this write. Revisions have times of their own.
    pub fn is_meant_by(&self, suspect: &Change) -> bool {
        suspect.resource == self.object
            && (self.kind != WriteKind::Scaling || suspect.field == REPLICAS)
            && (suspect.time).is_none_or(|time| time.duration_since(self.time).abs() <= TIME_TOLERANCE)
    }

    /// Returns whether the effect of an earlier write can no longer be told from that of this one.
    pub fn replaces(&self, earlier: &Self) -> bool {
        self.object == earlier.object
            && self.time > after(earlier.time, WRITE_TIME)
            && (self.kind >= earlier.kind || self.kind == WriteKind::Deletion || earlier.kind == WriteKind::Deletion)
    }

    /// Returns whether two sources tell of the same write.
    pub fn is_same(&self, other: &Self) -> bool {
        self.object == other.object && self.time.duration_since(other.time).abs() <= WRITE_TIME
    }
}

/// Returns the writes by object, oldest first. Leaves out the work of autoscalers.
pub fn writes<'c>(changes: impl IntoIterator<Item = &'c Change>) -> Vec<Write> {
    let mut kinds = BTreeMap::new();
    for change in changes {
        let is_of_autoscaler = change.manager.as_deref().is_some_and(|it| AUTOSCALERS.contains(&it));
        let kind = kind_of(change);
        if let Some(time) = change.time
            && !(is_of_autoscaler && kind == WriteKind::Scaling)
        {
            let known = kinds.entry((&change.resource, time)).or_insert(kind);
            *known = kind.max(*known);
        }
    }
    let mut writes: Vec<Write> = Vec::new();
    for ((object, time), kind) in kinds {
        let object = object.clone();
        let write = Write { object, time, kind };
        match writes.last_mut() {
            Some(last) if last.is_same(&write) => last.kind = last.kind.max(kind),
            _ => writes.push(write),
        }
    }
    writes
}

fn kind_of(change: &Change) -> WriteKind {
    match change.field.as_str() {
        REPLICAS => WriteKind::Scaling,
        DELETED => WriteKind::Deletion,
        CREATED if change.resource.has_rollouts() => WriteKind::Rollout,
        _ if change.is_of_template() && change.resource.has_rollouts() => WriteKind::Rollout,
        _ => WriteKind::Edit,
    }
}

/// Returns the changes from `since` on that the objects reveal, with creations and scalings.
pub fn list_deploys(cluster: &Cluster, since: Timestamp, now: Timestamp) -> Vec<Change> {
    let mut changes = list_changes(cluster, since, now);
    changes.retain(|change| change.time.is_some());
    let mut scalings = scalings(&Index::new(cluster, now));
    scalings.retain(|it| it.time >= Some(since) && changes.iter().all(|other| other.resource != it.resource));
    changes.extend(scalings);
    let last_edit = changes.iter().filter_map(|change| change.time).max();
    let is_current = |time: Timestamp| time >= since && Some(after(time, CREATION_LEAD)) >= last_edit;
    changes.extend(
        creations(cluster)
            .into_iter()
            .filter(|it| it.time.is_some_and(is_current)),
    );
    changes
}

/// Returns the last scaling of each Deployment without an autoscaler. Only an event has its time.
fn scalings(index: &Index<'_>) -> Vec<Change> {
    let last = index.workloads.iter().filter_map(|workload| {
        let resource = &workload.resource;
        let time = event_time(index.event(resource, "ScalingReplicaSet")?)?;
        let autoscalers = index.cluster.autoscalers.iter();
        let mut own = autoscalers.filter(|it| namespace(&it.metadata) == resource.namespace);
        let is_automatic = own.any(|it| it.spec.iter().any(|spec| spec.scale_target_ref.name == resource.name));
        let is_first = time <= after(created(workload.metadata?)?, WRITE_TIME);
        (!is_automatic && !is_first).then(|| Change {
            to: Some(workload.desired.to_string()),
            time: Some(time),
            ..Change::new(resource.clone(), REPLICAS)
        })
    });
    last.collect()
}

/// Returns the creations of the workloads and Services that belong to no other object.
fn creations(cluster: &Cluster) -> Vec<Change> {
    let is_deployed = |kind: &str| WorkloadKind::has_rollouts(kind) || ["Service", "CronJob"].contains(&kind);
    let mut changes = Vec::new();
    for list in cluster.metadata().filter(|list| is_deployed(list.kind)) {
        for object in list.objects.filter(|object| controller(object).is_none()) {
            let resource = ResourceRef::new(list.kind, namespace(object), name(object));
            changes.extend(created(object).map(|time| Change::of_object(resource, CREATED, time)));
        }
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;

    const IMAGE: &str = "spec.template.spec.containers[app].image";

    fn change(field: &str, second: i64, manager: &str) -> Change {
        Change {
            time: Timestamp::from_second(second).ok(),
            manager: Some(manager.into()),
            ..Change::new(ResourceRef::new("Deployment", "shop", "web"), field)
        }
    }

    #[test]
    fn close_changes_are_one_write() {
        let all = writes(&[
            change(REPLICAS, 100, "helm"),
            change(IMAGE, 103, "kubectl-set"),
            change(REPLICAS, 130, "kube-controller-manager"),
            change(REPLICAS, 160, "kubectl"),
            change("spec.minReadySeconds", 190, "kubectl"),
        ]);
        let found: Vec<_> = all.iter().map(|it| (it.time.as_second(), it.kind)).collect();
        assert_eq!(
            found,
            [
                (100, WriteKind::Rollout),
                (160, WriteKind::Scaling),
                (190, WriteKind::Edit)
            ]
        );
        assert!(!all[1].replaces(&all[0]));
        assert!(!all[2].replaces(&all[0]));
        assert!(all[2].replaces(&all[1]));
    }
}
