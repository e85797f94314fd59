//! Finds the ends of alerts in the list of an Alertmanager, which sends none for a silenced or
//! inhibited alert.
//!
//! Only an alert that was once in the list can end this way. Others can be of another sender.

use super::{
    alert::Fields,
    id::{AlertId, Fingerprint},
    stored::{AlertRecord, has_running_fix, is_as_severe},
};
use crate::{incidents::alerts::notes::UNLISTED, storage::object::annotate};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{Change, Issue};
use std::collections::{HashMap, HashSet};

/// Alertmanager starts with an empty list, and Prometheus repeats its alerts about once a minute.
const REFILL_TIME: SignedDuration = SignedDuration::from_mins(5);

/// The alerts that fire in one process of Alertmanager.
#[derive(Debug)]
pub struct Listing {
    /// Identifies the process.
    started_at: Timestamp,
    firing: HashSet<Fingerprint>,
}

/// The alerts of earlier listings, each with the start of the process that listed it last.
#[derive(Debug, Default)]
pub struct ListedAlerts(HashMap<Fingerprint, Timestamp>);

impl Listing {
    /// Reads the response to `GET /api/v2/alerts`. Returns None for any other body.
    pub fn parse(body: &[u8], started_at: Timestamp) -> Option<Self> {
        let alerts: Vec<Fields> = serde_json::from_slice(body).ok()?;
        let firing = alerts.iter().map(|alert| alert.id(None).fingerprint()).collect();
        Some(Self { started_at, firing })
    }
}

impl ListedAlerts {
    /// Returns the writes that end the alerts which have left the list, and that confirm the others
    /// during a fix. `issues` must be older than the listing, so that the write conflicts with an
    /// alert that has just returned.
    pub fn update<'a>(
        &mut self,
        listing: &Listing,
        issues: impl Iterator<Item = &'a Issue>,
        now: Timestamp,
    ) -> Vec<Change> {
        let listed = listing.firing.iter().map(|alert| (*alert, listing.started_at));
        let mut missing = std::mem::replace(&mut self.0, listed.collect());
        missing.retain(|alert, _| !listing.firing.contains(alert));
        let has_missing = !missing.is_empty();
        let issues = issues.filter(|issue| has_missing || has_running_fix(issue));
        let is_refilled = now.duration_since(listing.started_at) >= REFILL_TIME;
        let has_ended = |id: &AlertId| {
            (missing.get(&id.fingerprint())).is_some_and(|process| is_refilled || *process == listing.started_at)
        };
        let changes = issues.filter_map(|issue| {
            let mut record = AlertRecord::of(issue)?;
            // A missing alert is remembered until its end is stored.
            let stored = record.firing.iter().map(|id| id.fingerprint());
            self.0.extend(stored.filter_map(|alert| missing.get_key_value(&alert)));
            let ended: Vec<_> = record.firing.iter().copied().filter(has_ended).collect();
            let mut listed = record.firing.iter().copied();
            let listed = listed.find(|id| listing.firing.contains(&id.fingerprint()) && is_as_severe(*id, issue));
            if listed.is_some_and(|id| record.confirm(id, issue, now)) && ended.is_empty() {
                return Some(annotate(issue, record.into_annotations(Some(issue))?));
            }
            Some(annotate(issue, record.with_ends(ended, UNLISTED, issue, now)?))
        });
        changes.collect()
    }
}
