//! The database file, and whether it takes writes.

use super::StoreError;
use crate::lock;
use opsdeck_domain::incidents::lifecycle::write_outage::WriteOutage;
use std::{
    fs, io,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    sync::Mutex,
    time::{Duration, Instant},
};

const PROBE_INTERVAL: Duration = Duration::from_secs(2);

/// The file that SQLite has opened. SQLite writes to it even after it was deleted.
pub(super) struct DatabaseFile {
    pub path: PathBuf,
    /// Device and inode.
    id: (u64, u64),
    /// The reason and the time of the last failure. Only a probe clears it.
    failure: Mutex<Option<(WriteOutage, Instant)>>,
}

impl DatabaseFile {
    pub(super) fn find(path: &Path) -> io::Result<Self> {
        Ok(Self {
            path: path.to_owned(),
            id: file_id(path)?,
            failure: Mutex::default(),
        })
    }

    /// Returns whether the file was deleted, moved or replaced.
    pub(super) fn is_lost(&self) -> bool {
        !file_id(&self.path).is_ok_and(|id| id == self.id)
    }

    pub(super) fn outage(&self) -> Option<WriteOutage> {
        if self.is_lost() {
            return Some(WriteOutage::DatabaseLost);
        }
        lock(&self.failure).map(|(reason, _)| reason)
    }

    /// Notes the error of a write. Later errors do not postpone the next probe.
    pub(super) fn note(&self, error: &StoreError) {
        let mut failure = lock(&self.failure);
        if let (None, Some(reason)) = (*failure, error.outage()) {
            tracing::error!(path = %self.path.display(), %error, "cannot write to the database");
            *failure = Some((reason, Instant::now()));
        }
    }

    /// Runs `probe` at intervals while writes fail.
    pub(super) fn probe_if_due(&self, probe: impl FnOnce() -> Result<(), StoreError>) {
        if lock(&self.failure).is_none_or(|(_, at)| at.elapsed() < PROBE_INTERVAL) {
            return;
        }
        let reason = match probe() {
            Ok(()) => None,
            // A lock tells nothing about the disk.
            Err(error) if error.is_busy() => lock(&self.failure).map(|(reason, _)| reason),
            Err(error) => error.outage(),
        };
        if reason.is_none() {
            tracing::info!(path = %self.path.display(), "the database takes writes again");
        }
        *lock(&self.failure) = reason.map(|reason| (reason, Instant::now()));
    }
}

fn file_id(path: &Path) -> io::Result<(u64, u64)> {
    let metadata = fs::metadata(path)?;
    Ok((metadata.dev(), metadata.ino()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rusqlite::ffi;

    #[test]
    fn lock_is_no_outage() {
        let outage = |code| StoreError::Database(rusqlite::Error::SqliteFailure(ffi::Error::new(code), None)).outage();
        assert!(outage(ffi::SQLITE_BUSY).is_none() && outage(ffi::SQLITE_LOCKED).is_none());
        assert!(matches!(outage(ffi::SQLITE_IOERR), Some(WriteOutage::DatabaseFails)));
    }
}
