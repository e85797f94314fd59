//! Advances escalations, judges SLAs, and keeps the status of their policies. The controller
//! `notifications` sends the reminders that result.

mod statuses;
#[cfg(test)]
mod tests;

use crate::{
    Name, Setup,
    notifications::Directory,
    runtime::{Changed, Context, Failure, Keys, Next, Problem, Reconciler, changed_incidents},
};
use opsdeck_domain::{
    access::audit::Author,
    incidents::record::{impact::with_found_severity, responses, status::closed_at},
    notifications::reminder::{self, Inputs, Policies, RECORD, ReminderRecord, Scoped, Step},
    storage::object::conditional,
};
use opsdeck_resources::{Address, Issue, Kind};
use opsdeck_store::{
    catalog::{Indexed, Mark, Snapshot},
    fixes::of_incident,
    lock,
    source::SyncState,
};
use statuses::Statuses;
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{sync::RwLock, time::timeout};

/// One write of the statuses covers the changes of this time.
const STATUS_INTERVAL: Duration = Duration::from_millis(250);
/// Channels can change without a change in the catalog.
const CHANNEL_INTERVAL: Duration = Duration::from_secs(5);

const NOT_STORED: &str = "Escalations or SLAs cannot be stored. `opsdeck rbac` prints the permissions that Opsdeck \
    needs, and the log of the server has the reason.";

/// The controller `escalations`.
#[derive(Debug, Default)]
pub(crate) struct Escalations {
    directory: Arc<Directory>,
    is_embedded: bool,
    /// The policies at the last change.
    rules: Mutex<Policies>,
    /// Each incident holds it for reading, so that none is written while its batch is counted.
    /// None while there is no policy.
    statuses: RwLock<Option<Statuses>>,
}

impl Reconciler for Escalations {
    /// The statuses hold one of these places.
    const MAX_RUNNING: usize = 9;

    /// Old data could escalate an incident that somebody has acknowledged meanwhile.
    fn is_ready(&self, context: &Context) -> bool {
        let is_known = |kind| matches!(context.sync_state(kind), SyncState::Current | SyncState::Unavailable(_));
        context.is_current(&[Kind::Issue]) && [Kind::EscalationPolicy, Kind::IncidentSLA].into_iter().all(is_known)
    }

    /// Changes only ask for a recheck, so that the timers of escalations do not wait for a storm.
    async fn follow(&self, context: &Context, snapshot: &Snapshot, changed: Changed<'_>, queue: &mut Keys) {
        let policies = self.policies(snapshot);
        let former = std::mem::replace(&mut *lock(&self.rules), policies.clone());
        let Some(changed) = changed.filter(|_| policies.has_same_rules(&former)) else {
            let is_recent = |issue: &Issue| closed_at(issue).is_none_or(|at| at >= context.responsible_since());
            let is_due =
                |issue: &Issue| (!policies.is_empty() && is_recent(issue)) || ReminderRecord::of(issue).is_unfinished();
            return queue.recheck_incidents(context, snapshot, is_due).await;
        };
        for incident in changed_incidents(changed, snapshot) {
            let is_unfinished = || {
                snapshot
                    .object::<Issue>(&incident)
                    .is_some_and(|it| ReminderRecord::of(it).is_unfinished())
            };
            if !policies.is_empty() || context.isolation.decide(&incident, is_unfinished) == Some(true) {
                queue.recheck(incident);
            }
        }
    }

    /// Makes the next write of an incident, whose change queues it again.
    async fn reconcile(&self, context: &Context, address: &Address) -> Next {
        let _not_counting = self.statuses.read().await;
        let (snapshot, Address { namespace, name, .. }) = (&context.catalog.snapshot(), address);
        let unstored = &self.directory.activity.unstored;
        let Some(issue) = snapshot.believed_issue(address) else {
            unstored.forget((namespace.clone(), name.clone()), RECORD.key);
            return Ok(None);
        };
        let now = context.now();
        let inputs = Inputs {
            policies: &self.policies(snapshot),
            requests: &of_incident(snapshot, namespace, name),
            plans: &of_incident(snapshot, namespace, name),
            joined: &responses::joined(
                issue,
                &responses::merged_into(issue, snapshot.believed_issues_with(&[Mark::Merged])),
            ),
            responsible_since: context.responsible_since(),
            silenced_until: snapshot.silences().until(issue, now),
            now,
        };
        let overlaid = snapshot
            .silences()
            .capped(with_found_severity(unstored.overlay(issue)), now);
        let Step {
            record,
            write,
            audit,
            due,
        } = reminder::next_step(&overlaid, &inputs);
        let retry_at = unstored.retry_at(issue, RECORD.key);
        let is_changed = record.is_some();
        let Some(record) = record.or_else(|| retry_at.filter(|at| *at <= now).map(|_| ReminderRecord::of(&overlaid)))
        else {
            return Ok(due.into_iter().chain(retry_at).min());
        };
        let by = Author::Controller(Name::Escalations.as_str());
        let write = write.map(|write| async move {
            match audit {
                Some(action) => (context.writer.apply(issue.clone(), by, action, write, now).await).map(drop),
                None => context.writer.write(conditional(&**issue, write.verb)).await.map(drop),
            }
        });
        let retry_at = unstored.store(context, issue, &RECORD, &record, write).await?;
        // Without a change of the Issue, only a timer starts the next step.
        let due = if is_changed && retry_at.is_some() {
            Some(now)
        } else {
            due
        };
        Ok(due.into_iter().chain(retry_at).min())
    }

    /// Writes the statuses of the policies, and then waits for the next change.
    async fn reconcile_shared(&self, context: &Context) -> Next {
        let seen = context.catalog.snapshot();
        if self.policies(&seen).is_empty() {
            *self.statuses.write().await = None;
        } else {
            let routes = self.directory.routes(&seen, context.now()).await;
            let mut statuses = self.statuses.write().await;
            let statuses = statuses.get_or_insert_with(|| Statuses::new(context));
            statuses.write(context, self, routes).await?;
        }
        let (revision, mut revisions) = (seen.revision(), context.catalog.subscribe());
        drop(seen);
        let _ = timeout(CHANNEL_INTERVAL, revisions.wait_for(|latest| *latest > revision)).await;
        Ok(Some(context.after(STATUS_INTERVAL)))
    }

    fn problem(&self, context: &Context, failures: &[&Failure]) -> Option<Problem> {
        let kept = (self.directory.activity.unstored).causes(RECORD.key, &context.catalog.snapshot());
        let kept = kept.iter().map(|cause| &**cause).filter(|_| context.may_write());
        context.unless_forbidden(NOT_STORED, &Vec::from_iter(kept.chain(failures.iter().copied())))
    }
}

impl Escalations {
    pub(crate) fn new(setup: &Setup) -> Self {
        Self {
            directory: setup.directory.clone(),
            is_embedded: setup.embedded.is_some(),
            ..Self::default()
        }
    }

    fn policies(&self, snapshot: &Snapshot) -> Policies {
        Policies {
            escalations: self.scoped(snapshot),
            slas: self.scoped(snapshot),
        }
    }

    fn scoped<K: Indexed>(&self, snapshot: &Snapshot) -> Vec<Scoped<K>> {
        let scoped = snapshot.table::<K>().iter().map(|row| Scoped {
            object: row.object.clone(),
            namespace: self.directory.installation.scope_of(row.object.namespace()),
        });
        scoped.collect()
    }
}
