//! The periods for which objects are kept, and the objects that are stored.

use crate::Phrase;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, iter::Sum};
use utoipa::ToSchema;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RetentionSettings {
    /// Time from the end of an incident to its deletion. Missing if incidents are kept for ever.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep_incidents_seconds: Option<i64>,
    /// Missing if audit events are kept for ever.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep_audit_events_seconds: Option<i64>,
    /// The server only logs what is due.
    pub dry_run: bool,
    /// By kind, such as `Issue`. Has the kinds whose number grows with time.
    pub stored: BTreeMap<String, Usage>,
    /// The room for stored objects. Only for callers with a role in the whole cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object_room: Option<Room>,
    /// The room for recorded changes. Only for such callers, and while changes are recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_room: Option<Room>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Room {
    /// An estimate.
    pub used_bytes: u64,
    pub limit_bytes: u64,
    pub outlook: Outlook,
    /// Present if the outlook is `runsOut`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub full_at: Option<String>,
    /// The free room, the outlook, and the settings that help.
    #[schema(value_type = String)]
    pub message: Phrase,
}

/// Tells whether the room runs out at the rate of the last 30 days.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum Outlook {
    /// There are less than three days of history.
    Unknown,
    /// The use levels off, or the room lasts for more than ten years.
    Never,
    RunsOut,
    Full,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Usage {
    pub objects: u64,
    /// The size in etcd, estimated from a sample.
    pub bytes: u64,
}

impl Sum for Usage {
    fn sum<I: Iterator<Item = Self>>(parts: I) -> Self {
        parts.fold(Self::default(), |sum, part| Self {
            objects: sum.objects + part.objects,
            bytes: sum.bytes + part.bytes,
        })
    }
}
