//! Collects the objects of an incident's history through the indexes of the catalog, so that the
//! number of other incidents does not matter.

use crate::{
    catalog::{IncidentRow, Selection, Snapshot},
    fixes::of_incident,
};
use opsdeck_api::{ResourceRef, access::Scope};
use opsdeck_domain::{
    history::{Sources, StateChange, relatives},
    postmortem::tracker,
    shares::AnyIncident,
};
use opsdeck_resources::{PostMortem, RemediationPlan, Typed as _};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the sources of an incident or a share. Its relatives outside `scope` are left out.
pub fn sources<'a>(snapshot: &'a Snapshot, incident: AnyIncident<'a>, scope: Scope) -> Sources<'a> {
    let (namespace, name, report) = (
        incident.namespace(),
        incident.name(),
        snapshot.unredacted_insight_of(incident),
    );
    let mut workloads = relatives::workloads(incident, report);
    workloads.retain(|workload| scope.contains(&workload.namespace));
    let joined = relatives::joined(incident, candidates(snapshot, incident, &workloads, &scope));

    // The names under which fixes are stored, by their namespace.
    let mut names: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for incident in joined.iter().copied().chain([incident]) {
        names
            .entry(incident.namespace())
            .or_default()
            .insert(incident.name().into());
        if ResourceRef::is_group_kind(&incident.subject().kind) {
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

    let with_audit = |joined: AnyIncident<'a>| (joined, of_incident(snapshot, joined.namespace(), joined.name()));
    let mut audit = of_incident(snapshot, namespace, name);
    audit.reverse();
    Sources {
        report,
        insights: of_incident(snapshot, namespace, name),
        audit,
        state_changes: state_changes(snapshot, incident),
        plans,
        requests: of_incident(snapshot, namespace, name),
        joined: joined.into_iter().map(with_audit).collect(),
        postmortem: of_incident::<PostMortem>(snapshot, namespace, name).first().copied(),
        tracker_issue: incident.source_issue().and_then(tracker::of_incident),
        ..Sources::new(incident, scope)
    }
}

/// Returns nothing for an incident with an Issue of its own.
fn state_changes(snapshot: &Snapshot, incident: AnyIncident<'_>) -> Vec<StateChange> {
    let (None, Some((namespace, name))) = (incident.source_issue(), snapshot.root_of_share(incident.name())) else {
        return Vec::new();
    };
    let whole = snapshot.with_scope(Scope::Cluster);
    let events = of_incident(&whole, namespace, name);
    events.into_iter().filter_map(StateChange::of).collect()
}

/// Returns the shared incidents and the shares with this UID.
pub fn shared_incidents<'a>(snapshot: &'a Snapshot, uid: &str) -> Vec<AnyIncident<'a>> {
    let groups = Selection::default().filter("kind", [ResourceRef::SHARED_CHANGE, ResourceRef::SHARED_ERROR]);
    let incidents = snapshot.incidents().matching(&groups).map(IncidentRow::incident);
    incidents.filter(|incident| incident.uid() == uid).collect()
}

/// Returns the incidents of the workloads, and the shared incidents of their namespaces.
fn candidates<'a>(
    snapshot: &'a Snapshot,
    root: AnyIncident<'_>,
    workloads: &[ResourceRef],
    scope: &Scope,
) -> impl Iterator<Item = AnyIncident<'a>> + use<'a> {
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
            found.extend(snapshot.believed(snapshot.incidents().matching(selection)));
        }
    }
    found.retain(|incident| incident.address() != root.address());
    found.into_iter()
}
