//! Approval requests: votes, their evaluation, the decision and what follows from it.

pub mod approved_diff;
pub mod approver;
pub mod change_window;
mod context;
pub mod decision;
pub mod diff;
pub mod evaluate;
pub mod item;
pub(crate) mod part;
mod plan_hash;
pub mod side_effects;
pub mod step;
pub mod terms;
pub mod vote;

pub use context::ApprovalContext;
