//! The outage of each team that an incident affects.
//!
//! A database breaks `shop` and `bank`. `bank` recovers, and fails again ten minutes later. That is
//! another outage for `bank`, although the incident and the outage of `shop` are the same.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// The unit that gets a notice: a namespace, or the workloads of one owner.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Team<'a> {
    Namespace(&'a str),
    Owner(&'a str),
}

#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct TeamOutage {
    /// None for the first outage.
    pub opened_at: Option<Timestamp>,
    /// The outage has begun while the alert of the last one was still held.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_relapse: bool,
    pub ended_at: Option<Timestamp>,
}

impl Team<'_> {
    /// Returns the key of the team in a record, which is short for a name of any length.
    pub(crate) fn key(self) -> String {
        let name = match self {
            Self::Namespace(name) => format!("namespace/{name}"),
            Self::Owner(name) => format!("owner/{name}"),
        };
        hex::encode(&Sha256::digest(name)[..6])
    }
}
