//! The integration tests of this crate. One binary compiles and links faster than several.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod actions;
mod remedies;
