//! Opens the source of the objects, and starts the controllers that belong to it.

use crate::{
    access::{key_reload, keys::KeySet},
    app::About,
    approvals::controller,
    catalog::Catalog,
    config::{Config, ConfigError, DiagnosisInput, KeySecretConfig, STORE_FILE, SourceConfig},
    detection::{DetectMode, Detector, read_cluster, status, write_recorded_incidents},
    simulator,
    source::{
        Source,
        embedded::Embedded,
        kubernetes::{
            ClusterAccess, ClusterConfigError, Kubernetes, LeaseRef, ObjectWatches, operator_namespace,
            serves_custom_resources,
        },
        sample,
    },
    telemetry::metrics::Metrics,
};
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_api::diagnosis::DiagnosisStatus;
use std::sync::Arc;
use tokio::sync::watch;

/// Number of sample objects that are loaded at a time. Limits the memory.
const SAMPLE_CHUNK: usize = 500;

/// An open source, its description and the state of its diagnosis.
pub(super) struct Opened {
    pub source: Arc<dyn Source>,
    pub about: About,
    pub diagnosis: watch::Receiver<DiagnosisStatus>,
}

impl Opened {
    fn new(source: Arc<dyn Source>, about: &'static str) -> Self {
        Self {
            source,
            about: About {
                source: about,
                context: None,
            },
            diagnosis: watch::channel(DiagnosisStatus::default()).1,
        }
    }

    /// Diagnoses a cluster and writes its incidents to the source.
    fn detect(
        mut self,
        watches: ObjectWatches,
        mode: DetectMode,
        lease: Option<LeaseRef>,
        catalog: &Arc<Catalog>,
    ) -> Self {
        self.about.context = watches.context.clone();
        let (sender, receiver) = watch::channel(DiagnosisStatus::default());
        self.diagnosis = receiver;
        let detector = Detector {
            watches,
            mode,
            lease,
            status: sender,
        };
        tokio::spawn(detector.run(catalog.clone(), self.source.clone(), Timestamp::now));
        self
    }
}

pub(super) async fn open(config: &Config, catalog: &Arc<Catalog>, metrics: &Metrics) -> Result<Opened, BoxError> {
    match &config.source {
        SourceConfig::Cluster {
            access,
            namespaces,
            detect,
            lease_name,
            key_secret,
            fallback,
        } => {
            let config_error = |error: ClusterConfigError| ConfigError(error.to_string());
            let watch = async || ObjectWatches::connect(access, namespaces).await.map_err(config_error);
            if serves_custom_resources(access).await.map_err(config_error)? {
                let opened = open_cluster(config, access, namespaces, key_secret, catalog, metrics).await?;
                if *detect == DetectMode::Off {
                    return Ok(opened);
                }
                let lease = LeaseRef {
                    namespace: operator_namespace(),
                    name: lease_name.clone(),
                };
                return Ok(opened.detect(watch().await?, *detect, Some(lease), catalog));
            }
            let directory = fallback.as_deref().map_err(|error| ConfigError(error.to_string()))?;
            // The incidents of another cluster would seem to have recovered.
            let file = directory
                .join(access.server_name().await.map_err(config_error)?)
                .join(STORE_FILE);
            tracing::info!(file = %file.display(), "the cluster has no custom resources, so the incidents are in a file");
            let store = Arc::new(Embedded::open(&file, catalog.clone())?);
            controller::start(catalog, &store);
            let opened = Opened::new(store, "embedded");
            Ok(opened.detect(watch().await?, *detect, None, catalog))
        }
        SourceConfig::Stored {
            file,
            approval_controller,
        } => {
            let store = Arc::new(Embedded::open(file, catalog.clone())?);
            if *approval_controller {
                controller::start(catalog, &store);
            }
            Ok(Opened::new(store, "embedded"))
        }
        SourceConfig::Diagnosed(input) => {
            let store = Arc::new(Embedded::temporary(catalog.clone())?);
            controller::start(catalog, &store);
            let opened = Opened::new(store.clone(), "embedded");
            match input {
                DiagnosisInput::Cluster(access, namespaces) => {
                    let watches = read_cluster(access, namespaces).await?;
                    Ok(opened.detect(watches, DetectMode::On, None, catalog))
                }
                DiagnosisInput::Recording(recording) => {
                    let diagnosis = write_recorded_incidents(recording, catalog, &store).await?;
                    Ok(Opened {
                        diagnosis: watch::channel(status(&recording.cluster, &diagnosis, recording.time, Vec::new())).1,
                        ..opened
                    })
                }
            }
        }
        SourceConfig::Sample { simulate, generated } => {
            let store = Arc::new(Embedded::temporary(catalog.clone())?);
            let now = Timestamp::now();
            let mut objects = sample::history(*generated, now).chain(sample::objects(now));
            loop {
                let chunk: Vec<_> = objects.by_ref().take(SAMPLE_CHUNK).collect();
                if chunk.is_empty() {
                    break;
                }
                store.load(chunk).await?;
            }
            controller::start(catalog, &store);
            if *simulate {
                tokio::spawn(simulator::run(catalog.clone(), store.clone()));
            }
            Ok(Opened::new(store, "preview"))
        }
    }
}

async fn open_cluster(
    config: &Config,
    access: &ClusterAccess,
    namespaces: &[String],
    key_secret: &KeySecretConfig,
    catalog: &Arc<Catalog>,
    metrics: &Metrics,
) -> Result<Opened, BoxError> {
    let mut cluster = Kubernetes::connect(access, namespaces.to_vec(), catalog.clone())
        .await
        .map_err(|error| ConfigError(error.to_string()))?;
    // --api-keys-file takes precedence over the keys of the cluster.
    if config.key_file.is_none() {
        let (keys, metrics) = (config.access.keys.clone(), metrics.keys.clone());
        let session_secret = config.session_secret.clone();
        keys.store(Arc::new(KeySet::unknown()));
        let initial = key_secret.create_admin_key.then(key_reload::first_keys);
        let on_change = key_reload::cluster_key_updater(keys, session_secret, metrics);
        cluster
            .watch_keys(&operator_namespace(), &key_secret.name, initial, on_change)
            .await;
    }
    let context = cluster.context().map(str::to_owned);
    let mut opened = Opened::new(Arc::new(cluster), "kubernetes");
    opened.about.context = context;
    Ok(opened)
}
