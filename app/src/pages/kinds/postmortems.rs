//! Post-mortems.

use super::{Cell, KindView, ObjectView, WIDE_NUMBER, convert, incident, lists_of_incident};
use crate::{
    components::{
        details::{
            badge::StateLabel,
            field::{date, mono, plain, severity, state},
            tree,
        },
        incidents::{post_mortem::post_mortem_panel, timeline::timeline_panel},
        text::{
            format::{resource_label, resource_name},
            link::{api_href, external_link, object_path},
        },
    },
    pages::incident::path::of_post_mortem,
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    ResourceMeta,
    postmortem::{POSTMORTEMS, PostMortemItem},
};

pub(super) static VIEW: KindView = KindView {
    row: |item, _| convert(item).map(row),
    page: |object, _| Ok(page(convert(&object.spec)?, object.resource_meta.as_ref())),
    below_head: Some(of_post_mortem),
    empty_hint: "Opsdeck writes one when a repaired or a critical incident is resolved.",
    ..KindView::new(&POSTMORTEMS, "post-mortem", "post-mortems")
};

fn row(item: PostMortemItem) -> Vec<Cell> {
    let summary = item.translations.get("summary").unwrap_or(&item.summary);
    let title = Cell::link("Post-mortem", plain(&item.title)).sort("shownTitle");
    let title = title.detail(plain(summary.lines().next().unwrap_or_default()));
    let label = StateLabel::post_mortem(&item.state, item.requires_human_action);
    vec![
        Cell::severity("severity", &item.severity),
        title,
        Cell::resource(&item.resource),
        Cell::state("shownState", label),
        Cell::new("Duration", "duration", WIDE_NUMBER, plain(&item.duration)),
        Cell::age(&item.creation_timestamp),
    ]
}

fn page(item: PostMortemItem, meta: Option<&ResourceMeta>) -> ObjectView {
    let label = StateLabel::post_mortem(&item.state, item.requires_human_action);
    ObjectView {
        badges: vec![severity(&item.severity), state(label)],
        summary: summary(&item),
        actions: Some(markdown_links(&item)),
        body: Some(body(&item, meta)),
        facts: vec![
            ("Incident", incident(&item.namespace, &item.issue_ref, None)),
            (
                "Tracker issue",
                item.tracker_issue()
                    .and_then(|(_, url)| external_link(url, tr("View issue"))),
            ),
            ("Cluster", plain(&item.cluster)),
            ("Resource", plain(resource_name(&item.resource))),
            ("Duration", plain(&item.duration)),
            ("Chaos experiment", mono(&item.chaos_experiment)),
            ("Written", item.generated_at.as_deref().and_then(date)),
            ("Review started", item.reviewed_at.as_deref().and_then(date)),
        ],
        more_facts: None,
        related: lists_of_incident(&item.issue_ref),
        title: item.title,
    }
}

fn summary(item: &PostMortemItem) -> String {
    let resource = resource_label(&item.resource);
    let duration = match item.duration.as_str() {
        "" => String::new(),
        duration => tr_format!(" for {}", duration),
    };
    let note = if item.reopened {
        tr(" The incident has reopened since.")
    } else if item.chaos_induced {
        tr(" This was a chaos experiment.")
    } else {
        ""
    };
    tr_format!("{} was affected{}.{}", resource, duration, note)
}

/// Links to the post-mortem as Markdown. With JavaScript, the first link copies it.
fn markdown_links(item: &PostMortemItem) -> AnyView {
    let (namespace, name) = (item.namespace.as_str(), item.name.as_str());
    let href = api_href(&object_path("/postmortems", namespace, name, "/markdown"));
    view! {
        <p class="acts">
            <a class="btn" href=href.clone() rel="external" data-copy="">{tr("Copy as Markdown")}</a>
            <a class="btn" href=href rel="external" download=format!("{name}.md")>{tr("Download")}</a>
        </p>
    }
}

fn body(item: &PostMortemItem, meta: Option<&ResourceMeta>) -> AnyView {
    let reviewer = meta.and_then(|meta| meta.annotations.get("aiops.chatcli.io/reviewed-by"));
    view! {
        {post_mortem_panel(item.clone(), reviewer.map(String::as_str))}
        {item.feedback.as_ref().map(|feedback| tree::panel(tr("Feedback").into(), &serde_json::json!(feedback)))}
        {timeline_panel(item.events.clone())}
    }
}
