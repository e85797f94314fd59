//! Collects the attempts of each NotificationPolicy, so that its status is written seldom.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::notification::PolicyRef;
use opsdeck_domain::{formats::duration::later, notifications::channels::status::Tally};
use opsdeck_resources::{Change, NotificationPolicy};
use opsdeck_store::catalog::Snapshot;
use std::collections::BTreeMap;

const WRITE_INTERVAL: SignedDuration = SignedDuration::from_secs(3);

#[derive(Debug, Default)]
pub(super) struct PolicyStatuses {
    unwritten: BTreeMap<PolicyRef, Tally>,
    next_write: Option<Timestamp>,
}

impl PolicyStatuses {
    pub(super) fn tally(&mut self, policy: &PolicyRef) -> &mut Tally {
        self.unwritten.entry(policy.clone()).or_default()
    }

    /// Returns the writes that are due, each with the attempts that it stores.
    pub(super) fn take_writes(&mut self, snapshot: &Snapshot, now: Timestamp) -> Vec<(PolicyRef, Tally, Change)> {
        if self.unwritten.is_empty() || self.next_write > Some(now) {
            return Vec::new();
        }
        self.next_write = Some(later(now, WRITE_INTERVAL));
        let write = |(policy, tally): (PolicyRef, Tally)| {
            let object = snapshot.get::<NotificationPolicy>(&policy.namespace, &policy.name)?;
            let change = tally.write(object, now);
            Some((policy, tally, change))
        };
        std::mem::take(&mut self.unwritten)
            .into_iter()
            .filter_map(write)
            .collect()
    }
}
