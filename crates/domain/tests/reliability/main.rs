//! Escalations, SLAs, SLOs and their metrics, with a clock that the tests set.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod drills;
mod escalation;
mod metrics;
mod sla;
mod slo;
mod world;
