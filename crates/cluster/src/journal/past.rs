//! Stores the part of what one diagnosis hands to the next that must outlast a restart.

use super::{Journal, state::State};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Past, ResourceRef};
use std::{collections::BTreeMap, mem, sync::Arc};

/// Each diagnosis blames a failing revision anew. The stored time may lag by this much.
const MAX_BLAME_LAG: SignedDuration = SignedDuration::from_mins(10);
/// The kind of the record with the deploys of a namespace. No object has this kind.
const DEPLOYS: &str = "deploy history";

impl Journal {
    /// Stores the failed revisions and the deploys of the last diagnosis. After a restore, first
    /// adds the stored ones to `past`.
    pub fn share_past(&self, past: &mut Arc<Past>) {
        let state = &mut *self.lock();
        if mem::take(&mut state.has_restored_past) {
            let past = Arc::make_mut(past);
            for (object, record) in &state.records {
                if !record.failures.revisions.is_empty() {
                    past.add_failed_revisions(object.clone(), record.failures.revisions.clone());
                }
                past.deploys.merge(record.deploys.clone());
            }
        }
        store_revisions(state, past);
        store_deploys(state, past);
    }
}

fn store_revisions(state: &mut State, past: &Past) {
    let none = BTreeMap::new();
    for (object, record) in &mut state.records {
        let stored = &mut record.failures.revisions;
        let known = past.failed_revisions().get(object).unwrap_or(&none);
        let is_stored = |(name, blamed): (&String, &Timestamp)| {
            (stored.get(name)).is_some_and(|time| blamed.duration_since(*time) <= MAX_BLAME_LAG)
        };
        if known.len() != stored.len() || !known.iter().all(is_stored) {
            stored.clone_from(known);
            state.unsaved.add(object);
        }
    }
}

fn store_deploys(state: &mut State, past: &Past) {
    let present = past.deploys.by_namespace();
    let key = |namespace: &str| ResourceRef::new(DEPLOYS, namespace, "");
    let stored = state.records.range(key("")..).map(|(object, _)| object);
    let stored = stored.take_while(|it| it.kind == DEPLOYS);
    let expired: Vec<_> = stored
        .filter(|it| !present.contains_key(&*it.namespace))
        .cloned()
        .collect();
    for object in expired {
        state.records.remove(&object);
        state.unsaved.add(&object);
    }
    for (namespace, deploys) in present {
        let record = state.records.entry(key(namespace)).or_default();
        if record.deploys != deploys {
            record.deploys = deploys;
            state.unsaved.add(&key(namespace));
        }
    }
}
