//! Tells whether the source takes writes, and holds what waits in memory while it does not.
//!
//! The page from memory, the warning, the doctor and the heartbeat all ask here, so they agree.

use super::{Context, ticks};
use opsdeck_api::access::Scope;
use opsdeck_domain::{
    fixes::Observed,
    incidents::{
        alerts::{Alert, AlertId},
        lifecycle::write_outage::WriteOutage,
    },
};
use opsdeck_resources::Severity;
use opsdeck_store::{
    catalog::Catalog,
    lock,
    source::{Source, embedded::Embedded},
};
use std::{
    collections::BTreeMap,
    mem,
    sync::{Arc, Mutex, OnceLock, Weak},
    time::Duration,
};
use tokio::time::Instant;

/// A shorter interruption, such as a restart of the API server, pages nobody.
pub(crate) const MIN_OUTAGE: Duration = Duration::from_secs(60);
/// An older alert was refused before the outage, and may have ended.
const MAX_ALERT_AGE: Duration = Duration::from_secs(120);
const MAX_ALERTS: usize = 1000;

type RefusedAlerts = BTreeMap<(Severity, AlertId, bool), (Alert, Scope, Instant)>;

#[derive(Debug, Default)]
pub struct Fallback {
    /// The last reason, and the time of the first failure.
    failure: Mutex<Option<(WriteOutage, Instant)>>,
    /// The first failure of this process that has stopped all writes.
    first_failure: OnceLock<Instant>,
    store: Mutex<Weak<MemoryStore>>,
    /// By the namespace of their object.
    alerts: Mutex<BTreeMap<String, RefusedAlerts>>,
    /// Has the credentials that mask these alerts. It stays while the cluster is unreachable.
    last_diagnosis: Mutex<Option<Arc<Observed>>>,
}

/// Takes the place of the source as the store of incidents.
#[derive(Debug)]
pub(crate) struct MemoryStore {
    pub catalog: Arc<Catalog>,
    pub source: Arc<Embedded>,
    pub outage: WriteOutage,
}

impl MemoryStore {
    pub(crate) fn copy_silences(&self, context: &Context) {
        let snapshot = context.catalog.snapshot();
        self.catalog
            .edit_silences(context.now(), |it| it.clone_from(snapshot.silences()));
    }
}

impl Fallback {
    /// Notes why the Lease, which is written every few seconds, or new Issues cannot be written.
    pub(crate) fn note(&self, reason: Option<WriteOutage>) {
        let mut failure = lock(&self.failure);
        let earlier = failure.filter(|(reason, _)| *reason != WriteOutage::Forbidden);
        let since = earlier.map_or_else(Instant::now, |(_, since)| since);
        *failure = reason.map(|reason| (reason, since));
        if reason.is_some_and(|reason| reason != WriteOutage::Forbidden) {
            self.first_failure.get_or_init(|| since);
        }
    }

    /// Returns the time since writes first failed in this process, also if they work by now.
    pub(crate) fn since_first_failure(&self) -> Option<Duration> {
        self.first_failure.get().map(Instant::elapsed)
    }

    /// Follows a source that needs no Lease. Otherwise the election does that.
    pub(super) async fn follow(self: Arc<Self>, source: Arc<dyn Source>) {
        let mut ticks = ticks();
        loop {
            self.note(source.issue_refusal());
            ticks.tick().await;
        }
    }

    /// Returns the reason why Opsdeck cannot store an incident at present.
    pub fn problem(&self) -> Option<WriteOutage> {
        lock(&self.failure).map(|(reason, _)| reason)
    }

    /// Returns the problem, if it stops the writes of all namespaces.
    pub(crate) fn failure(&self) -> Option<WriteOutage> {
        self.problem().filter(|reason| *reason != WriteOutage::Forbidden)
    }

    /// Returns the failure, if it has lasted long enough for the pages from memory.
    pub fn outage(&self) -> Option<WriteOutage> {
        let (reason, since) = (*lock(&self.failure))?;
        (reason != WriteOutage::Forbidden && since.elapsed() >= MIN_OUTAGE).then_some(reason)
    }

    /// No controller writes to the source until the store is dropped.
    pub(crate) fn set_store(&self, store: &Arc<MemoryStore>) {
        *lock(&self.store) = Arc::downgrade(store);
    }

    pub(crate) fn store(&self) -> Option<Arc<MemoryStore>> {
        lock(&self.store).upgrade()
    }

    pub(crate) fn keep_diagnosis(&self, observed: Arc<Observed>) {
        *lock(&self.last_diagnosis) = Some(observed);
    }

    pub(crate) fn last_diagnosis(&self) -> Option<Arc<Observed>> {
        lock(&self.last_diagnosis).clone()
    }

    /// Keeps alerts that the source has not taken. The namespace with the most loses its mildest.
    pub fn keep_alerts(&self, alerts: Vec<Alert>, scope: &Scope) {
        let mut all = lock(&self.alerts);
        for alert in alerts {
            let kept = all.entry(alert.subject.resource.namespace.clone()).or_default();
            let key = (alert.severity.clone(), alert.id, alert.is_resolved);
            kept.insert(key, (alert, scope.clone(), Instant::now()));
        }
        for kept in all.values_mut() {
            kept.retain(|_, (.., at)| at.elapsed() < MAX_ALERT_AGE);
        }
        for _ in MAX_ALERTS..all.values().map(BTreeMap::len).sum() {
            all.values_mut().max_by_key(|it| it.len()).and_then(BTreeMap::pop_last);
        }
        all.retain(|_, kept| !kept.is_empty());
    }

    /// Returns each start before its end.
    pub(crate) fn take_alerts(&self) -> Vec<(Alert, Scope)> {
        let all = mem::take(&mut *lock(&self.alerts)).into_values().flatten();
        let recent = all.filter(|(_, (.., at))| at.elapsed() < MAX_ALERT_AGE);
        recent.map(|(_, (alert, scope, _))| (alert, scope)).collect()
    }
}
