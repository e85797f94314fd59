//! Approval requests and votes.

use super::{drills, incidents::required_text};
use crate::auth::{authentication::AuthMethod, keys::Key};
use crate::rest::{
    Error,
    json::{Json, reason},
    request::ApiRequest,
};
use axum::{extract::Path, response::Response};
use http::StatusCode;
use jiff::Timestamp;
use opsdeck_api::{
    List, Single,
    approval::{ApprovalDiff, ApprovalItem},
    fix::FixState,
    phrase,
    request::VoteBody,
};
use opsdeck_domain::{
    access::{audit::AuditAction, principal::Principal},
    approvals::{
        approver,
        vote::{NewVote, VoteError},
    },
    fixes::{
        Plan,
        approval::{is_proposed_by_agent_of, own_proposal_refusal},
        requests::operator::{
            approved_diff, changed_plan,
            diff::{diff, why_not_run},
        },
        view,
        waiting::CHANGED_BY_OTHERS,
    },
    storage::object,
};
use opsdeck_resources::{ApprovalRequest, Kind, ReplicaSet, Typed as _, vocabulary::VoteChoice};
use opsdeck_store::catalog::{Snapshot, project::approval_context};
use std::time::Duration;

/// The longest wait of a vote for the approval request of a new fix.
const NEW_REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// List approval requests
#[utoipa::path(get, path = "/approvals", responses((status = 200, body = List<ApprovalItem>)))]
pub(crate) async fn list_approvals(request: ApiRequest) -> Result<Response, Error> {
    request.load_key_for_approvals().await;
    request.list_approvals().await
}

/// Get an approval request
#[utoipa::path(get, path = "/approvals/{name}", responses((status = 200, body = Single<ApprovalItem>)))]
pub(crate) async fn get_approval(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.load_key_for_approvals().await;
    request.object_with::<ApprovalRequest, _>(&name, |row, item| {
        let item = complete_item(&request, &row.object, item);
        Ok((item.clone(), item))
    })
}

fn complete_item(request: &ApiRequest, approval: &ApprovalRequest, item: &[u8]) -> Vec<u8> {
    let plans = request.app.fixes.plans(&request.snapshot());
    request
        .item_with_fix(approval, item, &plans)
        .unwrap_or_else(|| item.to_vec())
}

/// Get the changes that a request makes to its workload
///
/// After the approval, these are the changes that the last voter saw.
#[utoipa::path(get, path = "/approvals/{name}/diff", responses((status = 200, body = Single<ApprovalDiff>)))]
pub(crate) async fn get_approval_diff(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    const KINDS: [Kind; 4] = [
        Kind::ApprovalRequest,
        Kind::RemediationPlan,
        Kind::Deployment,
        Kind::ReplicaSet,
    ];
    request.app.fixes.load_key().await;
    request.conditional(&KINDS, |snapshot| {
        let approval = &request.find::<ApprovalRequest>(snapshot, &name)?.object;
        let diff = match request.fixes().of_request(approval) {
            Some(plan) => view::approval_diff(&plan.record).unwrap_or_default(),
            None if drills::experiment_of(&request, approval).is_some() => ApprovalDiff::default(),
            None if object::is_managed(&**approval) => ApprovalDiff {
                notes: vec![CHANGED_BY_OTHERS.into()],
                ..ApprovalDiff::default()
            },
            None => {
                let read = approved_diff::read(approval);
                let mut diff = read.unwrap_or_else(|| current_diff(approval, snapshot, request.now));
                if request.app.about.source == "kubernetes" && !request.app.controllers.report().operator_active {
                    let context = approval_context(approval, &snapshot.context(request.now));
                    diff.notes.extend(why_not_run(approval, &context));
                }
                diff
            }
        };
        request.json(&Single::<_, ()>::report("ApprovalDiff", diff))
    })
}

fn current_diff(approval: &ApprovalRequest, snapshot: &Snapshot, now: Timestamp) -> ApprovalDiff {
    let context = approval_context(approval, &snapshot.context(now));
    let replica_sets = snapshot.objects::<ReplicaSet>();
    diff(approval, &context, replica_sets)
}

/// Approve a request
///
/// Each person and each API key has one vote. A policy can refuse the approvals of API keys.
#[utoipa::path(post, path = "/approvals/{name}/approve", responses((status = 200, body = Single<ApprovalItem>)))]
pub(crate) async fn approve_approval(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<VoteBody>,
) -> Result<Response, Error> {
    vote(
        &request,
        request.params.get("namespace"),
        &name,
        body,
        VoteChoice::Approved,
    )
    .await
}

/// Reject a request
///
/// Each person and each API key has one vote.
#[utoipa::path(post, path = "/approvals/{name}/reject", responses((status = 200, body = Single<ApprovalItem>)))]
pub(crate) async fn reject_approval(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<VoteBody>,
) -> Result<Response, Error> {
    // A browser accepts spaces in a required field. A program may reject without a reason.
    if request.confirmation.is_wanted()
        && let Some(reason) = &body.reason
    {
        required_text("reason", reason)?;
    }
    vote(
        &request,
        request.params.get("namespace"),
        &name,
        body,
        VoteChoice::Rejected,
    )
    .await
}

pub(super) async fn vote(
    request: &ApiRequest,
    namespace: Option<&str>,
    name: &str,
    body: VoteBody,
    choice: VoteChoice,
) -> Result<Response, Error> {
    if request.caller.is_agent {
        return Err(VoteError::AgentCredentials.into());
    }
    let key = request.own_key();
    let typed_name = body.approver.as_deref().or(key.as_ref().and_then(Key::name));
    let (typed_name, voter) = (typed_name.unwrap_or_default(), &request.caller.principal);
    let approver = match choice {
        VoteChoice::Approved => approver::of_approval(typed_name, voter),
        // A rejection fills no quorum, so each key has its own.
        _ => approver::of_vote(typed_name, voter),
    };
    let mut vote = NewVote {
        choice,
        reason: reason(body.reason.as_deref())?,
        approver: approver.map_err(|message| Error::invalid("approver", message))?,
        plan_hash: body.plan_hash,
    };
    request.app.fixes.load_key().await;
    wait_for_new_request(request, namespace, name).await?;
    let shown = request.find_for_write_in::<ApprovalRequest>(namespace, name)?;
    request
        .app
        .credentials(shown.namespace())
        .mask_repeats(&mut vote.reason);
    match request.fixes().of_request(&shown) {
        Some(plan) => return vote_on_fix(request, plan, &shown, &vote).await,
        None if object::is_managed(&*shown) => {
            let experiment = drills::experiment_of(request, &shown);
            let experiment = experiment.ok_or_else(|| Error::not_possible(CHANGED_BY_OTHERS))?;
            return drills::vote(request, experiment, shown, vote).await;
        }
        None => {}
    }
    // The policy and the stored diff must not depend on the voter.
    let catalog = request.unrestricted_catalog().clone();
    let rule = move |approval: &ApprovalRequest, now| {
        let snapshot = catalog.snapshot();
        let context = approval_context(approval, &snapshot.context(now));
        let write = context.record(&vote, approval, now)?;
        changed_plan::check_vote(&vote, approval, &context, snapshot.objects::<ReplicaSet>())?;
        Ok(match vote.choice {
            VoteChoice::Approved => {
                approved_diff::store(write, approval, &context, &current_diff(approval, &snapshot, now))
            }
            _ => write,
        })
    };
    let approval = request.update_object(shown, AuditAction::ApprovalVoted, rule).await?;
    Ok(request.write_response(&*approval))
}

/// Waits for a missing approval request that a waiting fix names, and returns 409 if none is stored
/// in time. The controller creates the request after the fix, so a voter can see the fix first.
async fn wait_for_new_request(request: &ApiRequest, namespace: Option<&str>, name: &str) -> Result<(), Error> {
    let is_missing = request
        .find_for_write_in::<ApprovalRequest>(namespace, name)
        .is_err_and(|error| error.status() == StatusCode::NOT_FOUND);
    if !is_missing {
        return Ok(());
    }
    let plans = request.app.fixes.plans(&request.snapshot());
    let waiting = plans.iter().find(|plan| {
        plan.record.state() == FixState::WaitingForApproval
            && namespace.is_none_or(|wanted| wanted == plan.object.namespace())
            && plan.record.approval.as_ref().is_some_and(|it| it.request == name)
    });
    let Some(plan) = waiting else {
        return Ok(());
    };
    request.require_role_for_fix(plan)?;
    let namespace = plan.object.namespace();
    let find = |snapshot: &Snapshot| snapshot.table::<ApprovalRequest>().get(namespace, name).map(drop);
    let stored = request.wait_for(NEW_REQUEST_TIMEOUT, find).await;
    stored.ok_or_else(|| {
        Error::not_possible(phrase!(
            "the approval request of this fix is not stored yet; try again in a moment"
        ))
    })
}

async fn vote_on_fix(
    request: &ApiRequest,
    plan: Plan,
    shown: &ApprovalRequest,
    vote: &NewVote,
) -> Result<Response, Error> {
    request.require_role_for_fix(&plan)?;
    if vote.choice == VoteChoice::Approved {
        if plan.record.changes_quota() {
            request.require_role_in("")?;
        }
        // The agent may have this token, but it has no browser session.
        if request.caller.via == AuthMethod::Token && is_proposed_by_agent_of(&plan.record, &vote.approver) {
            return Err(VoteError::AgentCredentials.into());
        }
        for creator in request.own_key().into_iter().flat_map(|key| key.created_by) {
            let creator = approver::of_principal(&Principal::key(creator));
            if let Some(refusal) = own_proposal_refusal(&plan.record, &creator) {
                let own = own_proposal_refusal(&plan.record, &vote.approver);
                return Err(own.unwrap_or(refusal).into());
            }
        }
    }
    let approval = request.fixes().vote(plan, shown, vote).await?;
    let item = complete_item(request, &approval, &request.item(&*approval));
    Ok(request.write_response_with(&*approval, &item))
}
