//! A post-mortem with its actions.

use crate::{
    components::{
        details::badge::{Severity, State, StateLabel},
        incidents::object_actions::post_mortem_actions,
        text::{
            comment::comment_text,
            format::{person_name, resource_label, signal_label},
            link::name_link,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    ResourceRef,
    postmortem::{AffectedResource, ExecutedAction, PostMortemItem},
};

/// `reviewer` is the user who reviewed the post-mortem last, if known.
pub(crate) fn post_mortem_panel(post_mortem: PostMortemItem, reviewer: Option<&str>) -> AnyView {
    let state = StateLabel::post_mortem(&post_mortem.state, post_mortem.requires_human_action);
    let actions = post_mortem_actions(&post_mortem);
    let follow_ups = super::follow_up::follow_ups(&post_mortem);
    let shown = |member: &str, english| post_mortem.translations.get(member).cloned().unwrap_or(english);
    let texts = [
        (tr("Summary"), shown("summary", post_mortem.summary)),
        (tr("Root cause"), shown("rootCause", post_mortem.root_cause)),
        (tr("Evidence"), post_mortem.evidence),
        (tr("Impact"), shown("impact", post_mortem.impact)),
    ];
    let texts = texts
        .into_iter()
        .filter(|(_, text)| !text.is_empty())
        .map(|(label, text)| {
            let class = if label == tr("Evidence") { "quote" } else { "pre" };
            view! { <h3>{label}</h3> <p class=class>{text}</p> }
        });
    let has_notes = !post_mortem.review_notes.is_empty();
    let notes = post_mortem.review_notes.iter().map(|note| {
        view! { <p class="dim">{person_name(&note.by).to_owned()}</p> {comment_text(&note.text)} }
    });
    let notes = has_notes.then(|| view! { <h3>{tr("Review notes")}</h3> {notes.collect_view()} });
    let fix = |fix: &ExecutedAction| format!("{}: {}", signal_label(&fix.result), fix.description());
    let fixes = post_mortem.actions_executed.iter().map(fix).collect();
    let lists = [
        (tr("Fixes"), fixes),
        (tr("Lessons learned"), post_mortem.lessons_learned),
    ];
    let lists = lists
        .into_iter()
        .filter(|(_, items)| !items.is_empty())
        .map(|(label, items)| {
            let items = items.into_iter().map(|text| view! { <li>{text}</li> });
            view! { <h3>{label}</h3> <ul class="bullets">{items.collect_view()}</ul> }
        });
    let spread = spread(
        &post_mortem.resource,
        post_mortem.cascade_chain,
        post_mortem.blast_radius,
    );
    view! {
        <section class="panel">
            <header>
                <h2>{tr("Post-mortem")} {name_link("/postmortems", &post_mortem.namespace, &post_mortem.name)}</h2>
                <span class="dim">
                    <State label=state />
                    {reviewer.map(|reviewer| tr_format!(", reviewed by {}", person_name(reviewer)))}
                </span>
            </header>
            <div class="body prose">
                {post_mortem
                    .requires_human_action
                    .then(|| view! { <p class="warn">{tr("Action required: ")} {post_mortem.required_action}</p> })}
                {texts.collect_view()}
                {notes}
                {spread}
                {lists.collect_view()}
                {follow_ups}
                {actions}
            </div>
        </section>
    }
}

/// Shows how the problem spread, as a graph: the sequence of failures, and what they affected.
fn spread(resource: &ResourceRef, mut chain: Vec<String>, affected: Vec<AffectedResource>) -> AnyView {
    if chain.is_empty() && affected.is_empty() {
        return ().into_any();
    }
    if chain.is_empty() {
        chain.push(resource_label(resource));
    }
    let affected = affected.into_iter().map(|affected| {
        view! {
            <li>
                <b>{resource_label(&affected.resource)}</b>
                <p class="dim">{affected.impact}</p>
                <Severity severity=affected.severity />
            </li>
        }
    });
    view! {
        <h3>{tr("How it spread")}</h3>
        <div class="spread">
            <ol>{chain.into_iter().map(|event| view! { <li>{event}</li> }).collect_view()}</ol>
            <ul aria-label=tr("Affected resources")>{affected.collect_view()}</ul>
        </div>
    }
}
