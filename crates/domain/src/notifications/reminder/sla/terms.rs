//! The limits of an SLA, and the hours in which they count.

use super::Promise;
use crate::{
    approvals::change_window::{InvalidWindow, WindowSchedule},
    formats::duration,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::Phrased;
use opsdeck_resources::IncidentSLASpec;

#[derive(Clone, Debug)]
pub(crate) struct Terms {
    response: SignedDuration,
    resolution: SignedDuration,
    /// None if every hour counts.
    pub business_hours: Option<WindowSchedule>,
}

#[derive(Clone, Debug, Phrased, thiserror::Error)]
pub(crate) enum InvalidTerms {
    #[error("{0} {1:?} is not a duration above 0. Examples: 15m, 4h, 2d12h")]
    Duration(&'static str, String),
    #[error("businessHours: {0}. Example: Europe/Berlin, startHour 9, endHour 18, workDays [Monday]")]
    BusinessHours(#[from] InvalidWindow),
}

impl Terms {
    pub(crate) fn of(spec: &IncidentSLASpec) -> Result<Self, InvalidTerms> {
        let limit = |field, text: &str| {
            let limit = duration::parse_typed(text).ok().filter(SignedDuration::is_positive);
            limit.ok_or_else(|| InvalidTerms::Duration(field, text.to_owned()))
        };
        let hours = spec.business_hours.as_ref().filter(|_| spec.business_hours_only);
        let schedule =
            hours.map(|hours| WindowSchedule::new(&hours.timezone, &hours.work_days, hours.start_hour, hours.end_hour));
        Ok(Self {
            response: limit("responseTime", &spec.response_time)?,
            resolution: limit("resolutionTime", &spec.resolution_time)?,
            business_hours: schedule.transpose()?,
        })
    }

    pub(super) fn limit(&self, promise: Promise) -> SignedDuration {
        match promise {
            Promise::Response => self.response,
            Promise::Resolution => self.resolution,
        }
    }

    /// Adds counted time.
    pub(super) fn add(&self, from: Timestamp, time: SignedDuration) -> Timestamp {
        let sum = match &self.business_hours {
            Some(hours) => hours.add_open_time(from, time),
            None => from.checked_add(time).ok(),
        };
        sum.unwrap_or(Timestamp::MAX)
    }

    /// Returns the counted time of a period.
    pub(super) fn between(&self, from: Timestamp, to: Timestamp) -> SignedDuration {
        match &self.business_hours {
            Some(hours) => hours.open_time(from, to),
            None => to.duration_since(from).max(SignedDuration::ZERO),
        }
    }
}
