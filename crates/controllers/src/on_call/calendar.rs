//! Reads shifts from iCalendar (RFC 5545).
//!
//! Whoever edits a calendar needs no role in Opsdeck, so time and memory are limited.

use super::{
    person::{self, Person},
    properties::{named, value},
    recurrence::{self, DAY_SECONDS},
    zones,
};
use ical::{
    component::IcalComponent,
    recur::{
        instant::IcalRecurTimeline,
        set::{IcalRecurOverride, IcalRecurZone},
    },
    tree::cst::IcalCst,
    tz::IcalTz,
};
use jiff::{Timestamp, Zoned, tz::TimeZone};
use opsdeck_api::{Phrase, phrase};
use std::{collections::HashMap, time::Instant};

const DAYS_AHEAD: i64 = 14;
/// The end of a shift can be far beyond the days ahead.
const ZONE_YEARS_AHEAD: i32 = 5;
const MAX_SHIFTS: usize = 2000;
/// The parser needs memory for each line, parameter and item of a list.
const MAX_PARTS: usize = 300_000;

const NO_CALENDAR: &str = "The response is no iCalendar file. Use the URL of the calendar's iCal or WebCal feed.";
const TOO_MANY: &str = "The calendar has more than 2000 events in two weeks. Use one that has only shifts.";
const TOO_LARGE: &str = "The calendar takes too long to read. Use one that has only shifts.";

const UNKNOWN_ZONE: &str = "Its time zone is unknown. Choose another one.";
const RANGE_OVERRIDE: &str = "It has RANGE=THISANDFUTURE. End its series, and start a new one.";
const TOO_LONG: &str = "It has more than 2000 shifts in two weeks.";
const NO_PERSON: &str = "It names nobody. Put the name into its title, because some feeds leave out the guests.";

#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Shift {
    pub start: Timestamp,
    pub end: Timestamp,
    pub person: Person,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Schedule {
    /// The present and the coming shifts in order.
    pub shifts: Vec<Shift>,
    /// Names the first event that is left out, and the reason.
    pub warning: Option<Phrase>,
}

struct Reader<'a> {
    zones: Vec<IcalTz>,
    default_zone: TimeZone,
    /// The events that replace one occurrence of a series, by the `UID` of the series.
    overrides: HashMap<&'a str, Vec<&'a IcalComponent<'a>>>,
    now: Timestamp,
    deadline: Instant,
}

/// Reads a file. Times without a zone are in that of the calendar, or else in that of `now`.
pub(super) fn read(file: &[u8], now: &Zoned, deadline: Instant) -> Result<Schedule, &'static str> {
    let file = file
        .strip_prefix("\u{feff}".as_bytes())
        .unwrap_or(file)
        .trim_ascii_start();
    if !file.starts_with(b"BEGIN:VCALENDAR") {
        return Err(NO_CALENDAR);
    }
    if file.split(|byte| b"\n;,".contains(byte)).count() > MAX_PARTS {
        return Err(TOO_LARGE);
    }
    // A broken line is skipped, but a file that is cut off lacks shifts.
    let parsed = IcalCst::parse_recovering(file);
    let tree = parsed.calendars.first().filter(|tree| tree.end.is_some());
    let calendar = tree.ok_or(NO_CALENDAR)?.decode();
    let events = || calendar.components.iter().filter(|it| &*it.name == "VEVENT");
    let own_zone = IcalTz::x_wr_timezone(&calendar).and_then(zones::by_name);
    let mut reader = Reader {
        zones: zones::defined(&calendar.components, i32::from(now.year()) + ZONE_YEARS_AHEAD, deadline),
        default_zone: own_zone.unwrap_or_else(|| now.time_zone().clone()),
        overrides: HashMap::new(),
        now: now.timestamp(),
        deadline,
    };
    for event in events().filter(|it| is_override(it)) {
        reader.overrides.entry(value(event, "UID")).or_default().push(event);
    }
    let mut schedule = Schedule::default();
    for event in events().filter(|event| value(event, "STATUS") != "CANCELLED") {
        match reader.shifts(event) {
            Ok(shifts) => schedule.shifts.extend(shifts),
            Err(reason) if schedule.warning.is_none() => {
                let title = person::shown(value(event, "SUMMARY"));
                schedule.warning = Some(phrase!("The event \"{title}\" is left out. {reason:tr}"));
            }
            Err(_) => {}
        }
        if schedule.shifts.len() > MAX_SHIFTS {
            return Err(TOO_MANY);
        }
        if Instant::now() >= deadline {
            return Err(TOO_LARGE);
        }
    }
    schedule.shifts.sort();
    schedule.shifts.dedup();
    Ok(schedule)
}

impl Reader<'_> {
    /// Returns the shifts of an event, or the reason why it is left out.
    fn shifts(&self, event: &IcalComponent<'_>) -> Result<Vec<Shift>, &'static str> {
        let written_zone = recurrence::checked(event)?.zone;
        // The expansion converts the times of defined zones. It leaves all others as written.
        let (is_converted, zone) = match &written_zone {
            IcalRecurZone::Utc => (true, Some(TimeZone::UTC)),
            IcalRecurZone::Tz(name) if self.zones.iter().any(|it| it.id == *name) => (true, Some(TimeZone::UTC)),
            IcalRecurZone::Tz(name) => (false, zones::by_name(name)),
            IcalRecurZone::Floating => (false, Some(self.default_zone.clone())),
        };
        let timeline = match &zone {
            Some(zone) if !is_converted => {
                IcalRecurTimeline::of_component(&recurrence::with_local_end(event, zone), &self.zones)
            }
            _ => IcalRecurTimeline::of_component(event, &self.zones),
        };
        let second = self.now.as_second();
        let all = timeline.expand(second - DAY_SECONDS, second + DAYS_AHEAD * DAY_SECONDS);
        let mut instants: Vec<_> = all.take(MAX_SHIFTS + 1).collect();
        if instants.len() > MAX_SHIFTS {
            return Err(TOO_LONG);
        }
        let replaced = self.overrides_of(event, &written_zone);
        instants.retain(|instant| replaced.iter().all(|it| it.id != instant.id));
        // The mistakes of an event that is over do not matter.
        if instants.is_empty() {
            return Ok(Vec::new());
        }
        if replaced.iter().any(|it| it.this_and_future) {
            return Err(RANGE_OVERRIDE);
        }
        let (zone, person) = (zone.ok_or(UNKNOWN_ZONE)?, person::of(event).ok_or(NO_PERSON)?);
        let time = |second| zone.to_timestamp(TimeZone::UTC.to_datetime(Timestamp::from_second(second)?));
        let shifts = instants.iter().map(|instant| Shift {
            start: time(instant.start).unwrap_or(Timestamp::MIN),
            end: time(instant.end).unwrap_or(Timestamp::MAX),
            person: person.clone(),
        });
        Ok(shifts.collect())
    }

    /// An override is read as an event of its own, because it names another person.
    fn overrides_of(&self, event: &IcalComponent<'_>, zone: &IcalRecurZone) -> Vec<IcalRecurOverride> {
        if is_override(event) {
            return Vec::new();
        }
        let own = self.overrides.get(value(event, "UID")).into_iter().flatten();
        own.take_while(|_| Instant::now() < self.deadline)
            .filter_map(|it| IcalRecurOverride::of_component(it, zone, &self.zones))
            .collect()
    }
}

fn is_override(event: &IcalComponent<'_>) -> bool {
    named(event, "RECURRENCE-ID").next().is_some()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn read_ends_at_its_deadline() {
        let file = b"BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:19700101T000000Z\nSUMMARY:Ana\nEND:VEVENT\nEND:VCALENDAR\n";
        let within = |time| read(file, &Zoned::default(), Instant::now() + time).map(|it| it.shifts.len());
        assert_eq!(within(Duration::from_secs(60)), Ok(1));
        assert_eq!(within(Duration::ZERO), Err(TOO_LARGE));
    }
}
