//! The integration tests of this crate. One binary compiles and links faster than several.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod alerts;
mod closing;
mod clues;
mod directory;
mod fixes;
mod following;
mod later_faults;
mod lost_state;
mod modules;
mod notifications;
mod objects;
mod prometheus;
mod redaction;
mod reliability;
mod why;
