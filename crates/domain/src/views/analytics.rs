//! Analytics, one file per report. The formulas follow the ChatCLI operator, but objects are joined
//! by namespace and name.

mod capacity;
mod compliance;
mod cost;
mod facts;
#[cfg(test)]
mod generators;
mod mean_times;
mod other_facts;
mod period;
mod plan_facts;
mod remediation;
mod reported;
mod review;
mod runbooks;
mod summary;
mod top_resources;
mod trends;
mod week;

pub use capacity::{DEFAULT_CAPACITY_DAYS, capacity};
pub use compliance::{ComplianceObjects, DEFAULT_COMPLIANCE_DAYS, compliance};
pub use cost::{DEFAULT_COST_DAYS, cost, next_change_of_cost};
pub use facts::{IncidentFacts, ReportedIncident};
pub use mean_times::{mttd, mttr};
pub use other_facts::{ApprovalFacts, AuditFacts, PostMortemFacts};
pub use period::Period;
pub use plan_facts::{PlanFacts, ReportedPlan};
pub use remediation::remediation_stats;
pub use reported::{HasOrigin, Origin, Reported};
pub use review::{ReviewObjects, deploys, review};
pub use runbooks::{fix_stats, runbook_stats};
pub use summary::{SummaryObjects, summary};
pub use top_resources::top_resources;
pub use trends::{Bucket, trends};
pub use week::{describe_week, week};

use jiff::{
    Timestamp,
    civil::Date,
    tz::{Offset, TimeZone},
};
use opsdeck_api::Number;
use opsdeck_resources::{Address, Typed};
use std::collections::{BTreeMap, BTreeSet};

/// Selects the objects of a report.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Scope {
    /// Namespaces, or all if empty.
    pub namespaces: BTreeSet<String>,
    /// Start, inclusive.
    pub from: Option<Timestamp>,
    pub to: Option<Timestamp>,
    /// The zone of the days by which a report counts. None stands for UTC.
    pub time_zone: Option<TimeZone>,
    /// Set if the report has to count like the lists of the dashboard.
    pub shown: Option<Shown>,
}

/// The objects that a list shows for a filter, although they are stored with other values. A shared
/// incident has the namespaces and the owners of its workloads.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Shown {
    pub in_namespaces: BTreeSet<Address>,
    pub of_owners: BTreeSet<Address>,
}

/// The mean of durations. Sums are exact, so the result does not depend on the order.
#[derive(Clone, Copy, Debug, Default)]
struct Mean {
    nanoseconds: i128,
    count: u64,
}

/// Returns the duration in nanoseconds, or 0 if clocks have put the end first.
fn elapsed(from: Timestamp, to: Timestamp) -> i128 {
    (to.as_nanosecond() - from.as_nanosecond()).max(0)
}

fn increment(counts: &mut BTreeMap<String, u64>, word: &str) {
    match counts.get_mut(word) {
        Some(count) => *count += 1,
        None => *entry(counts, word) = 1,
    }
}

/// Returns the entry of a map without cloning an existing key.
fn entry<'m, V: Default>(map: &'m mut BTreeMap<String, V>, word: &str) -> &'m mut V {
    if !map.contains_key(word) {
        return map.entry(word.to_owned()).or_default();
    }
    map.get_mut(word).expect("the key exists")
}

// === impl Scope ===

impl Scope {
    fn day(&self, at: Timestamp) -> Date {
        match &self.time_zone {
            Some(zone) => zone.to_datetime(at).date(),
            None => Offset::UTC.to_datetime(at).date(),
        }
    }

    fn has_time(&self, at: Timestamp) -> bool {
        self.from.is_none_or(|from| from <= at) && self.to.is_none_or(|to| at <= to)
    }

    /// An empty list of owners selects all.
    fn has_owner(&self, wanted: &[String], incident: &ReportedIncident<'_>) -> bool {
        let shown = self.shown.as_ref().zip(incident.origin().address.as_deref());
        incident.facts.has_owner(wanted) || shown.is_some_and(|(shown, address)| shown.of_owners.contains(address))
    }

    /// Matches the namespace only. `address` is that of an object that can be in [`Shown`].
    fn has_namespace(&self, namespace: &str, address: Option<&Address>) -> bool {
        let shown = self.shown.as_ref().zip(address);
        self.namespaces.is_empty()
            || self.namespaces.contains(namespace)
            || shown.is_some_and(|(shown, address)| shown.in_namespaces.contains(address))
    }

    fn has_namespace_of(&self, reported: &impl HasOrigin) -> bool {
        let origin = reported.origin();
        self.namespaces.is_empty() || self.has_namespace(&origin.namespace, origin.address.as_deref())
    }

    /// Matches namespace and time.
    fn matches(&self, reported: &impl HasOrigin) -> bool {
        self.has_time(reported.origin().created) && self.has_namespace_of(reported)
    }

    /// Returns the facts that match the namespace, of any time.
    fn of_any_time<R: HasOrigin>(&self, all: impl IntoIterator<Item: Into<R>>) -> impl Iterator<Item = R> {
        all.into_iter().map(Into::into).filter(|it| self.has_namespace_of(it))
    }

    /// Returns the facts that match namespace and time.
    fn select<R: HasOrigin>(&self, all: impl IntoIterator<Item: Into<R>>) -> impl Iterator<Item = R> {
        all.into_iter().map(Into::into).filter(|it| self.matches(it))
    }

    /// Returns the plans that match namespace and time, unless they were only proposed.
    fn started_plans<'a>(
        &self,
        all: impl IntoIterator<Item: Into<ReportedPlan<'a>>>,
    ) -> impl Iterator<Item = ReportedPlan<'a>> {
        self.select::<ReportedPlan<'a>>(all)
            .filter(|facts| !facts.is_only_proposed)
    }

    /// Returns the objects that match the namespace, of any time.
    fn in_namespaces<'a, K: Typed>(&self, objects: impl IntoIterator<Item = &'a K>) -> impl Iterator<Item = &'a K> {
        objects
            .into_iter()
            .filter(move |object| self.has_namespace(object.namespace(), None))
    }
}

// === impl Mean ===

impl Mean {
    fn add(&mut self, nanoseconds: i128) {
        self.nanoseconds += nanoseconds;
        self.count += 1;
    }

    fn merge(&mut self, other: Self) {
        self.nanoseconds += other.nanoseconds;
        self.count += other.count;
    }

    /// Returns 0 if there are no durations.
    fn seconds(self) -> Number {
        const SECOND: i128 = 1_000_000_000;
        if self.count == 0 {
            return Number(0.0);
        }
        // Converts whole seconds separately, because a float cannot represent all digits.
        let (whole, rest) = (self.nanoseconds / SECOND, self.nanoseconds % SECOND);
        Number((whole as f64 + rest as f64 / SECOND as f64) / self.count as f64)
    }

    /// Returns 0 if there are no durations. Rounds towards 0.
    fn nanoseconds(self) -> i64 {
        let mean = self.nanoseconds.checked_div(self.count.into()).unwrap_or(0);
        mean.clamp(i64::MIN.into(), i64::MAX.into()) as i64
    }
}

#[cfg(test)]
mod tests {
    use super::{Mean, Scope, generators};
    use crate::views::analytics::Origin;
    use opsdeck_api::Number;
    use opsdeck_testkit::fixtures::{at, incident};
    use proptest::prelude::*;

    #[test]
    fn scope_includes_both_ends() {
        let scope = generators::between(Some(at("2026-09-01T00:00:00Z")), Some(at("2026-09-02T00:00:00Z")));
        let is_included = |created| scope.matches(&Origin::of(&*incident().created(created)));
        assert_eq!(
            [
                "2026-08-31T23:59:59Z",
                "2026-09-01T00:00:00Z",
                "2026-09-02T00:00:00Z",
                "2026-09-02T00:00:01Z"
            ]
            .map(is_included),
            [false, true, true, false]
        );
    }

    #[test]
    fn mean_of_nothing_is_0() {
        let mean = Mean::default();
        assert_eq!((mean.seconds(), mean.nanoseconds()), (Number(0.0), 0));
    }

    #[test]
    fn mean_converts_units() {
        let mut mean = Mean::default();
        mean.add(1_000_000_000);
        mean.add(1_500_000_000);
        mean.add(0);
        assert_eq!(mean.nanoseconds(), 833_333_333, "cut, not rounded");
        assert_eq!(mean.seconds(), Number(2.5 / 3.0));
        let mut ages = Mean::default();
        ages.add(i128::from(i64::MAX) * 7);
        assert_eq!(ages.nanoseconds(), i64::MAX);
    }

    proptest! {
        #[test]
        fn namespaces_partition_objects(issues in generators::incidents(), scope in generators::scopes()) {
            let count = |scope: &Scope| issues.iter().filter(|issue| scope.matches(&Origin::of(&***issue))).count();
            let within = |namespaces: &[&str]| count(&Scope {
                namespaces: namespaces.iter().map(|name| (*name).to_owned()).collect(),
                ..scope.clone()
            });
            prop_assert_eq!(within(&["shop"]) + within(&["edge"]), within(&[]));
            prop_assert_eq!(within(&["shop", "edge", "shop"]), within(&[]));
            prop_assert_eq!(within(&["nowhere"]), 0);
        }
    }
}
