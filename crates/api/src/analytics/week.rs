//! The weekly review.

use super::CauseCount;
use crate::{ResourceRef, postmortem::FollowUp};
use serde::{Deserialize, Serialize};
use std::ops::Range;
use utoipa::ToSchema;

/// A page in another hour is at night.
pub const DAY_HOURS: Range<i8> = 7..22;

/// The last seven days against the seven before, without chaos experiments.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct WeekReview {
    pub time_zone: String,
    pub this_week: WeekFigures,
    pub last_week: WeekFigures,
    /// The repeated causes of all objects together, as in `/analytics/review`. At most 20.
    #[serde(default)]
    pub causes: Vec<CauseCount>,
    /// The problems of this week with several incidents in both weeks together. At most 10.
    pub repeated_causes: Vec<RepeatedCause>,
    /// The active silences that last at least seven days in all.
    pub long_silences: Vec<crate::Silence>,
    /// The first 100 of any age, by due date.
    pub open_follow_ups: Vec<OpenFollowUp>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct WeekFigures {
    /// Without those that were dismissed or merged into another.
    pub incidents: u64,
    /// Requests for a reaction that went to a pager, or to any channel for a critical incident.
    pub pages: u64,
    /// The pages from 22:00 to 07:00 in `timeZone`.
    pub pages_at_night: u64,
    /// The mean for the incidents of the week. Null if none is resolved.
    pub repair_seconds: Option<i64>,
    pub dismissed: u64,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RepeatedCause {
    pub resource: ResourceRef,
    /// The signal, for an incident without a cause.
    pub cause: String,
    pub this_week: u64,
    pub last_week: u64,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct OpenFollowUp {
    pub namespace: String,
    pub post_mortem: String,
    pub follow_up: FollowUp,
    pub overdue: bool,
}
