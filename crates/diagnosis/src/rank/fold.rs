//! Moves each finding that another one explains to the affected objects of its root.

use std::{
    cmp::{Ordering, Reverse},
    collections::HashMap,
};

use jiff::SignedDuration;
use opsdeck_api::{Phrase, phrase};

use crate::{
    Cause, Finding, ResourceRef, Severity,
    cause::{Basis, Depth},
    claims,
    graph::{
        Relation,
        errors::{has_own_error, may_be_of_callee},
    },
    index::Index,
    settle::{has_settled, is_premature},
};

/// Explains why workloads that call nothing are affected.
const BLOCKING_WEBHOOK: &str = " As a result, an admission webhook does not answer, and new pods are refused.";
/// Clients can fail this long before the status of their server shows its failure.
pub(super) const MAX_LEAD: SignedDuration = SignedDuration::from_mins(2);

/// Expects the most likely root cause first.
pub(super) fn fold(index: &Index<'_>, findings: Vec<Finding>) -> Vec<Finding> {
    let explanations = without_hiding(&findings, explanations(index, &findings));
    let roots = Vec::from_iter((0..findings.len()).map(|position| root_of(&explanations, &findings, position)));
    let mut blocks_webhook = vec![false; findings.len()];
    let mut kept: Vec<Option<Finding>> = findings.into_iter().map(Some).collect();
    for (position, root) in roots
        .into_iter()
        .enumerate()
        .filter(|(position, root)| position != root)
    {
        let symptom = kept[position].take();
        if let (Some(cause), Some(symptom)) = (&mut kept[root], symptom) {
            let is_webhook = symptom.cause == Cause::AdmissionWebhookUnavailable && cause.cause != symptom.cause;
            if is_webhook && !std::mem::replace(&mut blocks_webhook[root], true) {
                cause.detail = phrase!("{}{BLOCKING_WEBHOOK:tr}", cause.detail);
            }
            absorb(index, cause, symptom);
        }
    }
    kept.into_iter().flatten().collect()
}

/// Makes a finding an effect of another one.
pub(super) fn absorb(index: &Index<'_>, cause: &mut Finding, symptom: Finding) {
    // The severity is that of the worst effect, but routine work must not raise it.
    if symptom.expected.is_none() || cause.expected.is_some() {
        cause.severity = cause.severity.max(symptom.severity);
    }
    // A cause that seems new or harmless must not hide an effect that has lasted.
    if has_settled(index, &symptom) {
        cause.is_overdue = true;
        let is_of_client = symptom.resource != cause.resource && may_be_of_callee(symptom.cause);

        cause
            .expected
            .take_if(|it| symptom.expected.is_none() && !(is_of_client && it.reason.covers_clients()));
    }
    if cause.resource == symptom.resource {
        let known: Vec<Phrase> = cause.evidence.iter().map(|evidence| evidence.text.clone()).collect();
        let others = symptom.evidence.into_iter();
        cause
            .evidence
            .extend(others.filter(|other| !known.contains(&other.text)));
    }
    cause.affected.push(symptom.resource);
    cause.affected.extend(symptom.affected);
}

/// Returns for each finding the position of the one that explains it.
fn explanations(index: &Index<'_>, findings: &[Finding]) -> Vec<Option<usize>> {
    let mut with_effect_on: HashMap<&ResourceRef, Vec<usize>> = HashMap::new();
    // A finding that is not shown must not hide another one.
    let relevant = findings.iter().enumerate().filter(|(_, finding)| finding.is_relevant());
    for (position, finding) in relevant {
        for resource in [&finding.resource].into_iter().chain(&finding.affected) {
            with_effect_on.entry(resource).or_default().push(position);
        }
    }
    let explanation = |(position, finding): (usize, &Finding)| {
        if !finding.is_relevant() {
            return None;
        }
        let first = |objects: &[ResourceRef], fits: &dyn Fn(usize) -> bool| {
            let others = objects.iter().filter_map(|object| with_effect_on.get(object)).flatten();
            let others = others.copied().filter(|other| *other != position && fits(*other));
            others
                .filter(|other| !is_independent(index, finding, &findings[*other]))
                .min()
        };
        let is_deeper = |other: usize| match findings[other].cause.info().depth.cmp(&finding.cause.info().depth) {
            Ordering::Greater => true,
            Ordering::Equal if finding.cause == Cause::DependencyUnavailable => true,
            // The runs of a CronJob can fail in different ways. They are one problem.
            Ordering::Equal => {
                finding.resource.kind == "CronJob" && findings[other].resource == finding.resource && other < position
            }
            Ordering::Less => false,
        };
        // A server with ready pods explains only the errors that name it.
        let is_failing =
            |other: usize| findings[other].severity >= Severity::High && findings[other].expected.is_none();
        first(std::slice::from_ref(&finding.resource), &is_deeper)
            .or_else(|| first(&failed_dependencies(index, finding), &|_| true))
            .or_else(|| first(&index.with_backends(finding.blames.as_ref()?), &is_failing))
    };
    findings.iter().enumerate().map(explanation).collect()
}

/// Returns whether a finding has a reason of its own, although it is linked to another one.
fn is_independent(index: &Index<'_>, finding: &Finding, other: &Finding) -> bool {
    if has_settled(index, finding) && is_premature(index, other) {
        return true;
    }
    // A stuck rollout beside pods that serve does not make their clients fail.
    let serves = index.workload(&other.resource).is_some_and(|it| it.ready > 0);
    let is_harmless = serves && other.severity < Severity::High && !may_be_of_callee(other.cause);
    // The word of one namespace must not end the time that another one has.
    let has_time = finding.expected.is_none() && other.expected.is_some_and(|it| !it.reason.covers_clients());
    if (finding.cause == Cause::DependencyUnavailable && is_harmless) || (is_claim(finding, other) && has_time) {
        return true;
    }
    let is_foreign = other.resource.namespace != finding.resource.namespace;
    let starts = finding.start().zip(other.start());
    let is_older = starts.is_some_and(|(own, other)| other.duration_since(own) > MAX_LEAD);
    let is_stopped_node = matches!(other.cause, Cause::KubeletUnavailable | Cause::NodeGroupUnavailable);
    let is_far =
        is_claim(finding, other) || is_stopped_node || (is_foreign && other.cause == Cause::DependencyUnavailable);
    is_far
        && (has_own_error(finding)
            || (is_older
                && finding.blames.is_none()
                && finding.resource.kind != "Node"
                && finding.cause != Cause::UnknownCause))
}

/// Returns whether a team's variables or logs link its finding to that of another namespace.
fn is_claim(finding: &Finding, other: &Finding) -> bool {
    let is_foreign = !other.resource.namespace.is_empty() && !claims::has_say(&finding.resource, &other.resource);
    is_foreign && may_be_of_callee(finding.cause)
}

/// Drops the links to a less severe problem of another namespace. A team's word must not raise the
/// severity there, and its outage must not end in an incident that pages nobody.
fn without_hiding(findings: &[Finding], explanations: Vec<Option<usize>>) -> Vec<Option<usize>> {
    let links = || explanations.iter().copied().zip(findings);
    let trusted = Vec::from_iter(links().map(|(other, it)| other.filter(|other| !is_claim(it, &findings[*other]))));
    let root = |position| root_of(&trusted, findings, position);
    let mut severities = Vec::from_iter(findings.iter().map(|finding| finding.severity));
    for (position, finding) in findings.iter().enumerate() {
        severities[root(position)] = severities[root(position)].max(finding.severity);
    }
    // The last finding of the chain can be more severe than the next one.
    let is_covered = |position: usize, other: usize| {
        let last = Some(root_of(&explanations, findings, other)).filter(|last| *last != position);
        severities[root(position)] <= severities[root(other)].max(severities[root(last.unwrap_or(other))])
    };
    let kept = |(position, other): (usize, &Option<usize>)| other.filter(|other| is_covered(position, *other));
    explanations.iter().enumerate().map(kept).collect()
}

/// Returns the objects that a failing workload needs. Leaves out workloads with ready pods.
fn failed_dependencies(index: &Index<'_>, finding: &Finding) -> Vec<ResourceRef> {
    let workload = index.workload(&finding.resource).filter(|_| {
        matches!(finding.cause.info().depth, Depth::Effect | Depth::Symptom) && finding.cause != Cause::DeletionStuck
    });
    let mut dependencies = finding.consequence_of.clone();
    if let Some(workload) = workload {
        // An error that names one server speaks against those of other teams.
        let is_possible = |callee: &ResourceRef| finding.blames.is_none() || claims::has_say(&finding.resource, callee);
        dependencies.extend(index.callees(workload).into_iter().filter(is_possible));
        let jobs = index.needs(&finding.resource, Relation::WaitsFor).into_iter();
        dependencies.extend(
            jobs.map(|edge| edge.to)
                .filter(|_| finding.cause == Cause::InitContainerFailed),
        );
    }
    dependencies.extend(finding.blames.iter().flat_map(|target| index.with_backends(target)));
    // One pod of the network plugin serves each node.
    if finding.cause.info().basis != Basis::Verdict && finding.cause != Cause::NodeNetworkUnavailable {
        dependencies.retain(|resource| index.workload(resource).is_none_or(|workload| workload.ready == 0));
    }
    dependencies
}

/// Follows the explanations of a finding to the last one.
fn root_of(explanations: &[Option<usize>], findings: &[Finding], position: usize) -> usize {
    let mut path = vec![position];
    let mut last = position;
    while let Some(next) = explanations[last] {
        // Workloads that need each other fail together. The most likely root cause stays.
        if let Some(start) = path.iter().position(|known| *known == next) {
            let cycle = path[start..].iter().copied();
            let depth = |other: &usize| findings[*other].cause.info().depth;
            return cycle
                .min_by_key(|other| (Reverse(depth(other)), *other))
                .unwrap_or(next);
        }
        path.push(next);
        last = next;
    }
    last
}
