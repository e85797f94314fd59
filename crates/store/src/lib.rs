//! Reads and writes of objects: the catalog in memory, the sources that fill it, and the audited
//! write that handlers and controllers share.

pub mod audit_log;
mod audited;
pub mod catalog;
pub mod document;
pub mod explanations;
pub mod fixes;
pub mod fleet;
pub mod history;
pub mod json;
pub mod log_rules;
pub mod memory;
pub mod notifications;
pub mod relocation;
pub mod set_aside;
pub mod silences;
pub mod source;
pub mod state_secrets;
pub mod writer;

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks a mutex whose value stays valid if a holder panics.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
