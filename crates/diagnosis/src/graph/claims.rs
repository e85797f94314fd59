//! Decides whether the word of other namespaces is enough for a symptom about an object.
//!
//! A team can write any address into its variables, and any error into its logs.

use std::collections::BTreeSet;

use jiff::SignedDuration;

use super::Relation;
use crate::{
    facts::{Index, Workload},
    model::{Change, ResourceRef},
};

/// A change can explain an error for this long, even if the object has been healthy since.
pub(crate) const RECENT: SignedDuration = SignedDuration::from_hours(1);

/// The namespaces in which admins install ingress controllers, and no team has its workloads.
const INGRESS_NAMESPACES: [&str; 10] = [
    "envoy-gateway-system",
    "haproxy-controller",
    "ingress-controller",
    "ingress-nginx",
    "istio-system",
    "kube-system",
    "nginx-ingress",
    "openshift-ingress",
    "projectcontour",
    "traefik",
];

/// Returns whether the access log of a proxy is believed about the requests to a workload.
pub(crate) fn speaks_for(index: &Index<'_>, proxy: &Workload<'_>, callee: &ResourceRef) -> bool {
    if has_say(&proxy.resource, callee) || INGRESS_NAMESPACES.contains(&proxy.resource.namespace.as_str()) {
        return true;
    }
    let services = index.users(callee, Relation::Selects).iter();
    let mut routes = services.flat_map(|service| index.users(service, Relation::RoutesTo));
    routes.any(|route| serves_ingress(index, proxy, route))
}

/// Returns whether a workload is the controller of an Ingress. Only that controller can write its
/// own address into the status.
pub(crate) fn serves_ingress(index: &Index<'_>, controller: &Workload<'_>, ingress: &ResourceRef) -> bool {
    let ingress = index.cluster.ingresses.find(ingress);
    let published = ingress.and_then(|it| it.status.as_ref()?.load_balancer.as_ref()?.ingress.as_deref());
    let services = controller.services.iter();
    let balancers = services.filter_map(|it| it.status.as_ref()?.load_balancer.as_ref()?.ingress.as_deref());
    balancers.flatten().any(|own| {
        let mut addresses = published.unwrap_or_default().iter();
        addresses.any(|it| (&it.ip, &it.hostname) == (&own.ip, &own.hostname))
    })
}

/// Returns whether a witness is written by the owner of the target, or by an admin.
pub(crate) fn has_say(witness: &ResourceRef, target: &ResourceRef) -> bool {
    witness.namespace.is_empty() || witness.namespace == target.namespace
}

/// Returns whether failing objects are more than the word of one other namespace.
pub(crate) fn are_enough<'w>(witnesses: impl IntoIterator<Item = &'w ResourceRef>, target: &ResourceRef) -> bool {
    let mut namespaces = BTreeSet::new();
    witnesses.into_iter().any(|witness| {
        namespaces.insert(&witness.namespace);
        has_say(witness, target) || namespaces.len() > 1
    })
}

/// Returns the recent changes of an object, and its differences from a state that has worked.
pub(crate) fn changes_of<'i>(index: &'i Index<'_>, target: &'i ResourceRef) -> impl Iterator<Item = &'i Change> {
    let observed = index.cluster.observed_changes.iter();
    let recent = observed.filter(|change| change.time.is_some_and(|time| index.age(time) <= RECENT));
    let drifted = index.cluster.drifts.iter().flat_map(|drift| &drift.changes);
    recent.chain(drifted).filter(move |change| change.resource == *target)
}
