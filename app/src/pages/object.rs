//! The page of one object, for kinds without a page of their own.

use crate::{
    base::{client::ApiError, hydration::with_cleanup},
    components::{
        data::{
            notice::ErrorNotice,
            resource::{quiet_transition, transition, use_api},
        },
        details::{
            field::{facts, non_empty},
            panel::titled_panel,
        },
        form::{ObjectRef, unsent_drafts},
        text::link::{href, object_path, use_object_name, use_query_of},
    },
    pages::{
        kinds::{KindView, ObjectView, effect::use_effects, use_kind},
        not_found::NotFound,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::kinds::KindInfo;

#[component]
pub(crate) fn ObjectPage() -> impl IntoView {
    let kind = use_kind(use_query_of(use_object_name()));
    move || match kind.get() {
        Some(kind) => with_cleanup(|| object_page(kind)),
        None => view! { <NotFound /> },
    }
}

fn object_page(kind: &'static KindView) -> AnyView {
    let object = use_object_name();
    let (title, title_view) = use_title(object.get_untracked().1);
    let response = use_api(move || object.with(|(namespace, name)| object_path(kind.info.list, namespace, name, "")));
    let effects = use_effects(kind);
    let parts = move || async move {
        let (response, effects) = (response.get().await?, effects.get().await?);
        (kind.page)(&response, &effects).map(|parts| (parts, effects.notice(&[&object.get_untracked().0])))
    };
    let head = transition(move || async move {
        let (parts, object) = (parts().await, object.get_untracked());
        let own_title = parts.iter().find_map(|(parts, _)| non_empty(&parts.title));
        title.set(own_title.unwrap_or(&object.1).to_owned());
        match parts {
            Ok((parts, notice)) => view! { {head(kind, &object, parts)} {notice} },
            Err(error) => {
                let all = tr_format!("All {}", tr(kind.plural));
                let what = tr_format!("this {}", tr(kind.singular));
                missing(kind.info, &object, &what, &all, error)
            }
        }
    });
    let below_head = kind.below_head.map(|view| view());
    let body = quiet_transition(move || async move { parts().await.ok().map(|(parts, _)| body(parts)).into_any() });
    view! { {title_view} {head} {below_head} {body} }
}

/// Returns the title of the tab, which a page sets after it has loaded its object, and its view.
pub(crate) fn use_title(initial: String) -> (RwSignal<String>, AnyView) {
    // Not an `RwSignal`: Leptos may not find one when it formats the title on the server.
    let title = ArcRwSignal::new(initial);
    (title.clone().into(), view! { <Title text=move || title.get() /> })
}

/// Renders the page of an object that could not be loaded. `all` labels the link to its list.
pub(crate) fn missing(kind: &KindInfo, object: &(String, String), what: &str, all: &str, error: ApiError) -> AnyView {
    view! {
        <div class="title"><h1>{object.1.clone()}</h1></div>
        <ErrorNotice what=what error=error />
        {unsent_drafts(&ObjectRef::new(kind.page, &object.0, &object.1), &[])}
        <p><a class="go" href=href(kind.page) + kind.page_query>{all.to_owned()}</a></p>
    }
}

fn head(kind: &'static KindView, (namespace, name): &(String, String), parts: ObjectView) -> AnyView {
    let in_namespace = href(&kind.page_query().with("namespace", namespace).on(kind.info.page));
    view! {
        <div class="head">
            <p class="crumbs">
                <a href=kind.list_href()>{tr(kind.info.label)}</a> " / " <a href=in_namespace>{namespace.clone()}</a>
            </p>
            <div class="title">
                <h1 class:mono=parts.title.is_empty()>{non_empty(&parts.title).unwrap_or(name).to_owned()}</h1>
                {parts.badges}
            </div>
            <p class="lead">{parts.summary}</p>
            {parts.actions}
        </div>
    }
}

fn body(parts: ObjectView) -> AnyView {
    let related: Vec<_> = parts.related.into_iter().flatten().collect();
    view! {
        <div class="two">
            <div class="stack">{parts.body}</div>
            <aside class="stack">
                {titled_panel(tr("Details"), view! { {facts(parts.facts)} {parts.more_facts} })}
                {(!related.is_empty()).then(|| titled_panel(tr("Related"), view! { <ul class="body related">{related}</ul> }))}
            </aside>
        </div>
    }
}
