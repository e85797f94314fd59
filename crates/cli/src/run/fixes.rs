//! Opens the store of fixes.

use super::source::Opened;
use crate::config::{Config, ConfigError, DiagnosisInput, SourceConfig};
use jiff::SignedDuration;
use opsdeck_cluster::{ClusterAccess, executor::Executor};
use opsdeck_controllers::Name;
use opsdeck_domain::fixes::Settings;
use opsdeck_remediation::{Rights, proof::ProofTimes};
use opsdeck_store::{
    document::Location,
    fixes::{FixStore, FreezeCopy},
    source::{kubernetes::operator_namespace, sample},
};
use std::sync::Arc;

/// File name of the signing key and the freezes, beside the embedded store.
const CONTROL_FILE: &str = "fixes.json";

const CONTROLLER_OFF: &str = "Opsdeck proposes no fixes, because its controller remediation or incidents is off. \
                              See --controllers and --detect, or permissions.diagnosis in the Helm chart.";
const READ_ONLY: &str = "This dashboard is read-only. `opsdeck fix` proposes and applies fixes in the live cluster.";

/// The fixes of a server.
pub(super) struct Fixes {
    pub store: Arc<FixStore>,
    /// None if this server changes no cluster.
    pub executor: Option<Executor>,
}

pub(super) async fn open(config: &Config, opened: &Opened, own_namespace: &str) -> Result<Fixes, ConfigError> {
    let without_cluster = |store| Fixes {
        store: Arc::new(store),
        executor: None,
    };
    let access = match &config.source {
        SourceConfig::Cluster { access, .. } => access,
        SourceConfig::Diagnosed(DiagnosisInput::Cluster(access, _))
            if config.controllers.contains(&Name::Remediation) =>
        {
            access
        }
        SourceConfig::Diagnosed(input) => {
            let mut store = FixStore::off(READ_ONLY);
            store.read_only_access = Some(match input {
                DiagnosisInput::Cluster(access, _) => access.clone(),
                DiagnosisInput::Recording(_) | DiagnosisInput::Contexts => ClusterAccess::default(),
            });
            return Ok(without_cluster(store));
        }
        SourceConfig::Sample { .. } if config.controllers.contains(&Name::Simulator) => {
            return Ok(without_cluster(of_preview()));
        }
        _ => return Ok(without_cluster(FixStore::default())),
    };
    if ![Name::Incidents, Name::Remediation]
        .iter()
        .all(|name| config.controllers.contains(name))
    {
        return Ok(without_cluster(FixStore::off(CONTROLLER_OFF)));
    }
    let executor = Executor::connect(access).await?;
    let location = match &opened.file {
        Some(file) => Location::file(file.with_file_name(CONTROL_FILE)),
        None if matches!(config.source, SourceConfig::Diagnosed(_)) => Location::default(),
        None => Location::secret(executor.client.clone(), &operator_namespace(), &config.fixes.secret),
    };
    let settings = Settings {
        own_namespace: own_namespace.to_owned(),
        ..config.fixes.settings.clone()
    };
    let mut store = FixStore::new(settings, location.kept_by(&opened.state_secrets));
    store.drills = config.drills.clone();
    if let SourceConfig::Cluster { namespaces, .. } = &config.source {
        store.watched.clone_from(namespaces);
        let copy = FreezeCopy::new(executor.client.clone(), &operator_namespace(), &config.fixes.secret);
        store.freeze_copy = opened.file.is_none().then_some(copy);
    }
    Ok(Fixes {
        store: Arc::new(store),
        executor: Some(executor),
    })
}

/// The times are short, so that a visitor sees the result of a fix.
fn of_preview() -> FixStore {
    let settings = Settings {
        rights: Rights::Workloads,
        times: ProofTimes {
            soak: SignedDuration::from_secs(8),
            timeout: SignedDuration::from_secs(20),
        },
        ..Settings::default()
    };
    let mut store = FixStore::new(settings, Location::default());
    store.simulated_namespace = Some(sample::RECORDED_NAMESPACE);
    store
}
