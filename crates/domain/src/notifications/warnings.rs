//! The refusals that keep a failure from ringing, and the messages about them.

use crate::{
    formats::text::shorten,
    incidents::alerts::senders::Senders,
    notifications::{
        record::{DeliveryRecord, alert::PagerAlert},
        routing::{
            pages,
            route::{Route, message_id},
            selects_namespace,
        },
        texts::{
            message::{Message, Subject},
            render::Sender,
        },
    },
    storage::stored::keys,
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::{Issue, Typed as _};
use std::collections::{BTreeMap, BTreeSet};

/// The most warnings that one channel has at a time, and that the Overview shows.
pub const MAX_WARNINGS: usize = 5;
const MAX_NAME_CHARS: usize = 100;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Refusal {
    /// Opsdeck refuses the key of a sender that has worked.
    Alerts {
        key_name: String,
        /// None for the whole cluster.
        namespaces: Option<Vec<String>>,
    },
    /// A pager refuses the pages of open incidents.
    Pages {
        channel: String,
        /// The chats that know of these incidents.
        followers: BTreeSet<String>,
    },
}

/// The message that a channel is due, and its warnings after that message.
#[derive(Debug)]
pub struct News {
    pub message: Message,
    pub warned: BTreeSet<String>,
}

/// Returns the present refusals. `channels` has the ids of the channels that exist.
pub fn refusals<'a>(
    senders: &Senders,
    open: impl Iterator<Item = &'a Issue>,
    channels: &BTreeSet<String>,
    now: Timestamp,
) -> Vec<Refusal> {
    let keys = BTreeSet::from_iter(senders.refused(now).map(|it| (&it.namespaces, &it.key_name)));
    let of_alerts = keys.into_iter().map(|(namespaces, key_name)| Refusal::Alerts {
        key_name: key_name.clone(),
        namespaces: namespaces.clone(),
    });
    let mut pagers = BTreeMap::<String, BTreeSet<String>>::new();
    // A storm has thousands of records, and few of them need to be parsed.
    let may_be_refused = |issue: &&Issue| (issue.annotation(keys::DELIVERIES)).is_some_and(|it| it.contains("refused"));
    for record in open.filter(may_be_refused).map(DeliveryRecord::of) {
        for (channel, pager) in &record.pagers {
            if channels.contains(channel) && pager.alerts().any(PagerAlert::is_refused) {
                let followers = record.followers.iter().chain(record.notices.keys());
                pagers.entry(channel.clone()).or_default().extend(followers.cloned());
            }
        }
    }
    let of_pages = (pagers.into_iter()).map(|(channel, followers)| Refusal::Pages { channel, followers });
    of_alerts.chain(of_pages).collect()
}

/// The state from which the warnings of all channels follow.
#[derive(Clone, Copy, Debug)]
pub struct Situation<'a> {
    pub refusals: &'a [Refusal],
    /// All channels that are on.
    pub routes: &'a [Route],
    pub own_namespace: &'a str,
}

impl Situation<'_> {
    /// Returns None if a channel knows all that concerns it. A warning wakes nobody, because the
    /// holder of a revoked key can cause one.
    pub fn news(self, route: &Route, warned: &BTreeSet<String>, sender: Sender<'_>, now: Timestamp) -> Option<News> {
        if pages(route) {
            return None;
        }
        let mut own = Vec::from_iter(self.refusals.iter().filter(|it| self.concerns(it, route)));
        own.sort_by_key(|refusal| self.namespaces_of(refusal).is_some());
        own.truncate(MAX_WARNINGS);
        let new = own.iter().filter(|it| !warned.contains(&it.end()));
        let mut lines = Vec::from_iter(new.map(|it| String::from(it.phrase())));
        let title = if lines.is_empty() {
            "Warning ended"
        } else {
            "Warning: failures may not reach you"
        };
        let lasting = BTreeSet::from_iter(self.refusals.iter().map(Refusal::end));
        lines.extend(warned.difference(&lasting).cloned());
        if lines.is_empty() {
            return None;
        }
        let message = Message {
            id: message_id(&format!("warning/{}/{}/{now}", sender.cluster, route.id)),
            cluster: sender.cluster.to_owned(),
            at: now,
            title: title.into(),
            text: lines.join("\n"),
            link: sender.link(&[]),
            subject: Subject::Warning,
        };
        let warned = own.iter().map(|it| it.end()).collect();
        Some(News { message, warned })
    }

    /// The channel of a team learns only of the keys and pagers of that team.
    fn concerns(self, refusal: &Refusal, route: &Route) -> bool {
        let namespaces = self.namespaces_of(refusal);
        let selects = |namespace: &str| selects_namespace(route, namespace);
        let is_of_admins = route.namespaces.is_none() && route.owners.is_empty() && selects(self.own_namespace);
        // The channel of an owner selects all namespaces, but only some of their workloads.
        let is_of_team = route.owners.is_empty() && namespaces.is_some_and(|all| all.iter().all(|it| selects(it)));
        match refusal {
            Refusal::Alerts { .. } => is_of_admins || is_of_team,
            Refusal::Pages { channel, .. } if *channel == route.id => false,
            Refusal::Pages { followers, .. } if followers.contains(&route.id) => is_of_admins || is_of_team,
            Refusal::Pages { .. } if namespaces.is_none() => is_of_admins,
            Refusal::Pages { .. } => is_of_team && route.namespaces.is_some(),
        }
    }

    /// Returns the namespaces of the key or the pager, or None for the whole cluster.
    fn namespaces_of<'a>(&'a self, refusal: &'a Refusal) -> Option<&'a Vec<String>> {
        match refusal {
            Refusal::Alerts { namespaces, .. } => namespaces.as_ref(),
            Refusal::Pages { channel, .. } => self.routes.iter().find(|it| it.id == *channel)?.namespaces.as_ref(),
        }
    }
}

impl Refusal {
    /// Says what is wrong, and what to do.
    pub fn phrase(&self) -> Phrase {
        let name = self.name();
        match self {
            Self::Alerts { .. } => phrase!(
                "Opsdeck refuses the alerts that are sent with the API key {name}, so they page nobody. The key was \
                 revoked, has expired or has lost its role. Give the sender a key with the alerts role."
            ),
            Self::Pages { .. } => phrase!(
                "The channel {name} has refused the page for an open incident, so it has not rung. Opsdeck keeps \
                 retrying. `opsdeck doctor` shows the response."
            ),
        }
    }

    /// Returns the text that announces the end of the warning, and that also identifies it.
    fn end(&self) -> String {
        let name = self.name();
        match self {
            Self::Alerts { .. } => {
                format!("The sender that used the API key {name} works again, or has stopped sending.")
            }
            Self::Pages { .. } => format!("No refused page is waiting for the channel {name} any more."),
        }
    }

    fn name(&self) -> String {
        let (Self::Alerts { key_name: name, .. } | Self::Pages { channel: name, .. }) = self;
        shorten(name, MAX_NAME_CHARS)
    }
}
