//! Reads the start and the end of a period as people type them.

/// The end of a period that a time stands for. A date without a time includes the whole day.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Bound {
    From,
    To,
}

/// Converts a date with an optional time and zone to RFC 3339. Does not check the ranges.
///
/// The date is `2026-09-23` or `23/09/2026`, the time `14:30`, `14:30:05`, `14h30` or `2:30 pm`,
/// and the zone `Z`, `UTC`, `UTC-3` or `+02:00`. Without a zone, the time is in UTC.
pub fn to_rfc3339(text: &str, bound: Bound) -> Option<String> {
    let text = text.trim().to_ascii_lowercase().replace('−', "-");
    let (date, rest) = text.split_once([' ', ',', 't']).unwrap_or((&text, ""));
    let rest = rest.trim_start();
    let rest = rest
        .strip_prefix("às ")
        .or_else(|| rest.strip_prefix("at "))
        .unwrap_or(rest);
    let (time, zone) = rest.split_at(rest.find(['z', 'u', 'g', '+', '-']).unwrap_or(rest.len()));
    let time = match (time.trim(), bound) {
        ("", Bound::From) => "00:00:00".to_owned(),
        ("", Bound::To) => "23:59:59".to_owned(),
        (time, _) => time_of_day(time)?,
    };
    Some(format!("{}T{time}{}", calendar_date(date)?, offset(zone)?))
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
    use super::{Bound, to_rfc3339};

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
            "2026-09-23 18.47",
            "2026-09-23 18:47 CET",
            "2026-09-23 18:47 pm",
            "2026-09-23T14:00:00 02:00",
        ] {
            assert_eq!(to_rfc3339(typed, Bound::From), None, "{typed}");
        }
    }
}
