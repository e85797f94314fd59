//! Starts the controllers that the configuration selects.

use super::{fixes::Fixes, source::Opened};
use crate::{
    cli::diagnose::read_cluster,
    config::{Config, ConfigError, DiagnosisInput, SourceConfig},
};
use axum::BoxError;
use opsdeck_api::diagnosis::DiagnosisStatus;
use opsdeck_cluster::executor::{Executor, FixCluster};
use opsdeck_cluster::{
    ObjectWatches, ReadMode,
    events::Events,
    instances::InstanceCluster,
    journal::Journal,
    lease::{Candidate, LeaseRef},
    recording::Recording,
    signals::Pace,
};
use opsdeck_controllers::{
    Name, Setup,
    alerts::Intake,
    code_fixes::Runner,
    diagnoser::Diagnoser,
    drills::Drills,
    explanations::{Explainer, Explanations},
    fleet::Hub,
    incidents::{Detector, Relocation},
    instances::Instances,
    investigations::{Api, Investigations},
    notifications::Directory,
    remediation::{Latest, Remediation},
    retention::Retention,
    runtime::{Clock, Environment, Runtime},
    source_code::SourceCode,
    takeover::Takeover,
    tracker::Tracker,
};
use opsdeck_domain::{fixes::Observed, incidents::evidence::findings::find_problems};
use opsdeck_remediation::Rights;
use opsdeck_server::telemetry::metrics::Metrics;
use opsdeck_store::{
    catalog::Catalog, fleet::Fleet, relocation::RelocationStore, set_aside::SetAside,
    source::kubernetes::operator_namespace,
};
use std::sync::{Arc, OnceLock};
use tokio::sync::watch;

const FAILURES_FILE: &str = "failures.json";

/// The running controllers, and the state that they share with the API.
pub(super) struct Started {
    pub controllers: Runtime,
    pub diagnosis: watch::Receiver<DiagnosisStatus>,
    pub latest: watch::Receiver<Latest>,
    pub alerts: Arc<Intake>,
    pub journal: Journal,
    pub fleet: Arc<Fleet>,
    pub tracker: Option<Arc<Tracker>>,
    pub source_code: Option<Arc<SourceCode>>,
    pub code_fixes: Option<Arc<Runner>>,
    /// Takes the server, whose API the tools of investigations call.
    pub api: Arc<OnceLock<Arc<dyn Api>>>,
}

pub(super) async fn start(
    config: &Config,
    catalog: &Arc<Catalog>,
    opened: &Opened,
    fixes: &Fixes,
    directory: &Arc<Directory>,
    explainer: Option<Arc<Explainer>>,
    metrics: &Metrics,
) -> Result<Started, BoxError> {
    let simulated = (opened.sample.clone()).filter(|_| config.controllers.contains(&Name::Simulator));
    let status = opened.sample.as_ref().map(|it| it.status.clone()).unwrap_or_default();
    let latest = simulated.as_ref().map(|it| it.latest.clone()).unwrap_or_default();
    let (diagnosis, diagnoses) = (status.subscribe(), latest.subscribe());
    let alerts = Intake::new(catalog.clone(), opened.source.clone(), diagnoses.clone());
    let names = (config.notifications.cluster_name.iter()).chain(&config.notifications.cluster_aliases);
    let alerts = Arc::new(alerts.in_cluster(names.cloned().collect()));
    let fleet = Arc::new(Fleet::new(&directory.cluster));
    let instance_alerts = super::aiops::instance_alerts(config, catalog, opened, diagnoses.clone()).await?;
    let cluster = match &simulated {
        Some(simulated) => Some(simulated.clone() as Arc<dyn FixCluster>),
        None => fixes.executor.clone().map(|executor| Arc::new(executor) as _),
    };
    let remediation = cluster.map(|cluster| Remediation {
        store: fixes.store.clone(),
        cluster,
        latest: diagnoses.clone(),
    });
    let relocation = relocation(config, opened).await?;
    let api = Arc::new(OnceLock::new());
    let investigator = explainer.clone().filter(|_| fixes.store.off_reason.is_none());
    let investigations = investigator.map(|explainer| Investigations {
        explainer,
        fixes: fixes.store.clone(),
        metrics: metrics.model.clone(),
        api: api.clone(),
    });
    let hub = hub(config, opened, fleet.clone()).await?;
    let code_fixes = super::code_fixes::runner(config, opened, fixes)?;
    let mut setup = Setup {
        selected: config.controllers.clone(),
        catalog: catalog.clone(),
        detector: detector(config, opened, relocation.clone(), status, latest).await?,
        relocation,
        remediation,
        simulated,
        embedded: opened.embedded.clone(),
        directory: directory.clone(),
        prometheus: config.prometheus.clone(),
        alertmanager: config.alertmanager.clone(),
        instances: instances(config, opened).await?,
        instance_alerts,
        explanations: explainer.map(|explainer| Explanations::new(explainer, metrics.model.clone())),
        investigations,
        drills: drills(config, opened, fixes)?,
        retention: Retention::new(config.retention, metrics.retention.clone()),
        events: hub.as_ref().map(|hub| Events(hub.client.clone())),
        hub,
        takeover: opened.embedded.is_none().then(|| Takeover {
            intake: alerts.clone(),
            instance_namespaces: config.instances.namespaces.iter().cloned().collect(),
        }),
        tracker: None,
        source_code: None,
        code_fixes: code_fixes.clone(),
        readers: Some(Arc::new(config.access.readers())),
        clock: Clock::system(),
    };
    let journal = match (&setup.detector, &opened.sample) {
        (Some(detector), _) => detector.diagnoser.watches.journal(),
        (None, Some(sample)) => sample.journal.clone(),
        (None, _) => Journal::default(),
    };
    let tracker = tracker(config, fixes, journal.clone(), diagnoses.clone()).await?;
    setup.tracker.clone_from(&tracker);
    let source_code = source_code(config).await?;
    if opened.embedded.is_none() {
        setup.source_code.clone_from(&source_code);
    }
    let latest = match &config.source {
        SourceConfig::Diagnosed(DiagnosisInput::Recording(recording)) => recorded(recording),
        _ => opened.sample.as_ref().map_or(diagnoses, |it| it.latest.subscribe()),
    };
    // The counts of failures lie beside the key of the fixes.
    let failures = opened.location(config, FAILURES_FILE, &config.fixes.secret).await?;
    let environment = Environment {
        catalog: catalog.clone(),
        source: opened.source.clone(),
        candidate: candidate(config, opened).await?,
        clock: Clock::system(),
        metrics: metrics.operator.clone(),
        set_aside: Arc::new(SetAside::new(failures)),
    };
    let diagnoses = setup.detector.is_some().then(|| latest.clone());
    let mut controllers = Runtime::start(environment, setup.controllers());
    if let Some(heartbeat) = config.notifications.heartbeat.clone() {
        (directory.client.as_ref()).map_err(|reason| ConfigError(format!("--heartbeat-url: {reason}")))?;
        let fallback = controllers.statuses().fallback;
        controllers.spawn(heartbeat.run(directory.clone(), fallback, diagnoses, Clock::system()));
    }
    Ok(Started {
        controllers,
        diagnosis,
        latest,
        alerts,
        journal,
        fleet,
        tracker,
        source_code,
        code_fixes,
        api,
    })
}

/// Returns the objects of a recording, for the pages of its workloads.
fn recorded(recording: &Recording) -> watch::Receiver<Latest> {
    let observed = Observed::new(
        recording.cluster.clone(),
        find_problems(&recording.cluster, recording.time),
        Vec::new(),
        recording.time,
    );
    watch::channel(Some(Arc::new(observed))).1
}

/// Returns None if there is no cluster to diagnose.
async fn detector(
    config: &Config,
    opened: &Opened,
    relocation: Option<Arc<Relocation>>,
    status: watch::Sender<DiagnosisStatus>,
    latest: watch::Sender<Latest>,
) -> Result<Option<Detector>, BoxError> {
    let (watches, beside_operator, pace) = match &config.source {
        _ if !config.controllers.contains(&Name::Incidents) => return Ok(None),
        SourceConfig::Cluster {
            access,
            namespaces,
            detect_beside_operator,
            pace,
            ..
        } => {
            let watches = ObjectWatches::connect(access, namespaces).await;
            (watches.map_err(ConfigError::from)?, *detect_beside_operator, *pace)
        }
        SourceConfig::Diagnosed(DiagnosisInput::Cluster(access, namespaces)) => (
            read_cluster(access, namespaces, ReadMode::Watch).await?,
            true,
            Pace::Terminal,
        ),
        _ => return Ok(None),
    };
    Ok(Some(Detector {
        diagnoser: Diagnoser::with_pace(watches, pace)
            .with_prometheus(config.prometheus_signals.clone())
            .with_rules(config.rules.subscribe())
            .reading_helm_descriptions(config.fixes.settings.rights == Rights::All)
            .with_owner_label(config.notifications.owner_label.clone())
            .with_work_namespace(config.code_fixes.as_ref().map(|it| it.settings.namespace.clone()))
            .reporting_single_runs(config.single_run_incidents),
        beside_operator,
        adopts: opened.embedded.is_none() && config.controllers.contains(&Name::Takeover),
        directory: None,
        relocation,
        status,
        latest,
    }))
}

/// Returns None for an embedded store, whose incidents stay where they are.
async fn relocation(config: &Config, opened: &Opened) -> Result<Option<Arc<Relocation>>, ConfigError> {
    let (SourceConfig::Cluster { access, namespaces, .. }, None) = (&config.source, &opened.embedded) else {
        return Ok(None);
    };
    let (client, secret) = (access.config().await?.client().await?, &config.notifications.secret);
    let store = RelocationStore::new(
        client,
        &operator_namespace(),
        secret,
        &opened.state_secrets,
        namespaces.clone(),
    );
    Ok(Some(Arc::new(Relocation::new(store))))
}

/// Returns None for an embedded store, whose registrations are copies without their Secrets.
async fn hub(config: &Config, opened: &Opened, fleet: Arc<Fleet>) -> Result<Option<Hub>, ConfigError> {
    let (SourceConfig::Cluster { access, .. }, None) = (&config.source, &opened.embedded) else {
        return Ok(None);
    };
    let client = access.config().await?.client().await?;
    Ok(Some(Hub { fleet, client }))
}

/// Without a listed namespace, the controller only tells each experiment why it does not run.
fn drills(config: &Config, opened: &Opened, fixes: &Fixes) -> Result<Option<Drills>, ConfigError> {
    let can_run = opened.embedded.is_none() && config.controllers.contains(&Name::Drills);
    let (executor, store) = (fixes.executor.clone().filter(|_| can_run), fixes.store.clone());
    if executor.is_none() && !config.drills.namespaces.is_empty() {
        return Err(ConfigError(
            "--chaos-namespaces needs the custom resources of `opsdeck crds`, and the controllers drills, incidents \
             and remediation"
                .into(),
        ));
    }
    Ok(executor.map(|executor| Drills { store, executor }))
}

/// Returns None if no repository is allowed for issues, or if there is no cluster with the tokens.
async fn tracker(
    config: &Config,
    fixes: &Fixes,
    journal: Journal,
    latest: watch::Receiver<Latest>,
) -> Result<Option<Arc<Tracker>>, ConfigError> {
    let rules = config.fixes.issue_repositories.clone();
    let (SourceConfig::Cluster { access, .. }, false) = (&config.source, rules.is_empty()) else {
        return Ok(None);
    };
    Ok(Some(Arc::new(Tracker {
        rules,
        source_code: config.fixes.source_code.clone(),
        quiet_time: config.fixes.quiet_time,
        latest,
        secrets: config.fixes.settings.git_secrets.clone(),
        cluster: Arc::new(Executor::connect(access).await?),
        journal,
        fixes: fixes.store.clone(),
    })))
}

/// Returns None if there is no cluster with the tokens.
async fn source_code(config: &Config) -> Result<Option<Arc<SourceCode>>, ConfigError> {
    let SourceConfig::Cluster { access, .. } = &config.source else {
        return Ok(None);
    };
    Ok(Some(Arc::new(SourceCode {
        grants: config.fixes.source_code.clone(),
        secrets: config.fixes.settings.git_secrets.clone(),
        cluster: Arc::new(Executor::connect(access).await?),
    })))
}

/// Returns None if no namespace is managed.
async fn instances(config: &Config, opened: &Opened) -> Result<Option<Instances>, ConfigError> {
    let (SourceConfig::Cluster { access, .. }, false) = (&config.source, config.instances.namespaces.is_empty()) else {
        return Ok(None);
    };
    if opened.embedded.is_some() {
        return Err(ConfigError(
            "--manage-instances: the cluster has no custom resources. Install them with `opsdeck crds`".into(),
        ));
    }
    Ok(Some(Instances {
        cluster: InstanceCluster::connect(access).await?,
        settings: config.instances.clone(),
    }))
}

/// Returns None for an embedded store, which belongs to one server.
async fn candidate(config: &Config, opened: &Opened) -> Result<Option<Candidate>, ConfigError> {
    let (SourceConfig::Cluster { access, lease_name, .. }, None) = (&config.source, &opened.embedded) else {
        return Ok(None);
    };
    let lease = LeaseRef {
        namespace: operator_namespace(),
        name: lease_name.clone(),
    };
    Ok(Some(Candidate::connect(access, &lease).await?))
}
