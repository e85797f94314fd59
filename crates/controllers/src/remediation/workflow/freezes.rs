//! The settings of fixes, and the freeze.

use super::{FixError, Workflow, refuse};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    fix::{FixSettings, Freeze},
    phrase,
};
use opsdeck_cluster::lease::LEASE_DURATION;
use opsdeck_domain::{fixes::mirror::freeze_event, incidents::evidence::redaction};
use opsdeck_resources::Invalid;
use opsdeck_store::{fixes::Control, source::WriteError};
use std::{collections::BTreeSet, time::Duration};
use tokio::time::{sleep, timeout};

const ACKNOWLEDGEMENT_INTERVAL: Duration = Duration::from_millis(100);
const NAMESPACE_TIMEOUT: Duration = Duration::from_secs(1);
/// All freezes are stored in one Secret.
const MAX_FREEZES: usize = 100;
/// The people whose freezes of one scope are kept. The audit log has the earlier ones.
const MAX_FREEZES_PER_SCOPE: usize = 5;

impl Workflow<'_> {
    pub fn settings(&self) -> FixSettings {
        let settings = &self.store.settings;
        let settings = FixSettings {
            notice: self.why_off(),
            freezes_hidden: self.store.freeze_copy.as_ref().is_some_and(|copy| copy.is_missing()),
            rights: settings.rights.name().into(),
            namespaces: settings.namespaces.clone(),
            mode: settings.mode.as_str().into(),
            soak_seconds: settings.times.soak.as_secs(),
            max_automatic_per_hour: settings.max_automatic_per_hour,
            freezes: self.store.control().unwrap_or_default().freezes,
        };
        redaction::fix_settings(settings, &self.scope)
    }

    /// Returns when the leader has acknowledged that no write is in progress. `confirm` can stop
    /// a valid freeze.
    pub async fn freeze<E: From<FixError>>(
        &self,
        freeze: Freeze,
        confirm: impl FnOnce() -> Result<(), E>,
    ) -> Result<(), E> {
        refuse(self.store.off_reason)?;
        if let Some(namespace) = &freeze.namespace
            && let Some(reason) = self.why_not_freezable(namespace).await
        {
            return Err(FixError::from(Invalid::new("namespace", reason)).into());
        }
        confirm()?;
        let serial = self.store_freeze(&freeze, true).await?.serial;
        if self.store.changes_workloads() && self.why_off().is_none() {
            let acknowledged = async {
                while !(self.store.refresh().await).is_ok_and(|control| control.acknowledged >= serial) {
                    sleep(ACKNOWLEDGEMENT_INTERVAL).await;
                }
            };
            // A leader that does not respond for this long has lost its Lease.
            let _ = timeout(LEASE_DURATION, acknowledged).await;
        }
        Ok(())
    }

    pub async fn unfreeze(&self, freeze: Freeze) -> Result<(), FixError> {
        refuse(self.store.off_reason)?;
        let control = self.store.refresh().await.map_err(WriteError::Unavailable)?;
        if !control.freezes.iter().any(|other| other.namespace == freeze.namespace) {
            let scope = freeze.namespace.map(|name| phrase!("the namespace {name}"));
            let scope = scope.unwrap_or_else(|| phrase!("the whole cluster"));
            return Err(FixError::NothingToUndo(phrase!("there is no freeze of {scope}")));
        }
        self.store_freeze(&freeze, false).await.map(drop)
    }

    async fn why_not_freezable(&self, name: &String) -> Option<Phrase> {
        let (known, watched) = (self.store.control().unwrap_or_default().freezes, &self.store.watched);
        let mut others = BTreeSet::from_iter(known.iter().map(|other| other.namespace.as_ref()));
        others.remove(&Some(name));
        if others.len() >= MAX_FREEZES {
            return Some(
                "too many namespaces are frozen; freeze the cluster instead, or ask an operator of the cluster".into(),
            );
        }
        // With a list of namespaces, the cluster does not tell whether another one exists.
        if !watched.is_empty() && !watched.contains(name) && *name != self.store.settings.own_namespace {
            return Some(phrase!("Opsdeck does not watch the namespace {name}; check its name"));
        }
        // A freeze is urgent, so it does not wait long, and counts if the cluster does not tell.
        let is_missing = timeout(NAMESPACE_TIMEOUT, self.executor?.lacks_namespace(name)).await == Ok(true);
        is_missing.then(|| phrase!("there is no namespace {name}; check its name"))
    }

    async fn store_freeze(&self, freeze: &Freeze, is_frozen: bool) -> Result<Control, FixError> {
        let by = self.caller.clone();
        let event = freeze_event(freeze, by, is_frozen, self.snapshot().own_namespace(), Timestamp::now());
        let change = |control: &mut Control| {
            control.add_event(&event);
            if is_frozen {
                add(&mut control.freezes, freeze);
                control.serial += 1;
            } else {
                control.freezes.retain(|other| other.namespace != freeze.namespace);
            }
        };
        let control = self
            .store
            .change_control(change)
            .await
            .map_err(WriteError::Unavailable)?;
        self.store.copy_freezes().await;
        if let Err(error) = self.store.write_pending_events(self.writer).await {
            tracing::error!(%error, by = freeze.by, is_frozen, "freeze stored, but writing its audit event failed");
        }
        Ok(control)
    }
}

/// Replaces the freeze that the same person has set for the scope, and keeps those of others.
fn add(freezes: &mut Vec<Freeze>, new: &Freeze) {
    let has_scope = |other: &Freeze| other.namespace == new.namespace;
    freezes.retain(|other| !has_scope(other) || other.by != new.by);
    let of_scope = freezes.iter().filter(|other| has_scope(other)).count();
    if (of_scope >= MAX_FREEZES_PER_SCOPE || freezes.len() >= MAX_FREEZES)
        && let Some(oldest) = freezes.iter().position(has_scope)
    {
        freezes.remove(oldest);
    }
    freezes.push(new.clone());
}
