//! Finds the channels and incidents that answers from Slack and PagerDuty belong to.

use super::{Destination, Directory, FOR_PAGE};
use opsdeck_channels::{Channel, InvalidSettings};
use opsdeck_domain::{
    incidents::status::is_open,
    notifications::{page_key::PageKey, record::DeliveryRecord},
};
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::catalog::Snapshot;
use std::sync::Arc;

impl Directory {
    /// Returns the channel with this id, whether or not it is on.
    pub async fn find(&self, snapshot: &Snapshot, id: &str) -> Option<Result<Channel, InvalidSettings>> {
        Some(self.channel(self.definition(snapshot, id).ok()?, FOR_PAGE).await)
    }

    /// Returns the open incident for which the channel `id` has an alert with this key.
    pub fn paged_incident(&self, snapshot: &Snapshot, id: &str, channel: &Channel, key: &str) -> Option<Arc<Issue>> {
        let open = snapshot.table::<Issue>().iter().filter(|row| is_open(&row.object));
        let mut issues = open.map(|row| self.activity.unstored.overlay(&row.object));
        issues.find(|issue| {
            let page_key = PageKey::of(issue, snapshot.own_namespace());
            channel.alert_key(issue.namespace(), issue.name(), &page_key).as_deref() == Some(key)
                && DeliveryRecord::of(issue).followers.contains(id)
        })
    }

    /// Returns whether messages get buttons. Those of a tenant's policy never do, because the
    /// tenant chooses their readers and their text.
    pub(crate) fn has_buttons(&self, Destination { route, channel }: &Destination) -> bool {
        let sender = self.slack_app.as_ref().zip(channel.as_ref().ok());
        route.namespace.is_none() && sender.is_some_and(|(app, channel)| app.is_sender_of(channel))
    }
}
