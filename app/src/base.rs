//! The context of every view: the API, the user, the language and the theme.

pub(crate) mod access;
pub(crate) mod client;
pub(crate) mod hydration;
pub(crate) mod language;
pub(crate) mod page;
pub(crate) mod session;
pub(crate) mod submission;
pub(crate) mod theme;
