//! Reads the alerts of the Instance that an admin has named, and stores them in incidents.

mod failure;

use crate::{
    alerts::{Intake, Stored},
    remediation::Latest,
    runtime::{Context, Controller, Run},
};
use failure::Failure;
use jiff::Timestamp;
use opsdeck_api::access::Scope;
use opsdeck_chatcli::{Connection, Error, Target, messages::WatcherAlert};
use opsdeck_cluster::chatcli::{NamedInstance, Resolved};
use opsdeck_domain::{
    alerts::{
        Alert,
        instance::{Endings, Health, Reported, Sender},
    },
    fixes::Observed,
};
use opsdeck_instances::{WatchGrant, may_watch, watched_namespaces};
use opsdeck_resources::{Instance, Issue, Kind, StringMap};
use opsdeck_store::source::SyncState;
use std::{
    convert::Infallible,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::{Notify, watch},
    task::spawn_blocking,
    time::{Instant, sleep},
};

/// The list is also read beside a stream, because it decides the end of alerts.
const LIST_INTERVAL: Duration = Duration::from_secs(30);
/// The time until a server without `StreamAlerts` is asked for it again.
const STREAM_RETRY_INTERVAL: Duration = Duration::from_mins(10);
const MIN_RECONNECT_DELAY: Duration = Duration::from_secs(1);
const MAX_RECONNECT_DELAY: Duration = Duration::from_secs(30);
/// Bounds the delay after a change of the leader or of the Instance.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const STORE_TIMEOUT: Duration = Duration::from_secs(20);

type InstanceVersion = (Option<i64>, Option<StringMap>);

/// The controller `instance-alerts`.
#[derive(Debug)]
pub struct InstanceAlerts {
    instance: NamedInstance,
    grants: Vec<WatchGrant>,
    intake: Arc<Intake>,
    latest: watch::Receiver<Latest>,
    endings: Arc<Mutex<Endings>>,
}

/// The work on one connection.
struct Session<'a> {
    controller: &'a InstanceAlerts,
    context: &'a Context,
    connection: Connection,
    target: Target,
    sender: watch::Sender<Arc<Sender>>,
    stream_opened: Notify,
    has_warned: AtomicBool,
}

// === impl InstanceAlerts ===

impl Controller for InstanceAlerts {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move {
            loop {
                wait_until_active_is(true, context).await;
                tokio::select! {
                    biased;
                    () = wait_until_active_is(false, context) => context.report(None),
                    never = self.follow(context) => match never {},
                }
            }
        })
    }
}

impl InstanceAlerts {
    pub fn new(
        instance: NamedInstance,
        grants: Vec<WatchGrant>,
        intake: Intake,
        latest: watch::Receiver<Latest>,
    ) -> Self {
        Self {
            instance,
            grants,
            intake: Arc::new(intake),
            latest,
            endings: Arc::default(),
        }
    }

    async fn follow(&self, context: &Context) -> Infallible {
        let mut delay = MIN_RECONNECT_DELAY;
        loop {
            let started = Instant::now();
            match self.connect(context).await {
                Ok(()) => tracing::info!("the address or a credential of the Instance has changed; reconnecting"),
                Err(Failure::Call(Error::StreamEnded)) => {}
                Err(failure) => context.report(Some(failure.into())),
            }
            if started.elapsed() > MAX_RECONNECT_DELAY {
                delay = MIN_RECONNECT_DELAY;
            }
            sleep(delay).await;
            delay = MAX_RECONNECT_DELAY.min(delay * 2);
        }
    }

    /// Reads alerts until the connection fails, or its target changes.
    async fn connect(&self, context: &Context) -> Result<(), Failure> {
        let Resolved { instance, target } = self.instance.resolve().await?;
        let session = Session {
            controller: self,
            context,
            connection: Connection::open(&target).await?,
            target,
            sender: watch::Sender::new(self.sender(instance)),
            stream_opened: Notify::new(),
            has_warned: AtomicBool::new(false),
        };
        // A refused credential costs one login, of the five that the server allows per minute.
        session.store_list().await?;
        tokio::select! {
            result = session.poll() => result,
            failure = session.stream() => Err(failure),
        }
    }

    fn sender(&self, instance: Instance) -> Arc<Sender> {
        let watched = watched_namespaces(&instance).into_iter();
        let allowed = watched.filter(|namespace| may_watch(&self.grants, &instance, namespace));
        let namespaces = allowed.map(str::to_owned).collect();
        Arc::new(Sender { instance, namespaces })
    }
}

async fn wait_until_active_is(wanted: bool, context: &Context) {
    while (context.may_write() && context.sync_state(Kind::Issue) == SyncState::Current) != wanted {
        sleep(CHECK_INTERVAL).await;
    }
}

// === impl Session ===

impl Session<'_> {
    async fn poll(&self) -> Result<(), Failure> {
        let mut version = self.instance_version();
        loop {
            tokio::select! {
                () = sleep(LIST_INTERVAL) => {}
                () = self.instance_changed(version) => {}
                // The server subscribes only after it has sent the current alerts.
                () = self.stream_opened.notified() => {}
            }
            version = self.instance_version();
            let Resolved { instance, target } = self.controller.instance.resolve().await?;
            if target != self.target {
                return Ok(());
            }
            self.sender.send_replace(self.controller.sender(instance));
            self.store_list().await?;
        }
    }

    /// Returns the generation and the annotations of the Instance in the catalog.
    fn instance_version(&self) -> Option<InstanceVersion> {
        let (name, snapshot) = (self.controller.instance.name(), self.context.catalog.snapshot());
        let row = snapshot.table::<Instance>().get(&name.namespace, &name.name)?;
        Some((row.object.metadata.generation, row.object.metadata.annotations.clone()))
    }

    async fn instance_changed(&self, known: Option<InstanceVersion>) {
        while self.instance_version() == known {
            sleep(CHECK_INTERVAL).await;
        }
    }

    async fn stream(&self) -> Failure {
        loop {
            match self.receive().await {
                Err(Failure::Call(Error::Unimplemented)) => {
                    tracing::info!("the Instance lacks StreamAlerts; polling GetAlerts");
                    sleep(STREAM_RETRY_INTERVAL).await;
                }
                Err(failure) => return failure,
            }
        }
    }

    async fn receive(&self) -> Result<Infallible, Failure> {
        let mut stream = self.connection.stream_alerts().await?;
        self.stream_opened.notify_one();
        loop {
            let Some(alert) = stream.receive().await? else {
                continue;
            };
            let (sender, reported) = (self.sender.borrow().clone(), to_reported(alert));
            let (intake, now) = (self.controller.intake.clone(), self.context.now());
            let alert = spawn_blocking(move || sender.alert(&reported, &intake.inventory(), now));
            self.store(alert.await?.into_iter().collect()).await?;
        }
    }

    async fn store_list(&self) -> Result<(), Failure> {
        let list = self.connection.get_alerts().await?;
        let (list, sender) = (
            Vec::from_iter(list.into_iter().map(to_reported)),
            self.sender.borrow().clone(),
        );
        if let Some(foreign) = list.iter().find(|alert| !sender.namespaces.contains(&alert.namespace))
            && !self.has_warned.swap(true, Ordering::Relaxed)
        {
            tracing::warn!(
                namespace = ?foreign.namespace.chars().take(63).collect::<String>(),
                "alerts dropped: their namespace must be in spec.watcher, and allowed by --instance-watch-namespaces"
            );
        }
        let (intake, endings) = (self.controller.intake.clone(), self.controller.endings.clone());
        // Without pods, the diagnosis would find a crashing workload healthy.
        let sees_pods = |observed: &Arc<Observed>| observed.cluster.pods.is_known();
        let observed = self.controller.latest.borrow().clone().filter(sees_pods);
        let (snapshot, now) = (self.context.catalog.snapshot(), self.context.now());
        let alerts = spawn_blocking(move || {
            let inventory = intake.inventory();
            let health = Health::new(&inventory, observed.as_ref().map(|observed| &observed.diagnosis));
            let issues = snapshot.table::<Issue>().iter().map(|row| &*row.object);
            let mut endings = endings.lock().unwrap_or_else(PoisonError::into_inner);
            endings.update(&sender, &list, issues, &health, now)
        });
        self.store(alerts.await?).await?;
        self.context.report(None);
        Ok(())
    }

    async fn store(&self, alerts: Vec<Alert>) -> Result<(), Failure> {
        let (deadline, mut stored) = (Instant::now() + STORE_TIMEOUT, Stored::default());
        // The incidents of nodes have no namespace, and `Sender` has checked all others.
        let result = self
            .controller
            .intake
            .store(alerts, &Scope::Cluster, deadline, &mut stored);
        Ok(result.await?)
    }
}

fn to_reported(alert: WatcherAlert) -> Reported {
    Reported {
        name: alert.name,
        severity: alert.severity,
        message: alert.message,
        object: alert.object,
        namespace: alert.namespace,
        workload: alert.deployment,
        raised_at: Timestamp::from_second(alert.timestamp_unix).ok(),
    }
}
