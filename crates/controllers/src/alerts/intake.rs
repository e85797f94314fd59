//! Stores received alerts in their incidents. Runs in the replica that receives them.

use super::PARALLEL_WRITES;
use crate::{
    remediation::Latest,
    retention::is_name_used,
    runtime::{ChangeFeed, is_outdated},
};
use futures_util::{StreamExt as _, stream};
use jiff::Timestamp;
use opsdeck_api::access::Scope;
use opsdeck_domain::{
    incidents::{
        alerts::{Alert, AlertIndex, Inventory, Outcome},
        lifecycle::from_alerts::intake::{self, Incidents, Plan, Step},
        record::origin,
    },
    masking::Credentials,
};
use opsdeck_resources::{Address, Issue, ResourceRef, Typed as _, Verb};
use opsdeck_store::{
    catalog::{Catalog, Selection, Snapshot},
    lock,
    source::{Source, WriteError},
    writer::Writer,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::{Mutex as AsyncMutex, MutexGuard as AsyncMutexGuard, watch},
    task::spawn_blocking,
    time::{Instant, sleep, timeout, timeout_at},
};

const OBJECTS_PER_BATCH: usize = 64;
/// A key that is limited to namespaces must not fill Opsdeck's. Further incidents stay in memory.
const MAX_DISPLACED: usize = 50;
const OBJECT_LOCKS: usize = 256;
/// Gives the watch time to deliver an incident that another replica has created.
const CONFLICT_DELAY: Duration = Duration::from_millis(20);

type CredentialsByNamespace = BTreeMap<String, Arc<Credentials>>;

#[derive(Debug)]
pub struct Intake {
    catalog: Arc<Catalog>,
    writer: Writer,
    /// Gets the incidents that cannot be stored beside their object.
    own_namespace: String,
    cluster_names: Vec<String>,
    latest: watch::Receiver<Latest>,
    /// The last wait for a diagnosis has timed out, so further alerts do not wait.
    is_diagnosis_overdue: AtomicBool,
    /// The inventory of the diagnosis of this time.
    inventory: Mutex<(Option<Timestamp>, Arc<Inventory>)>,
    index: Arc<AsyncMutex<(ChangeFeed, AlertIndex)>>,
    /// Each object has the lock that its hash selects.
    object_locks: Vec<AsyncMutex<()>>,
}

/// The alerts of a request that are stored so far.
#[derive(Debug, Default)]
pub struct Stored {
    pub outcomes: Vec<Outcome>,
    pub incidents: BTreeSet<Address>,
    /// The incidents that the alerts have opened.
    pub opened: Vec<Address>,
}

#[derive(Debug, thiserror::Error)]
pub enum IntakeError {
    /// The deadline has passed.
    #[error("the store is overloaded")]
    Overloaded,
    #[error(transparent)]
    Write(WriteError),
}

/// The incidents of one revision.
struct StoredIncidents<'a> {
    now: Timestamp,
    snapshot: &'a Snapshot,
    /// Other incidents do not exist for the sender, whatever fingerprint its alerts have.
    scope: &'a Scope,
    credentials: &'a CredentialsByNamespace,
}

// === impl Intake ===

impl Intake {
    pub fn new(catalog: Arc<Catalog>, source: Arc<dyn Source>, latest: watch::Receiver<Latest>) -> Self {
        let own_namespace = catalog.snapshot().own_namespace().to_owned();
        Self {
            catalog: catalog.clone(),
            own_namespace,
            cluster_names: Vec::new(),
            writer: Writer::new(source),
            latest,
            is_diagnosis_overdue: AtomicBool::new(false),
            inventory: Mutex::default(),
            index: Arc::new(AsyncMutex::new((ChangeFeed::new(catalog), AlertIndex::default()))),
            object_locks: (0..OBJECT_LOCKS).map(|_| AsyncMutex::default()).collect(),
        }
    }

    /// Keeps the alerts of other clusters away from the workloads of this one.
    #[must_use]
    pub fn in_cluster(self, cluster_names: Vec<String>) -> Self {
        lock(&self.inventory).1 = Arc::new(Inventory::default().named(cluster_names.clone()));
        Self { cluster_names, ..self }
    }

    /// Returns the objects of the latest diagnosis. Blocks for a while after a new one.
    pub fn inventory(&self) -> Arc<Inventory> {
        let latest = self.latest.borrow().clone();
        let mut cached = lock(&self.inventory);
        if let Some(observed) = latest.filter(|observed| Some(observed.time) != cached.0) {
            let inventory = Inventory::new(&observed.cluster).with_causes(&observed.diagnosis);
            *cached = (
                Some(observed.time),
                Arc::new(inventory.named(self.cluster_names.clone())),
            );
        }
        cached.1.clone()
    }

    /// Stores alerts and adds them to `stored`. After an error, a retry continues with the rest.
    ///
    /// An incident that cannot be written does not stop the others: its error is returned last.
    pub async fn store(
        &self,
        alerts: Vec<Alert>,
        scope: &Scope,
        deadline: Instant,
        stored: &mut Stored,
    ) -> Result<(), IntakeError> {
        self.wait_for_diagnosis(deadline).await;
        let batches = run_blocking(|| intake::batches(alerts, OBJECTS_PER_BATCH)).await?;
        let mut result = Ok(());
        for batch in batches {
            let mut outcomes = vec![None; batch.len()];
            let written = (self.store_batch(batch.into(), scope, deadline, &mut outcomes, stored)).await;
            stored.outcomes.extend(outcomes.into_iter().flatten());
            match written {
                Err(IntakeError::Write(error)) if !error.is_outage() => result = Err(IntakeError::Write(error)),
                other => other?,
            }
        }
        result
    }

    /// Waits for the first diagnosis after a start or an outage, because only a diagnosis knows the
    /// credentials. Half of the time is left for the writes, so that a missing one loses no page.
    async fn wait_for_diagnosis(&self, deadline: Instant) {
        let mut latest = self.latest.clone();
        let mut max_wait = deadline.saturating_duration_since(Instant::now()) / 2;
        if self.is_diagnosis_overdue.load(Ordering::Relaxed) {
            max_wait = Duration::ZERO;
        }
        // A server that diagnoses nothing has no sender, which ends the wait at once.
        let is_overdue = timeout(max_wait, latest.wait_for(Option::is_some)).await.is_err();
        self.is_diagnosis_overdue.store(is_overdue, Ordering::Relaxed);
    }

    /// Searches the namespaces whose incidents the firing alerts can open or join. A plan must not
    /// do that, because the alerts of all namespaces wait for it.
    async fn find_credentials(&self, alerts: &[Alert], scope: &Scope) -> Result<CredentialsByNamespace, IntakeError> {
        let latest = self.latest.borrow().clone();
        let Some(observed) = latest else {
            return Ok(BTreeMap::new());
        };
        let mut namespaces = BTreeSet::new();
        for alert in alerts.iter().filter(|alert| !alert.is_resolved) {
            let objects = alert.subject.related.iter().chain([&alert.subject.resource]);
            namespaces.extend(objects.map(|object| object.namespace.clone()));
        }
        namespaces.retain(|name| !name.is_empty() && scope.contains(name));
        run_blocking(move || {
            let search = |name: &String| (name.clone(), observed.cluster.credentials(name));
            namespaces.iter().map(search).collect()
        })
        .await
    }

    /// Plans and writes until no write conflicts. An alert keeps the outcome of its first write.
    async fn store_batch(
        &self,
        alerts: Arc<[Alert]>,
        scope: &Scope,
        deadline: Instant,
        outcomes: &mut [Option<Outcome>],
        stored: &mut Stored,
    ) -> Result<(), IntakeError> {
        let credentials = Arc::new(self.find_credentials(&alerts, scope).await?);
        let guards = timeout_at(deadline, self.lock_objects(&alerts)).await;
        let _guards = guards.map_err(|_| IntakeError::Overloaded)?;
        while Instant::now() < deadline {
            let Plan { steps, ignored } = self.plan(alerts.clone(), scope.clone(), credentials.clone()).await?;
            for position in ignored {
                outcomes[position].get_or_insert(Outcome::Ignored);
            }
            let mut results = stream::iter(steps)
                .map(|step| self.write(step, scope))
                .buffer_unordered(PARALLEL_WRITES);
            let (mut has_conflict, mut failure) = (false, None);
            while let Some(result) = results.next().await {
                match result {
                    Ok(step) => {
                        let is_stored = step.outcomes.iter().any(|(_, outcome)| *outcome != Outcome::Ignored);
                        if step.outcomes.iter().any(|(_, outcome)| *outcome == Outcome::Opened) {
                            stored.opened.push(step.incident.clone());
                        }
                        stored.incidents.extend(is_stored.then_some(step.incident));
                        for (position, outcome) in step.outcomes {
                            outcomes[position].get_or_insert(outcome);
                        }
                    }
                    Err(error) if is_outdated(&error) => has_conflict = true,
                    Err(error) if error.is_outage() => return Err(IntakeError::Write(error)),
                    Err(error) => failure = Some(IntakeError::Write(error)),
                }
            }
            if !has_conflict {
                return failure.map_or(Ok(()), Err);
            }
            sleep(CONFLICT_DELAY).await;
        }
        Err(IntakeError::Overloaded)
    }

    /// Waits until no other request of this replica writes alerts of the same objects. Otherwise,
    /// most writes of a storm would conflict.
    async fn lock_objects(&self, alerts: &[Alert]) -> Vec<AsyncMutexGuard<'_, ()>> {
        let hasher = BuildHasherDefault::<DefaultHasher>::default();
        let hashes = alerts.iter().map(|alert| hasher.hash_one(&alert.subject.resource));
        let mut guards = Vec::new();
        // The fixed order prevents a deadlock.
        for position in hashes.map(|hash| hash as usize % OBJECT_LOCKS).collect::<BTreeSet<_>>() {
            guards.push(self.object_locks[position].lock().await);
        }
        guards
    }

    async fn plan(
        &self,
        alerts: Arc<[Alert]>,
        scope: Scope,
        credentials: Arc<CredentialsByNamespace>,
    ) -> Result<Plan, IntakeError> {
        let mut guard = self.index.clone().lock_owned().await;
        let (snapshot, changed) = guard.0.read().await;
        run_blocking(move || {
            let (index, now) = (&mut guard.1, Timestamp::now());
            if changed.is_none() {
                *index = AlertIndex::default();
                snapshot.believed_issues().for_each(|issue| index.update(issue, now));
            }
            for issue in changed.iter().flatten().filter_map(|at| snapshot.believed_issue(at)) {
                index.update(issue, now);
            }
            let incidents = StoredIncidents {
                snapshot: &snapshot,
                scope: &scope,
                credentials: &credentials,
                now,
            };
            intake::plan(&alerts, &incidents, index, now)
        })
        .await
    }

    /// Returns the step with the address at which its incident is stored.
    async fn write(&self, mut step: Step, scope: &Scope) -> Result<Step, WriteError> {
        let Some(change) = step.change.take() else {
            return Ok(step);
        };
        if !matches!(change.verb, Verb::Create(_)) {
            self.writer.write(change).await?;
            return Ok(step);
        }
        if *scope == Scope::Cluster {
            step.incident = self.writer.open_incident(change, &self.own_namespace).await?;
            return Ok(step);
        }
        // A sender that is limited to namespaces must get no room by inventing namespaces.
        match self.writer.write(change.clone()).await {
            Ok(_) => {}
            Err(error @ (WriteError::ForbiddenByCluster(_) | WriteError::Rejected(_))) => {
                if self.count_displaced(&step.incident.namespace) < MAX_DISPLACED {
                    step.incident = self.writer.open_incident(change, &self.own_namespace).await?;
                } else {
                    self.writer.keep_in_memory(change, error)?;
                }
            }
            Err(error) if error.is_refusal() => {
                tracing::warn!(%error, namespace = step.incident.namespace, "alerts of a limited key not stored");
                (step.outcomes.iter_mut()).for_each(|(_, outcome)| *outcome = Outcome::Ignored);
            }
            Err(error) => return Err(error),
        }
        Ok(step)
    }

    /// Returns the number of a namespace's incidents that are stored in Opsdeck's, with the closed ones.
    fn count_displaced(&self, namespace: &str) -> usize {
        let (snapshot, own) = (self.catalog.snapshot(), [&self.own_namespace]);
        let selection = Selection::default().filter("namespace", own);
        let rows = snapshot.table::<Issue>().matching(&selection);
        rows.filter(|row| origin::displaced_from(&row.object) == Some(namespace))
            .count()
    }
}

async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, IntakeError> {
    let result = spawn_blocking(work).await;
    result.map_err(|error| IntakeError::Write(WriteError::Unavailable(error.into())))
}

// === impl StoredIncidents ===

impl StoredIncidents<'_> {
    fn is_visible(&self, issue: &Issue) -> bool {
        let home = origin::displaced_from(issue).unwrap_or(issue.namespace());
        let is_in_scope = self.scope.contains(home) && self.scope.contains(&issue.spec.resource.namespace);
        is_in_scope && self.snapshot.believes(issue)
    }
}

impl Incidents for StoredIncidents<'_> {
    fn at(&self, address: &Address) -> Option<&Issue> {
        Some(&**self.snapshot.object::<Issue>(address)?).filter(|issue| self.is_visible(issue))
    }

    fn about(&self, resource: &ResourceRef) -> Vec<&Issue> {
        let selection = Selection::default()
            .filter("resource", [&resource.name])
            .filter("namespace", [&resource.namespace, self.own_namespace()]);
        let rows = self.snapshot.table::<Issue>().matching(&selection);
        let issues = rows.map(|row| &*row.object);
        (issues.filter(|issue| issue.spec.resource == *resource && self.is_visible(issue))).collect()
    }

    fn is_name_used(&self, address: &Address) -> bool {
        self.snapshot.metadata(address).is_some() || is_name_used(self.snapshot, address, self.now)
    }

    fn own_namespace(&self) -> &str {
        self.snapshot.own_namespace()
    }

    fn credentials(&self, namespace: &str) -> Arc<Credentials> {
        self.credentials.get(namespace).cloned().unwrap_or_default()
    }
}
