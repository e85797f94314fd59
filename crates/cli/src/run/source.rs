//! Opens the source of the objects.

use super::notifications::SAMPLE_CLUSTER;
use crate::{
    cli::serve::Samples,
    config::{Config, ConfigError, DiagnosisInput, KeySecretConfig, PREVIEW_KEYS, STORE_FILE, SourceConfig},
};
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_cluster::{log_reader::LogReader, serves_custom_resources};
use opsdeck_controllers::{
    SimulatedCluster,
    incidents::{import_recording, write_findings},
    write_sample_history,
};
use opsdeck_server::{
    auth::{key_reload, key_store::KeyStore, keys::KeySet},
    state::About,
    telemetry::metrics::Metrics,
};
use opsdeck_store::{
    catalog::Catalog,
    document::{Document, Location},
    source::{
        Source,
        embedded::Embedded,
        kubernetes::{Kubernetes, SigningSecrets, operator_namespace},
        sample,
    },
    state_secrets::StateSecrets,
};
use std::{path::PathBuf, sync::Arc};

/// Number of sample objects that are loaded at a time. Limits the memory.
const SAMPLE_CHUNK: usize = 500;

pub(super) struct Opened {
    pub source: Arc<dyn Source>,
    /// The source, unless it is a cluster.
    pub embedded: Option<Arc<Embedded>>,
    /// The file of the embedded store, unless it is temporary.
    pub file: Option<PathBuf>,
    pub about: About,
    /// The place of the API keys without --api-keys-file.
    pub key_store: KeyStore,
    pub state_secrets: StateSecrets,
    /// The cluster of the preview.
    pub sample: Option<Arc<SimulatedCluster>>,
}

impl Opened {
    fn embedded(store: Arc<Embedded>, source: &'static str, context: Option<String>) -> Self {
        Self {
            source: store.clone(),
            embedded: Some(store),
            file: None,
            about: About { source, context },
            key_store: KeyStore::default(),
            state_secrets: StateSecrets::default(),
            sample: None,
        }
    }

    fn stored(file: PathBuf, catalog: &Arc<Catalog>, context: Option<String>) -> Result<Self, BoxError> {
        let store = Arc::new(Embedded::open(&file, catalog.clone())?);
        Ok(Self {
            file: Some(file),
            ..Self::embedded(store, "embedded", context)
        })
    }

    /// Returns the place of a document: a file beside the embedded store, or else a Secret.
    pub(super) async fn location<D: Document>(
        &self,
        config: &Config,
        file_name: &str,
        secret: &str,
    ) -> Result<Location<D>, ConfigError> {
        Ok(match (&self.file, &config.source) {
            (Some(file), _) => Location::file(file.with_file_name(file_name)),
            (None, SourceConfig::Cluster { access, .. }) => {
                let client = access.config().await?.client().await?;
                Location::secret(client, &operator_namespace(), secret).kept_by(&self.state_secrets)
            }
            (None, _) => Location::default(),
        })
    }
}

pub(super) async fn open(config: &Config, catalog: &Arc<Catalog>, metrics: &Metrics) -> Result<Opened, BoxError> {
    let temporary = || Embedded::temporary(catalog.clone()).map(Arc::new);
    match &config.source {
        SourceConfig::Cluster {
            access,
            namespaces,
            key_secret,
            audit_secret,
            fallback,
            ..
        } => {
            if serves_custom_resources(access).await.map_err(ConfigError::from)? {
                catalog.set_own_namespace(&operator_namespace());
                let secrets = SigningSecrets {
                    namespace: operator_namespace(),
                    fixes: config.fixes.secret.clone(),
                    notifications: config.notifications.secret.clone(),
                };
                let cluster =
                    Kubernetes::connect_with(access, namespaces.clone(), catalog.clone(), Some(&secrets)).await;
                let mut cluster = cluster.map_err(ConfigError::from)?;
                cluster.keep_journal(&operator_namespace(), audit_secret);
                return open_cluster(config, cluster, key_secret, metrics).await;
            }
            let directory = fallback.as_deref().map_err(|error| ConfigError(error.to_string()))?;
            // The incidents of another cluster would seem to have recovered.
            let file = directory
                .join(access.server_name().await.map_err(ConfigError::from)?)
                .join(STORE_FILE);
            tracing::info!(file = %file.display(), "the cluster has no custom resources, so the incidents are in a file");
            Opened::stored(file, catalog, access.config().await?.context)
        }
        SourceConfig::Stored { file } => Opened::stored(file.clone(), catalog, None),
        SourceConfig::Diagnosed(DiagnosisInput::Cluster(access, _)) => Ok(Opened::embedded(
            temporary()?,
            "embedded",
            access.config().await?.context,
        )),
        SourceConfig::Diagnosed(DiagnosisInput::Recording(recording)) => {
            let store = temporary()?;
            import_recording(recording, catalog, &store).await?;
            Ok(Opened::embedded(store, "embedded", None))
        }
        SourceConfig::Diagnosed(DiagnosisInput::Contexts) => Ok(Opened::embedded(temporary()?, "contexts", None)),
        SourceConfig::Sample { samples, generated } => {
            let store = temporary()?;
            let now = Timestamp::now();
            let has_shop = matches!(samples, Samples::Own);
            let cluster = Arc::new(SimulatedCluster::new(has_shop, now));
            if has_shop {
                write_sample_history(&cluster.recording, SAMPLE_CLUSTER, catalog, &store).await?;
            }
            write_findings(&cluster.recording, &cluster.diagnosis, catalog, &store).await?;
            let selected = match samples {
                Samples::Own => vec![sample::instance(now)],
                Samples::All => sample::objects(now),
            };
            let mut objects = sample::history(*generated, now).chain(selected);
            loop {
                let chunk: Vec<_> = objects.by_ref().take(SAMPLE_CHUNK).collect();
                if chunk.is_empty() {
                    break;
                }
                store.load(chunk).await?;
            }
            Ok(Opened {
                key_store: KeyStore::in_memory(PREVIEW_KEYS),
                sample: Some(cluster),
                ..Opened::embedded(store, "preview", None)
            })
        }
    }
}

/// Returns None without a live cluster.
pub(super) async fn log_reader(config: &Config) -> Result<Option<LogReader>, ConfigError> {
    match &config.source {
        SourceConfig::Cluster { access, .. } | SourceConfig::Diagnosed(DiagnosisInput::Cluster(access, _)) => {
            Ok(Some(LogReader::connect(access).await?))
        }
        _ => Ok(None),
    }
}

async fn open_cluster(
    config: &Config,
    mut cluster: Kubernetes,
    key_secret: &KeySecretConfig,
    metrics: &Metrics,
) -> Result<Opened, BoxError> {
    let mut key_store = KeyStore::External(format!("Secret {}/{}", operator_namespace(), key_secret.name));
    // --api-keys-file takes precedence over the keys of the cluster.
    if config.key_file.is_none() {
        let (keys, metrics) = (config.access.keys.clone(), metrics.keys.clone());
        let session_secret = config.session_secret.clone();
        keys.store(Arc::new(KeySet::unknown()));
        let initial = key_secret.create_admin_key.then(key_reload::first_keys);
        let on_change = key_reload::cluster_key_updater(keys, session_secret, metrics);
        let secret = cluster
            .watch_keys(&operator_namespace(), &key_secret.name, initial, on_change)
            .await;
        // Otherwise somebody else fills the Secret, and would undo a change.
        if key_secret.create_admin_key {
            key_store = KeyStore::Secret(Box::new(secret));
        }
    }
    let context = cluster.context().map(str::to_owned);
    Ok(Opened {
        state_secrets: cluster.state_secrets().clone(),
        source: Arc::new(cluster),
        key_store,
        embedded: None,
        file: None,
        about: About {
            source: "kubernetes",
            context,
        },
        sample: None,
    })
}
