//! The parts of a page that show the values of one object.

pub(crate) mod action;
pub(crate) mod badge;
pub(crate) mod cluster_name;
pub(crate) mod condition;
pub(crate) mod diff;
pub(crate) mod field;
pub(crate) mod figures;
pub(crate) mod health;
pub(crate) mod panel;
pub(crate) mod path;
pub(crate) mod tool_links;
pub(crate) mod tree;
pub(crate) mod verdict;
pub(crate) mod why;
