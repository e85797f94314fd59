//! The work of the leader: reconciles the Instances that have changed, and probes their servers.

use super::{
    Instances,
    probes::Probes,
    problem,
    queue::Queue,
    reconcile::{Reconciled, reconcile},
    requests::{Failure, Requests},
};
use crate::runtime::{ChangeFeed, Context, Panicked};
use futures_util::{StreamExt as _, stream::FuturesUnordered};
use opsdeck_cluster::instances::Watches;
use opsdeck_domain::metrics::{RECONCILIATION_TIME, RECONCILIATIONS};
use opsdeck_instances::{InstanceName, Probe};
use opsdeck_resources::{Instance, Kind, Typed as _};
use opsdeck_store::{catalog::Snapshot, source::SyncState};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::time::{Instant, sleep_until};

const MAX_CONCURRENT_INSTANCES: usize = 16;
/// The end of the authority and of an outage wake nothing.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

struct Term<'a> {
    controller: &'a Instances,
    context: &'a Context,
    watches: &'a Watches,
    queue: Queue,
    probes: Probes,
    /// The failures that no condition shows.
    errors: BTreeMap<InstanceName, String>,
}

struct Finished {
    key: InstanceName,
    result: Result<Reconciled, Failure>,
    has_changed: bool,
}

/// Runs until this replica may no longer write.
pub(super) async fn lead(controller: &Instances, context: &Context, watches: &Watches) {
    let mut term = Term {
        controller,
        context,
        watches,
        queue: Queue::default(),
        probes: Probes::new(),
        errors: BTreeMap::new(),
    };
    let (mut feed, mut running) = (ChangeFeed::new(context.catalog.clone()), FuturesUnordered::new());
    while context.may_write() {
        let snapshot = term.add_changed(&mut feed).await;
        let now = Instant::now();
        while running.len() < MAX_CONCURRENT_INSTANCES
            && let Some((key, instance)) = term.start(&snapshot, now)
        {
            let probe = term.probes.result(&key, &instance);
            running.push(run(controller, context, watches, key, instance, probe));
        }
        let error = term.errors.iter().next().map(|(key, error)| format!("{key}: {error}"));
        context.report(problem(watches, error));
        let poll = now + POLL_INTERVAL;
        tokio::select! {
            Some(finished) = running.next() => term.finish(finished),
            key = term.probes.finished(context) => term.queue.add(key, Instant::now()),
            () = feed.changed() => {}
            () = watches.changed() => {}
            () = sleep_until(term.queue.next_start(now).map_or(poll, |next| next.min(poll))) => {}
        }
    }
    // They stop at their next write, and still write their audit events.
    while running.next().await.is_some() {}
}

impl Term<'_> {
    async fn add_changed(&mut self, feed: &mut ChangeFeed) -> Arc<Snapshot> {
        let ((snapshot, addresses), changed) = (feed.read().await, self.watches.take_changed());
        let mut keys = changed.instances;
        if changed.all || addresses.is_none() {
            let instances = snapshot.table::<Instance>().iter().map(|row| &row.object);
            keys.extend(instances.map(|instance| InstanceName::new(instance.namespace(), instance.name())));
        }
        let addresses = addresses
            .iter()
            .flatten()
            .filter(|address| address.kind == Kind::Instance);
        keys.extend(addresses.map(|address| InstanceName::new(&address.namespace, &address.name)));
        keys.retain(|key| self.controller.settings.namespaces.contains(&key.namespace));
        keys.into_iter().for_each(|key| self.queue.add(key, Instant::now()));
        snapshot
    }

    /// Returns the next Instance that is due, and forgets those that are gone.
    fn start(&mut self, snapshot: &Snapshot, now: Instant) -> Option<(InstanceName, Arc<Instance>)> {
        if self.context.sync_state(Kind::Instance) != SyncState::Current {
            return None;
        }
        let find = |key: &InstanceName| Some(&snapshot.table::<Instance>().get(&key.namespace, &key.name)?.object);
        let exists = |key: &InstanceName| find(key).is_some_and(|found| found.metadata.deletion_timestamp.is_none());
        loop {
            let is_ready = |key: &InstanceName| !exists(key) || self.watches.is_ready(&key.namespace);
            let key = self.queue.start(now, is_ready)?;
            if let Some(instance) = find(&key) {
                return Some((key, instance.clone()));
            }
            self.queue.remove(&key);
            self.probes.update(&key, None);
            self.errors.remove(&key);
            self.watches.unfollow_all(&key);
        }
    }

    fn finish(&mut self, finished: Finished) {
        let Finished {
            key,
            result,
            has_changed,
        } = finished;
        let has_failed = !result.as_ref().is_ok_and(|reconciled| !reconciled.has_problems);
        self.queue.finish(&key, Instant::now(), has_changed, has_failed);
        match result {
            Ok(reconciled) => {
                self.errors.remove(&key);
                if let Some(due) = self.probes.update(&key, reconciled.subject) {
                    self.queue.add(key, due);
                }
            }
            Err(Failure::Unavailable(error)) => drop(self.errors.insert(key, error)),
            Err(Failure::Outdated | Failure::Refused(_)) => {}
        }
    }
}

async fn run(
    controller: &Instances,
    context: &Context,
    watches: &Watches,
    key: InstanceName,
    instance: Arc<Instance>,
    probe: Option<Probe>,
) -> Finished {
    let started = Instant::now();
    let mut requests = Requests::new(context, &controller.cluster, watches, &key);
    let work = async {
        reconcile(&mut requests, &controller.settings, &instance, probe.as_ref())
            .await
            .map(Some)
    };
    let result = context.isolation.run(&instance.address(), work).await;
    let result = result.and_then(|reconciled| reconciled.ok_or(Failure::Unavailable("set aside".into())));
    let has_changed = requests.audit(&instance).await;
    let label = match &result {
        Ok(Reconciled {
            has_problems: false, ..
        })
        | Err(Failure::Outdated) => "success",
        _ => "error",
    };
    context.metrics.record([
        RECONCILIATIONS.sample(&[label], 1.0),
        RECONCILIATION_TIME.sample(&[], started.elapsed().as_secs_f64()),
    ]);
    Finished {
        key,
        result,
        has_changed,
    }
}

impl From<Panicked> for Failure {
    fn from(_: Panicked) -> Self {
        Self::Unavailable("panic".into())
    }
}
