//! The effect of an approval request on its workload: changed fields, availability, and how to undo
//! the change.

mod workload;

use crate::{fixes::requests::ApprovalContext, masking, storage::wire};
use opsdeck_api::{
    Phrase,
    approval::{ApprovalDiff, LineChange},
};
use opsdeck_remediation::{self as remediation, ObjectRef, availability, commands, manager, revisions::Revisions};
use opsdeck_resources::{
    ApprovalRequest, ApprovalState, Deployment, ReplicaSet, Typed as _, remediation_plan::RemediationPlanStatus,
};
use serde_json::{Value, json};

const NOT_RUN: &str = "Opsdeck did not make this request, and the ChatCLI operator does not run. An approval changes \
                       nothing in the cluster. Propose a fix on the page of the incident instead.";

/// Returns the changes of the requested actions. `replica_sets` may include ReplicaSets of other
/// workloads, which are ignored.
pub fn diff<'a>(
    request: &ApprovalRequest,
    context: &ApprovalContext<'_>,
    replica_sets: impl Iterator<Item = &'a ReplicaSet>,
) -> ApprovalDiff {
    let mut diff = ApprovalDiff {
        workload: context.target().map(wire::resource),
        managed_by: context
            .deployment
            .and_then(|deployment| manager::of(&json!(deployment.whole().metadata)))
            .map(|manager| manager.phrases.get(&manager.warning)),
        ..ApprovalDiff::default()
    };
    if matches!(
        request.current_state(),
        ApprovalState::Rejected | ApprovalState::Expired
    ) {
        diff.notes.push("The fix will not run, so nothing changes.".into());
        return diff;
    }
    let plan = context.plan.and_then(|plan| plan.status.as_ref());
    // After the plan has started, the Deployment no longer shows the state before the change.
    let deployment = context.deployment.filter(|_| !has_started(plan));
    let revisions = deployment.map_or_else(Revisions::default, |deployment| {
        workload::revisions(deployment, replica_sets)
    });
    let before = match deployment {
        Some(deployment) => workload::of_deployment(deployment),
        None => snapshot(plan).unwrap_or_default(),
    };
    let mut after = before.clone();
    for action in &request.spec.requested_actions {
        diff.notes.extend(workload::apply(&mut after, action, &revisions).err());
    }
    let [old, new] = workload::shown(&before, &after);
    let credentials = masking::Credentials::of([&before, &after]);
    diff.lines = remediation::diff::lines(&old, &new, |version| credentials.mask_json(version));
    if diff.lines.iter().all(|line| line.change == LineChange::Unchanged) {
        diff.lines.clear();
    } else if let Some(deployment) = deployment {
        diff.availability = availability::describe(&before, &after);
        diff.undo = undo_commands(deployment, &old, &new);
    } else if before.is_null() {
        let reason = match has_started(plan) {
            true => "The previous values are unknown, because the fix has started already.",
            false => "The current values are unknown, because the workload cannot be read.",
        };
        diff.notes.push(reason.into());
    }
    diff
}

pub(super) fn is_revision_of(set: &ReplicaSet, deployment: &Deployment) -> bool {
    let mut owners = set.metadata.owner_references.iter().flatten();
    set.namespace() == deployment.namespace()
        && owners.any(|owner| owner.kind == "Deployment" && owner.name == deployment.name())
}

/// Returns the note for a request whose plan has not started, while no operator runs.
pub fn why_not_run(request: &ApprovalRequest, context: &ApprovalContext<'_>) -> Option<Phrase> {
    let is_open = matches!(
        request.current_state(),
        ApprovalState::Pending | ApprovalState::Approved
    );
    (is_open && !has_started(context.plan.and_then(|plan| plan.status.as_ref()))).then(|| NOT_RUN.into())
}

fn has_started(plan: Option<&RemediationPlanStatus>) -> bool {
    plan.is_some_and(|plan| plan.started_at.is_some())
}

/// Returns the workload before the first action, as the operator has recorded it.
fn snapshot(plan: Option<&RemediationPlanStatus>) -> Option<Value> {
    plan?.preflight_snapshot.as_deref().map(workload::of_snapshot)
}

fn undo_commands(deployment: &Deployment, before: &Value, after: &Value) -> Vec<String> {
    let object = ObjectRef::new("Deployment", deployment.namespace(), deployment.name());
    let revision = before["revision"]
        .as_i64()
        .filter(|_| workload::has_new_template(before, after));
    let replicas = before["replicas"]
        .as_i64()
        .filter(|replicas| after["replicas"] != *replicas);
    let rollback = revision.map(|revision| commands::rollback(&object, revision));
    let scale = replicas.map(|replicas| commands::scale(&object, replicas));
    rollback.into_iter().chain(scale).collect()
}

#[cfg(test)]
mod tests;
