//! Reads, writes and encrypts the stored objects and their records.

pub mod cipher;
pub mod imported;
pub mod object;
pub mod planned_write;
pub mod runs;
pub mod stored;
pub mod wire;
