//! Unchanged workloads that begin to fail in the same way, although no object or host is to blame.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};

use super::{Wave, former_root, is_known, namespaces, positions, root_for, short_hash};
use crate::{
    facts::{Index, stores::is_store},
    graph::{Relation, errors::is_host},
    logs::{built_in::connection_fault, grouping::signature, pattern::ConnectionFault},
    model::{Basis, Cause, Fix, ResourceRef},
    roots::{
        Root,
        failure::{Failure, group},
        fold::MAX_LEAD,
    },
};

/// Clients notice a failure when their tokens or connections expire, so each can be this much later
/// than the one before it.
pub(super) const MAX_GAP: SignedDuration = SignedDuration::from_mins(5);
/// Older problems have been reported one by one, or were there before Opsdeck.
const MAX_AGE: SignedDuration = SignedDuration::from_mins(15);
/// Fewer outside hosts can fail at the same time by chance.
const MIN_SILENT_HOSTS: usize = 3;
const SAME_ERROR: &str = "same-error";
const NO_ANSWER: &str = "no-answer";

pub(super) type Member<'r> = (usize, Failure<'r>);

/// Returns the present failures of unchanged clients, the earliest first.
pub(super) fn members<'r>(index: &Index<'_>, problems: &[(usize, &'r Root)]) -> Vec<Member<'r>> {
    let mut resumed = index.cluster.past.resumption.iter().flat_map(|it| it.reported.keys());
    let is_resumed = resumed.any(|(root, _)| root.is_shared_error());
    let is_current = |problem: &Root| {
        let start = index.cluster.past.start_of(&problem.resource, problem.start());
        start.is_some_and(|it| index.age(it) <= MAX_AGE)
            || is_resumed
            || (index.cluster.past.roots.get(&problem.resource)).is_some_and(ResourceRef::is_shared_error)
    };
    // Data stores fail for reasons of their own, also with the same words.
    let is_client = |problem: &Root| index.workload(&problem.resource).is_some_and(|it| !is_store(it));
    let current = problems.iter().filter(|(_, it)| is_current(it) && is_client(it));
    let mut members: Vec<Member<'_>> = current.map(|&(at, it)| (at, Failure::of(index, it))).collect();
    members.retain(|(_, it)| !it.errors.is_empty() && it.can_be_affected(index));
    members.sort_by_key(|(_, it)| it.start);
    members
}

pub(super) fn find(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let mut members = members(index, problems);
    let mut waves = of_networks(
        index,
        members.iter().filter(|(_, it)| gets_no_answer(it)).cloned().collect(),
    );
    members.retain(|(at, _)| waves.iter().all(|wave| !wave.members.contains(at)));
    let past = &index.cluster.past;
    let are_linked = |(_, a): &Member<'_>, (_, b): &Member<'_>| {
        let [own, other] = [a, b].map(|it| past.roots.get(&it.problem.resource).filter(|it| it.is_shared_error()));
        (own.is_some() && own == other) || (b.start.duration_since(a.start) <= MAX_GAP && a.is_like(b))
    };
    for members in group(members, are_linked) {
        waves.extend(of_same_error(index, &members, &waves));
    }
    waves
}

fn as_problems<'r>(members: &[Member<'r>]) -> Vec<(usize, &'r Root)> {
    members.iter().map(|(at, it)| (*at, it.problem)).collect()
}

pub(super) fn of_same_error(index: &Index<'_>, members: &[Member<'_>], others: &[Wave]) -> Option<Wave> {
    let problems = as_problems(members);
    let former = former_root(index, &problems, |it| {
        it.is_shared_error() && it.name.starts_with(SAME_ERROR)
    });
    let former = former.filter(|it| others.iter().all(|wave| wave.root.name != it.name));
    let workloads: BTreeSet<_> = problems.iter().map(|(_, it)| &it.resource).collect();
    let has_belonged = workloads.iter().any(|it| index.cluster.past.roots.get(*it) == former);
    if workloads.len() < 2 && !(former.is_some() && has_belonged) {
        return None;
    }
    let name = match former {
        Some(root) => root.name.clone(),
        None => {
            let (_, first) = members.first()?;
            let identity = (&first.problem.resource, signature(first.errors.first()?));
            format!("{SAME_ERROR}-{}", short_hash(&identity))
        }
    };
    // "Health check fails" would tell less than that the errors are the same.
    let mut causes = problems.iter().map(|(_, it)| it.cause);
    let known_title = causes
        .find(|it| it.info().basis == Basis::RepeatedError || *it == Cause::DNSResolutionFailed)
        .map(Cause::title);
    Some(Wave {
        root: root_for(index, ResourceRef::shared_error(&name), &problems),
        cause: Cause::SharedError,
        title: Some(known_title.unwrap_or(Cause::SharedError.title())),
        detail: "Workloads have begun to fail with the same error, without a change of their own.".into(),
        fix: Fix::new("Check the service, the account or the credential that the error names."),
        evidence: Vec::new(),
        members: positions(&problems),
        keeps_parts: true,
    })
}

/// Returns whether the packets of a workload do not reach a server outside of the cluster.
fn gets_no_answer(failure: &Failure<'_>) -> bool {
    let is_silent = |fault: ConnectionFault| fault.is_of_network() || fault == ConnectionFault::Timeout;
    let fault = failure.errors.first().and_then(|it| connection_fault(it));
    fault.is_some_and(is_silent) && failure.problem.blames.as_ref().is_some_and(is_host)
}

/// Unrelated hosts do not fall silent together, but the route to them can. One team can log any
/// number of hosts, so its word counts only for its own namespace.
fn of_networks(index: &Index<'_>, members: Vec<Member<'_>>) -> Vec<Wave> {
    let shared = ResourceRef::shared_error(NO_ANSWER);
    let teams = namespaces(members.iter().map(|(_, it)| &it.problem.resource)).len();
    if teams >= MIN_SILENT_HOSTS || is_known(index, &shared) {
        return of_network(index, shared, &members).into_iter().collect();
    }
    let mut by_namespace = BTreeMap::<&str, Vec<Member<'_>>>::new();
    for member in members {
        by_namespace
            .entry(&member.1.problem.resource.namespace)
            .or_default()
            .push(member);
    }
    let waves = by_namespace.into_iter().filter_map(|(namespace, members)| {
        of_network(index, ResourceRef::new(&shared.kind, namespace, NO_ANSWER), &members)
    });
    waves.collect()
}

/// `members` are sorted by their start.
fn of_network(index: &Index<'_>, root: ResourceRef, members: &[Member<'_>]) -> Option<Wave> {
    let past = &index.cluster.past;
    let within = |start: Timestamp, time: SignedDuration| {
        members
            .iter()
            .filter(move |(_, it)| (-MAX_LEAD..=time).contains(&it.start.duration_since(start)))
    };
    let has_enough_hosts = |start: &Timestamp| {
        let hosts: BTreeSet<_> = within(*start, MAX_GAP).map(|(_, it)| &it.problem.blames).collect();
        hosts.len() >= MIN_SILENT_HOSTS
    };
    let start = match past.reported.get(&(root.clone(), Cause::SharedError)) {
        Some(since) => past.start_of(&root, *since)?,
        None => members.iter().map(|(_, it)| it.start).find(has_enough_hosts)?,
    };
    let problems: Vec<_> = within(start, MAX_AGE).map(|(at, it)| (*at, it.problem)).collect();
    let failure = "Workloads get no answer from different hosts outside of the cluster.";
    Some(Wave {
        root,
        cause: Cause::SharedError,
        title: Some("outside hosts do not answer"),
        detail: phrase!("{failure:tr} {}", place(index, &problems).unwrap_or_default()).trim_end(),
        fix: Fix::new("Check the way out of the cluster: routes, the NAT gateway, firewalls and network policies."),
        evidence: Vec::new(),
        members: positions(&problems),
        keeps_parts: false,
    })
}

/// Names the zone or the pool that has all pods of the workloads, unless it has all nodes.
fn place(index: &Index<'_>, problems: &[(usize, &Root)]) -> Option<Phrase> {
    let runs_on = problems
        .iter()
        .flat_map(|(_, it)| index.needs(&it.resource, Relation::RunsOn));
    let nodes: BTreeSet<ResourceRef> = runs_on.map(|edge| edge.to).collect();
    let mut groups = index.needs(nodes.first()?, Relation::BelongsTo).into_iter();
    let group = groups.find(|edge| {
        let all = index.users(&edge.to, Relation::BelongsTo);
        all.len() < index.cluster.nodes.len() && nodes.iter().all(|node| all.contains(node))
    })?;
    Some(phrase!("All of their pods run in {}.", group.to))
}
