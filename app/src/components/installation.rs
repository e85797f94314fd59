//! The state of the diagnosis, the controllers and the channels.

pub(crate) mod channels;
pub(crate) mod controllers;
pub(crate) mod diagnosis;
