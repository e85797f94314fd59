//! The pages, reminders and messages about an incident.

use super::{Draft, end_of_second};
use crate::notifications::{reminder, view::Deliveries};
use opsdeck_api::{
    access::Scope,
    history::{EventActor, Happening},
    notification::{DeliveryState, EventKind},
};
use opsdeck_resources::{Issue, moment};

pub(super) fn add_pages(draft: &mut Draft, deliveries: &Deliveries) {
    for (at, channel) in deliveries.pages() {
        let channel = channel.to_string();
        draft.add(at, EventActor::OPSDECK, Happening::Paged { channel });
    }
}

pub(super) fn add_reminders(draft: &mut Draft, issue: &Issue) {
    for reminder in reminder::progress(issue).reminders {
        let kind = match reminder.event {
            EventKind::SlaWarning => Happening::SlaAtRisk,
            EventKind::SlaBreached => Happening::SlaBreached,
            _ => Happening::Escalated,
        };
        if let Some(at) = moment::parse(&reminder.at) {
            draft.add(end_of_second(at), EventActor::OPSDECK, kind).detail = reminder.text;
        }
    }
}

pub(super) fn add_deliveries(draft: &mut Draft, deliveries: &Deliveries, scope: &Scope) {
    // A pending delivery still changes.
    for delivery in deliveries.list(scope) {
        if let Some(at) = moment::parse(&delivery.at)
            && delivery.state != DeliveryState::Pending
        {
            let (is_lost, detail) = (
                delivery.state == DeliveryState::Failed,
                delivery.message.as_str().into(),
            );
            let event = draft.add(end_of_second(at), EventActor::OPSDECK, Happening::Message { delivery });
            (event.machinery, event.detail) = (!is_lost, detail);
        }
    }
}
