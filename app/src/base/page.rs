//! The data that the server passes to a page, and the status that the page returns.

use crate::{Session, Submission, Theme};
use serde::{Deserialize, Serialize};

#[cfg(feature = "ssr")]
use {
    leptos::prelude::*,
    std::sync::{
        Arc,
        atomic::{AtomicU16, Ordering},
    },
};

/// Data about the page request. The server renders it into the page, so that the browser starts
/// with the same values.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct PageContext {
    /// Base path without trailing slash. Empty at the root.
    pub base: String,
    /// Time of the request on the server, in Unix seconds.
    pub now: i64,
    pub theme: Theme,
    /// Result of [`session`](super::session::session).
    pub session: Session,
    /// Reason why the sign-in failed.
    pub sign_in_error: Option<String>,
    /// Shown in the sign-in form.
    pub sign_in_hint: Option<String>,
    /// The name of the OpenID provider. None without single sign-on.
    pub provider: Option<String>,
    /// The form that led to this page.
    pub submission: Option<Submission>,
}

/// Directory of the bundle below the base path: `pkg-<hash>`.
#[cfg(feature = "ssr")]
#[derive(Clone, Debug)]
pub struct Assets(pub Arc<str>);

/// HTTP status of the page. Pages set it while they are rendered.
#[cfg(feature = "ssr")]
#[derive(Clone, Debug)]
pub struct PageStatus(Arc<AtomicU16>);

// === impl PageStatus ===

#[cfg(feature = "ssr")]
impl PageStatus {
    pub fn get(&self) -> u16 {
        self.0.load(Ordering::Relaxed)
    }
}

#[cfg(feature = "ssr")]
impl Default for PageStatus {
    fn default() -> Self {
        Self(Arc::new(AtomicU16::new(200)))
    }
}

/// Sets the HTTP status of the page. Has no effect in the browser.
pub(crate) fn set_status(status: u16) {
    #[cfg(feature = "ssr")]
    if let Some(page_status) = use_context::<PageStatus>() {
        page_status.0.store(status, Ordering::Relaxed);
    }
    #[cfg(not(feature = "ssr"))]
    let _ = status;
}
