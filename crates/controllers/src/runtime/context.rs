//! The part of the runtime that a controller sees.

use super::{
    Clock, Environment, Failure, Fallback, Isolation,
    authority::{Guarded, Permission},
    status::Health,
};
use crate::metrics::OperatorMetrics;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_domain::{formats::duration::later, storage::object::whole_second};
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::{Address, Change, Kind, Verb};
use opsdeck_store::{
    catalog::Catalog,
    lock,
    source::{Source, SyncState, WriteError},
    writer::Writer,
};
use std::{
    sync::{Arc, Mutex, Once},
    time::Duration,
};
use tracing::Span;

/// The reason why a controller cannot do all of its work.
#[derive(Debug)]
pub struct Problem {
    /// Says what happened and what to do. Shown in the API and on pages.
    pub message: &'static str,
    /// Only logged, because it can contain internal names and addresses.
    pub detail: String,
}

#[derive(OpaqueDebug)]
pub struct Context {
    pub catalog: Arc<Catalog>,
    /// Refuses writes while [`Context::may_write`] is false.
    pub writer: Writer,
    pub metrics: OperatorMetrics,
    /// Wraps the work on each stored object.
    pub isolation: Isolation,
    pub clock: Clock,
    #[shown]
    name: &'static str,
    /// Takes the writes of any replica.
    pub(crate) source: Arc<dyn Source>,
    pub(crate) fallback: Arc<Fallback>,
    health: Health,
    responsible_since: Mutex<Timestamp>,
    forbidden_warning: Once,
}

// === impl Problem ===

impl Problem {
    pub fn new(message: &'static str, detail: impl ToString) -> Self {
        let detail = detail.to_string();
        Self { message, detail }
    }
}

// === impl Context ===

impl Context {
    pub(super) fn new(
        name: &'static str,
        environment: &Environment,
        permission: Permission,
        isolation: &Isolation,
        fallback: Arc<Fallback>,
    ) -> Self {
        let (source, clock) = (environment.source.clone(), environment.clock.clone());
        let guarded = Guarded {
            source: source.clone(),
            permission: permission.clone(),
        };
        Self {
            catalog: environment.catalog.clone(),
            writer: Writer::new(Arc::new(guarded)),
            metrics: environment.metrics.clone(),
            isolation: isolation.of(name),
            name,
            source,
            fallback,
            responsible_since: Mutex::new(clock.now()),
            forbidden_warning: Once::new(),
            clock,
            health: Health::new(permission),
        }
    }

    /// Returns the span of one reconciliation. `object` is None for work on no single object.
    pub(crate) fn span(&self, object: Option<&Address>) -> Span {
        // A parent would repeat the controller in each line. The object is a string, because the
        // text format escapes those, and a reference in a spec can have any name.
        tracing::info_span!(parent: None, "reconcile", controller = self.name, object = object.map(Address::to_string))
    }

    pub fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// Returns the time after a delay.
    pub fn after(&self, delay: Duration) -> Timestamp {
        later(self.now(), delay.try_into().unwrap_or(SignedDuration::MAX))
    }

    /// Returns the start of this replica, or the last time at which the ChatCLI operator did the
    /// work of this controller. In whole seconds, like the stored times.
    pub fn responsible_since(&self) -> Timestamp {
        whole_second(*lock(&self.responsible_since))
    }

    /// Returns whether this replica leads, has read the source, has stored the incidents of an
    /// outage, and need not leave the work to the ChatCLI operator.
    pub fn may_write(&self) -> bool {
        self.health.permission.is_granted() && self.has_synced() && self.fallback.store().is_none()
    }

    pub fn has_synced(&self) -> bool {
        self.source.has_synced()
    }

    /// Returns whether the ChatCLI operator does the work of this controller.
    pub fn is_paused(&self) -> bool {
        self.health.permission.is_paused()
    }

    pub(crate) fn is_operator_active(&self) -> bool {
        self.health.permission.is_operator_active()
    }

    /// Resolves when the leader changes, or when the operator starts or stops acting.
    pub async fn permission_changed(&mut self) {
        self.health.permission.changed().await;
    }

    pub fn sync_state(&self, kind: Kind) -> SyncState {
        self.source.sync_state(kind)
    }

    pub fn is_current(&self, kinds: &[Kind]) -> bool {
        kinds.iter().all(|kind| self.sync_state(*kind) == SyncState::Current)
    }

    /// Returns Opsdeck's namespace, whose objects have a say about the whole cluster.
    pub fn own_namespace(&self) -> String {
        self.catalog.snapshot().own_namespace().to_owned()
    }

    /// Returns the namespace in which earlier releases have stored the incidents about nodes.
    pub fn default_namespace(&self) -> &str {
        self.source.default_namespace()
    }

    /// Sets or clears the problem in the state of the controller. A new problem is logged.
    pub fn report(&self, problem: Option<Problem>) {
        let message = problem.as_ref().map(|problem| problem.message);
        if self.health.set_problem(message) != message
            && let Some(Problem { message, detail }) = problem
        {
            tracing::warn!(controller = self.name, detail, "{message}");
        }
    }

    /// Returns the problem of these failures. A missing permission is only logged, once, so that an
    /// upgrade of the image alone does not raise the alert on failing controllers.
    pub(crate) fn unless_forbidden(&self, message: &'static str, failures: &[&Failure]) -> Option<Problem> {
        if let Some(failure) = failures.iter().find(|failure| failure.is_forbidden()) {
            (self.forbidden_warning).call_once(|| tracing::warn!(detail = %failure, "{message}"));
        }
        Some(Problem::new(
            message,
            failures.iter().find(|failure| !failure.is_forbidden())?,
        ))
    }

    /// Writes the objects of a new incident, and gives its Issue a number.
    pub(crate) async fn write_new_incident(&self, changes: Vec<Change>) -> Result<(), WriteError> {
        for mut change in changes {
            if let (Kind::Issue, Verb::Create(manifest)) = (change.address.kind, &mut change.verb) {
                manifest["metadata"]["labels"][NUMBER_LABEL] = self.catalog.next_incident_number(self.now()).into();
            }
            match self.writer.write_idempotent(change.clone()).await {
                Err(error) if error.is_refusal() => drop(self.writer.keep_in_memory(change, error)?),
                result => result?,
            }
        }
        Ok(())
    }

    pub(super) fn note_pause(&self) {
        if self.is_paused() {
            *lock(&self.responsible_since) = self.now();
        }
    }

    pub(super) fn restarted(&self) {
        self.health.count_restart();
        self.report(None);
    }

    pub(super) fn health(&self) -> Health {
        self.health.clone()
    }
}
