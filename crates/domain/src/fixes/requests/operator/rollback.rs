//! Describes the rollback of a plan.

use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::actions::{self, Undo};
use opsdeck_resources::{
    ActionType, RemediationPlan,
    approval_request::ApprovalRequestSpec,
    remediation_plan::{RemediationPlanStatus, ResourceSnapshot},
};

/// Returns `None` if nothing is known about a rollback.
pub(crate) fn describe(spec: &ApprovalRequestSpec, plan: Option<&RemediationPlan>) -> Option<Phrase> {
    let status = plan.and_then(|plan| plan.status.as_ref());
    let rolled_back = status.filter(|status| status.rollback_performed);
    let rollback = rolled_back.map(performed_rollback).or_else(|| planned_rollback(plan?));
    let mut actions = spec.requested_actions.iter();
    let irreversible = actions.find_map(|action| irreversible_action(&action.action));
    let sentences: Vec<_> = rollback.into_iter().chain(irreversible).collect();
    (!sentences.is_empty()).then(|| Phrase::join(sentences, " "))
}

fn performed_rollback(status: &RemediationPlanStatus) -> Phrase {
    match &*status.rollback_result {
        "" => "Rolled back.".into(),
        result => phrase!("Rolled back: {}.", result.trim_end_matches('.')),
    }
}

fn planned_rollback(plan: &RemediationPlan) -> Option<Phrase> {
    let status = plan.status.as_ref();
    let snapshot = status.and_then(|status| status.preflight_snapshot.as_deref());
    if let Some(state) = snapshot.and_then(describe_snapshot) {
        return Some(phrase!("Restores the state before the first action: {state}."));
    }
    let mut constraints = plan.spec.safety_constraints.iter();
    constraints
        .any(|constraint| constraint.eq_ignore_ascii_case("rollback on failure"))
        .then(|| "Rolls back on failure.".into())
}

/// Skips zeros, because the snapshot does not distinguish them from unknown values.
fn describe_snapshot(snapshot: &ResourceSnapshot) -> Option<Phrase> {
    let mut parts = Vec::new();
    match snapshot.replicas {
        0 => {}
        1 => parts.push("1 replica".into()),
        replicas => parts.push(phrase!("{replicas} replicas")),
    }
    let images = snapshot.container_images.iter();
    parts.extend(images.map(|(container, image)| phrase!("{container} {image}")));
    for (container, resources) in &snapshot.container_resources {
        let values = [
            ("memory limit", &resources.memory_limit),
            ("memory request", &resources.memory_request),
            ("CPU limit", &resources.cpu_limit),
            ("CPU request", &resources.cpu_request),
        ];
        let known = values.into_iter().filter(|(_, value)| !value.is_empty());
        parts.extend(known.map(|(name, value)| phrase!("{container} {name:tr} {value}")));
    }
    if snapshot.hpa_max_replicas > 0 {
        parts.push(phrase!(
            "autoscaler {} to {}",
            snapshot.hpa_min_replicas,
            snapshot.hpa_max_replicas
        ));
    }
    if snapshot.resource_kind == "Node" {
        let state = match snapshot.node_unschedulable {
            true => "node cordoned",
            false => "node schedulable",
        };
        parts.push(state.into());
    }
    (!parts.is_empty()).then(|| Phrase::join(parts, ", "))
}

fn irreversible_action(action: &ActionType) -> Option<Phrase> {
    match actions::find(action)?.undo {
        Undo::Impossible(reason) => Some(phrase!("{action} cannot be undone: {reason:tr}.")),
        Undo::Restores | Undo::Needless(_) => None,
    }
}
