//! Opens and closes the store of fixes.

use super::source::Opened;
use crate::config::{Config, ConfigError, DiagnosisInput, SourceConfig};
use jiff::SignedDuration;
use opsdeck_cluster::{ClusterAccess, executor::Executor};
use opsdeck_controllers::Name;
use opsdeck_domain::fixes::Settings;
use opsdeck_remediation::{Rights, proof::ProofTimes};
use opsdeck_resources::Typed as _;
use opsdeck_store::{
    catalog::Catalog,
    document::Location,
    fixes::{FixStore, FreezeCopy, ServerFreezes},
    source::{kubernetes::operator_namespace, sample},
};
use std::{sync::Arc, time::Duration};
use tokio::time::timeout;

/// File name of the signing key and the freezes, beside the embedded store.
const CONTROL_FILE: &str = "fixes.json";

/// A fix waits without a limit during a freeze or an outage, but the process must end.
const MAX_CLOSING_DELAY: Duration = Duration::from_hours(1);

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
    if matches!(config.source, SourceConfig::Diagnosed(_)) {
        store.server_freezes = Some(ServerFreezes::new(executor.client.clone()));
    }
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

/// Waits for the results of the running fixes, and starts no other. For a server whose records are
/// only in memory, so that no other process can continue them.
pub(super) async fn finish(store: &FixStore, catalog: &Catalog) {
    store.closing.cancel();
    let running = || {
        let plans = store.plans(&catalog.snapshot());
        Vec::from_iter(plans.iter().filter(|plan| plan.record.is_running()).cloned())
    };
    let unfinished = running();
    if unfinished.is_empty() {
        return;
    }
    tracing::info!(
        fixes = unfinished.len(),
        pid = std::process::id(),
        "finishing the running fixes before the exit"
    );
    let times = store.settings.times;
    let limit = (times.timeout + times.soak).unsigned_abs() + MAX_CLOSING_DELAY;
    let mut changes = catalog.subscribe();
    let _ = timeout(limit, changes.wait_for(|_| running().is_empty()))
        .await
        .map(drop);
    for plan in unfinished {
        let latest = store.plan(&catalog.snapshot(), plan.object.namespace(), plan.object.name());
        let record = latest.unwrap_or(plan).record;
        let (fix, result) = (record.title(), &record.message);
        if record.is_running() {
            tracing::warn!(
                fix,
                result,
                "stopped before the result: check the change with opsdeck diagnose"
            );
        } else {
            tracing::info!(fix, result, "fix finished");
        }
    }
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
