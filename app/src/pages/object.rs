//! The page of one object, for kinds without a page of their own.

use crate::{
    components::{
        field::{facts, text},
        form::{ObjectRef, unsent_drafts},
        link::{href, object_path, use_object_name},
        notice::ErrorNotice,
        panel::titled_panel,
        resource::{ApiResource, transition},
    },
    hydration::with_cleanup,
    pages::{
        kinds::{KindView, effect, use_kind},
        not_found::NotFound,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::Query;
use serde_json::Value;

#[component]
pub(crate) fn ObjectPage() -> impl IntoView {
    let kind = use_kind();
    move || match kind.get() {
        Some(kind) => with_cleanup(|| object_page(kind)),
        None => view! { <NotFound /> },
    }
}

fn object_page(kind: &'static KindView) -> AnyView {
    let object = use_object_name();
    let name = move || object.with(|(_, name)| name.clone());
    let response: ApiResource<Value> = effect::use_objects(kind, move || {
        object.with(|(namespace, name)| object_path(kind.info.list, namespace, name, ""))
    });
    view! {
        <Title text=name />
        {transition(move || async move {
            match response.get().await {
                Ok(response) => item_view(kind, &read_item(kind, &response), effect::notice(kind, &response)),
                Err(error) => {
                    view! {
                        <div class="title">
                            <h1 class="mono">{name}</h1>
                        </div>
                        <ErrorNotice what=tr_format!("this {}", tr(kind.singular)) error=error />
                        {object
                            .with_untracked(|(namespace, name)| {
                                unsent_drafts(ObjectRef::new(kind.info.page, namespace, name), Vec::new())
                            })}
                        <p>
                            <a class="go" href=kind.list_href() rel=kind.list_rel()>
                                {tr_format!("All {}", tr(kind.plural))}
                            </a>
                        </p>
                    }
                }
            }
        })}
    }
}

/// Returns the object in the format of the list, so that lists and pages can share their fields.
fn read_item(kind: &KindView, response: &Value) -> Value {
    let meta = &response["resourceMeta"];
    // The response for a policy is the stored resource.
    let is_resource = kind.info.list.starts_with("/policies/");
    let (mut item, copied): (_, &[_]) = if is_resource {
        (
            response.clone(),
            &["name", "namespace", "creationTimestamp", "annotations"],
        )
    } else {
        (response["spec"].clone(), &["annotations"])
    };
    if let Some(members) = item.as_object_mut() {
        let present = copied.iter().filter(|&&name| !meta[name].is_null());
        members.extend(present.map(|&name| (name.to_owned(), meta[name].clone())));
    }
    item
}

fn item_view(kind: &'static KindView, item: &Value, notice: Option<AnyView>) -> AnyView {
    let namespace = text(item, "/namespace");
    let namespace_href = href(&kind.page_query().with("namespace", namespace).on(kind.info.page));
    let related = kind.related.iter().filter_map(|related| {
        let value = text(item, related.value);
        let href = href(&Query::default().with(related.filter, value).on(related.path));
        (!value.is_empty()).then(|| view! { <li><a class="go" href=href>{tr(related.label)}</a></li> })
    });
    let related: Vec<_> = related.collect();
    let title = item["title"].as_str().filter(|title| !title.is_empty());
    view! {
        <div class="head">
            <p class="crumbs">
                <a href=kind.list_href() rel=kind.list_rel()>{tr(kind.info.label)}</a>
                " / "
                <a href=namespace_href rel=kind.list_rel()>{namespace.to_owned()}</a>
            </p>
            <div class="title">
                <h1 class:mono=title.is_none()>{title.unwrap_or(text(item, "/name")).to_owned()}</h1>
                {kind.badges.iter().map(|badge| badge.view(item)).collect_view()}
            </div>
            <p class="lead">{(kind.summary)(item)}</p>
            {(kind.actions)(item)}
        </div>
        {notice}
        <div class="two">
            <div class="stack">{(kind.body)(item)}</div>
            <aside class="stack">
                {titled_panel(tr("Details"), view! { {facts(kind.facts, item)} {(kind.more_facts)(item)} })}
                {(!related.is_empty()).then(|| titled_panel(tr("Related"), view! { <ul class="body related">{related}</ul> }))}
            </aside>
        </div>
    }
}
