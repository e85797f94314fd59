//! The HTTP server of Opsdeck: authentication, the REST API and the pages.

// The nested view types of the Leptos pages exceed the default limit of 128.
#![recursion_limit = "512"]

mod alert_audit;
pub mod auth;
pub mod code_fix_port;
pub mod file_watch;
pub mod http;
pub mod mcp;
pub mod memory_limit;
pub mod pages;
pub mod replies;
pub mod rest;
pub mod state;
pub mod telemetry;
