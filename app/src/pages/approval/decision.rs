//! Panel with the votes on a request and the forms to vote.

use crate::{
    Session,
    components::{
        approval::{AUTO_APPROVER, Quorum, TimeLeft, approval_count, is_open, outcome},
        badge::{State, StateLabel},
        copy::Command,
        form::current_user,
        format::plural,
        object_actions::approval_actions,
        time::{Ago, DateTime},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    approval::{ApprovalItem, Vote},
};

pub(super) fn decision(approval: &ApprovalItem) -> AnyView {
    let is_open = is_open(approval);
    let own_vote = own_vote(approval);
    view! {
        <section class="panel decide">
            <header>
                <h2>{tr("Decision")}</h2>
                {if is_open {
                    view! { <TimeLeft at=approval.expires_at.clone() /> }
                } else {
                    view! { <State label=StateLabel::approval(&approval.state, approval.expired) /> }
                }}
            </header>
            <div class="body stack tight">
                <div>
                    <Quorum given=approval.given required=approval.required />
                    <p class="dim">{approval_count(approval)}</p>
                </div>
                {(!approval.votes.is_empty()).then(|| votes(&approval.votes))}
                {if is_open { how_to_decide(approval, own_vote) } else { result(approval) }}
                {approval_actions(approval, own_vote.is_some())}
                {is_open.then(|| kubectl_commands(approval))}
            </div>
        </section>
    }
}

fn votes(votes: &[Vote]) -> AnyView {
    let votes = votes.iter().map(|vote| {
        let name = match vote.approver.as_str() {
            AUTO_APPROVER => tr("The policy"),
            _ => vote.voter(),
        };
        let typed_name = vote.typed_name().map(|name| tr_format!(" (typed name: {})", name));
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
                    {typed_name}
                    {format!(" {verb} ")}
                    {vote.at.clone().map(|at| view! { <span class="faint"><Ago at=at /></span> })}
                </p>
                {reason.map(|reason| view! { <p class="dim">"“" {reason} "”"</p> })}
            </li>
        }
    });
    view! { <ul class="vote-list">{votes.collect_view()}</ul> }
}

fn result(approval: &ApprovalItem) -> AnyView {
    let state = match approval.state.as_str() {
        "" | "Pending" => "Expired:",
        state => state,
    };
    let effect = match state {
        "Approved" => tr("The plan will run."),
        _ => tr("The plan will not run."),
    };
    view! {
        <p>{format!("{} {}. {effect}", tr(state), outcome(approval))}</p>
        {approval.decided_at.clone().map(|at| view! { <p class="small"><DateTime at=at /></p> })}
    }
}

/// Returns the vote that was made with the current API key.
fn own_vote(approval: &ApprovalItem) -> Option<&Vote> {
    let identity = current_user().0.to_lowercase();
    let mut votes = approval.votes.iter();
    votes.find(|vote| vote.voter().to_lowercase() == identity)
}

fn how_to_decide(approval: &ApprovalItem, own_vote: Option<&Vote>) -> AnyView {
    let session = expect_context::<RwSignal<Session>>().get_untracked().ok();
    let role = session.and_then(|session| session.role.parse::<Role>().ok());
    let rights = match own_vote {
        Some(vote) => tr_format!(
            "You have {} this request. Each API key has one vote.",
            tr(&vote.decision)
        ),
        None if role >= Some(Role::Operator) => tr("You can approve or reject.").to_owned(),
        None => tr("Viewers can't approve or reject.").to_owned(),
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
            view! { <p class="faint small">{tr("If the plan changes before you vote, your vote is not counted.")}</p> }
        })}
    }
}
