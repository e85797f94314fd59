//! Diagnoses pasted text without the objects of its cluster: a table, events or a log.

pub(crate) mod events;
pub(crate) mod log;
pub(crate) mod table;
