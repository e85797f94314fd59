//! The users of a shared thing that speak for and against its failure.

use std::collections::BTreeSet;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;

use super::fold::MAX_LEAD;
use crate::{
    changes::releases::fails_after_own_change,
    facts::{
        Index, Workload,
        event::event_message,
        metadata::created,
        node,
        pod::{is_starting, started_at},
    },
    graph::{Relation, errors},
    model::{Infrastructure, ResourceRef},
};

pub(super) struct Witnesses {
    pub failing: BTreeSet<ResourceRef>,
    /// The number of users that work.
    pub healthy: usize,
}

impl Witnesses {
    pub(super) fn new(
        index: &Index<'_>,
        thing: &ResourceRef,
        since: Timestamp,
        failing: BTreeSet<ResourceRef>,
    ) -> Self {
        let others = |relation| {
            index
                .users(thing, relation)
                .iter()
                .filter(|user| !failing.contains(user))
        };
        let workloads = |relation| others(relation).filter_map(|user| index.workload(user));
        let has_pulled = |pod: &&Pod| {
            let mut events = index.pod_events(pod).iter();
            let is_new = created(&pod.metadata) >= Some(since) && started_at(pod).is_some();
            is_new && !events.any(|event| event_message(event).contains("already present on machine"))
        };
        let healthy = match Infrastructure::of(thing) {
            Some(Infrastructure::Zone | Infrastructure::NodePool) => others(Relation::BelongsTo)
                .filter(|user| index.node(&user.name).is_some_and(node::is_ready))
                .count(),
            Some(Infrastructure::Registry) => workloads(Relation::PullsFrom)
                .filter(|user| user.pods.iter().any(has_pulled))
                .count(),
            Some(Infrastructure::Host) | None => workloads(Relation::Calls)
                .filter(|user| user.is_running() && user.has_all_replicas() && !has_new_errors(index, user, since))
                .count(),
        };
        Self { failing, healthy }
    }

    pub(super) fn most_fail(&self) -> bool {
        self.failing.len() > self.healthy
    }
}

/// A ready workload that has begun to log errors does not show that its server works.
fn has_new_errors(index: &Index<'_>, user: &Workload<'_>, since: Timestamp) -> bool {
    let containers = index.cluster.log_counts.containers(&user.resource);
    let mut errors = containers.flat_map(|(_, it)| it.patterns.values());
    errors.any(|it| since.duration_since(it.time) <= MAX_LEAD && it.goes_on(it.time..index.now, 1))
}

/// Returns the workloads whose sampled logs keep naming a thing in errors, each with the time of
/// the first one. They are known before the errors are enough for a symptom.
pub(super) fn in_logs<'i>(index: &'i Index<'_>, thing: &ResourceRef) -> Vec<(Timestamp, &'i ResourceRef)> {
    let counts = &index.cluster.log_counts;
    let workloads = counts
        .naming(&thing.name)
        .filter_map(|resource| index.workload(resource));
    let found = workloads.filter_map(|workload| {
        let errors = counts
            .containers(&workload.resource)
            .flat_map(|(_, it)| it.patterns.values());
        let mut present = errors.filter(|it| it.example.contains(&thing.name) && it.goes_on(it.time..index.now, 1));
        let error = present.find(|it| errors::target(index, workload, &it.example).as_ref() == Some(thing))?;
        Some((error.time, &workload.resource))
    });
    found.collect()
}

/// Returns whether a client of a server has begun to fail just after a change of its own.
pub(super) fn follows_own_change(index: &Index<'_>, thing: &ResourceRef, user: &ResourceRef, start: Timestamp) -> bool {
    // Only a new pod pulls an image, so each witness against a registry has just changed.
    let is_server = thing.kind == "Service" || errors::is_host(thing);
    is_server && fails_after_own_change(index, user, start)
}

/// Returns whether a Service should have pods, and has none that is ready or starting.
pub(super) fn is_down(index: &Index<'_>, thing: &ResourceRef) -> bool {
    let backends = index.needs(thing, Relation::Selects);
    let workloads = || backends.iter().filter_map(|edge| index.workload(&edge.to));
    workloads().any(|it| it.is_running())
        && workloads().all(|it| it.ready == 0 && !it.pods.iter().any(|pod| is_starting(pod)))
}
