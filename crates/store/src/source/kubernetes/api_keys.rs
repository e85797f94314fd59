//! Reads the API keys from a Secret or the operator's ConfigMap.

use super::Kubernetes;
use crate::{
    source::BoxError,
    state_secrets::{StateSecrets, mark_first_data},
};
use k8s_openapi::{
    ByteString,
    api::core::v1::{ConfigMap, Secret},
};
use kube::{
    Api, Client,
    api::{Patch, PatchParams},
};
use opsdeck_cluster::ClusterAccess;
use opsdeck_domain::incidents::lifecycle::lost_state::Content;
use serde_json::json;
use std::{fmt, path::Path, sync::Arc, time::Duration};
use tokio::{sync::Notify, time::timeout};

const CONFIG_MAP: &str = "chatcli-operator-config";
pub(crate) const KEYS_ENTRY: &str = "api-keys";
pub(crate) const ADMIN_KEY_ENTRY: &str = "admin-key";
const SESSION_SECRET_ENTRY: &str = "session-secret";
const POD_NAMESPACE_FILE: &str = "/var/run/secrets/kubernetes.io/serviceaccount/namespace";

/// Revoked keys stop working after this time.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// Limits how long an unreachable API server delays the start.
const FIRST_READ_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_WRITE_ATTEMPTS: usize = 5;

#[derive(Clone, Default, Eq, PartialEq)]
pub struct StoredKeys {
    /// YAML list of keys.
    pub yaml: String,
    /// Key with the role admin, in addition to the list.
    pub admin_key: Option<String>,
    /// Signs browser sessions on all replicas.
    pub session_secret: Option<Vec<u8>>,
}

/// A Secret with API keys. If it has none, those of the operator's ConfigMap are used.
#[derive(Clone, Debug)]
pub struct KeySecret {
    secrets: Api<Secret>,
    config_maps: Api<ConfigMap>,
    name: String,
    copies: StateSecrets,
    /// Signals a write of this process, which need not wait for the next poll.
    written: Arc<Notify>,
}

/// Calls a function when the keys have changed.
struct KeyWatch<F> {
    secret: KeySecret,
    /// Stored if there are no keys.
    initial: Option<StoredKeys>,
    last: Option<Option<StoredKeys>>,
    has_failed: bool,
    on_change: F,
}

/// Returns the namespace of the operator, which contains the API keys.
pub fn operator_namespace() -> String {
    let non_empty = |text: String| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
    (std::env::var("POD_NAMESPACE").ok().and_then(non_empty))
        .or_else(|| {
            std::fs::read_to_string(Path::new(POD_NAMESPACE_FILE))
                .ok()
                .and_then(non_empty)
        })
        .unwrap_or_else(|| "chatcli-system".into())
}

// === impl StoredKeys ===

impl StoredKeys {
    fn in_secret(secret: Secret) -> Option<Self> {
        let mut data = secret.data?;
        let mut entry = |name| data.remove(name).map(|ByteString(bytes)| bytes);
        let text = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).into_owned();
        let keys = Self {
            yaml: entry(KEYS_ENTRY).map(text).unwrap_or_default(),
            admin_key: (entry(ADMIN_KEY_ENTRY).map(text))
                .map(|key| key.trim().to_owned())
                .filter(|key| !key.is_empty()),
            session_secret: entry(SESSION_SECRET_ENTRY).filter(|bytes| !bytes.is_empty()),
        };
        Some(keys).filter(|keys| !keys.yaml.trim().is_empty() || keys.admin_key.is_some())
    }

    /// Single sign-on needs the secret of the sessions even if there are no API keys.
    fn only_session_secret(secret: &Secret) -> Option<Self> {
        let ByteString(bytes) = secret.data.as_ref()?.get(SESSION_SECRET_ENTRY)?;
        Some(Self {
            session_secret: Some(bytes.clone()),
            ..Self::default()
        })
    }

    fn in_config_map(config_map: ConfigMap) -> Option<Self> {
        let yaml = config_map.data?.remove(KEYS_ENTRY)?;
        let keys = Self {
            yaml,
            ..Self::default()
        };
        Some(keys).filter(|keys| !keys.yaml.trim().is_empty())
    }
}

impl fmt::Debug for StoredKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StoredKeys(…)")
    }
}

// === impl KeySecret ===

impl KeySecret {
    fn new(client: &Client, namespace: &str, name: &str) -> Self {
        Self {
            secrets: Api::namespaced(client.clone(), namespace),
            config_maps: Api::namespaced(client.clone(), namespace),
            name: name.to_owned(),
            copies: StateSecrets::default(),
            written: Arc::default(),
        }
    }

    /// Replaces the admin key in the Secret `name`, and returns all keys.
    pub async fn set_admin_key(access: &ClusterAccess, name: &str, key: &str) -> Result<StoredKeys, BoxError> {
        let secrets = Self::connect(access, name).await?.secrets;
        let patch = json!({"stringData": {ADMIN_KEY_ENTRY: key}});
        let secret = secrets
            .patch(name, &PatchParams::default(), &Patch::Merge(patch))
            .await?;
        Ok(StoredKeys::in_secret(secret).unwrap_or_default())
    }

    pub async fn connect(access: &ClusterAccess, name: &str) -> Result<Self, BoxError> {
        Ok(Self::new(
            &access.config().await?.client().await?,
            &operator_namespace(),
            name,
        ))
    }

    /// Edits the list and the admin key. `edit` is asked again after a conflict.
    pub async fn change<T>(&self, edit: impl Fn(&mut StoredKeys) -> Result<T, BoxError>) -> Result<T, BoxError> {
        for _ in 0..MAX_WRITE_ATTEMPTS {
            let secret = self.secrets.get(&self.name).await?;
            let version = secret.metadata.resource_version.clone();
            // The first key in the Secret would revoke those of the ConfigMap.
            let mut keys = StoredKeys::in_secret(secret)
                .ok_or("it has no keys, so the server does not use it; see `opsdeck keys generate`")?;
            let result = edit(&mut keys)?;
            let mut patch = json!({"metadata": {"resourceVersion": version}, "stringData": {KEYS_ENTRY: keys.yaml}});
            if keys.admin_key.is_none() {
                patch["data"] = json!({ADMIN_KEY_ENTRY: null});
            }
            let (params, patch) = (PatchParams::default(), Patch::Merge(patch));
            let request = self.secrets.patch(&self.name, &params, &patch);
            let written = self.copies.write(&self.name, request).await;
            if !matches!(&written, Err(kube::Error::Api(status)) if status.is_conflict()) {
                self.written.notify_one();
                return Ok(written.map(|_| result)?);
            }
        }
        Err("others change it at the same time; try again".into())
    }

    /// Returns the keys. If there are none, stores and returns the `initial` ones.
    async fn read(&self, initial: Option<&StoredKeys>) -> kube::Result<Option<StoredKeys>> {
        let secret = self.copies.read(&self.secrets, &self.name).await?.secret;
        let without_keys = secret.as_ref().and_then(StoredKeys::only_session_secret);
        let mut keys = secret.clone().and_then(StoredKeys::in_secret);
        if keys.is_none() {
            let config_map = self.config_maps.get_opt(CONFIG_MAP).await?;
            keys = config_map.and_then(StoredKeys::in_config_map);
        }
        match (keys, initial, secret) {
            (None, Some(initial), Some(secret)) => self.store(initial, &secret).await.map(Some),
            (keys, ..) => Ok(keys.or(without_keys)),
        }
    }

    /// Stores the first keys. Fails with a conflict if another replica was faster.
    async fn store(&self, keys: &StoredKeys, found: &Secret) -> kube::Result<StoredKeys> {
        let mut patch = json!({
            "metadata": {"resourceVersion": found.metadata.resource_version},
            "data": {
                ADMIN_KEY_ENTRY: keys.admin_key.clone().map(|key| ByteString(key.into_bytes())),
                SESSION_SECRET_ENTRY: keys.session_secret.clone().map(ByteString),
            },
        });
        mark_first_data(found, &mut patch);
        let (params, patch) = (PatchParams::default(), Patch::Merge(patch));
        let request = self.secrets.patch(&self.name, &params, &patch);
        self.copies.write(&self.name, request).await?;
        tracing::info!(
            secret = self.name,
            "created the first admin key, in the entry {ADMIN_KEY_ENTRY}"
        );
        Ok(keys.clone())
    }
}

// === impl KeyWatch ===

impl<F: FnMut(Option<StoredKeys>)> KeyWatch<F> {
    async fn update(&mut self) {
        let mut keys = self.secret.read(self.initial.as_ref()).await;
        if matches!(&keys, Err(kube::Error::Api(status)) if status.is_conflict()) {
            keys = self.secret.read(None).await;
        }
        match keys {
            Ok(keys) => {
                self.has_failed = false;
                if self.last.as_ref() != Some(&keys) {
                    (self.on_change)(keys.clone());
                    self.last = Some(keys);
                }
            }
            Err(error) if !self.has_failed => {
                self.has_failed = true;
                tracing::warn!(%error, "reading API keys failed, keeping the last ones");
            }
            Err(_) => {}
        }
    }
}

// === impl Kubernetes ===

impl Kubernetes {
    /// Calls `on_change` with the stored keys, at start and after each change. `None` means that
    /// there are neither keys nor a session secret. If reading fails, the last keys stay valid.
    ///
    /// If the Secret exists and there are no keys, the `initial` ones are stored in it.
    pub async fn watch_keys(
        &mut self,
        namespace: &str,
        secret: &str,
        initial: Option<StoredKeys>,
        on_change: impl FnMut(Option<StoredKeys>) + Send + 'static,
    ) -> KeySecret {
        // Otherwise another tool owns the Secret, and revokes all keys by deleting it.
        if initial.is_some() {
            self.state_secrets.keep(secret, Some(Content::Keys));
        }
        let secret = KeySecret {
            copies: self.state_secrets.clone(),
            ..KeySecret::new(&self.client, namespace, secret)
        };
        let mut watch = KeyWatch {
            secret: secret.clone(),
            initial,
            last: None,
            has_failed: false,
            on_change,
        };
        // Otherwise, the first requests would be refused.
        let _ = timeout(FIRST_READ_TIMEOUT, watch.update()).await;
        self.tasks.spawn(async move {
            loop {
                let _ = timeout(POLL_INTERVAL, watch.secret.written.notified()).await;
                watch.update().await;
            }
        });
        secret
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secret(entries: &[(&str, &str)]) -> Secret {
        let entries = entries
            .iter()
            .map(|(name, text)| ((*name).into(), ByteString((*text).into())));
        Secret {
            data: Some(entries.collect()),
            ..Secret::default()
        }
    }

    #[test]
    fn blank_key_list_is_ignored() {
        assert!(StoredKeys::in_secret(secret(&[(KEYS_ENTRY, " \n")])).is_none());
        assert!(StoredKeys::in_secret(secret(&[(SESSION_SECRET_ENTRY, "s")])).is_none());
    }

    #[test]
    fn secret_contains_keys_and_session_secret() {
        let entries = [(KEYS_ENTRY, "- {key: a, role: viewer}"), (SESSION_SECRET_ENTRY, "s")];
        let keys = StoredKeys::in_secret(secret(&entries)).unwrap();
        assert_eq!(keys.yaml, entries[0].1);
        assert_eq!(keys.session_secret.as_deref(), Some(&b"s"[..]));
    }

    #[test]
    fn admin_key_needs_no_list() {
        let keys = StoredKeys::in_secret(secret(&[(ADMIN_KEY_ENTRY, "a\n")])).unwrap();
        assert_eq!(keys.admin_key.as_deref(), Some("a"));
    }
}
