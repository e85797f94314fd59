//! The stored alerts of an incident, and the keys by which receivers know them.

use super::page_key::PageKey;
use jiff::Timestamp;
use opsdeck_resources::Severity;
use serde::{Deserialize, Serialize};

/// The state of a pager that has been told of an incident, or will be.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Pager {
    /// None while the page waits, for example for the end of a snooze.
    pub alert: Option<PagerAlert>,
    /// A hash of the settings, by which a renamed or corrected channel is recognized.
    pub(crate) settings: String,
    /// The pager learns only that its workloads are affected.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_notice: bool,
    /// The start of the outage in which an event has called the pager, although its rules do not
    /// select the start of the incident. An escalation does that.
    pub(crate) called_in: Option<Timestamp>,
}

/// The share of one incident in an alert. The incidents of a summary hold the same key, and so can
/// a root and an incident that has joined it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PagerAlert {
    pub key: AlertKey,
    /// The outage at the first trigger.
    #[serde(flatten)]
    pub outage: Outage,
    pub state: AlertState,
    /// The time of the last trigger. None if an earlier release or the ChatCLI operator has sent
    /// it.
    pub triggered_at: Option<Timestamp>,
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
/// A page after an acknowledgement gets a new key. An alert is forgotten if a filter drops its
/// first trigger. The incident can leave its alert in each state. The last holder resolves the key.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum AlertState {
    Unsent,
    Refused { retry_at: Timestamp },
    Open { repeat_at: Option<Timestamp> },
    Acknowledged,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum AlertKey {
    Incident(IncidentName),
    Summary(Batch),
    /// Contains a hash of the root and the channel.
    Affected(String),
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct IncidentName {
    pub namespace: String,
    pub name: String,
    pub page_key: PageKey,
}

/// A summary, identified by the time at which it is sent.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Batch {
    Storm(Timestamp),
    Installation(Timestamp),
}

// === impl AlertKey ===

impl AlertKey {
    /// Returns the name that takes the place of an incident's. No Issue lacks a namespace.
    pub fn name(&self) -> IncidentName {
        let name = match self {
            Self::Incident(name) => return name.clone(),
            Self::Summary(Batch::Storm(due)) => format!("summary-{}", due.as_second()),
            Self::Summary(Batch::Installation(due)) => format!("installation-{}", due.as_second()),
            Self::Affected(hash) => format!("affected-{hash}"),
        };
        IncidentName {
            name,
            ..IncidentName::default()
        }
    }

    /// Returns a text that is equal for two keys that a pager cannot tell apart.
    pub fn id(&self) -> String {
        let name = self.name();
        format!("{}-{}", name.page_key.namespace(&name.namespace), name.name)
    }

    pub fn batch(&self) -> Option<Batch> {
        match self {
            Self::Summary(batch) => Some(*batch),
            Self::Incident(_) | Self::Affected(_) => None,
        }
    }

    pub(crate) fn is_suffixed(&self, plain: &Self) -> bool {
        self.id()
            .strip_prefix(&plain.id())
            .is_some_and(|rest| rest.starts_with('_'))
    }

    /// Returns another key for the same subject. No Issue has an underscore in its name.
    pub(crate) fn with_suffix(mut self, second: i64) -> Self {
        if let Self::Incident(IncidentName { name, .. }) | Self::Affected(name) = &mut self {
            *name = format!("{name}_{second}");
        }
        self
    }
}

// === impl Batch ===

impl Batch {
    pub fn due(self) -> Timestamp {
        let (Self::Storm(due) | Self::Installation(due)) = self;
        due
    }
}
