//! The Opsdeck server. `docs/architecture.md` describes the modules.

// The nested view types of the Leptos pages exceed the default limit of 128.
#![recursion_limit = "512"]

pub mod access;
pub mod app;
pub mod approvals;
pub mod catalog;
pub mod cli;
pub mod commands;
pub mod config;
pub mod detection;
pub mod diagnose;
pub mod event_relay;
mod file_watch;
#[cfg(test)]
mod fixtures;
pub mod headers;
pub mod incidents;
pub mod json;
pub mod listen;
pub mod load_limits;
pub mod pages;
pub mod payload;
mod progress;
pub mod resources;
pub mod rest;
pub mod router;
pub mod rules;
pub mod run;
mod simulator;
pub mod source;
pub mod telemetry;
