//! Incidents, from a finding to the facts of a post-mortem.
//!
//! Each folder imports only those above it:
//!
//! | Folder | Job |
//! |---|---|
//! | [`record`] | The stored Issue as a typed incident: its state, outage and responses |
//! | [`alerts`] | The alerts of Alertmanager, Grafana and Instances, and their record |
//! | [`evidence`] | The findings, and the report, graph and members that they give an incident |
//! | [`lifecycle`] | Opens, continues and resolves incidents for findings and alerts |
//! | [`explanations`] | The questions to a language model |
//! | [`people`] | Acknowledge, snooze, assign, comment, resolve, reopen, dismiss and declare |
//!
//! The modules `history` and `postmortem` of this crate read all of them.

pub mod alerts;
pub mod evidence;
pub mod explanations;
pub mod lifecycle;
pub mod people;
pub mod record;
