//! The period of a report. Reports without explicit dates cover the last days and therefore change
//! over time.

use super::{HasOrigin, Scope};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::analytics;
use opsdeck_resources::moment::format_exact;

const NANOSECOND: SignedDuration = SignedDuration::from_nanos(1);

/// The period of a report, including both ends. Missing ends move with the current time.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Period {
    pub start: Timestamp,
    pub end: Timestamp,
    start_moves: bool,
    end_moves: bool,
}

// === impl Period ===

impl Period {
    /// Returns the requested period. A missing start is `days` before the end; a missing end is the
    /// current time.
    pub fn of(scope: &Scope, days: i64, now: Timestamp) -> Self {
        let length = SignedDuration::from_hours(24 * days);
        let end = scope.to.unwrap_or(now);
        Self {
            start: scope.from.unwrap_or_else(|| before(end, length)),
            end,
            start_moves: scope.from.is_none() && scope.to.is_none(),
            end_moves: scope.to.is_none(),
        }
    }

    /// Returns a period of the requested length that ends now.
    pub fn until_now(scope: &Scope, days: i64, now: Timestamp) -> Self {
        let length = match (scope.from, scope.to) {
            (Some(from), Some(to)) => to.duration_since(from),
            _ => SignedDuration::from_hours(24 * days),
        };
        Self {
            start: before(now, length),
            end: now,
            start_moves: true,
            end_moves: true,
        }
    }

    pub fn contains(&self, at: Timestamp) -> bool {
        self.start <= at && at <= self.end
    }

    /// Returns a scope with this period and the namespaces of `scope`.
    pub(super) fn of_objects(&self, scope: &Scope) -> Scope {
        Scope {
            from: Some(self.start),
            to: Some(self.end),
            ..scope.clone()
        }
    }

    /// Returns the next time at which one of the objects enters or leaves the period.
    pub fn next_change<R: HasOrigin>(&self, objects: impl IntoIterator<Item = R>, scope: &Scope) -> Option<Timestamp> {
        self.next_change_at(scope.of_any_time::<R>(objects).map(|it| it.origin().created))
    }

    /// Returns the next time at which one of the timestamps enters or leaves the period.
    pub(super) fn next_change_at(&self, times: impl Iterator<Item = Timestamp>) -> Option<Timestamp> {
        if !self.end_moves {
            return None;
        }
        let length = self.end.duration_since(self.start);
        let change = |at: Timestamp| {
            if at > self.end {
                let arrives = if self.start_moves {
                    !length.is_negative()
                } else {
                    self.start <= at
                };
                arrives.then_some(at)
            } else if at >= self.start && self.start_moves {
                at.checked_add(length).ok()?.checked_add(NANOSECOND).ok()
            } else {
                None
            }
        };
        times.filter_map(change).min()
    }

    /// Returns exact timestamps. Requesting them returns the same report.
    pub(super) fn api_period(&self) -> analytics::ReportPeriod {
        analytics::ReportPeriod {
            start: format_exact(self.start),
            end: format_exact(self.end),
        }
    }
}

fn before(end: Timestamp, length: SignedDuration) -> Timestamp {
    end.checked_sub(length).unwrap_or(if length.is_negative() {
        Timestamp::MAX
    } else {
        Timestamp::MIN
    })
}

#[cfg(test)]
mod tests {
    use super::Period;
    use crate::views::analytics::Origin;
    use crate::views::analytics::ReportedIncident;
    use crate::views::analytics::{
        Scope,
        generators::{self, between, within},
    };
    use jiff::{SignedDuration, Timestamp, ToSpan as _};
    use opsdeck_resources::moment;
    use opsdeck_testkit::fixtures::{at, incident, noon};
    use proptest::prelude::*;

    fn scope(from: Option<&str>, to: Option<&str>) -> Scope {
        between(from.map(at), to.map(at))
    }

    #[test]
    fn missing_ends_are_derived() {
        let (early, late) = ("2026-08-01T00:00:00Z", "2026-08-15T00:00:00Z");
        for (from, to, start, end) in [
            (None, None, "2026-09-16T12:00:00Z", "2026-09-23T12:00:00Z"),
            (Some(early), None, early, "2026-09-23T12:00:00Z"),
            (None, Some(late), "2026-08-08T00:00:00Z", late),
            (Some(early), Some(late), early, late),
            (Some(late), Some(early), late, early),
        ] {
            let period = Period::of(&scope(from, to), 7, noon());
            assert_eq!((period.start, period.end), (at(start), at(end)), "{from:?} {to:?}");
        }
    }

    #[test]
    fn period_is_formatted_as_rfc3339() {
        let start = moment::parse("0000-01-01T00:00:00+02:00");
        let scope = between(start, moment::parse("9999-12-31T23:59:59Z"));
        let dates = Period::of(&scope, 7, noon()).api_period();
        assert_eq!(
            (&*dates.start, &dates.end[..20]),
            ("0000-01-01T00:00:00Z", "9999-12-30T22:00:00.")
        );
        let dawn = between(None, moment::parse("0000-01-02T00:00:00Z"));
        assert_eq!(Period::of(&dawn, 7, noon()).api_period().start, "0000-01-01T00:00:00Z");
    }

    #[test]
    fn until_now_ignores_requested_end() {
        let asked = scope(Some("2026-08-01T00:00:00Z"), Some("2026-08-15T00:00:00Z"));
        let period = Period::until_now(&asked, 7, noon());
        assert_eq!((period.start, period.end), (at("2026-09-09T12:00:00Z"), noon()));
        for half in [
            scope(asked.from.map(|_| "2026-08-01T00:00:00Z"), None),
            Scope::default(),
        ] {
            assert_eq!(Period::until_now(&half, 7, noon()).start, at("2026-09-16T12:00:00Z"));
        }
    }

    #[test]
    fn extreme_times_do_not_overflow() {
        let dawn = between(Some(Timestamp::MIN), Some(Timestamp::MAX));
        assert_eq!(Period::until_now(&dawn, 7, noon()).start, Timestamp::MIN);
        let backwards = between(dawn.to, dawn.from);
        let period = Period::until_now(&backwards, 7, noon());
        assert!(!period.contains(noon()) && period.start == Timestamp::MAX);
        let first = between(None, Some(Timestamp::MIN));
        assert_eq!(Period::of(&first, 7, noon()).start, Timestamp::MIN);
        let old = incident().with(|issue| issue.metadata.creation_timestamp = None);
        assert_eq!(
            Period::of(&Scope::default(), 7, noon()).next_change([ReportedIncident::from(&*old)], &Scope::default()),
            None
        );
    }

    #[test]
    fn object_leaves_after_last_instant() {
        let issue = incident().created("2026-09-20T00:00:00Z");
        let change =
            |scope: &Scope, now| Period::of(scope, 7, now).next_change([ReportedIncident::from(&*issue)], scope);
        let leaves = at("2026-09-27T00:00:00Z") + 1.nanosecond();
        assert_eq!(change(&Scope::default(), noon()), Some(leaves));
        assert_eq!(
            change(&Scope::default(), leaves),
            None,
            "the object has left the period"
        );
        let arrives = at("2026-09-20T00:00:00Z");
        assert_eq!(
            change(&Scope::default(), arrives - 1.hour()),
            Some(arrives),
            "clocks differ"
        );
        let from = scope(Some("2026-09-01T00:00:00Z"), None);
        assert_eq!(change(&from, noon()), None, "the start is fixed");
        let to = scope(None, Some("2026-09-22T00:00:00Z"));
        assert_eq!(change(&to, noon()), None, "the end is fixed");
        assert_eq!(change(&within(&["edge"]), noon()), None);
    }

    proptest! {
        /// Entity tags depend on this property.
        #[test]
        fn next_change_is_exact(
            issues in generators::incidents(), scope in generators::scopes(), until_now in any::<bool>(), share in 0.0..1.0f64,
        ) {
            let period = |now| if until_now { Period::until_now(&scope, 7, now) } else { Period::of(&scope, 7, now) };
            let held = |now| -> Vec<String> {
                let during = period(now).of_objects(&scope);
                let held = issues.iter().filter(|issue| during.matches(&Origin::of(&***issue)));
                held.map(|issue| format!("{:?}", issue.metadata)).collect()
            };
            let next = period(noon()).next_change(issues.iter().map(|issue| ReportedIncident::from(&**issue)), &scope);
            prop_assert!(next.is_none_or(|next| next > noon()));
            let horizon = next.map_or(noon() + 4000.hours(), |next| next - 1.nanosecond());
            let length = horizon.duration_since(noon());
            let between = noon() + SignedDuration::from_secs((length.as_secs_f64() * share) as i64);
            prop_assert_eq!(held(noon()), held(between));
            prop_assert_eq!(held(noon()), held(horizon));
            if let Some(next) = next {
                prop_assert_ne!(held(noon()), held(next), "the objects are unchanged");
            }
        }

        #[test]
        fn stamped_period_is_stable(scope in generators::scopes(), later in 0..1000i64) {
            let period = Period::of(&scope, 7, noon() + 1.nanosecond());
            let dates = period.api_period();
            let again = Scope { from: Some(at(&dates.start)), to: Some(at(&dates.end)), ..scope };
            prop_assert_eq!(Period::of(&again, 7, noon() + later.hours()).api_period(), dates);
        }
    }
}
