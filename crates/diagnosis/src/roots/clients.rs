//! Adds to an outage the failures that its own rule has missed.
//!
//! A rule reads one line of a client, and needs the address in a form that it knows. Once an outage
//! is established, the search can go the other way: from its addresses and errors to the clients.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use super::{
    Root,
    failure::Failure,
    fold::{MAX_LEAD, absorb},
    outage::{MIN_AFFECTED, Outage},
    stops, tenants,
    vetoes::has_release_since,
};
use crate::{
    facts::Index,
    graph::{
        Relation,
        errors::{is_address, is_host, target},
        peers::have_same_domain,
    },
    model::{FoldReason, Infrastructure, ResourceRef, text::has_word, time::SAME_START},
    rules::{routers::passes_on_errors, settle::has_settled},
};

/// A client and its outage, each by its position.
struct Link {
    client: usize,
    outage: usize,
    reason: FoldReason,
}

pub(super) fn join(index: &Index<'_>, roots: &mut Vec<Root>) {
    // A client has callers of its own.
    while roots.len() > 1 {
        let mut links = find(index, roots);
        // Of two problems that explain each other, the reported or else the earlier one stays.
        links.sort_by_key(|link| {
            let it = &roots[link.client];
            (
                index.cluster.past.has_reported(&it.resource, it.cause),
                Reverse(it.start()),
            )
        });
        let witnesses = witnesses(roots, &links);
        let count = roots.len();
        let mut remaining: Vec<Option<Root>> = roots.drain(..).map(Some).collect();
        for link in links {
            // An earlier link can have raised the severity of the client.
            let pair = remaining[link.outage].as_ref().zip(remaining[link.client].as_ref());
            let others = witnesses.get(&link.outage).map_or(&[][..], Vec::as_slice);
            if pair.is_some_and(|(root, client)| tenants::may_absorb(root, client, others))
                && let Some(client) = remaining[link.client].take()
                && let Some(root) = &mut remaining[link.outage]
            {
                absorb(index, root, client, link.reason);
            }
        }
        roots.extend(remaining.into_iter().flatten());
        if roots.len() == count {
            break;
        }
    }
}

/// Returns the clients of each outage.
fn witnesses(roots: &[Root], links: &[Link]) -> BTreeMap<usize, Vec<ResourceRef>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for link in links {
        all.entry(link.outage)
            .or_default()
            .push(roots[link.client].resource.clone());
    }
    all
}

/// Returns the best link of each client.
fn find(index: &Index<'_>, roots: &[Root]) -> Vec<Link> {
    let all = || roots.iter().enumerate();
    let mut outages: Vec<_> = all().filter_map(|(at, it)| Outage::new(index, at, it)).collect();
    outages.sort_by_key(|it| it.start);
    let mut links = Vec::new();
    for (position, problem) in all().filter(|(_, it)| !outages.is_empty() && it.is_relevant()) {
        let others = || outages.iter().filter(|it| it.position != position);
        let link = |(reason, outage): (FoldReason, &Outage<'_>)| Link {
            client: position,
            outage: outage.position,
            reason,
        };
        if is_host(&problem.resource) || Infrastructure::of(&problem.resource) == Some(Infrastructure::Registry) {
            let named = others().find(|it| it.has_address_of(problem));
            links.extend(named.map(|it| link((FoldReason::FailedTogether, it))));
            continue;
        }
        let failure = Failure::of(index, problem);
        if passes_on_errors(index, problem) || !failure.can_be_affected(index) {
            continue;
        }
        let calls = index.needs(&problem.resource, Relation::Calls);
        let may_join = |outage: &Outage<'_>| !has_release_since(index, &problem.resource, outage.start);
        let found = others().filter_map(|it| Some((it.link(index, &failure, &calls)?, it)));
        let found = found.filter(|(_, it)| may_join(it));
        let best = found.min_by_key(|(reason, it)| {
            (
                !tenants::may_absorb(it.root, problem, &[]),
                *reason != FoldReason::NamedInError,
            )
        });
        links.extend(best.map(link));
    }
    links
}

/// Lets the incident of a host, a change or an error merge into the new root of its workloads.
pub(super) fn add_former_roots(index: &Index<'_>, roots: &mut [Root]) {
    let present: BTreeSet<ResourceRef> = roots.iter().map(|it| it.resource.clone()).collect();
    for root in roots
        .iter_mut()
        .filter(|it| it.expected.is_none() && it.affected.len() >= MIN_AFFECTED)
    {
        let former = root.affected.iter().filter_map(|client| {
            let former = index.cluster.past.roots.get(client)?;
            (!has_left_host(index, root, client, former)).then_some(former)
        });
        let ended = former.filter(|it| (is_host(it) || it.has_parts()) && !present.contains(*it));
        let ended: Vec<ResourceRef> = ended.cloned().collect();
        root.symptom.affected.extend(ended);
    }
}

/// Returns whether the error of a client has turned from a host to another server. That is a second
/// failure, and `root` is not the cause of the first.
fn has_left_host(index: &Index<'_>, root: &Root, client: &ResourceRef, former: &ResourceRef) -> bool {
    let Some(workload) = index.workload(client).filter(|_| is_host(former)) else {
        return false;
    };
    // An address or a name of the same domain can stand for the same host.
    let is_other = |server: ResourceRef| {
        let is_alias = is_address(&server.name) || is_address(&former.name) || have_same_domain(&server, former);
        !is_host(&server) || (server != *former && !is_alias)
    };
    let effects = root.effects.iter().filter(|it| it.resource == *client);
    let mut lines = effects.filter_map(|it| it.fact.as_ref().map(|fact| fact.as_str()));
    // The error of a proxy or of a lookup names both servers.
    let names_host = lines.clone().any(|line| has_word(&line.to_lowercase(), &former.name));
    !names_host && lines.any(|line| target(index, workload, line).is_some_and(is_other))
}

/// Adds the failed requests of each ingress controller to the outage of its backends.
pub(super) fn join_routers(index: &Index<'_>, roots: &mut Vec<Root>) {
    let routers: Vec<Root> = roots.extract_if(.., |it| passes_on_errors(index, it)).collect();
    let mut unexplained = Vec::new();
    for router in routers {
        let former = index.cluster.past.roots.get(&router.resource);
        let outages = roots.iter_mut().filter(|it| explains_router(index, it, &router));
        match outages.max_by_key(|it| (former == Some(&it.resource), it.affected.len())) {
            Some(outage) => absorb(index, outage, router, FoldReason::Dependency),
            None => unexplained.push(router),
        }
    }
    roots.append(&mut unexplained);
}

/// Only the time links the two, so the outage must be one that no other team controls by itself.
/// Any team can run a router, so its errors never raise a severity.
fn explains_router(index: &Index<'_>, outage: &Root, router: &Root) -> bool {
    let is_reported =
        outage.is_relevant() && outage.expected.is_none() && !outage.is_recalled && has_settled(index, outage);
    if !is_reported || outage.severity < router.severity {
        return false;
    }
    let past = &index.cluster.past;
    let [first, second] = [outage, router].map(|it| past.start_of(&it.resource, stops::start(index, it)));
    let delay = first.zip(second).map(|(first, second)| second.duration_since(first));
    let is_timely = delay.is_some_and(|it| (-MAX_LEAD..=SAME_START).contains(&it));
    if !is_timely && past.roots.get(&router.resource) != Some(&outage.resource) {
        return false;
    }
    let objects = outage
        .concerns()
        .flat_map(|it| index.users(it, Relation::Selects).iter().chain([it]));
    let services: Vec<_> = objects.filter(|it| it.kind == "Service").collect();
    if !tenants::are_believed([&outage.resource], &router.resource) {
        return tenants::is_widespread(&outage.resource, services);
    }
    // Not all kinds of routes are known, so the Services of two teams count without one.
    services
        .iter()
        .any(|it| !index.users(it, Relation::RoutesTo).is_empty())
        || tenants::are_believed(services, &router.resource)
}
