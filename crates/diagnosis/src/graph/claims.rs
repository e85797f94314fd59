//! Decides whether the word of other namespaces is enough for a symptom about an object.
//!
//! A team can write any address into its variables, and any error into its logs.

use std::collections::BTreeSet;

use jiff::SignedDuration;

use crate::{
    facts::Index,
    model::{Change, ResourceRef},
};

/// A change can explain an error for this long, even if the object has been healthy since.
pub(crate) const RECENT: SignedDuration = SignedDuration::from_hours(1);

/// Returns whether a witness is written by the owner of the target, or by an admin.
pub(crate) fn has_say(witness: &ResourceRef, target: &ResourceRef) -> bool {
    witness.namespace.is_empty() || witness.namespace == target.namespace
}

/// Returns whether failing objects are more than the word of one other namespace.
pub(crate) fn are_enough<'w>(witnesses: impl IntoIterator<Item = &'w ResourceRef>, target: &ResourceRef) -> bool {
    let mut namespaces = BTreeSet::new();
    witnesses.into_iter().any(|witness| {
        namespaces.insert(&witness.namespace);
        has_say(witness, target) || namespaces.len() > 1
    })
}

/// Returns the recent changes of an object, and its differences from a state that has worked.
pub(crate) fn changes_of<'i>(index: &'i Index<'_>, target: &'i ResourceRef) -> impl Iterator<Item = &'i Change> {
    let observed = index.cluster.observed_changes.iter();
    let recent = observed.filter(|change| change.time.is_some_and(|time| index.age(time) <= RECENT));
    let drifted = index.cluster.drifts.iter().flat_map(|drift| &drift.changes);
    recent.chain(drifted).filter(move |change| change.resource == *target)
}
