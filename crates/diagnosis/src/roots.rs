//! Reduces the symptoms of all rules to the root causes, most likely first.
//!
//! 1. `fold`: a problem that another one explains becomes its effect.
//! 2. `shared`: failures with a common factor get one root. `table` has the kinds of factors.
//! 3. `clients`: an established outage takes the further failures that name it.
//! 4. `guesses`: a failure that only resembles a client stays apart, and mentions the outage.

mod autoscalers;
mod clients;
mod factors;
mod failure;
mod fold;
mod groups;
mod guesses;
mod identity;
mod outage;
mod recall;
mod shared;
mod stops;
mod table;
mod tenants;
mod vetoes;
mod waiting;
mod witnesses;
mod workers;

use std::{
    cmp::Reverse,
    collections::{HashMap, HashSet},
    ops::Deref,
};

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::Phrase;

use self::fold::fold;
use crate::{
    expected::Assessed,
    facts::{
        Index,
        metadata::{IGNORE_ANNOTATION, annotation},
        objects::find_objects,
        past::ClientSymptoms,
    },
    graph::errors::may_be_of_callee,
    model::{
        Cause, Decision, Expectation, FoldReason, Infrastructure, Reason, ResourceRef, Severity, Symptom,
        WithholdReason,
    },
    rules::dns,
};

/// A problem that no other one explains, with the effects that it has absorbed.
#[derive(Debug)]
pub(crate) struct Root {
    pub symptom: Symptom,
    pub expected: Option<Expectation>,
    pub effects: Vec<Effect>,
    /// The shared change whose root stands for this problem, which only keeps its own remedies.
    pub part_of: Option<ResourceRef>,
    /// The workload had lost a server, and now crashes with an unrelated error.
    pub is_next_fault: bool,
    /// The members of a shared change or error, until they become findings of their own.
    parts: Vec<Root>,
    /// The symptom is from an earlier diagnosis. It supports a root, but does not become one.
    is_recalled: bool,
}

/// A symptom that has become part of a root.
#[derive(Clone, Debug, PartialEq)]
pub struct Effect {
    pub resource: ResourceRef,
    pub cause: Cause,
    pub severity: Severity,
    pub detail: Phrase,
    /// The log line, or else the first fact, that shows the symptom.
    pub fact: Option<Phrase>,
    pub link: FoldReason,
    /// None if the failure is over, or is only recalled.
    pub failing_since: Option<Timestamp>,
}

impl Root {
    fn new(symptom: Symptom, expected: Option<Expectation>) -> Self {
        Self {
            symptom,
            expected,
            effects: Vec::new(),
            part_of: None,
            is_next_fault: false,
            parts: Vec::new(),
            is_recalled: false,
        }
    }

    /// Keeps a copy of a member, so that the later stages find its own suspects and remedies.
    fn add_part(&mut self, member: &Self) {
        let mut part = Self::new(member.symptom.clone(), member.expected);
        part.part_of = Some(self.resource.clone());
        if self.rules_out_rollback() {
            part.symptom.fix.clone_from(&self.fix);
        }
        self.parts.push(part);
    }

    /// Returns whether a node is cordoned for its maintenance.
    pub(crate) fn is_maintenance(&self) -> bool {
        self.cause == Cause::NodeCordoned && self.expected.is_some_and(|it| it.reason == Reason::Maintenance)
    }

    /// Returns whether the problem is that of a zone, a node pool, a registry, an outside host,
    /// or a shared change or error. None of them is an object that a fix could change.
    pub(crate) fn is_of_infrastructure(&self) -> bool {
        Infrastructure::of(&self.resource).is_some() || self.resource.has_parts()
    }
}

impl Deref for Root {
    type Target = Symptom;

    fn deref(&self) -> &Symptom {
        &self.symptom
    }
}

/// Returns the roots that concern a selected namespace, most likely root cause first, and the
/// symptoms that the next diagnosis can recall.
pub(crate) fn find(
    index: &Index<'_>,
    assessed: Vec<Assessed>,
    decisions: &mut Vec<Decision>,
) -> (Vec<Root>, ClientSymptoms) {
    let exclusions = Exclusions::new(index);
    // Each symptom is a root until another one explains it.
    let mut roots: Vec<Root> = assessed
        .into_iter()
        .map(|it| Root::new(it.symptom, it.expected))
        .collect();
    let ignored = roots.extract_if(.., |root| exclusions.contain(&root.resource, root.cause));
    decisions.extend(ignored.map(|root| Decision::withheld(&root, WithholdReason::Ignored)));

    let clients = recall::add(index, &mut roots);
    let mut roots = reduce(index, roots);
    if shared::join(index, &mut roots, table::PLATFORM, &exclusions) {
        roots = reduce(index, roots);
    }
    shared::join(index, &mut roots, table::RELEASES, &exclusions);
    clients::join(index, &mut roots);
    if shared::join(index, &mut roots, table::ERRORS, &exclusions) {
        clients::join(index, &mut roots);
    }
    clients::add_former_roots(index, &mut roots);
    roots.iter_mut().for_each(|root| stops::rate(index, root));
    clients::join_routers(index, &mut roots);
    waiting::await_others(index, &mut roots);
    roots.retain(|it| !it.is_recalled);
    guesses::mention(index, &mut roots);
    let parts: Vec<Root> = roots.iter_mut().flat_map(|it| it.parts.drain(..)).collect();
    roots.extend(parts);
    for root in &mut roots {
        workers::name_stalled(index, root);
        root.is_next_fault = index.cluster.past.lost_server.contains(&root.resource)
            && failure::Failure::of(index, root).has_next_fault(index);
    }
    // A client with a critical problem leaves the affected objects, and still needs to see the DNS.
    let is_used = |it: &&Root| {
        dns::is_server(index, &it.resource) && it.affected.iter().any(|client| index.cluster.is_selected(client))
    };
    let used: Vec<_> = roots.iter().filter(is_used).map(|it| it.resource.clone()).collect();
    tidy_affected(&mut roots);
    roots.sort_by_cached_key(order);

    let is_selected = |resource: &ResourceRef| index.cluster.is_selected(resource) || used.contains(resource);
    let outside = roots.extract_if(.., |root| {
        !is_selected(&root.resource) && !root.affected.iter().any(is_selected)
    });
    decisions.extend(outside.map(|root| Decision::withheld(&root, WithholdReason::NotSelected)));
    (roots, clients)
}

fn reduce(index: &Index<'_>, mut roots: Vec<Root>) -> Vec<Root> {
    roots.sort_by_cached_key(order);
    fold(index, merge(roots))
}

/// Sorts the affected objects. Removes those of other namespaces that have kept a problem of their
/// own, because that must not merge into this incident.
fn tidy_affected(roots: &mut [Root]) {
    let failing = roots
        .iter()
        .filter(|it| it.is_relevant() && it.expected.is_none() && it.part_of.is_none() && may_be_of_callee(it.cause));
    let separate: HashSet<ResourceRef> = failing.map(|it| it.resource.clone()).collect();
    for root in roots {
        let Symptom { affected, resource, .. } = &mut root.symptom;
        affected.sort_unstable();
        affected.dedup();
        affected.retain(|affected| {
            affected != resource && (affected.namespace == resource.namespace || !separate.contains(affected))
        });
    }
}

fn order(root: &Root) -> impl Ord + use<> {
    (
        !root.is_relevant(),
        Reverse(root.severity),
        Reverse(root.cause.info().depth),
        Reverse(root.affected.len()),
        Reverse((root.confidence * 100.0) as u8),
        root.since,
        root.resource.clone(),
        root.cause,
    )
}

/// The values of [`IGNORE_ANNOTATION`] by object.
struct Exclusions<'a>(HashMap<ResourceRef, &'a str>);

impl<'a> Exclusions<'a> {
    fn new(index: &Index<'a>) -> Self {
        let is_annotated = |metadata: &ObjectMeta| annotation(metadata, IGNORE_ANNOTATION).is_some();
        let annotated = find_objects(index.cluster, is_annotated).into_iter();
        let values = annotated.filter_map(|(object, meta)| Some((object, annotation(meta, IGNORE_ANNOTATION)?)));
        Self(values.collect())
    }

    /// Returns whether an object, or its namespace, excludes a cause.
    fn contain(&self, object: &ResourceRef, cause: Cause) -> bool {
        let namespace = ResourceRef::new("Namespace", "", &object.namespace);
        let mut causes = [object, &namespace]
            .into_iter()
            .filter_map(|resource| self.0.get(resource))
            .flat_map(|value| value.split(',').map(str::trim));
        causes.any(|name| name == "true" || name == cause.name())
    }
}

/// Merges roots with the same object and cause. The first one keeps its texts.
fn merge(roots: Vec<Root>) -> Vec<Root> {
    let mut positions = HashMap::new();
    let mut merged: Vec<Root> = Vec::new();
    for root in roots {
        let key = (root.cause, root.resource.clone());
        let position = *positions.entry(key).or_insert(merged.len());
        let Some(same) = merged.get_mut(position) else {
            merged.push(root);
            continue;
        };
        same.expected = root.expected.and(same.expected);
        same.effects.extend(root.effects);
        let (same, other) = (&mut same.symptom, root.symptom);
        same.since = [same.since, other.since].into_iter().flatten().min();
        same.is_overdue |= other.is_overdue;
        same.affected.extend(other.affected);
        same.consequence_of.extend(other.consequence_of);
        same.guessed_causes.extend(other.guessed_causes);
    }
    merged
}
