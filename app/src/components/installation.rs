//! What this installation does, and what it cannot do.

pub(crate) mod channels;
pub(crate) mod controllers;
pub(crate) mod diagnosis;
