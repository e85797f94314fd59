//! Records of tasks that run once, such as backups and workflows. They keep their status for ever,
//! so only the latest one of a series counts.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use opsdeck_api::phrase;

use super::{
    default_severity,
    explanation::Explanation,
    objects::{Object, Objects},
    since,
};
use crate::{
    facts::{
        Index,
        dynamic::{Health, Level, Problem},
        metadata::any_owner,
    },
    model::{Cause, Fix, ResourceRef, Severity, Symptom},
    rules::reasons,
};

/// A failure that nothing has followed for this long is history.
const MAX_AGE: SignedDuration = SignedDuration::from_hours(24);
/// The task that explains a problem can start a little before the owner reports it.
const MAX_LEAD_TIME: SignedDuration = SignedDuration::from_hours(1);
/// The longest chain is CertificateRequest, Order and Challenge. Owners can also form a cycle.
const MAX_DEPTH: usize = 3;

pub(super) fn check(index: &Index<'_>, objects: &Objects<'_>) -> Vec<Symptom> {
    if !objects.has_problems() {
        return Vec::new();
    }
    let mut latest: BTreeMap<_, &Object<'_>> = BTreeMap::new();
    let runs = objects.iter().filter(|object| object.summary.is_run);
    for run in runs.filter(|run| has_result(index, run)) {
        let known = latest.entry(series(run)).or_insert(run);
        if order(run) > order(known) {
            *known = run;
        }
    }
    let independent = latest.into_values().filter(|run| !is_reported_by_owner(objects, run));
    independent.filter_map(|run| check_run(index, objects, run)).collect()
}

/// Returns whether a run has ended or does not start. Once started, it can take any time.
fn has_result(index: &Index<'_>, run: &Object<'_>) -> bool {
    let is_long_ago =
        |since| index.age(since).unsigned_abs() >= Cause::ResourceStuck.settle_time() || index.may_be_older(since);
    match &run.summary.health {
        Health::Unknown => false,
        Health::Good => true,
        Health::Bad(problem) if is_waiting(problem) => {
            problem.state.to_lowercase().contains("pending") && problem.since.is_some_and(is_long_ago)
        }
        Health::Bad(_) => true,
    }
}

fn is_waiting(problem: &Problem) -> bool {
    matches!(problem.level, Level::Progressing | Level::Unobserved)
}

fn order<'a>(run: &Object<'a>) -> impl Ord + use<'a> {
    (run.object.created(), run.key())
}

/// Returns kind, namespace, and the name that the runs of a series share.
fn series<'a>(run: &Object<'a>) -> (&'a str, &'a str, &'a str) {
    let (kind, namespace, mut name) = run.key();
    if let Some(owner) = any_owner(&run.object.metadata) {
        return (kind, namespace, &owner.name);
    }
    while let Some((stem, _)) = name.rsplit_once('-').filter(|(_, suffix)| is_generated(suffix)) {
        name = stem;
    }
    (kind, namespace, name)
}

/// Returns whether a part of a name is a number, a time, a hash or a suffix of `generateName`.
fn is_generated(part: &str) -> bool {
    let digits = part.bytes().filter(u8::is_ascii_digit).count();
    digits == part.len() || part.len() >= 5 && (digits > 1 || !part.contains(['a', 'e', 'i', 'o', 'u']))
}

fn is_reported_by_owner(objects: &Objects<'_>, run: &Object<'_>) -> bool {
    // A Rollout keeps its failed analyses after it has recovered.
    let is_of_rollout = any_owner(&run.object.metadata).is_some_and(|owner| owner.kind == "Rollout");
    is_of_rollout || objects.has_failing_owner(run)
}

fn check_run(index: &Index<'_>, objects: &Objects<'_>, run: &Object<'_>) -> Option<Symptom> {
    let problem = run.problem()?;
    let ended = problem.since.or_else(|| run.object.created());
    let severity = if !is_waiting(problem) && ended.is_some_and(|ended| index.age(ended) > MAX_AGE) {
        Severity::Low
    } else {
        default_severity(problem)
    };
    let (kind, namespace, name) = run.key();
    // The symptom stays the same while one run after the other fails.
    let resource = match any_owner(&run.object.metadata) {
        Some(owner) => ResourceRef::of_owner(owner, namespace),
        None => run.resource(),
    };
    let (cause, state, fix) = if is_waiting(problem) {
        (Cause::ResourceStuck, "is still pending", "Find out what it waits for.")
    } else {
        (Cause::RunFailed, "has failed", "Correct the error, and run it again.")
    };
    let detail = phrase!("The {kind} {name} {state:tr}, and no later one has succeeded.");
    let Explanation { evidence, causes } = Explanation::of(index, objects, run, problem);
    let known = evidence.first().and_then(|quote| reasons::advice(&quote.text));
    let fix = Fix::new(known.unwrap_or(fix)).describe(&run.resource());
    let mut symptom = Symptom::new(cause, resource, severity, detail)
        .since(since(index, run, problem))
        .evidence(evidence)
        .affects([run.resource()]);
    symptom.consequence_of = causes;
    Some(symptom.fix(fix))
}

/// Follows the latest runs that an object owns, and returns the last one with a message.
pub(super) fn deepest_failure<'o, 'a>(
    objects: &'o Objects<'a>,
    object: &Object<'a>,
) -> Option<(&'o Object<'a>, &'o Problem)> {
    let since = object.problem()?.since;
    let latest_run = |parent: &Object<'a>| {
        let runs = objects.children(parent).filter(|child| child.summary.is_run);
        // The parts of a run belong together. The runs of another object replace each other.
        let is_run = parent.summary.is_run;
        runs.max_by_key(|run| (is_run && run.problem().is_some(), order(run)))
    };
    let chain = std::iter::successors(latest_run(object), |run| latest_run(run)).take(MAX_DEPTH);
    let failures = chain.filter_map(|run| Some((run, run.problem()?)));
    let current = failures.filter(|(run, problem)| {
        let times = since.zip(problem.since.or_else(|| run.object.created()));
        !problem.message.is_empty() && times.is_none_or(|(owner, own)| owner.duration_since(own) < MAX_LEAD_TIME)
    });
    current.last()
}
