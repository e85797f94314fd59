//! Chooses the key of a new alert, and makes the entries that the lanes send.

use super::Share;
use crate::notifications::{
    events::{BEYOND_ACKNOWLEDGEMENT, affected},
    record::{
        Entry,
        alert::{AlertKey, AlertState, Outage},
    },
};
use opsdeck_api::notification::EventKind;
use opsdeck_resources::Typed as _;

impl Share<'_> {
    /// Returns the released key, with a suffix if an alert can be open under that.
    pub(super) fn unused_key(&self) -> AlertKey {
        let channel = &self.route.id;
        let plain = if self.pager.is_notice {
            affected::key(self.incident.issue, self.route)
        } else {
            self.incident.own_key(self.record)
        };
        let is_taken = |key: &AlertKey| {
            let is_sending = |entry: &Entry| entry.channel == *channel && self.key_of(entry).id() == key.id();
            self.pagers.open_keys.is_taken(channel, key, self.now)
                || self
                    .pager
                    .alert
                    .as_ref()
                    .is_some_and(|alert| alert.key.id() == key.id())
                || self
                    .record
                    .pending()
                    .any(|entry| entry.event == EventKind::Resolved && is_sending(entry))
                || self.pagers.holders.is_held_by_others(channel, key, self.incident.issue)
        };
        let suffixed = (self.now.as_second()..).map(|second| plain.clone().with_suffix(second));
        let unused = [plain.clone()].into_iter().chain(suffixed).find(|key| !is_taken(key));
        unused.unwrap_or(plain)
    }

    /// Returns the entry for a page that no event has asked for just now.
    pub(super) fn entry_for_change(&self, outage: &Outage) -> Entry {
        match &self.pager.alert {
            _ if self.pager.is_notice => self.entry(EventKind::Opened, ""),
            Some(alert) if alert.outage.opened_at < outage.opened_at => self.entry(EventKind::Reopened, ""),
            Some(alert) if outage.severity < alert.outage.severity => {
                self.entry(EventKind::MoreSevere, outage.severity.as_str())
            }
            Some(alert) if alert.state == AlertState::Acknowledged => {
                self.entry(EventKind::Escalated, BEYOND_ACKNOWLEDGEMENT)
            }
            _ if outage.opened_at > self.incident.issue.created_or_zero() => self.entry(EventKind::Reopened, ""),
            _ => self.entry(EventKind::Opened, ""),
        }
    }

    pub(super) fn entry(&self, event: EventKind, subject: &str) -> Entry {
        // A channel gets nothing from before its start, and another replica's clock can be ahead.
        let at = self.now.max(self.route.since);
        Entry {
            subject: subject.to_owned(),
            is_notice: self.pager.is_notice,
            ..self.record.entry(event, self.incident.issue, self.route, at)
        }
    }

    /// An entry names its key only if that is not the incident's own.
    pub(super) fn push(&mut self, mut entry: Entry, key: &AlertKey) {
        let is_plain = *key == self.incident.own_key(self.record) && entry.event != EventKind::CauseFound;
        entry.alert = (!is_plain).then(|| key.clone());
        self.record.push(entry);
    }

    pub(super) fn is_trigger_of(&self, entry: &Entry, key: &AlertKey) -> bool {
        entry.channel == self.route.id && entry.is_trigger() && self.key_of(entry).id() == key.id()
    }

    fn key_of(&self, entry: &Entry) -> AlertKey {
        entry
            .alert
            .clone()
            .unwrap_or_else(|| self.incident.own_key(self.record))
    }
}
