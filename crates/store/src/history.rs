//! Collects the objects of an incident's history through the indexes of the catalog, so that the
//! number of other incidents does not matter.

use crate::{
    catalog::{Selection, Snapshot},
    fixes::of_incident,
};
use opsdeck_api::{ResourceRef, access::Scope};
use opsdeck_domain::{
    history::{Sources, relatives},
    postmortem::tracker,
};
use opsdeck_resources::{Issue, PostMortem, RemediationPlan, Typed as _};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the sources of an incident or a share. Its relatives outside `scope` are left out.
pub fn sources<'a>(snapshot: &'a Snapshot, issue: &'a Issue, scope: Scope) -> Sources<'a> {
    let (namespace, name, report) = (issue.namespace(), issue.name(), snapshot.insight_of(issue));
    let mut workloads = relatives::workloads(report);
    workloads.retain(|workload| scope.contains(&workload.namespace));
    let joined = relatives::joined(issue, candidates(snapshot, issue, &workloads, &scope));

    // The names under which fixes are stored, by their namespace.
    let mut names: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for incident in joined.iter().chain([&issue]) {
        names
            .entry(incident.namespace())
            .or_default()
            .insert(incident.name().into());
        if ResourceRef::is_group_kind(&incident.spec.resource.kind) {
            for workload in &workloads {
                let part = relatives::part_name(incident, workload);
                names.entry(&workload.namespace).or_default().insert(part);
            }
        }
    }
    let mut plans = Vec::new();
    for (namespace, names) in names {
        let selection = Selection::default()
            .filter("namespace", [namespace])
            .filter("issue", names);
        plans.extend(
            snapshot
                .table::<RemediationPlan>()
                .matching(&selection)
                .map(|row| &*row.object),
        );
    }
    plans.sort_by_key(|plan| (plan.created(), plan.name().len(), plan.name()));

    let with_audit = |joined: &'a Issue| (joined, of_incident(snapshot, joined.namespace(), joined.name()));
    let mut audit = of_incident(snapshot, namespace, name);
    audit.reverse();
    Sources {
        report,
        insights: of_incident(snapshot, namespace, name),
        audit,
        plans,
        requests: of_incident(snapshot, namespace, name),
        joined: joined.into_iter().map(with_audit).collect(),
        postmortem: of_incident::<PostMortem>(snapshot, namespace, name).first().copied(),
        tracker_issue: tracker::of_incident(issue),
        ..Sources::new(issue, scope)
    }
}

/// Returns the shared incidents and the shares with this UID.
pub fn shared_incidents<'a>(snapshot: &'a Snapshot, uid: &str) -> Vec<&'a Issue> {
    let groups = Selection::default().filter("kind", [ResourceRef::SHARED_CHANGE, ResourceRef::SHARED_ERROR]);
    let issues = snapshot.table::<Issue>().matching(&groups).map(|row| &*row.object);
    issues
        .filter(|issue| issue.metadata.uid.as_deref() == Some(uid))
        .collect()
}

/// Returns the incidents of the workloads, and the shared incidents of their namespaces.
fn candidates<'a>(
    snapshot: &'a Snapshot,
    root: &Issue,
    workloads: &[ResourceRef],
    scope: &Scope,
) -> impl Iterator<Item = &'a Issue> + use<'a> {
    let mut found = Vec::new();
    let mut namespaces: BTreeSet<_> = workloads.iter().map(|workload| workload.namespace.as_str()).collect();
    // A group of several namespaces is stored in that of Opsdeck.
    if *scope == Scope::Cluster && !workloads.is_empty() {
        namespaces.insert(snapshot.own_namespace());
    }
    for namespace in namespaces {
        let own = workloads.iter().filter(|workload| workload.namespace == namespace);
        let in_namespace = Selection::default().filter("namespace", [namespace]);
        let selections = [
            in_namespace
                .clone()
                .filter("resource", own.map(|workload| &workload.name)),
            in_namespace.filter("kind", [ResourceRef::SHARED_CHANGE, ResourceRef::SHARED_ERROR]),
        ];
        for selection in &selections {
            found.extend(snapshot.table::<Issue>().matching(selection).map(|row| &*row.object));
        }
    }
    found.retain(|issue| snapshot.believes(issue) && issue.address() != root.address());
    found.into_iter()
}
