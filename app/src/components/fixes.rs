//! Proposals, plans and approval requests.

pub(crate) mod approval;
pub(crate) mod plan;
pub(crate) mod proposal_link;
