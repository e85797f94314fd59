//! Incidents: how findings open and resolve them, and what people do with them.

pub mod changes;
pub mod findings;
pub mod history;
pub mod imports;
mod insight;
pub mod lifecycle;
pub mod logs;
pub mod manifest;
pub mod numbers;
pub mod origin;
pub mod recovery;
pub mod relocation;
pub mod report;
pub(crate) mod status;
pub mod triage;
