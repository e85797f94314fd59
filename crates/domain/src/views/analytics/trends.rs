//! Number of incidents over time.

use super::{ReportedIncident, Scope, increment};
use jiff::{ToSpan as _, civil::Date};
use opsdeck_api::analytics::TrendPoint;
use std::collections::BTreeMap;

/// Length of a bucket.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Bucket {
    #[default]
    Day,
    Week,
}

/// Returns the number of incidents per bucket, oldest first, without empty buckets.
pub fn trends<'a>(
    issues: impl IntoIterator<Item: Into<ReportedIncident<'a>>>,
    bucket: Bucket,
    scope: &Scope,
) -> Vec<TrendPoint> {
    let mut buckets: BTreeMap<Date, BTreeMap<String, u64>> = BTreeMap::new();
    for ReportedIncident { facts, .. } in scope.select(issues) {
        let day = scope.day(facts.origin.created);
        let start = match bucket {
            Bucket::Day => day,
            Bucket::Week => upstream_week(day),
        };
        increment(buckets.entry(start).or_default(), facts.severity.as_str());
    }
    buckets
        .into_iter()
        .map(|(date, by_severity)| TrendPoint {
            date: date.to_string(),
            total: by_severity.values().sum(),
            by_severity,
        })
        .collect()
}

/// Returns January 1 plus the ISO week number in weeks, which is not always a Monday. The ChatCLI
/// operator uses the same dates.
fn upstream_week(day: Date) -> Date {
    let week = day.iso_week_date();
    let weeks = i64::from(week.week()) - 1;
    Date::new(week.year(), 1, 1)
        .and_then(|new_year| new_year.checked_add(weeks.weeks()))
        .unwrap_or(day)
}

#[cfg(test)]
mod tests {
    use super::{Bucket, trends};
    use crate::views::analytics::Origin;
    use crate::views::analytics::{Scope, generators};
    use opsdeck_resources::Issue;
    use opsdeck_testkit::fixtures::incident;
    use proptest::prelude::*;

    #[test]
    fn days_are_those_of_the_zone() {
        let scope = Scope {
            time_zone: jiff::tz::TimeZone::get("America/Sao_Paulo").ok(),
            ..Scope::default()
        };
        let points = trends([&*incident().created("2027-01-04T01:30:00Z")], Bucket::Day, &scope);
        assert_eq!(points[0].date, "2027-01-03");
    }

    #[test]
    fn empty_days_are_left_out() {
        let issues = [
            incident().created("2026-11-28T23:59:59Z").critical(),
            incident().created("2026-11-28T00:00:00Z"),
            incident().created("2026-11-26T12:00:00Z").raised_by_experiment("kill"),
        ];
        let points = trends(issues.iter().map(|issue| &**issue), Bucket::Day, &Scope::default());
        let actual: Vec<_> = points.iter().map(|point| (&*point.date, point.total)).collect();
        assert_eq!(actual, [("2026-11-26", 1), ("2026-11-28", 2)]);
        assert_eq!(
            points[1].by_severity,
            [("critical".to_owned(), 1), ("low".to_owned(), 1)].into()
        );
    }

    #[test]
    fn weeks_match_upstream() {
        let start = |created| {
            trends([&*incident().created(created)], Bucket::Week, &Scope::default())[0]
                .date
                .clone()
        };
        assert_eq!(start("2025-12-30T06:00:00Z"), "2026-01-01");
        assert_eq!(start("2026-11-28T10:00:00Z"), "2026-11-26");
    }

    proptest! {
        #[test]
        fn each_incident_counts_once(issues in generators::incidents(), scope in generators::scopes()) {
            let held = issues.iter().filter(|issue| scope.matches(&Origin::of(&***issue))).count() as u64;
            for bucket in [Bucket::Day, Bucket::Week] {
                let points = trends(issues.iter().map(|issue| &**issue), bucket, &scope);
                prop_assert_eq!(points.iter().map(|point| point.total).sum::<u64>(), held);
                prop_assert!(points.iter().all(|point| point.total == point.by_severity.values().sum::<u64>() && point.total > 0));
                prop_assert!(points.is_sorted_by(|a, b| a.date < b.date));
            }
        }

        #[test]
        fn result_is_independent_of_order(issues in generators::incidents()) {
            let forth: Vec<&Issue> = issues.iter().map(|issue| &**issue).collect();
            let back = forth.iter().rev().copied();
            let scope = Scope::default();
            prop_assert_eq!(trends(forth.iter().copied(), Bucket::Week, &scope), trends(back, Bucket::Week, &scope));
        }
    }
}
