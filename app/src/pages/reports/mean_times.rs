//! Time to detect and time to resolve.

use super::{duration, known_duration, links::Filters};
use crate::{
    components::{
        charts::chart::{Bar, BarChart},
        details::figures::{cell, collapsed, table},
        text::{
            format::{format_count, plural},
            time::{DAY, format_short_date, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::analytics::MeanPoint;

/// Weeks in the chart.
const WEEKS: i64 = 12;
const WEEK: i64 = 7 * DAY;

/// Shows the mean of all days, and a table.
pub(super) fn mean_times(days: &[MeanPoint]) -> Option<AnyView> {
    let count: u64 = days.iter().map(|day| day.count).sum();
    if count == 0 {
        return None;
    }
    let sum: f64 = days.iter().map(|day| day.value.0 * day.count as f64).sum();
    let rows = days.iter().rev().map(|day| {
        vec![
            cell(day.date.clone()),
            cell(duration(day.value.0)),
            cell(format_count(day.count)),
        ]
    });
    let incidents = plural(count, "incident", "incidents");
    Some(view! {
        <div class="body">
            <p class="figure">
                <b>{duration(sum / count as f64)}</b>
                {tr_format!(" on average for {}, without chaos experiments", incidents)}
            </p>
        </div>
        {collapsed(tr("Show by day"), table(&["Day", "Average", "Incidents"], rows.collect()))}
    })
}

/// Shows the mean time of each week.
pub(super) fn weekly_chart(days: &[MeanPoint], filters: &Filters) -> AnyView {
    let bars = by_week(days)
        .into_iter()
        .enumerate()
        .map(|(index, (start, seconds, count))| {
            let week = format_short_date(start);
            let time = known_duration(seconds);
            Bar {
                label: tr_format!("Week of {}: {}, {}", week, time, plural(count, "incident", "incidents")),
                // All labels do not fit on a phone.
                tick: if index % 4 == 3 { week } else { String::new() },
                part: 0,
                whole: (seconds / 60.0).ceil() as u64,
                href: filters.incidents_of_days("state=Resolved&chaos=false&snoozed=all", start, 7),
            }
        })
        .collect();
    view! {
        <div class="body">
            <BarChart bars=bars label=tr("Time to repair by week") unit=" min" />
        </div>
    }
}

/// Returns the Monday of the week of a midnight.
pub(super) fn monday(midnight: i64) -> i64 {
    // Day 0 was a Thursday.
    midnight - (midnight / DAY + 3).rem_euclid(7) * DAY
}

/// Returns the start, the mean in seconds and the number of incidents of each week, oldest first.
fn by_week(days: &[MeanPoint]) -> Vec<(i64, f64, u64)> {
    let week_of = |day: &MeanPoint| parse_time(&format!("{}T00:00:00Z", day.date)).map(monday);
    let Some(last) = days.iter().filter_map(week_of).max() else {
        return Vec::new();
    };
    let weeks = (0..WEEKS).rev().map(|ago| {
        let start = last - ago * WEEK;
        let days = days.iter().filter(|day| week_of(day) == Some(start));
        let (sum, count) = days.fold((0.0, 0), |(sum, count), day| {
            (sum + day.value.0 * day.count as f64, count + day.count)
        });
        (start, sum / count.max(1) as f64, count)
    });
    weeks.collect()
}

#[cfg(test)]
mod tests {
    use super::by_week;
    use opsdeck_api::{Number, analytics::MeanPoint};

    #[test]
    fn weekly_mean_counts_each_incident() {
        let day = |date: &str, seconds: f64, count: u64| MeanPoint {
            date: date.into(),
            value: Number(seconds),
            count,
        };
        // A Sunday, the following Monday and Wednesday.
        let days = [
            day("2026-09-20", 60.0, 1),
            day("2026-09-21", 100.0, 3),
            day("2026-09-23", 20.0, 1),
        ];
        let weeks: Vec<_> = by_week(&days)
            .into_iter()
            .map(|(_, seconds, count)| (seconds, count))
            .collect();
        assert_eq!(weeks[9..], [(0.0, 0), (60.0, 1), (80.0, 4)]);
    }
}
