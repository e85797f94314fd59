//! Turns the new events of an incident into deliveries, and lets [`pagers`] add those of its alerts.

mod filters;
mod notice_escalation;
mod notices;
mod pairs;
mod selection;

use self::filters::Candidate;
use crate::{
    formats::duration::later,
    incidents::record::{
        annotations,
        impact::{self, Impact, Merge},
        origin, owners, responses,
        state::State,
        status::is_open,
    },
    notifications::{
        events::{self, Event, Incident},
        pagers::{self, Pagers, is_paged},
        record::{
            self, DeliveryRecord, Entry, MAX_AGE, Phase,
            unsent::{Reason, Unsent},
        },
        routing::{self, is_pager, route::Route},
    },
    storage::{imported::imported_at, object::whole_second, stored::keys},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    notification::{DeliveryState, EventKind},
    phrase,
};
use opsdeck_resources::{Issue, IssueState, Typed as _};
use std::collections::BTreeSet;

const DELETED: &str = "The incident was deleted.";
const REPORT_TIMEOUT: SignedDuration = SignedDuration::from_millis(900);
/// The wait for the evidence of a diagnosis. The Issue has its cause from the start.
const DIAGNOSIS_TIMEOUT: SignedDuration = SignedDuration::from_secs(5);
/// The status follows the record that tells whether an incident pages at all.
const STATUS_TIMEOUT: SignedDuration = SignedDuration::from_secs(30);

/// The result of [`advance`].
#[derive(Debug)]
pub struct Advanced {
    /// The next time at which the record can change without a change of an object.
    pub next_at: Option<Timestamp>,
    /// Includes the messages for which the record gets no entry.
    pub unsent: Vec<Unsent>,
}

/// Brings the record of an incident up to date.
pub fn advance(
    record: &mut DeliveryRecord,
    incident: &Incident<'_>,
    routes: &[Route],
    pagers: &mut Pagers,
    now: Timestamp,
) -> Advanced {
    let issue = incident.issue;
    let covering = routes.iter().filter(|route| route.covers(issue));
    let (all_routes, routes) = (routes, Vec::from_iter(covering));
    let is_unheard = routes.is_empty() && (all_routes.is_empty() || Impact::of(issue).spread.is_none());
    let is_unseen = record.seen.phase == Phase::Unseen;
    let mut unsent = Vec::new();
    if routes.is_empty() && is_open(issue) {
        unsent.push(Unsent::of_incident(Reason::NoChannel));
    }
    if is_unseen && is_unheard {
        return Advanced { next_at: None, unsent };
    }
    if is_unseen && record::RECORD.read(issue).is_err() {
        unsent.push(Unsent::of_incident(Reason::UnreadableRecord));
        return Advanced { next_at: None, unsent };
    }
    if record.imported_at != imported_at(issue) {
        // The alerts and messages of a copied record belong to the original.
        record.imported_at = imported_at(issue);
        record.followers.clear();
        record.references.clear();
        record.pagers.clear();
        record.former = Default::default();
    }
    pagers::migrate(record, incident, all_routes, now);
    pagers::follow_renames(record, all_routes);
    end_outdated(record, incident, all_routes, now, &mut unsent);
    let stored = record.deliveries.iter().filter(|entry| entry.is_pending());
    let stored: BTreeSet<_> = stored.map(|entry| entry.id.clone()).collect();
    let chats = Vec::from_iter(routes.iter().copied().filter(|route| !is_paged(record, route)));
    resume_deferred(record, incident, &chats, now);
    end_former_spread(record, issue);
    let before = record.seen.clone();
    let has_buttons = routes.iter().any(|route| route.has_buttons);
    let news = events::advance(&mut record.seen, incident, has_buttons, now);
    let (mut events, next_event) = (news.events, news.next_at);
    unsent.extend(news.held_by.map(Unsent::of_incident));
    if before.is_old && !record.seen.is_old {
        // The problem has become worse, and leaves the summary of the installation.
        record.deliveries.retain(|it| !it.is_pending() || it.batch.is_none());
        record.notices.clear();
    }
    for event in &mut events {
        record.events = record.events.wrapping_add(1);
        event.audience = event.audience.or_rules(issue, &routes);
        for route in &routes {
            if !takes_event(record, event, issue, route) {
                continue;
            }
            if event.kind != EventKind::Resolved {
                add(record, event, incident, route, now, &mut unsent);
            } else if end_held_until(route, issue, now).is_none() {
                add_end(record, event, incident, route, now, &mut unsent);
            }
        }
    }
    let next_end = add_held_ends(record, incident, &chats, now, &mut unsent);
    let owner = owners::of_incident(issue).map(str::to_owned);
    if std::mem::replace(&mut record.owner, owner) != record.owner && !is_unseen {
        tell_new_owner(record, incident, &chats, now, &mut unsent);
    }
    let next_notice = notices::advance(record, incident, all_routes, &pagers.holders, now);
    let levels = notice_escalation::advance(record, incident, all_routes, &pagers.holders, now);
    let is_start_in_chat = |entry: &&mut Entry| entry.is_start() && entry.is_pending() && !stored.contains(&entry.id);
    if impact::is_old(issue) {
        for entry in record.deliveries.iter_mut().filter(is_start_in_chat) {
            (entry.batch, entry.held_until) = (Some(pagers.installation(&entry.channel, now)), None);
            unsent.push(Unsent::of_entry(entry, Reason::InInstallationSummary));
        }
    }
    let inputs = pagers::Inputs {
        incident,
        before: &before,
        routes: all_routes,
        notice_calls: &levels.calls,
        now,
    };
    let next_page = pagers.advance(record, &inputs, &mut unsent);
    pairs::release(record, incident, &events, &routes, now);
    // The incidents of the past stay as they are. An open one needs a record to compare with.
    if is_unseen && !is_open(issue) && record.deliveries.is_empty() && !record.seen.is_silenced {
        *record = DeliveryRecord::default();
    }
    note_scopes(record, issue, all_routes);
    record.trim(issue);
    pagers.holders.set(issue, record);
    let next_change = |entry: &Entry| match entry.state {
        DeliveryState::Pending => entry.held_until.or(Some(later(entry.at, MAX_AGE))),
        _ if entry.is_deferred() => entry.retry_at.max(responses::snoozed_until(issue, now)),
        _ => None,
    };
    let timers = [next_event, next_end, next_notice, levels.next_at, next_page]
        .into_iter()
        .flatten();
    let next_at = record.deliveries.iter().filter_map(next_change).chain(timers).min();
    Advanced { next_at, unsent }
}

/// Stores whose channels were told, because a share must count only the pages for its own team.
fn note_scopes(record: &mut DeliveryRecord, issue: &Issue, routes: &[Route]) {
    for route in routes.iter().filter(|route| route.policy.is_none()) {
        if let Some(namespaces) = &route.namespaces
            && record.deliveries.iter().any(|entry| entry.channel == route.id)
            && Impact::of(issue).spread.is_some()
        {
            record.scopes.insert(route.id.clone(), namespaces.clone());
        }
    }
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
    record.seen.phase != Phase::Closed || record.is_awaited() || record.seen.notes.has_news(issue, now)
}

/// Returns how long the first message may wait, if a controller of Opsdeck has opened an incident
/// and is about to describe it.
pub fn report_timeout(issue: &Issue, has_insight: bool) -> Option<SignedDuration> {
    let is_new = issue.annotation(keys::DELIVERIES).is_none() && is_open(issue);
    let gets_no_insight = matches!(
        origin::cause(issue),
        Some(origin::SLO_CAUSE | origin::WRITE_OUTAGE_CAUSE | origin::LOST_STATE_CAUSE)
    );
    let is_described = issue.status.is_some() && (has_insight || gets_no_insight);
    let timeout = match (annotations::first_cause(issue), &issue.status) {
        (None, _) => REPORT_TIMEOUT,
        (Some(_), None) => STATUS_TIMEOUT,
        (Some(_), Some(_)) => DIAGNOSIS_TIMEOUT,
    };
    (is_new && origin::cause(issue).is_some() && !is_described).then_some(timeout)
}

/// Returns a resolved copy of a deleted incident, so that its channels get the end.
pub fn as_deleted(issue: &Issue, now: Timestamp) -> Issue {
    let mut copy = issue.clone();
    if is_open(issue) {
        let status = copy.status.get_or_insert_default();
        (status.state, status.resolved_at) = (IssueState::Resolved, Some(now));
        status.resolution = DELETED.into();
    }
    // No diagnosis updates the copy. A lasting root gets a new Issue before its notices end.
    let mut impact = Impact {
        merge: None,
        is_repaired: true,
        ..Impact::of(issue)
    };
    if let Some(spread) = &mut impact.spread {
        spread.ended_at.get_or_insert(now);
    }
    let record = impact::RECORD
        .write(issue, &impact)
        .map(|text| (keys::IMPACT.to_owned(), text));
    copy.metadata.annotations.get_or_insert_default().extend(record);
    copy
}

/// Returns whether a channel gets messages for events such as this one. A pager gets none. A webhook
/// that pages gets those that neither open, acknowledge nor end an alert.
fn takes_event(record: &DeliveryRecord, event: &Event, issue: &Issue, route: &Route) -> bool {
    if !is_paged(record, route) {
        return true;
    }
    let pager = record.pagers.get(&route.id).filter(|pager| !pager.is_notice);
    let has_alert = pager.is_some_and(|pager| pager.alerts().any(|alert| !alert.is_unknown(event.at)));
    match event.kind {
        _ if is_pager(&route.kind) => false,
        EventKind::Acknowledged => false,
        // The rules can select only the end.
        EventKind::Resolved => pager.is_none() && !routing::selects_start(route, issue),
        // The end of the automatic repair opens no further alert, but the receiver can wait for it.
        EventKind::Escalated if event.subject.is_incident() => has_alert,
        kind => !routing::opens_alert(kind, &event.state),
    }
}

/// Returns the time before which a channel is not told the end of a closed incident.
fn end_held_until(route: &Route, issue: &Issue, now: Timestamp) -> Option<Timestamp> {
    // The channel of a team does not get the root, so the merged incident stands for it.
    let is_of_team = route.namespaces.is_some() || route.rules.iter().all(|rule| !rule.namespaces.is_empty());
    let misses_root = |merge: Merge| (is_of_team && merge.is_foreign) || !route.owners.is_empty();
    let is_held = routing::pages(route) || Impact::of(issue).merge.is_some_and(misses_root);
    is_held.then(|| impact::alert_ends_at(issue))?.filter(|at| now < *at)
}

fn add_end(
    record: &mut DeliveryRecord,
    event: &Event,
    incident: &Incident<'_>,
    route: &Route,
    now: Timestamp,
    unsent: &mut Vec<Unsent>,
) {
    add(record, event, incident, route, now, unsent);
    record.followers.remove(&route.id);
}

/// Tells the chats of an end that was held back. Returns the time of the next such end.
fn add_held_ends(
    record: &mut DeliveryRecord,
    incident: &Incident<'_>,
    routes: &[&Route],
    now: Timestamp,
    unsent: &mut Vec<Unsent>,
) -> Option<Timestamp> {
    if is_open(incident.issue) {
        return None;
    }
    let is_on = |id: &String| routes.iter().any(|route| route.id == *id);
    record.followers.retain(is_on);
    let is_waiting = |route: &&&Route| record.followers.contains(&route.id);
    let mut times = Vec::new();
    let waiting: Vec<_> = routes.iter().filter(is_waiting).collect();
    for route in waiting {
        if let Some(until) = end_held_until(route, incident.issue, now) {
            times.push(until.min(later(now, MAX_AGE)));
        } else {
            record.events = record.events.wrapping_add(1);
            let event = Event::delayed(EventKind::Resolved, incident.issue, now);
            add_end(record, &event, incident, route, now, unsent);
        }
    }
    times.into_iter().min()
}

/// Sends the start of an incident that has got its owner later, such as that of an alert.
fn tell_new_owner(
    record: &mut DeliveryRecord,
    incident: &Incident<'_>,
    routes: &[&Route],
    now: Timestamp,
    unsent: &mut Vec<Unsent>,
) {
    let lasts = State::of(incident.issue).needs_person() && !record.seen.is_old && !record.seen.is_silenced;
    for route in routes.iter().filter(|route| lasts && !route.owners.is_empty()) {
        if !record.followers.contains(&route.id) && !record.has_start(&route.id) {
            record.events = record.events.wrapping_add(1);
            let event = Event::delayed(EventKind::Opened, incident.issue, now);
            add(record, &event, incident, route, now, unsent);
        }
    }
}

/// Lets a problem that has spread anew be announced as reopened.
fn end_former_spread(record: &mut DeliveryRecord, issue: &Issue) {
    let renewed_at = Impact::of(issue).renewed_at();
    if renewed_at <= record.seen.renewed_at {
        return;
    }
    record.seen.renewed_at = renewed_at;
    record.notices.clear();
    record.has_told_acknowledgement = false;
    if record.seen.phase == Phase::Open && is_open(issue) {
        record.seen.phase = Phase::Closed;
    }
}

fn add(
    record: &mut DeliveryRecord,
    event: &Event,
    incident: &Incident<'_>,
    route: &Route,
    now: Timestamp,
    unsent: &mut Vec<Unsent>,
) {
    let mut entry = Entry {
        subject: event.subject.clone(),
        incident_state: event.state.clone(),
        ..record.entry(event.kind, incident.issue, route, event.at)
    };
    // The other messages to a webhook have the name under which its alert will end.
    let alert = record.pagers.get(&route.id).and_then(|pager| pager.alert.as_ref());
    let own = incident.own_key(record);
    entry.alert = alert.map(|alert| alert.key.clone()).filter(|key| key.is_suffixed(&own));
    let candidate = Candidate {
        entry: &entry,
        event: Some(event),
        route: Some(route),
        incident,
        record,
        now,
    };
    let reason = candidate.reason();
    if let Some(reason) = &reason {
        unsent.push(Unsent::of_entry(&entry, reason.clone()));
    }
    let is_told = match reason {
        None => {
            // The end of a page passes at any age, and gets the full time for its retries.
            if event.at < whole_second(route.since) || now.duration_since(event.at) >= MAX_AGE {
                entry.at = whole_second(now);
            }
            pairs::enqueue(record, entry, route, now);
            true
        }
        Some(reason @ (Reason::Snoozed | Reason::Throttled { .. })) => {
            withhold(&mut entry, &reason, now);
            record.deliveries.push(entry);
            false
        }
        Some(Reason::Merged) => true,
        // The record is small, so it lacks the messages that the channel was never meant to get.
        Some(_) => false,
    };
    if is_told && !is_paged(record, route) && selection::follows(route, event, incident.issue) {
        record.followers.insert(route.id.clone());
    }
}

/// Queues the deferred starts whose snooze or throttle has ended, and drops the outdated ones.
fn resume_deferred(record: &mut DeliveryRecord, incident: &Incident<'_>, routes: &[&Route], now: Timestamp) {
    let issue = incident.issue;
    let is_silenced = incident.silences.until(issue, now).is_some();
    let is_snoozed = responses::snoozed_until(issue, now).is_some();
    let mut resumed = Vec::new();
    record.deliveries.retain_mut(|entry| {
        if !entry.is_deferred() {
            return true;
        }
        let is_outdated = is_silenced || !is_open(issue);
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
        (entry.at, entry.severity) = (whole_second(now), Some(issue.spec.severity.clone()));
        pairs::enqueue(record, entry, route, now);
    }
}

/// Ends the pending deliveries that must not be sent any more.
fn end_outdated(
    record: &mut DeliveryRecord,
    incident: &Incident<'_>,
    routes: &[Route],
    now: Timestamp,
    unsent: &mut Vec<Unsent>,
) {
    let reason = |entry: &Entry| {
        let candidate = Candidate {
            entry: Some(entry).filter(|entry| entry.is_pending())?,
            event: None,
            route: routes
                .iter()
                .find(|route| route.id == entry.channel && (entry.is_notice || route.covers(incident.issue))),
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
            unsent.push(Unsent::of_entry(entry, reason));
        }
    }
}

fn withhold(entry: &mut Entry, reason: &Reason, now: Timestamp) {
    match reason {
        Reason::Snoozed => entry.defer(reason.phrase(), now),
        Reason::Throttled { until, .. } => entry.defer(reason.phrase(), *until),
        Reason::TooOld => {
            let message = phrase!("{reason} {}", entry.message);
            entry.end(DeliveryState::Failed, message.trim_end());
        }
        _ => entry.end(DeliveryState::Skipped, reason.phrase()),
    }
}
