//! Checks and corrects recurrence rules before they are expanded.

use super::properties::{named, text_of};
use ical::{
    component::IcalComponent,
    recur::{IcalRecurDateTime, IcalRecurFreq, IcalRecurRule, set::IcalRecurSet},
    value::IcalValue,
};
use jiff::{Timestamp, tz::TimeZone};

pub(super) const DAY_SECONDS: i64 = 86_400;
const MAX_RULES: usize = 4;
const MAX_RULE_BYTES: usize = 256;
const MAX_DATES: usize = 2000;
/// A rule with `COUNT` is walked from its start.
const FIRST_COUNTED_YEAR: i32 = 1970;
/// The offset of each time zone is a multiple of this time.
const OFFSET_STEP_SECONDS: i64 = 15 * 60;
/// A midnight at most this long before that of UTC is in the east. Hawaii is 10 hours behind.
const MAX_EASTERN_SECONDS: i64 = 14 * 3600 - 1;

const NO_START: &str = "It has no valid start.";
const INVALID_RULE: &str = "Its recurrence rule is invalid.";
const TOO_OFTEN: &str = "It repeats more often than every hour.";
const TOO_COMPLEX: &str = "Its recurrence is too complex. Use a simpler series.";

/// Returns the times of an event or of a part of a time zone, as they are written. Refuses those
/// whose expansion can take long or need much memory, because an expansion cannot be interrupted.
pub(super) fn checked(component: &IcalComponent<'_>) -> Result<IcalRecurSet, &'static str> {
    let rules: Vec<_> = named(component, "RRULE").map(text_of).collect();
    let has_exclusion_rule = named(component, "EXRULE").next().is_some();
    if rules.len() > MAX_RULES || rules.iter().any(|it| it.len() > MAX_RULE_BYTES) || has_exclusion_rule {
        return Err(TOO_COMPLEX);
    }
    let set = IcalRecurSet::of_component(component);
    let start = set.start.ok_or(NO_START)?;
    let is_too_frequent = |rule: &IcalRecurRule| {
        matches!(rule.freq, IcalRecurFreq::Secondly | IcalRecurFreq::Minutely)
            || rule.by_minute.len() > 1
            || rule.by_second.len() > 1
    };
    let is_slow = |rule: &IcalRecurRule| {
        (rule.count.is_some() && start.year < FIRST_COUNTED_YEAR)
            || (!rule.by_set_pos.is_empty() && rule.by_hour.len() > 1)
    };
    let dates = component.props.iter().map(|property| match &property.value {
        IcalValue::DateTimeList(dates) => dates.0.len(),
        IcalValue::Period(_) => 1,
        _ => 0,
    });
    if set.rules.len() < rules.iter().filter(|it| !it.is_empty()).count() {
        Err(INVALID_RULE)
    } else if set.rules.iter().any(is_too_frequent) {
        Err(TOO_OFTEN)
    } else if set.rules.iter().any(is_slow) || dates.sum::<usize>() > MAX_DATES {
        Err(TOO_COMPLEX)
    } else {
        Ok(set)
    }
}

/// Converts `UNTIL` from UTC to the clock of an event whose zone the calendar does not define.
pub(super) fn with_local_end<'a>(event: &IcalComponent<'a>, zone: &TimeZone) -> IcalComponent<'a> {
    let is_all_day = named(event, "DTSTART").any(|start| match &start.value {
        IcalValue::Date(_) => true,
        IcalValue::DateTime(time) => !time.0.contains('T'),
        _ => false,
    });
    let convert = |part: &str| {
        let utc = part.strip_prefix("UNTIL=").filter(|time| time.ends_with('Z'))?;
        let second = IcalRecurDateTime::parse(utc).ok()?.seconds();
        let local = match day_boundary(second) {
            Some(boundary) if is_all_day => TimeZone::UTC.to_datetime(Timestamp::from_second(boundary).ok()?),
            _ => zone.to_datetime(Timestamp::from_second(second).ok()?),
        };
        Some(local.strftime("UNTIL=%Y%m%dT%H%M%S").to_string())
    };
    let mut event = event.clone();
    for property in &mut event.props {
        if let IcalValue::Recur(rule) = &mut property.value {
            let parts = rule.0.split(';').map(|part| convert(part).unwrap_or(part.to_owned()));
            rule.0 = parts.collect::<Vec<_>>().join(";").into();
        }
    }
    event
}

/// Returns the first or last second of a day, if a time in UTC is that second in some zone.
/// Exchange ends an all-day series in this way, and does not name the zone.
fn day_boundary(second: i64) -> Option<i64> {
    let until_midnight = [0, 1].into_iter().find(|it| (second + it) % OFFSET_STEP_SECONDS == 0)?;
    let day = (second + until_midnight + MAX_EASTERN_SECONDS).div_euclid(DAY_SECONDS);
    Some(day * DAY_SECONDS - until_midnight)
}
