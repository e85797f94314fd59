//! The documents that people change through the API: silences and log rules.
//!
//! Each has a version, and keeps the audit events of its changes until they are stored. These
//! events also tell the other replicas to read the document again.

use crate::{
    catalog::{Catalog, Selection, Snapshot},
    document::{Document, Location},
    lock,
    source::{BoxError, WriteError},
    writer::Writer,
};
use opsdeck_api::access::Scope;
use opsdeck_resources::{Address, AuditEvent, Change, Invalid, Kind, Verb, manifest};
use serde_json::{Value, json};
use std::{
    error::Error,
    sync::{
        Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::time::sleep;

const REFRESH_INTERVAL: Duration = Duration::from_secs(15);
/// Limits the reads that forged audit events can cause.
const MIN_REFRESH_INTERVAL: Duration = Duration::from_millis(250);

pub(crate) trait Audited: Document {
    type Refusal: Copy + Error + Send + Sync + 'static;
    /// The types of the audit events about changes.
    const EVENTS: &[&str];
    /// The name of the ConfigMap that stands for the document in an export.
    const EXPORT_NAME: &str;

    /// Refuses a document of a later release.
    fn check_release(&self) -> Result<(), Self::Refusal>;
}

/// Remembers that a document could not be parsed, until it is read successfully.
#[derive(Debug, Default)]
pub(crate) struct Damage(AtomicBool);

impl Damage {
    /// Notes the result of [`update`]. A failed request says nothing about the document.
    pub(crate) fn note<D: Document>(&self, location: &Location<D>, result: &Result<D, BoxError>) {
        let Err(error) = result else {
            return self.0.store(false, Ordering::Relaxed);
        };
        if error.is::<serde_json::Error>() && !self.0.swap(true, Ordering::Relaxed) {
            tracing::warn!(%location, entry = D::ENTRY, %error, "a stored document is damaged");
        }
    }

    pub(crate) fn is_found(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// Reads the document and stores a change. After a refusal, no step of the change is stored.
pub(crate) async fn update<D: Audited>(
    location: &Location<D>,
    change: impl Fn(&mut D) -> Result<(), D::Refusal> + Sync,
) -> Result<D, BoxError> {
    // `opsdeck import` can change the file while a server runs.
    location.forget_file();
    let outcome: Mutex<Result<(), D::Refusal>> = Mutex::new(Ok(()));
    let checked = |stored: &mut D| {
        let mut next = stored.clone();
        let result = next.check_release().and_then(|()| change(&mut next));
        if result.is_ok() {
            *stored = next;
        }
        *lock(&outcome) = result;
    };
    let stored = location.update(checked).await?;
    (*lock(&outcome))?;
    Ok(stored)
}

pub(crate) fn count_events<D: Audited>(snapshot: &Snapshot) -> usize {
    let events = Selection::default().filter("type", D::EVENTS.iter().copied());
    snapshot.table::<AuditEvent>().matching(&events).count()
}

/// Waits until the number of events differs from `seen`, or the next regular read is due.
pub(crate) async fn wait_for_event<D: Audited>(catalog: &Catalog, seen: usize) {
    sleep(MIN_REFRESH_INTERVAL).await;
    let has_news = |snapshot: &Snapshot| (count_events::<D>(snapshot) != seen).then_some(());
    catalog.wait_for(Scope::Cluster, REFRESH_INTERVAL, has_news).await;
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

/// No tenant can create this object, so no dump of a cluster has a forged one.
fn export_address<D: Audited>() -> Address {
    Address::new(Kind::ConfigMap, "kube-system", D::EXPORT_NAME)
}

pub(crate) fn to_export<D: Audited>(document: &D) -> Value {
    let mut item = json!({"metadata": {}, "data": {(D::ENTRY): json!(document).to_string()}});
    export_address::<D>().apply_to(&mut item);
    item
}

pub(crate) fn is_export<D: Audited>(item: &Value) -> bool {
    let (Address { kind, namespace, name }, metadata) = (export_address::<D>(), &item["metadata"]);
    item["kind"] == kind.as_str() && metadata["namespace"] == namespace && metadata["name"] == name
}

pub(crate) fn from_export<D: Audited>(item: &Value) -> Result<D, Invalid> {
    let stored = serde_json::from_str::<D>(item["data"][D::ENTRY].as_str().unwrap_or_default()).ok();
    let readable = stored.filter(|it| it.check_release().is_ok());
    readable.ok_or_else(|| Invalid::new("data", "is damaged or from a later release"))
}
