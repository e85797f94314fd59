//! Replaces the API keys when their file or their Secret in the cluster changes.

use super::{
    key_store::read_file,
    keys::{InvalidKeyList, KeySet, random_key, random_secret},
};
use crate::{file_watch::FileWatch, telemetry::metrics::KeyMetrics};
use arc_swap::ArcSwap;
use opsdeck_store::{
    fixes::{ApiKeys, KeyState},
    lock,
    source::kubernetes::StoredKeys,
};
use std::{
    collections::HashMap,
    io,
    path::PathBuf,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{sync::Notify, time::Instant};

/// A key that another replica has created reaches this one in far less time.
const REVOCATION_DELAY: Duration = Duration::from_secs(60);
/// A key can have been in the list between two checks that are further apart.
const MAX_CHECK_GAP: Duration = Duration::from_secs(30);

/// The file of `--api-keys-file`.
#[derive(Debug)]
pub struct KeyFile {
    pub(super) path: PathBuf,
    /// Signals a write of this process, which need not wait for the watch.
    pub(super) written: Arc<Notify>,
    session_secret: Option<Arc<[u8]>>,
    watch: FileWatch,
}

#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    #[error("cannot read {0}: {1}")]
    Read(PathBuf, #[source] io::Error),
    #[error("{0}: {1}")]
    Parse(PathBuf, #[source] InvalidKeyList),
}

/// The keys as last loaded.
#[derive(Debug)]
pub struct LoadedKeys {
    keys: Arc<ArcSwap<KeySet>>,
    /// The first and the last check that has not found a fingerprint.
    missing: Mutex<HashMap<String, (Instant, Instant)>>,
}

// === impl LoadedKeys ===

impl LoadedKeys {
    pub fn new(keys: Arc<ArcSwap<KeySet>>) -> Self {
        Self {
            keys,
            missing: Mutex::default(),
        }
    }
}

impl ApiKeys for LoadedKeys {
    fn state(&self, fingerprint: &str) -> KeyState {
        let (keys, now) = (self.keys.load(), Instant::now());
        let mut missing = lock(&self.missing);
        missing.retain(|_, (_, last)| last.elapsed() < MAX_CHECK_GAP);
        let since = missing.remove(fingerprint).map_or(now, |(first, _)| first);
        if keys.iter().any(|key| key.fingerprint() == fingerprint) {
            return KeyState::Listed;
        }
        // A missing Secret and a file that is being rewritten have no keys.
        if !keys.is_known() || keys.is_empty() {
            return KeyState::Missing;
        }
        missing.insert(fingerprint.to_owned(), (since, now));
        if since.elapsed() < REVOCATION_DELAY {
            KeyState::Missing
        } else {
            KeyState::Revoked
        }
    }
}

// === impl KeyFile ===

impl KeyFile {
    pub fn new(path: PathBuf, session_secret: Option<Arc<[u8]>>) -> Self {
        Self {
            watch: FileWatch::new(vec![path.clone()]),
            path,
            written: Arc::default(),
            session_secret,
        }
    }

    /// Reads the keys at the start. Fails for an invalid list only if it has no usable key, because
    /// a server that does not start pages nobody.
    pub fn read(&self) -> Result<KeySet, KeyFileError> {
        let keys = self.read_any()?;
        match keys.error() {
            Some(error) if keys.has_only_errors() => Err(KeyFileError::Parse(self.path.clone(), error.clone())),
            _ => Ok(keys),
        }
    }

    fn read_any(&self) -> Result<KeySet, KeyFileError> {
        let yaml = read_file(&self.path).map_err(|error| KeyFileError::Read(self.path.clone(), error))?;
        Ok(KeySet::read(&yaml, self.session_secret.as_deref()))
    }

    /// Reloads the keys whenever the file changes.
    pub async fn follow(mut self, keys: Arc<ArcSwap<KeySet>>, metrics: KeyMetrics) {
        loop {
            tokio::select! {
                () = self.watch.changed() => {}
                () = self.written.notified() => self.watch = FileWatch::new(vec![self.path.clone()]),
            }
            match self.read_any() {
                Ok(set) => replace_keys(&keys, set, &metrics),
                Err(error) => {
                    metrics.failures.inc();
                    tracing::error!(%error, "cannot read the list of API keys, keeping the previous list");
                    keys.store(Arc::new(KeySet::clone(&keys.load()).with_read_error(&error)));
                }
            }
        }
    }
}

/// Generates the admin key of a new installation, and the secret that signs browser sessions.
pub fn first_keys() -> StoredKeys {
    StoredKeys {
        admin_key: Some(random_key()),
        session_secret: Some(random_secret().to_vec()),
        ..StoredKeys::default()
    }
}

/// Returns a callback that replaces the keys by those of the cluster. `None` revokes all keys.
///
/// `session_secret` signs browser sessions if the cluster does not provide a secret for that.
pub fn cluster_key_updater(
    keys: Arc<ArcSwap<KeySet>>,
    session_secret: Option<Arc<[u8]>>,
    metrics: KeyMetrics,
) -> impl FnMut(Option<StoredKeys>) {
    move |stored| {
        let stored = stored.unwrap_or_default();
        let secret = stored.session_secret.as_deref().or(session_secret.as_deref());
        let list = KeySet::read(&stored.yaml, secret);
        let set = match &stored.admin_key {
            Some(admin_key) => list.with_admin_key(admin_key, secret),
            None => list,
        };
        replace_keys(&keys, set, &metrics);
    }
}

fn replace_keys(keys: &ArcSwap<KeySet>, new: KeySet, metrics: &KeyMetrics) {
    let set = new.replacing(&keys.load());
    if let Some(error) = set.error() {
        metrics.failures.inc();
        tracing::error!(%error, keys = set.len(), "API keys reloaded: those of invalid entries are refused");
    } else if set.is_empty() {
        tracing::warn!("API keys reloaded: there are none");
    } else {
        tracing::info!(keys = set.len(), "API keys reloaded");
    }
    metrics.set_loaded(set.len());
    keys.store(Arc::new(set));
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::Timestamp;
    use std::{fs, os::unix::fs::symlink};
    use tokio::time::{sleep, timeout};

    fn contains(keys: &ArcSwap<KeySet>, key: &str) -> bool {
        keys.load().find(key, Timestamp::UNIX_EPOCH).is_some()
    }

    async fn wait_until(condition: impl Fn() -> bool) {
        let wait = async {
            while !condition() {
                sleep(Duration::from_millis(100)).await;
            }
        };
        timeout(Duration::from_secs(10), wait)
            .await
            .expect("the keys are reloaded");
    }

    /// Starts to follow a file that lists the key `a`.
    fn follow(path: PathBuf) -> (Arc<ArcSwap<KeySet>>, KeyMetrics) {
        let file = KeyFile::new(path, None);
        let keys = Arc::new(ArcSwap::from_pointee(file.read().unwrap()));
        let metrics = KeyMetrics::default();
        tokio::spawn(file.follow(keys.clone(), metrics.clone()));
        assert!(contains(&keys, "a"));
        (keys, metrics)
    }

    #[tokio::test(start_paused = true)]
    async fn mounted_secret_update_replaces_keys() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        // The kubelet replaces the link `..data`, which the links to the files go through.
        let mount = |version: &str, yaml: &str| {
            fs::create_dir(path(version)).unwrap();
            fs::write(path(version).join("api-keys"), yaml).unwrap();
            symlink(version, path("..data_tmp")).unwrap();
            fs::rename(path("..data_tmp"), path("..data")).unwrap();
        };
        mount("1", "- {key: a, role: viewer}");
        symlink("..data/api-keys", path("api-keys")).unwrap();
        let (keys, _) = follow(path("api-keys"));
        mount("2", "- {key: b, role: viewer}");
        wait_until(|| contains(&keys, "b") && !contains(&keys, "a")).await;
        mount("3", "[]");
        wait_until(|| keys.load().is_empty()).await;
    }

    #[tokio::test(start_paused = true)]
    async fn invalid_key_file_refuses_removed_key() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("api-keys");
        fs::write(&path, "- {key: a, role: viewer}").unwrap();
        let (keys, metrics) = follow(path.clone());
        fs::write(&path, b"# Configura\xe7\xe3o\n- {key: [\n- {key: c, role: viewer}").unwrap();
        wait_until(|| metrics.failures.get() == 1).await;
        assert!(contains(&keys, "c") && !contains(&keys, "a"));
        assert_eq!(keys.load().problems().count(), 1);
        assert_eq!(KeyFile::new(path.clone(), None).read().unwrap().len(), 1);
        fs::remove_file(&path).unwrap();
        wait_until(|| metrics.failures.get() == 2).await;
        assert!(contains(&keys, "c"));
        fs::write(&path, "- {key: b, role: viewer}").unwrap();
        wait_until(|| contains(&keys, "b")).await;
        assert_eq!(keys.load().problems().count(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn only_lasting_absence_revokes_key() {
        let parse = |yaml: &str| Arc::new(KeySet::parse(yaml, None).unwrap());
        let keys = Arc::new(ArcSwap::new(parse("- {key: a, role: operator, name: ci}")));
        let fingerprint = keys.load().iter().next().unwrap().fingerprint();
        let loaded = LoadedKeys::new(keys.clone());
        for (yaml, first, later) in [
            ("[]", KeyState::Missing, KeyState::Missing),
            (
                "- {key: a, role: operator, name: renamed}",
                KeyState::Listed,
                KeyState::Listed,
            ),
            (
                "- {key: b, role: operator, name: ci}",
                KeyState::Missing,
                KeyState::Revoked,
            ),
        ] {
            keys.store(parse(yaml));
            for _ in 0..REVOCATION_DELAY.as_secs() / 10 {
                assert_eq!(loaded.state(&fingerprint), first);
                sleep(Duration::from_secs(10)).await;
            }
            assert_eq!(loaded.state(&fingerprint), later);
        }
    }

    const VALID_LIST: &str = "- {key: a, role: viewer}";
    const INVALID_LIST: &str = "- {key: [\n- {key: a, role: viewer}";

    fn stored(yaml: &str, admin_key: Option<&str>) -> StoredKeys {
        StoredKeys {
            yaml: yaml.into(),
            admin_key: admin_key.map(Into::into),
            session_secret: None,
        }
    }

    #[test]
    fn cluster_without_keys_revokes_all() {
        let keys = Arc::new(ArcSwap::from_pointee(KeySet::unknown()));
        let metrics = KeyMetrics::default();
        let mut update = cluster_key_updater(keys.clone(), None, metrics.clone());
        update(Some(stored(VALID_LIST, None)));
        update(Some(stored(INVALID_LIST, None)));
        assert!(contains(&keys, "a"));
        update(None);
        assert!(keys.load().is_empty());
        assert_eq!((metrics.loaded.get(), metrics.failures.get()), (0, 1));
    }

    #[test]
    fn admin_key_changes_despite_invalid_list() {
        let keys = Arc::new(ArcSwap::from_pointee(KeySet::unknown()));
        let mut update = cluster_key_updater(keys.clone(), None, KeyMetrics::default());
        update(Some(stored(INVALID_LIST, Some("first"))));
        assert!(contains(&keys, "first"));
        update(Some(stored(VALID_LIST, Some("first"))));
        update(Some(stored(INVALID_LIST, Some("second"))));
        assert!(contains(&keys, "a") && contains(&keys, "second") && !contains(&keys, "first"));
        update(Some(stored(INVALID_LIST, None)));
        assert!(contains(&keys, "a") && !contains(&keys, "second"));
    }

    #[test]
    fn invalid_secret_is_a_problem_until_corrected() {
        for admin_key in [None, Some("first")] {
            let keys = Arc::new(ArcSwap::from_pointee(KeySet::unknown()));
            let mut update = cluster_key_updater(keys.clone(), Some([7; 32].into()), KeyMetrics::default());
            update(Some(stored("- {key: planted, role: [", admin_key)));
            let problems: Vec<_> = keys.load().problems().collect();
            assert!(problems[0].contains("are refused: line "), "{problems:?}");
            assert!(!problems[0].contains("planted"));
            assert!(keys.load().shared_secret.is_some());
            update(Some(stored(VALID_LIST, admin_key)));
            assert_eq!(keys.load().problems().count(), 0);
        }
    }

    #[test]
    fn invalid_list_keeps_dev_mode_closed() {
        let keys = Arc::new(ArcSwap::from_pointee(KeySet::unknown()));
        let mut update = cluster_key_updater(keys.clone(), None, KeyMetrics::default());
        update(Some(stored("- {key: [", None)));
        assert!(!keys.load().was_always_empty());
    }
}
