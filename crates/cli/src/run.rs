//! Runs the server: opens the source, starts the listeners and shuts down on a signal.

mod aiops;
mod code_fixes;
mod controllers;
mod explanations;
mod fixes;
mod memory;
mod notifications;
mod socket;
mod source;

use crate::config::{Config, SourceConfig};
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_controllers::{Name, lost_state, sample_code, sample_log, write_sample_code_fix, write_sample_finding};
use opsdeck_server::{
    auth::{key_reload::LoadedKeys, key_store::KeyStore},
    http::{
        listen::{ConnectionLimits, Listener, tls::Certificate},
        router::router,
    },
    replies, rest,
    state::{App, AppState, CodeSimulator, Installation, LogSimulator, Shutdown, SignInLink},
    telemetry::metrics::{ConnectionMetrics, Metrics},
};
use opsdeck_store::{
    catalog::Catalog,
    log_rules::{self, RuleStore},
    silences::{self, SilenceStore},
    source::kubernetes::WRITE_TIMEOUT,
};
use std::{
    future::pending,
    io::{self, Write as _},
    net::SocketAddr,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio::{
    signal::unix::{SignalKind, signal},
    time::{interval, sleep, timeout},
};

/// Each connection needs a file descriptor, and the usual limit is 1024.
const MAX_OPEN_FILES: u64 = 16_384;
const RATE_LIMIT_CLEANUP_INTERVAL: Duration = Duration::from_secs(5);
/// A change and its audit event are each sent twice at most.
const WRITE_SHUTDOWN_TIMEOUT: Duration = WRITE_TIMEOUT.saturating_mul(4);
/// Shown in the terminal and on the sign-in form of `opsdeck preview`.
const PREVIEW_HINT: &str = "API keys of the preview: preview (admin), preview-operator, preview-viewer, preview-team \
                            (one namespace), preview-colleague (also comments elsewhere)";

/// Runs the server until it is stopped by a signal.
pub fn run(config: Config) -> Result<(), BoxError> {
    tokio::runtime::Runtime::new()?.block_on(serve(config, |_, _| {}))
}

/// Calls `on_start` with the state and the address of the server before it serves requests.
pub(crate) async fn serve(config: Config, on_start: impl FnOnce(&AppState, SocketAddr)) -> Result<(), BoxError> {
    raise_open_files_limit();
    let started = Timestamp::now();
    tokio::spawn(opsdeck_server::memory_limit::log_warnings());
    let metrics = Metrics::default();
    metrics.keys.set_loaded(config.access.keys.load().len());
    // The random epoch makes entity tags and event ids of different processes differ.
    let catalog = Catalog::new(getrandom::u32()?.into());
    let catalog = Arc::new(catalog.with_instance_choice(aiops::instance_choice(&config)));
    match opsdeck_server::memory_limit::bytes() {
        Some(bytes) => catalog.set_memory_limit(bytes),
        None => catalog.assume_memory_limit(opsdeck_server::memory_limit::ASSUMED_BYTES),
    }
    let opened = source::open(&config, &catalog, &metrics).await?;
    // Before the controllers start, so that a server that cannot listen takes no Lease.
    let socket = socket::bind("--listen", config.listen).await?;
    let metrics_socket = match config.metrics_listen {
        Some(address) => Some(socket::bind("--metrics-listen", address).await?),
        None => None,
    };
    let code_fix_socket = code_fixes::bind(&config).await?;
    let fixes = fixes::open(&config, &opened, catalog.snapshot().own_namespace()).await?;
    fixes.store.follow_keys(LoadedKeys::new(config.access.keys.clone()));
    let location = opened.location(&config, silences::FILE, &config.fixes.secret).await?;
    if let Some(sample) = &opened.sample {
        silences::import(&location, &sample.silences).await?;
    }
    if fixes.store.simulated_namespace.is_some() {
        write_sample_finding(&catalog, &*opened.source, &fixes.store, Timestamp::now()).await?;
        write_sample_code_fix(&catalog, &*opened.source, &fixes.store, Timestamp::now()).await?;
    }
    let silences = SilenceStore::new(location, config.notifications.silences.clone());
    silences.load(&catalog, started).await;
    let location = opened.location(&config, log_rules::FILE, &config.fixes.secret).await?;
    let log_rules = RuleStore::load(location, &catalog).await;
    let logs = source::log_reader(&config).await?;
    let notifications = Arc::new(notifications::open(&config, &opened, &fixes, started).await?);
    let explainer = explanations::open(&config, &opened).await?;
    let controllers::Started {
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
    } = controllers::start(
        &config,
        &catalog,
        &opened,
        &fixes,
        &notifications,
        explainer.clone(),
        &metrics,
    )
    .await?;
    let memory = memory::open(&config, &opened, journal.clone()).await?;
    // A second installation that only shows the incidents must leave their signatures alone.
    let writers = [Name::Notifications, Name::Escalations, Name::Explanations];
    let writes_records = writers.iter().any(|name| config.controllers.contains(name));
    if let Some(signing) = opened.source.signing().filter(|_| writes_records) {
        let statuses = controllers.statuses();
        signing.repair_while(move || statuses.report().leader);
    }
    let (state_secrets, statuses) = (opened.state_secrets.clone(), controllers.statuses());
    state_secrets.follow_election(move || statuses.report().leader);
    let app = Arc::new(App {
        base_path: config.base_path,
        controllers: controllers.statuses(),
        fixes: fixes.store,
        executor: fixes.executor,
        tracker,
        source_code,
        code_fixes,
        explainer,
        retention: config.retention,
        notifications,
        diagnosis,
        latest,
        alerts: (!matches!(config.source, SourceConfig::Diagnosed(_))).then_some(alerts),
        sign_in_link: Mutex::new(config.sign_in_token.map(SignInLink::with_key)),
        mcp: config.mcp,
        key_store: config.key_file.as_ref().map_or(opened.key_store, KeyStore::of_file),
        installation: Installation {
            namespace: catalog.snapshot().own_namespace().to_owned(),
            ..config.installation.clone()
        },
        cluster_name: config.notifications.cluster_name.clone(),
        silences,
        log_rules,
        logs,
        workload_logs: config.workload_logs,
        read_objects: config.read_objects,
        watched_namespaces: config.source.namespaces(),
        is_local: matches!(config.source, SourceConfig::Diagnosed(_)),
        links: config.links.clone(),
        log_simulator: matches!(config.source, SourceConfig::Sample { .. }).then_some(sample_log as LogSimulator),
        code_simulator: matches!(config.source, SourceConfig::Sample { .. }).then_some(sample_code as CodeSimulator),
        journal,
        fleet,
        sign_in_hint: matches!(config.source, SourceConfig::Sample { .. }).then_some(PREVIEW_HINT),
        ..App::new(
            catalog.clone(),
            opened.source,
            config.access,
            metrics.clone(),
            opened.about,
        )
    });

    api.get_or_init(|| app.clone());
    let (state, followed) = (app.clone(), catalog.clone());
    tokio::spawn(async move { state.silences.follow(&followed, &state.writer).await });
    let (state, followed) = (app.clone(), catalog.clone());
    tokio::spawn(async move { state.log_rules.follow(&followed, &state.writer).await });
    let (state, followed) = (app.clone(), catalog.clone());
    tokio::spawn(async move {
        let reporter = lost_state::Reporter {
            secrets: &state_secrets,
            catalog: &followed,
            source: &*state.source,
            writer: &state.writer,
            cluster: &state.notifications.cluster,
            started_at: writes_records.then_some(started),
        };
        reporter.run().await;
    });
    let directory = app.notifications.clone();
    tokio::spawn(async move { directory.store.follow().await });
    tokio::spawn(update_catalog_by_time(catalog, Timestamp::now));
    tokio::spawn(clean_up_rate_limits(app.clone()));
    if let Some(single_sign_on) = app.access.single_sign_on.clone() {
        tokio::spawn(single_sign_on.follow());
    }
    if let Some(file) = app.access.team_file.clone() {
        tokio::spawn(async move { file.follow().await });
    }
    tokio::spawn(config.rules.follow());
    if let Some(key_file) = config.key_file {
        tokio::spawn(key_file.follow(app.access.keys.clone(), metrics.keys.clone()));
    }
    let tls = config
        .certificate
        .as_ref()
        .map(Certificate::server_config)
        .transpose()?;
    if let Some(certificate) = config.certificate {
        tokio::spawn(certificate.follow(metrics.clone()));
    }

    let listener = Listener {
        socket,
        tls,
        limits: ConnectionLimits::default(),
        metrics: metrics.connections,
    };
    if let Some(socket) = metrics_socket {
        tracing::info!(address = %socket.local_addr()?, "metrics listener started");
        let metrics_listener = Listener {
            socket,
            tls: listener.tls.clone().filter(|_| config.metrics_access.tls),
            limits: ConnectionLimits::default(),
            metrics: ConnectionMetrics::default(),
        };
        let routes = rest::metrics_routes(app.clone(), config.metrics_access.key);
        tokio::spawn(metrics_listener.serve(routes, pending()));
    }
    if let (Some(runner), Some(socket)) = (app.code_fixes.clone(), code_fix_socket) {
        tokio::spawn(opsdeck_server::code_fix_port::serve(app.clone(), runner, socket));
    }
    let shutdown = shutdown_signal(app.shutdown.clone(), config.drain_delay)?;
    let address = listener.socket.local_addr()?;
    log_start(&app, address);
    on_start(&app, address);
    let clicks = tokio::spawn(replies::slack::run(app.clone()));
    let requests = async {
        listener.serve(router(app.clone()), shutdown).await;
        finish_writes(async { drop(clicks.await) }).await;
        finish_writes(app.writer.finish()).await;
    };
    let controllers = async {
        if let Some(memory) = memory {
            let is_leader = || app.controllers.report().leader;
            memory.run(is_leader, app.shutdown.requested.cancelled()).await;
        }
        app.shutdown.requested.cancelled().await;
        if app.is_local {
            fixes::finish(&app.fixes, &app.catalog).await;
        }
        finish_writes(controllers.stop()).await;
    };
    tokio::join!(requests, controllers);
    Ok(())
}

pub(crate) fn raise_open_files_limit() {
    if let Err(error) = rlimit::increase_nofile_limit(MAX_OPEN_FILES) {
        tracing::warn!(%error, "failed to raise the limit of open files");
    }
}

async fn finish_writes(writes: impl Future<Output = ()>) {
    if timeout(WRITE_SHUTDOWN_TIMEOUT, writes).await.is_err() {
        tracing::error!("shutdown timeout: writes were aborted and may lack their audit events");
    }
}

/// Updates rows that change without a write, such as expired approvals and ended snoozes.
async fn update_catalog_by_time(catalog: Arc<Catalog>, clock: impl Fn() -> Timestamp) {
    /// The clock can jump, and timers stop while the machine is suspended.
    const MAX_WAIT: Duration = Duration::from_secs(30);
    let mut changes = catalog.subscribe();
    loop {
        let wait = catalog.next_change().map_or(MAX_WAIT, |next| {
            Duration::try_from(next.duration_since(clock())).unwrap_or_default()
        });
        tokio::select! {
            () = sleep(wait.min(MAX_WAIT)) => catalog.tick(clock()),
            changed = changes.changed() => if changed.is_err() { return },
        }
    }
}

async fn clean_up_rate_limits(app: AppState) {
    let mut interval = interval(RATE_LIMIT_CLEANUP_INTERVAL);
    loop {
        interval.tick().await;
        app.access.limits.remove_idle();
    }
}

fn log_start(app: &App, address: SocketAddr) {
    let keys = app.access.keys.load();
    if let Some(single_sign_on) = &app.access.single_sign_on {
        single_sign_on.log_start(&keys);
    } else if keys.was_always_empty() && app.access.dev_mode {
        tracing::warn!("development mode: without API keys, everybody has the admin role");
    } else if keys.was_always_empty() {
        tracing::warn!("there are no API keys yet: set --api-keys-file, or add them to the cluster");
    }
    tracing::info!(%address, source = app.about.source, keys = keys.len(), "server started");
    let scheme = if app.access.tls { "https" } else { "http" };
    let link = app.sign_in_link.lock().unwrap_or_else(PoisonError::into_inner).clone();
    // Writes to standard output ignore errors, because it may be closed.
    if let Some(SignInLink { token, .. }) = link {
        let _ = writeln!(
            io::stdout(),
            "Open http://{address}/sign-in/{token}\nThe link works once. Stop with Ctrl+C."
        );
    } else if let Some(hint) = app.sign_in_hint {
        let _ = writeln!(io::stdout(), "Opsdeck: {scheme}://{address}{}/\n{hint}", app.base_path);
    }
}

/// Resolves at SIGINT or a request from within the process, or `drain_delay` after SIGTERM. Another
/// signal ends the process at once.
fn shutdown_signal(shutdown: Shutdown, drain_delay: Duration) -> io::Result<impl Future<Output = ()>> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    Ok(async move {
        let drain_delay = tokio::select! {
            _ = terminate.recv() => drain_delay,
            _ = interrupt.recv() => Duration::ZERO,
            () = shutdown.requested.cancelled() => Duration::ZERO,
        };
        tracing::info!(?drain_delay, "shutdown requested");
        tokio::spawn(async move {
            tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
            }
            std::process::exit(1);
        });
        shutdown.start_after(drain_delay).await;
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_resources::issue::annotation::SNOOZED_UNTIL;
    use opsdeck_testkit::fixtures::{at, incident, noon};
    use std::sync::atomic::{AtomicBool, Ordering};

    #[tokio::test(start_paused = true)]
    async fn snooze_ends_after_clock_jump() {
        let catalog = Arc::new(Catalog::new(1));
        let snoozed = incident().annotated(SNOOZED_UNTIL, "2026-09-23T13:00:00Z");
        catalog.apply(vec![snoozed.object()], noon());
        let mut changes = catalog.subscribe();
        // The clock jumps after the first call.
        let has_jumped = AtomicBool::new(false);
        let clock = move || match has_jumped.swap(true, Ordering::Relaxed) {
            false => noon(),
            true => at("2026-09-23T14:00:00Z"),
        };
        tokio::spawn(update_catalog_by_time(catalog.clone(), clock));
        let changed = timeout(Duration::from_secs(60), changes.changed()).await;
        changed.expect("a change within a minute").unwrap();
    }
}
