//! Search field for incidents.

use crate::components::{
    lists::filter::{hidden_fields, navigate_on_submit},
    text::link::{href, use_query},
};
use crate::{tr, view};
use leptos::prelude::*;
use leptos_router::hooks::use_location;

const PATH: &str = "/incidents";

#[component]
pub(crate) fn Search(
    /// Element id, because some pages have two search fields.
    id: &'static str,
) -> impl IntoView {
    let pathname = use_location().pathname;
    let query = use_query();
    let on_list = Memo::new(move |_| pathname.with(|path| *path == href(PATH)));
    let value = Memo::new(move |_| {
        let typed = query.with(|query| query.first("q").map(str::to_owned));
        typed.filter(|_| on_list.get()).unwrap_or_default()
    });
    view! {
        <form class="search" role="search" action=href(PATH) method="get" on:submit=navigate_on_submit(PATH)>
            <label class="vh" for=id>{tr("Search incidents, workloads and nodes")}</label>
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
            {move || on_list.get().then(|| hidden_fields(&query.get(), &["q", "page"]))}
        </form>
    }
}
