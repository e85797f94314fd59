//! Writes the symptom about a thing that explains the failures of its users.

use std::collections::BTreeSet;

use opsdeck_api::phrase;

use super::{
    Root,
    fold::absorb,
    shared::{Group, MANY},
    witnesses::is_down,
};
use crate::{
    expected::{HEARTBEAT_SPREAD, unless_reported},
    facts::Index,
    graph::{Relation, peers::are_peers},
    model::{Cause, Fix, FoldReason, Infrastructure, Reason, ResourceRef, Severity, Symptom},
};

const MAX_QUOTES: usize = 3;

/// Returns the object and the cause of the symptom. That of a Service is about its workload, so
/// that the incident continues when the workload shows a cause of its own.
pub(super) fn identity(index: &Index<'_>, thing: &ResourceRef) -> (ResourceRef, Cause) {
    let cause = match Infrastructure::of(thing) {
        Some(Infrastructure::Zone | Infrastructure::NodePool) => Cause::NodeGroupUnavailable,
        Some(Infrastructure::Registry) => Cause::RegistryUnreachable,
        Some(Infrastructure::Host) | None => Cause::DependencyUnavailable,
    };
    match index.needs(thing, Relation::Selects).as_slice() {
        [only] => (only.to.clone(), cause),
        _ => (thing.clone(), cause),
    }
}

pub(super) fn new(index: &Index<'_>, group: Group, mut members: Vec<Root>) -> Root {
    let Group {
        thing,
        since,
        mut witnesses,
        ..
    } = group;
    members.sort_by_cached_key(|it| (it.blames.as_ref() != Some(&thing), it.resource.clone()));
    witnesses.failing.extend(members.iter().map(|it| it.resource.clone()));
    let (resource, cause) = identity(index, &thing);
    let (kind, name, count) = (Infrastructure::of(&thing), &thing.name, witnesses.failing.len());
    let is_peer = |other: &ResourceRef| *other != thing && are_peers(other, &thing);
    let (detail, fix) = match kind {
        Some(Infrastructure::Zone | Infrastructure::NodePool) => {
            let all = index.users(&thing, Relation::BelongsTo).len();
            (
                phrase!("{count} of the {all} nodes in {name} are not ready."),
                Fix::new("Check the status of the provider, and the network and the last update of these nodes.")
                    .list("", &["nodes", "-o", "wide"]),
            )
        }
        Some(Infrastructure::Registry) => (
            phrase!("{count} workloads cannot pull their images from {name}."),
            Fix::new("Check the registry, its limits and the route to it. Until it works, keep the running pods."),
        ),
        Some(Infrastructure::Host) => (
            if members.iter().flat_map(|it| &it.consequence_of).any(is_peer) {
                phrase!("{count} workloads fail to use {name} or its peers, which are outside of the cluster.")
            } else {
                phrase!("{count} workloads fail to use {name}, which is outside of the cluster.")
            },
            Fix::new("Check that host, and the network between the cluster and it."),
        ),
        None if is_down(index, &thing) => (
            phrase!("{thing} has no ready pod, and its clients fail."),
            Fix::new("Find out why its pods are not ready.").describe(&resource),
        ),
        None => (
            phrase!("Workloads in several namespaces fail to use {thing}."),
            Fix::new("Check the log and the load of its pods, and its network policies.").describe(&thing),
        ),
    };
    // The team of a Service can read its incident, but not the logs of other teams.
    let quotes = members
        .iter()
        .filter_map(|it| it.evidence.iter().find(|it| it.is_from_log()).or(it.evidence.first()));
    let quotes = quotes.filter(|fact| kind.is_some() || fact.object.namespace == thing.namespace);
    let mut texts = BTreeSet::new();
    let quotes = quotes.filter(|fact| texts.insert(fact.text.to_string()));
    let degraded = members
        .iter()
        .filter(|it| it.severity >= Severity::High && it.expected.is_none());
    let is_outage = match kind {
        Some(Infrastructure::Zone) => witnesses.most_fail(),
        Some(Infrastructure::NodePool | Infrastructure::Registry) => false,
        Some(Infrastructure::Host) | None => is_down(index, &thing) || degraded.count() >= MANY,
    };
    let severity = if is_outage {
        Severity::Critical
    } else {
        Severity::Medium
    };
    let mut root = Symptom::new(cause, resource, severity, detail)
        .since(Some(since))
        .confidence(if witnesses.most_fail() { 0.8 } else { 0.6 })
        .evidence(quotes.take(MAX_QUOTES).cloned())
        .affects(witnesses.failing)
        .consequence_of(index.with_backends(&thing))
        .fix(fix.without_rollback());
    let serving: Option<Vec<_>> = members.iter().map(|it| it.serving_since).collect();
    root.serving_since = serving.and_then(|times| times.into_iter().max());
    let mut expected = None;
    if cause == Cause::NodeGroupUnavailable {
        // Spot nodes are often reclaimed together, and the nodes of a new pool join together.
        let reasons = members
            .iter_mut()
            .map(|it| it.expected.take().filter(|it| it.reason != Reason::Unconfirmed));
        let planned = reasons.min_by_key(|reason| reason.map(|it| it.until)).flatten();
        let mut workloads = members
            .iter()
            .flat_map(|it| &it.affected)
            .filter_map(|it| index.workload(it));
        let has_lost_all = workloads.any(|it| it.is_running() && it.desired > 1 && it.ready == 0);
        expected = planned
            .filter(|_| !has_lost_all)
            .or(Some(Reason::Unconfirmed.lasts(since, HEARTBEAT_SPREAD)));
    }
    let mut root = Root::new(root, None);
    for member in members {
        absorb(index, &mut root, member, FoldReason::FailedTogether);
    }
    root.expected = unless_reported(index, &root, expected);
    root
}
