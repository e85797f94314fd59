//! The place of the API keys, in which admins create and revoke them.

use super::{key_reload::KeyFile, keys::KeySet};
use arc_swap::ArcSwap;
use axum::BoxError;
use opsdeck_cluster::files::{self, Access};
use opsdeck_store::{
    lock,
    source::kubernetes::{KeySecret, StoredKeys},
};
use std::{
    fs::{self, File},
    io,
    os::unix::fs::{MetadataExt as _, OpenOptionsExt as _},
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};
use tokio::{sync::Notify, task::spawn_blocking};

#[derive(Debug)]
pub enum KeyStore {
    /// Helm, Git or a vault owns the list. Holds the name of its place.
    External(String),
    /// Holds the path, and the signal that reloads the file.
    File(PathBuf, Arc<Notify>),
    Secret(Box<KeySecret>),
    /// The keys of the preview.
    Memory(Mutex<StoredKeys>),
}

impl Default for KeyStore {
    fn default() -> Self {
        Self::External("--api-keys-file".into())
    }
}

impl KeyStore {
    /// A read-only file, such as a mounted Secret, belongs to somebody else.
    pub fn of_file(file: &KeyFile) -> Self {
        let opened = File::options().write(true).open(&file.path);
        match opened.and_then(|file| file.metadata()) {
            Ok(metadata) if !metadata.permissions().readonly() => Self::File(file.path.clone(), file.written.clone()),
            _ => Self::default(),
        }
    }

    pub fn in_memory(yaml: &str) -> Self {
        Self::Memory(Mutex::new(list(yaml.to_owned())))
    }

    /// Returns the place of keys that the server does not change.
    pub fn managed_in(&self) -> Option<String> {
        match self {
            Self::External(place) => Some(place.clone()),
            _ => None,
        }
    }

    /// Edits the stored keys, which can be newer than the `loaded` ones. These follow shortly.
    pub(crate) async fn change<T: Send + 'static>(
        &self,
        loaded: &ArcSwap<KeySet>,
        edit: impl Fn(&mut StoredKeys) -> Result<T, BoxError> + Send + Sync + 'static,
    ) -> Result<T, BoxError> {
        match self {
            Self::External(place) => Err(format!("{place} is read-only").into()),
            Self::Secret(secret) => secret.change(edit).await,
            Self::File(path, written) => {
                let path = path.clone();
                let result = spawn_blocking(move || change_file(&path, false, edit)).await?;
                written.notify_one();
                result
            }
            Self::Memory(stored) => {
                let mut stored = lock(stored);
                let result = edit(&mut stored)?;
                loaded.store(Arc::new(KeySet::parse(&stored.yaml, None)?));
                Ok(result)
            }
        }
    }
}

pub fn change_file<T>(
    path: &Path,
    create: bool,
    edit: impl FnOnce(&mut StoredKeys) -> Result<T, BoxError>,
) -> Result<T, BoxError> {
    let _locked = lock_file(path, create)?;
    let mut stored = list(read_file(path)?);
    let result = edit(&mut stored)?;
    files::replace(path, stored.yaml.as_bytes(), Access::Unchanged)?;
    Ok(result)
}

fn lock_file(path: &Path, create: bool) -> io::Result<File> {
    loop {
        let mut options = File::options();
        let file = options.read(true).write(true).create(create).mode(0o600).open(path)?;
        file.lock()?;
        // The last holder of the lock may have replaced the file.
        if file.metadata()?.ino() == fs::metadata(path)?.ino() {
            return Ok(file);
        }
    }
}

/// Reads keys for a comparison. The secret only prevents a warning about browser sessions.
pub(super) fn read(yaml: &str, admin_key: Option<&str>) -> KeySet {
    KeySet::read(yaml, Some(&[])).with_admin_key(admin_key.unwrap_or_default(), None)
}

/// Reads the file of a list. A comment in another encoding must not keep a removed key valid.
pub(super) fn read_file(path: &Path) -> io::Result<String> {
    Ok(String::from_utf8_lossy(&opsdeck_settings::read_bytes(path)?).into_owned())
}

fn list(yaml: String) -> StoredKeys {
    StoredKeys {
        yaml,
        ..StoredKeys::default()
    }
}
