//! The keys of alerts whose incident is only in memory.
//!
//! etcd is full, and Ana acknowledges the page in her pager. A restart loses the incident, so the
//! next outage gets the same name, and the same key would ring nobody. So such a key ends with a
//! *mark*: a time that all replicas derive from the stored state, and that each leader renews as
//! soon as it can write.

use crate::{
    formats::duration::later,
    notifications::{
        record::alert::{AlertKey, IncidentName},
        routing::route::Route,
    },
    storage::object::{MEMORY_UID_PREFIX, uid},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{Address, Issue, Severity};
use std::collections::BTreeSet;

/// A process that keeps crashing during an outage takes a new key this often.
pub const PERIOD: SignedDuration = SignedDuration::from_mins(15);
/// A new process waits for the Lease and its first diagnosis before a write can fail.
const START_TIME: SignedDuration = SignedDuration::from_mins(1);

/// The times from which a replica derives the marks of a write outage.
#[derive(Clone, Copy, Debug)]
pub struct WriteFailure {
    /// The stored time at which a leader last began with a successful write.
    pub writable_at: Option<Timestamp>,
    /// The start of the process.
    pub started_at: Timestamp,
    pub since: Timestamp,
}

impl WriteFailure {
    /// A process that has started during an outage cannot know whether that is still the one that
    /// has paged. A second page is the lesser harm, so its mark moves on with each [`PERIOD`].
    pub fn mark(self) -> Timestamp {
        match self.writable_at {
            None => period_start(Timestamp::UNIX_EPOCH, self.since),
            Some(at) if self.is_from_start() => period_start(at, self.started_at),
            Some(at) => at,
        }
    }

    /// Returns the marks with which earlier processes can have paged for this outage: that of the
    /// process that saw it begin, and those of the latest restarts.
    pub fn former_marks(self) -> BTreeSet<Timestamp> {
        match self.writable_at {
            Some(at) if at < self.started_at && self.is_from_start() => {
                let starts = [at, later(self.started_at, -PERIOD), self.started_at];
                starts.map(|start| period_start(at, start)).into()
            }
            _ => BTreeSet::new(),
        }
    }

    fn is_from_start(self) -> bool {
        self.since.duration_since(self.started_at) < START_TIME
    }
}

/// Returns the key with which the incident about a write outage has paged.
pub fn of_outage(address: &Address, mark: Timestamp, route: &Route) -> AlertKey {
    let plain = AlertKey::of_incident(IncidentName {
        namespace: address.namespace.clone(),
        name: address.name.clone(),
        ..IncidentName::default()
    });
    let key = plain.with_suffix(Severity::Critical).with_suffix(mark.as_second());
    key.in_installation(&route.installation)
}

/// Returns the mark of an Issue that the cluster has refused, or None for any other. Its key can
/// be stored among the open ones, so the time of day is enough.
pub(super) fn mark_of_refused(issue: &Issue, now: Timestamp) -> Option<Timestamp> {
    (uid(issue).starts_with(MEMORY_UID_PREFIX)).then(|| period_start(Timestamp::UNIX_EPOCH, now))
}

/// Returns the start of the period that has `at`. The first period starts at `origin`.
fn period_start(origin: Timestamp, at: Timestamp) -> Timestamp {
    let periods = at.duration_since(origin).as_secs().max(0) / PERIOD.as_secs();
    later(origin, SignedDuration::from_secs(periods * PERIOD.as_secs()))
}
