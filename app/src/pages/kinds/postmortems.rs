//! Post-mortems.

use super::{AGE, AUDIT_EVENTS, Column, KindView, RESOURCE, RelatedList};
use crate::{
    components::{
        badge::StateLabel,
        field::{Field, Format, is_true, list, parse, text},
        format::{resource_label, signal_label},
        link::{api_href, object_path},
        panel::panel,
        post_mortem::post_mortem_panel,
        timeline::{EventTone, Timeline, TimelineBuilder, TimelineEvent},
        tree,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::postmortem::{COMMENT_ENTRY, POSTMORTEMS};
use serde_json::Value;

const STATE: Format =
    Format::State(|item| StateLabel::post_mortem(text(item, "/state"), is_true(item, "/requiresHumanAction")));

const SUMMARY: Format = Format::Custom(|item| {
    let summary = item["translations"]["summary"].as_str().or(item["summary"].as_str())?;
    Some(summary.to_owned().into_any())
});

pub(super) static VIEW: KindView = KindView {
    columns: &[
        Column::new("Severity", "/severity", "c-sev", Format::Severity),
        Column {
            field: Field::new(
                "Post-mortem",
                "/title",
                Format::Custom(|item| Some(text(item, "/title").to_owned().into_any())),
            ),
            ..Column::name("Post-mortem").with_detail("/summary", SUMMARY)
        },
        RESOURCE,
        Column::new("State", "/state", "c-state", STATE),
        Column::new("Duration", "/duration", "c-fact c-wide num", Format::Text),
        AGE,
    ],
    empty_hint: "Opsdeck writes one when a repaired or a critical incident is resolved.",
    badges: &[
        Field::new("", "/severity", Format::Severity),
        Field::new("", "/state", STATE),
    ],
    summary,
    actions: markdown_link,
    body,
    facts: &[
        Field::new("Incident", "/issueRef", Format::Issue),
        Field::new("Cluster", "/cluster", Format::Text),
        RESOURCE.field,
        Field::new("Duration", "/duration", Format::Text),
        Field::new("Chaos experiment", "/chaosExperiment", Format::Mono),
        Field::new("Written", "/generatedAt", Format::DateTime),
        Field::new("Review started", "/reviewedAt", Format::DateTime),
    ],
    related: &[
        RelatedList::of_incident("Fixes for the incident", "/remediations"),
        AUDIT_EVENTS,
    ],
    ..KindView::new(&POSTMORTEMS, "post-mortem", "post-mortems")
};

fn summary(item: &Value) -> String {
    let resource = resource_label(&parse(item, "/resource"));
    let duration = match text(item, "/duration") {
        "" => String::new(),
        duration => tr_format!(" for {}", duration),
    };
    let note = if is_true(item, "/reopened") {
        tr(" The incident has reopened since.")
    } else if is_true(item, "/chaosInduced") {
        tr(" This was a chaos experiment.")
    } else {
        ""
    };
    tr_format!("{} was affected{}.{}", resource, duration, note)
}

/// Links to the post-mortem as Markdown. With JavaScript, the link copies it.
fn markdown_link(item: &Value) -> AnyView {
    let (namespace, name) = (text(item, "/namespace"), text(item, "/name"));
    let href = api_href(&object_path("/postmortems", namespace, name, "/markdown"));
    view! { <p class="acts"><a class="btn" href=href rel="external" data-copy="">{tr("Copy as Markdown")}</a></p> }
}

fn body(item: &Value) -> AnyView {
    let feedback = &item["feedback"];
    let annotation = |name: &str| item["annotations"][format!("aiops.chatcli.io/{name}")].as_str();
    let notes = annotation("review-notes").unwrap_or_default();
    let timeline = view! { <div class="body"><Timeline events=timeline(item) /></div> };
    view! {
        {post_mortem_panel(parse(item, ""), annotation("reviewed-by"), notes)}
        {feedback.is_object().then(|| tree::panel(tr("Feedback").into(), feedback))}
        {panel(tr("Timeline"), "", timeline)}
    }
}

fn timeline(item: &Value) -> Vec<TimelineEvent> {
    let mut timeline = TimelineBuilder::default();
    for event in list(item, "/timeline") {
        let tone = match text(event, "/type") {
            "detected" | "action_failed" | "remediation_failed" => EventTone::Bad,
            "verified" | "resolved" | "remediation_completed" => EventTone::Good,
            COMMENT_ENTRY => EventTone::Person,
            _ => EventTone::Automation,
        };
        let title = signal_label(text(event, "/type"));
        timeline.add(Some(text(event, "/timestamp")), tone, title, text(event, "/detail"));
    }
    timeline.build()
}
