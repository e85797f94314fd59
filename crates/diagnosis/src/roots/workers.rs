//! Finds the workers for which a service may wait. Neither calls the other: both use a queue.

use std::collections::BTreeSet;

use jiff::SignedDuration;
use opsdeck_api::phrase;

use super::{Root, fold::MAX_LEAD};
use crate::{
    changes::topics::Topic,
    facts::{Index, Workload, stores::runs},
    graph::{Relation, errors::logged_line},
    logs::{programs::Role, vocabulary::TERMS},
    model::{Cause, Evidence, ResourceRef, Sight, settings::words, text::has_word, time::EFFECT_TIME},
};

/// The start of a problem is known only to a few intervals.
const START_TOLERANCE: SignedDuration = SignedDuration::from_secs(15);

/// Returns the workloads that share a queue with a service whose requests wait in vain.
pub(super) fn candidates(index: &Index<'_>, problem: &Root) -> Vec<ResourceRef> {
    let can_wait = matches!(
        problem.cause,
        Cause::RequestsFail | Cause::SlowResponses | Cause::NetworkLatency | Cause::ProbeFailed
    );
    if !can_wait {
        return Vec::new();
    }
    let Some(service) = index.workload(&problem.resource) else {
        return Vec::new();
    };
    let line = logged_line(problem);
    let names_queue = line.is_some_and(|line| TERMS.handed_over.occur_in(&words(line)));
    let waits = line.is_none_or(|line| Topic::of_line(line).is_some_and(Topic::is_of_load));
    if !names_queue && !waits {
        return Vec::new();
    }
    // An error that names the broker can have made that the object of the problem.
    let mut used = inputs(index, service);
    used.insert(service.resource.clone());
    let is_broker = |object: &ResourceRef| index.workload(object).is_some_and(|it| runs(it, Role::Broker));
    // A database can be the queue, and a Secret can have its address. Only the error tells that.
    used.retain(|object| names_queue || is_broker(object));
    let readers = used.iter().flat_map(|object| index.users(object, Relation::Reads));
    let callers = used.iter().flat_map(|object| index.callers(object));
    let sharing: BTreeSet<&ResourceRef> = readers.chain(callers).collect();
    let callees = index.callees(service);
    let neighbors = index.workloads_in(&service.resource.namespace);
    let others =
        neighbors.filter(|it| it.is_running() && it.resource != service.resource && !callees.contains(&it.resource));
    let workers = others.filter(|it| {
        let is_named = names_queue && line.is_some_and(|line| has_word(line, &it.resource.name));
        is_named || (sharing.contains(&it.resource) && !serves_requests(index, it))
    });
    workers.map(|worker| worker.resource.clone()).collect()
}

/// Returns the candidates that the error of a service names.
pub(super) fn named(index: &Index<'_>, problem: &Root) -> Vec<ResourceRef> {
    let mut workers = candidates(index, problem);
    workers.retain(|worker| logged_line(problem).is_some_and(|line| has_word(line, &worker.name)));
    workers
}

/// Returns whether the problem of a worker has stopped its work in time to explain another one.
pub(super) fn explains(index: &Index<'_>, worker: &Root, problem: &Root) -> bool {
    let Some(workload) = index.workload(&worker.resource) else {
        return false;
    };
    // A worker without a probe is ready between its crashes.
    let crashes = worker.cause.info().seen.contains(&Sight::Crashing) && worker.first_failure.is_some();
    let delay = problem
        .start()
        .zip(worker.start())
        .map(|(own, other)| own.duration_since(other));
    (workload.ready == 0 || crashes) && delay.is_none_or(|delay| (-MAX_LEAD..=EFFECT_TIME).contains(&delay))
}

/// Names the ready worker whose log has ended with an exception before a service began to wait.
pub(super) fn name_stalled(index: &Index<'_>, problem: &mut Root) {
    let start = problem.start().unwrap_or(index.now);
    let mut workers = candidates(index, problem);
    workers.retain(|it| index.workload(it).is_some_and(Workload::has_all_replicas));
    let stalled = workers.into_iter().find_map(|worker| {
        let mut containers = index.cluster.log_counts.containers(&worker);
        let exception = containers.find_map(|(_, counts)| counts.exception_before_silence())?;
        let is_timely = (-START_TOLERANCE..=EFFECT_TIME).contains(&start.duration_since(exception.time));
        is_timely.then(|| Evidence::log(worker.clone(), exception.example.clone()).at(Some(exception.time)))
    });
    let Some(line) = stalled else {
        return;
    };
    let symptom = &mut problem.symptom;
    let sentence = phrase!("{} is ready, but has logged no work since an exception.", line.object);
    symptom.detail = phrase!("{} {sentence}", symptom.detail.trim_end());
    symptom.evidence.insert(symptom.evidence.len().min(1), line);
}

/// Returns what a workload calls, and the Secrets and ConfigMaps that it reads.
fn inputs(index: &Index<'_>, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
    let edges = [Relation::Calls, Relation::Reads].map(|relation| index.needs(&workload.resource, relation));
    let objects = edges.into_iter().flatten().map(|edge| edge.to);
    objects.chain(index.callees(workload)).collect()
}

/// A worker can have a Service for its metrics, but nothing calls it.
fn serves_requests(index: &Index<'_>, workload: &Workload<'_>) -> bool {
    let mut services = index.users(&workload.resource, Relation::Selects).iter();
    services.any(|service| !index.users(service, Relation::RoutesTo).is_empty())
        || !index.callers(&workload.resource).is_empty()
}
