//! The page of a run in which a model investigates an incident.
//!
//! A log can dictate what a model says, so its texts are never rendered as links or markup.

use crate::{
    base::client::visible,
    components::{
        data::{notice::settings_notice, resource::use_spec},
        details::figures::collapsed,
        text::{
            format::format_count,
            link::{object_href, object_path, use_object_name, use_query},
            time::Ago,
        },
    },
    pages::incident::{
        finding,
        investigation::{ROUTE, button, offer, refusal, run_href},
        subpage_head,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::investigation::{IncidentInvestigations, Investigation, InvestigationStep};
use serde_json::Value;

const MAX_OPEN_BYTES: usize = 600;

pub(crate) fn investigations() -> AnyView {
    let (object, query) = (use_object_name(), use_query());
    let runs = use_spec(move || object.with(|(namespace, name)| object_path("/incidents", namespace, name, ROUTE)));
    let content = runs.view_or_error(tr("the investigations"), move |runs| {
        content(&object.get(), &runs, query.get().first("run"))
    });
    let error = refusal(&object.get_untracked().1);
    view! {
        {subpage_head(tr("Investigation"))}
        {error}
        <div class="stack investigation">{content}</div>
    }
}

fn content((namespace, name): &(String, String), runs: &IncidentInvestigations, selected: Option<&str>) -> AnyView {
    let run = runs
        .items
        .iter()
        .find(|run| selected.is_none_or(|name| run.name == name));
    let is_running = run.is_some_and(|run| run.ending.is_none());
    let action = match is_running {
        true => button(namespace, name, "/investigations/stop", tr("Stop")),
        false => button(namespace, name, ROUTE, tr("Investigate")).filter(|_| runs.accepts_requests),
    };
    let notice = runs.notice.as_deref().filter(|_| run.is_none());
    let state = match run {
        Some(run) => status(run),
        None if runs.accepts_requests && selected.is_none() => offer(),
        None => view! { <p>{tr("No investigation was found.")}</p> },
    };
    let choices = runs.items.iter().map(|other| {
        let current = run.filter(|run| run.name == other.name).map(|_| "true");
        view! { <a class="chip" class:on=current.is_some() aria-current=current href=run_href(other)>{other.name.clone()}</a> }
    });
    let steps = run.map(|run| {
        (1..)
            .zip(&run.steps)
            .map(|(number, it)| step(run, number, it))
            .collect_view()
    });
    view! {
        {(runs.items.len() > 1).then(|| view! { <nav class="chips" aria-label=tr("Investigation")>{choices.collect_view()}</nav> })}
        {run.and_then(finding::on_run)}
        <section class="panel" aria-label=tr("Status")>
            <div class="body prose">{state} {notice.map(|notice| settings_notice("warn", notice, "model"))} {action}</div>
        </section>
        {steps}
    }
}

fn status(run: &Investigation) -> AnyView {
    let used = format_count(run.usage.input_tokens.saturating_add(run.usage.output_tokens));
    let limits = tr_format!(
        "{} of {} steps, {} of {} tokens.",
        run.steps.len(),
        run.limits.steps,
        used,
        format_count(run.limits.tokens)
    );
    view! {
        <p role="status"><b>{run.message.to_string()}</b></p>
        {run.steps.iter().rev().find_map(|step| fix_link(run, step))}
        <p class="dim">{tr_format!("{} asked {} ", run.started_by, run.model)} <Ago at=run.started_at.as_str() /> ". " {limits}</p>
    }
}

fn step(run: &Investigation, number: usize, step: &InvestigationStep) -> AnyView {
    let title = tr_format!("Step {}", number);
    let said = (!step.said.is_empty()).then(|| view! { <p class="pre">{step.said.clone()}</p> });
    let asked = step.tool.clone().map(|tool| {
        let arguments = (step.arguments != "{}").then(|| format!("\n{}", readable(&step.arguments)));
        view! { <pre class="quote"><b>{tool}</b> {arguments}</pre> }
    });
    let heading = match asked {
        Some(_) => tr("The model says and asks"),
        None => tr("The model concludes"),
    };
    let words = (said.is_some() || asked.is_some()).then(|| {
        view! {
            <h3>{heading} " " <span class="dim">"(" {tr("unverified, can be wrong")} ")"</span></h3>
            <blockquote class="prose">{said} {asked}</blockquote>
        }
    });
    let fix = fix_link(run, step);
    let mut quotes = run.finding.iter().flat_map(|finding| &finding.quotes);
    let is_quoted = quotes.any(|quote| quote.step == Some(number));
    view! {
        <section class="panel" id=format!("step-{number}") aria-label=title.clone()>
            <header><h2>{title.clone()}</h2> <span class="dim"><Ago at=step.at.as_str() /></span></header>
            <div class="body prose explanation">
                {words}
                {step.result.as_deref().filter(|text| !text.is_empty()).map(|text| result(text, is_quoted))}
                {step.hidden.then(|| view! { <p class="dim">{tr("The texts of this step can quote logs, so they need the operator role.")}</p> })}
                {fix}
            </div>
        </section>
    }
}

fn fix_link(run: &Investigation, step: &InvestigationStep) -> Option<AnyView> {
    let plan = step.fix.as_ref()?;
    let is_last = run.steps.last().is_some_and(|last| last.fix == step.fix);
    // The page of the incident has the diff and the buttons of a waiting fix.
    let (page, label) = match is_last && step.result.is_none() && run.ending.is_none() {
        true => (
            object_href("/incidents", &run.namespace, &run.incident),
            tr("Review the fix"),
        ),
        false => (object_href("/remediations", &run.namespace, plan), tr("Show the fix")),
    };
    Some(view! { <p><a class="go" href=page>{label}</a></p> })
}

/// Collapses a long answer of a tool, unless a quote links to it.
fn result(text: &str, is_quoted: bool) -> AnyView {
    let (label, is_long) = (tr("Result for the model"), text.len() > MAX_OPEN_BYTES);
    let quote = view! { <pre class="quote">{readable(text)}</pre> };
    if is_long && !is_quoted {
        return collapsed(label, quote);
    }
    view! { <h3>{label}</h3> {quote} }
}

/// Shows the lines of a log without escapes. A text that is no JSON object stays as it is.
fn readable(text: &str) -> String {
    let object = serde_json::from_str(text).ok().filter(Value::is_object);
    object.map_or_else(|| text.to_owned(), |object| visible(outline(&object).trim_start()))
}

fn outline(value: &Value) -> String {
    let indented = |value| outline(value).replace('\n', "\n  ");
    match value {
        Value::Object(members) => members
            .iter()
            .map(|(name, value)| format!("\n{name}: ") + &indented(value))
            .collect(),
        Value::Array(items) => items
            .iter()
            .map(|item| "\n- ".to_owned() + indented(item).trim_start())
            .collect(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}
