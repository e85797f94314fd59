//! The state of an incident with which the next one is compared.

use super::notes::SeenNotes;
use jiff::Timestamp;
use opsdeck_resources::{IssueState, Severity};
use serde::{Deserialize, Serialize};

/// The state of an incident for which all events are recorded.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Seen {
    pub phase: Phase,
    pub(crate) severity: Severity,
    /// The problem is older than the installation, and has not become worse.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_old: bool,
    /// A silence covers the incident, or did so until its outage ended.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_silenced: bool,
    /// The channels know that the problem affects objects that its silence does not cover.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_beyond_silence: bool,
    /// The last time at which the incident was opened or became more severe.
    pub(crate) worsened_at: Option<Timestamp>,
    /// The last time at which the problem has spread anew.
    pub(crate) renewed_at: Option<Timestamp>,
    pub(crate) is_acknowledged: bool,
    /// The person who has acknowledged has no rights to an affected namespace.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_beyond_acknowledgement: bool,
    /// `Escalated` or `Contained`: the automatic repair has ended, and a person must act.
    pub(crate) needs_person: Option<IssueState>,
    pub(crate) needs_person_at: Option<Timestamp>,
    pub(crate) operator_state: Option<String>,
    /// The events of plans, approval requests and reminders, which happen once each.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) keys: Vec<String>,
    #[serde(skip_serializing_if = "SeenNotes::is_empty")]
    pub(crate) notes: SeenNotes,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Phase {
    #[default]
    Unseen,
    Open,
    Closed,
}
