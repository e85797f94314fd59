//! The operations on a fix.

use super::state::{is_revert, state};
use crate::{
    access::{has_role, user_name},
    components::{
        approval::sign_in,
        cluster_name::cluster_badge,
        field::{is_true, list, text},
        form::{Form, FormField, ObjectRef, Operation, PLAN_HASH, operation_forms},
        link::{api_href, object_href, object_path},
        object_actions::required_text,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, Role, fix::FixState, incident::IncidentItem};
use serde_json::Value;

pub(super) fn buttons(fix: &Value) -> AnyView {
    let (namespace, name) = (text(fix, "/namespace"), text(fix, "/name"));
    let is_proposal = matches!(state(fix), FixState::Suggested | FixState::WaitingForApproval);
    // Helm reverts a direct fix only with the next upgrade.
    let is_reverted = !matches!(text(fix, "/gitops/tool"), "" | "Helm");
    let has_pull_request = is_proposal && is_true(fix, "/gitops/canOpenPullRequest");
    let has_patch = is_proposal && !is_revert(fix);
    // After a failed attempt, people can try again or take the patch.
    let patch = (has_patch && !text(fix, "/gitops/pullRequestRefusal").is_empty()).then(|| {
        let href = api_href(&object_path("/remediations", namespace, name, "/patch"));
        view! { <a class=if is_reverted { "btn go" } else { "btn" } href=href rel="external" download>{tr("Download patch")}</a> }
    });
    let class = if is_reverted { "go" } else { "" };
    let operations = vec![
        Operation::with_values("pull-request", "Open pull request", class, Vec::new()).filter(|_| has_pull_request),
        Operation::one_click("undo", "Undo").filter(|_| is_true(fix, "/canUndo")),
        Operation::one_click("runbook", "Save as runbook").filter(|_| is_true(fix, "/canSaveAsRunbook")),
    ];
    view! {
        <div class="buttons">
            <a class="subject" href="#fix">{text(fix, "/title").to_owned()}</a>
            {cluster_badge().filter(|_| state(fix) == FixState::WaitingForApproval)}
            {patch}
            {operation_forms(ObjectRef::new("/remediations", namespace, name), "", operations)}
            {fix["approval"].is_object().then(|| vote_forms(fix, is_reverted))}
        </div>
    }
}

fn vote_forms(fix: &Value, is_reverted: bool) -> AnyView {
    let request = ObjectRef::new("/approvals", text(fix, "/namespace"), text(fix, "/approval/name"));
    let may_write = has_role(Role::Operator, text(fix, "/namespace"));
    let is_waiting = state(fix) == FixState::WaitingForApproval;
    let refusal =
        Some(text(fix, "/approval/voteRefusal")).filter(|reason| is_waiting && may_write && !reason.is_empty());
    let can_vote = is_waiting && refusal.is_none();
    let requires_sign_in = is_waiting && is_true(fix, "/approval/requiresSignIn");
    let may_approve = !requires_sign_in || sign_in::person_id().is_some();
    let vote = vec![
        FormField::hidden("approver", &user_name()),
        FormField::hidden(PLAN_HASH, text(fix, "/approval/planHash")),
    ];
    let reject = Form {
        consequence: view! { <p>{tr_format!("“{}” will not run. One rejection is final.", text(fix, "/title"))}</p> },
        fields: [vote.clone(), vec![required_text("reason", "Reason")]].concat(),
        button: tr("Reject fix").into(),
    };
    let (label, class) = match is_reverted {
        true => ("Approve direct fix", ""),
        false => ("Approve", "go"),
    };
    // An agent can replace the fix on the page just before a click. That closes an open form.
    let approve = if text(fix, "/suggestedBy") == "agent" {
        let question = tr_format!(
            "An agent has proposed “{}”. Is this the fix that you have read?",
            text(fix, "/title")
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
        Operation::with_form("reject", "Reject", "no", reject).filter(|_| can_vote),
    ];
    let permission = if is_waiting { tr("approve fixes") } else { "" };
    view! {
        {refusal.map(|reason| view! { <p class="dim">{tr(reason).to_owned()}</p> })}
        {requires_sign_in.then(|| sign_in::notice(false))}
        {operation_forms(request, permission, operations)}
    }
}

/// Links to the page that proposes a fix. None if the role of the user does not allow that.
pub(super) fn editor_links(incident: &IncidentItem, fixes: &Value, current: Option<&Value>) -> Option<AnyView> {
    if !has_role(Role::Operator, &incident.namespace) {
        return None;
    }
    let editor = object_href("/incidents", &incident.namespace, &incident.name) + "/fix";
    let link = |href: String, label: String| view! { <a class="go" href=href rel="external">{label}</a> };
    let change = current.filter(|fix| !list(fix, "/actions").is_empty()).map(|fix| {
        let href = Query::default().with("from", text(fix, "/name")).on(&editor);
        link(href, tr("Change values").into())
    });
    let runbooks = list(fixes, "/runbooks").iter().filter_map(Value::as_str);
    let runbooks = runbooks.map(|name| link(format!("{editor}#runbooks"), tr_format!("Runbook {}", name)));
    let propose = match current {
        Some(_) => tr("Propose another fix"),
        None => tr("Propose a fix"),
    };
    Some(view! { <p class="links">{change} {link(editor.clone(), propose.into())} {runbooks.collect_view()}</p> })
}
