//! Joins the findings in tables, events and logs to those of the recorded objects.

use std::collections::{BTreeMap, BTreeSet};

use opsdeck_api::{WorkloadKind, diagnosis::EvidenceOrigin, phrase};

use crate::{
    model::{Cause, ResourceRef},
    report::Finding,
};

/// Adds the findings of an excerpt. One that explains a finding without a cause becomes part of
/// it, and one that only repeats another is left out.
pub fn join_findings(findings: &mut Vec<Finding>, mut others: Vec<Finding>) {
    let is_vague = |it: &Finding| matches!(it.cause, Cause::UnknownCause | Cause::RolloutStuck);
    let mut vague: BTreeSet<_> = (0..findings.len()).filter(|at| is_vague(&findings[*at])).collect();
    let has_origin = |finding: &Finding, origin| finding.evidence.iter().any(|it| it.origin == origin);
    // A log tells more than an event, and an event more than a row.
    others.sort_by_key(|it| {
        (
            has_origin(it, EvidenceOrigin::Status),
            has_origin(it, EvidenceOrigin::Event),
        )
    });
    let mut owners = Owners::default();
    // The object from which each finding has taken its cause.
    let mut sources = BTreeMap::new();
    for other in others {
        owners.add_new(findings);
        let Some(position) = owners.first_about(&other.resource) else {
            findings.push(other);
            continue;
        };
        let owner = &mut findings[position];
        let is_row = has_origin(&other, EvidenceOrigin::Status);
        let is_general =
            matches!(other.cause, Cause::UnknownCause | Cause::ApplicationCrash) || other.cause == owner.cause;
        let is_repeated = (other.evidence.iter()).all(|new| owner.evidence.iter().any(|it| it.text == new.text));
        let tells_nothing = is_repeated || (is_row && other.cause == Cause::UnknownCause);
        let is_other_fault = other.cause != owner.cause
            && !tells_nothing
            && sources.get(&position).is_some_and(|name| *name != other.resource.name);
        if vague.contains(&position) && !tells_nothing {
            vague.remove(&position);
            sources.insert(position, other.resource.name.clone());
            explain(owner, other);
        } else if is_other_fault
            || !(is_repeated || is_row || (is_general && has_origin(&other, EvidenceOrigin::Event)))
        {
            findings.push(other);
        }
    }
}

/// Objects, each with the position of its finding, in the order of the findings.
type Objects = Vec<(usize, ResourceRef)>;

/// The objects of findings by name and namespace.
#[derive(Default)]
struct Owners {
    by_name: BTreeMap<String, BTreeMap<String, Objects>>,
    count: usize,
}

impl Owners {
    /// Adds the findings that were appended since the last call.
    fn add_new(&mut self, findings: &[Finding]) {
        for (position, finding) in findings.iter().enumerate().skip(self.count) {
            for object in finding.affected.iter().chain([&finding.resource]) {
                let namespaces = self.by_name.entry(object.name.clone()).or_default();
                let objects = namespaces.entry(object.namespace.clone()).or_default();
                objects.push((position, object.clone()));
            }
        }
        self.count = findings.len();
    }

    /// Returns the position of the first finding about an object or its workload.
    fn first_about(&self, part: &ResourceRef) -> Option<usize> {
        let name = part.name.as_str();
        let names = name.match_indices('-').map(|(at, _)| &name[..at]).chain([name]);
        let mut candidates: Vec<&Objects> = Vec::new();
        for namespaces in names.filter_map(|name| self.by_name.get(name)) {
            if part.namespace.is_empty() {
                candidates.extend(namespaces.values());
            } else {
                candidates.extend(namespaces.get(part.namespace.as_str()));
                candidates.extend(namespaces.get(""));
            }
        }
        candidates
            .into_iter()
            .filter_map(|objects| objects.iter().find(|(_, whole)| is_part_of(part, whole)))
            .map(|(position, _)| *position)
            .min()
    }
}

fn explain(finding: &mut Finding, mut other: Finding) {
    other.evidence.append(&mut finding.evidence);
    other.clues.append(&mut finding.clues);
    if finding.cause == Cause::UnknownCause || other.cause != Cause::UnknownCause {
        finding.summary = phrase!("{}: {}", finding.resource, other.title);
        (finding.cause, finding.title, finding.detail) = (other.cause, other.title, other.detail);
        (finding.certainty, finding.link) = (other.certainty, other.link);
    }
    (finding.evidence, finding.clues, finding.fix) = (other.evidence, other.clues, other.fix);
}

/// Returns whether an object is another one, or has the name that it gives to its pods.
fn is_part_of(part: &ResourceRef, whole: &ResourceRef) -> bool {
    // The log of a pod has no namespace.
    let is_pod = |it: &ResourceRef| matches!(&*it.kind, "Pod" | "Log");
    if part.namespace != whole.namespace && !part.namespace.is_empty() && !whole.namespace.is_empty() {
        return false;
    }
    if part.name == whole.name {
        return part.kind.eq_ignore_ascii_case(&whole.kind) || (is_pod(part) && is_pod(whole));
    }
    // Generated names have no vowels.
    let suffix = part
        .name
        .strip_prefix(&whole.name)
        .and_then(|rest| rest.strip_prefix('-'));
    let is_child = is_pod(part) || part.kind == WorkloadKind::ReplicaSet.name();
    is_child
        && WorkloadKind::of(&whole.kind).is_some()
        && suffix.is_some_and(|suffix| {
            let is_generated = |word: &str| {
                word.parse::<u32>().is_ok() || (word.len() >= 5 && !word.contains(['a', 'e', 'i', 'o', 'u']))
            };
            suffix.split('-').all(is_generated)
        })
}
