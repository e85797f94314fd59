//! Stores the silences where only Opsdeck can write, and copies them into the catalog.

use crate::{
    catalog::{Catalog, Selection, Snapshot},
    document::{Document, Location},
    lock,
    source::{BoxError, WriteError},
    writer::Writer,
};
use jiff::Timestamp;
use opsdeck_api::{Silence, access::Scope};
use opsdeck_domain::silences::stored::{CREATED_EVENT, ENDED_EVENT, Refusal, StoredSilences};
use opsdeck_resources::{Address, AuditEvent, Change, Invalid, Kind, Verb, manifest};
use serde_json::{Value, json};
use std::{sync::Mutex, time::Duration};
use tokio::time::sleep;

/// The name of the file beside the embedded store, and of the entry of the Secret.
pub const FILE: &str = "silences.json";
pub(crate) const REFRESH_INTERVAL: Duration = Duration::from_secs(15);
/// Limits the reads that forged audit events can cause.
pub(crate) const MIN_REFRESH_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Debug, Default)]
pub struct SilenceStore {
    location: Location<StoredSilences>,
    configured: Vec<Silence>,
    /// Keeps the result of an earlier read from replacing that of a later write in the catalog.
    updating: tokio::sync::Mutex<()>,
}

impl Document for StoredSilences {
    const ENTRY: &str = FILE;
}

impl SilenceStore {
    pub fn new(location: Location<StoredSilences>, configured: Vec<Silence>) -> Self {
        Self {
            location,
            configured,
            updating: tokio::sync::Mutex::default(),
        }
    }

    /// Reads the silences for the first time. The configured ones apply even if that fails.
    pub async fn load(&self, catalog: &Catalog, now: Timestamp) {
        catalog.edit_silences(now, |it| (it.all, it.started_at) = (self.configured.clone(), Some(now)));
        if let Err(error) = self.update(catalog, |_| Ok(())).await {
            tracing::warn!(location = %self.location, %error, "cannot read the silences");
        }
    }

    /// Stores a change, and updates the catalog. The error can be a [`Refusal`].
    pub async fn update(
        &self,
        catalog: &Catalog,
        change: impl Fn(&mut StoredSilences) -> Result<(), Refusal> + Sync,
    ) -> Result<StoredSilences, BoxError> {
        let _updating = self.updating.lock().await;
        let stored = update(&self.location, change).await?;
        let all = [stored.silences.as_slice(), &self.configured].concat();
        catalog.edit_silences(Timestamp::now(), |silences| silences.all = all);
        Ok(stored)
    }

    /// Reads the silences, and writes the audit events that wait.
    pub async fn refresh(&self, catalog: &Catalog, writer: &Writer) -> Result<(), BoxError> {
        let stored = self.update(catalog, |_| Ok(())).await?;
        for event in stored.pending_events {
            write_event(&event, catalog, writer).await?;
            let remove = |stored: &mut StoredSilences| {
                stored.pending_events.retain(|other| *other != event);
                Ok(())
            };
            self.update(catalog, remove).await?;
        }
        Ok(())
    }

    /// Follows the changes of other replicas, which their audit events announce.
    pub async fn follow(&self, catalog: &Catalog, writer: &Writer) {
        let events = Selection::default().filter("type", [CREATED_EVENT, ENDED_EVENT]);
        let count = |snapshot: &Snapshot| snapshot.table::<AuditEvent>().matching(&events).count();
        loop {
            let seen = count(&catalog.snapshot());
            if let Err(error) = self.refresh(catalog, writer).await {
                tracing::debug!(location = %self.location, %error, "cannot refresh the silences");
            }
            sleep(MIN_REFRESH_INTERVAL).await;
            let has_news = |snapshot: &Snapshot| (count(snapshot) != seen).then_some(());
            catalog.wait_for(Scope::Cluster, REFRESH_INTERVAL, has_news).await;
        }
    }
}

/// Returns the item of an export with the silences of these namespaces, or of all.
pub async fn export(location: &Location<StoredSilences>, namespaces: &[String]) -> Result<Option<Value>, BoxError> {
    let mut stored = update(location, |_| Ok(())).await?;
    stored.pending_events.clear();
    let is_wanted = |it: &Silence| namespaces.is_empty() || it.namespace.iter().any(|name| namespaces.contains(name));
    stored.silences.retain(is_wanted);
    let mut item = json!({"metadata": {}, "data": {FILE: json!(stored).to_string()}});
    export_address().apply_to(&mut item);
    Ok((!stored.silences.is_empty()).then_some(item))
}

/// Adds the silences of an export that have not ended. A stored one with the same id stays.
pub async fn import(location: &Location<StoredSilences>, silences: &[Silence]) -> Result<(), BoxError> {
    let add = |stored: &mut StoredSilences| {
        let new = Vec::from_iter(
            silences
                .iter()
                .filter(|new| stored.silences.iter().all(|it| it.id != new.id)),
        );
        new.into_iter()
            .try_for_each(|new| stored.add(new, Some(true), Timestamp::now()))
    };
    let added = update(location, add).await.map(drop);
    added.map_err(|error| format!("cannot import the silences into {location}: {error}").into())
}

/// No tenant can create this object, so no dump of a cluster has a forged one.
fn export_address() -> Address {
    Address::new(Kind::ConfigMap, "kube-system", "opsdeck-silences")
}

pub(crate) fn is_export(item: &Value) -> bool {
    let (Address { kind, namespace, name }, metadata) = (export_address(), &item["metadata"]);
    item["kind"] == kind.as_str() && metadata["namespace"] == namespace && metadata["name"] == name
}

pub(crate) fn from_export(item: &Value) -> Result<Vec<Silence>, Invalid> {
    let stored = serde_json::from_str::<StoredSilences>(item["data"][FILE].as_str().unwrap_or_default()).ok();
    let silences = stored.filter(|it| it.check_version().is_ok()).map(|it| it.silences);
    silences.ok_or_else(|| Invalid::new("data", "is damaged or from a later release"))
}

async fn update(
    location: &Location<StoredSilences>,
    change: impl Fn(&mut StoredSilences) -> Result<(), Refusal> + Sync,
) -> Result<StoredSilences, BoxError> {
    // `opsdeck import` can change the file while a server runs.
    location.forget_file();
    let outcome = Mutex::new(Ok(()));
    let checked = |stored: &mut StoredSilences| *lock(&outcome) = stored.check_version().and_then(|()| change(stored));
    let stored = location.update(checked).await?;
    (*lock(&outcome))?;
    Ok(stored)
}

/// The namespace of an event can be missing or full. The event then goes to Opsdeck's namespace.
pub(crate) async fn write_event(event: &Value, catalog: &Catalog, writer: &Writer) -> Result<(), WriteError> {
    let create = |address: &Address| {
        let mut event = event.clone();
        address.apply_to(&mut event);
        writer.write(Change::unconditional(address.clone(), Verb::Create(event)))
    };
    let mut address = manifest::address(event)?;
    let mut written = create(&address).await;
    if matches!(&written, Err(error) if !error.is_outage() && !matches!(error, WriteError::Exists(_))) {
        catalog.snapshot().own_namespace().clone_into(&mut address.namespace);
        written = create(&address).await;
    }
    match written {
        Ok(_) | Err(WriteError::Exists(_)) => Ok(()),
        Err(error) => Err(error),
    }
}
