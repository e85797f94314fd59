//! Diagnoses pasted text without the objects of its cluster: a table, events or a log.

mod ends;
pub(crate) mod events;
pub(crate) mod join;
pub(crate) mod log;
pub(crate) mod rows;
pub(crate) mod table;
