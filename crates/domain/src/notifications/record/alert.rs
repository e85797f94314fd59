//! The stored alerts of an incident.

mod key;

pub use key::{AlertKey, Batch, IncidentName};

use crate::formats::duration::later;
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::Severity;
use serde::{Deserialize, Serialize};

/// A breached SLA and the escalation that it starts are stored one after the other, and ring once.
const SAME_CALL: SignedDuration = SignedDuration::from_secs(10);

/// The state of a pager that has been told of an incident, or will be.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Pager {
    /// The alert of the outage. None while the page waits, for example for the end of a snooze.
    pub alert: Option<PagerAlert>,
    /// The alert of the latest escalation, breached SLA or failed fix.
    pub further: Option<PagerAlert>,
    /// The time of the acknowledgement that the incident had when `further` rang. Only a later one
    /// counts for that alert.
    pub(crate) acknowledged_before_further: Option<Timestamp>,
    /// A hash of the settings, by which a renamed or corrected channel is recognized.
    pub(crate) settings: String,
    /// The pager learns only that its workloads are affected.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_notice: bool,
    /// The start of the outage in which a call has selected the pager, although its rules do not
    /// select the start of the incident. An escalation does that.
    pub(crate) called_in: Option<Timestamp>,
    /// An escalation or an SLA has named the channel, so it gets the end whatever its rules select.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_owed_end: bool,
}

/// The share of one incident in an alert. The incidents of a summary hold the same key, and so can
/// a root and an incident that has joined it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PagerAlert {
    pub key: AlertKey,
    /// The outage at the first trigger, or a relapse that somebody has acknowledged since.
    #[serde(flatten)]
    pub outage: Outage,
    pub state: AlertState,
    /// The time of the last trigger. None if an earlier release or the ChatCLI operator has sent
    /// it.
    pub triggered_at: Option<Timestamp>,
    /// The time of the first trigger, and then that of its acceptance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rang_at: Option<Timestamp>,
    /// The time at which the pager first refused this page. None once it has accepted a trigger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused_since: Option<Timestamp>,
}

/// One open period of an incident.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Outage {
    pub opened_at: Timestamp,
    pub severity: Severity,
}

/// Opsdeck does not learn what people do in a pager, so only a new key is sure to ring.
///
/// | State | The pager | Next state |
/// |---|---|---|
/// | `Unsent` | has not answered the first trigger | `Open` or `Refused` |
/// | `Refused` | has no alert | `Unsent`, at `retry_at` or when the settings change |
/// | `Open` | may ring, or somebody has acknowledged or resolved the alert there | `Acknowledged` |
/// | `Acknowledged` | is quiet, unless another holder needs a person | none |
///
/// A page after an acknowledgement gets a new key. An alert is forgotten if its first trigger is
/// not sent. The incident can leave its alert in each state. The last holder resolves the key.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum AlertState {
    Unsent,
    Refused { retry_at: Timestamp },
    Open { repeat_at: Option<Timestamp> },
    Acknowledged,
}

// === impl Pager ===

impl Pager {
    pub fn alerts(&self) -> impl Iterator<Item = &PagerAlert> {
        self.alert.iter().chain(&self.further)
    }
}

// === impl PagerAlert ===

impl PagerAlert {
    pub(crate) fn is_sent(&self) -> bool {
        matches!(self.state, AlertState::Open { .. } | AlertState::Acknowledged)
    }

    /// Returns whether the pager has refused the page, also while another attempt is under way.
    pub(crate) fn is_refused(&self) -> bool {
        self.refused_since.is_some() || matches!(self.state, AlertState::Refused { .. })
    }

    /// Returns whether no trigger can have reached the pager.
    pub(crate) fn is_unknown(&self, now: Timestamp) -> bool {
        match self.state {
            AlertState::Unsent => self.key.batch().is_some_and(|batch| now < batch.due()),
            AlertState::Refused { .. } => true,
            AlertState::Open { .. } | AlertState::Acknowledged => false,
        }
    }

    /// Returns whether the alert has rung for a call of this time, or is about to.
    pub(crate) fn answers_call(&self, called_at: Timestamp) -> bool {
        self.state == AlertState::Unsent || self.rang_at.is_some_and(|at| called_at <= later(at, SAME_CALL))
    }
}
