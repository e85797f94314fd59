//! The pages of the dashboard.

pub(crate) mod analytics;
pub(crate) mod approval;
pub(crate) mod approvals;
pub(crate) mod fix;
pub(crate) mod incident;
pub(crate) mod kinds;
pub(crate) mod list;
pub(crate) mod node;
pub(crate) mod not_found;
pub(crate) mod object;
pub(crate) mod overview;
pub(crate) mod reports;
pub(crate) mod sign_in;
pub(crate) mod unavailable;
