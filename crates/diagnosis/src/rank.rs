//! Reduces the findings of all rules to the root causes, most likely first.

use std::{
    cmp::{Ordering, Reverse},
    collections::HashMap,
};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::{Phrase, phrase};

use crate::{
    Cause, Finding, ResourceRef,
    cause::{Basis, Depth},
    index::Index,
    metadata::{self, IGNORE_ANNOTATION, annotation},
    objects::find_objects,
    rules,
    settle::has_settled,
};

/// Explains why workloads that call nothing are affected.
const BLOCKING_WEBHOOK: &str = " As a result, an admission webhook does not answer, and new pods are refused.";

pub(crate) fn is_root_cause(cause: Cause) -> bool {
    cause.info().depth == Depth::Root
}

pub(crate) fn rank(index: &Index<'_>, mut findings: Vec<Finding>) -> Vec<Finding> {
    let exclusions = Exclusions::new(index);
    findings.retain(|finding| !exclusions.contain(finding) && !ends_with_deletion(index, finding));
    findings.sort_by_cached_key(order);
    let mut findings = fold(index, merge(findings));
    for Finding {
        affected,
        resource,
        revision,
        ..
    } in &mut findings
    {
        *revision = index
            .workload(resource)
            .and_then(|workload| metadata::revision(workload.metadata?));
        affected.sort_unstable();
        affected.dedup();
        affected.retain(|affected| affected != resource);
    }
    findings.sort_by_cached_key(order);
    findings
}

fn order(finding: &Finding) -> impl Ord + use<> {
    (
        !finding.is_relevant(),
        Reverse(finding.severity),
        Reverse(finding.cause.info().depth),
        Reverse(finding.affected.len()),
        Reverse((finding.confidence * 100.0) as u8),
        finding.since,
        finding.resource.clone(),
        finding.cause,
    )
}

/// Returns whether a problem concerns only an object that somebody has deleted.
fn ends_with_deletion(index: &Index<'_>, finding: &Finding) -> bool {
    finding.cause != Cause::DeletionStuck
        && match index.workload(&finding.resource) {
            Some(workload) => index.is_being_deleted(workload),
            None => finding.affected.is_empty() && index.is_terminating(&finding.resource.namespace),
        }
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

    /// Returns whether the object of a finding, or its namespace, excludes the cause.
    fn contain(&self, finding: &Finding) -> bool {
        let namespace = ResourceRef::new("Namespace", "", &finding.resource.namespace);
        let mut causes = [&finding.resource, &namespace]
            .into_iter()
            .filter_map(|resource| self.0.get(resource))
            .flat_map(|value| value.split(',').map(str::trim));
        causes.any(|cause| cause == "true" || cause == finding.cause.name())
    }
}

/// Merges findings with the same object and cause. The first one keeps its texts.
fn merge(findings: Vec<Finding>) -> Vec<Finding> {
    let mut positions = HashMap::new();
    let mut merged: Vec<Finding> = Vec::new();
    for finding in findings {
        let key = (finding.cause, finding.resource.clone());
        let position = *positions.entry(key).or_insert(merged.len());
        match merged.get_mut(position) {
            Some(same) => {
                same.since = [same.since, finding.since].into_iter().flatten().min();
                same.is_overdue |= finding.is_overdue;
                same.affected.extend(finding.affected);
                same.consequence_of.extend(finding.consequence_of);
            }
            None => merged.push(finding),
        }
    }
    merged
}

/// Moves the findings that another one explains to its affected resources. Expects the most likely
/// root cause first.
fn fold(index: &Index<'_>, findings: Vec<Finding>) -> Vec<Finding> {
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
        let others = with_effect_on.get(&finding.resource).into_iter().flatten().copied();
        let explains = |other: &usize| match findings[*other].cause.info().depth.cmp(&finding.cause.info().depth) {
            Ordering::Greater => true,
            // The runs of a CronJob can fail in different ways. They are one problem.
            Ordering::Equal => {
                finding.resource.kind == "CronJob" && findings[*other].resource == finding.resource && *other < position
            }
            Ordering::Less => false,
        };
        let deeper = others.filter(explains).min();
        deeper.or_else(|| {
            let dependencies = failed_dependencies(index, finding);
            let others = dependencies
                .iter()
                .filter_map(|resource| with_effect_on.get(resource))
                .flatten()
                .copied();
            others.filter(|other| *other != position).min()
        })
    };
    let explanations: Vec<Option<usize>> = findings.iter().enumerate().map(explanation).collect();
    let depths: Vec<Depth> = findings.iter().map(|finding| finding.cause.info().depth).collect();
    let roots = (0..findings.len()).map(|position| (position, root_of(&explanations, &depths, position)));
    let mut blocks_webhook = vec![false; findings.len()];
    let mut kept: Vec<Option<Finding>> = findings.into_iter().map(Some).collect();
    for (position, root) in roots.filter(|(position, root)| position != root) {
        let symptom = kept[position].take();
        if let (Some(cause), Some(symptom)) = (&mut kept[root], symptom) {
            // The severity is that of the worst effect.
            cause.severity = cause.severity.max(symptom.severity);
            // A cause that seems new must not hide an effect that has lasted.
            cause.is_overdue |= has_settled(index, &symptom);
            if cause.resource == symptom.resource {
                let known: Vec<Phrase> = cause.evidence.iter().map(|evidence| evidence.text.clone()).collect();
                let others = symptom.evidence.into_iter();
                cause
                    .evidence
                    .extend(others.filter(|other| !known.contains(&other.text)));
            }
            let is_webhook = symptom.cause == Cause::AdmissionWebhookUnavailable && cause.cause != symptom.cause;
            if is_webhook && !std::mem::replace(&mut blocks_webhook[root], true) {
                cause.detail = phrase!("{}{BLOCKING_WEBHOOK:tr}", cause.detail);
            }
            cause.affected.push(symptom.resource);
            cause.affected.extend(symptom.affected);
        }
    }
    kept.into_iter().flatten().collect()
}

/// Returns the objects that a failing workload needs. Leaves out workloads with ready pods.
fn failed_dependencies(index: &Index<'_>, finding: &Finding) -> Vec<ResourceRef> {
    let workload = index.workload(&finding.resource).filter(|_| {
        matches!(finding.cause.info().depth, Depth::Effect | Depth::Symptom) && finding.cause != Cause::DeletionStuck
    });
    let mut dependencies = workload
        .map(|workload| rules::dependencies(index, workload))
        .unwrap_or_default();
    dependencies.extend(finding.consequence_of.iter().cloned());
    // One pod of the network plugin serves each node.
    if finding.cause.info().basis != Basis::Verdict && finding.cause != Cause::NodeNetworkUnavailable {
        dependencies.retain(|resource| index.workload(resource).is_none_or(|workload| workload.ready == 0));
    }
    dependencies
}

/// Follows the explanations of a finding to the last one.
fn root_of(explanations: &[Option<usize>], depths: &[Depth], position: usize) -> usize {
    let mut path = vec![position];
    let mut last = position;
    while let Some(next) = explanations[last] {
        // Workloads that need each other fail together. The most likely root cause stays.
        if let Some(start) = path.iter().position(|known| *known == next) {
            let cycle = path[start..].iter().copied();
            return cycle
                .min_by_key(|other| (Reverse(depths[*other]), *other))
                .unwrap_or(next);
        }
        path.push(next);
        last = next;
    }
    last
}
