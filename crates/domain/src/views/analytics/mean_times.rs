//! Mean time to detect and mean time to resolve per day. Chaos experiments are excluded.

use super::{IncidentFacts, Mean, ReportedIncident, Scope, elapsed};
use crate::incidents::record::{
    ending::{self, Ending},
    state::State,
    status::outage,
};
use jiff::civil::Date;
use opsdeck_api::analytics::MeanPoint;
use opsdeck_resources::{Issue, Typed as _, issue::CAUSE_LABEL};
use std::collections::BTreeMap;

pub fn mttd<'a>(incidents: impl IntoIterator<Item: Into<ReportedIncident<'a>>>, scope: &Scope) -> Vec<MeanPoint> {
    by_day(incidents, scope, |facts| Some(facts.time_to_detect))
}

/// Returns the mean time to repair, by the day of the creation.
pub fn mttr<'a>(incidents: impl IntoIterator<Item: Into<ReportedIncident<'a>>>, scope: &Scope) -> Vec<MeanPoint> {
    by_day(incidents, scope, |facts| facts.time_to_repair)
}

/// The outage of a superseded incident continues in another one.
pub(super) fn time_to_repair(issue: &Issue) -> Option<i128> {
    ending::of(issue).filter(|ending| *ending != Ending::Superseded)?;
    time_to_resolve(issue)
}

/// Opsdeck creates an incident when it detects the outage. The ChatCLI operator creates it first,
/// and sets `detectedAt` later.
pub(super) fn time_to_detect(issue: &Issue) -> i128 {
    let (began_at, created) = (outage(issue).began_at, issue.created_or_zero());
    match issue
        .label(CAUSE_LABEL)
        .filter(|_| !crate::incidents::record::origin::is_adopted(issue))
    {
        Some(_) => elapsed(began_at, created),
        None => elapsed(created, began_at),
    }
}

/// Returns the length of the outage. The ChatCLI operator counts from an incident's creation.
pub(super) fn time_to_resolve(issue: &Issue) -> Option<i128> {
    issue.status.as_ref()?.resolved_at?;
    if ending::is_discarded(issue) || State::of(issue).is_closed_early() {
        return None;
    }
    let outage = outage(issue);
    match issue.label(CAUSE_LABEL) {
        Some(_) => Some(outage.duration()?.as_nanos()),
        None => Some(elapsed(issue.created_or_zero(), outage.ended_at?)),
    }
}

/// Returns the means per day, oldest first, without empty days.
fn by_day<'a>(
    incidents: impl IntoIterator<Item: Into<ReportedIncident<'a>>>,
    scope: &Scope,
    nanoseconds: impl Fn(&IncidentFacts) -> Option<i128>,
) -> Vec<MeanPoint> {
    let mut days: BTreeMap<Date, Mean> = BTreeMap::new();
    for ReportedIncident { facts, .. } in scope.select(incidents) {
        if !facts.is_chaos
            && let Some(took) = nanoseconds(&facts)
        {
            days.entry(scope.day(facts.origin.created)).or_default().add(took);
        }
    }
    days.into_iter()
        .map(|(date, mean)| MeanPoint {
            date: date.to_string(),
            value: mean.seconds(),
            count: mean.count,
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::{mttd, mttr};
    use crate::incidents::record::{annotations::Edit, origin::is_chaos};
    use crate::storage::object::{MANAGED_BY_LABEL, MANAGER};
    use crate::views::analytics::Origin;
    use crate::views::analytics::{
        Scope,
        generators::{self, all},
    };
    use opsdeck_api::analytics::MeanPoint;
    use opsdeck_resources::{Issue, IssueState, issue::CAUSE_LABEL};
    use opsdeck_testkit::fixtures::{Fixture, at, incident};
    use proptest::prelude::*;

    /// Returns an incident that was created and detected at these times.
    fn detected(created: &str, time: &str) -> Fixture<Issue> {
        let issue = incident().created(created);
        issue.with(|issue| issue.status.get_or_insert_default().detected_at = Some(at(time)))
    }

    /// Returns an incident that was created and resolved at these times.
    fn ended(created: &str, time: &str) -> Fixture<Issue> {
        let issue = incident().created(created).resolved();
        issue.with(|issue| issue.status.get_or_insert_default().resolved_at = Some(at(time)))
    }

    fn values(points: &[MeanPoint]) -> Vec<(&str, f64, u64)> {
        points
            .iter()
            .map(|point| (&*point.date, point.value.0, point.count))
            .collect()
    }

    #[test]
    fn superseded_incident_has_no_repair_time() {
        let issues = ["recovered: deleted", "superseded: another problem remains"].map(|resolution| {
            ended("2026-09-23T12:00:00Z", "2026-09-23T12:01:00Z")
                .with(|issue| issue.status.get_or_insert_default().resolution = resolution.into())
        });
        assert_eq!(
            values(&mttr(all(&issues), &Scope::default())),
            [("2026-09-23", 60.0, 1)]
        );
    }

    #[test]
    fn resolution_while_down_is_no_repair() {
        let down = ended("2026-09-23T12:00:00Z", "2026-09-23T12:01:00Z")
            .labelled(MANAGED_BY_LABEL, MANAGER)
            .labelled(CAUSE_LABEL, "crash-loop");
        assert_eq!(mttr([&*down], &Scope::default()), []);
        for (time, repairs) in [
            ("2026-09-23T12:03:00Z", &[("2026-09-23", 60.0, 1)][..]),
            ("2026-09-23T12:03:01Z", &[]),
        ] {
            let mut recovered = Issue::clone(&down);
            let annotations = recovered.metadata.annotations.get_or_insert_default();
            Edit::new().recovered(at(time)).apply(annotations);
            assert_eq!(values(&mttr([&recovered], &Scope::default())), repairs);
        }
    }

    #[test]
    fn detection_starts_at_creation() {
        let issues = [
            detected("2026-09-23T23:59:00Z", "2026-09-24T00:01:00Z"),
            detected("2026-09-23T01:00:00Z", "2026-09-23T01:00:30Z"),
            // Without a detection time.
            incident().created("2026-09-23T02:00:00Z"),
            // Detected before its creation, because of a clock difference.
            detected("2026-09-21T12:00:00Z", "2026-09-21T11:00:00Z"),
            detected("2026-09-21T12:00:00Z", "2026-09-21T12:00:05Z"),
            detected("2026-09-22T12:00:00Z", "2026-09-22T13:00:00Z").raised_by_experiment("kill"),
        ];
        // (120 + 30 + 0) / 3 and (0 + 5) / 2.
        assert_eq!(
            values(&mttd(all(&issues), &Scope::default())),
            [("2026-09-21", 2.5, 2), ("2026-09-23", 50.0, 3)]
        );
        assert_eq!(mttd(all::<Issue>(&[]), &Scope::default()), []);
    }

    #[test]
    fn only_resolved_incidents_count() {
        let issues = [
            ended("2026-09-23T23:00:00Z", "2026-09-24T00:00:00Z"),
            ended("2026-09-23T01:00:00Z", "2026-09-23T01:30:00Z"),
            incident().created("2026-09-23T02:00:00Z").resolved(),
            ended("2026-09-23T03:00:00Z", "2026-09-23T04:00:00Z").state(IssueState::Contained),
            ended("2026-09-22T12:00:00Z", "2026-09-22T13:00:00Z").raised_by_experiment("kill"),
        ];
        // (3600 + 1800) / 2.
        assert_eq!(
            values(&mttr(all(&issues), &Scope::default())),
            [("2026-09-23", 2700.0, 2)]
        );
    }

    #[test]
    fn scope_filters_incidents() {
        let issues = [
            incident().created("2026-09-23T01:00:00Z"),
            incident().created("2026-09-23T01:00:00Z").in_namespace("edge"),
            incident().created("2026-09-24T01:00:00Z"),
        ];
        let scope = Scope {
            namespaces: ["shop".into()].into(),
            to: Some(at("2026-09-23T23:00:00Z")),
            ..Scope::default()
        };
        assert_eq!(values(&mttd(all(&issues), &scope)), [("2026-09-23", 0.0, 1)]);
    }

    proptest! {
        #[test]
        fn days_add_up_to_period(issues in generators::incidents(), scope in generators::scopes()) {
            let detections = mttd(all(&issues), &scope);
            let repairs = mttr(all(&issues), &scope);
            let calm = issues.iter().filter(|issue| scope.matches(&Origin::of(&***issue)) && !is_chaos(issue)).count() as u64;
            let count = |points: &[MeanPoint]| points.iter().map(|point| point.count).sum::<u64>();
            prop_assert_eq!(count(&detections), calm);
            prop_assert!(count(&repairs) <= calm);
            for points in [&detections, &repairs] {
                prop_assert!(points.is_sorted_by(|a, b| a.date < b.date));
                prop_assert!(points.iter().all(|point| point.count > 0 && point.value.0 >= 0.0));
            }
            let reversed: Vec<&Issue> = all(&issues).collect();
            prop_assert_eq!(mttd(reversed.iter().rev().copied(), &scope), detections);
        }
    }
}
