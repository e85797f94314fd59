//! One audited write, with its retries after conflicts and timeouts.

use super::{ConflictRetries, UpdateError, Writable, writable::contains};
use crate::source::{Batch, Committed, Source, WriteError, kubernetes::Intent};
use jiff::Timestamp;
use opsdeck_domain::{
    access::audit::{AuditAction, AuditEntry, Author},
    storage::planned_write::PlannedWrite,
};
use opsdeck_resources::{Address, Change, Invalid, Object, Verb};
use serde_json::{Value, json};
use std::sync::Arc;

/// A trait object, so that the update is compiled for each kind, and not for each caller.
type Rule<'a, K, E> = dyn Fn(&K, Timestamp) -> Result<Option<PlannedWrite>, E> + Sync + 'a;

/// A change, with everything that its audit event needs.
pub(super) struct Operation {
    pub source: Arc<dyn Source>,
    pub by: Author,
    pub action: AuditAction,
}

impl Operation {
    pub(super) async fn update<K: Writable, E>(
        &self,
        mut object: Arc<K>,
        rule: &Rule<'_, K, E>,
    ) -> Result<Arc<K>, UpdateError<E>> {
        let mut retries = ConflictRetries::start();
        let changed_before = object.last_changed_by();
        loop {
            let now = Timestamp::now();
            let Some(plan) = rule(&object, now).map_err(UpdateError::Refused)? else {
                return Ok(object);
            };
            match self.apply(&*object, plan, now).await {
                Ok(stored) => return parse(stored).map_err(UpdateError::Unreadable),
                Err(WriteError::Conflict(_, stored)) if uid_of(&stored) != object.meta().uid.as_deref() => {
                    return Err(UpdateError::Replaced);
                }
                Err(WriteError::Conflict(_, stored)) => object = parse(*stored).map_err(UpdateError::Unreadable)?,
                Err(error) => return Err(UpdateError::Write(error)),
            }
            if !retries.try_again() {
                let changed_by = object
                    .last_changed_by()
                    .filter(|by| Some(by) != changed_before.as_ref());
                return Err(UpdateError::Contended(changed_by));
            }
        }
    }

    pub(super) async fn apply<K: Writable>(
        &self,
        object: &K,
        plan: PlannedWrite,
        now: Timestamp,
    ) -> Result<Value, WriteError> {
        let uid = object.meta().uid.as_deref();
        let stored_if_applied = |verb: &Verb, error| match (verb, error) {
            (Verb::Patch(patch) | Verb::PatchStatus(patch), WriteError::Conflict(_, stored))
                if uid_of(&stored) == uid && K::contains_patch(&stored, patch) =>
            {
                Ok(*stored)
            }
            // Finalizers keep a deleted object for a while.
            (Verb::Delete, WriteError::Conflict(_, stored))
                if uid_of(&stored) == uid && stored["metadata"]["deletionTimestamp"].is_string() =>
            {
                Ok(*stored)
            }
            (Verb::Delete, WriteError::NotFound(_)) => Ok(json!(*object)),
            (_, error) => Err(error),
        };
        self.write(object.address(), Some(object), plan, now, stored_if_applied)
            .await
    }

    pub(super) async fn create<K: Writable>(
        &self,
        address: Address,
        existing_uid: Option<String>,
        plan: PlannedWrite,
    ) -> Result<Arc<K>, UpdateError> {
        let stored_if_applied = |verb: &Verb, error| match (verb, error) {
            (Verb::Create(new), WriteError::Conflict(_, stored))
                if uid_of(&stored) != existing_uid.as_deref() && contains(&stored, new) =>
            {
                Ok(*stored)
            }
            (_, WriteError::Conflict(at, _)) => Err(WriteError::Exists(at)),
            (_, error) => Err(error),
        };
        let created = self
            .write::<K>(address, None, plan, Timestamp::now(), stored_if_applied)
            .await;
        parse(created.map_err(UpdateError::Write)?).map_err(UpdateError::Unreadable)
    }

    /// Writes the planned change and its audit event. Returns the object as stored. `before` is
    /// None if the change creates the object.
    async fn write<K: Writable>(
        &self,
        address: Address,
        before: Option<&K>,
        plan: PlannedWrite,
        now: Timestamp,
        stored_if_applied: impl Fn(&Verb, WriteError) -> Result<Value, WriteError>,
    ) -> Result<Value, WriteError> {
        let mut entry = AuditEntry {
            action: self.action,
            by: self.by.clone(),
            at: now,
            on: address.clone(),
            uid: before.and_then(|object| object.meta().uid.clone()).unwrap_or_default(),
            incident: before.and_then(K::incident).map(str::to_owned),
            details: plan.details,
            phrases: plan.phrases,
        };
        // Fixed for all attempts, so that the event is stored once.
        let suffix = format!("{:06x}", getrandom::u32().unwrap_or_default() >> 8);
        let mut first = Change {
            address: address.clone(),
            precondition: before.and_then(|object| object.meta().resource_version.clone()),
            verb: plan.verb.clone(),
        };
        let event = || entry.change(&suffix).verb;
        let journal_id = self.begin(&mut first, plan.follow_up.as_ref(), event).await?;
        let follow_up = plan.follow_up.map(|verb| Change::unconditional(address, verb));
        let follow_ups = move |stored: &Value| -> Vec<Change> {
            let object = parse::<K>(stored.clone()).ok();
            entry.uid = uid_of(stored).unwrap_or_default().to_owned();
            entry.incident = object.and_then(|object| object.incident().map(str::to_owned));
            follow_up.into_iter().chain([entry.change(&suffix)]).collect()
        };
        let batch = || Batch {
            first: first.clone(),
            then: Box::new(follow_ups.clone()),
        };
        let committed = match self.source.commit(batch()).await {
            Ok(committed) => committed,
            // After an error, the entry stays in the journal: the change may be stored.
            Err(WriteError::Timeout(_)) => {
                let stored_if_applied = |error| stored_if_applied(&plan.verb, error);
                self.commit_again(batch(), batch(), stored_if_applied).await?
            }
            Err(error) => {
                self.finish(journal_id);
                return Err(error);
            }
        };
        Ok(self.write_remaining(committed, &first.address, journal_id).await)
    }

    /// Adds the change to the journal, if the source has one. Returns the id of the entry.
    async fn begin(
        &self,
        change: &mut Change,
        follow_up: Option<&Verb>,
        event: impl Fn() -> Verb,
    ) -> Result<Option<String>, WriteError> {
        let Some((journal, Verb::Create(event))) = self.source.journal().map(|journal| (journal, event())) else {
            return Ok(None);
        };
        let intent = Intent::new(&change.verb, follow_up, event, Timestamp::now());
        journal.begin(&intent, change).await
    }

    fn finish(&self, journal_id: Option<String>) {
        if let Some((journal, id)) = self.source.journal().zip(journal_id) {
            journal.finish(id);
        }
    }

    /// Sends `retry` after a timeout. The precondition prevents a second application.
    ///
    /// `stored_if_applied` gets the error of the second attempt. It returns the stored object if
    /// the error shows that the first attempt, `original`, was successful.
    async fn commit_again(
        &self,
        original: Batch,
        retry: Batch,
        stored_if_applied: impl Fn(WriteError) -> Result<Value, WriteError>,
    ) -> Result<Committed, WriteError> {
        let timeout = WriteError::Timeout(original.first.address.clone());
        let error = match self.source.commit(retry).await {
            Ok(committed) => return Ok(committed),
            Err(WriteError::Timeout(_) | WriteError::Unavailable(_)) => return Err(timeout),
            Err(WriteError::Exists(at)) => {
                // An empty patch reads the current object.
                let read = Change {
                    verb: Verb::Patch(json!({})),
                    ..original.first
                };
                let stored = self.source.write(read).await.map_err(|_| timeout)?;
                WriteError::Conflict(at, stored.into())
            }
            Err(error) => error,
        };
        let stored = stored_if_applied(error)?;
        let remaining = (original.then)(&stored);
        Ok(Committed { stored, remaining })
    }

    /// Writes annotations and the audit event where the source has no transactions. The change
    /// itself is stored by then, so a failure is left to the journal, or else only logged.
    async fn write_remaining(&self, committed: Committed, on: &Address, journal_id: Option<String>) -> Value {
        let Committed { mut stored, remaining } = committed;
        for change in remaining {
            let is_audit_event = change.address != *on;
            match self.write_follow_up(change, &stored).await {
                Ok(updated) if !is_audit_event => stored = updated,
                // The first attempt stored the audit event, but its response was lost.
                Ok(_) | Err(WriteError::Exists(_)) => {}
                Err(error) => {
                    tracing::error!(
                        %error,
                        by = self.by.actor().name,
                        event = self.action.event_type(),
                        kind = %on.kind,
                        namespace = on.namespace,
                        name = on.name,
                        will_retry = journal_id.is_some(),
                        "change stored, but writing its {} failed",
                        if is_audit_event { "audit event" } else { "annotations" }
                    );
                    // The journal takes the audit event as the sign that all writes are done.
                    if journal_id.is_some() && (is_audit_event || error.is_outage()) {
                        return stored;
                    }
                }
            }
        }
        self.finish(journal_id);
        stored
    }

    /// Repeats a failed write once.
    async fn write_follow_up(&self, mut change: Change, stored: &Value) -> Result<Value, WriteError> {
        if !matches!(change.verb, Verb::Create(_)) {
            change.precondition = version_of(stored);
        }
        let uid = uid_of(stored);
        match self.write_despite_conflicts(&mut change, uid).await {
            result @ (Ok(_) | Err(WriteError::Conflict(..) | WriteError::Exists(_))) => result,
            Err(_) => self.write_despite_conflicts(&mut change, uid).await,
        }
    }

    /// Writes a change to the object with this uid. After a conflict, writes it again on top of the
    /// current version. Returns the conflict after the last retry, or if another object of the same
    /// name has replaced this one.
    async fn write_despite_conflicts(&self, change: &mut Change, uid: Option<&str>) -> Result<Value, WriteError> {
        let mut retries = ConflictRetries::start();
        loop {
            match self.source.write(change.clone()).await {
                Err(WriteError::Conflict(_, current)) if uid_of(&current) == uid && retries.try_again() => {
                    change.precondition = version_of(&current);
                }
                result => return result,
            }
        }
    }
}

fn parse<K: Writable>(stored: Value) -> Result<Arc<K>, Invalid> {
    let object = Object::parse(K::KIND, stored)?;
    Ok(K::of(&object).expect("parsed as this kind").clone())
}

fn uid_of(stored: &Value) -> Option<&str> {
    stored["metadata"]["uid"].as_str()
}

fn version_of(stored: &Value) -> Option<String> {
    stored["metadata"]["resourceVersion"].as_str().map(str::to_owned)
}
