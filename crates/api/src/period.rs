//! Reads the start and the end of a period as people type them.

use crate::Query;

/// The end of a period that a time stands for. A date without a time includes the whole day.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Bound {
    From,
    To,
}

/// The parts of a typed time, in the formats of RFC 3339. Their ranges are not checked.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct TypedTime {
    /// None if only a time of day was typed.
    pub date: Option<String>,
    time: String,
    /// False for a time such as `14:30`.
    pub has_seconds: bool,
    /// None if no zone was typed.
    pub offset: Option<String>,
}

impl TypedTime {
    /// Parses a date, a time or both, with an optional zone.
    ///
    /// The date is `2026-09-23` or `23/09/2026`, the time `14:30`, `14:30:05`, `14h30` or
    /// `2:30 pm`, and the zone `Z`, `UTC`, `UTC-3` or `+02:00`. A time without a date needs a
    /// colon, because `14h` is also a duration.
    pub fn parse(text: &str, bound: Bound) -> Option<Self> {
        let text = text.trim().to_ascii_lowercase().replace('−', "-");
        let (first, rest) = text.split_once([' ', ',', 't']).unwrap_or((&text, ""));
        let (date, rest) = if first.contains(':') {
            (None, text.as_str())
        } else {
            (Some(calendar_date(first)?), rest.trim_start())
        };
        let rest = rest
            .strip_prefix("às ")
            .or_else(|| rest.strip_prefix("at "))
            .unwrap_or(rest);
        let (time, zone) = rest.split_at(rest.find(['z', 'u', 'g', '+', '-']).unwrap_or(rest.len()));
        let time = match (time.trim(), bound) {
            ("", Bound::From) => "00:00:00",
            ("", Bound::To) => "23:59:59",
            (time, _) => time,
        };
        Some(Self {
            date,
            time: time_of_day(time)?,
            has_seconds: time.matches(':').count() == 2,
            offset: if zone.is_empty() { None } else { Some(offset(zone)?) },
        })
    }

    /// Returns the time on a date in RFC 3339. Without a zone, the time is in UTC.
    pub fn on(&self, date: &str) -> String {
        format!("{date}T{}{}", self.time, self.offset.as_deref().unwrap_or("Z"))
    }
}

/// Converts a [`TypedTime`] with a date to RFC 3339. Without a zone, the time is in UTC.
pub fn to_rfc3339(text: &str, bound: Bound) -> Option<String> {
    let typed = TypedTime::parse(text, bound)?;
    Some(typed.on(typed.date.as_deref()?))
}

/// Returns the name of the hidden field with the zone of a time input, such as `UTC+2`.
pub fn zone_field(name: &str) -> String {
    format!("zone-{name}")
}

/// Returns the RFC 3339 time of an input of a posted form, or None if the input is empty. Returns
/// an invalid text unchanged, so that the API refuses it.
pub fn form_time(name: &str, fields: &Query) -> Option<String> {
    let text = fields.first(name).map(str::trim).filter(|text| !text.is_empty())?;
    let read = || {
        let mut typed = TypedTime::parse(text, Bound::From)?;
        if typed.offset.is_none() {
            let zone = fields.first(&zone_field(name)).unwrap_or_default();
            typed.offset = Some(offset(&zone.to_ascii_lowercase().replace('−', "-"))?);
        }
        Some(typed.on(typed.date.as_deref()?))
    };
    Some(read().unwrap_or_else(|| text.to_owned()))
}

fn calendar_date(text: &str) -> Option<String> {
    let (year, month, day) = match numbers(text, &['-', '/', '.'])?[..] {
        [year @ 1000..=9999, month, day] | [day, month, year @ 1000..=9999] => (year, month, day),
        _ => return None,
    };
    Some(format!("{year}-{month:02}-{day:02}"))
}

fn time_of_day(text: &str) -> Option<String> {
    let (text, half_day) = match (text.strip_suffix("am"), text.strip_suffix("pm")) {
        (Some(text), _) => (text, Some(0)),
        (_, Some(text)) => (text, Some(12)),
        _ => (text, None),
    };
    let (text, fraction) = text.split_at(text.find('.').unwrap_or(text.len()));
    let (hour, minute, second) = match (&numbers(text.trim_end_matches([' ', 'h']), &[':', 'h'])?[..], fraction) {
        (&[hour], "") => (hour, 0, 0),
        (&[hour, minute], "") => (hour, minute, 0),
        (&[hour, minute, second], _) => (hour, minute, second),
        _ => return None,
    };
    let hour = match half_day {
        Some(start) => (1..=12).contains(&hour).then_some(start + hour % 12)?,
        None => hour,
    };
    Some(format!("{hour:02}:{minute:02}:{second:02}{fraction}"))
}

fn offset(zone: &str) -> Option<String> {
    let offset = zone.strip_prefix("utc").or_else(|| zone.strip_prefix("gmt"));
    let offset = offset.unwrap_or(zone).trim_start();
    if matches!(offset, "" | "z") {
        return Some("Z".to_owned());
    }
    let (hours, minutes) = match numbers(offset.strip_prefix(['+', '-'])?, &[':'])?[..] {
        [both] if offset.len() == "+0200".len() => (both / 100, both % 100),
        [hours] => (hours, 0),
        [hours, minutes] => (hours, minutes),
        _ => return None,
    };
    Some(format!("{}{hours:02}:{minutes:02}", &offset[..1]))
}

fn numbers(text: &str, separators: &[char]) -> Option<Vec<u32>> {
    text.split(separators).map(|part| part.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::{Bound, Query, form_time, to_rfc3339};

    #[test]
    fn form_time_has_zone_of_its_input() {
        for (posted, expected) in [
            (
                "end=2027-07-01T10:00&zone-end=UTC%2B2&zone-start=UTC%2B1",
                Some("2027-07-01T10:00:00+02:00"),
            ),
            (
                "end=2027-07-01T10:00&zone-end=UTC−3:30",
                Some("2027-07-01T10:00:00-03:30"),
            ),
            ("end=2027-07-01T10:00:00Z&zone-end=UTC−3", Some("2027-07-01T10:00:00Z")),
            ("end=2027-07-01T10:00", Some("2027-07-01T10:00:00Z")),
            ("end=2027-07-01T10:00&zone-end=Mars", Some("2027-07-01T10:00")),
            ("end=soon&zone-end=UTC", Some("soon")),
            ("end=&zone-end=UTC", None),
        ] {
            assert_eq!(form_time("end", &Query::parse(posted)).as_deref(), expected, "{posted}");
        }
    }

    #[test]
    fn typed_times_become_rfc3339() {
        for (typed, expected) in [
            ("2026-09-23T12:00:00.25+02:00", "2026-09-23T12:00:00.25+02:00"),
            ("2026-09-23t12:00z", "2026-09-23T12:00:00Z"),
            (" 2026-9-3 ", "2026-09-03T00:00:00Z"),
            ("2026-09-23 18:47:00 UTC", "2026-09-23T18:47:00Z"),
            ("2026-09-23 18:47:00 UTC−3", "2026-09-23T18:47:00-03:00"),
            ("2026-09-23 18:47:00 UTC-3:30", "2026-09-23T18:47:00-03:30"),
            ("2026-09-23 18:47 +0530", "2026-09-23T18:47:00+05:30"),
            ("2026/09/23 at 12:05 AM GMT+2", "2026-09-23T00:05:00+02:00"),
            ("2026-09-23 6pm", "2026-09-23T18:00:00Z"),
            ("03/09/2026 às 18h47", "2026-09-03T18:47:00Z"),
            ("23.09.2026, 18h", "2026-09-23T18:00:00Z"),
        ] {
            assert_eq!(to_rfc3339(typed, Bound::From).as_deref(), Some(expected), "{typed}");
        }
    }

    #[test]
    fn date_as_end_includes_the_day() {
        assert_eq!(to_rfc3339("2026-09-23", Bound::To).unwrap(), "2026-09-23T23:59:59Z");
    }

    #[test]
    fn unclear_times_are_refused() {
        for typed in [
            "",
            "1790164800",
            "23/09/26",
            "2026-09",
            "18:47",
            "2026-09-23 18.47",
            "2026-09-23 18:47 CET",
            "2026-09-23 18:47 pm",
            "2026-09-23T14:00:00 02:00",
        ] {
            assert_eq!(to_rfc3339(typed, Bound::From), None, "{typed}");
        }
    }
}
