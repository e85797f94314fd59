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
mod cause;
mod changes;
mod client;
mod clusters;
mod components;
mod declare;
mod drills;
#[cfg(feature = "ssr")]
mod editor;
#[cfg(feature = "ssr")]
mod editor_field;
#[cfg(feature = "ssr")]
mod fix_editor;
mod hydration;
mod investigations;
#[cfg(not(feature = "ssr"))]
mod labels;
mod language;
mod live;
mod logs;
mod pages;
#[cfg(feature = "ssr")]
mod proposal_editor;
#[cfg(feature = "ssr")]
mod provider_failure;
mod routes;
#[cfg(feature = "ssr")]
mod runbook_editor;
mod session;
mod settings;
mod shell;
mod silences;
mod submission;
mod theme;
mod tracker;
#[cfg(feature = "ssr")]
mod wallboard;
mod workloads;

pub use components::cluster_name::lists_contexts;
pub use language::Language;
pub use routes::App;
pub use session::Session;
pub use settings::{Feature, Installation, PublicUrl};
pub use shell::PageContext;
pub use submission::Submission;
pub use theme::Theme;

#[cfg(feature = "ssr")]
pub use {
    client::ServerApi,
    editor::Editor,
    fix_editor::FixEditor,
    proposal_editor::ProposalEditor,
    provider_failure::ProviderFailure,
    runbook_editor::{EditorChoices, RunbookEditor},
    session::session,
    shell::{Assets, PageStatus, shell},
    wallboard::wallboard,
};
