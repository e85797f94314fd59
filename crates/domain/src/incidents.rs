//! Incidents: how findings open and resolve them, and what people do with them.

pub(crate) mod adoption;
pub mod alerts;
pub mod basis;
pub mod changes;
pub mod commits;
pub mod containment;
pub mod drilled;
pub mod earlier;
pub mod ending;
pub mod explanation;
pub mod findings;
pub mod graph;
pub mod history;
pub mod ignored;
pub(crate) mod impact;
pub mod imports;
mod insight;
pub mod lifecycle;
pub mod limits;
pub mod logs;
pub mod manifest;
pub mod numbers;
pub mod recovery;
pub mod report;
pub mod signals;
pub mod status;
pub mod triage;
