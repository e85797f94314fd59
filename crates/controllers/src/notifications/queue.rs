//! The incidents whose record may be out of date.

use crate::runtime::incident_of;
use jiff::Timestamp;
use opsdeck_domain::notifications::{outbox::can_have_news, timing::MAX_AGE};
use opsdeck_resources::{Address, Issue, RemediationPlan, Typed as _};
use opsdeck_store::catalog::Snapshot;
use std::collections::{BTreeMap, BTreeSet};

/// Namespace and name of an incident.
pub(super) type IncidentKey = (String, String);

#[derive(Debug, Default)]
pub(super) struct Queue {
    due: BTreeMap<IncidentKey, Due>,
    order: BTreeSet<(Due, IncidentKey)>,
    added: u64,
}

/// Changes come first, so that a new incident does not wait for a pass over all incidents.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum Due {
    Changed(u64),
    At(Timestamp),
}

pub(super) fn key_of(issue: &Issue) -> IncidentKey {
    (issue.namespace().to_owned(), issue.name().to_owned())
}

impl Queue {
    pub(super) fn add(&mut self, key: IncidentKey) {
        self.added += 1;
        self.insert(key, Due::Changed(self.added));
    }

    pub(super) fn add_at(&mut self, key: IncidentKey, at: Timestamp) {
        self.insert(key, Due::At(at));
    }

    /// Adds the incidents that can have news, for a new leader or a new channel.
    pub(super) fn add_all(&mut self, snapshot: &Snapshot, now: Timestamp) {
        let issues = snapshot.table::<Issue>().iter().map(|row| &*row.object);
        for issue in issues.filter(|issue| can_have_news(issue, now)) {
            self.add_at(key_of(issue), now);
        }
        // A fix can be undone after the end of its incident.
        let plans = snapshot.table::<RemediationPlan>().iter().map(|row| &*row.object);
        for plan in plans.filter(|plan| now.duration_since(plan.created_or_zero()) < MAX_AGE) {
            self.add_at((plan.namespace().to_owned(), plan.spec.issue_ref.name.clone()), now);
        }
    }

    /// Adds the incidents that these objects belong to.
    pub(super) fn add_changed(&mut self, changed: &BTreeSet<Address>, snapshot: &Snapshot) {
        for address in changed {
            if let Some(name) = incident_of(address, snapshot) {
                self.add((address.namespace.clone(), name.to_owned()));
            }
        }
    }

    pub(super) fn take_due(&mut self, now: Timestamp) -> Option<IncidentKey> {
        self.next_at(now).filter(|at| *at <= now)?;
        let (_, key) = self.order.pop_first()?;
        self.due.remove(&key);
        Some(key)
    }

    pub(super) fn next_at(&self, now: Timestamp) -> Option<Timestamp> {
        self.order.first().map(|(due, _)| match due {
            Due::Changed(_) => now,
            Due::At(at) => *at,
        })
    }

    /// Keeps the earlier time of an incident that is queued already.
    fn insert(&mut self, key: IncidentKey, due: Due) {
        let earliest = self.due.entry(key.clone()).or_insert(due);
        self.order.remove(&(*earliest, key.clone()));
        *earliest = due.min(*earliest);
        self.order.insert((*earliest, key));
    }
}
