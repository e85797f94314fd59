//! Adds the errors of an ingress controller to the outage of its backends.

use super::{
    Root,
    fold::{MAX_LEAD, absorb},
    shared::SAME_START,
    stops,
};
use crate::{
    facts::Index,
    graph::{Relation, claims},
    model::{FoldReason, ResourceRef},
    rules::{routers::passes_on_errors, settle::has_settled},
};

pub(super) fn join(index: &Index<'_>, roots: &mut Vec<Root>) {
    let routers: Vec<Root> = roots.extract_if(.., |it| passes_on_errors(index, it)).collect();
    let mut unexplained = Vec::new();
    for router in routers {
        let outages = roots.iter_mut().filter(|it| explains(index, it, &router));
        match outages.max_by_key(|it| (has_belonged(index, &router, it), it.affected.len())) {
            Some(outage) => absorb(index, outage, router, FoldReason::Dependency),
            None => unexplained.push(router),
        }
    }
    roots.append(&mut unexplained);
}

/// Any team can run a router, so its errors never raise the severity of another problem.
fn explains(index: &Index<'_>, outage: &Root, router: &Root) -> bool {
    let past = &index.cluster.past;
    let is_reported = outage.is_relevant()
        && outage.expected.is_none()
        && outage.part_of.is_none()
        && !outage.is_recalled
        && has_settled(index, outage);
    let [first, second] = [outage, router].map(|it| past.start_of(&it.resource, stops::start(index, it)));
    let delay = first.zip(second).map(|(first, second)| second.duration_since(first));
    let is_timely = delay.is_some_and(|it| (-MAX_LEAD..=SAME_START).contains(&it));
    is_reported
        && outage.severity >= router.severity
        && (is_timely || has_belonged(index, router, outage))
        && has_backends(index, outage, router)
}

/// Not all kinds of routes are known, so the Services of two teams count without one.
fn has_backends(index: &Index<'_>, outage: &Root, router: &Root) -> bool {
    let services_of = |object: &ResourceRef| match object.kind.as_str() {
        "Service" => vec![object.clone()],
        _ => index.users(object, Relation::Selects).to_vec(),
    };
    let services: Vec<ResourceRef> = outage.concerns().flat_map(services_of).collect();
    let has_route = |service: &ResourceRef| !index.users(service, Relation::RoutesTo).is_empty();
    services.iter().any(has_route) || claims::are_enough(&services, &router.resource)
}

fn has_belonged(index: &Index<'_>, router: &Root, outage: &Root) -> bool {
    index.cluster.past.roots.get(&router.resource) == Some(&outage.resource)
}
