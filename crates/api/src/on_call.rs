//! The people on call, as the calendars of the teams name them.

use crate::Phrase;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One calendar at the time of the request. `GET /oncall` lists them.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct OnCall {
    /// Null for the default calendar, which covers each owner without a calendar.
    pub owner: Option<String>,
    /// Empty during a gap, and if the calendar was never read.
    pub now: Vec<Shift>,
    /// The next shifts within two weeks, at most 5.
    pub next: Vec<Shift>,
    /// The reason why the last read has failed. The shifts are then those of an earlier read.
    #[schema(value_type = Option<String>)]
    pub error: Option<Phrase>,
    /// The reason why events of the calendar are left out. The other events count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub warning: Option<Phrase>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Shift {
    pub person: String,
    #[schema(format = DateTime)]
    pub starts_at: String,
    #[schema(format = DateTime)]
    pub ends_at: String,
}
