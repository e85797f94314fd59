//! Reduces the findings of all rules to the root causes, most likely first.

mod fold;
mod shared;
mod shared_root;
mod witnesses;

use std::{
    cmp::Reverse,
    collections::{HashMap, HashSet},
};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use self::fold::fold;
use crate::{
    Cause, Finding, ResourceRef,
    cause::Depth,
    graph::errors::may_be_of_callee,
    index::Index,
    metadata::{self, IGNORE_ANNOTATION, annotation},
    objects::find_objects,
};

pub(crate) fn is_root_cause(cause: Cause) -> bool {
    cause.info().depth == Depth::Root
}

pub(crate) fn rank(index: &Index<'_>, mut findings: Vec<Finding>) -> Vec<Finding> {
    let exclusions = Exclusions::new(index);
    findings.retain(|finding| !exclusions.contain(&finding.resource, finding.cause));
    findings.sort_by_cached_key(order);
    let mut findings = fold(index, merge(findings));
    if shared::join(index, &mut findings, |root, cause| exclusions.contain(root, cause)) {
        findings.sort_by_cached_key(order);
        findings = fold(index, merge(findings));
    }
    shared::await_others(index, &mut findings);
    // An object that has kept a finding of its own must not merge into another one's incident.
    let failing = findings
        .iter()
        .filter(|it| it.is_relevant() && it.expected.is_none() && may_be_of_callee(it.cause));
    let separate: HashSet<ResourceRef> = failing.map(|it| it.resource.clone()).collect();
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
        affected.retain(|affected| {
            affected != resource && (affected.namespace == resource.namespace || !separate.contains(affected))
        });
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
                same.expected = finding.expected.and(same.expected);
                same.is_overdue |= finding.is_overdue;
                same.affected.extend(finding.affected);
                same.consequence_of.extend(finding.consequence_of);
            }
            None => merged.push(finding),
        }
    }
    merged
}
