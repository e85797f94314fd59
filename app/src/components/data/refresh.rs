//! Refreshing all data on a page.

use leptos::{ev::MouseEvent, prelude::*};
use std::time::Duration;

/// Delay before a failed request is repeated. Not shorter than any `Retry-After` of the server.
pub(crate) const RETRY_DELAY: Duration = Duration::from_secs(10);

/// Reloads all data on the page, and tracks how current the data is.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Refresh {
    pub(super) triggered: RwSignal<u32>,
    /// Time of the last successful response, in Unix seconds.
    pub(super) updated_at: RwSignal<i64>,
    /// Number of resources whose last request failed.
    pub(super) failures: RwSignal<u32>,
}

impl Refresh {
    pub(crate) fn provide(rendered_at: i64) {
        provide_context(Self {
            triggered: RwSignal::new(0),
            updated_at: RwSignal::new(rendered_at),
            failures: RwSignal::new(0),
        });
    }

    pub(crate) fn trigger(self) {
        self.triggered.update(|count| *count += 1);
    }

    /// Handles a click on a link that loads the page again without JavaScript.
    pub(crate) fn on_click(self, event: &MouseEvent) {
        event.prevent_default();
        self.trigger();
    }

    pub(crate) fn updated_at(self) -> i64 {
        self.updated_at.get()
    }

    pub(crate) fn has_failed(self) -> bool {
        self.failures.get() > 0
    }
}
