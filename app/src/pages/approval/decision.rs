//! Panel with the votes on a request and the forms to vote.

use super::ApprovalDetails;
use crate::{
    base::access::{has_role, user_name},
    components::{
        details::{
            badge::{State, StateLabel},
            cluster_name::cluster_badge,
        },
        fixes::approval::{AUTO_APPROVER, Quorum, TimeLeft, approval_count, is_open, outcome, sign_in},
        incidents::{
            fix::{Remarks, briefing},
            object_actions::{AllowedVotes, approval_actions},
        },
        text::{
            copy::Command,
            format::plural,
            time::{Ago, DateTime},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    approval::{ApprovalItem, Vote},
};

const NO_OPERATOR: &str = "Only the ChatCLI operator runs this fix, and it is not running.";

pub(super) fn decision(details: &ApprovalDetails) -> AnyView {
    let approval = &details.approval;
    let will_never_run = details.will_never_run();
    let is_open = is_open(approval);
    let own_vote = own_vote(approval);
    let refusal = details
        .fix
        .as_ref()
        .and_then(|fix| fix.approval.as_ref()?.vote_refusal.as_deref());
    let lacks_sign_in = approval.requires_sign_in && sign_in::person_id().is_none();
    let allowed = match own_vote {
        Some(_) => AllowedVotes::None,
        None if lacks_sign_in => AllowedVotes::OnlyReject,
        None => AllowedVotes::Both,
    };
    view! {
        <section class="panel decide">
            <header>
                <h2>{tr("Decision")}</h2>
                {if is_open {
                    view! { <TimeLeft at=approval.expires_at.clone() /> }
                } else {
                    view! { <State label=StateLabel::approval(approval) /> }
                }}
            </header>
            <div class="body stack tight">
                <div>
                    <Quorum given=approval.given required=approval.required />
                    <p class="dim">{approval_count(approval)}</p>
                </div>
                {(!approval.votes.is_empty()).then(|| votes(&approval.votes))}
                {if is_open { how_to_decide(approval, own_vote, refusal) } else { result(details) }}
                {(is_open && approval.requires_sign_in && details.fix.is_none()).then(|| sign_in::notice(!details.lacks_operator))}
                {(is_open && will_never_run).then(|| view! { <p class="warn">{tr(NO_OPERATOR)}</p> })}
                // The card of a fix that Opsdeck runs has its own buttons.
                {details.fix.is_none().then(|| view! {
                    {briefing(remarks(approval), &approval.effects)}
                    {cluster_badge().filter(|_| is_open)}
                    <div id=is_open.then_some("decision") tabindex="-1">{approval_actions(approval, allowed, will_never_run)}</div>
                })}
                // Opsdeck runs a fix only after votes that it has recorded itself.
                {(is_open && details.fix.is_none() && !approval.requires_sign_in).then(|| kubectl_commands(approval))}
            </div>
        </section>
    }
}

fn votes(votes: &[Vote]) -> AnyView {
    let votes = votes.iter().map(|vote| {
        let voter = vote.voter();
        let name = match vote.approver.as_str() {
            AUTO_APPROVER => tr("The policy"),
            _ => voter.name,
        };
        let origin = match (voter.person_id, voter.creator) {
            (_, Some(creator)) => Some(tr_format!(" (counts as {})", creator)),
            (Some(_), _) => Some(tr(" (signed in)").to_owned()),
            _ => voter.typed_name.map(|name| tr_format!(" (typed name: {})", name)),
        };
        let verb = if vote.decision == "rejected" {
            tr("rejected")
        } else {
            tr("approved")
        };
        let reason = vote.reason.clone().filter(|reason| !reason.is_empty());
        view! {
            <li title=vote.approver.clone()>
                <p>
                    <b>{name.to_owned()}</b>
                    {origin}
                    {format!(" {verb} ")}
                    {vote.at.clone().map(|at| view! { <span class="faint"><Ago at=at /></span> })}
                </p>
                {vote.ignored.then(|| view! { <p class="warn">{tr("Does not count: not a signed-in person.")}</p> })}
                {reason.map(|reason| view! { <p class="dim">"“" {reason} "”"</p> })}
            </li>
        }
    });
    view! { <ul class="vote-list">{votes.collect_view()}</ul> }
}

fn result(details: &ApprovalDetails) -> AnyView {
    let approval = &details.approval;
    let state = match approval.state.as_str() {
        "" | "Pending" => "Expired:",
        state => state,
    };
    let plan = details.plan.as_ref().map(|plan| &plan.item);
    let effect = match plan.map(|plan| plan.state.as_str()) {
        _ if state != "Approved" => tr("The fix will not run."),
        Some("Executing") => tr("The fix is running."),
        Some("Verifying") => tr("The fix has run, and its result is being verified."),
        Some("Completed") => tr("The fix has run."),
        Some(_) if plan.is_some_and(|plan| plan.is_dropped()) => tr("The fix was not applied."),
        Some("Failed") => tr("The fix has failed."),
        Some("RolledBack") => tr("The fix was undone."),
        Some(_) if details.will_never_run() => tr(NO_OPERATOR),
        Some(_) => tr("The fix has not started."),
        None => "",
    };
    view! {
        <p>{format!("{} {}. {effect}", tr(state), outcome(approval))}</p>
        {approval.decided_at.clone().map(|at| view! { <p class="small"><DateTime at=at /></p> })}
    }
}

/// Returns the vote in the user's seat. An API key and a person of the same name share one.
fn own_vote(approval: &ApprovalItem) -> Option<&Vote> {
    let (name, person_id) = (user_name().to_lowercase(), sign_in::person_id());
    approval
        .votes
        .iter()
        .find(|vote| match (vote.voter().person_id, &person_id) {
            (Some(id), Some(own)) => id == own,
            (None, Some(_)) if vote.ignored => false,
            (None, Some(own)) if vote.voter().linked_id == Some(own.as_str()) => true,
            _ => vote.voter().name.to_lowercase() == name,
        })
}

fn how_to_decide(approval: &ApprovalItem, own_vote: Option<&Vote>, refusal: Option<&str>) -> AnyView {
    let is_person = sign_in::person_id().is_some();
    let rights = match own_vote.map(|vote| tr(&vote.decision)) {
        Some(decision) if is_person => tr_format!("You have {} this fix. Each person has one vote.", decision),
        Some(decision) => tr_format!("You have {} this fix. Each API key has one vote.", decision),
        None if !has_role(Role::Operator, &approval.namespace) => {
            tr("Only operators can approve or reject.").to_owned()
        }
        None if approval.requires_sign_in && !is_person => tr("You can only reject.").to_owned(),
        None => refusal.map_or(tr("You can approve or reject."), tr).to_owned(),
    };
    let needed = match approval.missing {
        ..=0 => tr("Approved, waiting for the change window.").to_owned(),
        missing => tr_format!("{} needed.", plural(missing as u64, "more approval", "more approvals")),
    };
    view! {
        <p>{needed} {tr(" One rejection is final.")}</p>
        <p class="dim">{rights}</p>
    }
}

fn kubectl_commands(approval: &ApprovalItem) -> AnyView {
    let annotate = |verb: &str| {
        format!(
            "kubectl -n {} annotate approvalrequest {} platform.chatcli.io/{verb}=\"YOUR-NAME:REASON\"",
            approval.namespace, approval.name
        )
    };
    view! {
        <details class="more">
            <summary>{tr("Approve with kubectl")}</summary>
            <div class="stack tight">
                <h3>{tr("Approve")}</h3>
                <Command text=annotate("approve") />
                <h3>{tr("Reject")}</h3>
                <Command text=annotate("reject") />
            </div>
        </details>
        {approval.plan_hash.is_some().then(|| {
            view! { <p class="faint small">{tr("If the fix changes before you vote, your vote is not counted.")}</p> }
        })}
    }
}

fn remarks(approval: &ApprovalItem) -> Remarks<'_> {
    Remarks {
        first: &approval.remarks,
        more: approval.more_remarks,
        further: &approval.further_remarks,
        routine: &approval.routine_remarks,
    }
}
