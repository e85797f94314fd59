//! Puts together what the stages have learned, for people and for the controllers.

mod decisions;
mod diagnosis;
pub(crate) mod errors;
mod finding;
pub(crate) mod health;
pub(crate) mod inspection;
pub(crate) mod node;
mod own_cause;
mod path;
pub(crate) mod profile;
pub(crate) mod reach;
mod remarks;
pub(crate) mod situation;
pub(crate) mod standing;
pub(crate) mod trends;
pub(crate) mod workload;

pub(crate) use self::diagnosis::Report;
pub use self::{diagnosis::Diagnosis, finding::Finding};
