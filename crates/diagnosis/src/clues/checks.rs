//! Checks the usual causes of failures, and keeps the results that show no fault.

use jiff::SignedDuration;
use opsdeck_api::{
    Phrase,
    clue::{Check, ClueReason},
    phrase,
};

use super::{
    differences::{new_callee, place},
    subject::Subject,
};
use crate::{
    facts::{
        Index, Workload,
        limits::total_memory,
        metadata::{created, name},
        node,
        pod::{containers, is_active, is_ready, node_name},
        pod_context::needs_check,
        revisions,
    },
    graph::errors::points_elsewhere,
    logs::sampled::is_about_database,
    model::{
        Cause, Change, Depth, Lack, ResourceRef, Signal, Symptom,
        clue::{CheckResult, Clue},
        text::contains_any,
    },
};

/// A revision that has worked for this long has not caused the problem by its rollout.
const MIN_REVISION_AGE: SignedDuration = SignedDuration::from_hours(1);
/// A higher share of a limit can be the cause.
const MAX_USED_SHARE: f64 = 0.8;
const MAX_THROTTLED_SHARE: f64 = 0.05;
/// A callee with a smaller share of successful requests can be the cause.
const MIN_SUCCESS_RATIO: f64 = 0.99;
const MAX_NAMED_CALLEES: usize = 3;
/// The exit code of a process that was killed, as it is when the node has no memory left.
const KILLED: i32 = 137;

pub(super) fn results<'a>(
    index: &Index<'a>,
    symptom: &Symptom,
    subject: &Subject<'_, 'a>,
    clues: &[Clue],
) -> Vec<CheckResult> {
    let texts = symptom.evidence.iter().map(|it| it.text.as_str());
    let texts: Vec<&str> = texts.chain(clues.iter().map(|it| it.text.as_str())).collect();
    let text = texts.join(" ").to_ascii_lowercase();
    let mentions = |words: &[&str]| contains_any(&text, words);
    let mut results = vec![(Check::Deploy, deploy(index, subject))];
    let has_enough = symptom.cause.info().lacks == Lack::Nothing && symptom.cause != Cause::Evicted;
    if has_enough && !mentions(&["memory", "heap", "oom"]) {
        results.push((Check::Memory, memory(index, subject)));
    }
    if has_enough && symptom.cause != Cause::CPUOverload && !mentions(&["cpu", "throttl"]) {
        results.push((Check::Cpu, cpu(index, subject)));
    }
    let usual = subject.traffic.filter(|traffic| traffic.is_usual());
    let rate = usual.map(|traffic| Signal::Requests.unit().format(traffic.after));
    results.push((Check::Traffic, rate.map(|rate| phrase!("{rate}, as before"))));
    let is_of_callee = clues.iter().any(|clue| clue.reasons.contains(&ClueReason::OfCallee));
    if !is_of_callee && !points_elsewhere(symptom) && !is_about_callee(symptom.cause) {
        results.push((Check::Calls, calls(index, subject)));
    }
    let found = results.into_iter().filter_map(|(check, text)| {
        let object = subject.workload.resource.clone();
        Some(CheckResult {
            check,
            text: text?,
            object,
        })
    });
    let mut checks: Vec<CheckResult> = found.collect();
    // A named cause, such as a volume that cannot be mounted, can be one of a ready node.
    if symptom.cause.info().depth < Depth::Root && has_enough && !mentions(&["node"]) {
        let position = checks.partition_point(|it| !matches!(it.check, Check::Traffic | Check::Calls));
        checks.splice(position..position, node(index, subject));
    }
    checks
}

fn is_about_callee(cause: Cause) -> bool {
    is_about_database(cause) || matches!(cause, Cause::DependencyUnavailable | Cause::NetworkLatency)
}

/// Returns whether a change that a finding suspects speaks against the result of a check.
pub(crate) fn is_contradicted(result: &CheckResult, change: &Change) -> bool {
    if change.blame.is_none() {
        return false;
    }
    let is_of_object = change.resource == result.object;
    match result.check {
        // People also deploy a ConfigMap or a policy.
        Check::Deploy => true,
        Check::Memory | Check::Cpu => is_of_object && change.field.contains("resources"),
        Check::Node => is_of_object,
        Check::Calls => !is_of_object,
        Check::Traffic | Check::Pods | Check::Other => false,
    }
}

fn deploy<'a>(index: &Index<'a>, subject: &Subject<'_, 'a>) -> Option<Phrase> {
    if !subject.workload.resource.has_rollouts() {
        return None;
    }
    let revisions = revisions::of(index, subject.workload);
    // A rollback takes up an old revision again, with its old time.
    let current = revisions.first().filter(|it| !it.is_reused)?;
    // Without a pod from before the problem, the revision may never have worked.
    let has_lasted = subject.start.duration_since(current.first_pod?) >= MIN_REVISION_AGE;
    let age = index.age(current.created?);
    if !has_lasted || age < MIN_REVISION_AGE {
        return None;
    }
    Some(match age.as_hours() {
        ..2 => phrase!("{} minutes old", age.as_mins()),
        hours @ 2..48 => phrase!("{hours} hours old"),
        hours => phrase!("{} days old", hours / 24),
    })
}

fn share_of_limit(share: f64) -> Option<Phrase> {
    (share < MAX_USED_SHARE).then(|| phrase!("{}% of the limit", (share * 100.0).round()))
}

fn memory(index: &Index<'_>, subject: &Subject<'_, '_>) -> Option<Phrase> {
    // Samples miss the moment in which a container reaches its limit.
    let mut all = subject.failing.iter().flat_map(|pod| containers(pod));
    if all.any(|it| it.is_out_of_memory() || it.terminated().is_some_and(|end| end.exit_code == KILLED)) {
        return None;
    }
    if let Some(share) = subject.peak(index, Signal::MemoryLimitRatio) {
        return share_of_limit(share);
    }
    // The sum of several containers hides one that is at its limit.
    let running = subject.workload.pods.iter().flat_map(|pod| containers(pod));
    if running.filter(|container| !container.has_completed()).count() != 1 {
        return None;
    }
    share_of_limit(subject.peak(index, Signal::MemoryBytes)? / total_memory(subject.workload)?)
}

fn cpu(index: &Index<'_>, subject: &Subject<'_, '_>) -> Option<Phrase> {
    let share = subject.peak(index, Signal::CpuLimitRatio);
    match subject.peak(index, Signal::CpuThrottled) {
        Some(throttled) if throttled > MAX_THROTTLED_SHARE => None,
        Some(throttled) if share.is_none() => Some(phrase!("{}% throttled", (throttled * 100.0).round())),
        _ => share_of_limit(share?),
    }
}

/// Counts only the pods of the same namespace. A diagnosis of a part of the cluster has no others.
fn node<'a>(index: &Index<'a>, subject: &Subject<'_, 'a>) -> Option<CheckResult> {
    let name = node_name(subject.failing.first()?)?;
    let node = index.node(name)?;
    let mut conditions = node.status.iter().flat_map(|status| status.conditions.iter().flatten());
    let has_fault = conditions.any(|it| it.status == "True" && it.type_.ends_with("Pressure"));
    let is_only_node = subject.failing.iter().all(|pod| node_name(pod) == Some(name));
    if !node::is_ready(node) || has_fault || !is_only_node || place(index, subject).is_some() {
        return None;
    }
    let counts = index.pods_on(name, &subject.workload.resource.namespace);
    let ready = subject.failing.iter().filter(|pod| is_ready(pod)).count();
    if counts.unready > subject.failing.len() - ready {
        return None;
    }
    let text = match counts.ready.saturating_sub(ready) {
        0 => return None,
        1 => "1 other pod of the namespace is ready".into(),
        others => phrase!("{others} other pods of the namespace are ready"),
    };
    Some(CheckResult {
        check: Check::Node,
        text,
        object: ResourceRef::of(node),
    })
}

fn calls(index: &Index<'_>, subject: &Subject<'_, '_>) -> Option<Phrase> {
    let is_healthy = |callee: &&Workload<'_>| {
        let successes = index.cluster.signals.get(&callee.resource, Signal::SuccessRatio);
        let mut pods = callee.pods.iter().filter(|pod| is_active(pod));
        let has_failed = callee.pods.iter().any(|pod| {
            let [_, failed] = index.cluster.log_counts.of_pod(&callee.resource, name(&pod.metadata));
            failed >= Some(subject.start)
        });
        callee.ready > 0
            && callee.has_all_replicas()
            && pods.all(|pod| !needs_check(index, pod) && created(&pod.metadata) < Some(subject.start))
            && successes
                .and_then(|it| it.last())
                .is_none_or(|it| it.value >= MIN_SUCCESS_RATIO)
            && !has_failed
            && !index.cluster.log_counts.has_errors(&callee.resource)
            && new_callee(callee, subject).is_none()
    };
    if subject.callees.is_empty() || !subject.callees.iter().all(is_healthy) {
        return None;
    }
    let names: Vec<&str> = subject.callees.iter().map(|it| it.resource.name.as_str()).collect();
    if names.len() > MAX_NAMED_CALLEES {
        return Some(phrase!("{} workloads are ready", names.len()));
    }
    Some(phrase!("All replicas of {} are ready", names.join(", ")))
}
