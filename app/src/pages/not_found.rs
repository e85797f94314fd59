//! The page for unknown URLs.

use crate::{base::page::set_status, components::text::link::href, tr, view};
use leptos::prelude::*;
use leptos_meta::Title;

#[component]
pub(crate) fn NotFound() -> impl IntoView {
    set_status(404);
    view! {
        <Title text=tr("Page not found") />
        <div class="title">
            <h1>{tr("Page not found")}</h1>
        </div>
        <p class="dim">{tr("Check the address.")}</p>
        <p>
            <a class="go" href=href("/")>
                {tr("Go to the overview")}
            </a>
        </p>
    }
}
