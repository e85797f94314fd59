//! Writes the message of a delivery when it is sent, so that it is true at that moment.

pub mod briefing;
mod essentials;
mod figures;
pub mod message;
mod notice;
pub mod render;
pub mod replies;
pub mod summary;
pub(crate) mod template;
mod topic;
pub mod weekly;
