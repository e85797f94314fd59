//! Text that can be copied with one click.

use crate::{tr, view};
use leptos::prelude::*;

#[component]
pub(crate) fn Command(#[prop(into)] text: String) -> impl IntoView {
    view! { <div class="command"><code>{text.clone()}</code> {copy_button(tr("Copy"), move || text.clone())}</div> }
}

/// Renders a message of the server, with the commands between its backticks as code.
pub(crate) fn with_code(message: &str) -> AnyView {
    let parts = message.split('`').enumerate().map(|(index, part)| match index % 2 {
        0 => view! { <span>{part.to_owned()}</span> },
        _ => view! { <code>{part.to_owned()}</code> },
    });
    parts.collect_view().into_any()
}

/// Renders a button that copies a text. `text` runs in the browser. The button is hidden where the browser has no clipboard:
/// without JavaScript, and on pages without HTTPS.
pub(crate) fn copy_button(label: &'static str, text: impl Fn() -> String + 'static) -> AnyView {
    let (has_clipboard, set_has_clipboard) = arc_signal(false);
    let (is_copied, set_is_copied) = arc_signal(false);
    Effect::new(move || set_has_clipboard.set(window().is_secure_context()));
    view! {
        <button
            class="btn"
            type="button"
            hidden=move || !has_clipboard.get()
            on:click=move |_| {
                write_clipboard(&text());
                set_is_copied.set(true);
            }
        >
            {move || if is_copied.get() { tr("Copied") } else { label }}
        </button>
    }
}

fn write_clipboard(text: &str) {
    #[cfg(not(feature = "ssr"))]
    let _ = window().navigator().clipboard().write_text(text);
    #[cfg(feature = "ssr")]
    let _ = text;
}
