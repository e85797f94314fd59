//! The answers of a language model about an incident.
//!
//! A log can dictate what a model says, so its texts are never rendered as links or markup.

use super::diagnosis::panel;
use crate::{
    base::access::has_role,
    components::{
        data::notice::settings_notice,
        details::{action::parameters, figures::collapsed},
        form::{FormField, ObjectRef, Operation, operation_forms},
        incidents::fix,
        text::{
            copy::with_code,
            format::{action_label, capitalize, format_count, format_dollars},
            time::Ago,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    explanation::{Explanation, ExplanationState, IncidentExplanations, ModelAnswer, SentPart, TokenUsage},
    fix::{Fix, IncidentFixes, Suggester},
    incident::IncidentItem,
    insight::SuggestedAction,
};

/// Shows the `IncidentExplanations`. None if there is no answer, and the user cannot ask for one.
pub(super) fn explanation_panel(
    incident: &IncidentItem,
    explanations: &IncidentExplanations,
    fixes: &IncidentFixes,
) -> Option<AnyView> {
    let items = &explanations.items;
    let latest = items.first();
    let accepts_requests = explanations.accepts_requests;
    let model = explanations.model.as_deref().unwrap_or_default();
    let notice = explanations.notice.as_ref().filter(|_| incident.is_open());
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
    let note = latest
        .and_then(|it| it.answer.as_ref())
        .map(|_| tr("unverified, can be wrong"));
    Some(panel(tr("Explanation by a model"), note.into_any(), body))
}

fn buttons(
    incident: &IncidentItem,
    latest: Option<&Explanation>,
    accepts_requests: bool,
    fixes: &IncidentFixes,
) -> AnyView {
    let ask = match latest.map(|it| it.state) {
        None => tr("Explain with a model"),
        Some(ExplanationState::Failed) => tr("Try again"),
        _ => tr("Explain the current state"),
    };
    let id = FormField::hidden("explanation", latest.map_or("", |it| &it.id));
    let propose = latest.and_then(|latest| proposal_label(latest, fixes));
    let operations = vec![
        Operation::one_click("explanations", ask).filter(|_| accepts_requests),
        propose.and_then(|label| Operation::with_values("fixes", label, "", vec![id])),
    ];
    let object = ObjectRef::new("/incidents", &incident.namespace, &incident.name);
    operation_forms(object.in_section("model"), "", operations)
}

/// None if the answer has no actions, if they wait for approval already, or if a fix runs.
fn proposal_label(latest: &Explanation, fixes: &IncidentFixes) -> Option<&'static str> {
    if latest.answer.as_ref()?.actions.is_empty() || !fix::accepts_proposal(fixes) {
        return None;
    }
    let is_from_latest =
        |fix: &Fix| fix.suggested_by == Some(Suggester::Model) && fix.proposed_at >= latest.finished_at;
    match fix::waiting(fixes) {
        Some(fix) if is_from_latest(fix) => None,
        Some(_) => Some(tr("Propose instead of the waiting fix")),
        None => Some(tr("Propose as a fix")),
    }
}

fn earlier(item: &Explanation) -> AnyView {
    view! { <li class="prose">{explanation(item)}</li> }
}

fn explanation(item: &Explanation) -> AnyView {
    let reported = item.answer.as_ref().and_then(|it| Some(&it.source.as_ref()?.model));
    let model = reported.filter(|name| !name.is_empty()).unwrap_or(&item.model);
    let (class, state) = match item.state {
        ExplanationState::Answered => ("dim", tr_format!("{} has answered:", model)),
        ExplanationState::Failed => ("marked bad", tr_format!("No answer from {}. ", model)),
        ExplanationState::Pending => ("marked", tr_format!("Waiting for {}.", model)),
    };
    let failure = (item.failure.as_ref()).map(|cause| with_code(&(capitalize(tr(cause).trim_end_matches('.')) + ".")));
    let asked = match &item.requested_by {
        Some(name) => tr_format!("Asked by {} ", name),
        None => tr("Asked automatically ").to_owned(),
    };
    let sent: Vec<_> = item.sent.iter().map(sent_part).collect();
    view! {
        <p class=class role="status">{state} {failure}</p>
        {item.answer.as_ref().map(answer)}
        <p class="dim">{asked} <Ago at=item.requested_at.as_str() /> ". " {item.usage.as_ref().map(usage)}</p>
        {(!sent.is_empty()).then(|| collapsed(tr("What was sent"), sent.into_any()))}
    }
}

fn answer(answer: &ModelAnswer) -> AnyView {
    let section = |title: &'static str, rows: Vec<AnyView>| {
        (!rows.is_empty()).then(|| view! { <h3>{title}</h3> <ul class="bullets">{rows}</ul> })
    };
    let sentence = |text: &str| view! { <li>{text.to_owned()}</li> };
    view! {
        <blockquote class="prose">
            <p class="pre">{answer.analysis.clone()}</p>
            {section(tr("Recommendations"), answer.recommendations.iter().map(|text| sentence(text)).collect())}
            {section(tr("Suggested actions"), answer.actions.iter().map(action).collect())}
        </blockquote>
        {section(tr("Suggestions that Opsdeck has refused"), answer.refused_actions.iter().map(|text| sentence(text)).collect())}
    }
}

/// Names an action by its type, because the model's own name for it need not match what it does.
fn action(action: &SuggestedAction) -> AnyView {
    view! {
        <li>
            <b>{action_label(&action.action)}</b>
            <p class="dim">{action.description.clone()}</p>
            {(!action.params.is_empty()).then(|| parameters(action.params.clone()))}
        </li>
    }
}

fn sent_part(part: &SentPart) -> AnyView {
    view! {
        <h3 class="mono">{part.name.clone()}</h3>
        <pre class="quote">{part.text.clone()}</pre>
    }
}

/// Describes a `TokenUsage`: "1 000 tokens in, 200 out, $0.0042."
fn usage(usage: &TokenUsage) -> String {
    let [input, output] = [usage.input_tokens, usage.output_tokens].map(format_count);
    let tokens = tr_format!("{} tokens in, {} out", input, output);
    let cost = usage.cost.map(|cost| format!(", {}", format_dollars(cost.0)));
    let estimated = usage.estimated.then(|| tr(" (estimated)"));
    tokens + &cost.unwrap_or_default() + estimated.unwrap_or_default() + "."
}
