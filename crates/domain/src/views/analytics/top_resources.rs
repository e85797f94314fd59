//! Resources with the most incidents.

use super::{ReportedIncident, Scope, facts::Subject};
use foldhash::HashMap;
use jiff::Timestamp;
use opsdeck_api::analytics::TopResource;
use opsdeck_resources::moment;
use std::cmp::Reverse;

/// Returns resources by number of incidents, then by kind, namespace and name.
pub fn top_resources<'a>(
    issues: impl IntoIterator<Item: Into<ReportedIncident<'a>>>,
    limit: usize,
    scope: &Scope,
) -> Vec<TopResource> {
    let mut resources = HashMap::<Subject, (u64, Timestamp)>::default();
    for ReportedIncident { facts, .. } in scope.select(issues) {
        let (count, last) = (resources.entry(facts.subject.clone())).or_insert((0, facts.origin.created));
        *count += 1;
        *last = facts.origin.created.max(*last);
    }
    let mut resources: Vec<_> = resources.into_iter().collect();
    resources.sort_by_cached_key(|(it, (count, _))| {
        (Reverse(*count), [&it.kind, &it.namespace, &it.name].map(Clone::clone))
    });
    resources.truncate(limit);
    resources
        .into_iter()
        .map(|(Subject { kind, name, namespace }, (count, last))| TopResource {
            kind: kind.into(),
            name: name.into(),
            namespace: namespace.into(),
            incident_count: count,
            last_incident: moment::format(last),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::top_resources;
    use crate::views::analytics::Origin;
    use crate::views::analytics::{
        Scope,
        generators::{self, all, within},
    };
    use opsdeck_testkit::fixtures::incident;
    use proptest::prelude::*;

    #[test]
    fn most_incidents_come_first() {
        let issues = [
            incident().on("Deployment", "checkout").created("2026-09-20T00:00:00Z"),
            incident().on("StatefulSet", "ledger").created("2026-09-22T00:00:00Z"),
            incident().on("StatefulSet", "ledger").created("2026-09-21T00:00:00Z"),
            incident().on("Service", "checkout").created("2026-09-23T00:00:00Z"),
        ];
        let top = top_resources(all(&issues), 10, &Scope::default());
        let actual: Vec<_> = top
            .iter()
            .map(|row| {
                (
                    &*row.kind,
                    &*row.name,
                    &*row.namespace,
                    row.incident_count,
                    &*row.last_incident,
                )
            })
            .collect();
        assert_eq!(
            actual,
            [
                ("StatefulSet", "ledger", "shop", 2, "2026-09-22T00:00:00Z"),
                ("Deployment", "checkout", "shop", 1, "2026-09-20T00:00:00Z"),
                ("Service", "checkout", "shop", 1, "2026-09-23T00:00:00Z"),
            ]
        );
        assert_eq!(top_resources(all(&issues), 1, &Scope::default()), top[..1]);
        assert_eq!(
            top_resources(Vec::<&opsdeck_resources::Issue>::new(), 10, &Scope::default()),
            []
        );
    }

    #[test]
    fn scope_applies_to_incident_namespace() {
        let node = incident().with(|issue| {
            issue.spec.resource.kind = "Node".into();
            issue.spec.resource.namespace.clear();
        });
        assert_eq!(top_resources([&*node], 10, &within(&["shop"]))[0].namespace, "");
        assert_eq!(top_resources([&*node], 10, &within(&["edge"])), []);
    }

    proptest! {
        #[test]
        fn limit_truncates_the_list(issues in generators::incidents(), scope in generators::scopes(), limit in 0..6usize) {
            let whole = top_resources(all(&issues), usize::MAX, &scope);
            let counted = issues.iter().filter(|issue| scope.matches(&Origin::of(&***issue))).count() as u64;
            prop_assert_eq!(whole.iter().map(|row| row.incident_count).sum::<u64>(), counted);
            prop_assert!(whole.is_sorted_by(|a, b| a.incident_count >= b.incident_count));
            prop_assert_eq!(&top_resources(all(&issues), limit, &scope)[..], &whole[..limit.min(whole.len())]);
        }
    }
}
