//! The dashboard. The server renders the pages (feature `ssr`) and the browser hydrates them
//! (feature `hydrate`).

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
pub(crate) use erased_view as view;
pub(crate) use language::{tr, tr_format};

mod access;
#[cfg(feature = "ssr")]
mod changes;
mod client;
#[cfg(feature = "ssr")]
mod clusters;
mod codec;
mod components;
#[cfg(feature = "ssr")]
mod drills;
#[cfg(feature = "ssr")]
mod editor_field;
#[cfg(feature = "ssr")]
mod fix_editor;
mod hydration;
#[cfg(feature = "ssr")]
mod investigations;
#[cfg(not(feature = "ssr"))]
mod labels;
mod language;
mod live;
#[cfg(feature = "ssr")]
mod logs;
mod pages;
#[cfg(feature = "ssr")]
mod provider_failure;
mod routes;
#[cfg(feature = "ssr")]
mod runbook_editor;
#[cfg(feature = "ssr")]
mod server_page;
mod session;
#[cfg(feature = "ssr")]
mod settings;
mod shell;
mod submission;
mod theme;
#[cfg(feature = "ssr")]
mod wallboard;
#[cfg(feature = "ssr")]
mod workloads;

pub use components::cluster_name::lists_contexts;
pub use language::Language;
pub use routes::App;
pub use session::Session;
pub use shell::PageContext;
pub use submission::Submission;
pub use theme::Theme;

#[cfg(feature = "ssr")]
pub use {
    client::ServerApi,
    fix_editor::FixEditor,
    provider_failure::ProviderFailure,
    runbook_editor::{EditorChoices, RunbookEditor},
    server_page::ServerPage,
    session::session,
    settings::{Feature, Installation, PublicUrl},
    shell::{Assets, PageStatus, shell},
    wallboard::wallboard,
};
