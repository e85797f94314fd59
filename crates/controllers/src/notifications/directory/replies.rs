//! Finds the channels and incidents that answers from Slack and PagerDuty belong to.

use super::{Directory, FOR_PAGE};
use opsdeck_channels::{Acknowledgement, Channel, InvalidSettings};
use opsdeck_domain::{
    incidents::record::{responses, status::is_open},
    notifications::{
        record::{DeliveryRecord, alert::PagerAlert},
        routing::route::Route,
    },
};
use opsdeck_resources::{ChannelType, Issue};
use opsdeck_store::catalog::{Mark, Snapshot};
use std::sync::Arc;

impl Directory {
    /// Returns the PagerDuty channel with this id, whether or not it is on.
    pub async fn pagerduty(&self, snapshot: &Snapshot, id: &str) -> Option<Result<Channel, InvalidSettings>> {
        let definition = self
            .definition(snapshot, id)
            .ok()
            .filter(|it| it.kind() == ChannelType::Pagerduty)?;
        Some(self.channel(definition, FOR_PAGE).await)
    }

    /// Returns the open incidents for which the alert of this event stands in the channel `id`.
    pub fn paged_incidents(
        &self,
        snapshot: &Snapshot,
        id: &str,
        channel: &Channel,
        event: &Acknowledgement,
    ) -> Vec<Arc<Issue>> {
        let pager_of = |issue: &Issue| DeliveryRecord::of(issue).pagers.remove(id).filter(|it| !it.is_notice);
        let is_named = |alert: &PagerAlert| channel.is_alert_of(event, &alert.key);
        let has_paged = |issue: &Issue| {
            let Some(pager) = pager_of(issue) else {
                return false;
            };
            // Each of the incidents with which the outage of a root began can have another alert.
            let merged = responses::merged_into(issue, snapshot.believed_issues_with(&[Mark::Merged]));
            let beginnings = responses::beginnings(issue, &responses::joined(issue, &merged));
            let mut others = beginnings.into_iter().filter_map(|other| pager_of(other)?.alert);
            let is_as_severe =
                |other: &PagerAlert| pager.alerts().any(|own| other.outage.severity <= own.outage.severity);
            pager.alerts().any(is_named) || others.any(|other| is_named(&other) && is_as_severe(&other))
        };
        let open = snapshot.table::<Issue>().iter().filter(|row| is_open(&row.object));
        let issues = open.map(|row| self.activity.unstored.overlay(&row.object));
        issues.filter(|issue| has_paged(issue)).collect()
    }

    /// Returns whether messages get buttons. Those of a tenant's policy never do, because the
    /// tenant chooses their readers and their text.
    pub(super) fn has_buttons(&self, route: &Route, channel: Option<&Channel>) -> bool {
        let sender = self.slack_app.as_ref().zip(channel);
        route.namespaces.is_none() && sender.is_some_and(|(app, channel)| app.is_sender_of(channel))
    }
}
