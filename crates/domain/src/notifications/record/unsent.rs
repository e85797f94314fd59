//! The messages that a decision has not sent, with their reasons.

use super::{Entry, MAX_AGE};
use crate::notifications::routing::Mismatch;
use jiff::Timestamp;
use opsdeck_api::{Phrase, Phrased, notification::EventKind};

/// A message that is dropped, deferred or summarized.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Unsent {
    /// The id of the channel. None if the reason holds for all channels.
    pub channel: Option<String>,
    /// None if the reason holds for all events.
    pub event: Option<EventKind>,
    pub reason: Reason,
}

/// The reason why a message is not sent, or not now, or not on its own.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum Reason {
    #[error("No channel is turned on for the incident.")]
    NoChannel,
    #[error("The record of the deliveries in the Issue cannot be read.")]
    UnreadableRecord,
    #[error("The message was waiting when the incident was imported.")]
    Imported,
    #[error(transparent)]
    NotSelected(Mismatch),
    #[error("The channel has no message whose buttons the event changes.")]
    NothingToEdit,
    #[error("The ChatCLI operator has sent the message.")]
    SentByOperator,
    #[error("Another message has the same content.")]
    Merged,
    #[error("The problem is older than the installation.")]
    OldProblem,
    #[error("The channel has the alert of an incident that has merged into this one.")]
    Covered,
    #[error("The channel was turned off before the message was sent.")]
    ChannelOff,
    #[error("The incident was snoozed.")]
    Snoozed,
    #[error("The incident is silenced.")]
    Silenced,
    #[error("The incident was acknowledged or resolved before the message was sent.")]
    Reacted,
    #[error("The approval was decided before the message was sent.")]
    Decided,
    #[error("Not delivered within {} hours.", MAX_AGE.as_hours())]
    TooOld,
    #[error("{text}")]
    Throttled { text: Phrase, until: Timestamp },
    #[error("The outage was over before anybody was paged.")]
    Recovering,
    #[error("The incident was closed before anybody was paged.")]
    Closed,
    #[error("No rule of the channel selects the incident any more.")]
    NoLongerSelected,
    #[error("The page is part of a summary, because several incidents have opened together.")]
    InStormSummary,
    #[error("The message is part of a summary, because the problem is older than the installation.")]
    InInstallationSummary,
}

impl Unsent {
    pub(crate) fn of_entry(entry: &Entry, reason: Reason) -> Self {
        Self {
            channel: Some(entry.channel.clone()),
            event: Some(entry.event),
            reason,
        }
    }

    pub(crate) fn of_incident(reason: Reason) -> Self {
        Self {
            channel: None,
            event: None,
            reason,
        }
    }
}
