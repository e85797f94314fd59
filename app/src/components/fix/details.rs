//! The texts and the diff of a fix.

use super::state::{is_revert, state, track};
use crate::{
    components::{
        approval::TimeLeft,
        copy::{Command, with_code},
        diff::diff_view,
        field::{count, fact_list, is_true, list, parse, text},
        format::{join_names, plural},
        link::object_href,
        time::{Ago, Until},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::fix::FixState;
use serde_json::Value;

/// Shows the title, the reason and the progress.
pub(crate) fn summary(fix: &Value) -> AnyView {
    let until = non_empty(fix, "/until").map(|at| view! { {tr(" Time left: ")} <Until at=at passed=tr("a moment") /> });
    let suggested = match text(fix, "/suggestedBy") {
        "model" => Some(tr(
            "A model suggested this fix. It can be wrong, or misled by a log: decide by the diff.",
        )),
        "agent" => Some(tr(
            "An agent proposed this fix and wrote its reason. Nobody has verified that text: decide by the diff.",
        )),
        _ => None,
    };
    view! {
        <div class="body stack tight">
            {suggested.map(|text| view! { <p class="warn">{text}</p> })}
            <div>
                <h3 class="what">{non_empty(fix, "/title")}</h3>
                <p class="dim pre">{non_empty(fix, "/reason")}</p>
            </div>
            {track(fix)}
            {non_empty(fix, "/message").map(|message| view! { <p class="message">{with_code(&message)} {until}</p> })}
        </div>
    }
}

/// Shows the diff as it was approved, and its consequences.
pub(crate) fn changes(fix: &Value) -> AnyView {
    let operations = list(fix, "/operations");
    let undo = list(fix, "/undoOperations");
    let is_unchecked = !operations.is_empty() && !is_true(fix, "/checkedByServer") && !is_revert(fix);
    let unchecked = is_unchecked.then(|| tr("This diff is not from a dry run, so it lacks defaults and webhooks."));
    let warnings = texts(fix, "/warnings")
        .into_iter()
        .chain(Some(text(fix, "/gitops/warning")));
    let mut warnings: Vec<_> = warnings.filter(|warning| !warning.is_empty()).collect();
    warnings.dedup();
    let warnings = warnings
        .into_iter()
        .map(|text| view! { <p class="warn">{text.to_owned()}</p> });
    view! {
        {operations.iter().map(|item| operation(item, operations.len() > 1)).collect_view()}
        {(!undo.is_empty()).then(|| view! { <h4 class="operation">{tr("Automatic undo")}</h4> })}
        {undo.iter().map(|item| operation(item, true)).collect_view()}
        <div class="body stack tight">
            {unchecked.map(|text| view! { <p class="faint small">{text}</p> })}
            {warnings.collect_view()}
            {facts(fix)}
            {commands(fix)}
        </div>
    }
}

fn operation(operation: &Value, has_title: bool) -> AnyView {
    let lines: Vec<_> = parse(operation, "/diff");
    let done = is_true(operation, "/applied").then(|| view! { " " <span class="tag">{tr("done")}</span> });
    let title = (has_title || lines.is_empty())
        .then(|| view! { <h4 class="operation">{non_empty(operation, "/title")} {done}</h4> });
    let output = non_empty(operation, "/output").map(|output| view! { <pre class="diff"><span>{output}</span></pre> });
    view! { {title} {diff_view(lines)} {output} }
}

fn facts(fix: &Value) -> AnyView {
    let fact = |pointer| non_empty(fix, pointer).map(IntoAny::into_any);
    let time = |pointer| non_empty(fix, pointer).map(|at| view! { <Ago at=at /> });
    let risk = non_empty(fix, "/risk").map(|risk| view! { <span class="cap">{tr(&risk).to_owned()}</span> });
    let success = Some(texts(fix, "/success").join("\n")).filter(|text| !text.is_empty());
    let pull_request = non_empty(fix, "/gitops/pullRequestUrl").filter(|url| url.starts_with("http"));
    let pull_request =
        pull_request.map(|url| view! { <a class="go" href=url.clone() rel="external noreferrer">{url.clone()}</a> });
    let facts = vec![
        (tr("Availability"), fact("/availability")),
        (tr("Risk"), risk),
        (
            tr("Success"),
            success.map(|text| view! { <span class="pre">{text}</span> }),
        ),
        (tr("Undo"), fact("/undo")),
        (tr("History"), fact("/history")),
        (
            tr("Pull request"),
            pull_request.or_else(|| fact("/gitops/pullRequestRefusal")),
        ),
        (
            tr("Proposed"),
            Some(view! { {tr("by ")} {non_empty(fix, "/proposedBy")} ", " {time("/proposedAt")} }),
        ),
        (tr("Votes"), votes(fix)),
        (tr("Applied"), time("/appliedAt")),
        (tr("Ended"), time("/endedAt")),
    ];
    fact_list("facts", facts)
}

/// Links to the approval request: "1 of 2 approvals: sre-mira".
fn votes(fix: &Value) -> Option<AnyView> {
    let request = non_empty(fix, "/approval/name")?;
    let voters = texts(fix, "/approval/approvedBy");
    let required = plural(count(fix, "/approval/requiredApprovers"), "approval", "approvals");
    let names = (!voters.is_empty()).then(|| format!(": {}", join_names(&voters)));
    let is_waiting = state(fix) == FixState::WaitingForApproval;
    Some(view! {
        <a class="go" href=object_href("/approvals", text(fix, "/namespace"), &request)>
            {tr_format!("{} of {}", voters.len(), required)}
        </a>
        {names}
        {is_waiting.then(|| view! { ". " <TimeLeft at=non_empty(fix, "/approval/expiresAt") /> })}
    })
}

/// Shows the commands that make the same change. They are folded if Opsdeck can make it.
fn commands(fix: &Value) -> Option<AnyView> {
    let is_manual = match state(fix) {
        FixState::Suggested | FixState::Refused => true,
        FixState::WaitingForApproval | FixState::Approved => false,
        _ => return None,
    };
    let commands = texts(fix, "/commands").into_iter();
    let commands: Vec<_> = commands.map(|command| view! { <Command text=command /> }).collect();
    (!commands.is_empty()).then(|| {
        view! { <details class="more" open=is_manual><summary>{tr("Run it yourself")}</summary> {commands}</details> }
    })
}

fn non_empty(item: &Value, pointer: &str) -> Option<String> {
    Some(text(item, pointer).to_owned()).filter(|text| !text.is_empty())
}

fn texts<'a>(item: &'a Value, pointer: &str) -> Vec<&'a str> {
    list(item, pointer).iter().filter_map(Value::as_str).collect()
}
