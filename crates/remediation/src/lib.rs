//! Fixes as pure functions: which actions exist, which of them a finding calls for, what they
//! write, and whether they helped.
//!
//! The controller and `opsdeck fix` share this crate. `opsdeck_cluster::executor` does the reading
//! and writing.

#![forbid(unsafe_code)]

pub mod actions;
pub mod application;
pub mod availability;
pub mod commands;
pub mod diff;
mod draft;
mod effects;
mod equivalents;
mod handover;
mod leftovers;
mod lookup;
pub mod manager;
mod object;
mod owner;
mod precondition;
mod prepared;
mod progress;
pub mod proof;
pub mod propose;
mod reads;
mod remarks;
pub mod revisions;
pub mod stated;

pub use draft::{Draft, DryRun, FixContext, Step, undo};
pub use equivalents::Equivalent;
pub use lookup::{is_stopped, workload};
pub use object::FIELD_MANAGER;
pub use opsdeck_api::{
    Phrase, WorkloadKind,
    approval::{DiffLine, LineChange},
    phrase,
};
pub use opsdeck_fields::{self as fields, FieldChange, PathSegment};
pub use precondition::{State, fingerprint, patch_body};
pub use prepared::{
    Caution, Check, HelmRelease, Manager, ObjectRef, Operation, PreparedFix, Progress, Refusal, Request, Rights, Risk,
    Tool, Version, Wait,
};
pub use reads::{Objects, Query, Selector, Stop};
