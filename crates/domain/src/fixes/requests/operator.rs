//! Shows and decides the requests for plans of the ChatCLI operator.

pub mod annotated_vote;
pub mod approved_diff;
pub mod changed_plan;
pub mod decision;
pub mod diff;
pub(super) mod rollback;
pub mod side_effects;
pub mod step;
