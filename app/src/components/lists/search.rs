//! The search box.

use crate::components::{
    lists::filter::navigate_on_submit,
    text::link::{href, use_query},
};
use crate::{tr, view};
use leptos::prelude::*;
use leptos_router::hooks::use_location;

/// The page with the results.
pub(crate) const SEARCH_PAGE: &str = "/search";

#[component]
pub(crate) fn Search(
    /// Element id, because some pages have two search fields.
    id: &'static str,
) -> impl IntoView {
    let (pathname, query, page) = (use_location().pathname, use_query(), href(SEARCH_PAGE));
    let value = Memo::new(move |_| {
        if pathname.with(|path| *path != page) {
            return String::new();
        }
        query.with(|query| query.first("q").unwrap_or_default().to_owned())
    });
    view! {
        <form class="search" role="search" action=href(SEARCH_PAGE) method="get" on:submit=navigate_on_submit(SEARCH_PAGE)>
            <label class="vh" for=id>{tr("Search incidents, workloads, pods, nodes and pages")}</label>
            <input
                id=id
                type="search"
                name="q"
                value=move || value.get()
                placeholder=tr("Search")
                autocomplete="off"
                spellcheck="false"
                enterkeyhint="search"
            />
            <kbd aria-hidden="true">"/"</kbd>
        </form>
    }
}
