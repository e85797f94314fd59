//! The operations on a fix.

use super::state::is_revert;
use crate::{
    base::access::{has_role, user_name},
    components::{
        details::cluster_name::cluster_badge,
        fixes::approval::sign_in,
        form::{Form, FormField, ObjectRef, Operation, PLAN_HASH, operation_forms},
        incidents::object_actions::required_text,
        text::link::{api_href, object_href, object_path},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    fix::{Fix, FixApproval, FixState, IncidentFixes, Suggester},
    incident::IncidentItem,
};

/// `is_current` makes the buttons of a waiting fix the target of the skip link. `reason` precedes
/// the button that approves, and `details` follow the buttons.
pub(super) fn buttons(fix: &Fix, is_current: bool, reason: Option<FormField>, details: AnyView) -> AnyView {
    let (namespace, name) = (fix.namespace.as_str(), fix.name.as_str());
    let is_proposal = matches!(fix.state, FixState::Suggested | FixState::WaitingForApproval);
    let gitops = fix.gitops.clone().unwrap_or_default();
    // Helm reverts a direct fix only with the next upgrade.
    let is_reverted = !matches!(gitops.tool.as_str(), "" | "Helm");
    let has_pull_request = is_proposal && gitops.can_open_pull_request;
    let has_patch = is_proposal && !is_revert(fix);
    // After a failed attempt, people can try again or take the patch.
    let patch = (has_patch && gitops.pull_request_refusal.is_some()).then(|| {
        let href = api_href(&object_path("/remediations", namespace, name, "/patch"));
        view! { <a class=if is_reverted { "btn go" } else { "btn" } href=href rel="external" download>{tr("Download patch")}</a> }
    });
    let undo = fix.pending_undo.as_ref().map(|undo| {
        view! { <a class="btn go" href=object_href("/remediations", namespace, undo)>{tr("Review the undo")}</a> }
    });
    let class = if is_reverted { "go" } else { "" };
    let operations = vec![
        Operation::with_values("pull-request", "Open pull request", class, Vec::new()).filter(|_| has_pull_request),
        Operation::one_click("undo", "Undo").filter(|_| fix.can_undo),
        Operation::one_click("runbook", "Save as runbook").filter(|_| fix.can_save_as_runbook),
    ];
    view! {
        <div class="buttons" id=(is_current && is_proposal).then_some("decision") tabindex="-1">
            {cluster_badge().filter(|_| fix.state == FixState::WaitingForApproval)}
            {patch} {undo}
            {operation_forms(ObjectRef::new("/remediations", namespace, name), "", operations)}
            {fix.approval.as_ref().map(|approval| vote_forms(fix, approval, is_reverted, reason))}
            {details}
        </div>
    }
}

fn vote_forms(fix: &Fix, approval: &FixApproval, is_reverted: bool, reason: Option<FormField>) -> AnyView {
    let request = ObjectRef::new("/approvals", fix.namespace.as_str(), approval.name.as_str());
    let may_write = has_role(Role::Operator, fix.namespace.as_str());
    let is_waiting = fix.state == FixState::WaitingForApproval;
    let refusal = approval.vote_refusal.as_ref().filter(|_| is_waiting && may_write);
    let can_vote = is_waiting && refusal.is_none();
    // A proposer who may not approve can still reject.
    let can_reject = can_vote || (is_waiting && !approval.approved_by.contains(&user_name()));
    let requires_sign_in = is_waiting && approval.requires_sign_in;
    let may_approve = !requires_sign_in || sign_in::person_id().is_some();
    let mut vote = vec![
        FormField::hidden("approver", &user_name()),
        FormField::hidden(PLAN_HASH, approval.plan_hash.as_str()),
    ];
    let reject = Form {
        consequence: view! { <p>{tr_format!("“{}” will not run. One rejection is final.", fix.title.as_str())}</p> },
        fields: [vote.clone(), vec![required_text("reason", "Reason")]].concat(),
        button: tr("Reject fix").into(),
    };
    vote.extend(reason);
    let (label, class) = match is_reverted {
        true => ("Approve direct fix", ""),
        false => ("Approve", "go"),
    };
    // An agent can replace the fix on the page just before a click. That closes an open form.
    let approve = if fix.suggested_by == Some(Suggester::Agent) {
        let question = tr_format!(
            "An agent has proposed “{}”. Is this the fix that you have read?",
            fix.title.as_str()
        );
        let form = Form {
            consequence: view! { <p>{question}</p> },
            fields: vote,
            button: tr("Yes, approve").into(),
        };
        Operation::with_form("approve", label, class, form)
    } else {
        Operation::with_values("approve", label, class, vote)
    };
    let operations = vec![
        approve.filter(|_| can_vote && may_approve),
        Operation::with_form("reject", "Reject", "no", reject).filter(|_| can_reject),
    ];
    let permission = if is_waiting { tr("approve fixes") } else { "" };
    view! {
        {refusal.map(|reason| view! { <p class="dim">{tr(reason).to_owned()}</p> })}
        {requires_sign_in.then(|| sign_in::notice(false))}
        {operation_forms(request, permission, operations)}
    }
}

/// Links to the page that proposes a fix. None if the role of the user does not allow that.
pub(super) fn editor_links(incident: &IncidentItem, fixes: &IncidentFixes, current: Option<&Fix>) -> Option<AnyView> {
    if !has_role(Role::Operator, &incident.namespace) {
        return None;
    }
    let editor = object_href("/incidents", &incident.namespace, &incident.name) + "/fix";
    let link = |href: String, label: String| view! { <a class="go" href=href rel="external">{label}</a> };
    let change = current.filter(|fix| !fix.actions.is_empty()).map(|fix| {
        let href = Query::default().with("from", fix.name.as_str()).on(&editor);
        link(href, tr("Change values").into())
    });
    let runbooks =
        (fixes.runbooks.iter()).map(|name| link(format!("{editor}#runbooks"), tr_format!("Runbook {}", name)));
    let propose = match current {
        Some(_) => tr("Propose another fix"),
        None => tr("Propose a fix"),
    };
    Some(view! { <p class="links">{change} {link(editor.clone(), propose.into())} {runbooks.collect_view()}</p> })
}
