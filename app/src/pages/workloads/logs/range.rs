//! The start and the end of the shown lines. Each is a duration, a date with a time, or only a time
//! of day such as `17:50`.

use super::{Page, filtered};
use crate::{
    components::{
        lists::{
            filter::hidden_fields,
            period::{instant, rest_of_minute, submit_period},
        },
        text::time::{Clock, DAY, HOUR, format_date, format_rfc3339, parse_time, zone_note},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    period::{Bound, TypedTime},
    workload::logs::WorkloadLogs,
};

/// The parameter with the latest time for which a time of day can stand. Without JavaScript, the
/// URL has the typed text, and would otherwise mean other lines tomorrow.
const LATEST: &str = "latest";
/// A time of day this far ahead is still today, because a page can be older than the typed time.
const MAX_AHEAD: i64 = HOUR;
/// A longer range that ends before its start is a mistake, and does not cross midnight.
const MAX_OVERNIGHT: i64 = 12 * HOUR;

pub(super) fn form(page: Page, logs: &WorkloadLogs) -> AnyView {
    let (clock, query) = (Clock::current(), page.query.get());
    let (now, in_utc) = (clock.now_untracked(), of_url(clock, query.clone()));
    let start = in_utc.first("since").and_then(parse_time);
    let end_of_log = parse_time(&logs.until).unwrap_or(now);
    // A time of day is on the day of the shown lines.
    let latest = move || {
        let latest = start.map_or(end_of_log + MAX_AHEAD, |start| {
            let midnight = (clock.to_zone(start).0.div_euclid(DAY) + 1) * DAY;
            (clock.to_unix(midnight) - 1).min(now + MAX_AHEAD)
        });
        format_rfc3339(latest)
    };
    let field = |name: &'static str, label: &'static str, example: &'static str| {
        let text = in_utc.first(name).unwrap_or_default().to_owned();
        let value = move || parse_time(&text).map_or_else(|| text.clone(), |time| clock.date_and_time(time));
        view! { <label>{label} <input name=name value=value placeholder=example autocomplete="off" /></label> }
    };
    let submit = submit_period(move |fields| to_utc(fields, now, &|unix| clock.offset(unix)));
    view! {
        <form class="typed" method="get" on:submit=submit>
            {field("since", tr("From"), "17:50")} {field("until", tr("To"), "2026-09-23 17:55")} {zone_note()}
            {hidden_fields(&query, &["since", "until", LATEST, "skip", "skipPatterns"])}
            <input type="hidden" name=LATEST value=latest />
            <button class="btn" type="submit">{tr("Apply")}</button>
            <a href=filtered(page, &[("since", ""), ("until", ""), (LATEST, "")])>{tr("Clear")}</a>
        </form>
    }
}

/// Converts the times in the query of the page to those that the API reads.
pub(super) fn of_url(clock: Clock, query: Query) -> Query {
    to_utc(query, clock.now_untracked(), &|unix| clock.of_urls().offset(unix))
}

/// Converts `since` and `until` to RFC 3339. Durations and invalid texts stay.
fn to_utc(query: Query, now: i64, offset_at: &dyn Fn(i64) -> i64) -> Query {
    let latest = query.first(LATEST).and_then(parse_time).unwrap_or(now + MAX_AHEAD);
    let mut query = query.without(LATEST);
    for (name, bound) in [("since", Bound::From), ("until", Bound::To)] {
        let text = query.first(name).unwrap_or_default();
        let Some(typed) = TypedTime::parse(text, bound) else {
            continue;
        };
        if parse_time(text).is_some() {
            continue;
        }
        let start = match bound {
            Bound::From => None,
            Bound::To => query.first("since").and_then(parse_time),
        };
        if let Some(time) = resolve(&typed, bound, (start, latest), offset_at) {
            // Lines have fractions of a second.
            let suffix = if bound == Bound::To { ".999Z" } else { "Z" };
            query = query.with(name, &format_rfc3339(time).replace('Z', suffix));
        }
    }
    query
}

/// Puts a time of day after the `start` of the range, or else before `latest`.
fn resolve(
    typed: &TypedTime,
    bound: Bound,
    (start, latest): (Option<i64>, i64),
    offset_at: &dyn Fn(i64) -> i64,
) -> Option<i64> {
    let on = |date: &str| Some(instant(typed, date, offset_at)? + rest_of_minute(typed, bound));
    if let Some(date) = &typed.date {
        return on(date);
    }
    let reference = start.unwrap_or(latest);
    let on_day = |days: i64| on(&format_date(reference + offset_at(reference) + days * DAY));
    let (before, same, after) = (on_day(-1)?, on_day(0)?, on_day(1)?);
    Some(match start {
        Some(start) if same < start && after - start <= MAX_OVERNIGHT => after,
        None if same > latest => before,
        _ => same,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Converts a range that is typed in UTC−3 at 18:00 on 23 September.
    fn convert(query: &str) -> String {
        let now = parse_time("2026-09-23T18:00:00-03:00").unwrap();
        to_utc(Query::parse(query), now, &|_| -3 * HOUR).to_string()
    }

    #[test]
    fn typed_range_becomes_utc() {
        for (typed, since, until) in [
            ("since=17:50&until=17:55", "23T20:50:00", "23T20:55:59.999"),
            ("since=17:50:03.250&until=17:50:03", "23T20:50:03", "23T20:50:03.999"),
            ("since=17:50&until=20:00", "23T20:50:00", "23T23:00:59.999"),
            ("since=23:50&until=00:05", "23T02:50:00", "23T03:05:59.999"),
            ("since=17:55&until=17:50", "23T20:55:00", "23T20:50:59.999"),
            ("since=2026-09-01 10:00&until=10:05", "01T13:00:00", "01T13:05:59.999"),
            ("since=17:50 UTC&until=17:55 UTC", "23T17:50:00", "23T17:55:59.999"),
            (
                "since=9:00&until=9:05&latest=2026-09-02T02:59:59Z",
                "01T12:00:00",
                "01T12:05:59.999",
            ),
        ] {
            assert_eq!(
                convert(typed),
                format!("since=2026-09-{since}Z&until=2026-09-{until}Z"),
                "{typed}"
            );
        }
    }

    #[test]
    fn durations_and_exact_times_stay() {
        for query in ["since=1h&until=15m", "since=25:00", "until=2026-09-23T12:00:00.25Z"] {
            assert_eq!(convert(query), query);
        }
    }
}
