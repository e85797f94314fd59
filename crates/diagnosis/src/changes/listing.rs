//! Lists the changes that the objects of a cluster reveal, without a journal.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::Timestamp;

use super::{Change, config::UsedConfig, objects::ObjectChanges, revisions, timeline::Timeline};
use crate::{Cause, Cluster, index::Index, metadata::namespace, workload::Workload};

/// Returns the unmasked changes from `since` on, newest first. Those without a time come last.
pub fn list_changes(cluster: &Cluster, since: Timestamp, now: Timestamp) -> Vec<Change> {
    let index = Index::new(cluster, now);
    let is_recent = |change: &Change| change.time.is_none_or(|time| time >= since);
    let mut changes: Vec<_> = index.workloads.iter().flat_map(|it| rollouts(&index, it)).collect();
    let key = |change: &Change| (change.resource.clone(), change.field.clone(), change.to.clone());
    let mut known: BTreeSet<_> = changes.iter().map(key).collect();

    let drifted = cluster.drifts.iter().flat_map(|drift| drift.changes.clone());
    let objects = cluster.metadata().flat_map(|list| list.objects);
    let namespaces = objects.map(|object| namespace(object).to_owned()).collect();
    let written = ObjectChanges::new(cluster, &namespaces, since).changes;
    changes.extend(drifted.chain(written).filter(|change| known.insert(key(change))));

    let mut writes: BTreeSet<_> = changes.iter().map(|it| (it.resource.clone(), it.time)).collect();
    let config = (index.workloads.iter()).flat_map(|it| UsedConfig::of(&index, it, Cause::UnknownCause).changes);
    changes.extend(config.filter(|change| writes.insert((change.resource.clone(), change.time))));

    changes.retain(|change| is_recent(change) && cluster.is_selected(&change.resource));
    changes.sort_by_cached_key(|change| (Reverse(change.time), change.resource.clone()));
    changes
}

pub(super) fn rollouts<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Vec<Change> {
    let revisions = revisions::of(index, workload);
    let timeline = Timeline::new(workload, &revisions);
    let steps = (revisions.windows(2).enumerate())
        .filter_map(|(position, pair)| Some(timeline.step(position, &pair[1].template()?, &pair[0].template()?)));
    steps.flat_map(|(_, changes)| changes).collect()
}
