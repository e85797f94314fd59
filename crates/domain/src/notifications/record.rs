//! The record of the notifications about one incident, which is stored as JSON in its Issue.

pub mod alert;
mod entry;
mod former;
pub(crate) mod notes;
pub mod open_keys;
pub mod page_key;
mod seen;
mod subject;
pub mod unsent;

pub use entry::Entry;
pub use seen::{Phase, Seen};
pub use subject::EntrySubject;

use self::{
    alert::{AlertKey, AlertState, Pager},
    former::FormerAlerts,
};
use crate::{
    notifications::routing::route::{Route, message_id},
    storage::{
        object::{uid, whole_second},
        stored::{RecordKind, TolerantList, keys},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    notification::{DeliveryState, EventKind},
};
use opsdeck_resources::{Issue, IssueState, StringMap, Typed as _};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

pub const RECORD: RecordKind<DeliveryRecord> = RecordKind::new(keys::DELIVERIES, 1, keys::DELIVERIES_BYTES);
/// Older events are not sent, and the retries of a delivery end at this age.
pub const MAX_AGE: SignedDuration = SignedDuration::from_hours(24);

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DeliveryRecord {
    pub seen: Seen,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// Number of events so far. It makes the ids of equal events differ.
    pub events: u32,
    /// The import after which the record was continued here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub imported_at: Option<Timestamp>,
    /// Oldest first.
    pub deliveries: TolerantList<Entry>,
    /// The chats that know of the open incident, and must learn of its end.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub followers: BTreeSet<String>,
    /// Another Issue had the same key for pagers at the first event. A later one changes nothing.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_separate_key: bool,
    /// By channel, the receiver's reference to its message about the incident.
    #[serde(skip_serializing_if = "StringMap::is_empty")]
    pub references: StringMap,
    /// By the id of the channel.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub pagers: BTreeMap<String, Pager>,
    /// The channels that were told only that their workloads are affected.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub notices: BTreeMap<String, AlertKey>,
    /// The chats among `notices` know that somebody has acknowledged the cause.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_told_acknowledgement: bool,
    /// The escalations of the affected teams, by a hash of their namespace.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub notice_levels: BTreeMap<String, NoticeLevel>,
    /// By channel of the server's file, the namespaces to which it is limited. The id of a policy's
    /// channel names its namespace. Only an incident that affects other namespaces has these.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub scopes: BTreeMap<String, Vec<String>>,
    #[serde(flatten)]
    pub(crate) former: FormerAlerts,
}

/// The level that the EscalationPolicy of an affected team has reached.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NoticeLevel {
    /// From 0.
    pub level: usize,
    pub since: Timestamp,
}

/// The result of an attempt to send some entries to one channel.
#[derive(Clone, Debug, PartialEq)]
pub struct Attempted {
    pub channel: String,
    pub ids: Vec<String>,
    pub at: Timestamp,
    pub state: DeliveryState,
    pub retry_at: Option<Timestamp>,
    pub message: Phrase,
    pub reference: Option<String>,
}

impl DeliveryRecord {
    /// Returns an empty record if the incident has none, or an unreadable one.
    pub fn of(issue: &Issue) -> Self {
        RECORD.read_or_default(issue)
    }

    /// Returns the entries that are ready to be sent. A held one is the last of its channel.
    pub fn pending(&self) -> impl Iterator<Item = &Entry> {
        (self.deliveries.iter()).filter(|entry| entry.is_pending() && !entry.is_held())
    }

    /// Returns whether a channel still waits for a message, such as the end of the incident.
    pub fn is_awaited(&self) -> bool {
        let is_told = !self.followers.is_empty() || !self.notices.is_empty() || !self.pagers.is_empty();
        is_told || self.deliveries.iter().any(Entry::is_pending)
    }

    /// Continues the notices of a deleted Issue of the same name.
    pub fn keep_notices(&mut self, former: &Self) {
        self.notices.extend(former.notices.clone());
        let pagers = former.pagers.iter().filter(|(_, pager)| pager.is_notice);
        self.pagers
            .extend(pagers.map(|(id, pager)| (id.clone(), pager.clone())));
    }

    /// Returns the record with which to resolve an alert that no incident holds.
    pub fn of_abandoned(key: AlertKey, route: &Route, now: Timestamp) -> Self {
        let mut record = Self::default();
        let pending = record.entry_of(&format!("{}/{now}", key.id()), EventKind::Resolved, route, now);
        record.deliveries.push(Entry {
            subject: EntrySubject::Alert,
            alert: Some(key),
            ..pending
        });
        record
    }

    /// Returns whether a channel gets the message about the latest start of the incident.
    pub(crate) fn has_start(&self, channel: &str) -> bool {
        let entries = self.deliveries.iter().rev().filter(|entry| entry.channel == channel);
        let mut current = entries.take_while(|entry| entry.event != EventKind::Resolved);
        current.any(|entry| entry.is_start() && entry.is_sent_or_pending())
    }

    /// Returns whether a channel has or gets any message about the incident itself.
    pub(crate) fn has_told(&self, channel: &str) -> bool {
        let is_told = |entry: &Entry| entry.channel == channel && entry.is_sent_or_pending() && !entry.is_notice;
        self.follows(channel) || self.deliveries.iter().any(is_told)
    }

    /// Returns whether the channel of an entry has an earlier message that describes this outage.
    /// The line of a summary describes none. A pending entry counts, because a channel gets its
    /// messages in order, and the result of the last one may not be stored yet.
    pub(crate) fn has_card_before(&self, entry: &Entry) -> bool {
        let mut has_card = false;
        for earlier in self.deliveries.iter().take_while(|it| it.id != entry.id) {
            if earlier.channel != entry.channel || earlier.is_notice != entry.is_notice {
                continue;
            }
            let is_sent = matches!(earlier.state, DeliveryState::Sent | DeliveryState::Pending);
            match earlier.event {
                EventKind::Opened | EventKind::Reopened => has_card = is_sent,
                EventKind::Commented | EventKind::Acknowledged | EventKind::ApprovalEnded => {}
                _ => has_card |= is_sent,
            }
        }
        has_card
    }

    /// Returns whether a chat or a pager follows the incident itself, and not only a notice.
    pub(crate) fn follows(&self, channel: &str) -> bool {
        self.followers.contains(channel) || self.pagers.get(channel).is_some_and(|pager| !pager.is_notice)
    }

    /// Returns whether an alert from after the last acknowledgement can still be ringing.
    pub fn has_further_alert(&self) -> bool {
        let mut alerts = self.pagers.values().filter_map(|pager| pager.further.as_ref());
        alerts.any(|alert| alert.state != AlertState::Acknowledged)
    }

    /// Returns whether a channel has or gets a message that shows the incident as open.
    pub(crate) fn shows_open(&self, channel: &str) -> bool {
        let last = (self.deliveries.iter())
            .rfind(|entry| entry.channel == channel && entry.is_sent_or_pending() && !entry.is_note());
        last.map_or(self.followers.contains(channel), |last| {
            last.event != EventKind::Resolved
        })
    }

    /// Returns a pending entry for the latest event.
    pub(crate) fn entry(&self, event: EventKind, issue: &Issue, route: &Route, at: Timestamp) -> Entry {
        Entry {
            severity: Some(issue.spec.severity.clone()),
            ..self.entry_of(uid(issue), event, route, at)
        }
    }

    /// `owner` identifies the incident or the alert that the record belongs to.
    fn entry_of(&self, owner: &str, event: EventKind, route: &Route, at: Timestamp) -> Entry {
        Entry {
            id: message_id(&format!("{owner}/{}/{event:?}/{}", self.events, route.id)),
            event,
            subject: EntrySubject::Incident,
            at: whole_second(at),
            incident_state: match event {
                EventKind::Resolved => IssueState::Resolved,
                _ => IssueState::Detected,
            },
            severity: None,
            channel: route.id.clone(),
            kind: route.kind.clone(),
            state: DeliveryState::Pending,
            attempts: 0,
            attempted_at: None,
            retry_at: None,
            held_until: None,
            batch: None,
            alert: None,
            group: None,
            is_grouped: false,
            is_notice: false,
            message: Phrase::default(),
        }
    }

    /// Returns a pending entry for an event that only this channel gets.
    pub(crate) fn next_entry(&mut self, event: EventKind, issue: &Issue, route: &Route, at: Timestamp) -> Entry {
        self.events = self.events.wrapping_add(1);
        self.entry(event, issue, route, at)
    }

    /// Adds an entry, and makes the id of the next one differ.
    pub(crate) fn push(&mut self, entry: Entry) {
        self.events = self.events.wrapping_add(1);
        self.deliveries.push(entry);
    }

    pub fn apply(&mut self, attempted: &Attempted) {
        let is_attempted = |entry: &&mut Entry| entry.is_pending() && attempted.ids.contains(&entry.id);
        for entry in self.deliveries.iter_mut().filter(is_attempted) {
            entry.state = attempted.state;
            entry.attempts = entry.attempts.saturating_add(1);
            entry.attempted_at = Some(whole_second(attempted.at));
            entry.retry_at = attempted.retry_at.map(whole_second);
            entry.message.clone_from(&attempted.message);
        }
        if let Some(reference) = &attempted.reference {
            self.references.insert(attempted.channel.clone(), reference.clone());
        }
    }

    /// Removes the oldest entries until the record fits, finished ones first. The last pending
    /// entry of each channel stays, so that its receiver ends in the right state. Notes and the
    /// channels of the incident's namespace go first, so that a tenant cannot displace the others.
    pub fn trim(&mut self, issue: &Issue) {
        let local = format!("{}/", issue.namespace());
        let shrink = |record: &mut Self| {
            let entries = &record.deliveries;
            let is_removable = |(index, entry): &(usize, &Entry)| {
                let mut later = entries[index + 1..].iter().filter(|later| !later.is_note());
                !entry.is_pending() || entry.is_note() || later.any(|later| later.channel == entry.channel)
            };
            let removable = entries.iter().enumerate().filter(is_removable);
            let first = removable
                .min_by_key(|(_, entry)| (!entry.is_note(), !entry.channel.starts_with(&local), entry.is_pending()));
            match first.map(|(index, _)| index) {
                Some(index) => drop(record.deliveries.remove(index)),
                None => return record.deliveries.remove_unknown(),
            }
            true
        };
        // The controller keeps a record in memory if it is still too large.
        let _ = RECORD.write_shrinking(issue, self, shrink);
    }
}
