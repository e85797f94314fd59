//! The tab with the events of a workload, of its pods and of what it uses.

use super::Page;
use crate::{
    components::{
        data::{
            notice::EmptyNotice,
            resource::{POLL_INTERVAL, use_spec},
        },
        incidents::object_state::event_row,
        text::format::{format_count, plural},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    workload::objects::{WorkloadEvent, WorkloadEvents},
};

pub(super) fn events(page: Page) -> AnyView {
    let events = use_spec(move || page.api_path("events", &["object", "warnings", "skip"]));
    let content = (events.reload_every(POLL_INTERVAL)).view_or_error(tr("the events"), move |it| panel(page, it));
    view! { <div class="stack">{content}</div> }
}

fn panel(page: Page, list: WorkloadEvents) -> AnyView {
    let (object, only_warnings) = (page.parameter("object"), page.parameter("warnings") == "true");
    let choices = [("", tr("All")), ("true", tr("Warnings"))].map(|(value, label)| {
        let is_current = (only_warnings != value.is_empty()).then_some("true");
        view! { <a href=page.href_with(&[("warnings", value), ("skip", "")]) aria-current=is_current>{label}</a> }
    });
    let all = page.href("events", Query::default());
    let selection = (!object.is_empty()).then(|| {
        view! { <p class="dim"><code>{object.clone()}</code> " " <a class="go" href=all.clone()>{tr("All objects")}</a></p> }
    });
    let skipped: usize = page.parameter("skip").parse().unwrap_or_default();
    let shown = skipped.saturating_add(list.events.len());
    let newest =
        (skipped > 0).then(|| view! { <a class="go" href=page.href_with(&[("skip", "")])>{tr("Newest events")}</a> });
    let older = (shown < list.total).then(|| {
        let target = page.href_with(&[("skip", &shown.to_string())]);
        view! { <a class="go" href=target>{tr_format!("{} earlier events", format_count((list.total - shown) as u64))}</a> }
    });
    let body = if let Some(notice) = list.notice.filter(|_| list.events.is_empty()) {
        view! { <p class="notice">{notice.to_string()}</p> }
    } else if list.events.is_empty() {
        view! { <EmptyNotice why=tr("No event matches.")>{tr("Kubernetes deletes events after about an hour.")}</EmptyNotice> }
    } else {
        let rows = list.events.into_iter().map(|event| row(page, event));
        view! { <ol class="event-list">{rows.collect_view()}</ol> }
    };
    view! {
        <section class="panel" aria-label=tr("Events")>
            <header>
                <h2>{plural(list.total as u64, "event", "events")}</h2>
                {selection}
                <div class="tabs">{choices.collect_view()}</div>
            </header>
            {body}
            {(newest.is_some() || older.is_some()).then(|| view! { <footer>{older} {newest}</footer> })}
        </section>
    }
}

fn row(page: Page, event: WorkloadEvent) -> AnyView {
    let name = format!("{}/{}", event.resource.kind, event.resource.name);
    let object = if event.exists {
        let target = page.href("yaml", Query::default().with("object", &name));
        view! { <a class="go" href=target>{name}</a> }
    } else {
        view! { <span>{name}</span> }
    };
    event_row(event, Some(object))
}
