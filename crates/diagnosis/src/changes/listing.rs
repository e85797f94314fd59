//! Lists the changes that the objects of a cluster reveal, without a journal.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::Timestamp;

use super::{objects::ObjectChanges, timeline::Timeline};
use crate::{
    facts::{Cluster, Index, Workload, config::UsedConfig, metadata::namespace, revisions},
    model::{Cause, Change},
};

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

pub(crate) fn rollouts<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Vec<Change> {
    let revisions = revisions::of(index, workload);
    let timeline = Timeline::new(workload, &revisions);
    let steps = revisions.iter().enumerate().filter_map(|(position, revision)| {
        // A rollback moves a revision to the end, so the next older one need not be the
        // replaced one.
        let replaced = match revision.number {
            Some(number) => revisions.iter().find(|it| it.has_had_number(number.saturating_sub(1))),
            None => revisions.get(position + 1),
        };
        let earlier = replaced.or(revisions.get(position + 1))?;
        let (_, mut changes) = timeline.step(position, &earlier.template()?, &revision.template()?);
        changes
            .iter_mut()
            .filter(|_| replaced.is_none())
            .for_each(|change| change.from = None);
        Some(changes)
    });
    steps.flatten().collect()
}
