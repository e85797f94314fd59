//! The HTML document around the pages.

use crate::{App, Assets, Editor, Language, PageContext, ProviderFailure};
use leptos::{nonce::use_nonce, prelude::*};
use leptos_meta::MetaTags;

/// Renders the whole document. The server provides [`ServerApi`](crate::ServerApi),
/// [`PageContext`], [`Assets`] and [`PageStatus`](crate::PageStatus) as context.
pub fn shell() -> impl IntoView {
    let PageContext { base, theme, .. } = expect_context();
    let Assets(assets) = expect_context();
    let language = Language::current();
    let translations = (language != Language::English).then(|| format!("{base}/{assets}/{}.js", language.tag()));
    let is_server_only = use_context::<Editor>().is_some() || use_context::<ProviderFailure>().is_some();
    let server_only = is_server_only.then_some("true");
    view! {
        <!DOCTYPE html>
        <html lang=language.tag() data-theme=theme.attribute() data-server-only=server_only>
            <head>
                <meta charset="utf-8" />
                <meta name="viewport" content="width=device-width, initial-scale=1" />
                <meta name="color-scheme" content="light dark" />
                <meta name="referrer" content="same-origin" />
                <link rel="icon" href=format!("{base}/favicon.svg") type="image/svg+xml" />
                <link rel="stylesheet" href=format!("{base}/{assets}/main.css") />
                {translations.map(|src| view! { <script type="module" nonce=use_nonce() src=src></script> })}
                <script type="module" nonce=use_nonce() src=format!("{base}/{assets}/page.js")></script>
                <MetaTags />
            </head>
            <body>
                <App />
            </body>
        </html>
    }
}
