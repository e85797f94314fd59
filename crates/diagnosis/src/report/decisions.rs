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
    let outcome = if root.severity == Severity::Low {
        Some(Outcome::Withheld(WithholdReason::NoEffect))
    } else if !root.is_relevant() {
        Some(Outcome::Withheld(WithholdReason::WeakEvidence))
    } else if let Some(expected) = root.expected {
        Some(Outcome::Expected(expected.reason))
    } else if !has_settled {
        Some(Outcome::Withheld(WithholdReason::Unsettled))
    } else {
        remedies.proposed.as_ref().err().copied().map(Outcome::NoRemedy)
    };
    let own = outcome.map(|outcome| Decision::new(&root.resource, root.cause, outcome));
    let effects = root
        .effects
        .iter()
        .map(|effect| folded(&effect.resource, effect.cause, &root.resource, effect.link));
    own.into_iter().chain(effects).collect()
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

pub(super) fn starting(workload: &ResourceRef) -> Decision {
    Decision::new(
        workload,
        Cause::UnknownCause,
        Outcome::Withheld(WithholdReason::Starting),
    )
}

fn folded(resource: &ResourceRef, cause: Cause, root: &ResourceRef, link: FoldReason) -> Decision {
    let root = root.clone();
    Decision::new(resource, cause, Outcome::Folded { root, link })
}
