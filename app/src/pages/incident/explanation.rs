//! The answers of a language model about an incident.
//!
//! A log can dictate what a model says, so its texts are never rendered as links or markup. They
//! are read as JSON values, because their derived parsers would enlarge the bundle.

use super::diagnosis::panel;
use crate::{
    access::has_role,
    components::{
        action::parameters,
        copy::with_code,
        field::{count, is_true, list, parse, text},
        figures::collapsed,
        fix,
        form::{FormField, ObjectRef, Operation, operation_forms},
        format::{action_label, capitalize, format_count, format_dollars},
        notice::settings_notice,
        time::Ago,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{Role, incident::IncidentItem};
use serde_json::Value;

/// Shows the `IncidentExplanations`. None if there is no answer, and the user cannot ask for one.
pub(super) fn explanation_panel(incident: &IncidentItem, explanations: &Value, fixes: &Value) -> Option<AnyView> {
    let items = list(explanations, "/items");
    let latest = items.first().unwrap_or(&Value::Null);
    let accepts_requests = is_true(explanations, "/acceptsRequests");
    let model = text(explanations, "/model");
    let notice = Some(text(explanations, "/notice")).filter(|notice| !notice.is_empty() && incident.is_open());
    let is_unavailable = !model.is_empty() && notice.is_some();
    let has_offer = has_role(Role::Operator, &incident.namespace) && (accepts_requests || is_unavailable);
    if items.is_empty() && !has_offer {
        return None;
    }
    let content = match items.first() {
        Some(latest) => explanation(latest),
        None => {
            let offer = tr_format!(
                "Opsdeck can send the finding, changes, events and logs to {}. It masks the secrets that it recognizes.",
                model
            );
            view! { <p class="dim">{offer}</p> }
        }
    };
    let earlier: Vec<_> = items.iter().skip(1).map(earlier).collect();
    let earlier_label = tr_format!("Earlier explanations ({})", earlier.len());
    let body = view! {
        <div class="prose explanation">
            {content}
            {notice.map(|notice| settings_notice("warn", notice, "model"))}
            {buttons(incident, latest, accepts_requests, fixes)}
            {(!earlier.is_empty()).then(|| collapsed(&earlier_label, view! { <ol>{earlier}</ol> }))}
        </div>
    };
    let note = latest["answer"].is_object().then(|| tr("unverified, can be wrong"));
    Some(panel(tr("Explanation by a model"), note.into_any(), body))
}

fn buttons(incident: &IncidentItem, latest: &Value, accepts_requests: bool, fixes: &Value) -> AnyView {
    let ask = match text(latest, "/state") {
        "" => tr("Explain with a model"),
        "Failed" => tr("Try again"),
        _ => tr("Explain the current state"),
    };
    let id = FormField::hidden("explanation", text(latest, "/id"));
    let operations = vec![
        Operation::one_click("explanations", ask).filter(|_| accepts_requests),
        proposal_label(latest, fixes).and_then(|label| Operation::with_values("fixes", label, "", vec![id])),
    ];
    let object = ObjectRef::new("/incidents", &incident.namespace, &incident.name);
    operation_forms(object.in_section("model"), "", operations)
}

/// None if the answer has no actions, if they wait for approval already, or if a fix runs.
fn proposal_label(latest: &Value, fixes: &Value) -> Option<&'static str> {
    if list(latest, "/answer/actions").is_empty() || !fix::accepts_proposal(fixes) {
        return None;
    }
    let is_from_latest =
        |fix: &Value| text(fix, "/suggestedBy") == "model" && text(fix, "/proposedAt") >= text(latest, "/finishedAt");
    match fix::waiting(fixes) {
        Some(fix) if is_from_latest(fix) => None,
        Some(_) => Some(tr("Propose instead of the waiting fix")),
        None => Some(tr("Propose as a fix")),
    }
}

fn earlier(item: &Value) -> AnyView {
    view! { <li class="prose">{explanation(item)}</li> }
}

fn explanation(item: &Value) -> AnyView {
    let reported = Some(text(item, "/answer/source/model")).filter(|name| !name.is_empty());
    let model = reported.unwrap_or(text(item, "/model"));
    let (class, state) = match text(item, "/state") {
        "Answered" => ("dim", tr_format!("{} has answered:", model)),
        "Failed" => ("marked bad", tr_format!("No answer from {}. ", model)),
        _ => ("marked", tr_format!("Waiting for {}.", model)),
    };
    let failure = item["failure"]
        .as_str()
        .map(|cause| with_code(&(capitalize(tr(cause).trim_end_matches('.')) + ".")));
    let asked = match item["requestedBy"].as_str() {
        Some(name) => tr_format!("Asked by {} ", name),
        None => tr("Asked automatically ").to_owned(),
    };
    let sent: Vec<_> = list(item, "/sent").iter().map(sent_part).collect();
    view! {
        <p class=class role="status">{state} {failure}</p>
        {item["answer"].is_object().then(|| answer(&item["answer"]))}
        <p class="dim">{asked} <Ago at=text(item, "/requestedAt") /> ". " {usage(&item["usage"])}</p>
        {(!sent.is_empty()).then(|| collapsed(tr("What was sent"), sent.into_any()))}
    }
}

fn answer(answer: &Value) -> AnyView {
    let section = |title: &'static str, pointer, row: fn(&Value) -> AnyView| {
        let rows: Vec<_> = list(answer, pointer).iter().map(row).collect();
        (!rows.is_empty()).then(|| view! { <h3>{title}</h3> <ul class="bullets">{rows}</ul> })
    };
    let sentence = |item: &Value| view! { <li>{text(item, "").to_owned()}</li> };
    view! {
        <blockquote class="prose">
            <p class="pre">{text(answer, "/analysis").to_owned()}</p>
            {section(tr("Recommendations"), "/recommendations", sentence)}
            {section(tr("Suggested actions"), "/actions", action)}
        </blockquote>
        {section(tr("Suggestions that Opsdeck has refused"), "/refusedActions", sentence)}
    }
}

/// Names an action by its type, because the model's own name for it need not match what it does.
fn action(action: &Value) -> AnyView {
    view! {
        <li>
            <b>{action_label(text(action, "/action"))}</b>
            <p class="dim">{text(action, "/description").to_owned()}</p>
            {action["params"].is_object().then(|| parameters(parse(action, "/params")))}
        </li>
    }
}

fn sent_part(part: &Value) -> AnyView {
    view! {
        <h3 class="mono">{text(part, "/name").to_owned()}</h3>
        <pre class="quote">{text(part, "/text").to_owned()}</pre>
    }
}

/// Describes a `TokenUsage`: "1 000 tokens in, 200 out, $0.0042."
fn usage(usage: &Value) -> Option<String> {
    usage.as_object()?;
    let [input, output] = ["/inputTokens", "/outputTokens"].map(|pointer| format_count(count(usage, pointer)));
    let tokens = tr_format!("{} tokens in, {} out", input, output);
    let cost = usage["cost"].as_f64().map(|cost| format!(", {}", format_dollars(cost)));
    let estimated = is_true(usage, "/estimated").then(|| tr(" (estimated)"));
    Some(format!(
        "{tokens}{}{}.",
        cost.unwrap_or_default(),
        estimated.unwrap_or_default()
    ))
}
