//! The starts of lasting problems, and the revisions that have caused one.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use crate::model::{Cause, ResourceRef, Severity};

/// A problem is not found for a moment while its pods are replaced.
pub(crate) const MAX_GAP: SignedDuration = SignedDuration::from_secs(20);
/// An older repair is no suspect anyway.
const OUTAGE_RETENTION: SignedDuration = SignedDuration::from_hours(1);

#[derive(Clone, Debug, Default)]
pub(crate) struct Faults {
    /// A worse problem of the same object can have a cause of its own.
    pub problems: BTreeMap<(ResourceRef, Cause, Severity), Sighting>,
    /// The recent periods after which an object had no problem left.
    pub ended: BTreeMap<ResourceRef, Vec<Sighting>>,
    /// The last time at which each revision was blamed, by workload and name.
    pub revisions: BTreeMap<ResourceRef, BTreeMap<String, Timestamp>>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Sighting {
    pub first: Timestamp,
    pub last: Timestamp,
}

impl Faults {
    /// Returns the first diagnosis with a problem. New pods give its symptom a later start.
    pub(crate) fn first_seen(&self, resource: &ResourceRef, cause: Cause, severity: Severity) -> Option<Timestamp> {
        let key = |severity| (resource.clone(), cause, severity);
        let sightings = self.problems.range(key(severity)..=key(Severity::Critical));
        sightings.map(|(_, it)| it.first).min()
    }

    /// Ends the problems that no diagnosis has found for a while.
    pub(crate) fn end_unseen(&mut self, now: Timestamp) {
        let is_over = |it: &Sighting| now.duration_since(it.last) > MAX_GAP;
        let over: Vec<_> = self.problems.extract_if(.., |_, it| is_over(it)).collect();
        for ((resource, ..), sighting) in over {
            if self.sightings(&resource).next().is_none() {
                self.ended.entry(resource).or_default().push(sighting);
            }
        }
        self.ended.retain(|_, outages| {
            outages.retain(|it| now.duration_since(it.last) <= OUTAGE_RETENTION);
            !outages.is_empty()
        });
    }

    pub(crate) fn ended_outages(&self, resource: &ResourceRef) -> &[Sighting] {
        self.ended.get(resource).map_or(&[], Vec::as_slice)
    }

    /// Returns whether a diagnosis since `time` has found a critical problem of an object.
    pub(crate) fn was_critical(&self, resource: &ResourceRef, time: Timestamp) -> bool {
        self.sightings(resource)
            .any(|(severity, it)| severity == Severity::Critical && it.last >= time)
    }

    fn sightings(&self, resource: &ResourceRef) -> impl Iterator<Item = (Severity, Sighting)> {
        let first = (resource.clone(), Cause::ALL[0], Severity::Low);
        let later = self.problems.range(first..);
        let own = later.take_while(move |((object, ..), _)| object == resource);
        own.map(|((_, _, severity), it)| (*severity, *it))
    }

    /// Returns whether the problem of a blamed revision can still last.
    pub(crate) fn is_failing(&self, workload: &ResourceRef, revision: &str, now: Timestamp) -> bool {
        let Some(blamed) = self.revisions.get(workload).and_then(|it| it.get(revision)) else {
            return false;
        };
        now.duration_since(*blamed) <= MAX_GAP || self.sightings(workload).any(|(_, it)| it.first <= *blamed)
    }

    pub(crate) fn has_failed(&self, workload: &ResourceRef, revision: &str) -> bool {
        self.revisions.get(workload).is_some_and(|it| it.contains_key(revision))
    }
}
