//! The keys under which pagers can have an open alert, whether or not an incident still holds them.
//!
//! A trigger with such a key would wake nobody, and an alert without a holder would never end.

use super::alert::AlertKey;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const MAX_KEYS: usize = 2000;
/// Pagers process requests asynchronously, so a trigger could overtake the resolve of its key.
const RESOLVE_TIME: SignedDuration = SignedDuration::from_mins(1);

/// By the id of the channel, and by that of the key.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct OpenKeys(BTreeMap<String, BTreeMap<String, OpenKey>>);

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct OpenKey {
    key: AlertKey,
    is_resolved: bool,
    /// The time of the last trigger, or of the resolve.
    at: Timestamp,
}

impl OpenKeys {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn add(&mut self, channel: &str, key: &AlertKey, is_resolved: bool, at: Timestamp) {
        let keys = self.0.entry(channel.to_owned()).or_default();
        let key = key.clone();
        keys.insert(key.id(), OpenKey { key, is_resolved, at });
    }

    /// Takes over later changes.
    pub fn extend(&mut self, changes: &Self) {
        for (channel, keys) in &changes.0 {
            self.0.entry(channel.clone()).or_default().extend(keys.clone());
        }
    }

    /// Forgets the changes that `stored` has as well.
    pub fn remove(&mut self, stored: &Self) {
        self.retain(|channel, id, open| stored.get(channel, id) != Some(open));
    }

    /// Forgets the resolved keys. Beyond the limit, the channel with the most loses its oldest, so
    /// that one tenant cannot displace the keys of others.
    pub fn prune(&mut self, now: Timestamp) {
        self.retain(|_, _, open| open.is_taken(now));
        let count: usize = self.0.values().map(BTreeMap::len).sum();
        for _ in MAX_KEYS..count {
            if let Some(keys) = self.0.values_mut().max_by_key(|keys| keys.len())
                && let Some(oldest) = keys.iter().min_by_key(|(_, open)| open.at).map(|(id, _)| id.clone())
            {
                keys.remove(&oldest);
            }
        }
    }

    /// Returns the keys of a channel that have got no resolve.
    pub fn unresolved(&self, channel: &str) -> impl Iterator<Item = &AlertKey> {
        let keys = self.0.get(channel).into_iter().flat_map(BTreeMap::values);
        keys.filter(|open| !open.is_resolved).map(|open| &open.key)
    }

    pub fn is_taken(&self, channel: &str, key: &AlertKey, now: Timestamp) -> bool {
        self.get(channel, &key.id()).is_some_and(|open| open.is_taken(now))
    }

    /// Returns when the pager has accepted the last trigger of an open key.
    pub fn triggered_at(&self, channel: &str, key: &AlertKey) -> Option<Timestamp> {
        let open = self.get(channel, &key.id())?;
        (!open.is_resolved).then_some(open.at)
    }

    fn get(&self, channel: &str, id: &str) -> Option<&OpenKey> {
        self.0.get(channel)?.get(id)
    }

    fn retain(&mut self, keeps: impl Fn(&str, &str, &OpenKey) -> bool) {
        self.0.retain(|channel, keys| {
            keys.retain(|id, open| keeps(channel, id, open));
            !keys.is_empty()
        });
    }
}

impl OpenKey {
    fn is_taken(&self, now: Timestamp) -> bool {
        !self.is_resolved || now.duration_since(self.at) < RESOLVE_TIME
    }
}
