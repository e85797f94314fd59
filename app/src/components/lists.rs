//! The parts of a list.

pub(crate) mod cell;
pub(crate) mod filter;
pub(crate) mod pager;
pub(crate) mod period;
pub(crate) mod search;
pub(crate) mod sort;
