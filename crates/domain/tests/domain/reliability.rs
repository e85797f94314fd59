//! Escalations, SLAs, SLOs and their metrics, with a clock that the tests set.

mod drills;
mod escalation;
mod metrics;
mod sla;
mod slo;
mod world;
