//! The time zones of a calendar.

use super::{properties::value, recurrence};
use ical::{
    component::IcalComponent,
    recur::set::IcalRecurSet,
    tz::{IcalTz, IcalTzObservance},
};
use jiff::tz::TimeZone;
use std::time::Instant;

const WINDOWS_ZONES: &str = include_str!("windows-zones.txt");
const MAX_ZONES: usize = 100;
/// Outlook's rules begin in 1601, and give two changes of the offset a year.
const MAX_CHANGES: usize = 4000;
const KEPT_CHANGES: usize = 120;

/// Returns the zone with a name of IANA or of Windows. Outlook defines only some of its zones.
pub(super) fn by_name(name: &str) -> Option<TimeZone> {
    let name = name.trim_matches('"');
    let mut pairs = WINDOWS_ZONES.lines().filter_map(|line| line.split_once('='));
    TimeZone::get(pairs.find(|it| it.0 == name).map_or(name, |it| it.1)).ok()
}

/// Returns the usable zones that a calendar defines, up to the end of `last_year`.
pub(super) fn defined(components: &[IcalComponent<'_>], last_year: i32, deadline: Instant) -> Vec<IcalTz> {
    let zones = components.iter().filter(|it| &*it.name == "VTIMEZONE").take(MAX_ZONES);
    zones.filter_map(|zone| expanded(zone, last_year, deadline)).collect()
}

/// Replaces the rules of a zone with its latest changes. Otherwise each time of each event would
/// expand them again.
fn expanded(zone: &IcalComponent<'_>, last_year: i32, deadline: Instant) -> Option<IcalTz> {
    let mut changes = Vec::new();
    for part in &zone.components {
        recurrence::checked(part).ok()?;
        let observance = IcalTzObservance::of_component(part)?;
        let onsets = observance.walk().take_while(|onset| onset.year <= last_year);
        changes.extend(onsets.map(|onset| (onset, observance.daylight, observance.from, observance.to)));
        if changes.len() > MAX_CHANGES || Instant::now() >= deadline {
            return None;
        }
    }
    if changes.is_empty() {
        return None;
    }
    changes.sort_unstable();
    let latest = changes.into_iter().rev().take(KEPT_CHANGES);
    let observances = latest.map(|(onset, daylight, from, to)| IcalTzObservance {
        daylight,
        from,
        to,
        onsets: IcalRecurSet {
            start: Some(onset),
            ..IcalRecurSet::default()
        },
    });
    Some(IcalTz {
        id: value(zone, "TZID").to_owned(),
        observances: observances.collect(),
        until: None,
    })
}
