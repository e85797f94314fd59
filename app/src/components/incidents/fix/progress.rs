//! The short form of a fix, for another team that waits for it.

use super::details::details;
use crate::{
    base::access::is_colleague,
    components::{details::figures::collapsed, text::format::join_names},
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::fix::{Fix, FixState};

/// Returns None for the people of the fix's namespace, and for a fix that has left the usual way.
pub(super) fn for_colleague(fix: &Fix) -> Option<AnyView> {
    let reached = match fix.state {
        _ if !is_colleague(&fix.namespace) || fix.undoes.is_some() => return None,
        FixState::WaitingForApproval => 1,
        FixState::Approved | FixState::Applying => 2,
        FixState::Verifying => 3,
        FixState::Fixed => 4,
        _ => return None,
    };
    let approval = fix.approval.as_ref()?;
    let voters: Vec<_> = approval.approved_by.iter().map(String::as_str).collect();
    let labels = [
        tr("Proposed").to_owned(),
        tr_format!("{} of {} approvals", voters.len(), approval.required_approvers),
        tr("Applied").to_owned(),
        tr("Recovered").to_owned(),
    ];
    let mut steps = Vec::new();
    for (index, label) in labels.into_iter().enumerate() {
        let class = if index < reached { "done" } else { "" };
        steps.push(view! { <li class=class aria-current=(index == reached).then_some("step")>{label}</li> });
    }
    let waiting = (reached == 1).then(|| {
        view! { <p>{tr("Waiting for approval.")} " " <b>{tr_format!("Only {} can approve.", fix.namespace)}</b></p> }
    });
    let votes =
        (!voters.is_empty()).then(|| view! { <p class="dim">{tr_format!("Approved by {}", join_names(&voters))}</p> });
    Some(view! {
        <div class="body stack tight">
            {waiting} {votes} <ol class="fix-steps">{steps}</ol> {collapsed(tr("View diff"), details(fix))}
        </div>
    })
}
