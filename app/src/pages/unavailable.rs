//! The page for errors while the session is checked.

use crate::{
    base::client::ApiError,
    components::{data::notice::ErrorNotice, text::icon::Icon},
    tr, view,
};
use leptos::prelude::*;
use leptos_meta::Title;

#[component]
pub(crate) fn Unavailable(error: ApiError) -> impl IntoView {
    view! {
        <Title text=tr("Unavailable") />
        <main id="main" class="alone">
            <p class="brand">{Icon::Logo.view()} "Opsdeck"</p>
            <h1>{tr("Opsdeck is unavailable")}</h1>
            <ErrorNotice what=tr("this page") error=error />
        </main>
    }
}
