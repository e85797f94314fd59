//! The rules of Opsdeck as pure functions, one module per subject. They get the stored objects and
//! the current time, and do no I/O.

pub mod actions;
pub mod alerts;
pub mod analytics;
pub mod approvals;
pub mod audit;
pub mod changes;
pub mod cipher;
pub mod duration;
pub mod explanations;
pub mod federation;
pub mod fixes;
pub mod fleet;
pub mod imported;
pub mod incidents;
pub mod instances;
pub mod kind_names;
pub mod metrics;
pub mod notifications;
pub mod object;
pub mod origin;
pub mod planned_write;
pub mod postmortem;
pub mod principal;
pub mod prometheus;
pub mod records;
pub mod redaction;
pub mod relocation;
pub mod reminder;
pub mod requests;
pub mod restore;
pub mod retention;
pub mod route;
pub mod runbook;
pub mod search;
pub mod session;
pub mod slo;
pub mod stored;
pub mod tenancy;
pub mod text;
pub mod visibility;
pub mod wire;
pub mod workloads;

pub use opsdeck_masking as masking;
