//! Collects the decisions that the results of the stages imply.

use foldhash::HashSet;

use super::Finding;
use crate::{
    model::{Cause, Decision, FoldReason, Outcome, ResourceRef, Severity, WithholdReason},
    remedies::Remedies,
    roots::Root,
};

/// Returns the decisions about a root, and about the symptoms that it has absorbed.
pub(super) fn of_root(root: &Root, remedies: &Remedies, has_settled: bool) -> Vec<Decision> {
    let outcomes = outcomes(root, remedies, has_settled).into_iter();
    let own = outcomes.map(|outcome| Decision::new(&root.resource, root.cause, outcome));
    let effects = root
        .effects
        .iter()
        .map(|effect| folded(&effect.resource, effect.cause, &root.resource, effect.link));
    own.chain(effects).collect()
}

fn outcomes(root: &Root, remedies: &Remedies, has_settled: bool) -> Vec<Outcome> {
    if root.severity == Severity::Low {
        return vec![Outcome::Withheld(WithholdReason::NoEffect)];
    }
    if !root.is_relevant() {
        return vec![Outcome::Withheld(WithholdReason::WeakEvidence)];
    }
    let mut outcomes = Vec::new();
    if let Some(expected) = root.expected {
        outcomes.push(Outcome::Expected(expected.reason));
    }
    if !has_settled {
        outcomes.push(Outcome::Withheld(WithholdReason::Unsettled));
    } else if let Err(reason) = remedies.proposed {
        outcomes.push(Outcome::NoRemedy(reason));
    }
    outcomes
}

/// Returns a decision for each affected object without a symptom of its own. The rule of its root
/// has named it.
pub(super) fn of_affected(findings: &[&Finding], known: &[Decision]) -> Vec<Decision> {
    let absorbed = known.iter().filter(|it| matches!(it.outcome, Outcome::Folded { .. }));
    let mut explained: HashSet<&ResourceRef> = absorbed.map(|it| &it.resource).collect();
    explained.extend(findings.iter().map(|finding| &finding.resource));
    let mut decisions = Vec::new();
    for finding in findings {
        for object in &finding.affected {
            if explained.insert(object) {
                decisions.push(folded(object, finding.cause, &finding.resource, FoldReason::Affected));
            }
        }
    }
    decisions
}

/// Returns a decision for each starting workload that has no symptom at all.
pub(super) fn of_starting(starting: &[ResourceRef], findings: &[&Finding], known: &[Decision]) -> Vec<Decision> {
    let mut explained: HashSet<&ResourceRef> = known.iter().map(|it| &it.resource).collect();
    explained.extend(findings.iter().map(|finding| &finding.resource));
    let outcome = Outcome::Withheld(WithholdReason::Starting);
    let without_symptom = starting.iter().filter(|workload| !explained.contains(workload));
    without_symptom
        .map(|workload| Decision::new(workload, Cause::UnknownCause, outcome.clone()))
        .collect()
}

fn folded(resource: &ResourceRef, cause: Cause, root: &ResourceRef, link: FoldReason) -> Decision {
    let root = root.clone();
    Decision::new(resource, cause, Outcome::Folded { root, link })
}
