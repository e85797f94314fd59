//! Continues the alerts of earlier releases and of the ChatCLI operator under their keys.
//!
//! Such an alert gets the present outage, so an upgrade pages nobody.

use super::{Inputs, need::Situation, table::REPEAT_INTERVAL};
use crate::{
    formats::duration::later,
    incidents::record::status::CLOSED_STATES,
    notifications::{
        events::{self, Incident, OPERATOR_STATE},
        record::{
            DeliveryRecord, Entry,
            alert::{AlertKey, AlertState, Pager, PagerAlert},
        },
        routing::{has_rule, is_pager, pages, route::Route, selects_start},
    },
    storage::{imported, object::whole_second},
};
use jiff::Timestamp;
use opsdeck_api::notification::EventKind;
use opsdeck_resources::{IssueState, Typed as _};
use std::mem;

/// Brings a stored record into the present form. A channel that is off has its turn later.
pub fn migrate(record: &mut DeliveryRecord, incident: &Incident<'_>, routes: &[Route], now: Timestamp) {
    // Such an entry would change a sent alert. An incident that it has not added yet pages instead.
    let is_update = |entry: &Entry| entry.is_grouped || (entry.event == EventKind::CauseFound && entry.alert.is_none());
    let updates = record
        .deliveries
        .extract_if(.., |entry| entry.is_pending() && is_update(entry));
    let unpaged: Vec<_> = updates
        .filter(|entry| entry.is_grouped)
        .map(|entry| entry.channel)
        .collect();
    // A root that has no alert copies that of its merged incident.
    let mut covered = mem::take(&mut record.former.covered);
    covered.retain(|channel| !record.followers.contains(channel));
    for channel in unpaged.into_iter().chain(covered) {
        record.pagers.insert(channel, Pager::default());
    }
    for entry in record.deliveries.iter_mut() {
        let member = entry.group.take().and_then(|id| record.former.groups.get(&id));
        if let Some(member) = member
            && entry.is_pending()
        {
            entry.alert = Some(AlertKey::of_incident(member.group.key.clone()));
        }
    }
    for route in routes {
        adopt(record, incident, route, now);
    }
    let is_off = |id: &String| record.followers.contains(id) && routes.iter().all(|route| route.id != *id);
    record.former.groups.retain(|_, member| is_off(&member.group.channel));
    record.former.summaries.retain(|channel, _| is_off(channel));
    record.former.updated_alerts.clear();
    for (id, pager) in &mut record.pagers {
        pager.is_owed_end |= record.followers.remove(id);
    }
    // Earlier releases have answered each call with a trigger of the same key.
    for alert in record.pagers.values_mut().filter_map(|pager| pager.alert.as_mut()) {
        alert.rang_at = alert.rang_at.or(alert.triggered_at).or(Some(whole_second(now)));
    }
}

/// Continues the alert that the ChatCLI operator has opened since the last reconciliation.
pub(super) fn adopt_from_operator(record: &mut DeliveryRecord, inputs: &Inputs<'_>, route: &Route) {
    let (issue, now) = (inputs.incident.issue, whole_second(inputs.now));
    let Some(notified) = issue.annotation(OPERATOR_STATE) else {
        return;
    };
    let state = IssueState::from(notified);
    let is_news = inputs.before.operator_state.as_deref() != Some(notified) && !CLOSED_STATES.contains(&state);
    let was_selected = selects_start(route, issue) || has_rule(route, issue, &[state]);
    let is_believed = events::can_be_sent_by_operator(issue, route) && !imported::is_copy(issue);
    if !is_news || !was_selected || !is_believed || record.pagers.contains_key(&route.id) {
        return;
    }
    let mut pager = Pager::default();
    let situation = Situation::of(inputs.incident, record, (route, &pager), true, now);
    // The policy can be newer than the operator's last message. A repetition then opens the alert.
    let repeat_at = is_pager(&route.kind).then(|| later(now, REPEAT_INTERVAL));
    pager.called_in = (!selects_start(route, issue)).then_some(situation.outage.opened_at);
    pager.alert = Some(PagerAlert {
        key: inputs.incident.own_key(record),
        state: match situation.acknowledged_at {
            Some(_) => AlertState::Acknowledged,
            None => AlertState::Open { repeat_at },
        },
        outage: situation.outage,
        triggered_at: None,
        rang_at: Some(now),
        refused_since: None,
    });
    record.pagers.insert(route.id.clone(), pager);
}

/// Gives a pager that was told of the incident its alert, unless the record has its state.
fn adopt(record: &mut DeliveryRecord, incident: &Incident<'_>, route: &Route, now: Timestamp) {
    let (channel, is_notice) = (&route.id, !record.followers.contains(&route.id));
    let notice = record.notices.get(channel).filter(|_| is_notice).cloned();
    if !pages(route) || record.pagers.contains_key(channel) || (is_notice && notice.is_none()) {
        return;
    }
    let mut members = record.former.groups.values();
    let member = members.find(|member| member.group.channel == *channel && !member.has_left);
    let shared = member.map(|member| AlertKey::of_incident(member.group.key.clone()));
    let key = notice.or(shared).or(record.former.summaries.get(channel).cloned());
    let mut pager = Pager {
        is_notice,
        ..Pager::default()
    };
    let situation = Situation::of(incident, record, (route, &pager), false, now);
    let entries = record.deliveries.iter().rev().filter(|entry| entry.channel == *channel);
    let current: Vec<_> = entries.take_while(|entry| entry.event != EventKind::Resolved).collect();
    let triggers = || current.iter().filter(|it| it.is_trigger() && it.is_sent_or_pending());
    // The ChatCLI operator leaves no entries.
    let has_acknowledgement = current.is_empty() || current.iter().any(|it| it.event == EventKind::Acknowledged);
    let state = if triggers().next().is_some() && triggers().all(|entry| entry.is_pending()) {
        AlertState::Unsent
    } else if situation.acknowledged_at.is_some() && has_acknowledgement {
        AlertState::Acknowledged
    } else {
        AlertState::Open { repeat_at: None }
    };
    pager.alert = Some(PagerAlert {
        key: key.unwrap_or_else(|| incident.own_key(record)),
        outage: situation.outage,
        state,
        triggered_at: None,
        rang_at: None,
        refused_since: None,
    });
    record.pagers.insert(channel.clone(), pager);
}
