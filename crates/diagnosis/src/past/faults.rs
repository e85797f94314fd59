//! The starts of lasting problems, and the revisions that have caused one.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use crate::{Cause, Diagnosis, Finding, ResourceRef, Severity};

/// A problem is not found for a moment while its pods are replaced.
const MAX_GAP: SignedDuration = SignedDuration::from_secs(20);
const REVISION_RETENTION: SignedDuration = SignedDuration::from_hours(24);
/// A blamed revision that serves for this long without a problem was not at fault.
const HEALTHY_TIME: SignedDuration = SignedDuration::from_mins(5);

#[derive(Clone, Debug, Default)]
pub(crate) struct Faults {
    /// A worse problem of the same object can have a cause of its own.
    problems: BTreeMap<(ResourceRef, Cause, Severity), Sighting>,
    /// The last time at which each revision was blamed, by workload and name.
    revisions: BTreeMap<ResourceRef, BTreeMap<String, Timestamp>>,
}

#[derive(Clone, Copy, Debug)]
struct Sighting {
    first: Timestamp,
    last: Timestamp,
}

impl Faults {
    /// `serves` tells whether a revision of a workload has ready pods.
    pub(super) fn after(
        &self,
        diagnosis: &Diagnosis,
        serves: impl Fn(&ResourceRef, &str) -> bool,
        now: Timestamp,
    ) -> Self {
        let mut next = self.clone();
        let failing = (diagnosis.findings.iter())
            .filter(|it| it.is_relevant() && it.expected.is_none() && it.serving_since.is_none());
        for finding in failing {
            let key = (finding.resource.clone(), finding.cause, finding.severity);
            let first = self.first_seen(finding).unwrap_or(now);
            next.problems.insert(key, Sighting { first, last: now });
            if let Some(revision) = &finding.failed_revision {
                next.revisions
                    .entry(finding.resource.clone())
                    .or_default()
                    .insert(revision.clone(), now);
            }
        }
        next.problems.retain(|_, it| now.duration_since(it.last) <= MAX_GAP);
        next.revisions.retain(|workload, revisions| {
            let has_problem = diagnosis
                .findings
                .iter()
                .any(|it| it.resource == *workload && it.is_relevant());
            revisions.retain(|name, blamed| {
                let works = !has_problem && serves(workload, name);
                now.duration_since(*blamed) < if works { HEALTHY_TIME } else { REVISION_RETENTION }
            });
            !revisions.is_empty()
        });
        next
    }

    /// Returns the first diagnosis with a problem. New pods give its finding a later start.
    pub(crate) fn first_seen(&self, finding: &Finding) -> Option<Timestamp> {
        let key = |severity| (finding.resource.clone(), finding.cause, severity);
        let sightings = self.problems.range(key(finding.severity)..=key(Severity::Critical));
        sightings.map(|(_, it)| it.first).min()
    }

    /// Returns whether the problem of a blamed revision can still last.
    pub(crate) fn is_failing(&self, workload: &ResourceRef, revision: &str, now: Timestamp) -> bool {
        let Some(blamed) = self.revisions.get(workload).and_then(|it| it.get(revision)) else {
            return false;
        };
        let mut problems = self.problems.iter().filter(|((object, ..), _)| object == workload);
        now.duration_since(*blamed) <= MAX_GAP || problems.any(|(_, it)| it.first <= *blamed)
    }

    pub(crate) fn has_failed(&self, workload: &ResourceRef, revision: &str) -> bool {
        self.revisions.get(workload).is_some_and(|it| it.contains_key(revision))
    }
}
