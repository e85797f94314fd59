//! Time zones. An offset is in seconds east of UTC. A local time is a Unix time plus its offset.

use super::{DAY, HOUR, MINUTE};

/// Returns the offset of the browser's time zone at a Unix time.
pub(super) fn browser_offset(unix: i64) -> i64 {
    // In minutes, and negative east of Greenwich.
    js_date(unix).get_timezone_offset() as i64 * -MINUTE
}

/// Returns the name of the browser's time zone, such as `Europe/Berlin`.
pub(super) fn browser_name() -> Option<String> {
    let format = js_sys::Intl::DateTimeFormat::new(&js_sys::Array::new(), &js_sys::Object::new());
    let name = js_sys::Reflect::get(&format.resolved_options(), &"timeZone".into());
    name.ok()?.as_string()
}

/// Returns the offset of a zone such as `Europe/Berlin`, or None if the zone is unknown.
#[cfg(feature = "ssr")]
pub(super) fn offset_in(zone: &str, unix: i64) -> Option<i64> {
    let (zone, time) = (
        jiff::tz::TimeZone::get(zone).ok()?,
        jiff::Timestamp::from_second(unix).ok()?,
    );
    Some(zone.to_offset(time).seconds().into())
}

/// Returns the offset of a zone such as `Europe/Berlin`, or None if the zone is unknown.
#[cfg(not(feature = "ssr"))]
pub(super) fn offset_in(zone: &str, unix: i64) -> Option<i64> {
    use js_sys::{Function, Object, Reflect};
    let (date, options) = (js_date(unix), Object::new());
    Reflect::set(&options, &"timeZone".into(), &zone.into()).ok()?;
    Reflect::set(&options, &"timeZoneName".into(), &"longOffset".into()).ok()?;
    // The method of `js_sys::Date` would not catch the exception for an unknown zone.
    let format = Function::from(Reflect::get(&date, &"toLocaleString".into()).ok()?);
    let text = format.call2(&date, &"en-US".into(), &options).ok()?.as_string()?;
    match text.rsplit_once("GMT")?.1 {
        "" => Some(0),
        offset => super::parse_time(&format!("1970-01-01T00:00:00{offset}")).map(|epoch| -epoch),
    }
}

fn js_date(unix: i64) -> js_sys::Date {
    js_sys::Date::new(&(unix as f64 * 1000.0).into())
}

/// Converts a local time to a Unix time. A time that daylight saving time skips or repeats has the
/// offset from before the change, as in JavaScript.
pub(crate) fn to_unix(local: i64, offset_at: &dyn Fn(i64) -> i64) -> i64 {
    let (before, after) = (offset_at(local - DAY), offset_at(local + DAY));
    let fits = |offset: i64| offset_at(local - offset) == offset;
    if !fits(before) && fits(after) {
        return local - after;
    }
    local - before
}

/// Formats an offset for people: `UTC`, `UTC+2`, `UTC−3:30`.
pub(super) fn offset_name(offset: i64) -> String {
    // Browsers break a line after a hyphen, but not after a minus sign.
    let sign = if offset < 0 { '−' } else { '+' };
    match (offset / HOUR, offset.abs() % HOUR / MINUTE) {
        (0, 0) => "UTC".to_owned(),
        (hours, 0) => format!("UTC{sign}{}", hours.abs()),
        (hours, minutes) => format!("UTC{sign}{}:{minutes:02}", hours.abs()),
    }
}

#[cfg(all(test, feature = "ssr"))]
mod tests {
    use super::*;
    use crate::components::text::time::{format_rfc3339, parse_time};

    #[test]
    fn offset_name_is_relative_to_utc() {
        for (offset, name) in [
            (0, "UTC"),
            (2 * HOUR, "UTC+2"),
            (-3 * HOUR, "UTC−3"),
            (5 * HOUR + 30 * MINUTE, "UTC+5:30"),
            (-3 * HOUR - 30 * MINUTE, "UTC−3:30"),
        ] {
            assert_eq!(offset_name(offset), name);
        }
    }

    #[test]
    fn local_time_has_offset_of_its_date() {
        let berlin = |unix| offset_in("Europe/Berlin", unix).unwrap();
        for (local, expected) in [
            ("2027-03-28T01:30", "2027-03-28T00:30:00Z"),
            // Skipped.
            ("2027-03-28T02:30", "2027-03-28T01:30:00Z"),
            ("2027-03-28T03:30", "2027-03-28T01:30:00Z"),
            // Repeated.
            ("2027-10-31T02:30", "2027-10-31T00:30:00Z"),
            ("2027-10-31T03:30", "2027-10-31T02:30:00Z"),
        ] {
            let unix = to_unix(parse_time(&format!("{local}:00Z")).unwrap(), &berlin);
            assert_eq!(format_rfc3339(unix), expected, "{local}");
        }
    }
}
