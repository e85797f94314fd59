//! Decides about the objects for which the catalog has no room, by reading a few at a time.

use super::{objects::decide_with, run::MAX_OBJECTS};
use jiff::Timestamp;
use opsdeck_domain::maintenance::retention::{Decision, Periods, Removal};
use opsdeck_resources::{Address, Object};
use opsdeck_store::{
    catalog::{Claim, Snapshot},
    source::{BoxError, Source, WriteError},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    sync::Arc,
};
use tokio::task::spawn_blocking;

const BATCH_BYTES: usize = 4 << 20;
/// The objects of an incident are read together. A larger one is left to `opsdeck prune`.
const MAX_INCIDENT_BYTES: usize = 64 << 20;

/// Returns what is due, with more ignored objects than one run deletes if there are so many.
pub async fn decide_with_ignored(
    periods: Periods,
    snapshot: Arc<Snapshot>,
    source: &dyn Source,
    now: Timestamp,
) -> Result<Decision, BoxError> {
    let claims = Arc::new(snapshot.unmet_claims());
    let decide = |read: Vec<Object>| {
        let (snapshot, claims) = (snapshot.clone(), claims.clone());
        spawn_blocking(move || decide_with(periods, &snapshot, &claims, &read, now))
    };
    let mut decision = decide(Vec::new()).await?;
    let first_address = |removal: &Removal| removal.changes.first().map(|change| change.address.clone());
    let mut known = BTreeSet::from_iter(decision.due.iter().map(first_address));
    // Ignored objects go first, so that a backlog in the catalog does not prolong their warning.
    let mut due = Vec::new();
    for batch in batches(mem::take(&mut decision.unread), &claims) {
        // The further removal tells the run that it must continue soon.
        if due.len() > MAX_OBJECTS {
            break;
        }
        let mut read = Vec::new();
        for address in batch {
            match source.read(address).await {
                Ok(object) => read.push(object),
                // Its incident stays until the next run.
                Err(WriteError::NotFound(_) | WriteError::Invalid { .. } | WriteError::Damaged(..)) => {}
                Err(error) => return Err(error.into()),
            }
        }
        let found = decide(read).await?.due.into_iter();
        due.extend(found.filter(|removal| known.insert(first_address(removal))));
    }
    due.append(&mut decision.due);
    Ok(Decision { due, ..decision })
}

/// Joins groups of objects, and never splits one.
fn batches(groups: Vec<Vec<Address>>, claims: &BTreeMap<Address, Claim>) -> Vec<Vec<Address>> {
    let (mut batches, mut batch, mut batch_bytes) = (Vec::new(), Vec::new(), 0);
    for group in groups {
        let bytes: usize = group.iter().filter_map(|at| claims.get(at)).map(|it| it.bytes).sum();
        if bytes > MAX_INCIDENT_BYTES {
            continue;
        }
        batch.extend(group);
        batch_bytes += bytes;
        if batch_bytes >= BATCH_BYTES {
            batches.push(mem::take(&mut batch));
            batch_bytes = 0;
        }
    }
    batches.extend((!batch.is_empty()).then_some(batch));
    batches
}
