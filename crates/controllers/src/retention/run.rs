//! One run: deletes a limited number of objects at a limited rate, and records that.

use super::objects::has_open_work;
use crate::runtime::is_outdated;
use jiff::Timestamp;
use opsdeck_domain::maintenance::retention::{self, Counts, Periods, Removal, Subject};
use opsdeck_resources::{Change, Kind, Verb, audit_event::Actor};
use opsdeck_store::{catalog::Catalog, source::WriteError, writer::Writer};
use std::{collections::BTreeSet, time::Duration};
use tokio::time::sleep;

/// The pause after each write. It leaves the store to other writes, and limits the changes that
/// event streams and controllers get to 50 per second.
const PAUSE: Duration = Duration::from_millis(20);
/// A run ends after this many objects, so that its decision is recent and its audit event is soon
/// written.
pub(super) const MAX_OBJECTS: usize = 1000;

#[derive(Debug)]
pub struct Run<'a> {
    pub catalog: &'a Catalog,
    pub writer: &'a Writer,
    pub periods: Periods,
    /// The author and the namespace of the audit event.
    pub actor: Actor,
    pub namespace: &'a str,
}

#[derive(Debug, Default)]
pub struct Outcome {
    pub deleted: Counts,
    /// The run has ended at its limit.
    pub has_more: bool,
    /// The first error. An object that was changed meanwhile is none.
    pub error: Option<WriteError>,
}

impl Run<'_> {
    /// An object that cannot be deleted does not stop the other incidents and events.
    pub async fn delete(&self, due: Vec<Removal>, clock: impl Fn() -> Timestamp) -> Outcome {
        let (mut outcome, mut needs_event) = (Outcome::default(), false);
        // Without this, missing permissions would cause one refused request for each due object.
        let mut forbidden = BTreeSet::<(Kind, String)>::new();
        let place = |change: &Change| (change.address.kind, change.address.namespace.clone());
        'run: for removal in due {
            if outcome.deleted.values().sum::<usize>() >= MAX_OBJECTS {
                outcome.has_more = true;
                break;
            }
            let is_forbidden = removal.changes.iter().any(|change| forbidden.contains(&place(change)));
            if is_forbidden || self.has_new_work(&removal.subject) {
                continue;
            }
            let mut has_deleted = false;
            for change in &removal.changes {
                match self.write(change.clone()).await {
                    Ok(()) if !matches!(change.verb, Verb::Delete) => continue,
                    Ok(()) => {}
                    // The garbage collector of the cluster has deleted the object with its owner.
                    Err(WriteError::NotFound(_)) if has_deleted => {}
                    Err(error) if is_outdated(&error) => continue 'run,
                    Err(error) => {
                        let is_outage = error.is_outage();
                        forbidden.extend(matches!(error, WriteError::ForbiddenByCluster(_)).then(|| place(change)));
                        outcome.error.get_or_insert(error);
                        if is_outage { break 'run } else { continue 'run }
                    }
                }
                *outcome.deleted.entry(change.address.kind).or_default() += 1;
                has_deleted = true;
                needs_event |= removal.subject != Subject::RunEvent;
            }
        }
        if needs_event {
            let (actor, now) = (self.actor.clone(), clock());
            let event = retention::run_event(&outcome.deleted, self.periods, actor, self.namespace, now);
            outcome.error = outcome.error.or(self.writer.write(event).await.err());
        }
        outcome
    }

    /// An undo that is requested after the decision does not change the version of the Issue.
    fn has_new_work(&self, subject: &Subject) -> bool {
        matches!(subject, Subject::Incident(it) if has_open_work(&self.catalog.snapshot(), &it.namespace, &it.name))
    }

    async fn write(&self, change: Change) -> Result<(), WriteError> {
        let address = change.address.clone();
        let written = self.writer.write(change).await;
        sleep(PAUSE).await;
        let Some(release) = retention::release(&address, &written?) else {
            return Ok(());
        };
        match self.writer.write(release).await {
            // The operator has removed its finalizer, or the next run does.
            Err(error) if is_outdated(&error) => Ok(()),
            result => result.map(drop),
        }
    }
}
