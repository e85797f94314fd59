//! Hydrates a page section by section, so that the browser can handle input in between.
//!
//! Browsers compile each WebAssembly function at its first call. In one piece, hydration would
//! block a phone for about half a second.

#[cfg(not(feature = "ssr"))]
mod browser;

use leptos::{prelude::*, tachys::reactive_graph::OwnedView};

/// Marks a section: the browser can handle input before it is hydrated.
pub(crate) fn hydration_section(view: AnyView) -> AnyView {
    #[cfg(not(feature = "ssr"))]
    let view = browser::HydrationSection(view).into_any();
    view
}

/// Renders a view whose resources and effects stop when it is replaced.
///
/// Needed in reactive closures outside of a section: Leptos 0.8 does not clean up after their first
/// run if it hydrates them asynchronously.
pub(crate) fn with_cleanup(render: impl FnOnce() -> AnyView) -> AnyView {
    Owner::new().with(|| OwnedView::new(render())).into_any()
}
