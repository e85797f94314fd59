//! The periods for which objects are kept, and the objects that are stored.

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
