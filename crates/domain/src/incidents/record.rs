//! The stored data of an Issue, as typed values. `incident` puts them together.

pub mod annotations;
pub mod changes;
pub mod containment;
pub mod correction;
pub mod drilled;
pub mod ending;
pub mod history;
pub mod ignored;
pub mod impact;
pub mod imports;
pub mod incident;
pub mod limits;
pub mod numbers;
pub mod origin;
pub mod owners;
pub mod responses;
pub(crate) mod share_name;
pub mod state;
pub mod status;
pub(crate) mod team_history;
pub(crate) mod team_outages;
pub mod team_responses;
