//! The rules of Opsdeck as pure functions, one module per subject. They get the stored objects and
//! the current time, and do no I/O.

pub mod access;
pub mod approvals;
pub mod drills;
pub mod fixes;
pub mod fleet;
pub mod formats;
pub mod history;
pub mod incidents;
pub mod instances;
pub mod investigations;
pub mod maintenance;
pub mod monitoring;
pub mod notifications;
pub mod postmortem;
pub mod questions;
pub mod shares;
pub mod storage;
pub mod views;

pub use opsdeck_masking as masking;
