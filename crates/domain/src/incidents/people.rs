//! The changes that people make to an incident.

pub mod judgement;
pub mod triage;
