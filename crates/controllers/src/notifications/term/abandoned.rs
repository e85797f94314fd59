//! Keeps the open keys, and resolves the alerts that no incident holds. Their Issue was deleted
//! while there was no leader, or has lost its record, or the pager has refused their end.

use super::Term;
use jiff::{SignedDuration, Timestamp};
use opsdeck_channels::Verdict;
use opsdeck_domain::notifications::{
    record::{DeliveryRecord, alert::AlertKey},
    routing::{ends_all_alerts, route::Route},
};
use opsdeck_resources::{Issue, Kind};
use opsdeck_store::catalog::Snapshot;
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
};

/// An alert is resolved when two searches in a row have found no holder. Another replica can still
/// be storing the incidents that it has sent from memory.
const INTERVAL: SignedDuration = SignedDuration::from_secs(20);
/// The pause after a pager has refused a resolve, unless its settings change.
const REFUSAL_PAUSE: SignedDuration = SignedDuration::from_mins(15);

#[derive(Debug, Default)]
pub(super) struct Search {
    searched_at: Option<Timestamp>,
    /// The channel and the key of each alert for which the last search has found no holder.
    suspects: BTreeSet<(String, String)>,
    /// By the id of the channel.
    pub refused_at: BTreeMap<String, Timestamp>,
}

impl Term<'_> {
    pub(super) fn end_abandoned_alerts(&mut self, snapshot: &Snapshot, now: Timestamp) {
        if self
            .abandoned
            .searched_at
            .is_some_and(|at| now.duration_since(at).abs() < INTERVAL)
        {
            return;
        }
        self.abandoned.searched_at = Some(now);
        self.pagers.open_keys = self.directory.store.open_keys();
        let suspects = mem::take(&mut self.abandoned.suspects);
        // While writes fail, an alert without a holder can be that of an incident which a restart
        // has lost, and which is about to page from memory again.
        let has_all_incidents = self.settings.memory_mark.is_none() && self.context.fallback.failure().is_none();
        if !has_all_incidents || !self.context.is_current(&[Kind::Issue]) {
            return;
        }
        let mut held = self.keys_of_unwritten_records(snapshot);
        let sent = self.pagers.holders.sent();
        let sent: Vec<_> = sent.map(|(id, key)| (id.clone(), key.clone())).collect();
        for (channel, key) in sent {
            // An earlier release has not listed the keys of its alerts.
            if !self.pagers.open_keys.is_taken(&channel, &key, now) {
                self.note_key(&channel, &key, false);
            }
            // After a rename, the key is also listed under the former channel, which can return.
            held.insert(key.id());
        }
        for route in self.routes.clone() {
            let refused_at = self.abandoned.refused_at.get(&route.id);
            let is_paused = refused_at.is_some_and(|at| now.duration_since(*at) < REFUSAL_PAUSE);
            // The end of an alert can wait in its lane, or behind the trigger that replaces it.
            let is_idle = self.lanes.get(&route.id).is_some_and(|lane| lane.is_idle());
            if is_paused || !is_idle || self.pagers.holders.has_unsent(&route.id) {
                continue;
            }
            let keys: Vec<_> = self.pagers.open_keys.unresolved(&route.id).cloned().collect();
            for key in keys {
                let id = (route.id.clone(), key.id());
                if held.contains(&id.1) {
                    continue;
                }
                if suspects.contains(&id) {
                    self.end_abandoned(key, &route, snapshot, now);
                } else {
                    self.abandoned.suspects.insert(id);
                }
            }
        }
    }

    /// The holders drop an alert even if the write of its end fails. The Issue then still has it,
    /// so after a resolve here, a relapse would count on that alert and page late.
    fn keys_of_unwritten_records(&self, snapshot: &Snapshot) -> BTreeSet<String> {
        let stored =
            (self.memories.keys()).filter(|(namespace, name)| snapshot.get::<Issue>(namespace, name).is_some());
        let issues = stored.filter_map(|key| self.issue(key, snapshot));
        let pagers = issues.flat_map(|issue| DeliveryRecord::of(&issue).pagers.into_values());
        let alerts = pagers.flat_map(|pager| [pager.alert, pager.further]).flatten();
        alerts.map(|alert| alert.key.id()).collect()
    }

    pub(super) fn note_answer(&mut self, channel: &str, key: &AlertKey, is_resolved: bool, verdict: &Verdict) {
        if matches!(verdict, Verdict::Accepted { .. }) {
            self.note_key(channel, key, is_resolved);
        } else if is_resolved && *verdict == Verdict::Refused {
            self.abandoned.refused_at.insert(channel.to_owned(), self.context.now());
        }
    }

    fn note_key(&mut self, channel: &str, key: &AlertKey, is_resolved: bool) {
        if self
            .routes
            .iter()
            .any(|route| route.id == channel && ends_all_alerts(route))
        {
            let now = self.context.now();
            self.pagers.open_keys.add(channel, key, is_resolved, now);
            self.directory.store.add_key(channel, key, is_resolved, now);
        }
    }

    /// Gives the resolve to the lane of the channel, which retries it like any message.
    fn end_abandoned(&mut self, key: AlertKey, route: &Route, snapshot: &Snapshot, now: Timestamp) {
        let scope = route.scope();
        let namespace = scope.only_namespace().unwrap_or(snapshot.own_namespace());
        // The lanes know their jobs by the key of an incident. No Issue has a slash in its name.
        let job = (namespace.to_owned(), format!("{}/{}", route.id, key.id()));
        self.remember_abandoned(job, DeliveryRecord::of_abandoned(key, route, now));
    }
}
