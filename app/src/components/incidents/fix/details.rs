//! The texts and the diff of a fix.

use super::{
    briefing::{Remarks, briefing},
    state::{is_open, is_revert},
};
use crate::{
    components::{
        details::{
            diff::short_diff,
            field::{fact_list, non_empty, plain},
            figures::collapsed,
        },
        fixes::approval::TimeLeft,
        text::{
            copy::{Command, with_code},
            format::{capitalize, join_names, plural},
            link::object_href,
            time::{Ago, Until},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    fix::{Fix, FixApproval, FixOperation, FixState, Suggester, WAITS_FOR_APPROVAL},
    remark::EffectKind,
};

/// Shows the diff as it was approved, its consequences, and the progress.
pub(super) fn details(fix: &Fix) -> AnyView {
    let until = (fix.until.as_ref()).map(|at| view! { {tr(" Time left: ")} <Until at=at passed=tr("a moment") /> });
    let is_manual = matches!(fix.state, FixState::Suggested | FixState::Refused);
    let message = non_empty(&fix.message).filter(|text| *text != tr(WAITS_FOR_APPROVAL));
    view! {
        <div class="body stack tight">
            {preview(fix)} {facts(fix).0} {is_manual.then(|| commands(fix))}
            {message.map(|message| view! { <p class="message">{with_code(message)} {until}</p> })}
        </div>
    }
}

/// Renders what matters at another step, folded. `links` join it.
pub(super) fn further_details(fix: &Fix, links: Option<AnyView>) -> AnyView {
    let is_waiting = matches!(fix.state, FixState::WaitingForApproval | FixState::Approved);
    let past_briefing = (!is_ahead(fix)).then(|| own_briefing(fix));
    let more = view! { <div class="stack tight">{past_briefing} {facts(fix).1} {is_waiting.then(|| commands(fix))} {links}</div> };
    collapsed(tr("Details and alternatives"), more)
}

/// Renders all that an approver must read: the diff, the warnings, the remarks and the impact.
pub(crate) fn preview(fix: &Fix) -> AnyView {
    let suggested = fix.suggested_by.map(|suggester| match suggester {
        Suggester::Model => tr("A model suggested this fix. It can be wrong, or misled by a log: decide by the diff."),
        Suggester::Agent => {
            tr("An agent proposed this fix and wrote its reason. Nobody has verified that text: decide by the diff.")
        }
    });
    let is_unchecked = !fix.operations.is_empty() && !fix.checked_by_server && !is_revert(fix);
    let unchecked = is_unchecked.then(|| tr("This diff is not from a dry run, so it lacks defaults and webhooks."));
    let warnings = fix.warnings.iter().chain(fix.gitops.iter().map(|it| &it.warning));
    let mut warnings: Vec<_> = warnings.filter(|warning| !warning.is_empty()).collect();
    warnings.dedup();
    view! {
        {suggested.map(|text| view! { <p class="warn">{text}</p> })}
        {(!is_from_rules(fix)).then(|| view! { <p class="dim pre reason">{fix.reason.clone()}</p> })}
        {fix.operations.iter().map(|item| operation(item, fix.operations.len() > 1)).collect_view()}
        {(!fix.undo_operations.is_empty()).then(|| view! { <h3 class="operation">{tr("Automatic undo")}</h3> })}
        {fix.undo_operations.iter().map(|item| operation(item, true)).collect_view()}
        {unchecked.map(|text| view! { <p class="faint small">{text}</p> })}
        {warnings.into_iter().map(|text| view! { <p class="warn">{text.clone()}</p> }).collect_view()}
        {is_ahead(fix).then(|| own_briefing(fix))}
    }
}

fn is_ahead(fix: &Fix) -> bool {
    fix.applied_at.is_none() && fix.ended_at.is_none()
}

fn own_briefing(fix: &Fix) -> AnyView {
    let remarks = Remarks {
        first: &fix.remarks,
        more: fix.more_remarks,
        further: &fix.further_remarks,
        routine: &fix.routine_remarks,
    };
    briefing(remarks, &fix.effects)
}

/// The reason for such a fix repeats the cause of its incident.
fn is_from_rules(fix: &Fix) -> bool {
    fix.proposed_by == "opsdeck" && fix.suggested_by.is_none()
}

fn operation(operation: &FixOperation, has_title: bool) -> AnyView {
    let done = (operation.applied).then(|| view! { " " <span class="tag">{tr("done")}</span> });
    let title = (has_title || operation.diff.is_empty())
        .then(|| view! { <h3 class="operation">{operation.title.clone()} {done}</h3> });
    let output = (operation.output.clone()).map(|output| view! { <pre class="diff"><span>{output}</span></pre> });
    view! { {title} {short_diff(&operation.diff)} {output} }
}

/// Returns the facts that matter at the present step, and the others.
fn facts(fix: &Fix) -> (AnyView, AnyView) {
    use FixState::{Approved, Suggested, Verifying, WaitingForApproval};
    let text = |text: &Option<String>| plain(text.as_ref()?);
    let time = |at: &Option<String>| at.as_ref().map(|at| view! { <Ago at=at /> });
    let pull_request = fix.gitops.as_ref().and_then(|gitops| {
        let url = gitops.pull_request_url.as_ref().filter(|url| url.starts_with("http"));
        let link = url.map(|url| view! { <a class="go" href=url.clone() rel="external noreferrer">{url.clone()}</a> });
        link.or_else(|| text(&gitops.pull_request_refusal))
    });
    let proposed = view! { {tr("by ")} {fix.proposed_by.clone()} ", " {time(&fix.proposed_at)} };
    let is_ahead = matches!(fix.state, Suggested | WaitingForApproval | Approved);
    let stops_workload = fix
        .actions
        .iter()
        .any(|it| it.params.get("replicas").is_some_and(|count| count == "0"));
    let is_undone = is_ahead && !stops_workload && is_open(fix) && fix.reversible && fix.gitops.is_none();
    // The last condition is about the problem itself.
    let proof = fix.success.split_last();
    let undo = is_undone.then(|| tr("If the fix fails, Opsdeck undoes it."));
    let next_steps = Vec::from_iter(proof.map(|it| it.0.as_str()).into_iter().chain(undo)).join(" ");
    let has_quorum = is_open(fix) && fix.approval.iter().any(|it| it.required_approvers > 1);
    let has_pod_effect = fix
        .effects
        .iter()
        .any(|it| matches!(it.kind, EffectKind::Downtime | EffectKind::EndedPods));
    let (mut shown, mut folded) = (Vec::new(), Vec::new());
    for (label, value, is_shown) in [
        (tr("Reason"), plain(&fix.reason).filter(|_| is_from_rules(fix)), false),
        (tr("Effect"), text(&fix.availability), is_ahead && !has_pod_effect),
        (tr("Risk"), plain(&capitalize(tr(&fix.risk))), fix.risk == "high"),
        (tr("Then"), plain(&next_steps), is_ahead || fix.state == Verifying),
        (tr("Further checks"), proof.and_then(|it| plain(&it.1.join(" "))), false),
        (tr("Undo"), plain(&fix.undo), is_ahead && !is_undone),
        (tr("History"), text(&fix.history), is_ahead),
        (tr("Pull request"), pull_request, true),
        (tr("Proposed"), Some(proposed), !is_from_rules(fix)),
        (tr("Votes"), fix.approval.as_ref().map(|it| votes(fix, it)), has_quorum),
        (tr("Applied"), time(&fix.applied_at), false),
        (tr("Ended"), time(&fix.ended_at), false),
    ] {
        (if is_shown { &mut shown } else { &mut folded }).push((label, value));
    }
    (fact_list("facts", shown), fact_list("facts", folded))
}

/// Links to the page of the fix: "1 of 2 approvals: sre-mira".
fn votes(fix: &Fix, approval: &FixApproval) -> AnyView {
    // A created key must not pass for a colleague of its name.
    let describe = |name: &String| match approval.key_creators.get(name) {
        Some(creator) => tr_format!("{} (key of {})", name, creator),
        None => name.clone(),
    };
    let names: Vec<String> = approval.approved_by.iter().map(describe).collect();
    let voters: Vec<_> = names.iter().map(String::as_str).collect();
    let required = plural(approval.required_approvers.max(0) as u64, "approval", "approvals");
    view! {
        <a class="go" href=object_href("/approvals", &fix.namespace, &approval.name)>
            {tr_format!("{} of {}", voters.len(), required)}
        </a>
        {(!voters.is_empty()).then(|| format!(": {}", join_names(&voters)))}
        {(fix.state == FixState::WaitingForApproval).then(|| view! { ". " <TimeLeft at=approval.expires_at.clone() /> })}
    }
}

/// Shows the commands that make the same change.
fn commands(fix: &Fix) -> Option<AnyView> {
    let commands = fix.commands.iter().map(|command| view! { <Command text=command /> });
    (!fix.commands.is_empty())
        .then(|| view! { <h3 class="label">{tr("Run it yourself")}</h3> {commands.collect_view()} })
}
