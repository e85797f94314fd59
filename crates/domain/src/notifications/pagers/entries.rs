//! Chooses the key of a new alert, and turns the requests of the table into entries for the lanes.

use super::{
    Inputs, Pagers, memory_keys,
    need::Need,
    table::{AlertRequest, Answer, Facts, Ring, Row, Step},
};
use crate::{
    incidents::record::{impact, status},
    notifications::{
        events::affected,
        record::{
            DeliveryRecord, Entry, EntrySubject,
            alert::{AlertKey, Batch, Pager, PagerAlert},
            unsent::{Reason, Unsent},
        },
        routing::{route::Route, takes_ends},
    },
};
use jiff::Timestamp;
use opsdeck_api::notification::{DeliveryState, EventKind};

/// The event and the subject under which a page is worded.
pub(super) type Headline = (EventKind, EntrySubject);

/// The entries of one incident for one pager.
pub(super) struct Entries<'a> {
    pub inputs: &'a Inputs<'a>,
    pub route: &'a Route,
    pub is_notice: bool,
    pub is_owed_end: bool,
    pub record: &'a mut DeliveryRecord,
    pub unsent: &'a mut Vec<Unsent>,
}

impl Entries<'_> {
    /// Returns the result of the latest trigger of an alert.
    pub(super) fn answer(&self, alert: Option<&PagerAlert>) -> Answer {
        let mut entries = self.record.deliveries.iter();
        let Some(trigger) = alert.and_then(|alert| entries.rfind(|entry| self.is_trigger_of(entry, &alert.key))) else {
            return Answer::Dropped;
        };
        let at = trigger.attempted_at.unwrap_or(self.inputs.now);
        match trigger.state {
            DeliveryState::Pending => Answer::Pending,
            DeliveryState::Sent | DeliveryState::Summarized => Answer::Accepted(at),
            DeliveryState::Failed => Answer::Refused(at),
            DeliveryState::Skipped => Answer::Dropped,
        }
    }

    /// Returns the key of a new alert, which is that of a summary in a storm. `former` is the alert
    /// that it replaces.
    pub(super) fn new_key(
        &self,
        (ring, facts): (Ring, &Facts),
        (pager, former): (&Pager, Option<&PagerAlert>),
        pagers: &mut Pagers,
    ) -> AlertKey {
        let (issue, now) = (self.inputs.incident.issue, self.inputs.now);
        let mut plain = if self.is_notice {
            affected::key(issue, self.route)
        } else {
            self.own_key()
        };
        let mark = pagers.memory_mark.or(memory_keys::mark_of_refused(issue, now));
        if mark.is_some() {
            // Nothing else tells the next process whether the outage has become worse.
            plain = plain.with_suffix(&facts.outage.severity);
            if ring == Ring::NoAlert
                && let Some(key) = self.lost_key(&plain, pagers)
            {
                return key;
            }
        }
        let limit = pagers.limit(&self.route.id);
        // A refused page has passed the limit already.
        let was_admitted = ring == Ring::Refused && former.is_some_and(|alert| alert.key.batch().is_none());
        let batch = if impact::is_old(issue) && ring != Ring::Called {
            Some(limit.installation(now))
        } else if was_admitted {
            None
        } else {
            let id = self.entry(EventKind::Opened, EntrySubject::Incident).id;
            limit.admit(&id, (issue, &facts.outage.severity), self.route, mark.is_some(), now)
        };
        match batch {
            Some(batch) => AlertKey::of_summary(batch).in_installation(&self.route.installation),
            None => self.unused_key(&plain, mark, pager, pagers),
        }
    }

    /// Returns the key with which an earlier process has just paged for this incident from memory.
    /// Otherwise each crash would page again.
    fn lost_key(&self, plain: &AlertKey, pagers: &Pagers) -> Option<AlertKey> {
        let (channel, open_keys) = (&self.route.id, &pagers.open_keys);
        let is_recent = |at| self.inputs.now.duration_since(at) < memory_keys::PERIOD;
        let is_lost = |key: &&AlertKey| {
            key.is_suffixed(plain)
                && open_keys.triggered_at(channel, key).is_some_and(is_recent)
                && pagers.holders.of_key(channel, key).next().is_none()
        };
        open_keys.unresolved(channel).find(is_lost).cloned()
    }

    /// Returns the plain key with its mark, or with the time if an alert can be open under that.
    fn unused_key(&self, plain: &AlertKey, mark: Option<Timestamp>, pager: &Pager, pagers: &Pagers) -> AlertKey {
        let (channel, issue, now) = (&self.route.id, self.inputs.incident.issue, self.inputs.now);
        let is_taken = |key: &AlertKey| {
            let is_held = |alert: &PagerAlert| alert.key.id() == key.id() && !alert.is_unknown(now);
            let is_ending = |entry: &Entry| {
                entry.channel == *channel && entry.event == EventKind::Resolved && self.key_of(entry).id() == key.id()
            };
            pagers.open_keys.is_taken(channel, key, now)
                || pager.alerts().any(is_held)
                || self.record.pending().any(is_ending)
                || pagers.holders.is_held_by_others(channel, key, issue)
        };
        let first = match mark {
            Some(mark) => plain.clone().with_suffix(mark.as_second()),
            None => plain.clone(),
        };
        let mut key = first.in_installation(&self.route.installation);
        let mut second = now.as_second();
        while is_taken(&key) {
            key = (plain.clone().with_suffix(second)).in_installation(&self.route.installation);
            second += 1;
        }
        key
    }

    /// Adds the entries of a step. `headline` words a trigger with a new key.
    pub(super) fn add(&mut self, step: &Step, need: &Need, headline: &Headline) {
        for request in &step.requests {
            match request {
                AlertRequest::Ring(key) => self.ring(key, headline),
                AlertRequest::Repeat(key) if step.reason == Row::Inherit => {
                    self.push(self.entry(EventKind::CauseFound, EntrySubject::Incident), key);
                }
                AlertRequest::Repeat(key) => self.repeat(key),
                AlertRequest::Acknowledge(key) if self.takes_ends() => {
                    self.push(self.entry(EventKind::Acknowledged, EntrySubject::Incident), key);
                }
                AlertRequest::Leave(key) if self.takes_ends() => {
                    let subject = if *need == Need::End {
                        EntrySubject::Incident
                    } else {
                        EntrySubject::Alert
                    };
                    self.push(self.entry(EventKind::Resolved, subject), key);
                }
                AlertRequest::Withdraw(key) => self.withdraw(key, need),
                AlertRequest::Acknowledge(_) | AlertRequest::Leave(_) => {}
            }
        }
    }

    /// Tells why a pager that selects the incident gets no page. "Why" shows the entry.
    pub(super) fn skip(&mut self, (event, subject): &Headline, reason: Reason) {
        let mut entry = self.entry(*event, subject.clone());
        entry.end(DeliveryState::Skipped, reason.phrase());
        self.unsent.push(Unsent::of_entry(&entry, reason));
        self.record.push(entry);
    }

    fn ring(&mut self, key: &AlertKey, (event, subject): &Headline) {
        let entry = Entry {
            batch: key.batch(),
            ..self.entry(*event, subject.clone())
        };
        let reason = entry.batch.map(|batch| match batch {
            Batch::Storm(_) => Reason::InStormSummary,
            Batch::Installation(_) => Reason::InInstallationSummary,
        });
        self.unsent
            .extend(reason.map(|reason| Unsent::of_entry(&entry, reason)));
        self.push(entry, key);
    }

    /// A repetition replaces the entry of the previous one, so that the record does not grow.
    fn repeat(&mut self, key: &AlertKey) {
        if self.record.pending().any(|entry| self.is_trigger_of(entry, key)) {
            return;
        }
        let channel = &self.route.id;
        let is_replaced = |entry: &Entry| entry.channel == *channel && entry.is_repetition() && !entry.is_pending();
        self.record.deliveries.retain(|entry| !is_replaced(entry));
        self.push(self.entry(EventKind::Opened, EntrySubject::Repetition), key);
    }

    fn withdraw(&mut self, key: &AlertKey, need: &Need) {
        let mut entries = self.record.deliveries.iter();
        let Some(position) = entries.position(|entry| entry.is_pending() && self.is_trigger_of(entry, key)) else {
            return;
        };
        let entry = self.record.deliveries.remove(position);
        if let Some(reason) = need.why_no_page() {
            self.skip(&(entry.event, entry.subject), reason);
        }
    }

    fn entry(&self, event: EventKind, subject: EntrySubject) -> Entry {
        let issue = self.inputs.incident.issue;
        // A channel gets nothing from before its start, and another replica's clock can be ahead.
        let at = self.inputs.now.max(self.route.since);
        let mut entry = Entry {
            subject,
            is_notice: self.is_notice,
            ..self.record.entry(event, issue, self.route, at)
        };
        // An alert can ring for a merged incident, and can end while its incident goes on.
        if !self.is_notice && status::is_open(issue) != (event == EventKind::Resolved) {
            entry.incident_state = status::state(issue);
        }
        entry
    }

    /// An entry names its key only if that is not the incident's own.
    fn push(&mut self, mut entry: Entry, key: &AlertKey) {
        let is_plain = *key == self.own_key() && entry.event != EventKind::CauseFound;
        entry.alert = (!is_plain).then(|| key.clone());
        self.record.push(entry);
    }

    fn takes_ends(&self) -> bool {
        if self.is_notice {
            return affected::wants_end(self.inputs.incident.issue, self.route);
        }
        self.is_owed_end || takes_ends(self.route)
    }

    fn is_trigger_of(&self, entry: &Entry, key: &AlertKey) -> bool {
        entry.channel == self.route.id && entry.is_trigger() && self.key_of(entry).id() == key.id()
    }

    fn key_of(&self, entry: &Entry) -> AlertKey {
        entry.alert.clone().unwrap_or_else(|| self.own_key())
    }

    fn own_key(&self) -> AlertKey {
        self.inputs.incident.own_key(self.record)
    }
}
