//! The other clients of a store that is used up. Any of them can hold what a victim lacks.

use std::collections::BTreeSet;

use opsdeck_api::{Phrase, phrase};

use crate::{
    changes::topics::Topic,
    facts::{Index, Workload, pod::is_active, stores::is_store},
    graph::errors::logged_line,
    model::{
        ResourceRef, Symptom,
        text::{has_word, names},
    },
    rules::logs::is_error_of_database,
};

const MAX_NAMED_CLIENTS: usize = 8;

/// Returns a store with several running clients, which is the workload or one of its callees.
/// If the error is that of one store, no other one counts.
pub(super) fn find<'i>(
    index: &'i Index<'_>,
    workload: &Workload<'_>,
    error: &str,
) -> Option<(ResourceRef, BTreeSet<&'i ResourceRef>)> {
    let runs = |it: &Workload<'_>| it.pods.iter().any(|pod| is_active(pod));
    let candidates = [workload.resource.clone()].into_iter().chain(index.callees(workload));
    let mut stores: Vec<_> = candidates
        .filter_map(|it| index.workload(&it))
        .filter(|it| is_store(it))
        .collect();
    let is_named = |store: &&Workload<'_>| has_word(error, &store.resource.name) || is_error_of_database(error, store);
    if stores.iter().any(is_named) {
        stores.retain(is_named);
    }
    stores.into_iter().map(|it| it.resource.clone()).find_map(|store| {
        let mut clients = index.callers(&store);
        // Another team must neither be named, nor hold back a fix by writing an address.
        clients.retain(|it| {
            it.namespace == workload.resource.namespace && **it != store && index.workload(it).is_some_and(runs)
        });
        (clients.len() > 1).then_some((store, clients))
    })
}

/// Names the clients of the shared store, if the error of a symptom tells of a shortage.
pub(super) fn describe(index: &Index<'_>, symptom: &Symptom) -> Option<Phrase> {
    let error = logged_line(symptom)?;
    if !symptom.evidence.first()?.is_from_log() || Topic::of_line(error) != Some(Topic::Capacity) {
        return None;
    }
    let (store, clients) = find(index, index.workload(&symptom.resource)?, error)?;
    let named = names(clients.iter().copied().take(MAX_NAMED_CLIENTS))?;
    Some(phrase!("{} workloads use {store}, such as {named}.", clients.len()))
}
