//! Links an autoscaler at its maximum to the workload that fails under the same load.

use super::Root;
use crate::{
    facts::Index,
    model::{Cause, ResourceRef, text::join},
    rules::higher_maximum,
};

/// Returns the target of an autoscaler at its maximum, or the autoscalers of an overloaded
/// workload.
pub(super) fn partners(index: &Index<'_>, problem: &Root) -> Vec<ResourceRef> {
    let is_at_maximum = problem.cause == Cause::AutoscalerAtMaximum;
    if !is_at_maximum && !can_be_of_load(problem.cause) {
        return Vec::new();
    }
    let mut partners = Vec::new();
    let all = index.cluster.autoscalers.iter();
    for autoscaler in all.filter(|it| it.metadata.namespace.as_ref() == Some(&problem.resource.namespace)) {
        let Some(spec) = &autoscaler.spec else { continue };
        let (own, target) = (ResourceRef::of(&**autoscaler), &spec.scale_target_ref);
        let target = ResourceRef::new(&target.kind, &own.namespace, &target.name)
            .in_api(target.api_version.as_deref().unwrap_or_default());
        if is_at_maximum && own == problem.resource {
            partners.push(target);
        } else if target == problem.resource {
            partners.push(own);
        }
    }
    partners
}

/// Returns whether `other` stands for both problems. The one that has an incident keeps it.
pub(super) fn explains(index: &Index<'_>, other: &Root, problem: &Root) -> bool {
    let is_reported = |it: &Root| index.cluster.past.has_reported(&it.resource, it.cause);
    if problem.cause == Cause::AutoscalerAtMaximum {
        can_be_of_load(other.cause) && other.expected.is_none() && !is_reported(problem)
    } else {
        other.cause == Cause::AutoscalerAtMaximum && is_reported(other)
    }
}

/// Lets the root of an overload tell that its autoscaler is at its maximum, and raise that.
pub(super) fn add_maximum(index: &Index<'_>, root: &mut Root, effect: &Root) {
    if effect.cause != Cause::AutoscalerAtMaximum || root.resource.namespace != effect.resource.namespace {
        return;
    }
    let has_remedy = |it: &Root| it.fix.as_ref().is_some_and(|fix| !fix.remedies.is_empty());
    if !has_remedy(root) {
        // Pods that are too busy for their probes are not ready, and still need further replicas.
        let is_overloaded = matches!(root.cause, Cause::CPUOverload | Cause::TrafficOverload);
        let autoscaler = index.cluster.autoscalers.find(&effect.resource);
        if has_remedy(effect) {
            root.symptom.fix.clone_from(&effect.fix);
        } else if is_overloaded && let Some(remedy) = autoscaler.and_then(higher_maximum) {
            root.symptom.fix = effect.fix.clone().map(|fix| fix.remedies([remedy]));
        }
    }
    if root.cause != Cause::TrafficOverload {
        root.symptom.detail = join([root.detail.trim_end(), effect.detail.clone()]);
    }
}

fn can_be_of_load(cause: Cause) -> bool {
    matches!(
        cause,
        Cause::CPUOverload
            | Cause::TrafficOverload
            | Cause::SlowResponses
            | Cause::RequestsFail
            | Cause::OutOfMemory
            | Cause::ProbeFailed
            | Cause::LivenessProbeTiming
            | Cause::ReadinessProbeTiming
    )
}
