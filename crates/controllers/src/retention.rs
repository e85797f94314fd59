//! Deletes closed incidents and audit events when their period has passed.

mod objects;
mod run;

pub(crate) use objects::is_name_used;
pub use objects::{Readiness, decide, readiness, usage};
pub use run::{Outcome, Run};

use crate::{
    Name,
    runtime::{self, Context, Controller, Problem},
};
use opsdeck_domain::{
    audit::Author,
    retention::{KINDS, Periods},
};
use opsdeck_resources::Kind;
use opsdeck_store::source::{BoxError, WriteError};
use prometheus_client::{
    metrics::{counter::Counter, family::Family},
    registry::Registry,
};
use std::time::Duration;
use tokio::{task::spawn_blocking, time::sleep};

const INTERVAL: Duration = Duration::from_secs(3600);
const RETRY_DELAY: Duration = Duration::from_secs(60);
/// Time until the next look at the leader and the watches, and between the runs for a backlog.
const SHORT_PAUSE: Duration = Duration::from_secs(1);

const NOT_READABLE: &str = "Opsdeck deletes no old objects, because it cannot read all custom resources. \
                            `opsdeck rbac` prints the permissions that it needs.";
pub const NO_PERMISSION: &str = "Opsdeck may not delete old objects. `opsdeck rbac --retention` prints the \
                                 permissions. The chart grants them with `retention.incidents` or \
                                 `retention.auditEvents`.";
const NOT_DELETED: &str = "Some old objects cannot be deleted. The log of the server has the reason.";

#[derive(Clone, Copy, Debug, Default)]
pub struct Settings {
    pub periods: Periods,
    /// Only log what is due.
    pub is_dry_run: bool,
}

/// Clones share the values.
#[derive(Clone, Debug, Default)]
pub struct RetentionMetrics(Family<[(&'static str, &'static str); 1], Counter>);

/// The controller `retention`.
#[derive(Debug)]
pub struct Retention {
    settings: Settings,
    metrics: RetentionMetrics,
}

// === impl RetentionMetrics ===

impl RetentionMetrics {
    pub fn register(&self, registry: &mut Registry) {
        KINDS.into_iter().for_each(|kind| self.add(kind, 0));
        let help = "Objects that were deleted because their retention period had passed";
        registry.register("retention_deleted_objects", help, self.0.clone());
    }

    fn add(&self, kind: Kind, count: usize) {
        self.0.get_or_create(&[("kind", kind.as_str())]).inc_by(count as u64);
    }
}

// === impl Retention ===

impl Controller for Retention {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> runtime::Run<'a> {
        Box::pin(async move {
            loop {
                let (pause, problem) = match readiness(|kind| context.sync_state(kind)) {
                    _ if !context.may_write() => (SHORT_PAUSE, None),
                    Readiness::Ready => self.reconcile(context).await?,
                    Readiness::Waiting => (SHORT_PAUSE, None),
                    Readiness::Unreadable(kind) => (SHORT_PAUSE, Some(problem(NOT_READABLE, &kind))),
                };
                context.report(problem);
                sleep(pause).await;
            }
        })
    }

    /// The operator deletes nothing.
    fn acts_beside_operator(&self) -> bool {
        true
    }
}

impl Retention {
    /// Returns None if everything is kept for ever.
    pub fn new(settings: Settings, metrics: RetentionMetrics) -> Option<Self> {
        (!settings.periods.is_off()).then_some(Self { settings, metrics })
    }

    /// Returns the time until the next run, and the problem of this one.
    async fn reconcile(&self, context: &Context) -> Result<(Duration, Option<Problem>), BoxError> {
        let (periods, snapshot, now) = (self.settings.periods, context.catalog.snapshot(), context.now());
        let decision = spawn_blocking(move || decide(periods, &snapshot, now)).await?;
        if self.settings.is_dry_run {
            tracing::info!(due = ?decision.counts(), "dry run of the retention: nothing is deleted");
            return Ok((INTERVAL, None));
        }
        let run = Run {
            catalog: &context.catalog,
            writer: &context.writer,
            periods,
            actor: Author::Controller(Name::Retention.as_str()).actor(),
            namespace: &context.own_namespace(),
        };
        let outcome = run.delete(decision.due, || context.now()).await;
        if !outcome.deleted.is_empty() {
            tracing::info!(deleted = ?outcome.deleted, "old objects deleted");
        }
        for (kind, count) in outcome.deleted {
            self.metrics.add(kind, count);
        }
        // The writes of a former leader fail, and the new leader continues.
        let problem = outcome.error.filter(|_| context.may_write()).map(|error| match error {
            WriteError::ForbiddenByCluster(_) => problem(NO_PERMISSION, &error),
            _ => problem(NOT_DELETED, &error),
        });
        let pause = match (outcome.has_more || !context.may_write(), &problem) {
            (true, _) => SHORT_PAUSE,
            (false, Some(_)) => RETRY_DELAY,
            (false, None) => INTERVAL,
        };
        Ok((pause, problem))
    }
}

fn problem(message: &'static str, detail: &impl ToString) -> Problem {
    let detail = detail.to_string();
    Problem { message, detail }
}
