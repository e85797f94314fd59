//! Makes every trigger, acknowledgement and resolve of an alert, from the present state alone.
//!
//! A policy is created while `shop/web` is down. No event follows, and yet its pager must ring. So
//! each reconciliation asks again whether a rule or one of the [`calls`] selects the pager, whether
//! the incident needs a person ([`need`]), and what follows for the stored alert ([`table`]). No
//! outage is ever added to a sent alert, because somebody can have acknowledged that in the pager.

mod alerts;
mod calls;
mod entries;
mod headline;
mod holders;
mod inheritance;
mod limit;
pub mod memory_keys;
mod migration;
mod need;
mod requests;
pub mod ringing;
pub mod table;

pub(crate) use calls::Call;
pub use {
    holders::{Holders, IncidentKey},
    migration::migrate,
    need::Need,
    requests::Request,
};

use self::{alerts::Alerts, entries::Entries, limit::PageLimit, need::Situation};
use crate::{
    incidents::{
        lifecycle::imported::is_unconfirmed,
        record::{
            impact::Impact,
            responses,
            status::{closed_at, is_open},
        },
    },
    notifications::{
        events::{self, Incident},
        record::{
            DeliveryRecord, MAX_AGE, Phase, Seen,
            alert::{Batch, Pager},
            open_keys::OpenKeys,
            unsent::{Reason, Unsent},
        },
        reminder::Audience,
        routing::{pages, route::Route, selects_start, why_no_start},
    },
    storage::object::whole_second,
};
use jiff::Timestamp;
use opsdeck_api::notification::EventKind;
use std::collections::BTreeMap;

/// The state from which the alerts of one incident follow.
pub(crate) struct Inputs<'a> {
    pub incident: &'a Incident<'a>,
    /// The state of the incident at the last reconciliation.
    pub before: &'a Seen,
    /// All channels that are on.
    pub routes: &'a [Route],
    /// The escalations of affected teams, by the id of the channel.
    pub notice_calls: &'a BTreeMap<String, Call>,
    pub now: Timestamp,
}

/// The knowledge of a leader about the alerts of all incidents.
#[derive(Debug, Default)]
pub struct Pagers {
    pub holders: Holders,
    pub open_keys: OpenKeys,
    /// Set while all incidents are only in memory. See [`memory_keys`].
    pub memory_mark: Option<Timestamp>,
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

    /// Brings the alerts of an incident up to date. Returns the time of the next step.
    pub(crate) fn advance(
        &mut self,
        record: &mut DeliveryRecord,
        inputs: &Inputs<'_>,
        unsent: &mut Vec<Unsent>,
    ) -> Option<Timestamp> {
        let (incident, issue, now) = (inputs.incident, inputs.incident.issue, inputs.now);
        let paged = Vec::from_iter(inputs.routes.iter().filter(|route| is_paged(record, route)));
        let is_covered = |route: &Route| route.covers(issue);
        let covering = Vec::from_iter(inputs.routes.iter().filter(|route| is_covered(route)));
        let all_calls = if paged.iter().any(|route| is_covered(route)) {
            calls::of_incident(incident, &record.seen, &covering, now)
        } else {
            Vec::new()
        };
        let mut times = Vec::new();
        for route in paged {
            let mut calls = Vec::new();
            let mut is_selected = false;
            // The channel of a tenant must learn nothing about an Issue that it does not cover.
            if is_covered(route) {
                migration::adopt_from_operator(record, inputs, route);
                calls.extend(all_calls.iter().filter(|call| call.selects(route, issue)).cloned());
                is_selected = !calls.is_empty() || calls::is_selected_by_rules(route, issue);
            }
            let stored = record.pagers.remove(&route.id);
            let stored = stored.filter(|pager| pager.is_notice || is_covered(route));
            let is_new = stored.is_none();
            let starts = is_selected && can_start(record, inputs, route);
            let Some(mut pager) = choose_subject(record, stored, route, starts) else {
                if is_covered(route) && !is_selected && is_open(issue) {
                    unsent.extend(why_no_start(route, issue).map(|mismatch| Unsent {
                        channel: Some(route.id.clone()),
                        event: Some(EventKind::Opened),
                        reason: Reason::NotSelected(mismatch),
                    }));
                }
                continue;
            };
            let situation = Situation::of(incident, record, (route, &pager), is_selected, now);
            if pager.is_notice {
                calls = Vec::from_iter(inputs.notice_calls.get(&route.id).cloned());
            } else if is_selected && !selects_start(route, issue) {
                pager.called_in = Some(situation.outage.opened_at);
            }
            pager.is_owed_end |= calls.iter().any(|call| call.audience != Audience::Rules);
            let entries = Entries {
                is_owed_end: pager.is_owed_end,
                inputs,
                route,
                is_notice: pager.is_notice,
                record,
                unsent,
            };
            let alerts = Alerts {
                entries,
                pagers: self,
                pager,
                is_new,
                situation,
                calls,
            };
            times.extend(alerts.advance());
        }
        times.extend(forget_lost_channels(record, incident, inputs.routes, now));
        times.into_iter().min()
    }

    fn limit(&mut self, channel: &str) -> &mut PageLimit {
        self.limits.entry(channel.to_owned()).or_default()
    }
}

/// Returns whether a pager that selects an incident may learn of it now.
fn can_start(record: &DeliveryRecord, inputs: &Inputs<'_>, route: &Route) -> bool {
    let issue = inputs.incident.issue;
    if record.seen.is_silenced || is_unconfirmed(issue) {
        return false;
    }
    if is_open(issue) {
        return responses::snoozed_until(issue, inputs.now).is_none();
    }
    // An incident can merge into its root before anybody is paged, and a pager that does not get the
    // root still needs it. The incidents of the past stay as they are.
    let was_on = whole_second(route.since) <= events::opened_at(issue);
    let is_recent = inputs.now.duration_since(events::opened_at(issue)) < MAX_AGE;
    inputs.before.phase == Phase::Unseen && was_on && is_recent
}

/// Returns the state of a pager that gets the incident itself, or else the notice that its
/// workloads are affected. None if it gets neither.
fn choose_subject(record: &mut DeliveryRecord, stored: Option<Pager>, route: &Route, starts: bool) -> Option<Pager> {
    let has_notice = record.notices.contains_key(&route.id);
    // The owner of a root cannot end a notice by closing its incident.
    if starts && (record.seen.phase == Phase::Open || !has_notice) {
        record.notices.remove(&route.id);
        return Some(Pager {
            is_notice: false,
            ..stored.unwrap_or_default()
        });
    }
    let new_notice = has_notice.then(|| Pager {
        is_notice: true,
        ..Pager::default()
    });
    stored.or(new_notice)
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
        record.notices.remove(&id);
    }
    None
}
