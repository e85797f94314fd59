//! Stores the saved log rules where only Opsdeck can write, and copies them into the catalog.

use crate::{
    audited::{self, Audited, Damage, update, write_event},
    catalog::Catalog,
    document::{Document, Location},
    source::BoxError,
    writer::Writer,
};
use opsdeck_api::log_rule::LogRule;
use opsdeck_domain::incidents::evidence::log_rules::{
    SavedRules, check,
    stored::{DELETED_EVENT, Refusal, SAVED_EVENT, StoredRules},
};
use opsdeck_resources::Invalid;
use serde_json::Value;

/// The name of the file beside the embedded store, and of the entry of the Secret.
pub const FILE: &str = "log-rules.json";

#[derive(Debug, Default)]
pub struct RuleStore {
    location: Location<StoredRules>,
    damage: Damage,
    /// The rules in the catalog. The lock keeps an earlier read from replacing a later write.
    copied: tokio::sync::Mutex<Vec<LogRule>>,
}

impl Document for StoredRules {
    const ENTRY: &str = FILE;
}

impl Audited for StoredRules {
    type Refusal = Refusal;
    const EVENTS: &[&str] = &[SAVED_EVENT, DELETED_EVENT];
    const EXPORT_NAME: &str = "opsdeck-log-rules";

    fn check_release(&self) -> Result<(), Refusal> {
        self.check_version()
    }
}

impl RuleStore {
    /// Reads the rules for the first time, so that the first diagnosis has them.
    pub async fn load(location: Location<StoredRules>, catalog: &Catalog) -> Self {
        let store = Self {
            location,
            damage: Damage::default(),
            copied: tokio::sync::Mutex::default(),
        };
        if let Err(error) = store.update(catalog, |_| Ok(())).await {
            tracing::warn!(location = %store.location, %error, "cannot read the saved log rules");
        }
        store
    }

    pub fn is_damaged(&self) -> bool {
        self.damage.is_found()
    }

    /// Stores a change, and updates the catalog. The error can be a [`Refusal`].
    pub async fn update(
        &self,
        catalog: &Catalog,
        change: impl Fn(&mut StoredRules) -> Result<(), Refusal> + Sync,
    ) -> Result<StoredRules, BoxError> {
        let mut copied = self.copied.lock().await;
        let result = update(&self.location, change).await;
        self.damage.note(&self.location, &result);
        let stored = result?;
        if *copied != stored.rules {
            copied.clone_from(&stored.rules);
            catalog.set_log_rules(SavedRules::new(stored.rules.clone()));
        }
        Ok(stored)
    }

    /// Reads the rules, and writes the audit events that wait.
    pub async fn refresh(&self, catalog: &Catalog, writer: &Writer) -> Result<(), BoxError> {
        for event in self.update(catalog, |_| Ok(())).await?.pending_events {
            write_event(&event, catalog, writer).await?;
            let remove = |stored: &mut StoredRules| {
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
            let seen = audited::count_events::<StoredRules>(&catalog.snapshot());
            if let Err(error) = self.refresh(catalog, writer).await {
                tracing::debug!(location = %self.location, %error, "cannot refresh the saved log rules");
            }
            audited::wait_for_event::<StoredRules>(catalog, seen).await;
        }
    }
}

/// Returns the item of an export with the rules of these namespaces, or of all.
pub async fn export(location: &Location<StoredRules>, namespaces: &[String]) -> Result<Option<Value>, BoxError> {
    let mut stored = update(location, |_| Ok(())).await?;
    stored.pending_events.clear();
    let is_wanted = |it: &LogRule| namespaces.is_empty() || namespaces.iter().any(|name| name == it.namespace());
    stored.rules.retain(is_wanted);
    Ok((!stored.rules.is_empty()).then(|| audited::to_export(&stored)))
}

/// Adds the rules of an export. A stored one with the same id stays.
pub async fn import(location: &Location<StoredRules>, rules: &[LogRule]) -> Result<(), BoxError> {
    let add = |stored: &mut StoredRules| {
        for new in rules {
            if stored.rules.iter().all(|it| it.id != new.id) {
                stored.add(new)?;
            }
        }
        Ok(())
    };
    let added = update(location, add).await.map(drop);
    added.map_err(|error| format!("cannot import the log rules into {location}: {error}").into())
}

pub(crate) fn is_export(item: &Value) -> bool {
    audited::is_export::<StoredRules>(item)
}

pub(crate) fn from_export(item: &Value) -> Result<Vec<LogRule>, Invalid> {
    let rules = audited::from_export::<StoredRules>(item)?.rules;
    rules.iter().try_for_each(check)?;
    Ok(rules)
}
