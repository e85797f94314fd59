//! Hydrates a page section by section, so that the browser can handle input in between.
//!
//! Browsers compile each WebAssembly function at its first call. Without yielding, hydration would
//! block the main thread of a phone for about half a second.

#[cfg(not(feature = "ssr"))]
mod browser;

#[cfg(not(feature = "ssr"))]
pub(crate) use browser::start;

use leptos::{prelude::*, tachys::reactive_graph::OwnedView};

/// Wraps a view, so that hydration yields to the browser before this view.
#[cfg(not(feature = "ssr"))]
pub(crate) fn hydration_section(view: AnyView) -> AnyView {
    browser::HydrationSection(view).into_any()
}

/// Renders a view whose resources and effects stop when it is replaced.
///
/// Needed in reactive closures outside a `hydration_section`. With asynchronous hydration,
/// Leptos 0.8 does not dispose of the effects of a closure's first run.
pub(crate) fn with_cleanup(render: impl FnOnce() -> AnyView) -> AnyView {
    Owner::new().with(|| OwnedView::new(render())).into_any()
}
