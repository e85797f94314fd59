//! Tells a team that a problem outside its namespace affects its workloads.
//!
//! A notice rests only on the signed [`Impact`], so the owner of the root can neither write nor
//! stop it, and it has no details of other namespaces.

use crate::{
    formats::duration::later,
    incidents::{
        lifecycle::{RECOVERY_TIME, imported::is_unconfirmed},
        record::{
            correction,
            impact::{self, HEALTHY_TIME, Impact},
            responses,
        },
    },
    notifications::{
        events::{
            Incident,
            affected::{is_attended, key, outage, problem, selected, wants_end},
        },
        pacing::is_read_by_people,
        pagers::{Holders, is_paged},
        record::{DeliveryRecord, Entry, alert::AlertKey},
        routing::{pages, problem::RoutedProblem, route::Route, selects_start},
    },
};
use jiff::Timestamp;
use opsdeck_api::notification::EventKind;
use opsdeck_resources::{Issue, ResourceRef};

/// Adds the notices that are due. Returns the time of the next one.
pub(super) fn advance(
    record: &mut DeliveryRecord,
    incident: &Incident<'_>,
    routes: &[Route],
    holders: &Holders,
    now: Timestamp,
) -> Option<Timestamp> {
    let issue = incident.issue;
    let spread = Impact::of(issue).spread.filter(|_| !is_unconfirmed(issue));
    (record.notices).retain(|id, _| {
        spread.is_some() && (routes.iter().any(|route| route.id == *id) || record.pagers.contains_key(id))
    });
    let (spread, mut next_times) = (spread?, Vec::new());
    // The Issue gets a higher severity one write after its record, unless a person has lowered it.
    let mut root = RoutedProblem::from(issue);
    if correction::is_worse(&spread.severity, issue) {
        root.severity = &spread.severity;
    }
    if spread.ended_at.is_none() {
        tell_acknowledgement(record, issue, routes, now);
    }
    for route in routes {
        let is_told = record.notices.contains_key(&route.id);
        let wait = if pages(route) { HEALTHY_TIME } else { RECOVERY_TIME };
        match outage(&spread, route).ended_at.map(|at| later(at, wait)) {
            Some(at) if is_told && now < at => next_times.push(at),
            Some(_) if is_told => end(record, issue, route, now),
            None if !is_told && !record.seen.is_silenced => {
                let gets_root = route.covers(issue) && selects_start(route, root);
                let knows = gets_root || knows_outage(record, incident, route, holders);
                let is_heard = |object: &ResourceRef| {
                    let effect = incident.silences.on_problem(object, None, now);
                    next_times.extend(effect.changes_at);
                    let lowered = effect.lowered(&spread.severity);
                    let own = RoutedProblem {
                        severity: lowered.as_ref().unwrap_or(&spread.severity),
                        ..problem(&spread, object)
                    };
                    effect.silenced.is_none() && selects_start(route, own)
                };
                if !knows && selected(&spread, route).iter().any(is_heard) {
                    tell(record, EventKind::Opened, issue, route, holders, now);
                }
            }
            _ => {}
        }
    }
    // The first notices say themselves whether the cause is acknowledged.
    record.has_told_acknowledgement =
        !record.notices.is_empty() && (record.has_told_acknowledgement || is_attended(issue));
    next_times.into_iter().min()
}

/// Tells the chats that somebody works on the cause. That happens once, so that the owner of the
/// root cannot flood other teams. An alert keeps ringing, so a pager or a webhook gets nothing.
fn tell_acknowledgement(record: &mut DeliveryRecord, issue: &Issue, routes: &[Route], now: Timestamp) {
    if record.has_told_acknowledgement || !is_attended(issue) {
        return;
    }
    for route in routes {
        if let Some(alert) = record.notices.get(&route.id).cloned()
            && is_read_by_people(&route.kind)
        {
            add(record, EventKind::Acknowledged, alert, issue, route, now);
        }
    }
}

/// Returns whether a channel has the root, or is a chat that has one of its merged incidents. A
/// pager continues the alert of such an incident with the notice.
pub(super) fn knows_outage(record: &DeliveryRecord, incident: &Incident<'_>, route: &Route, holders: &Holders) -> bool {
    let has_merged = || {
        let mut told = incident.merged.iter().filter(|it| holders.has_told(it, &route.id));
        told.any(|it| !impact::is_old(it) && responses::is_of_present_spread(incident.issue, it))
    };
    record.follows(&route.id) || (!is_paged(record, route) && has_merged())
}

/// Notes that a channel gets the notice. A chat gets a message, and the alert of a pager follows
/// from the note.
pub(super) fn tell(
    record: &mut DeliveryRecord,
    kind: EventKind,
    issue: &Issue,
    route: &Route,
    holders: &Holders,
    now: Timestamp,
) {
    let new = || key(issue, route);
    let alert = record.notices.entry(route.id.clone()).or_insert_with(new).clone();
    // The successor of a deleted root continues its notices. An escalation is news.
    let is_continued = kind == EventKind::Opened && holders.is_held_by_others(&route.id, &alert, issue);
    if !is_continued && !is_paged(record, route) {
        add(record, kind, alert, issue, route, now);
    }
}

fn end(record: &mut DeliveryRecord, issue: &Issue, route: &Route, now: Timestamp) {
    let is_wanted = !is_paged(record, route) && wants_end(issue, route);
    if let Some(alert) = record.notices.remove(&route.id)
        && is_wanted
    {
        add(record, EventKind::Resolved, alert, issue, route, now);
    }
}

fn add(record: &mut DeliveryRecord, kind: EventKind, alert: AlertKey, issue: &Issue, route: &Route, now: Timestamp) {
    let entry = Entry {
        alert: Some(alert),
        is_notice: true,
        ..record.next_entry(kind, issue, route, now)
    };
    record.deliveries.push(entry);
}
