//! Sends a notification in the format of its receiver, and tells whether to try again.

#![forbid(unsafe_code)]

mod card;
mod content;
mod email;
mod endpoint;
mod opsgenie;
mod pager;
mod pagerduty;
mod redaction;
mod response;
mod secret;
mod settings;
mod slack;
mod teams;
mod text;
mod webhook;

pub use pager::TRIGGER_TIME;
pub use pagerduty::webhook::Acknowledgement;
pub use slack::{
    app::SlackApp,
    buttons::{Button, Click},
};

use crate::{
    email::Email,
    opsgenie::Opsgenie,
    pagerduty::PagerDuty,
    settings::{Settings, invalid, is_similar, is_typo},
    slack::Slack,
    teams::Teams,
    webhook::Webhook,
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_domain::notifications::{routing::route::GROUP_PAGES, texts::message::Message};
use opsdeck_outgoing::Client;
use opsdeck_resources::{ChannelType, StringMap};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use std::{fmt, sync::Arc, time::Duration};

const KEYS: [(ChannelType, &[&str]); 6] = [
    (ChannelType::Slack, slack::KEYS),
    (ChannelType::Teams, teams::KEYS),
    (ChannelType::Pagerduty, pagerduty::KEYS),
    (ChannelType::Opsgenie, opsgenie::KEYS),
    (ChannelType::Email, email::KEYS),
    (ChannelType::Webhook, webhook::KEYS),
];

/// A receiver with its credentials. `Debug` shows none of them.
#[derive(Clone)]
pub struct Channel {
    vendor: Arc<Vendor>,
    groups_pages: bool,
    has_own_prefix: bool,
    hash: String,
}

enum Vendor {
    Slack(Slack),
    Teams(Teams),
    PagerDuty(PagerDuty),
    Opsgenie(Opsgenie),
    Email(Email),
    Webhook(Webhook),
}

/// Names the setting and how to correct it, but never its value.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidSettings(pub Phrase);

/// The result of one attempt.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Outcome {
    pub verdict: Verdict,
    /// The response, such as `200 ok`, or the reason why there is none. One short line without the
    /// credentials of the channel.
    pub answer: Phrase,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Verdict {
    /// `reference` identifies the message at the receiver, for later messages of the incident.
    Accepted { reference: Option<String> },
    /// A later attempt can succeed. `after` is the pause that the receiver asks for.
    Retry { after: Option<Duration> },
    /// The address does not exist. The receiver is either being deployed, or deleted.
    NotFound,
    /// No later attempt can succeed.
    Refused,
    /// The message is not meant for this type of channel, and no request was made.
    Skipped,
}

fn keys_of(kind: &ChannelType) -> &'static [&'static str] {
    let own = KEYS.iter().find(|(other, _)| other == kind);
    own.map_or(&[], |(_, keys)| keys)
}

// === impl Channel ===

impl Channel {
    /// Reads the `config` of a channel, merged with the entries of its Secret.
    ///
    /// Ignores unknown keys, because a Secret can have other users. A typo is an error, because it
    /// could turn off a signature or select another receiver.
    pub fn new(kind: &ChannelType, settings: &StringMap) -> Result<Self, InvalidSettings> {
        let settings = Settings(settings);
        let own = keys_of(kind);
        let is_known = |key: &str| KEYS.iter().any(|(_, keys)| keys.contains(&key));
        let vendor = Vendor::new(kind, settings);
        let resembles = if vendor.is_ok() { is_typo } else { is_similar };
        settings.reject_misspelled(own, is_known, resembles)?;
        let groups_pages = settings.optional(GROUP_PAGES).map_or(Ok(true), str::parse);
        Ok(Self {
            vendor: Arc::new(vendor?),
            groups_pages: groups_pages.map_err(|_| invalid(GROUP_PAGES, "must be true or false"))?,
            has_own_prefix: settings.optional(pager::PREFIX_KEY).is_some(),
            hash: hex::encode(&Sha256::digest(json!([kind, settings.0]).to_string())[..8]),
        })
    }

    /// Returns a text that changes with the settings.
    pub fn hash(&self) -> &str {
        &self.hash
    }

    /// Returns whether the pages that can belong to one outage wait for a summary.
    pub fn groups_pages(&self) -> bool {
        self.groups_pages
    }

    /// Returns whether the settings choose the start of the keys of alerts.
    pub fn has_own_prefix(&self) -> bool {
        self.has_own_prefix
    }

    /// Returns a reason why the channel will stop working.
    pub fn warning(&self) -> Option<&'static str> {
        match &*self.vendor {
            Vendor::Opsgenie(opsgenie) => opsgenie.warning(),
            _ => None,
        }
    }

    /// Like [`Self::new`], for a `config` whose author need not know the entries of the Secret.
    pub fn with_secret(kind: &ChannelType, config: &StringMap, secret: StringMap) -> Result<Self, InvalidSettings> {
        secret::check_destination(kind, config, &secret)?;
        let mut settings = config.clone();
        settings.extend(secret);
        Self::new(kind, &settings)
    }

    /// Returns the host of the receiver.
    pub fn destination(&self) -> String {
        match &*self.vendor {
            Vendor::Slack(Slack { endpoint, .. })
            | Vendor::Teams(Teams { endpoint })
            | Vendor::PagerDuty(PagerDuty { endpoint, .. })
            | Vendor::Opsgenie(Opsgenie { endpoint, .. })
            | Vendor::Webhook(Webhook { endpoint, .. }) => endpoint.host.clone(),
            Vendor::Email(email) => email.destination(),
        }
    }

    /// Returns the shortest time between two requests that the receiver accepts.
    pub fn min_interval(&self) -> Duration {
        match &*self.vendor {
            Vendor::Slack(_) => slack::MIN_INTERVAL,
            Vendor::Teams(_) => teams::MIN_INTERVAL,
            // Pagers allow bursts, and a page must not wait for a limit that is rarely reached.
            _ => Duration::ZERO,
        }
    }

    /// Makes one attempt, with a deadline. `reference` is from an earlier message of the incident.
    pub async fn send(&self, client: &Client, message: &Message, reference: Option<&str>, now: Timestamp) -> Outcome {
        match &*self.vendor {
            Vendor::Slack(slack) => slack.send(client, message, reference, now).await,
            Vendor::Teams(teams) => teams.send(client, message, now).await,
            Vendor::PagerDuty(pagerduty) => pager::send(pagerduty, client, message, now).await,
            Vendor::Opsgenie(opsgenie) => pager::send(opsgenie, client, message, now).await,
            Vendor::Email(email) => email.send(client, message, now).await,
            Vendor::Webhook(webhook) => webhook.send(client, message, now).await,
        }
    }
}

impl fmt::Debug for Channel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Channel").field(&self.destination()).finish()
    }
}

// === impl Vendor ===

impl Vendor {
    fn new(kind: &ChannelType, settings: Settings<'_>) -> Result<Self, InvalidSettings> {
        match kind {
            ChannelType::Slack => Slack::new(settings).map(Self::Slack),
            ChannelType::Teams => Teams::new(settings).map(Self::Teams),
            ChannelType::Pagerduty => PagerDuty::new(settings).map(Self::PagerDuty),
            ChannelType::Opsgenie => Opsgenie::new(settings).map(Self::Opsgenie),
            ChannelType::Email => Email::new(settings).map(Self::Email),
            ChannelType::Webhook => Webhook::new(settings).map(Self::Webhook),
            ChannelType::Other(_) => {
                let known = ChannelType::KNOWN.join(", ");
                Err(InvalidSettings(phrase!("type must be one of {known}")))
            }
        }
    }
}

// === impl Outcome ===

impl Outcome {
    pub fn is_accepted(&self) -> bool {
        matches!(self.verdict, Verdict::Accepted { .. })
    }

    /// Adds a sentence to the answer.
    fn with_hint(mut self, hint: impl Into<Phrase>) -> Self {
        let answer = self.answer.with_text(self.answer.trim_end_matches('.').to_owned());
        self.answer = phrase!("{answer}. {}", hint.into());
        self
    }
}
