//! The dashboard. The server renders the pages (feature `ssr`) and the browser hydrates them
//! (feature `hydrate`).
//!
//! Imports go one way: `routes` → `pages` → `components` → `base`.

#![expect(unreachable_pub, reason = "the component macro makes the items it generates public")]

#[cfg(not(any(feature = "ssr", feature = "hydrate")))]
compile_error!("build opsdeck-app with the feature `ssr` (server) or `hydrate` (browser)");

/// The `view!` macro of Leptos, with an erased result type. This makes the bundle 10 % smaller,
/// because all elements share their code.
macro_rules! erased_view {
    ($($nodes:tt)*) => {
        ::leptos::prelude::IntoAny::into_any(::leptos::view! { $($nodes)* }.into_inner())
    };
}
pub(crate) use base::language::{tr, tr_format, tr_of};
pub(crate) use erased_view as view;

mod base;
mod components;
#[cfg(not(feature = "ssr"))]
mod labels;
mod pages;
mod routes;
#[cfg(feature = "ssr")]
mod shell;

pub use base::{language::Language, page::PageContext, session::Session, submission::Submission, theme::Theme};
pub use components::details::cluster_name::lists_contexts;
pub use pages::settings::{Feature, Installation, PublicUrl};
pub use routes::App;

#[cfg(feature = "ssr")]
pub use {
    base::{
        client::{ApiError, ServerApi, parse_response},
        page::{Assets, PageStatus},
        session::session,
    },
    pages::{
        editor::{Editor, EditorChoices},
        kinds::order::shown_value,
        provider_failure::ProviderFailure,
        search::{
            destinations::{FoundPages, find_pages},
            wording::{describe_result, searched_translation},
        },
        wallboard::wallboard,
    },
    shell::shell,
};

/// Starts the dashboard. Called by `app/js/hydrate.js`.
#[cfg(not(feature = "ssr"))]
#[wasm_bindgen::prelude::wasm_bindgen]
pub fn hydrate() -> js_sys::Promise {
    base::hydration::start(|| leptos::prelude::IntoAny::into_any(App()))
}
