//! Deletes closed incidents and audit events when their period has passed.

mod ignored;
mod objects;
pub mod room;
mod run;

pub use ignored::decide_with_ignored;
pub use objects::is_name_used;
pub use objects::{Readiness, decide, readiness, usage};
pub use run::{Outcome, Run};

use crate::{
    Name,
    runtime::{Context, Failure, Next, Problem, Reconciler},
};
use opsdeck_domain::{
    access::audit::Author,
    maintenance::retention::{KINDS, Periods},
};
use opsdeck_resources::Kind;
use prometheus_client::{
    metrics::{counter::Counter, family::Family},
    registry::Registry,
};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(3600);
const BACKLOG_INTERVAL: Duration = Duration::from_secs(1);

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

impl Retention {
    /// Returns None if everything is kept for ever.
    pub fn new(settings: Settings, metrics: RetentionMetrics) -> Option<Self> {
        (!settings.periods.is_off()).then_some(Self { settings, metrics })
    }
}

impl Reconciler for Retention {
    const MAX_RUNNING: usize = 1;
    /// The operator deletes nothing.
    const ACTS_BESIDE_OPERATOR: bool = true;

    fn is_ready(&self, context: &Context) -> bool {
        matches!(readiness(|kind| context.sync_state(kind)), Readiness::Ready)
    }

    async fn reconcile_shared(&self, context: &Context) -> Next {
        let (periods, snapshot, now) = (self.settings.periods, context.catalog.snapshot(), context.now());
        let decision = decide_with_ignored(periods, snapshot, &*context.source, now).await?;
        if self.settings.is_dry_run {
            tracing::info!(due = ?decision.counts(), "dry run of the retention: nothing is deleted");
            return Ok(Some(context.after(INTERVAL)));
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
        match outcome.error {
            Some(error) => Err(error.into()),
            None => Ok(Some(context.after(if outcome.has_more {
                BACKLOG_INTERVAL
            } else {
                INTERVAL
            }))),
        }
    }

    fn problem(&self, context: &Context, failures: &[&Failure]) -> Option<Problem> {
        if let Readiness::Unreadable(kind) = readiness(|kind| context.sync_state(kind)) {
            return context.may_write().then(|| Problem::new(NOT_READABLE, kind));
        }
        let failure = failures.first()?;
        let message = if failure.is_forbidden() {
            NO_PERMISSION
        } else {
            NOT_DELETED
        };
        Some(Problem::new(message, failure))
    }
}
