//! Adds to an outage the failures that its own rule has missed.
//!
//! A rule reads one line of a client, and needs the address in a form that it knows. Once an outage
//! is established, the search can go the other way: from its addresses and errors to the clients.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::{SignedDuration, Timestamp};

use super::{
    Root,
    failure::Failure,
    fold::{MAX_LEAD, absorb},
};
use crate::{
    changes::releases::Release,
    facts::Index,
    graph::{
        Edge, Relation, claims,
        errors::{errors_since, is_address, is_host, ports},
    },
    logs::{servers, wording::Wording},
    model::{Cause, FoldReason, ResourceRef, Severity, text::has_word},
};

/// Others follow a problem with so many affected objects, or a workload without a ready pod.
const MIN_AFFECTED: usize = 2;
/// The errors of so many affected workloads stand for those of all.
const MAX_COMPARED: usize = 12;
/// The same error can have another cause if it begins later than this.
const MAX_DELAY: SignedDuration = SignedDuration::from_mins(15);
/// Every other server has one of these ports.
const WEB_PORTS: [u16; 2] = [80, 443];

/// An established problem, and the things by which its further clients can be recognized.
struct Outage<'r> {
    position: usize,
    root: &'r Root,
    start: Timestamp,
    /// The failed server with its Services, and the other names under which clients know it.
    servers: BTreeSet<ResourceRef>,
    /// The affected workloads with their Services.
    affected: BTreeSet<ResourceRef>,
    /// The affected workloads with their errors.
    wordings: Vec<(ResourceRef, Wording)>,
}

pub(super) fn join(index: &Index<'_>, roots: &mut Vec<Root>) {
    // A follower has callers of its own.
    while roots.len() > 1 {
        let mut links = find(index, roots);
        if links.is_empty() {
            break;
        }
        // Of two problems that follow each other, the reported or else the earlier one stays.
        links.sort_by_key(|(follower, ..)| {
            let it = &roots[*follower];
            (
                index.cluster.past.has_reported(&it.resource, it.cause),
                Reverse(it.start()),
            )
        });
        let mut remaining: Vec<Option<Root>> = roots.drain(..).map(Some).collect();
        for (follower, outage, link) in links {
            // An earlier link can have raised the severity of the follower.
            let pair = remaining[outage].as_ref().zip(remaining[follower].as_ref());
            if pair.is_some_and(|(root, follower)| may_take(root, follower))
                && let Some(follower) = remaining[follower].take()
                && let Some(root) = &mut remaining[outage]
            {
                absorb(index, root, follower, link);
            }
        }
        roots.extend(remaining.into_iter().flatten());
    }
}

/// Returns the position of each follower, that of its outage, and the link between them.
fn find(index: &Index<'_>, roots: &[Root]) -> Vec<(usize, usize, FoldReason)> {
    let all = || roots.iter().enumerate();
    let mut outages: Vec<_> = all().filter_map(|(at, it)| Outage::new(index, at, it)).collect();
    outages.sort_by_key(|it| it.start);
    let mut links = Vec::new();
    for (position, problem) in all().filter(|(_, it)| !outages.is_empty() && it.is_relevant()) {
        let others = || {
            let possible = outages.iter().filter(|it| it.position != position);
            possible.filter(|it| may_take(it.root, problem))
        };
        if is_host(&problem.resource) {
            let named = others().find(|it| it.has_address_of(problem));
            links.extend(named.map(|it| (position, it.position, FoldReason::FailedTogether)));
            continue;
        }
        let failure = Failure::of(index, problem);
        if !failure.can_be_affected(index) {
            continue;
        }
        let calls = index.needs(&problem.resource, Relation::Calls);
        let found = others().filter_map(|it| Some((it.link(index, &failure, &calls)?, it)));
        let found = found.filter(|(_, it)| !it.has_released(index, &problem.resource));
        let best = found.min_by_key(|(link, _)| *link != FoldReason::NamedInError);
        links.extend(best.map(|(link, outage)| (position, outage.position, link)));
    }
    links
}

/// A team's word must not raise the severity in another namespace, and its outage must not end in
/// an incident that pages nobody.
fn may_take(root: &Root, follower: &Root) -> bool {
    root.resource.namespace.is_empty()
        || claims::has_say(&follower.resource, &root.resource)
        || follower.severity <= root.severity
}

/// Returns the servers in the quoted errors of a problem, with their ports.
fn quoted_servers(problem: &Root) -> Vec<(String, Option<u16>)> {
    problem
        .evidence
        .iter()
        .flat_map(|it| servers::servers(&it.text))
        .collect()
}

impl<'r> Outage<'r> {
    fn new(index: &Index<'_>, position: usize, root: &'r Root) -> Option<Self> {
        let is_down = index
            .workload(&root.resource)
            .is_some_and(|it| it.is_running() && it.ready == 0);
        let is_established = is_down || root.affected.len() >= MIN_AFFECTED;
        // A node explains only its own pods, and their callers follow those.
        let is_of_nodes = root.resource.kind == "Node" || root.cause == Cause::NodeGroupUnavailable;
        let is_present = root.expected.is_none() && root.part_of.is_none() && root.severity >= Severity::High;
        if !is_established || is_of_nodes || !is_present || !root.is_relevant() {
            return None;
        }
        let start = index.cluster.past.start_of(&root.resource, root.start())?;
        let with_services = |object: &ResourceRef| {
            let services = index.users(object, Relation::Selects).iter();
            services.chain([object]).cloned().collect::<Vec<_>>()
        };
        let workloads = || root.affected.iter().filter_map(|it| index.workload(it));
        let errors = workloads().take(MAX_COMPARED).flat_map(|it| {
            let own = [it.resource.name.as_str(), it.resource.namespace.as_str()];
            errors_since(index, it, start)
                .into_iter()
                .map(move |error| (it.resource.clone(), Wording::of(&error, &own)))
        });
        let aliases = root.affected.iter().filter(|it| is_host(it)).cloned();
        Some(Self {
            position,
            root,
            start,
            servers: with_services(&root.resource).into_iter().chain(aliases).collect(),
            affected: workloads().flat_map(|it| with_services(&it.resource)).collect(),
            wordings: errors.collect(),
        })
    }

    /// Returns whether the problem of an IP address is that of this named host.
    fn has_address_of(&self, other: &Root) -> bool {
        let (host, address) = (&self.root.resource, &other.resource.name);
        let is_timely = other
            .start()
            .is_some_and(|it| it.duration_since(self.start).abs() <= MAX_LEAD);
        if !is_host(host) || is_address(&host.name) || !is_address(address) || !is_timely {
            return false;
        }
        let own = quoted_servers(self.root);
        if own.iter().any(|(name, _)| is_address(name)) {
            return own.iter().any(|(name, _)| name == address);
        }
        let mut ports = quoted_servers(other).into_iter().filter_map(|(_, port)| port);
        ports.any(|port| !WEB_PORTS.contains(&port) && own.iter().any(|(_, it)| *it == Some(port)))
    }

    /// `calls` are the servers in the settings of the client.
    fn link(&self, index: &Index<'_>, failure: &Failure<'_>, calls: &[Edge]) -> Option<FoldReason> {
        let (problem, delay) = (failure.problem, failure.start.duration_since(self.start));
        if delay < -MAX_LEAD {
            return None;
        }
        let is_ours = |object: &ResourceRef| self.servers.contains(object) || self.affected.contains(object);
        let is_mentioned =
            |server: &ResourceRef| is_host(server) && failure.errors.iter().any(|it| has_word(it, &server.name));
        // A server that checks a password works.
        let is_refused_login = problem.cause == Cause::DatabaseAuthenticationFailed;
        if !is_refused_login && (problem.blames.as_ref().is_some_and(is_ours) || self.servers.iter().any(is_mentioned))
        {
            return Some(FoldReason::NamedInError);
        }

        let server_calls = || calls.iter().filter(|edge| self.servers.contains(&edge.to));
        let can_be_ours = |other: &ResourceRef| {
            is_address(&other.name) && ports(problem).any(|port| server_calls().any(|edge| edge.port == Some(port)))
        };
        if problem.blames.as_ref().is_some_and(|other| !can_be_ours(other)) {
            return None;
        }
        // The deciding line of a client changes while it fails and recovers.
        let has_belonged = index.cluster.past.roots.get(&problem.resource) == Some(&self.root.resource);
        let is_prompt_client = server_calls().next().is_some() && delay <= MAX_LEAD && !is_refused_login;
        if has_belonged || (is_prompt_client && failure.may_be_about_server()) {
            return Some(FoldReason::Dependency);
        }

        // One team must not draw the failures of others into its incident by logging their errors.
        let alike = self.wordings.iter().filter(|(_, it)| failure.has_wording(it));
        let mut witnesses = alike.map(|(author, _)| author).peekable();
        let is_shared = self.root.resource.namespace.is_empty() && witnesses.peek().is_some();
        let is_alike = is_shared || claims::are_enough(witnesses, &problem.resource);
        (is_alike && delay <= MAX_DELAY).then_some(FoldReason::SameError)
    }

    /// A release during an outage can have a fault of its own.
    fn has_released(&self, index: &Index<'_>, client: &ResourceRef) -> bool {
        let duration = index.age(self.start).max(SignedDuration::ZERO);
        let client = index.workload(client);
        client.is_some_and(|it| Release::before(index, it, index.now, duration).is_some())
    }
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
