//! Runs controllers on a temporary store. Its clock follows tokio's, which the tests pause.

use crate::runtime::{Clock, Controller, Environment, Runtime};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::controller::ControllerState;
use opsdeck_domain::incidents::lifecycle::write_outage::WriteOutage;
use opsdeck_resources::{Address, Change, Kind, Verb};
use opsdeck_store::{
    catalog::{Catalog, Indexed},
    lock,
    source::{Batch, CommitFuture, Source, SyncState, WriteError, embedded::Embedded, memory::Memory},
};
use opsdeck_testkit::fixtures::{incident, noon};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// Paused time advances while a socket is read. Short steps keep requests from timing out.
const STEP: Duration = Duration::from_millis(10);

pub(crate) struct Harness {
    pub catalog: Arc<Catalog>,
    pub store: Arc<Embedded>,
    pub clock: Clock,
    pub source: Arc<FaultySource>,
    jumps: Arc<Mutex<SignedDuration>>,
    runtime: Option<Runtime>,
}

pub(crate) struct FaultySource {
    store: Arc<Embedded>,
    faults: Mutex<Faults>,
    writes: AtomicUsize,
    memory: Memory,
    /// The namespaces whose quota of Issues is full.
    pub full_namespaces: Mutex<BTreeSet<String>>,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Faults {
    /// Every write fails.
    pub is_down: bool,
    /// Of three writes, one fails, and one is stored but loses its response.
    pub is_flaky: bool,
    /// The source reports that it takes no new Issues.
    pub is_refusing: bool,
    /// Selects the writes that get a 403.
    pub forbids: Option<fn(&Change) -> bool>,
    /// The watches have not listed their objects.
    pub is_loading: bool,
}

impl Source for FaultySource {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        if self.memory.takes(&batch.first) {
            return Box::pin(std::future::ready(self.memory.commit(batch)));
        }
        let faults = *lock(&self.faults);
        if faults.forbids.is_some_and(|forbids| forbids(&batch.first)) {
            return Box::pin(async { Err(WriteError::ForbiddenByCluster("denied".into())) });
        }
        let turn = faults.is_flaky.then(|| self.writes.fetch_add(1, Ordering::Relaxed) % 3);
        if faults.is_down || turn == Some(0) {
            return Box::pin(async { Err(WriteError::Unavailable("outage".into())) });
        }
        let Change { address, verb, .. } = &batch.first;
        if matches!((address.kind, verb), (Kind::Issue, Verb::Create(_)))
            && lock(&self.full_namespaces).contains(&address.namespace)
        {
            return Box::pin(async { Err(WriteError::ForbiddenByCluster("exceeded quota: issues".into())) });
        }
        let written = self.store.commit(batch);
        if turn == Some(1) {
            return Box::pin(async { written.await.and(Err(WriteError::Unavailable("no response".into()))) });
        }
        written
    }

    fn issue_refusal(&self) -> Option<WriteOutage> {
        lock(&self.faults).is_refusing.then_some(WriteOutage::Refused)
    }

    fn memory(&self) -> Option<&Memory> {
        Some(&self.memory)
    }

    fn sync_state(&self, _: Kind) -> SyncState {
        match lock(&self.faults).is_loading {
            true => SyncState::Syncing,
            false => SyncState::Current,
        }
    }
}

impl Harness {
    /// The clock starts at noon.
    pub(crate) async fn new(objects: Vec<Value>) -> Self {
        let harness = Self::at(noon());
        harness.store.load(objects).await.unwrap();
        harness
    }

    pub(crate) fn at(start: Timestamp) -> Self {
        let catalog = Arc::new(Catalog::new(1));
        let store = Arc::new(Embedded::temporary(catalog.clone()).unwrap());
        let (started, jumps) = (Instant::now(), Arc::<Mutex<SignedDuration>>::default());
        let offset = jumps.clone();
        let clock = Clock::new(move || start + started.elapsed() + *lock(&offset));
        store.set_clock(clock.clone());
        let memory = Memory::new(catalog.clone(), clock.clone());
        Self {
            catalog,
            clock,
            source: Arc::new(FaultySource {
                store: store.clone(),
                faults: Mutex::default(),
                writes: AtomicUsize::default(),
                memory,
                full_namespaces: Mutex::default(),
            }),
            store,
            jumps,
            runtime: None,
        }
    }

    /// Starts a leader, which replaces the former one.
    pub(crate) fn start(&mut self, controller: impl Controller + 'static) {
        self.start_all(vec![("test", Some(Box::new(controller)))]);
    }

    pub(crate) fn start_all(&mut self, controllers: Vec<(&'static str, Option<Box<dyn Controller>>)>) {
        let environment = Environment {
            catalog: self.catalog.clone(),
            source: self.source.clone(),
            candidate: None,
            clock: self.clock.clone(),
            metrics: Default::default(),
            set_aside: Default::default(),
        };
        self.runtime = Some(Runtime::start(environment, controllers));
    }

    pub(crate) fn stop(&mut self) {
        self.runtime = None;
    }

    /// Returns whether the controllers are stopped, or their writes fail.
    pub(crate) fn is_hindered(&self) -> bool {
        let faults = lock(&self.source.faults);
        self.runtime.is_none() || faults.is_down || faults.is_flaky
    }

    pub(crate) fn set_faults(&self, change: impl FnOnce(&mut Faults)) {
        change(&mut lock(&self.source.faults));
    }

    /// Moves only the wall clock, as a suspension of the machine does.
    pub(crate) fn jump(&self, by: SignedDuration) {
        *lock(&self.jumps) += by;
    }

    pub(crate) async fn run_for(&self, seconds: u64) {
        let end = Instant::now() + Duration::from_secs(seconds);
        self.wait_until(seconds + 1, "time passes", || Instant::now() >= end)
            .await;
    }

    /// Panics unless the condition holds within this many seconds of the set clock.
    pub(crate) async fn wait_until(&self, seconds: u64, what: &str, condition: impl Fn() -> bool) {
        let deadline = Instant::now() + Duration::from_secs(seconds);
        while !condition() {
            assert!(Instant::now() < deadline, "not within {seconds} s: {what}");
            sleep(STEP).await;
        }
    }

    pub(crate) fn runtime(&self) -> &Runtime {
        self.runtime.as_ref().unwrap()
    }

    pub(crate) fn state(&self) -> ControllerState {
        self.runtime().statuses().report().controllers[0].state
    }

    pub(crate) fn get<K: Indexed>(&self, name: &str) -> Arc<K> {
        let snapshot = self.catalog.snapshot();
        snapshot.table::<K>().get("shop", name).unwrap().object.clone()
    }

    pub(crate) async fn write(&self, kind: Kind, name: &str, verb: Verb) {
        let change = Change::unconditional(Address::new(kind, "shop", name), verb);
        self.store.write(change).await.unwrap();
    }

    pub(crate) async fn resolve(&self, incident: &str) {
        let status = json!({
            "state": "Resolved", "resolvedAt": self.clock.now(), "remediationAttempts": 0, "maxRemediationAttempts": 3,
        });
        (self.write(Kind::Issue, incident, Verb::PatchStatus(json!({ "status": status })))).await;
    }
}

/// Returns an object of the namespace `shop` that was created at noon.
pub(crate) fn object(kind: Kind, name: &str, spec: Value) -> Value {
    json!({
        "apiVersion": kind.api_version(), "kind": kind.as_str(), "spec": spec,
        "metadata": {"name": name, "namespace": "shop", "creationTimestamp": noon()},
    })
}

/// Returns an open incident of the Deployment `checkout`.
pub(crate) fn issue(name: &str, severity: &str, created: Timestamp) -> Value {
    let mut issue = json!(*incident().named(name));
    issue["metadata"]["creationTimestamp"] = json!(created);
    issue["spec"]["severity"] = severity.into();
    issue["spec"]["source"] = "webhook".into();
    issue
}
