//! Turns the new events of an incident into deliveries.

use super::{
    events::{self, Event, Incident, Phase},
    filters::{Candidate, Reason},
    merging,
    record::{self, DeliveryRecord, Entry},
    routing::{self, is_pager},
    timing::MAX_AGE,
};
use crate::{
    duration::later,
    imported::imported_at,
    incidents::{status::is_open, triage},
    object::{uid, whole_second},
    origin,
    reminder::Audience,
    route::{self, Route, message_id},
    stored::keys,
};
use jiff::Timestamp;
use opsdeck_api::notification::{DeliveryState, EventKind};
use opsdeck_resources::{Issue, IssueState, Typed as _};

const DELETED: &str = "The incident was deleted.";

/// Brings the record of an incident up to date. Returns the next time at which it can change
/// without a change of an object.
pub fn advance(
    record: &mut DeliveryRecord,
    incident: &Incident<'_>,
    routes: &[Route],
    now: Timestamp,
) -> Option<Timestamp> {
    let issue = incident.issue;
    let covering = routes
        .iter()
        .filter(|route| route::covers(route.namespace.as_deref(), issue));
    let routes: Vec<_> = covering.collect();
    let is_unseen = record.seen.phase == Phase::Unseen;
    if is_unseen && (routes.is_empty() || record::RECORD.read(issue).is_err()) {
        return None;
    }
    if record.imported_at != imported_at(issue) {
        // The alerts and messages of a copied record belong to the original.
        record.imported_at = imported_at(issue);
        record.followers.clear();
        record.references.clear();
    }
    end_outdated(record, incident, &routes, now);
    resume_deferred(record, issue, &routes, now);
    let has_buttons = routes.iter().any(|route| route.has_buttons);
    let (mut events, next_event) = events::advance(&mut record.seen, incident, has_buttons, now);
    for event in &mut events {
        record.events = record.events.wrapping_add(1);
        // A misspelled channel must not end an escalation unnoticed.
        if !routes.iter().any(|route| routing::is_named(route, &event.audience)) {
            event.audience = Audience::Rules;
        }
        for route in &routes {
            add(record, event, incident, route, now);
        }
        if event.kind == EventKind::Resolved {
            record.followers.clear();
        }
    }
    merging::release(record, incident, &events, &routes, now);
    // The incidents of the past stay as they are. An open one needs a record to compare with.
    if is_unseen && !is_open(issue) && record.deliveries.is_empty() {
        *record = DeliveryRecord::default();
    }
    record.trim(issue);
    let next_change = |entry: &Entry| match entry.state {
        DeliveryState::Pending => entry.held_until.or(Some(later(entry.at, MAX_AGE))),
        _ if entry.is_deferred() => entry.retry_at.max(triage::snoozed_until(issue, now)),
        _ => None,
    };
    record.deliveries.iter().filter_map(next_change).chain(next_event).min()
}

/// Returns false if [`advance`] has nothing to do for an incident whose plans are unchanged.
pub fn can_have_news(issue: &Issue, now: Timestamp) -> bool {
    if is_open(issue) {
        return true;
    }
    if issue.annotation(keys::DELIVERIES).is_none() {
        let ended_at = events::resolved_at(issue).unwrap_or(issue.created_or_zero());
        return now.duration_since(ended_at) <= MAX_AGE;
    }
    let record = DeliveryRecord::of(issue);
    record.seen.phase != Phase::Closed || record.is_awaited()
}

/// Returns whether a controller of Opsdeck has opened an incident, and is about to describe it.
pub fn awaits_report(issue: &Issue, has_insight: bool) -> bool {
    let is_new = issue.annotation(keys::DELIVERIES).is_none() && is_open(issue);
    let is_described = issue.status.is_some() && (has_insight || origin::cause(issue) == Some(origin::SLO_CAUSE));
    is_new && origin::cause(issue).is_some() && !is_described
}

/// Returns a resolved copy of a deleted incident, so that its channels get the end.
pub fn as_deleted(issue: &Issue, now: Timestamp) -> Issue {
    let mut copy = issue.clone();
    if is_open(issue) {
        let status = copy.status.get_or_insert_default();
        (status.state, status.resolved_at) = (IssueState::Resolved, Some(now));
        status.resolution = DELETED.into();
    }
    copy
}

fn add(record: &mut DeliveryRecord, event: &Event, incident: &Incident<'_>, route: &Route, now: Timestamp) {
    let identity = format!(
        "{}/{}/{:?}/{}",
        uid(incident.issue),
        record.events,
        event.kind,
        route.id
    );
    let mut entry = Entry {
        id: message_id(&identity),
        event: event.kind,
        subject: event.subject.clone(),
        at: event.at,
        incident_state: event.state.clone(),
        channel: route.id.clone(),
        kind: route.kind.clone(),
        state: DeliveryState::Pending,
        attempts: 0,
        attempted_at: None,
        retry_at: None,
        held_until: None,
        message: String::new(),
    };
    let candidate = Candidate {
        entry: &entry,
        event: Some(event),
        route: Some(route),
        incident,
        record,
        now,
    };
    let is_told = match candidate.reason() {
        None => {
            // The end of a page passes at any age, and gets the full time for its retries.
            if event.at < whole_second(route.since) || now.duration_since(event.at) >= MAX_AGE {
                entry.at = whole_second(now);
            }
            merging::enqueue(record, entry, route, now);
            true
        }
        Some(reason @ (Reason::Snoozed | Reason::Throttled { .. })) => {
            withhold(&mut entry, &reason, now);
            record.deliveries.push(entry);
            false
        }
        Some(Reason::Merged) => true,
        Some(Reason::SentByOperator) => is_pager(&route.kind),
        // The record is small, so it lacks the messages that the channel was never meant to get.
        Some(_) => false,
    };
    if is_told && routing::follows(route, event, incident.issue) {
        record.followers.insert(route.id.clone());
    }
}

/// Queues the deferred starts whose snooze or throttle has ended, and drops the outdated ones.
fn resume_deferred(record: &mut DeliveryRecord, issue: &Issue, routes: &[&Route], now: Timestamp) {
    let is_snoozed = triage::snoozed_until(issue, now).is_some();
    let mut resumed = Vec::new();
    record.deliveries.retain_mut(|entry| {
        if !entry.is_deferred() {
            return true;
        }
        let is_outdated = !is_open(issue) || (is_pager(&entry.kind) && triage::is_acknowledged(issue));
        let route = routes.iter().find(|route| route.id == entry.channel);
        match route.filter(|_| !is_outdated && imported_at(issue) <= Some(entry.at)) {
            None => entry.retry_at = None,
            Some(_) if is_snoozed || entry.retry_at > Some(now) => {}
            Some(route) => {
                resumed.push((entry.clone(), *route));
                return false;
            }
        }
        true
    });
    for (mut entry, route) in resumed {
        if routing::wants_end(route, issue) {
            record.followers.insert(route.id.clone());
        }
        entry.at = whole_second(now);
        merging::enqueue(record, entry, route, now);
    }
}

/// Ends the pending deliveries that must not be sent any more.
fn end_outdated(record: &mut DeliveryRecord, incident: &Incident<'_>, routes: &[&Route], now: Timestamp) {
    let reason = |entry: &Entry| {
        let candidate = Candidate {
            entry: Some(entry).filter(|entry| entry.is_pending())?,
            event: None,
            route: routes.iter().copied().find(|route| route.id == entry.channel),
            incident,
            record,
            now,
        };
        candidate.reason()
    };
    let reasons: Vec<_> = record.deliveries.iter().map(reason).collect();
    for (entry, reason) in record.deliveries.iter_mut().zip(reasons) {
        if let Some(reason) = reason {
            withhold(entry, &reason, now);
        }
    }
}

fn withhold(entry: &mut Entry, reason: &Reason, now: Timestamp) {
    match reason {
        Reason::Snoozed => entry.defer(reason.to_string(), now),
        Reason::Throttled { until, .. } => entry.defer(reason.to_string(), *until),
        Reason::TooOld => {
            let message = format!("{reason} {}", entry.message);
            entry.end(DeliveryState::Failed, message.trim_end().into());
        }
        _ => entry.end(DeliveryState::Skipped, reason.to_string()),
    }
}
