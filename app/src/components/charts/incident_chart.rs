//! A bar chart of new incidents per day or week.

use crate::{
    components::{
        charts::chart::{Bar, BarChart},
        text::{
            format::plural,
            time::{DAY, format_date, format_short_date, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::analytics::TrendPoint;

/// Labels below the bars must not overlap.
const MAX_LABELS: usize = 4;

/// Adds the days without incidents, which the API omits. `first` and `last` are local times.
pub(crate) fn fill_days(points: &[TrendPoint], first: i64, last: i64) -> Vec<TrendPoint> {
    let days = first.div_euclid(DAY)..=last.div_euclid(DAY);
    let point = |day: i64| {
        let date = format_date(day * DAY);
        let point = points.iter().find(|point| point.date == date).cloned();
        point.unwrap_or_else(|| TrendPoint {
            date,
            ..TrendPoint::default()
        })
    };
    days.map(point).collect()
}

/// Shows a bar for each point. `link` returns the URL of the incidents from a local midnight on.
pub(crate) fn incident_chart(points: &[TrendPoint], link: &dyn Fn(i64) -> String) -> AnyView {
    let label_interval = points.len().div_ceil(MAX_LABELS).max(1);
    let bars = points.iter().enumerate().map(|(index, point)| {
        let start = parse_time(&format!("{}T00:00:00Z", point.date)).unwrap_or_default();
        let date = format_short_date(start);
        let critical = point.by_severity.get("critical").copied().unwrap_or_default();
        let incidents = plural(point.total, "incident", "incidents");
        Bar {
            label: tr_format!("{}: {}, {} critical", date, incidents, critical),
            tick: if index % label_interval == 0 {
                date
            } else {
                String::new()
            },
            part: critical,
            whole: point.total,
            href: link(start),
        }
    });
    let bars = bars.collect();
    view! { <BarChart bars=bars label=tr("New incidents") /> }
}

#[cfg(test)]
mod tests {
    use super::fill_days;
    use crate::components::text::time::DAY;
    use opsdeck_api::analytics::TrendPoint;

    #[test]
    fn missing_days_have_no_incidents() {
        let point = TrendPoint {
            date: "1970-01-02".into(),
            total: 3,
            ..TrendPoint::default()
        };
        let totals: Vec<_> = fill_days(&[point], 0, 2 * DAY)
            .iter()
            .map(|point| point.total)
            .collect();
        assert_eq!(totals, [0, 3, 0]);
    }
}
