//! Read-only summaries of the stored objects and of the diagnosis.

pub mod analytics;
pub mod changes;
pub mod metrics;
pub mod related;
pub mod search;
pub mod silences;
pub mod why;
pub mod workloads;
