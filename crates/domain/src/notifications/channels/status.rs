//! The status of a NotificationPolicy.

use crate::storage::object::{Conditions, READY, conditional, status_json, whole_second};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::{Change, NotificationPolicy, Verb, notification_policy::Delivery};
use serde_json::json;

const MAX_RECENT: usize = 20;

/// Attempts that the status does not have yet.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    sent: i64,
    failed: i64,
    /// Oldest first.
    recent: Vec<Delivery>,
}

impl Tally {
    /// `error` must not contain the credentials of the channel. A message counts as failed once.
    pub fn add(&mut self, channel: &str, error: Option<&Phrase>, is_retry: bool, at: Timestamp) {
        let delivery = Delivery {
            channel: channel.to_owned(),
            sent_at: Some(whole_second(at)),
            success: error.is_none(),
            error: error.cloned().unwrap_or_default(),
        };
        self.merge(Self {
            sent: error.is_none().into(),
            failed: (error.is_some() && !is_retry).into(),
            recent: vec![delivery],
        });
    }

    pub fn merge(&mut self, other: Self) {
        self.sent = self.sent.saturating_add(other.sent);
        self.failed = self.failed.saturating_add(other.failed);
        self.recent.extend(other.recent);
        self.recent.sort_by_key(|delivery| delivery.sent_at);
        self.recent.drain(..self.recent.len().saturating_sub(MAX_RECENT));
    }

    /// Returns the write that adds the attempts to the status of this version of the policy.
    pub fn write(&self, policy: &NotificationPolicy, now: Timestamp) -> Change {
        let mut status = policy.status.clone().unwrap_or_default();
        let mut total = Self {
            sent: status.total_sent,
            failed: status.failed_count,
            recent: status.recent_deliveries,
        };
        total.merge(self.clone());
        let last_success = total.recent.iter().rfind(|delivery| delivery.success);
        status.last_notified_at = status
            .last_notified_at
            .max(last_success.and_then(|delivery| delivery.sent_at));
        let last_of = |name: &str| total.recent.iter().rfind(|delivery| delivery.channel == name);
        let mut last = policy.spec.channels.iter().filter_map(|channel| last_of(&channel.name));
        let mut conditions = Conditions::new(&mut status.conditions, policy, now);
        match last.find(|delivery| !delivery.success) {
            Some(Delivery { channel, error, .. }) => {
                conditions.set(READY, false, "DeliveryFailed", phrase!("Channel {channel}: {error}"));
            }
            None => conditions.set(READY, true, "DeliverySucceeded", "The last notification was delivered"),
        }
        (status.total_sent, status.failed_count, status.recent_deliveries) = (total.sent, total.failed, total.recent);
        conditional(policy, Verb::PatchStatus(json!({ "status": status_json(&status) })))
    }
}
