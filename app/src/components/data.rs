//! Loads the data of a page, and keeps it current.

pub(crate) mod live;
pub(crate) mod live_rows;
pub(crate) mod notice;
pub(crate) mod range;
pub(crate) mod refresh;
pub(crate) mod resource;
