//! Stores the silences where only Opsdeck can write, and copies them into the catalog.

use crate::{
    audited::{self, Audited, Damage, update, write_event},
    catalog::Catalog,
    document::{Document, Location},
    source::BoxError,
    writer::Writer,
};
use jiff::Timestamp;
use opsdeck_api::Silence;
use opsdeck_domain::notifications::silences::stored::{
    CREATED_EVENT, EDITED_EVENT, ENDED_EVENT, EXTENDED_EVENT, Refusal, StoredSilences,
};
use opsdeck_resources::Invalid;
use serde_json::Value;

/// The name of the file beside the embedded store, and of the entry of the Secret.
pub const FILE: &str = "silences.json";

#[derive(Debug, Default)]
pub struct SilenceStore {
    location: Location<StoredSilences>,
    damage: Damage,
    configured: Vec<Silence>,
    /// Keeps the result of an earlier read from replacing that of a later write in the catalog.
    updating: tokio::sync::Mutex<()>,
}

impl Document for StoredSilences {
    const ENTRY: &str = FILE;
}

impl Audited for StoredSilences {
    type Refusal = Refusal;
    const EVENTS: &[&str] = &[CREATED_EVENT, EDITED_EVENT, EXTENDED_EVENT, ENDED_EVENT];
    const EXPORT_NAME: &str = "opsdeck-silences";

    fn check_release(&self) -> Result<(), Refusal> {
        self.check_version()
    }
}

impl SilenceStore {
    pub fn new(location: Location<StoredSilences>, configured: Vec<Silence>) -> Self {
        Self {
            location,
            damage: Damage::default(),
            configured,
            updating: tokio::sync::Mutex::default(),
        }
    }

    /// Reads the silences for the first time. The configured ones apply even if that fails.
    pub async fn load(&self, catalog: &Catalog, now: Timestamp) {
        catalog.edit_silences(now, |it| it.all.clone_from(&self.configured));
        if let Err(error) = self.update(catalog, |_| Ok(())).await {
            tracing::warn!(location = %self.location, %error, "cannot read the silences");
        }
    }

    pub fn is_damaged(&self) -> bool {
        self.damage.is_found()
    }

    /// Stores a change, and updates the catalog. The error can be a [`Refusal`].
    pub async fn update(
        &self,
        catalog: &Catalog,
        change: impl Fn(&mut StoredSilences) -> Result<(), Refusal> + Sync,
    ) -> Result<StoredSilences, BoxError> {
        let _updating = self.updating.lock().await;
        let result = update(&self.location, change).await;
        self.damage.note(&self.location, &result);
        let stored = result?;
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
        loop {
            let seen = audited::count_events::<StoredSilences>(&catalog.snapshot());
            if let Err(error) = self.refresh(catalog, writer).await {
                tracing::debug!(location = %self.location, %error, "cannot refresh the silences");
            }
            audited::wait_for_event::<StoredSilences>(catalog, seen).await;
        }
    }
}

/// Returns the item of an export with the silences of these namespaces, or of all.
pub async fn export(location: &Location<StoredSilences>, namespaces: &[String]) -> Result<Option<Value>, BoxError> {
    let mut stored = update(location, |_| Ok(())).await?;
    stored.pending_events.clear();
    let is_wanted = |it: &Silence| namespaces.is_empty() || it.namespace.iter().any(|name| namespaces.contains(name));
    stored.silences.retain(is_wanted);
    Ok((!stored.silences.is_empty()).then(|| audited::to_export(&stored)))
}

/// Adds the silences of an export that have not ended. A stored one with the same id stays.
pub async fn import(location: &Location<StoredSilences>, silences: &[Silence]) -> Result<(), BoxError> {
    let add = |stored: &mut StoredSilences| {
        for new in silences {
            if stored.silences.iter().all(|it| it.id != new.id) {
                stored.add(new, Some(true), Timestamp::now())?;
            }
        }
        Ok(())
    };
    let added = update(location, add).await.map(drop);
    added.map_err(|error| format!("cannot import the silences into {location}: {error}").into())
}

pub(crate) fn is_export(item: &Value) -> bool {
    audited::is_export::<StoredSilences>(item)
}

pub(crate) fn from_export(item: &Value) -> Result<Vec<Silence>, Invalid> {
    Ok(audited::from_export::<StoredSilences>(item)?.silences)
}
