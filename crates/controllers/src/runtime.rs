//! Runs the controllers under one leader, restarts them after a failure, and stops them.
//!
//! A controller runs in every replica, so that a new leader has its data already. Only the leader's
//! writes reach the source.

mod authority;
mod changes;
mod context;
mod election;
mod failures;
mod fallback;
mod isolation;
mod queue;
mod reconciler;
mod status;
#[cfg(test)]
mod tests;

pub use changes::ChangeFeed;
pub(crate) use changes::{IncidentKey, changed_incidents, incident_address};
pub use context::{Context, Problem};
pub(crate) use failures::{Failure, backoff, is_outdated};
pub use fallback::Fallback;
pub(crate) use fallback::{MIN_OUTAGE, MemoryStore};
pub use isolation::{Isolation, Panicked};
pub use opsdeck_cluster::Clock;
pub(crate) use queue::{Next, Queue};
pub(crate) use reconciler::{Changed, Keys, Reconciler, reconcile_all};
pub use status::Statuses;

use crate::metrics::{self, OperatorMetrics};
use authority::{Authority, Permission};
use failures::MAX_RETRY_DELAY;
use futures_util::{
    FutureExt as _,
    future::{BoxFuture, join_all},
};
use opsdeck_cluster::lease::Candidate;
use opsdeck_macros::OpaqueDebug;
use opsdeck_store::{
    catalog::Catalog,
    set_aside::SetAside,
    source::{BoxError, Source},
    writer::Writer,
};
use std::{convert::Infallible, panic::AssertUnwindSafe, sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    task::{JoinHandle, JoinSet},
    time::{Instant, Interval, MissedTickBehavior, interval, sleep},
};
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

const MIN_RESTART_DELAY: Duration = Duration::from_secs(1);
/// Bounds the delay after the events that wake nothing: the end of the Lease or of an outage, and a
/// jump of the clock. Far less than the time between the last write of a leader and the election of
/// the next.
const TICK: Duration = Duration::from_millis(500);
const RESTARTING: &str = "The controller has failed and will be restarted. The log of the server has the reason.";

/// Runs until it is dropped. An error or a panic restarts the controller.
pub type Run<'a> = BoxFuture<'a, Result<Infallible, BoxError>>;

pub trait Controller: Send {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a>;

    /// Returns whether the controller also writes while the ChatCLI operator runs.
    fn acts_beside_operator(&self) -> bool {
        false
    }

    /// Returns the namespaces that the controller is limited to, if it has a list of its own.
    fn namespaces(&self) -> Vec<String> {
        Vec::new()
    }
}

/// The things that all controllers of a server share.
#[derive(OpaqueDebug)]
pub struct Environment {
    pub catalog: Arc<Catalog>,
    pub source: Arc<dyn Source>,
    /// None if no other replica writes to the source.
    #[shown]
    pub candidate: Option<Candidate>,
    pub clock: Clock,
    pub metrics: OperatorMetrics,
    pub set_aside: Arc<SetAside>,
}

/// The running controllers. They are aborted on drop.
#[derive(Debug)]
pub struct Runtime {
    statuses: Statuses,
    controllers: JoinSet<()>,
    writers: Vec<Writer>,
    election: Option<JoinHandle<()>>,
    end_of_election: CancellationToken,
}

impl Runtime {
    /// Starts the controllers. A name without a controller is reported as off.
    pub fn start(mut environment: Environment, controllers: Vec<(&'static str, Option<Box<dyn Controller>>)>) -> Self {
        let candidate = environment.candidate.take();
        let isolation = Isolation::new(
            environment.catalog.clone(),
            environment.clock.clone(),
            environment.set_aside.clone(),
        );
        let initial = if candidate.is_some() {
            Authority::FOLLOWER
        } else {
            Authority::SOLE
        };
        let (sender, authority) = watch::channel(initial);
        let (mut tasks, mut writers, mut entries) = (JoinSet::new(), Vec::new(), Vec::new());
        let fallback = Arc::<Fallback>::default();
        let new_context = |name, acts_beside_operator| {
            let permission = Permission::new(authority.clone(), acts_beside_operator);
            Context::new(name, &environment, permission, &isolation, fallback.clone())
        };
        tasks.spawn(metrics::count_changes(new_context("metrics", false)));
        tasks.spawn(isolation.clone().synchronize());
        if candidate.is_none() {
            tasks.spawn(fallback.clone().follow(environment.source.clone()));
        }
        for (name, controller) in controllers {
            let Some(controller) = controller else {
                entries.push((name, None));
                continue;
            };
            let context = new_context(name, controller.acts_beside_operator());
            writers.push(context.writer.clone());
            let mut health = context.health();
            health.namespaces = controller.namespaces();
            entries.push((name, Some(health)));
            // Covers the work between reconciliations, and the controllers that follow a stream.
            let span = tracing::info_span!(parent: None, "run", controller = name);
            tasks.spawn(supervise(controller, context).instrument(span));
        }
        let statuses = Statuses {
            authority,
            controllers: entries,
            isolation: Some(isolation),
            fallback,
        };
        let end_of_election = CancellationToken::new();
        let election = candidate.map(|candidate| {
            tokio::spawn(election::run(
                candidate,
                environment.source.clone(),
                statuses.clone(),
                sender,
                end_of_election.clone(),
            ))
        });
        Self {
            statuses,
            controllers: tasks,
            writers,
            election,
            end_of_election,
        }
    }

    /// Runs a task until the controllers stop.
    pub fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        self.controllers.spawn(task);
    }

    pub fn statuses(&self) -> Statuses {
        self.statuses.clone()
    }

    /// Stops the controllers, waits for their writes in progress, and then gives up the Lease.
    pub async fn stop(mut self) {
        self.controllers.shutdown().await;
        join_all(self.writers.iter().map(Writer::finish)).await;
        self.end_of_election.cancel();
        if let Some(election) = self.election.take() {
            // Fails only if the task has panicked. The Lease then ends by itself.
            let _ = election.await;
        }
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        self.election.iter().for_each(JoinHandle::abort);
    }
}

pub(crate) fn ticks() -> Interval {
    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

async fn supervise(mut controller: Box<dyn Controller>, mut context: Context) {
    let mut delays = backoff(MIN_RESTART_DELAY);
    loop {
        let started = Instant::now();
        let run = AssertUnwindSafe(async { controller.run(&mut context).await });
        let detail = match run.catch_unwind().await {
            Ok(Err(error)) => error.to_string(),
            // The panic hook has printed the message.
            Err(_) => "panic".to_owned(),
        };
        if started.elapsed() > MAX_RETRY_DELAY {
            delays = backoff(MIN_RESTART_DELAY);
        }
        context.report(Some(Problem::new(RESTARTING, detail)));
        sleep(delays.next().unwrap_or(MAX_RETRY_DELAY)).await;
        context.restarted();
    }
}
