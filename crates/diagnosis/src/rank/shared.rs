//! Joins the failures that begin together behind one shared thing: a Service, an outside host, a
//! registry, a zone or a node pool.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;

use super::{
    fold::{MAX_LEAD, absorb},
    shared_root,
    witnesses::{self, Witnesses},
};
use crate::{
    Cause, Finding, Reason, ResourceRef, Severity, SourceState, Unread, claims,
    expected::set_expectation,
    graph::{
        Infrastructure, Relation,
        errors::{has_own_error, is_address, may_be_of_callee, ports},
    },
    index::Index,
    node,
    pod::containers,
};

/// Failures within this time have begun together.
const SAME_START: SignedDuration = SignedDuration::from_mins(5);
/// So many failures are one problem, however many other users are healthy.
pub(super) const MANY: usize = 5;
/// The first outage waits this long for others with the same cause, and still pages within 10 s.
const FIRST_WAIT: SignedDuration = SignedDuration::from_secs(6);
/// Further failures wait until the logs of the other users have been read.
const FURTHER_WAIT: SignedDuration = SignedDuration::from_secs(45);

/// Failures that one thing explains.
pub(super) struct Group {
    pub thing: ResourceRef,
    pub since: Timestamp,
    pub witnesses: Witnesses,
    /// False if the failures are only the word of one namespace.
    is_confirmed: bool,
    /// The ports in the errors that name the thing.
    ports: BTreeSet<u16>,
}

/// Returns whether it has joined any findings. The clients of an ignored object keep theirs.
pub(super) fn join(
    index: &Index<'_>,
    findings: &mut Vec<Finding>,
    is_ignored: impl Fn(&ResourceRef, Cause) -> bool,
) -> bool {
    let mut groups = Vec::from_iter(by_thing(index, findings).into_iter().filter_map(|(thing, positions)| {
        let (root, cause) = shared_root::identity(index, &thing);
        Group::find(index, thing, positions.iter().map(|position| &findings[*position]))
            .filter(|_| !is_ignored(&root, cause))
    }));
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
        let remaining = findings.iter().filter(|it| things(index, it).contains(&thing));
        let Some(group) = Group::find(index, thing.clone(), remaining) else {
            continue;
        };
        let members = Vec::from_iter(findings.extract_if(.., |finding| group.explains(index, finding)));
        roots.extend(match group.is_confirmed {
            true => Some(shared_root::finding(index, group, members)),
            false => about_client(index, &group, members),
        });
    }
    let has_joined = !roots.is_empty();
    findings.extend(roots);
    has_joined
}

/// Returns the shared things whose failure would explain a finding.
fn things(index: &Index<'_>, finding: &Finding) -> Vec<ResourceRef> {
    let node = (index.node(&finding.resource.name)).filter(|_| finding.resource.kind == "Node");
    let is_planned = finding.expected.is_some_and(|it| it.reason == Reason::Maintenance);
    match node {
        _ if !finding.is_relevant() => Vec::new(),
        Some(node) if !node::is_ready(node) && !is_planned => {
            let groups = index.needs(&finding.resource, Relation::BelongsTo).into_iter();
            groups.map(|edge| edge.to).collect()
        }
        _ => Vec::from_iter(finding.blames.clone()),
    }
}

fn by_thing(index: &Index<'_>, findings: &[Finding]) -> BTreeMap<ResourceRef, Vec<usize>> {
    let mut positions = BTreeMap::<_, Vec<_>>::new();
    for (position, finding) in findings.iter().enumerate() {
        for thing in things(index, finding) {
            positions.entry(thing).or_default().push(position);
        }
    }
    positions
}

impl Group {
    /// Returns the earliest failures that show a problem of a thing.
    fn find<'f>(index: &Index<'_>, thing: ResourceRef, findings: impl Iterator<Item = &'f Finding>) -> Option<Self> {
        // A failed run stays failed after the repair, and routine work shows no problem.
        let counts = |it: &&Finding| match index.workload(&it.resource) {
            Some(workload) => it.expected.is_none() && workload.is_running(),
            None => true,
        };
        let findings = Vec::from_iter(findings.filter(counts));
        let starts = findings
            .iter()
            .map(|it| (it.start().unwrap_or(index.now), &it.resource));
        let starts: BTreeSet<_> = starts.collect();
        let known = index.cluster.past.reported.get(&shared_root::identity(index, &thing));
        let known = known.copied().flatten();
        let is_down = witnesses::is_down(index, &thing);
        let logged = witnesses::in_logs(index, &thing);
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
            let is_shown = match is_local {
                true => is_down && count > 1,
                false => is_down || is_shared,
            };
            let is_confirmed = is_down || is_known || claims::are_enough(all(), &thing);
            is_shown.then(|| Self {
                thing: thing.clone(),
                since,
                witnesses,
                is_confirmed,
                ports: findings.iter().flat_map(|it| ports(it)).collect(),
            })
        })
    }

    fn explains(&self, index: &Index<'_>, finding: &Finding) -> bool {
        let start = finding.start().unwrap_or(index.now);
        let mut witnesses = self.witnesses.failing.iter();
        let may_join = self.is_confirmed || witnesses.any(|it| it.namespace == finding.resource.namespace);
        if !finding.is_relevant() || !may_join || self.since.duration_since(start) > MAX_LEAD {
            return false;
        }
        if things(index, finding).contains(&self.thing) {
            return true;
        }
        if finding.cause == Cause::ImagePullFailed {
            return index
                .users(&self.thing, Relation::PullsFrom)
                .contains(&finding.resource);
        }
        // Many errors name no server, or only its IP address, and a log can be unread.
        let has_same_port = || ports(finding).any(|port| self.ports.contains(&port));
        let names_no_other = finding
            .blames
            .as_ref()
            .is_none_or(|other| is_address(&other.name) && has_same_port());
        let is_client = || {
            self.witnesses.failing.contains(&finding.resource)
                || index.users(&self.thing, Relation::Calls).contains(&finding.resource)
        };
        names_no_other && may_be_of_callee(finding.cause) && !has_own_error(finding) && is_client()
    }
}

/// Keeps the finding of one client for all failures of its namespace.
fn about_client(index: &Index<'_>, group: &Group, mut members: Vec<Finding>) -> Option<Finding> {
    // The object of an incident must not change when further clients fail.
    let is_reported = |it: &Finding| index.cluster.past.has_reported(&it.resource, it.cause);
    let rank = |it: &Finding| (it.expected.is_some(), it.blames.is_none(), !is_reported(it));
    members.sort_by_cached_key(|it| (rank(it), it.resource.clone()));
    let mut members = members.into_iter();
    let mut first = members.next()?;
    if members.len() > 0 {
        let (count, thing) = (members.len() + 1, &group.thing);
        let others = phrase!("{count} workloads of this namespace have failed together, and all use {thing}.");
        first.detail = phrase!("{} {others}", first.detail.trim_end());
    }
    members.for_each(|other| absorb(index, &mut first, other));
    Some(first)
}

/// Delays new failures that can be the first of many, so that those open one incident.
pub(super) fn await_others(index: &Index<'_>, findings: &mut [Finding]) {
    let is_shared = |thing: &ResourceRef, positions: &[usize]| {
        let is_foreign = |position: &usize| findings[*position].resource.namespace != thing.namespace;
        let is_called = thing.kind == "Service" || Infrastructure::of(thing) == Some(Infrastructure::Host);
        is_called && positions.iter().any(is_foreign)
    };
    let shared = by_thing(index, findings)
        .into_iter()
        .filter(|(thing, all)| is_shared(thing, all));
    let mut groups = Vec::from_iter(shared.map(|(_, positions)| positions));
    // The log that could not be read can name such a thing.
    let unread = Vec::from_iter((0..findings.len()).filter(|position| lacks_log(index, &findings[*position])));
    let size = if unread.len() >= MANY { unread.len() } else { 1 };
    groups.extend(unread.chunks(size).map(Vec::from));
    for mut positions in groups {
        let is_new = |it: &Finding| {
            index
                .cluster
                .past
                .start_of(it)
                .is_some_and(|start| index.age(start) <= SAME_START)
        };
        positions.retain(|position| findings[*position].expected.is_none() && is_new(&findings[*position]));
        positions.sort_by_key(|position| {
            let it = &findings[*position];
            (
                !index.cluster.past.has_reported(&it.resource, it.cause),
                Reverse(it.severity),
                it.start(),
            )
        });
        for (rank, position) in positions.into_iter().enumerate() {
            let finding = &mut findings[position];
            let is_urgent = rank == 0 && (finding.severity == Severity::Critical || finding.blames.is_none());
            let time = if is_urgent { FIRST_WAIT } else { FURTHER_WAIT };
            let since = index.cluster.past.start_of(finding);
            set_expectation(
                index,
                finding,
                since.map(|since| Reason::Unconfirmed.lasts(since, time)),
            );
        }
    }
}

fn lacks_log(index: &Index<'_>, finding: &Finding) -> bool {
    let is_unexplained =
        finding.cause == Cause::ApplicationCrash && !finding.evidence.iter().any(|it| it.is_from_log());
    let workload = index.workload(&finding.resource).filter(|_| is_unexplained);
    let mut all = workload
        .into_iter()
        .flat_map(|it| &it.pods)
        .flat_map(|pod| containers(pod));
    all.any(|container| {
        let state = index.cluster.log_state(&container.reference());
        matches!(state, SourceState::NotRead(Unread::Failed | Unread::OverBudget))
    })
}
