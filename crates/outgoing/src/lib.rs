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

/// Returns the innermost cause of an error, which says more than "client error".
pub fn root_cause(mut error: &dyn std::error::Error) -> String {
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}
