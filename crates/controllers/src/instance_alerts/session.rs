//! The work on one connection: follows the stream, polls the list, and stores the alerts of both.

use super::{CHECK_INTERVAL, InstanceAlerts, failure::Failure};
use crate::{alerts::Stored, runtime::Context};
use jiff::Timestamp;
use opsdeck_api::access::Scope;
use opsdeck_chatcli::{Connection, Error, Target, messages::WatcherAlert};
use opsdeck_cluster::chatcli::Resolved;
use opsdeck_domain::incidents::{
    alerts::Alert,
    lifecycle::from_alerts::instance::{Health, Reported, Reporter},
};
use opsdeck_resources::{Instance, StringMap};
use opsdeck_store::lock;
use std::{
    convert::Infallible,
    sync::{Arc, Once},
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
const STORE_TIMEOUT: Duration = Duration::from_secs(20);

/// The generation and the annotations of the Instance.
type InstanceVersion = (Option<i64>, Option<StringMap>);

struct Session<'a> {
    controller: &'a InstanceAlerts,
    context: &'a Context,
    connection: Connection,
    target: Target,
    reporter: watch::Sender<Arc<Reporter>>,
    stream_opened: Notify,
    drop_warning: Once,
}

/// Reads alerts until the connection fails, or its target changes.
pub(super) async fn run(controller: &InstanceAlerts, context: &Context) -> Result<(), Failure> {
    let Resolved { instance, target } = controller.instance.resolve().await?;
    let session = Session {
        controller,
        context,
        connection: Connection::open(&target).await?,
        target,
        reporter: watch::Sender::new(Arc::new(Reporter::new(instance, &controller.grants))),
        stream_opened: Notify::new(),
        drop_warning: Once::new(),
    };
    // A refused credential costs one login, of the five that the server allows per minute.
    session.store_list().await?;
    tokio::select! {
        result = session.poll() => result,
        failure = session.stream() => Err(failure),
    }
}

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
            let reporter = Reporter::new(instance, &self.controller.grants);
            self.reporter.send_replace(Arc::new(reporter));
            self.store_list().await?;
        }
    }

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
            if let Some(reported) = stream.receive().await?.map(to_reported) {
                self.store(move |reporter, health, now| Vec::from_iter(reporter.alert(&reported, health, now)))
                    .await?;
            }
        }
    }

    async fn store_list(&self) -> Result<(), Failure> {
        let list = self.connection.get_alerts().await?;
        let list = Vec::from_iter(list.into_iter().map(to_reported));
        self.warn_about_drops(&list);
        let (endings, snapshot) = (self.controller.endings.clone(), self.context.catalog.snapshot());
        self.store(move |reporter, health, now| {
            lock(&endings).update(reporter, &list, snapshot.believed_issues(), health, now)
        })
        .await?;
        self.context.report(None);
        Ok(())
    }

    fn warn_about_drops(&self, list: &[Reported]) {
        let reporter = self.reporter.borrow();
        if let Some(dropped) = list.iter().find(|reported| !reporter.may_report(reported)) {
            self.drop_warning.call_once(|| {
                tracing::warn!(
                    namespace = ?format!("{:.63}", dropped.namespace),
                    "alerts dropped: their namespace must be in spec.watcher, and allowed by \
                     --instance-watch-namespaces; alerts of nodes need the target *"
                );
            });
        }
    }

    /// Stores the alerts that `to_alerts` returns. It may block.
    async fn store(
        &self,
        to_alerts: impl FnOnce(&Reporter, &Health<'_>, Timestamp) -> Vec<Alert> + Send + 'static,
    ) -> Result<(), Failure> {
        let (intake, reporter) = (self.controller.intake.clone(), self.reporter.borrow().clone());
        let (observed, now) = (self.controller.latest.borrow().clone(), self.context.now());
        let alerts = spawn_blocking(move || {
            // Without pods, the diagnosis would find a crashing workload healthy.
            let observed = observed.as_ref().filter(|observed| observed.cluster.pods.is_known());
            let inventory = intake.inventory();
            let health = Health::new(&inventory, observed.map(|observed| &observed.diagnosis));
            to_alerts(&reporter, &health, now)
        });
        let alerts = alerts.await?;
        let (intake, deadline) = (&self.controller.intake, Instant::now() + STORE_TIMEOUT);
        let mut stored = Stored::default();
        // `Reporter` has checked the namespaces.
        Ok(intake.store(alerts, &Scope::Cluster, deadline, &mut stored).await?)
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
