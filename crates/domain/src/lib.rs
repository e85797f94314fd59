//! The rules of Opsdeck as pure functions, one module per subject. They get the stored objects and
//! the current time, and do no I/O.

pub mod actions;
pub mod alerts;
pub mod analytics;
pub mod approvals;
pub mod audit;
pub mod cipher;
pub mod duration;
pub mod escalation;
pub mod explanations;
pub mod federation;
pub mod fixes;
pub mod incidents;
pub mod instances;
pub mod metrics;
pub mod notifications;
pub mod planned_write;
pub mod postmortem;
pub mod principal;
pub mod records;
pub mod redaction;
pub mod reminder;
pub mod restore;
pub mod retention;
pub mod runbook;
pub mod search;
pub mod session;
pub mod sla;
pub mod slo;
pub mod status;
pub mod stored;
pub mod tenancy;
pub mod visibility;
pub mod wire;

pub use opsdeck_masking as masking;
