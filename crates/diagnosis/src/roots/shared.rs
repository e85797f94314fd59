//! Joins the failures that begin together behind one shared thing: a Service, an outside host, a
//! registry, a zone or a node pool.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;

use super::{
    Root,
    fold::{MAX_LEAD, absorb, has_failed_release},
    shared_root,
    witnesses::{self, Witnesses},
};
use crate::{
    facts::{Index, node},
    graph::{
        Relation, claims,
        errors::{has_own_error, is_address, is_host, may_be_of_callee, ports},
    },
    model::{Cause, FoldReason, Infrastructure, Reason, ResourceRef},
    rules::losses,
};

/// Failures within this time have begun together.
pub(super) const SAME_START: SignedDuration = SignedDuration::from_mins(5);
/// So many failures are one problem, however many other users are healthy.
pub(super) const MANY: usize = 5;

/// Failures that one thing explains.
pub(super) struct Group {
    pub thing: ResourceRef,
    pub since: Timestamp,
    pub witnesses: Witnesses,
    /// False if the failures are only the word of one namespace.
    is_confirmed: bool,
    /// The thing has a problem of its own, or an incident.
    is_known: bool,
    /// The ports in the errors that name the thing.
    ports: BTreeSet<u16>,
}

/// Returns whether it has joined any problems. The clients of an ignored object keep theirs.
pub(super) fn join(
    index: &Index<'_>,
    problems: &mut Vec<Root>,
    is_ignored: impl Fn(&ResourceRef, Cause) -> bool,
) -> bool {
    let mut groups = Vec::new();
    for (thing, positions) in by_thing(index, problems) {
        let (root, cause) = shared_root::identity(index, &thing);
        if !is_ignored(&root, cause) {
            groups.extend(Group::find(
                index,
                thing,
                positions.iter().map(|position| &problems[*position]),
            ));
        }
    }
    // A node is in a zone and in a pool. The one with fewer healthy nodes explains more.
    groups.sort_by_key(
        |Group {
             thing, witnesses: it, ..
         }| {
            let kind = Infrastructure::of(thing).map(|kind| kind as usize);
            (
                !it.most_fail(),
                is_address(&thing.name),
                Reverse(it.failing.len()),
                it.healthy,
                kind,
            )
        },
    );
    let mut roots = Vec::new();
    for Group { thing, .. } in groups {
        let remaining = problems.iter().filter(|it| things(index, it).contains(&thing));
        let Some(group) = Group::find(index, thing.clone(), remaining) else {
            continue;
        };
        let members = problems
            .extract_if(.., |problem| group.explains(index, problem))
            .collect();
        if group.is_confirmed {
            roots.push(shared_root::new(index, group, members));
        } else {
            roots.extend(about_client(index, &group, members));
        }
    }
    let has_joined = !roots.is_empty();
    problems.extend(roots);
    has_joined
}

/// Returns the shared things whose failure would explain a problem.
fn things(index: &Index<'_>, problem: &Root) -> Vec<ResourceRef> {
    let node = if problem.resource.kind == "Node" {
        index.node(&problem.resource.name)
    } else {
        None
    };
    let is_planned = problem.expected.is_some_and(|it| it.reason == Reason::Maintenance);
    match node {
        _ if !problem.is_relevant() || problem.part_of.is_some() => Vec::new(),
        Some(node) if !node::is_ready(node) && !is_planned => {
            let groups = index.needs(&problem.resource, Relation::BelongsTo).into_iter();
            groups.map(|edge| edge.to).collect()
        }
        _ => problem.blames.iter().cloned().collect(),
    }
}

fn by_thing(index: &Index<'_>, problems: &[Root]) -> BTreeMap<ResourceRef, Vec<usize>> {
    let mut positions = BTreeMap::<_, Vec<_>>::new();
    for (position, problem) in problems.iter().enumerate() {
        for thing in things(index, problem) {
            positions.entry(thing).or_default().push(position);
        }
    }
    positions
}

impl Group {
    /// Returns the earliest failures that show a problem of a thing.
    fn find<'f>(index: &Index<'_>, thing: ResourceRef, problems: impl Iterator<Item = &'f Root>) -> Option<Self> {
        // A failed run stays failed after the repair, and routine work shows no problem.
        let counts = |it: &&Root| match index.workload(&it.resource) {
            Some(workload) => it.expected.is_none() && workload.is_running(),
            None => true,
        };
        let known = index.cluster.past.reported.get(&shared_root::identity(index, &thing));
        let known = known.copied().flatten();
        // The errors of the clients stay with the problem that is being repaired.
        if known.is_none() && losses::awaits_repair(index, &thing) {
            return None;
        }
        let is_down = witnesses::is_down(index, &thing);
        // Until something else speaks against a server, a client's own change explains its errors.
        let is_witness = |start: Timestamp, user: &ResourceRef| {
            is_down || known.is_some() || !witnesses::follows_own_change(index, &thing, user, start)
        };
        let mut problems: Vec<_> = problems.filter(counts).collect();
        problems.retain(|it| is_witness(it.start().unwrap_or(index.now), &it.resource));
        let starts = problems
            .iter()
            .map(|it| (it.start().unwrap_or(index.now), &it.resource));
        let starts: BTreeSet<_> = starts.collect();
        let mut logged = witnesses::in_logs(index, &thing);
        logged.retain(|(start, user)| is_witness(*start, user));
        let mut times = known.into_iter().chain(starts.iter().map(|(start, _)| *start));
        times.find_map(|since| {
            // The failures of a known problem can be hours apart.
            let is_known = Some(since) == known;
            let is_timely = |start: Timestamp| {
                since.duration_since(start) <= MAX_LEAD && (is_known || start.duration_since(since) <= SAME_START)
            };
            starts.iter().find(|(start, _)| is_timely(*start))?;
            let failing = starts.iter().chain(&logged).filter(|(start, _)| is_timely(*start));
            let witnesses = Witnesses::new(index, &thing, since, failing.map(|(_, it)| (*it).clone()).collect());
            let (count, all) = (witnesses.failing.len(), || witnesses.failing.iter());
            let is_shared = count >= MANY || ((count > 1 || is_known) && witnesses.most_fail());
            // Within the namespace of a Service, the rules follow the calls themselves.
            let is_local = !thing.namespace.is_empty() && all().all(|it| it.namespace == thing.namespace);
            let is_shown = if is_local {
                is_down && count > 1
            } else {
                is_down || is_shared
            };
            let is_confirmed = is_down || is_known || claims::are_enough(all(), &thing);
            is_shown.then(|| Self {
                thing: thing.clone(),
                since,
                witnesses,
                is_confirmed,
                is_known: is_down || is_known,
                ports: problems.iter().flat_map(|it| ports(it)).collect(),
            })
        })
    }

    fn explains(&self, index: &Index<'_>, problem: &Root) -> bool {
        let start = problem.start().unwrap_or(index.now);
        let mut witnesses = self.witnesses.failing.iter();
        let may_join = self.is_confirmed || witnesses.any(|it| it.namespace == problem.resource.namespace);
        if !problem.is_relevant() || !may_join || self.since.duration_since(start) > MAX_LEAD {
            return false;
        }
        let is_server = self.thing.kind == "Service" || is_host(&self.thing);
        if is_server && self.is_known && has_failed_release(index, &problem.resource, Some(self.since)) {
            return false;
        }
        if things(index, problem).contains(&self.thing) {
            return true;
        }
        if problem.cause == Cause::ImagePullFailed {
            return index
                .users(&self.thing, Relation::PullsFrom)
                .contains(&problem.resource);
        }
        // Many errors name no server, or only its IP address, and a log can be unread.
        let has_same_port = || ports(problem).any(|port| self.ports.contains(&port));
        let names_no_other = problem
            .blames
            .as_ref()
            .is_none_or(|other| is_address(&other.name) && has_same_port());
        let is_client = || {
            self.witnesses.failing.contains(&problem.resource)
                || index.users(&self.thing, Relation::Calls).contains(&problem.resource)
        };
        names_no_other && may_be_of_callee(problem.cause) && !has_own_error(problem) && is_client()
    }
}

/// Keeps the problem of one client for all failures of its namespace.
fn about_client(index: &Index<'_>, group: &Group, mut members: Vec<Root>) -> Option<Root> {
    // The object of an incident must not change when further clients fail.
    let is_reported = |it: &Root| index.cluster.past.has_reported(&it.resource, it.cause);
    let rank = |it: &Root| {
        (
            it.is_recalled,
            it.expected.is_some(),
            it.blames.is_none(),
            !is_reported(it),
        )
    };
    members.sort_by_cached_key(|it| (rank(it), it.resource.clone()));
    let mut members = members.into_iter();
    let mut first = members.next()?;
    if members.len() > 0 {
        let (count, thing) = (members.len() + 1, &group.thing);
        let others = phrase!("{count} workloads of this namespace have failed together, and all use {thing}.");
        first.symptom.detail = phrase!("{} {others}", first.detail.trim_end());
    }
    members.for_each(|other| absorb(index, &mut first, other, FoldReason::FailedTogether));
    Some(first)
}
