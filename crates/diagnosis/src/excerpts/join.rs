//! Joins the findings in tables, events and logs to those of the recorded objects.

use opsdeck_api::{WorkloadKind, diagnosis::EvidenceOrigin};

use crate::{
    model::{Cause, ResourceRef},
    report::Finding,
};

/// Adds the findings of an excerpt. One that explains a finding without a cause becomes part of
/// it, and one that only repeats another is left out.
pub fn join_findings(findings: &mut Vec<Finding>, mut others: Vec<Finding>) {
    let is_vague = |it: &Finding| matches!(it.cause, Cause::UnknownCause | Cause::RolloutStuck);
    let mut vague: Vec<_> = (0..findings.len()).filter(|at| is_vague(&findings[*at])).collect();
    let has_origin = |finding: &Finding, origin| finding.evidence.iter().any(|it| it.origin == origin);
    // A log tells more than an event, and an event more than a row.
    others.sort_by_key(|it| {
        (
            has_origin(it, EvidenceOrigin::Status),
            has_origin(it, EvidenceOrigin::Event),
        )
    });
    for other in others {
        let is_about = |it: &Finding| {
            it.affected
                .iter()
                .chain([&it.resource])
                .any(|it| is_part_of(&other.resource, it))
        };
        let Some(position) = findings.iter().position(is_about) else {
            findings.push(other);
            continue;
        };
        let owner = &mut findings[position];
        let is_row = has_origin(&other, EvidenceOrigin::Status);
        let is_general =
            matches!(other.cause, Cause::UnknownCause | Cause::ApplicationCrash) || other.cause == owner.cause;
        let is_repeated = (other.evidence.iter()).all(|new| owner.evidence.iter().any(|it| it.text == new.text));
        let tells_nothing = is_repeated || (is_row && other.cause == Cause::UnknownCause);
        if vague.contains(&position) && !tells_nothing {
            vague.retain(|at| *at != position);
            explain(owner, other);
        } else if !(is_repeated || is_row || (is_general && has_origin(&other, EvidenceOrigin::Event))) {
            findings.push(other);
        }
    }
}

fn explain(finding: &mut Finding, mut other: Finding) {
    other.evidence.append(&mut finding.evidence);
    other.clues.append(&mut finding.clues);
    if finding.cause == Cause::UnknownCause || other.cause != Cause::UnknownCause {
        finding.summary = format!("{}: {}", finding.resource, other.title);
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
