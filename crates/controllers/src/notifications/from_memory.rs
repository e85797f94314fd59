//! Pages while the cluster or the embedded store takes no writes.
//!
//! The usual controllers run on a copy of the incidents in memory, so rules, silences and storm
//! limits hold. The copies are then stored with their deliveries, and the leader repeats none.

use super::{Directory, Notifications, marks};
use crate::{
    Name,
    alerts::{Alerts, Intake, Stored},
    runtime::{Context, Controller, Environment, MIN_OUTAGE, MemoryStore, Runtime},
};
use jiff::Timestamp;
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_domain::incidents::{
    lifecycle::write_outage::{self, WriteOutage},
    record::origin::MOVED_FROM,
};
use opsdeck_resources::{Address, Change, Issue, Kind, NotificationPolicy, Typed as _, Verb};
use opsdeck_store::{
    catalog::{Catalog, Snapshot},
    source::{BoxError, Source as _, SyncState, WriteError, embedded::Embedded},
};
use serde_json::json;
use std::{collections::BTreeSet, sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};

const INTERVAL: Duration = Duration::from_secs(1);
/// An API server that has just started refuses custom resources for a moment.
const MAX_ATTEMPTS: usize = 30;

struct Copies<'a> {
    context: &'a Context,
    store: Arc<MemoryStore>,
    /// Tells the keys and the messages of this outage from those of a lost one.
    mark: Timestamp,
    /// The objects of the cluster at the start.
    originals: Arc<Snapshot>,
    /// The Issues of the cluster that this replica has begun to write.
    claimed: BTreeSet<Address>,
}

/// Returns when the outage has ended, and its incidents are stored.
pub(super) async fn run(context: &Context, directory: &Arc<Directory>, reason: WriteOutage) -> Result<(), BoxError> {
    tracing::error!(%reason, "cannot write, so incidents are sent from memory");
    let since = context.now().checked_sub(MIN_OUTAGE)?;
    let mark = marks::failure(context, directory, since).await.mark();
    let mut copies = Copies::new(context, &directory.cluster, reason, mark).await?;
    let originals = copies.originals.clone();
    let namespace = originals.own_namespace();
    let issues = originals.objects::<Issue>().filter(|it| it.namespace() == namespace);
    let changes = reason.open(&directory.cluster, namespace, issues, since);
    let outage = changes[0].address.clone();
    for change in changes {
        copies.store.source.write(change).await?;
    }
    for _ in 0..MAX_ATTEMPTS {
        copies.send_until_writable(directory).await;
        if copies.store_all(&outage).await {
            // The leader ends the alerts of a follower only if it learns their keys. A failed write
            // is repeated with the next change of the state.
            let _ = directory.store.update(|_| {}).await;
            return Ok(());
        }
    }
    Err("some incidents from the time of the outage cannot be stored".into())
}

impl<'a> Copies<'a> {
    async fn new(context: &'a Context, cluster: &str, outage: WriteOutage, mark: Timestamp) -> Result<Self, BoxError> {
        let (originals, catalog) = (context.catalog.snapshot(), Arc::new(Catalog::new(0)));
        catalog.set_own_namespace(originals.own_namespace());
        // The id of a message derives from the UID of its incident, and receivers drop a known id.
        let source = Arc::new(Embedded::in_memory(catalog.clone(), &format!("{cluster}/{mark}"))?);
        source.set_clock(context.clock.clone());
        let issues = write_outage::needed(originals.believed_issues());
        let mut objects = Vec::from_iter(issues.iter().map(|issue| json!(issue)));
        objects.extend(originals.objects::<NotificationPolicy>().map(|policy| json!(policy)));
        // One by one, so that an invalid object does not stop the others.
        for object in objects {
            if let Err(error) = source.load(vec![object]).await {
                tracing::warn!(%error, "cannot copy an object into memory");
            }
        }
        let store = Arc::new(MemoryStore {
            catalog,
            source,
            outage,
        });
        store.copy_silences(context);
        context.fallback.set_store(&store);
        Ok(Self {
            context,
            store,
            mark,
            originals,
            claimed: BTreeSet::new(),
        })
    }

    async fn send_until_writable(&self, directory: &Arc<Directory>) {
        let (context, MemoryStore { catalog, source, .. }) = (self.context, &*self.store);
        let environment = Environment {
            catalog: catalog.clone(),
            source: source.clone(),
            candidate: None,
            clock: context.clock.clone(),
            metrics: Default::default(),
            set_aside: Arc::default(),
        };
        let notifications: Box<dyn Controller> = Box::new(Notifications {
            directory: directory.clone(),
            git_secrets: Vec::new(),
            memory_mark: Some(self.mark),
            escalates: false,
        });
        let controllers = vec![
            (Name::Notifications.as_str(), Some(notifications)),
            (Name::Alerts.as_str(), Some(Box::new(Alerts::default()))),
        ];
        let runtime = Runtime::start(environment, controllers);
        let diagnosis = watch::channel(context.fallback.last_diagnosis()).1;
        let intake = Intake::new(catalog.clone(), source.clone(), diagnosis);
        loop {
            for (alert, scope) in context.fallback.take_alerts() {
                let deadline = Instant::now() + MIN_OUTAGE;
                if let Err(error) = intake
                    .store(vec![alert], &scope, deadline, &mut Stored::default())
                    .await
                {
                    tracing::warn!(%error, "cannot keep an alert in memory");
                }
            }
            sleep(INTERVAL).await;
            let is_stale = matches!(context.sync_state(Kind::Issue), SyncState::AsOf(_));
            if context.fallback.failure().is_none() && !is_stale {
                return runtime.stop().await;
            }
        }
    }

    /// Returns false if a later attempt can store more.
    async fn store_all(&mut self, outage: &Address) -> bool {
        let (copies, mut is_complete) = (self.store.catalog.snapshot(), true);
        let (own, mut stalled) = (copies.own_namespace(), BTreeSet::new());
        let mut issues = Vec::from_iter(copies.objects::<Issue>());
        // If Opsdeck's namespace works, a later timeout concerns only one namespace.
        issues.sort_by_key(|it| it.namespace() != own);
        for copy in issues {
            let (address, namespace) = (copy.address(), copy.namespace());
            let end = (address == *outage).then(|| write_outage::end(copy, self.context.now()));
            let mut result = match stalled.contains(namespace) {
                true => Err(WriteError::Timeout(address.clone())),
                false => self.store_one(copy.clone(), end).await,
            };
            let is_stalled = is_complete && matches!(result, Err(WriteError::Timeout(_)));
            if namespace != own && (is_stalled || result.as_ref().is_err_and(WriteError::is_refusal)) {
                stalled.extend(is_stalled.then_some(namespace));
                result = self.move_if_new(copy.clone()).await;
            }
            let Err(error) = result else { continue };
            tracing::warn!(%error, incident = %copy.address(), "cannot store an incident from memory");
            if self.context.fallback.failure().is_some() {
                return false;
            }
            is_complete &=
                !error.is_outage() && !matches!(error, WriteError::Conflict(..) | WriteError::KindUnavailable(_));
        }
        is_complete
    }

    /// Stores an Issue in Opsdeck's namespace. The annotation keeps the key of its page.
    async fn move_if_new(&mut self, mut copy: Issue) -> Result<(), WriteError> {
        let (address, present) = (copy.address(), self.context.catalog.snapshot());
        if self
            .originals
            .metadata(&address)
            .or(present.metadata(&address))
            .is_some()
        {
            return Ok(());
        }
        copy.metadata.namespace = Some(present.own_namespace().into());
        (copy.metadata.annotations.get_or_insert_default()).insert(MOVED_FROM.into(), address.namespace);
        self.store_one(copy, None).await
    }

    async fn store_one(&mut self, mut copy: Issue, end: Option<Verb>) -> Result<(), WriteError> {
        let (context, address) = (self.context, copy.address());
        let (original, present) = (self.originals.object::<Issue>(&address), context.catalog.snapshot());
        let stored = present.object::<Issue>(&address);
        let version = |issue: Option<&Arc<Issue>>| issue.and_then(|it| it.metadata.resource_version.clone());
        // Another replica has stored its copy, or has gone on as the leader.
        if version(stored) != version(original) && !self.claimed.contains(&address) {
            return Ok(());
        }
        self.claimed.insert(address.clone());
        let is_used = |number: &&str| {
            let mut issues = present.objects::<Issue>();
            issues.any(|it| it.label(NUMBER_LABEL) == Some(*number) && it.address() != address)
        };
        if original.is_none() && copy.label(NUMBER_LABEL).as_ref().is_none_or(is_used) {
            let number = context.catalog.next_incident_number(context.now());
            (copy.metadata.labels.get_or_insert_default()).insert(NUMBER_LABEL.into(), number);
        }
        // The records follow as a patch, because their signature covers the UID.
        let create = Verb::Create(json!({"metadata": {"labels": copy.metadata.labels}, "spec": copy.spec}));
        let mut verbs = Vec::from_iter((original.is_none() && stored.is_none()).then_some(create));
        verbs.extend(write_outage::patches(original.map(Arc::as_ref), &copy));
        verbs.extend(end);
        for verb in verbs {
            // Not only the leader writes, because each replica has received its own alerts.
            context
                .source
                .write(Change::unconditional(address.clone(), verb))
                .await?;
        }
        Ok(())
    }
}
