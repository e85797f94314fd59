//! Knows which incidents hold each key, and so what a request about a shared alert may change.

use crate::{
    incidents::record::{impact::Impact, responses::failed_at, status::is_open},
    notifications::record::{
        DeliveryRecord,
        alert::{AlertKey, AlertState, Pager, PagerAlert},
    },
};
use opsdeck_resources::{Issue, Typed as _};
use std::collections::{BTreeMap, BTreeSet};

/// The namespace and the name of an Issue.
pub type IncidentKey = (String, String);

/// Has each record as it was decided last, also while it is being written. So of two incidents that
/// change their holdings of an alert together, the later one sees both changes.
#[derive(Debug, Default)]
pub struct Holders(BTreeMap<IncidentKey, Holder>);

#[derive(Debug)]
struct Holder {
    /// Also true while the outage continues in a root.
    is_open: bool,
    /// The hash of the object of a root.
    root: Option<String>,
    pagers: BTreeMap<String, Pager>,
    followers: BTreeSet<String>,
    notices: BTreeMap<String, AlertKey>,
}

/// One incident that holds a key.
#[derive(Clone, Copy, Debug)]
pub struct Holding<'a> {
    pub incident: &'a IncidentKey,
    pub is_notice: bool,
    pub(super) is_open: bool,
    /// None in a chat.
    pub(super) state: Option<AlertState>,
}

impl Holders {
    pub fn set(&mut self, issue: &Issue, record: &DeliveryRecord) {
        let impact = Impact::of(issue);
        let holder = Holder {
            is_open: is_open(issue) || impact.is_merged(),
            root: impact.spread.map(|spread| spread.root),
            pagers: record.pagers.clone(),
            followers: record.followers.clone(),
            notices: record.notices.clone(),
        };
        if holder.pagers.is_empty() && holder.followers.is_empty() && holder.notices.is_empty() {
            self.remove(&key_of(issue));
        } else {
            self.0.insert(key_of(issue), holder);
        }
    }

    pub fn remove(&mut self, incident: &IncidentKey) {
        self.0.remove(incident);
    }

    pub fn incidents(&self) -> impl Iterator<Item = &IncidentKey> {
        self.0.keys()
    }

    pub fn contains(&self, incident: &IncidentKey) -> bool {
        self.0.contains_key(incident)
    }

    /// Returns the sent alerts of all incidents, each with its channel.
    pub fn sent(&self) -> impl Iterator<Item = (&String, &AlertKey)> {
        let pagers = self.0.values().flat_map(|holder| &holder.pagers);
        pagers.flat_map(|(channel, pager)| {
            let sent = pager.alerts().filter(|alert| alert.is_sent());
            sent.map(move |alert| (channel, &alert.key))
        })
    }

    /// Returns whether a trigger waits for its summary, or for the pager's answer.
    pub fn has_unsent(&self, channel: &str) -> bool {
        let pagers = self.0.values().filter_map(|holder| holder.pagers.get(channel));
        pagers
            .flat_map(Pager::alerts)
            .any(|alert| alert.state == AlertState::Unsent)
    }

    pub fn of_key<'a>(&'a self, channel: &'a str, key: &'a AlertKey) -> impl Iterator<Item = Holding<'a>> {
        let id = key.id();
        self.0.iter().filter_map(move |(incident, holder)| {
            let is_notice = holder.notices.contains_key(channel);
            let (held, state) = match holder.pagers.get(channel) {
                Some(pager) => {
                    let alert = pager.alerts().find(|alert| alert.key.id() == id)?;
                    (&alert.key, Some(alert.state))
                }
                None => (holder.notices.get(channel)?, None),
            };
            (held.id() == id).then_some(Holding {
                incident,
                is_notice,
                is_open: holder.is_open || is_notice,
                state,
            })
        })
    }

    pub(crate) fn is_held_by_others(&self, channel: &str, key: &AlertKey, issue: &Issue) -> bool {
        let own = key_of(issue);
        self.of_key(channel, key).any(|holding| *holding.incident != own)
    }

    /// Returns whether a chat waits for the end of an incident, or of its notice.
    pub(crate) fn has_told(&self, issue: &Issue, channel: &str) -> bool {
        let holder = self.0.get(&key_of(issue));
        holder.is_some_and(|it| it.followers.contains(channel) || it.notices.contains_key(channel))
    }

    /// Returns the sent alert of an incident, unless it is from before a relapse. Another holder of
    /// its key can have acknowledged it.
    pub(super) fn alert_of(&self, issue: &Issue, channel: &str) -> Option<PagerAlert> {
        let holder = self.0.get(&key_of(issue))?;
        let mut alert = sent(holder.pagers.get(channel)?)?.clone();
        if alert.outage.opened_at < failed_at(issue) && !holder.notices.contains_key(channel) {
            return None;
        }
        if self
            .of_key(channel, &alert.key)
            .any(|holding| holding.is_acknowledged())
        {
            alert.state = AlertState::Acknowledged;
        }
        Some(alert)
    }

    /// Returns the sent notice of another Issue about the same root, such as a deleted one.
    pub(super) fn notice_of_predecessor(&self, issue: &Issue, channel: &str) -> Option<PagerAlert> {
        let (own, root) = (key_of(issue), Impact::of(issue).spread?.root);
        let mut others = self
            .0
            .iter()
            .filter(|(key, it)| **key != own && it.root.as_ref() == Some(&root));
        others.find_map(|(_, it)| sent(it.pagers.get(channel).filter(|pager| pager.is_notice)?).cloned())
    }
}

impl Holding<'_> {
    pub(super) fn is_acknowledged(&self) -> bool {
        self.state == Some(AlertState::Acknowledged)
    }
}

fn sent(pager: &Pager) -> Option<&PagerAlert> {
    pager.alert.as_ref().filter(|alert| alert.is_sent())
}

pub(super) fn key_of(issue: &Issue) -> IncidentKey {
    (issue.namespace().to_owned(), issue.name().to_owned())
}
