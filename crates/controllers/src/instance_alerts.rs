//! Reads the alerts of the Instance that an admin has named, and stores them in incidents.

mod failure;
mod session;

use crate::{
    alerts::Intake,
    remediation::Latest,
    runtime::{Context, Controller, Run, backoff},
};
use failure::Failure;
use opsdeck_chatcli::Error;
use opsdeck_cluster::chatcli::NamedInstance;
use opsdeck_domain::incidents::lifecycle::from_alerts::instance::Endings;
use opsdeck_instances::WatchGrant;
use opsdeck_resources::Kind;
use std::{
    convert::Infallible,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};

const MIN_RECONNECT_DELAY: Duration = Duration::from_secs(1);
const MAX_RECONNECT_DELAY: Duration = Duration::from_secs(30);
/// Bounds the delay after a change of the leader or of the Instance.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const FIRST_DIAGNOSIS_TIMEOUT: Duration = Duration::from_secs(30);

/// The controller `instance-alerts`.
#[derive(Debug)]
pub struct InstanceAlerts {
    instance: NamedInstance,
    grants: Vec<WatchGrant>,
    intake: Arc<Intake>,
    latest: watch::Receiver<Latest>,
    endings: Arc<Mutex<Endings>>,
}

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
        self.wait_for_diagnosis().await;
        let mut delays = backoff(MIN_RECONNECT_DELAY);
        loop {
            let started = Instant::now();
            match session::run(self, context).await {
                Ok(()) => tracing::info!("the address or a credential of the Instance has changed; reconnecting"),
                Err(Failure::Call(Error::StreamEnded)) => {}
                Err(failure) => context.report(Some(failure.into())),
            }
            if started.elapsed() > MAX_RECONNECT_DELAY {
                delays = backoff(MIN_RECONNECT_DELAY);
            }
            sleep(delays.next().unwrap_or_default().min(MAX_RECONNECT_DELAY)).await;
        }
    }

    /// Without a diagnosis, the alerts about old facts would open incidents after each start.
    /// Returns at once if the diagnosis is off, because that closes the channel.
    async fn wait_for_diagnosis(&self) {
        let mut latest = self.latest.clone();
        let _ = timeout(FIRST_DIAGNOSIS_TIMEOUT, latest.wait_for(Option::is_some)).await;
    }
}

async fn wait_until_active_is(wanted: bool, context: &Context) {
    while (context.may_write() && context.is_current(&[Kind::Issue])) != wanted {
        sleep(CHECK_INTERVAL).await;
    }
}
