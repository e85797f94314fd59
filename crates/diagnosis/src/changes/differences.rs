//! The differences of each object from its good states and from its states in the journal.

use std::collections::BTreeMap;

use jiff::Timestamp;

use crate::{
    facts::Cluster,
    model::{
        Change, GoodState, ResourceRef,
        change::{CREATED, DELETED},
        time::TIME_TOLERANCE,
    },
};

/// The changes that lead from one earlier state of an object to the present one.
#[derive(Debug)]
pub(crate) struct Difference<'a> {
    /// Never empty.
    pub changes: Vec<&'a Change>,
    /// Set if the object has worked with the earlier state, and is not known to work without it.
    pub healthy_since: Option<Timestamp>,
}

impl<'a> Difference<'a> {
    pub(crate) fn deletion(&self) -> Option<&'a Change> {
        self.changes.iter().copied().find(|change| change.field == DELETED)
    }

    pub(crate) fn time(&self) -> Option<Timestamp> {
        self.changes.iter().filter_map(|change| change.time).max()
    }
}

/// The differences of each object, the most reliable one first.
#[derive(Debug, Default)]
pub(crate) struct Differences<'a> {
    by_object: BTreeMap<&'a ResourceRef, Vec<Difference<'a>>>,
    /// Newest first.
    journal: BTreeMap<&'a ResourceRef, Vec<&'a Change>>,
}

impl<'a> Differences<'a> {
    pub(crate) fn new(cluster: &'a Cluster) -> Self {
        let mut differences = Self::default();
        for drift in &cluster.drifts {
            let healthy_since = match drift.source {
                GoodState::Healthy(since) => Some(since),
                _ => None,
            };
            differences.add(drift.changes.iter().collect(), healthy_since);
        }
        let mut journal = BTreeMap::<_, Vec<_>>::new();
        for change in cluster.observed_changes.iter().rev() {
            journal.entry(&change.resource).or_default().push(change);
        }
        for (resource, changes) in &journal {
            if differences.of(resource).is_empty() {
                // A generated ConfigMap is never edited. The template returns to the earlier one.
                let mut update = last_update(changes);
                update.retain(|change| !is_of_new_version(changes, change));
                differences.add(update, None);
            }
        }
        Self { journal, ..differences }
    }

    /// Returns the journal's changes of an object, newest first.
    pub(crate) fn journal(&self, resource: &ResourceRef) -> &[&'a Change] {
        self.journal.get(resource).map_or(&[], Vec::as_slice)
    }

    /// Returns the differences of a generated ConfigMap from the one that it has replaced.
    pub(crate) fn of_new_version(&self, resource: &ResourceRef) -> Vec<&'a Change> {
        let journal = self.journal(resource);
        let differences = journal.iter().filter(|change| is_of_new_version(journal, change));
        differences.copied().collect()
    }

    /// Returns the journal's changes of the same field, newest first.
    pub(crate) fn writes(&self, change: &Change) -> impl Iterator<Item = &'a Change> {
        let all = self.journal.get(&change.resource).into_iter().flatten();
        all.copied().filter(|other| other.field == change.field)
    }

    fn add(&mut self, mut changes: Vec<&'a Change>, healthy_since: Option<Timestamp>) {
        // The state before a fix is the broken one.
        let is_fix = |change: &Change| healthy_since.is_none() && change.is_by_opsdeck();
        changes.retain(|change| change.earlier.is_some() && !change.is_restart() && !is_fix(change));
        if let Some(&first) = changes.first() {
            let difference = Difference { changes, healthy_since };
            self.by_object.entry(&first.resource).or_default().push(difference);
        }
    }

    pub(crate) fn of(&self, resource: &ResourceRef) -> &[Difference<'a>] {
        self.by_object.get(resource).map_or(&[], Vec::as_slice)
    }

    /// Returns the objects of a kind in a namespace that have a difference.
    pub(crate) fn objects(&self, kind: &str, namespace: &str) -> Vec<&'a ResourceRef> {
        let first = ResourceRef::new(kind, namespace, "");
        let later = self
            .by_object
            .range::<ResourceRef, _>(&first..)
            .map(|(object, _)| *object);
        let same = later.take_while(|object| object.kind == kind && object.namespace == namespace);
        same.filter(|object| object.group.is_empty()).collect()
    }
}

/// Returns whether a change of data has come with the first creation of its ConfigMap. `journal`
/// has all changes of that object, newest first.
fn is_of_new_version(journal: &[&Change], change: &Change) -> bool {
    let creation = journal.last().filter(|first| first.field == CREATED);
    change.resource.kind == "ConfigMap"
        && !change.is_of_whole_object()
        && creation.is_some_and(|it| it.time == change.time)
}

/// Returns the changes of the last update of an object, from all its changes, newest first.
fn last_update<'a>(changes: &[&'a Change]) -> Vec<&'a Change> {
    if let Some(deletion) = changes.first().filter(|change| change.field == DELETED) {
        return vec![deletion];
    }
    let mut update: Vec<&Change> = Vec::new();
    for &change in changes.iter().take_while(|change| change.field != DELETED) {
        let times = update.first().and_then(|last| last.time).zip(change.time);
        if times.is_some_and(|(last, time)| last.duration_since(time) > TIME_TOLERANCE) {
            break;
        }
        if change.field != CREATED && !change.is_restart() && update.iter().all(|later| later.field != change.field) {
            update.push(change);
        }
    }
    update
}
