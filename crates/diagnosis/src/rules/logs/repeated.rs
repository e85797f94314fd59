//! Errors that ready pods repeat in their logs.

use foldhash::HashSet;
use jiff::{SignedDuration, civil::DateTime, tz::Offset};
use opsdeck_api::{Phrase, phrase};

use super::{MAX_LATER_LINES, command, databases::is_database, explain, explain_line, quote};
use crate::{
    clues::runs::{self, Run},
    facts::{
        Index, PodContext,
        metadata::{name, namespaced_name},
        pod::{ContainerView, containers, is_ready},
    },
    logs::{
        built_in::{self, cause, is_connection_error},
        lines::split_time,
        pattern::Kind,
        stacks::is_stack_frame,
    },
    model::{
        Basis, Cause, Evidence, Fix, Symptom,
        text::{between, contains_any},
    },
    rules::services,
};

/// Number of errors before a ready container is reported. Many applications log one at start.
const MIN_REPETITIONS: usize = 3;
const MAX_AGE: SignedDuration = SignedDuration::from_mins(10);
/// Number of refused or failed requests among the last lines. A few are normal.
const MIN_FAILED_REQUESTS: usize = 5;
/// A program that watches one of these kinds cannot work without it.
const ESSENTIAL_RESOURCES: &[&str] = &["pods", "services", "endpoints", "deployments"];

/// Finds workloads that are ready, but whose logs repeat a known error.
pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let in_logs = ready_pods(index).filter_map(|pod| {
        containers(pod.pod).find_map(|container| {
            if repeats_error(&pod, &container) {
                return explain(&pod, &container, &problem(&container));
            }
            match blocking_refusal(index, &container) {
                Some(line) => explain_line(&pod, &container, line, &problem(&container)),
                None => check_proxy(&pod, &container),
            }
        })
    });
    let mut symptoms: Vec<_> = in_logs.collect();
    for workload in index
        .workloads
        .iter()
        .filter(|it| index.cluster.log_rules.apply_to(&it.resource))
    {
        if symptoms.iter().all(|symptom| symptom.resource != workload.resource) {
            let mut ready = workload.pods.iter().filter(|pod| is_ready(pod));
            symptoms.extend(ready.find_map(|&pod| check_counts(&PodContext { index, workload, pod })));
        }
    }
    symptoms.into_iter().map(|symptom| symptom.confidence(0.6)).collect()
}

fn problem(container: &ContainerView<'_>) -> Phrase {
    phrase!("The container {} repeats an error in its log.", container.status.name)
}

/// Reports a line of a sampled log that a team's rule matches. Unlike other errors in such logs, it
/// need not be new, because the team has declared it a problem.
fn check_counts(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let cluster = pod.index.cluster;
    let mut counted = cluster.log_counts.containers(&pod.workload.resource);
    counted.find_map(|(container, counts)| {
        let container = containers(pod.pod).find(|other| other.status.name == *container)?;
        let read_until = *counts.read_until.get(name(&pod.pod.metadata))?;
        let since = container.started_at()?.max(pod.index.now.checked_sub(MAX_AGE).ok()?);
        let mut errors = counts.errors_since(since).map(|it| it.pattern);
        let error = errors.find(|error| {
            error.goes_on(since..read_until, MIN_REPETITIONS) && pod.log_rules().of_team(&error.example).is_some()
        })?;
        explain_line(pod, &container, &error.example, &problem(&container))
    })
}

/// Returns the last lines of the current run, newest first.
fn last_lines<'a>(index: &Index<'a>, container: &ContainerView<'_>) -> impl Iterator<Item = &'a str> + use<'a> {
    let [_, current] = index.cluster.logs.runs(&container.reference()).unwrap_or_default();
    let lines = current.iter().rev().map(String::as_str);
    lines.filter(|line| !is_stack_frame(line)).take(MAX_LATER_LINES)
}

/// Returns a refusal of the API server that keeps a controller from all work. Many controllers
/// work well although they may not read an optional kind.
fn blocking_refusal<'a>(index: &Index<'a>, container: &ContainerView<'_>) -> Option<&'a str> {
    let is_refusal = |line: &&str| cause(line) == Some(Cause::APIAccessDenied);
    // After a late binding, other lines follow.
    let mut newest = last_lines(index, container).take(MIN_REPETITIONS);
    newest.find(is_refusal).filter(|line| is_recent(index, line))?;
    let refusals: Vec<&str> = last_lines(index, container).filter(is_refusal).collect();
    let listed = |line: &'a str| Some(between(line, "cannot list resource ", " ")?.trim_matches(['"', '\\']));
    let resources: HashSet<&str> = refusals.iter().copied().filter_map(listed).collect();
    let is_blocking = |line: &&'a str| {
        contains_any(line, &["retrieving resource lock", "retrieving lease lock"])
            || (resources.len() > 1 && listed(line).is_some_and(|name| ESSENTIAL_RESOURCES.contains(&name)))
    };
    let line = refusals.iter().copied().find(is_blocking);
    line.filter(|_| refusals.len() >= MIN_FAILED_REQUESTS)
}

/// Reports a proxy that keeps failing requests for a reason that it names.
fn check_proxy(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Symptom> {
    // Requests that name no known host come from scanners.
    let lines =
        last_lines(pod.index, container).filter(|line| line.contains("[error]") && !line.contains("server: _,"));
    let errors: Vec<(&str, &str)> = lines
        .filter_map(|line| Some((line, built_in::find(line, &[Kind::Proxy])?.advice.as_str())))
        .collect();
    let (line, remedy) = errors.first().copied().filter(|(line, _)| is_recent(pod.index, line))?;
    let count = errors.iter().filter(|(_, other)| *other == remedy).count();
    if count < MIN_FAILED_REQUESTS {
        return None;
    }
    let detail = phrase!(
        "The proxy in the container {} fails {count} of its last requests with the same error.",
        container.status.name
    );
    let symptom = pod
        .symptom(Cause::RequestsFail, detail)
        .evidence([quote(container, line, split_time(line).1)])
        .consequence_of(pod.index.callees(pod.workload));
    Some(symptom.fix(Fix::new(remedy).command(command(container))))
}

/// Returns the ready pods that have logs.
fn ready_pods<'i, 'a>(index: &'i Index<'a>) -> impl Iterator<Item = PodContext<'i, 'a>> {
    let logged: HashSet<_> = index.cluster.logs.pods().collect();
    let workloads = index.workloads.iter();
    let pods = workloads.flat_map(move |workload| {
        workload
            .pods
            .iter()
            .map(move |&pod| PodContext { index, workload, pod })
    });
    pods.filter(move |pod| logged.contains(&namespaced_name(&pod.pod.metadata)) && is_ready(pod.pod))
}

/// Returns the ready pods whose logs end with repeated connection errors, and the last error.
pub(crate) fn connection_errors<'i, 'a>(index: &'i Index<'a>) -> impl Iterator<Item = (PodContext<'i, 'a>, Evidence)> {
    ready_pods(index).filter_map(move |pod| {
        let error = containers(pod.pod).find_map(|container| {
            let reference = container.reference();
            let mut lines = index.cluster.logs.lines(&reference).rev();
            // Without an address, there was no connection.
            let is_error = |line: &&str| is_connection_error(line) && cause(line) != Some(Cause::DNSResolutionFailed);
            let last = lines.by_ref().take(MAX_LATER_LINES).find(is_error)?;
            let others = lines.filter(is_error).take(MIN_REPETITIONS - 1);
            if others.count() < MIN_REPETITIONS - 1 {
                return None;
            }
            let log = runs::log(index, &container, Run::Current);
            let position = log.lines.iter().rposition(|line| line == last);
            let fact = position.and_then(|position| log.summary.fact_at(position));
            let goes_on = is_recent(index, last) && fact.is_none_or(|fact| !fact.traits.has_ended);
            goes_on.then(|| quote(&container, last, split_time(last).1))
        })?;
        Some((pod, error))
    })
}

/// Returns whether a line can be from the last ten minutes. Only recordings have the time in
/// front of each line.
fn is_recent(index: &Index<'_>, line: &str) -> bool {
    let (time, _) = split_time(line);
    if let Some(time) = time {
        return index.age(time) <= MAX_AGE;
    }
    // nginx and Go write the local time, which is up to 12 hours behind UTC.
    let local = line
        .get(..19)
        .and_then(|start| DateTime::strptime("%Y/%m/%d %H:%M:%S", start).ok());
    let time = local.and_then(|local| Offset::UTC.to_timestamp(local).ok());
    time.is_none_or(|time| index.age(time) <= SignedDuration::from_hours(13))
}

/// Returns whether the log of a container ends with repeated errors of its environment.
fn repeats_error(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> bool {
    let reference = container.reference();
    let lines = || pod.index.cluster.logs.lines(&reference).rev();
    let rules = pod.log_rules();
    let last = lines()
        .filter(|line| !is_stack_frame(line))
        .take(MAX_LATER_LINES)
        .find_map(|line| Some((line, rules.cause(line, &[])?)));
    // Applications also look for hosts outside of the cluster that do not exist.
    let is_persistent = |line: &str, cause: Cause| {
        let names_service = || services::named_service(pod.index, pod.workload, line).is_some();
        cause.info().basis == Basis::RepeatedError || (cause == Cause::DNSResolutionFailed && names_service())
    };
    let Some((line, (cause, pattern))) = last.filter(|(line, (cause, _))| is_persistent(line, *cause)) else {
        return false;
    };
    // In the log of a database, these errors tell of a client that it has refused, as it should.
    if matches!(cause, Cause::DatabaseAuthenticationFailed | Cause::DatabaseUnreachable) && is_database(pod.workload) {
        return false;
    }
    // The rules of a team share one cause.
    let named = lines().filter_map(|line| rules.cause(line, &[]));
    let same = named.filter(|(other, found)| *other == cause && (!pattern.is_of_team() || found.id == pattern.id));
    is_recent(pod.index, line) && same.count() >= MIN_REPETITIONS
}
