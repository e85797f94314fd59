//! Words, numbers, times and links.

pub(crate) mod comment;
pub(crate) mod copy;
pub(crate) mod format;
pub(crate) mod icon;
pub(crate) mod link;
pub(crate) mod time;
pub(crate) mod title;
