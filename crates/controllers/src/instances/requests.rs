//! The requests of one reconciliation. Each write checks the authority, and is noted for the audit.

use crate::{
    Name,
    runtime::{Context, is_outdated},
};
use opsdeck_api::{Phrase, Phrases, phrase};
use opsdeck_cluster::instances::{InstanceCluster, ObjectKey, RequestError, Watches, Write};
use opsdeck_domain::{
    access::audit::{AuditAction, AuditEntry, Author},
    formats::text::shorten,
    masking,
};
use opsdeck_instances::{InstanceName, ObjectKind, Problem};
use opsdeck_resources::{Change, Instance, Typed as _};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const MAX_REFUSAL_CHARS: usize = 600;

#[derive(Debug)]
pub(super) enum Failure {
    /// An object or the leader has changed, so the reconciliation must start again.
    Outdated,
    /// The request has no result. Nothing may be concluded from it.
    Unavailable(String),
    /// Goes into the condition of the Instance.
    Refused(Problem),
}

#[derive(Debug)]
pub(super) struct Requests<'a> {
    pub context: &'a Context,
    pub watches: &'a Watches,
    pub instance: &'a InstanceName,
    cluster: &'a InstanceCluster,
    /// The changed objects, by the detail of the audit event.
    changes: BTreeMap<&'static str, BTreeSet<String>>,
}

impl<'a> Requests<'a> {
    pub(super) fn new(
        context: &'a Context,
        cluster: &'a InstanceCluster,
        watches: &'a Watches,
        instance: &'a InstanceName,
    ) -> Self {
        watches.unfollow_all(instance);
        Self {
            context,
            watches,
            instance,
            cluster,
            changes: BTreeMap::new(),
        }
    }

    /// Reads an object. Its next change reconciles the Instance again.
    pub(super) async fn read<T: DeserializeOwned>(&self, key: &ObjectKey) -> Result<Option<T>, Failure> {
        self.watches.follow(self.instance, key);
        let read = self.cluster.get(key).await;
        read.map_err(|error| Failure::Unavailable(format!("cannot read {key}: {error}")))
    }

    pub(super) async fn foreign_bindings(&self) -> Result<Vec<ObjectKey>, Failure> {
        let listed = self.cluster.foreign_bindings(self.instance).await;
        listed.map_err(|error| Failure::Unavailable(format!("cannot list the bindings: {error}")))
    }

    pub(super) async fn write(&mut self, key: &ObjectKey, write: Write) -> Result<Value, Failure> {
        if !self.context.may_write() {
            return Err(Failure::Outdated);
        }
        let change = match &write {
            Write::Create(_) | Write::Apply(_, None) => "created",
            Write::Apply(..) | Write::Patch(..) => "updated",
            Write::Delete(_) => "deleted",
        };
        let is_monitor = key.resource == ObjectKind::ServiceMonitor.into();
        match self.cluster.write(key, write).await {
            Ok(stored) => {
                self.changes.entry(change).or_default().insert(key.to_string());
                Ok(stored)
            }
            Err(RequestError::NotFound(_)) if change == "created" && is_monitor => Err(refused(
                "KindNotInstalled",
                "The cluster has no ServiceMonitor CRD. Install the Prometheus operator, or remove the annotation \
                 opsdeck.io/service-monitor.",
            )),
            Err(RequestError::NotFound(_)) if change != "created" => Err(Failure::Outdated),
            Err(RequestError::Conflict) => Err(Failure::Outdated),
            // An admin has withdrawn the permission, or has never given it for the operator's
            // binding.
            Err(RequestError::Refused(_)) if change == "deleted" && key.namespace != self.instance.namespace => {
                let message = phrase!(
                    "Opsdeck may not delete {key}, so the watcher keeps these rights. An admin can: `{}`.",
                    key.delete_command()
                );
                Err(refused("WriteRefused", message))
            }
            Err(RequestError::Refused(cause) | RequestError::NotFound(cause)) => {
                let cause = shorten(&masking::text(&cause), MAX_REFUSAL_CHARS);
                let message = match change {
                    "created" => phrase!("{key} cannot be created: {cause}"),
                    "updated" => phrase!("{key} cannot be updated: {cause}"),
                    _ => phrase!("{key} cannot be deleted: {cause}"),
                };
                Err(refused("WriteRefused", message))
            }
            Err(RequestError::Unavailable(cause)) => Err(Failure::Unavailable(format!("cannot write {key}: {cause}"))),
        }
    }

    /// Writes the metadata or the status of the Instance, and returns the stored Instance.
    pub(super) async fn write_instance(&self, change: Change) -> Result<Instance, Failure> {
        match self.context.writer.write(change).await {
            Ok(stored) => Instance::from_value(&stored).map_err(|_| Failure::Outdated),
            Err(error) if is_outdated(&error) || !self.context.may_write() => Err(Failure::Outdated),
            Err(error) => Err(Failure::Unavailable(format!("cannot write the Instance: {error}"))),
        }
    }

    /// Writes one audit event for the changed objects. Returns whether there are any.
    pub(super) async fn audit(self, instance: &Instance) -> bool {
        if self.changes.is_empty() {
            return false;
        }
        let detail =
            |(change, objects): (&str, BTreeSet<String>)| (change.to_owned(), Vec::from_iter(objects).join(", "));
        let entry = AuditEntry {
            phrases: Phrases::default(),
            action: AuditAction::InstanceApplied,
            by: Author::Controller(Name::Instances.as_str()),
            at: self.context.now(),
            on: instance.address(),
            uid: instance.meta().uid.clone().unwrap_or_default(),
            incident: None,
            details: self.changes.into_iter().map(detail).collect(),
        };
        tracing::info!(instance = %self.instance, changes = ?entry.details, "objects of an Instance were changed");
        let suffix: String = entry.uid.chars().take_while(char::is_ascii_alphanumeric).collect();
        if let Err(error) = self.context.writer.write(entry.change(&suffix)).await {
            tracing::warn!(instance = %self.instance, %error, "failed to write an audit event");
        }
        true
    }
}

pub(super) fn refused(reason: &'static str, message: impl Into<Phrase>) -> Failure {
    Failure::Refused(Problem::new(reason, message))
}

/// Adds a refusal to `problems`, and returns None for it. Other failures end the reconciliation.
pub(super) fn note<T>(result: Result<T, Failure>, problems: &mut Vec<Problem>) -> Result<Option<T>, Failure> {
    match result {
        Err(Failure::Refused(problem)) => {
            problems.push(problem);
            Ok(None)
        }
        result => result.map(Some),
    }
}
