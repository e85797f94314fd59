//! The command line and the HTTP server of Opsdeck. `docs/architecture.md` describes the modules.

// The nested view types of the Leptos pages exceed the default limit of 128.
#![recursion_limit = "512"]

pub mod auth;
pub mod cli;
pub mod config;
mod file_watch;
pub mod http;
pub mod mcp;
pub mod pages;
pub mod rest;
pub mod run;
pub mod state;
pub mod telemetry;
