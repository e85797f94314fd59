//! Decides, just before it is sent, what becomes of an entry about an alert that others can share.

use super::{
    Pagers,
    holders::{IncidentKey, key_of},
};
use crate::{
    incidents::record::status::CLOSED_STATES,
    notifications::record::{
        DeliveryRecord, Entry,
        alert::{AlertKey, AlertState},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::notification::EventKind;
use opsdeck_resources::Issue;

/// The holders of a summary repeat it at about the same time, and one request names them all.
const SHARED_REPEAT_TIME: SignedDuration = SignedDuration::from_secs(30);

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Request {
    AsStored,
    /// The incident leaves an alert whose other open incidents are acknowledged, such as this one.
    Acknowledgement {
        incident: IncidentKey,
        is_notice: bool,
    },
    /// Another incident needs the alert as it is.
    None,
}

impl Pagers {
    pub fn request(&mut self, entry: &Entry, key: &AlertKey, issue: &Issue, now: Timestamp) -> Request {
        let own = key_of(issue);
        if entry.is_repetition() && key.batch().is_some() && self.is_just_repeated(entry, key, &own, now) {
            return Request::None;
        }
        let holdings = self.holders.of_key(&entry.channel, key);
        let others: Vec<_> = holdings.filter(|holding| *holding.incident != own).collect();
        let rings_for_others = others
            .iter()
            .any(|holding| holding.is_open && !holding.is_acknowledged());
        // The receiver of a webhook can take any message with a closed state for the end.
        let is_end = entry.event == EventKind::Resolved || CLOSED_STATES.contains(&entry.incident_state);
        match entry.event {
            EventKind::Acknowledged if rings_for_others => Request::None,
            _ if !is_end || others.is_empty() => Request::AsStored,
            EventKind::Resolved if !rings_for_others && !has_acknowledged(issue, entry) => {
                let open = others.iter().find(|holding| holding.is_open);
                open.map_or(Request::None, |holding| Request::Acknowledgement {
                    incident: holding.incident.clone(),
                    is_notice: holding.is_notice,
                })
            }
            _ => Request::None,
        }
    }

    /// Returns whether the pager has accepted a summary already. Somebody can have acknowledged it
    /// since, so a late entry must wait for the next one.
    pub fn has_sent(&self, channel: &str, summary: &AlertKey, now: Timestamp) -> bool {
        let mut holdings = self.holders.of_key(channel, summary);
        self.open_keys.is_taken(channel, summary, now)
            || holdings.any(|holding| matches!(holding.state, Some(AlertState::Open { .. } | AlertState::Acknowledged)))
    }

    fn is_just_repeated(&mut self, entry: &Entry, key: &AlertKey, own: &IncidentKey, now: Timestamp) -> bool {
        let repeats = &mut self.repeated_summaries;
        repeats.retain(|_, (at, _)| now.duration_since(*at).abs() < SHARED_REPEAT_TIME);
        let (_, first) = repeats
            .entry((entry.channel.clone(), key.id()))
            .or_insert((now, own.clone()));
        first != own
    }
}

/// The last acknowledgement of a holder has reached the pager, so no end has to repeat it.
fn has_acknowledged(issue: &Issue, end: &Entry) -> bool {
    let is_acknowledgement =
        |it: &Entry| it.event == EventKind::Acknowledged && it.channel == end.channel && it.alert == end.alert;
    DeliveryRecord::of(issue).deliveries.iter().any(is_acknowledgement)
}
