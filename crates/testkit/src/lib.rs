//! Shared code of the tests. The feature `system` adds the parts that use processes and sockets.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

#[cfg(feature = "system")]
pub mod authority;
#[cfg(feature = "system")]
pub mod calls;
#[cfg(feature = "system")]
pub mod catalog;
#[cfg(feature = "system")]
pub mod certificate;
#[cfg(feature = "system")]
pub mod client;
pub mod contradictions;
pub mod fixtures;
pub mod imports;
#[cfg(feature = "system")]
pub mod mcp;
#[cfg(feature = "system")]
pub mod model;
#[cfg(feature = "system")]
pub mod objects;
#[cfg(feature = "system")]
pub mod oidc;
#[cfg(feature = "system")]
pub mod page_routes;
#[cfg(feature = "system")]
pub mod process;
#[cfg(feature = "system")]
pub mod proxy;
#[cfg(feature = "system")]
pub mod pty;
#[cfg(feature = "system")]
pub mod receivers;
#[cfg(feature = "system")]
mod serving;
#[cfg(feature = "system")]
pub mod testbed;
#[cfg(feature = "system")]
pub mod wait;
