//! The facts about an incident, from the findings of a diagnosis to the stored report.

pub mod basis;
pub mod commits;
pub mod earlier;
pub mod errors;
pub mod findings;
pub mod graph;
pub(crate) mod insight;
pub(crate) mod knowledge;
pub mod log_rules;
pub mod logs;
pub mod measure;
pub mod members;
pub mod observation;
pub mod redaction;
pub mod related;
pub mod report;
pub mod signals;
