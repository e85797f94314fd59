//! Keeps an approval from covering another change than its voter has read.
//!
//! The diff of Opsdeck's own fixes never changes, because a new diff gets a new request. But others
//! can edit the plans and the requests of the ChatCLI operator, whose page sends no hash.

use super::diff::is_revision_of;
use crate::{
    approvals::vote::{NewVote, VoteError},
    fixes::requests::{ApprovalContext, plan_hash::current_hash},
    storage::stored::keys::APPROVED_HASH,
};
use opsdeck_resources::{ActionType, ApprovalRequest, ApprovalState, ReplicaSet, Typed, vocabulary::VoteChoice};
use std::borrow::Cow;

/// Refuses an approval without a hash if the change is no longer the one that was requested.
pub fn check_vote<'a>(
    vote: &NewVote,
    request: &ApprovalRequest,
    context: &ApprovalContext<'_>,
    replica_sets: impl Iterator<Item = &'a ReplicaSet>,
) -> Result<(), VoteError> {
    if vote.choice != VoteChoice::Approved || vote.plan_hash.is_some() {
        return Ok(());
    }
    // The operator runs the actions of the plan, which it has copied into the request.
    let is_plan_changed = context.plan.is_some_and(|plan| {
        (is_edited(plan) || is_newer(plan, request)) && plan.spec.actions != request.spec.requested_actions
    });
    if is_edited(request) || is_plan_changed || is_rollback_outdated(request, context, replica_sets) {
        let hash = current_hash(request, context);
        return Err(VoteError::HashRequired { hash });
    }
    Ok(())
}

/// Returns a pending request without the approvals that were given before its plan changed.
pub(crate) fn without_outdated_approvals<'a>(
    request: &'a ApprovalRequest,
    context: &ApprovalContext<'_>,
) -> Cow<'a, ApprovalRequest> {
    let is_outdated = (request.annotation(APPROVED_HASH)).is_some_and(|hash| hash != current_hash(request, context));
    if !is_outdated || request.current_state() != ApprovalState::Pending {
        return Cow::Borrowed(request);
    }
    let mut request = request.clone();
    if let Some(status) = &mut request.status {
        (status.decisions).retain(|vote| vote.decision != VoteChoice::Approved.as_str());
    }
    Cow::Owned(request)
}

/// Returns whether a deploy since the request has changed what a rollback takes back.
fn is_rollback_outdated<'a>(
    request: &ApprovalRequest,
    context: &ApprovalContext<'_>,
    mut replica_sets: impl Iterator<Item = &'a ReplicaSet>,
) -> bool {
    let Some(deployment) = context.deployment else {
        return false;
    };
    let mut actions = request.spec.requested_actions.iter();
    actions.any(|it| it.action == ActionType::RollbackDeployment)
        && replica_sets.any(|set| is_revision_of(set, deployment) && is_newer(set, request))
}

/// Only a change of the spec increases the generation.
fn is_edited(object: &impl Typed) -> bool {
    object.meta().generation > Some(1)
}

fn is_newer(object: &impl Typed, request: &ApprovalRequest) -> bool {
    (request.created()).is_some_and(|requested_at| object.created() > Some(requested_at))
}
