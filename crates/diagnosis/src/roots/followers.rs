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
    fold::absorb,
    outage::{MIN_AFFECTED, Outage},
};
use crate::{
    facts::Index,
    graph::{Relation, claims, errors::is_host},
    model::{FoldReason, Infrastructure, ResourceRef},
};

/// A follower and its outage, each by its position.
struct Link {
    follower: usize,
    outage: usize,
    reason: FoldReason,
}

pub(super) fn join(index: &Index<'_>, roots: &mut Vec<Root>) {
    // A follower has callers of its own.
    while roots.len() > 1 {
        let mut links = find(index, roots);
        // Of two problems that follow each other, the reported or else the earlier one stays.
        links.sort_by_key(|link| {
            let it = &roots[link.follower];
            (
                index.cluster.past.has_reported(&it.resource, it.cause),
                Reverse(it.start()),
            )
        });
        let witnesses = witnesses(roots, &links);
        let count = roots.len();
        let mut remaining: Vec<Option<Root>> = roots.drain(..).map(Some).collect();
        for link in links {
            // An earlier link can have raised the severity of the follower.
            let pair = remaining[link.outage].as_ref().zip(remaining[link.follower].as_ref());
            let others = witnesses.get(&link.outage).map_or(&[][..], Vec::as_slice);
            if pair.is_some_and(|(root, follower)| may_take(root, follower, others))
                && let Some(follower) = remaining[link.follower].take()
                && let Some(root) = &mut remaining[link.outage]
            {
                absorb(index, root, follower, link.reason);
            }
        }
        roots.extend(remaining.into_iter().flatten());
        if roots.len() == count {
            break;
        }
    }
}

/// Returns the followers of each outage.
fn witnesses(roots: &[Root], links: &[Link]) -> BTreeMap<usize, Vec<ResourceRef>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for link in links {
        all.entry(link.outage)
            .or_default()
            .push(roots[link.follower].resource.clone());
    }
    all
}

/// Returns the best link of each follower.
fn find(index: &Index<'_>, roots: &[Root]) -> Vec<Link> {
    let all = || roots.iter().enumerate();
    let mut outages: Vec<_> = all().filter_map(|(at, it)| Outage::new(index, at, it)).collect();
    outages.sort_by_key(|it| it.start);
    let mut links = Vec::new();
    for (position, problem) in all().filter(|(_, it)| !outages.is_empty() && it.is_relevant()) {
        let others = || outages.iter().filter(|it| it.position != position);
        let link = |(reason, outage): (FoldReason, &Outage<'_>)| Link {
            follower: position,
            outage: outage.position,
            reason,
        };
        if is_host(&problem.resource) || Infrastructure::of(&problem.resource) == Some(Infrastructure::Registry) {
            let named = others().find(|it| it.has_address_of(problem));
            links.extend(named.map(|it| link((FoldReason::FailedTogether, it))));
            continue;
        }
        let failure = Failure::of(index, problem);
        if !failure.can_be_affected(index) {
            continue;
        }
        let calls = index.needs(&problem.resource, Relation::Calls);
        let is_unchanged = |outage: &Outage<'_>| !outage.has_released(index, &problem.resource);
        let found = others().filter_map(|it| Some((it.link(index, &failure, &calls)?, it)));
        let found = found.filter(|(_, it)| is_unchanged(it));
        let mut best =
            found.min_by_key(|(reason, it)| (!may_take(it.root, problem, &[]), *reason != FoldReason::NamedInError));
        if best.is_none() && calls.is_empty() && failure.has_lost_unknown_server(index) {
            let simultaneous: Vec<_> = others()
                .filter(|it| it.coincides_with(&failure) && is_unchanged(it))
                .collect();
            if let [only] = simultaneous[..] {
                best = Some((FoldReason::SameTime, only));
            }
        }
        links.extend(best.map(link));
    }
    links
}

/// A team's word must not raise the severity in another namespace, and its outage must not end in
/// an incident that pages nobody. Two teams are enough, also among the `others` that follow it.
fn may_take(root: &Root, follower: &Root, others: &[ResourceRef]) -> bool {
    let mut foreign = root
        .affected
        .iter()
        .chain(others)
        .filter(|it| !claims::has_say(it, &root.resource));
    root.resource.namespace.is_empty()
        || claims::has_say(&follower.resource, &root.resource)
        || follower.severity <= root.severity
        || foreign.any(|it| it.namespace != follower.resource.namespace)
}

/// Lets the incident of a host, a change or an error merge into the new root of its workloads.
pub(super) fn add_former_roots(index: &Index<'_>, roots: &mut [Root]) {
    let present: BTreeSet<ResourceRef> = roots.iter().map(|it| it.resource.clone()).collect();
    for root in roots
        .iter_mut()
        .filter(|it| it.expected.is_none() && it.affected.len() >= MIN_AFFECTED)
    {
        let former = root.affected.iter().filter_map(|it| index.cluster.past.roots.get(it));
        let ended = former.filter(|it| (is_host(it) || it.has_parts()) && !present.contains(*it));
        let ended: Vec<ResourceRef> = ended.cloned().collect();
        root.symptom.affected.extend(ended);
    }
}
