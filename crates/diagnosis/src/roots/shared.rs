//! Replaces each group of failures by the root that they share.

use std::collections::BTreeSet;

use opsdeck_api::{Phrase, phrase, phrases::Verbatim as _};

use super::{
    Exclusions, Root,
    factors::{Context, nodes},
    failure::Failure,
    fold::absorb,
    groups::{self, Group},
    table::Row,
    tenants::namespaces,
};
use crate::{
    expected::unless_reported,
    facts::Index,
    model::{Basis, Cause, Fix, FoldReason, ResourceRef, Severity, Symptom, text::join as sentences},
};

const MAX_QUOTES: usize = 3;

/// Returns whether it has joined any problems. The users of an ignored object keep theirs.
pub(super) fn join(index: &Index<'_>, problems: &mut Vec<Root>, rows: &[Row], exclusions: &Exclusions<'_>) -> bool {
    let failures = Failure::all(index, problems);
    let mut context = Context::new(index, &failures);
    let mut found = Vec::new();
    for row in rows {
        for group in groups::find(&mut context, row, exclusions) {
            let positions: Vec<_> = group.members.iter().map(|it| it.failure.position).collect();
            let symptom = group.is_believed.then(|| symptom(&context, row, &group));
            found.push((symptom, group.factor.object, row.reason, positions));
        }
    }

    let has_joined = !found.is_empty();
    let mut slots: Vec<_> = problems.drain(..).map(Some).collect();
    for (symptom, factor, reason, positions) in found {
        let members = positions.into_iter().filter_map(|at| slots[at].take()).collect();
        let root = match symptom {
            Some(symptom) => Some(with_members(
                index,
                take_or_create(&mut slots, symptom),
                members,
                reason,
            )),
            None => about_member(index, &factor, members),
        };
        slots.push(root);
    }
    problems.extend(slots.into_iter().flatten());
    has_joined
}

fn symptom(context: &Context<'_, '_>, row: &Row, group: &Group<'_>) -> Symptom {
    let (root, failures) = (&group.root, || group.members.iter().map(|it| it.failure));
    // Whoever may read the incident of a namespace may not read the logs of the others.
    let mut texts = BTreeSet::new();
    let quotes = failures()
        .filter_map(|it| {
            it.evidence
                .iter()
                .find(|fact| fact.is_from_log())
                .or(it.evidence.first())
        })
        .filter(|fact| root.namespace.is_empty() || fact.object.namespace == root.namespace)
        .filter(|fact| texts.insert(fact.text.to_string()));
    let severity = if (row.is_critical)(group) {
        Severity::Critical
    } else {
        Severity::Medium
    };
    let mut symptom = Symptom::new(row.cause, root.clone(), severity, (row.detail)(context, group))
        .titled(title(row, group))
        .since(Some(group.witnesses.since))
        .confidence(if group.witnesses.most_fail() { 0.8 } else { 0.6 })
        .evidence(quotes.take(MAX_QUOTES).cloned())
        .affects(group.failing().into_iter().cloned())
        .fix((row.fix)(context, group, Fix::new(row.advice)));
    let serving: Option<Vec<_>> = failures().map(|it| it.serving_since).collect();
    symptom.serving_since = serving.and_then(|times| times.into_iter().max());
    if row.reason == FoldReason::FailedTogether {
        return symptom.consequence_of(context.index.with_backends(&group.factor.object));
    }
    symptom.detail = sentences([symptom.detail, extent(group)]);
    symptom.is_overdue = true;
    symptom.since(failures().filter_map(|it| it.problem.start()).min())
}

/// Returns the title. That of a change or an error has a subject, because its name is for storage.
fn title(row: &Row, group: &Group<'_>) -> Phrase {
    if !group.root.has_parts() {
        return row.title.unwrap_or(row.cause.title()).into();
    }
    if let Some(culprit) = (row.culprit)(group) {
        return match group.size() {
            1 => phrase!("{culprit} broke 1 workload"),
            count => phrase!("{culprit} broke {count} workloads"),
        };
    }
    // "Database unreachable" tells more than "health check fails".
    let names_error = |cause: Cause| cause.info().basis == Basis::RepeatedError || cause == Cause::DNSResolutionFailed;
    let causes = group.members.iter().map(|it| it.failure.cause);
    let cause = causes.min_by_key(|it| !names_error(*it)).unwrap_or(row.cause);
    let names = row.subject.matches("{}").map(|_| group.factor.name.to_argument());
    let subject = Phrase::fill(row.subject, names.collect());
    let problem = row.title.unwrap_or(cause.title());
    let all = namespaces(group.failing());
    match all.first() {
        Some(only) if all.len() == 1 => phrase!("{subject} in {only}: {problem:tr}"),
        _ => phrase!("{subject} in {} namespaces: {problem:tr}", all.len()),
    }
}

fn extent(group: &Group<'_>) -> Phrase {
    match (group.size(), namespaces(group.failing()).len()) {
        (1, _) => "One workload is failing so far.".into(),
        (count, 1) => phrase!("{count} workloads in one namespace are failing so far."),
        (count, namespaces) => phrase!("{count} workloads in {namespaces} namespaces are failing so far."),
    }
}

/// Returns the root for a symptom. A changed object that fails itself keeps its own cause.
fn take_or_create(problems: &mut [Option<Root>], symptom: Symptom) -> Root {
    let is_same = |it: &mut Root| {
        let has_cause = it.cause == symptom.cause || symptom.cause == Cause::SharedChange;
        it.resource == symptom.resource && has_cause && it.is_relevant() && !it.is_recalled
    };
    let Some(mut own) = problems.iter_mut().find_map(|slot| slot.take_if(is_same)) else {
        return Root::new(symptom, None);
    };
    own.symptom.severity = own.severity.max(symptom.severity);
    if own.cause != symptom.cause {
        own.symptom.detail = sentences([own.detail.trim_end(), symptom.detail]);
    }
    own
}

fn with_members(index: &Index<'_>, mut root: Root, mut members: Vec<Root>, reason: FoldReason) -> Root {
    let expected = nodes::take_expectation(index, &root, &mut members);
    for member in members {
        absorb(index, &mut root, member, reason);
    }
    root.expected = root.expected.or(unless_reported(index, &root, expected));
    root
}

/// Keeps the problem of one member for all failures of its namespace.
fn about_member(index: &Index<'_>, factor: &ResourceRef, mut members: Vec<Root>) -> Option<Root> {
    members.sort_by_cached_key(|it| {
        // The object of an incident must not change when further clients fail.
        let is_new = !index.cluster.past.has_reported(&it.resource, it.cause);
        (
            it.is_recalled,
            it.expected.is_some(),
            it.blames.is_none(),
            is_new,
            it.resource.clone(),
        )
    });
    let count = members.len();
    let mut members = members.into_iter();
    let mut first = members.next()?;
    if count > 1 {
        let others = phrase!("{count} workloads of this namespace have failed together, and all use {factor}.");
        first.symptom.detail = phrase!("{} {others}", first.detail.trim_end());
    }
    members.for_each(|other| absorb(index, &mut first, other, FoldReason::FailedTogether));
    Some(first)
}
