//! The messages about an incident, as its readers see them.

use super::{is_visible, time};
use crate::{
    fixes::view::masked_phrase,
    incidents::record::correction,
    masking,
    notifications::{
        record::{DeliveryRecord, Entry, EntrySubject},
        routing::is_pager,
        texts::render::headline,
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    access::Scope,
    incident::{Paged, TimelineItem},
    notification::{Delivery, DeliveryState},
};
use opsdeck_resources::{ChannelType, Issue, moment};

const SAME_PAGE: SignedDuration = SignedDuration::from_mins(1);

/// Oldest first. Each entry has its severity.
#[derive(Clone, Debug, PartialEq)]
pub struct Deliveries(Vec<Entry>);

impl Deliveries {
    pub fn of(issue: &Issue) -> Self {
        Self::with_severities(DeliveryRecord::of(issue).deliveries.into_known(), issue)
    }

    /// Returns only the pages of a namespace's own channels, and of those for everybody.
    pub(crate) fn of_team(root: &Issue, namespace: &str, own_namespace: &str) -> Self {
        let DeliveryRecord { deliveries, scopes, .. } = DeliveryRecord::of(root);
        let mut pages = Vec::new();
        for entry in deliveries.into_known() {
            let home = entry.channel.split_once('/').map_or(own_namespace, |(home, _)| home);
            let is_for_team = match scopes.get(&entry.channel) {
                Some(patterns) => Scope::Namespaces(patterns.clone()).contains(namespace),
                None => home == namespace || (home == own_namespace && !entry.is_notice),
            };
            let page = Entry {
                id: String::new(),
                channel: if home == namespace {
                    entry.channel.clone()
                } else {
                    entry.kind.to_string()
                },
                subject: EntrySubject::Incident,
                message: Phrase::default(),
                batch: None,
                alert: None,
                group: None,
                is_notice: false,
                ..entry.clone()
            };
            if is_for_team && !entry.is_repetition() && page.has_paged(root) {
                pages.push(page);
            }
        }
        Self::with_severities(pages, root)
    }

    fn with_severities(mut entries: Vec<Entry>, issue: &Issue) -> Self {
        for entry in &mut entries {
            (entry.severity).get_or_insert_with(|| correction::severity_at(issue, entry.at));
        }
        Self(entries)
    }

    /// Returns whether a message was sent or is waiting.
    pub fn is_anybody_told(&self) -> bool {
        self.0.iter().any(Entry::is_sent_or_pending)
    }

    pub fn list(&self, scope: &Scope) -> Vec<Delivery> {
        let delivery = |entry: Entry| Delivery {
            event: entry.event,
            only_alert: entry.is_only_about_alert(),
            kind: entry.kind.to_string(),
            state: entry.state,
            at: time(&entry),
            attempts: entry.attempts,
            next_attempt_at: entry.retry_at.filter(|_| entry.is_pending()).map(moment::format),
            message: masked_phrase(&entry.message),
            channel: entry.channel,
        };
        self.limited(scope).map(delivery).collect()
    }

    /// Returns None unless a message has woken somebody.
    pub fn paged(&self) -> Option<Paged> {
        let latest = self.calls().max_by_key(|entry| (entry.at, is_pager(&entry.kind)))?;
        Some(Paged {
            times: self.pages().into_iter().map(|(at, _)| moment::format(at)).collect(),
            kind: latest.kind.to_string(),
        })
    }

    /// Returns the entries that have woken somebody.
    pub(crate) fn calls(&self) -> impl Iterator<Item = &Entry> {
        (self.0.iter()).filter(|entry| (entry.severity.as_ref()).is_some_and(|severity| entry.has_paged_at(severity)))
    }

    /// Returns the time and the channel of each page, oldest first. Those of one minute count once.
    pub(crate) fn pages(&self) -> Vec<(Timestamp, ChannelType)> {
        let page = |entry: &Entry| (entry.attempted_at.unwrap_or(entry.at), entry.kind.clone());
        let mut pages: Vec<_> = self.calls().map(page).collect();
        pages.sort_by_key(|(at, kind)| (*at, !is_pager(kind)));
        pages.dedup_by(|(later, _), (first, _)| later.duration_since(*first) < SAME_PAGE);
        pages
    }

    /// Returns the entries for the timeline of the ChatCLI operator's API.
    pub fn timeline(&self, scope: &Scope) -> Vec<TimelineItem> {
        let item = |entry: Entry| {
            let result = match entry.state {
                DeliveryState::Pending => "waits to be sent to",
                DeliveryState::Sent => "was sent to",
                DeliveryState::Summarized if entry.is_grouped => "was added to an open alert of",
                DeliveryState::Summarized => "was sent in a summary to",
                DeliveryState::Failed => "could not be sent to",
                DeliveryState::Skipped => "was not sent to",
            };
            let detail = format!("\"{}\" {result} {}. {}", headline(&entry), entry.channel, entry.message);
            TimelineItem {
                timestamp: time(&entry),
                kind: "notification".into(),
                detail: masking::text(detail.trim_end()).into_owned(),
            }
        };
        self.limited(scope).map(item).collect()
    }

    /// Of a channel outside the scope, only the type and the result are left.
    fn limited(&self, scope: &Scope) -> impl Iterator<Item = Entry> {
        self.0.iter().cloned().map(|mut entry| {
            if !is_visible(&entry.channel, scope) {
                entry.channel = entry.kind.to_string();
                entry.message = Phrase::default();
            }
            entry
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Deliveries;
    use crate::storage::stored::keys;
    use opsdeck_testkit::fixtures::incident;
    use serde_json::json;

    #[test]
    fn team_has_only_its_own_pages() {
        let page = |channel: &str, is_notice: bool| {
            json!({
                "id": channel, "event": "opened", "at": "2026-09-23T12:00:00Z", "channel": channel,
                "type": "pagerduty", "state": "sent", "isNotice": is_notice,
            })
        };
        let record = json!({
            "deliveries": [page("search-pager", false), page("payments-pager", true)],
            "scopes": {"search-pager": ["search"], "payments-pager": ["shop-*"]},
        });
        let root = incident().annotated(keys::DELIVERIES, &record.to_string());
        let count = |namespace| Deliveries::of_team(&root, namespace, "opsdeck").0.len();
        assert_eq!([count("shop-eu"), count("bank")], [1, 0]);
    }
}
