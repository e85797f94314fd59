//! Joins the workloads that fail with the same clue after the same kind of change.
//!
//! Each kind of change tells which problems it can explain, and how many of them prove it. The rest
//! is the same for all kinds: the wave gets one root, which names the change and its extent.

mod agents;
mod errors;
mod logins;
mod nodes;
mod pools;
mod servers;
mod sidecars;
mod templates;

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hash, Hasher as _},
};

use opsdeck_api::{Phrase, phrase};

use super::{Root, fold::absorb, shared::MANY};
use crate::{
    facts::Index,
    model::{Cause, Evidence, Fix, FoldReason, ResourceRef, Severity, Symptom, text::join as sentences},
    rules::{dns, settle::has_settled},
};

const MAX_QUOTES: usize = 3;
const MAX_NAME_LENGTH: usize = 50;

/// Returns the waves among the problems, each of which is given with its position.
type Kind = fn(&Index<'_>, &[(usize, &Root)]) -> Vec<Wave>;

/// These causes break the connections of workloads, whose errors then blame healthy servers.
pub(super) const OF_PLATFORM: &[Kind] = &[
    agents::find,
    sidecars::find,
    pools::find,
    nodes::find,
    logins::find,
    servers::of_certificates,
    servers::of_zones,
];
/// A server that unchanged clients cannot use either explains more than these changes.
pub(super) const OF_TEAMS: &[Kind] = &[sidecars::find_suspected, templates::find];
/// The same error tells least about its cause.
pub(super) const OF_ERRORS: &[Kind] = &[errors::find];

/// A change, and the problems that it explains.
pub(super) struct Wave {
    root: ResourceRef,
    cause: Cause,
    /// None for the title of the first member.
    title: Option<&'static str>,
    /// Names the change.
    detail: Phrase,
    fix: Fix,
    evidence: Vec<Evidence>,
    members: Vec<usize>,
    /// The change is in the template of each member, so each keeps its finding and its rollback.
    keeps_parts: bool,
}

/// Returns whether it has joined any problems. The members of an ignored object keep theirs.
pub(super) fn join(
    index: &Index<'_>,
    problems: &mut Vec<Root>,
    kinds: &[Kind],
    is_ignored: impl Fn(&ResourceRef, Cause) -> bool,
) -> bool {
    let mut has_joined = false;
    for find in kinds {
        let is_candidate = |it: &Root| it.is_relevant() && it.part_of.is_none() && !failing(index, it).is_empty();
        let candidates: Vec<_> = problems.iter().enumerate().filter(|(_, it)| is_candidate(it)).collect();
        if candidates.is_empty() {
            break;
        }
        let waves = find(index, &candidates);
        let mut remaining: Vec<Option<Root>> = problems.drain(..).map(Some).collect();
        for wave in waves {
            let members = wave.members.iter().filter_map(|position| remaining[*position].as_ref());
            let is_due = |it: &Root| it.expected.is_none() && has_settled(index, it);
            let is_shown = members.clone().any(is_due) || (members.count() > 0 && is_known(index, &wave.root));
            if is_shown && !is_ignored(&wave.root, wave.cause) {
                problems.extend(wave.into_roots(index, &mut remaining));
                has_joined = true;
            }
        }
        problems.extend(remaining.into_iter().flatten());
    }
    has_joined
}

impl Wave {
    /// Takes the members out of `problems`. Returns the root, and the members that stay its parts.
    fn into_roots(self, index: &Index<'_>, problems: &mut [Option<Root>]) -> Vec<Root> {
        let mut members: Vec<Root> = self.members.iter().filter_map(|at| problems[*at].take()).collect();
        members.sort_by_cached_key(|it| (it.expected.is_some(), it.resource.clone()));
        let extent = extent(index, &members);
        let is_of_root = |it: &&mut Option<Root>| {
            it.as_ref()
                .is_some_and(|it| it.resource == self.root && it.is_relevant() && !it.is_recalled)
        };
        let mut root = match problems.iter_mut().find(is_of_root).and_then(Option::take) {
            Some(mut own) => {
                own.symptom.detail = sentences([own.detail.trim_end(), self.detail.clone(), extent]);
                own
            }
            None => Root::new(self.symptom(&members, extent), None),
        };
        let degraded = members
            .iter()
            .filter(|it| it.severity >= Severity::High && it.expected.is_none());
        if degraded.count() >= MANY {
            root.symptom.severity = Severity::Critical;
        }
        let link = match self.cause {
            Cause::SharedError => FoldReason::SameError,
            _ => FoldReason::SameChange,
        };
        let mut roots = Vec::new();
        for member in members {
            if self.keeps_parts && !member.is_recalled {
                roots.push(Root {
                    part_of: Some(self.root.clone()),
                    ..Root::new(member.symptom.clone(), member.expected)
                });
            }
            absorb(index, &mut root, member, link);
        }
        roots.push(root);
        roots
    }

    fn symptom(&self, members: &[Root], extent: Phrase) -> Symptom {
        // Whoever may read the incident of a namespace may not read the logs of the others.
        let quotes = members
            .iter()
            .filter_map(|it| it.evidence.iter().find(|it| it.is_from_log()).or(it.evidence.first()))
            .filter(|fact| self.root.namespace.is_empty() || fact.object.namespace == self.root.namespace);
        let mut texts = BTreeSet::new();
        let quotes = quotes.filter(|fact| texts.insert(fact.text.to_string()));
        let title = self.title.or(members.first().map(|it| it.title.as_str()));
        let detail = sentences([self.detail.clone(), extent]);
        let mut symptom = Symptom::new(self.cause, self.root.clone(), Severity::Medium, detail)
            .titled(title.unwrap_or(self.cause.title()))
            .since(members.iter().filter_map(|it| it.start()).min())
            .confidence(0.8)
            .evidence(quotes.take(MAX_QUOTES).cloned())
            .evidence(self.evidence.iter().cloned())
            .fix(self.fix.clone());
        let serving: Option<Vec<_>> = members.iter().map(|it| it.serving_since).collect();
        symptom.serving_since = serving.and_then(|times| times.into_iter().max());
        symptom.is_overdue = true;
        symptom
    }
}

/// Returns the workloads that fail. The problem of the cluster DNS stands for those of its clients.
fn failing<'r>(index: &Index<'_>, problem: &'r Root) -> BTreeSet<&'r ResourceRef> {
    let is_of_dns = problem.cause == Cause::DNSResolutionFailed
        && !problem.affected.is_empty()
        && problem.resource.namespace == dns::reference(index).namespace;
    let objects = if is_of_dns {
        problem.affected.as_slice()
    } else {
        std::slice::from_ref(&problem.resource)
    };
    objects.iter().filter(|it| index.workload(it).is_some()).collect()
}

fn extent(index: &Index<'_>, members: &[Root]) -> Phrase {
    let workloads: BTreeSet<_> = members.iter().flat_map(|it| failing(index, it)).collect();
    match (workloads.len(), namespaces(workloads.iter().copied()).len()) {
        (1, _) => "So far, one workload fails.".into(),
        (count, 1) => phrase!("So far, {count} workloads of one namespace fail."),
        (count, namespaces) => phrase!("So far, {count} workloads in {namespaces} namespaces fail."),
    }
}

fn namespaces<'r>(workloads: impl Iterator<Item = &'r ResourceRef>) -> BTreeSet<&'r str> {
    workloads.map(|it| it.namespace.as_str()).collect()
}

/// Returns whether the last diagnosis has reported a problem of an object.
fn is_known(index: &Index<'_>, root: &ResourceRef) -> bool {
    index.cluster.past.reported.keys().any(|(object, _)| object == root)
}

/// Returns `shared`, unless the members are only the word of one namespace. That gets a root of
/// its own, whose incident its team can read.
fn root_for(index: &Index<'_>, shared: ResourceRef, members: &[(usize, &Root)]) -> ResourceRef {
    let all = namespaces(members.iter().map(|(_, it)| &it.resource));
    match all.first() {
        Some(only) if all.len() == 1 && !is_known(index, &shared) => ResourceRef::new(&shared.kind, only, &shared.name),
        _ => shared,
    }
}

/// Returns the root of a kind that the members had in the last diagnosis. After a restart, only the
/// incident tells of it.
fn former_root<'i>(
    index: &'i Index<'_>,
    members: &[(usize, &Root)],
    is_of_kind: impl Fn(&ResourceRef) -> bool,
) -> Option<&'i ResourceRef> {
    let past = &index.cluster.past;
    let of_members = members.iter().filter_map(|(_, it)| past.roots.get(&it.resource));
    let resumed = past.resumption.iter().flat_map(|it| it.reported.keys());
    let unclaimed = resumed.map(|(root, _)| root).filter(|root| {
        let is_in_reach =
            root.namespace.is_empty() || members.iter().any(|(_, it)| it.resource.namespace == root.namespace);
        is_in_reach && past.roots.values().all(|it| it != *root)
    });
    of_members.chain(unclaimed).find(|it| is_of_kind(it))
}

fn hash(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn short_hash(value: &impl Hash) -> String {
    format!("{:06x}", hash(value) & 0xff_ffff)
}

/// Returns a name for a root. Its parts are the words of tenants.
fn name_of(parts: &[&str]) -> String {
    let valid = |c: char| if c.is_ascii_alphanumeric() || c == '.' { c } else { '-' };
    parts.join("-").chars().map(valid).take(MAX_NAME_LENGTH).collect()
}

fn positions(members: &[(usize, &Root)]) -> Vec<usize> {
    members.iter().map(|(position, _)| *position).collect()
}

/// Groups the problems by a key. Leaves out those without one.
fn group_by<'r, K: Ord>(
    problems: &[(usize, &'r Root)],
    key: impl Fn(&Root) -> Option<K>,
) -> BTreeMap<K, Vec<(usize, &'r Root)>> {
    let mut groups = BTreeMap::<K, Vec<_>>::new();
    for &(position, problem) in problems {
        if let Some(key) = key(problem) {
            groups.entry(key).or_default().push((position, problem));
        }
    }
    groups
}
