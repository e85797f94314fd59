//! The frame around a part of a page.

use crate::view;
use leptos::prelude::*;

/// Renders a panel whose header has only a title.
pub(crate) fn titled_panel(title: &str, body: AnyView) -> AnyView {
    view! { <section class="panel"><header><h2>{title.to_owned()}</h2></header> {body}</section> }
}

/// Renders a panel with a note beside its title.
pub(crate) fn panel(title: &'static str, note: &str, body: AnyView) -> AnyView {
    view! {
        <section class="panel">
            <header>
                <h2>{title}</h2>
                <span class="dim">{note.to_owned()}</span>
            </header>
            {body}
        </section>
    }
}
