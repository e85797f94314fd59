//! Makes every trigger, acknowledgement and resolve of an alert.
//!
//! Events, rules and filters decide whether a pager is told of an incident. From then on,
//! [`need`] says whether the incident needs a person, and [`table`] what follows for its alert. No
//! outage is ever added to a sent alert, because somebody can have acknowledged that in the pager.

mod holders;
mod limit;
mod migration;
mod need;
mod requests;
mod shares;
mod table;

pub use {
    holders::{Holders, IncidentKey},
    migration::migrate,
    need::Need,
    requests::Request,
    table::{Step, step},
};

use self::{limit::PageLimit, shares::Share};
use crate::{
    incidents::{impact::Impact, status::closed_at},
    notifications::{
        events::Incident,
        record::{DeliveryRecord, Entry, MAX_AGE, alert::Batch, open_keys::OpenKeys, unsent::Unsent},
        routing::{
            pages,
            route::{Route, covers},
        },
    },
};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// The knowledge of a leader about the alerts of all incidents.
#[derive(Debug, Default)]
pub struct Pagers {
    pub holders: Holders,
    pub open_keys: OpenKeys,
    /// By the id of the channel.
    limits: BTreeMap<String, PageLimit>,
    /// By channel and key, the time and the incident of the last repetition.
    repeated_summaries: BTreeMap<(String, String), (Timestamp, IncidentKey)>,
}

impl Pagers {
    /// Keeps the limits, because a storm can slow the API server so much that the same replica
    /// loses and regains the Lease.
    pub fn end_term(&mut self) {
        self.holders = Holders::default();
    }

    pub fn retain_channels(&mut self, routes: &[Route]) {
        self.limits.retain(|id, _| routes.iter().any(|route| route.id == *id));
    }

    /// Returns the summary that gets the problems from before the installation.
    pub(crate) fn installation(&mut self, channel: &str, now: Timestamp) -> Batch {
        self.limit(channel).installation(now)
    }

    /// Replaces the new triggers of the events by the entries that the table asks for. `stored`
    /// has the ids of the other entries. Returns the time of the next step.
    pub(crate) fn advance(
        &mut self,
        record: &mut DeliveryRecord,
        stored: &BTreeSet<String>,
        (incident, routes): (&Incident<'_>, &[Route]),
        unsent: &mut Vec<Unsent>,
        now: Timestamp,
    ) -> Option<Timestamp> {
        let mut times = Vec::new();
        for route in routes {
            if !is_paged(record, route) {
                continue;
            }
            let is_call = |it: &mut Entry| it.channel == route.id && it.is_pending() && it.is_trigger();
            let calls = record
                .deliveries
                .extract_if(.., |it| is_call(it) && !stored.contains(&it.id));
            let calls: Vec<_> = calls.collect();
            if calls.is_empty() {
                migration::adopt(record, incident, route, now);
            }
            let pager = record.pagers.remove(&route.id);
            // The channel of a tenant must learn nothing more about an Issue that it does not
            // cover.
            let is_covered = covers(route.namespace.as_deref(), incident.issue);
            let pager = pager.filter(|pager| pager.is_notice || is_covered);
            record.followers.retain(|id| is_covered || *id != route.id);
            if pager.is_some() || !calls.is_empty() {
                let share = Share {
                    pagers: self,
                    record,
                    incident,
                    route,
                    pager: pager.unwrap_or_default(),
                    unsent,
                    now,
                };
                times.extend(share.advance(&calls));
            }
        }
        times
            .into_iter()
            .chain(forget_lost_channels(record, incident, routes, now))
            .min()
    }

    fn limit(&mut self, channel: &str) -> &mut PageLimit {
        self.limits.entry(channel.to_owned()).or_default()
    }
}

/// Returns whether the table decides about the alert of a channel. A webhook keeps its alert when
/// its rules change.
pub(crate) fn is_paged(record: &DeliveryRecord, route: &Route) -> bool {
    pages(route) || record.pagers.contains_key(&route.id)
}

/// Moves each alert whose channel is gone to a channel with the same settings.
pub(crate) fn follow_renames(record: &mut DeliveryRecord, routes: &[Route]) {
    let is_gone = |id: &String| routes.iter().all(|route| route.id != *id);
    let gone: Vec<_> = record.pagers.keys().filter(|id| is_gone(id)).cloned().collect();
    for former in gone {
        let settings = &record.pagers[&former].settings;
        let is_heir =
            |it: &&Route| !settings.is_empty() && it.settings == *settings && !record.pagers.contains_key(&it.id);
        let Some(heir) = routes.iter().find(is_heir) else {
            continue;
        };
        if let Some(pager) = record.pagers.remove(&former) {
            record.pagers.insert(heir.id.clone(), pager);
        }
        if let Some(key) = record.notices.remove(&former) {
            record.notices.insert(heir.id.clone(), key);
        }
        if record.followers.remove(&former) {
            record.followers.insert(heir.id.clone());
        }
    }
}

/// The alert of a channel that is off waits for that channel, but not for ever. Returns the end of
/// that wait.
fn forget_lost_channels(
    record: &mut DeliveryRecord,
    incident: &Incident<'_>,
    routes: &[Route],
    now: Timestamp,
) -> Option<Timestamp> {
    if record.pagers.is_empty() {
        return None;
    }
    let deadline = closed_at(incident.issue)?.checked_add(MAX_AGE).ok()?;
    if now < deadline {
        return Some(deadline);
    }
    let impact = Impact::of(incident.issue);
    if impact.is_merged() || impact.affects_other_tenants() {
        return None;
    }
    let lost = record
        .pagers
        .extract_if(.., |id, _| routes.iter().all(|route| route.id != *id));
    for (id, _) in lost {
        record.followers.remove(&id);
        record.notices.remove(&id);
    }
    None
}
