//! The facts from earlier diagnoses that the objects no longer show.

pub(crate) mod faults;

use std::{collections::BTreeMap, ops::Range};

use foldhash::{HashMap, HashSet};
use jiff::{SignedDuration, Timestamp};

use self::faults::Faults;
use super::{entrances::History, history::DeployHistory};
use crate::model::{Cause, Expectation, ResourceRef, Symptom};

/// A container without a readiness probe is ready for moments before it crashes.
pub(crate) const MIN_SERVING_TIME: SignedDuration = SignedDuration::from_secs(10);

/// Empty in a single diagnosis and after a restart, so each reader has a fallback.
#[derive(Clone, Debug, Default)]
pub struct Past {
    pub(crate) time: Timestamp,
    pub(crate) served: HashMap<ResourceRef, Served>,
    pub(crate) entrances: History,
    /// The problems of the last diagnosis that were not expected, with their starts.
    pub(crate) reported: BTreeMap<(ResourceRef, Cause), Option<Timestamp>>,
    /// The workloads that have waited for a node for a good reason.
    pub(crate) node_waits: HashMap<ResourceRef, Expectation>,
    /// The period in which each node has been not ready, with short breaks.
    pub(crate) stops: HashMap<String, Range<Timestamp>>,
    pub(crate) faults: Faults,
    pub deploys: DeployHistory,
    /// The earliest known start of the problems of each object. Each crash gives a loop a new one.
    pub(crate) starts: HashMap<ResourceRef, Timestamp>,
    /// The shared change of which each workload was a part, and the revision that it had.
    pub(crate) parts: HashMap<ResourceRef, (ResourceRef, Option<i64>)>,
    /// The root that has explained each affected object.
    pub(crate) roots: HashMap<ResourceRef, ResourceRef>,
    pub(crate) clients: ClientSymptoms,
    /// The failing workloads whose error has been about a lost server since they last worked.
    pub(crate) lost_server: HashSet<ResourceRef>,
    /// Present in the first minutes of a process that continues the incidents of another one.
    pub(crate) resumption: Option<Resumption>,
}

/// The last symptom of each failing client, with the time of the diagnosis that has found it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClientSymptoms(pub(crate) Vec<(Timestamp, Symptom)>);

#[derive(Clone, Debug)]
pub(crate) struct Resumption {
    pub at: Timestamp,
    /// The problems of the open incidents. Their witnesses show only when the logs have been read.
    pub reported: BTreeMap<(ResourceRef, Cause), Option<Timestamp>>,
}

/// The last time at which a workload had a ready pod.
#[derive(Clone, Debug)]
pub(crate) struct Served {
    pub until: Timestamp,
    /// The last time at which it had all its replicas. A deleted pod leaves no time behind.
    pub complete_until: Option<Timestamp>,
    pub revision: Option<String>,
    /// The time since which that revision has served.
    pub since: Timestamp,
    pub start_duration: Option<SignedDuration>,
}

impl Past {
    /// Returns the last time at which each revision was blamed, by workload and name.
    pub fn failed_revisions(&self) -> &BTreeMap<ResourceRef, BTreeMap<String, Timestamp>> {
        &self.faults.revisions
    }

    /// Adds the failed revisions that an earlier process has seen.
    pub fn add_failed_revisions(&mut self, workload: ResourceRef, revisions: BTreeMap<String, Timestamp>) {
        let known = self.faults.revisions.entry(workload).or_default();
        for (name, blamed) in revisions {
            known.entry(name).or_insert(blamed);
        }
    }

    /// Returns the start of the problem of an object, given the one that its present state tells.
    pub(crate) fn start_of(&self, resource: &ResourceRef, present: Option<Timestamp>) -> Option<Timestamp> {
        self.starts.get(resource).copied().into_iter().chain(present).min()
    }

    /// Returns whether a new process has yet to read the witnesses of an open incident.
    pub(crate) fn is_resuming(&self, resource: &ResourceRef, cause: Cause) -> bool {
        let problem = (resource.clone(), cause);
        self.resumption
            .as_ref()
            .is_some_and(|it| it.reported.contains_key(&problem))
    }

    /// Returns whether the last diagnosis has reported a workload for its requests or its errors.
    pub(crate) fn has_measured_problem(&self, resource: &ResourceRef) -> bool {
        self.measured_problems(resource).next().is_some()
    }

    /// Returns the starts of those problems.
    pub(crate) fn measured_problems(&self, resource: &ResourceRef) -> impl Iterator<Item = Option<Timestamp>> {
        let later = self.reported.range((resource.clone(), Cause::ALL[0])..);
        let own = later.take_while(move |((object, _), _)| object == resource);
        own.filter(|((_, cause), _)| cause.is_measured())
            .map(|(_, since)| *since)
    }

    pub(crate) fn has_reported(&self, resource: &ResourceRef, cause: Cause) -> bool {
        self.reported.contains_key(&(resource.clone(), cause))
    }
}
