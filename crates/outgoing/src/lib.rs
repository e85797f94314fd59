//! The HTTP client for all calls to other services.
//!
//! It never follows a redirect, so credentials go only to the host of the request.

#![forbid(unsafe_code)]

mod client;
mod dialer;
pub mod guard;
mod not_found;
pub mod pacing;
pub mod proxy;
pub mod trust;

pub use client::{Chunks, Client, Connection, Error, Limits};

use rustls::crypto::{CryptoProvider, ring};
use std::sync::Arc;

/// Returns the cryptography for TLS.
#[expect(
    deprecated,
    reason = "ring lacks post-quantum key exchange, but kube and lettre use it too"
)]
pub fn tls_provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}

/// Returns the innermost cause of an error, which says more than "client error".
pub fn root_cause(mut error: &dyn std::error::Error) -> String {
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}
