//! Pods with a problem, as the rules see them.

use jiff::SignedDuration;
use opsdeck_api::Phrase;

use super::{
    event::has_reason,
    index::Index,
    lean::{Event, Pod},
    metadata::created,
    node,
    pod::{
        ContainerView, containers, failure_reason, has_restarted, is_finished, is_ready, node_name, not_ready_since,
        run_time,
    },
    workload::Workload,
};
use crate::model::{Cause, Severity, Symptom};

const RECENT_RESTART: SignedDuration = SignedDuration::from_mins(10);
/// A container is in a slow loop if it was restarted this often, after runs of at most this length.
const MIN_SLOW_LOOP_RESTARTS: i32 = 10;
/// A lack of memory returns, so fewer restarts are enough if the last one was for that reason.
const MIN_OUT_OF_MEMORY_RESTARTS: i32 = 3;
pub(crate) const MAX_SLOW_LOOP_RUN: SignedDuration = SignedDuration::from_hours(2);

/// A pod with a problem, its workload, and the other objects of the cluster.
#[derive(Debug)]
pub(crate) struct PodContext<'i, 'a> {
    pub index: &'i Index<'a>,
    pub workload: &'i Workload<'a>,
    pub pod: &'a Pod,
}

impl<'a> PodContext<'_, 'a> {
    pub(crate) fn log_rules(&self) -> crate::logs::WorkloadRules<'_> {
        self.index.cluster.log_rules.on(&self.workload.resource)
    }

    /// Creates a symptom about the workload of the pod. A problem of a pod that serves is never
    /// severe, even if the workload misses other replicas.
    pub(crate) fn symptom(&self, cause: Cause, detail: impl Into<Phrase>) -> Symptom {
        let mut severity = self.workload.severity();
        if is_ready(self.pod) {
            severity = severity.min(Severity::Medium);
        }
        Symptom::new(cause, self.workload.resource.clone(), severity, detail).since(not_ready_since(self.pod))
    }

    /// Returns the events of the pod, newest first.
    pub(crate) fn events(&self) -> impl Iterator<Item = &'a Event> {
        self.index.pod_events(self.pod).iter().copied()
    }

    /// Returns the newest event with one of the reasons.
    pub(crate) fn event(&self, reasons: &[&str]) -> Option<&'a Event> {
        self.events().find(|event| has_reason(event, reasons))
    }

    /// Returns the events with one of the reasons that still matter, newest first.
    ///
    /// A pod gets its volumes, its network and its images in this order. After a success, older
    /// failures are over.
    pub(crate) fn start_failures(&self, reasons: &[&str]) -> impl Iterator<Item = &'a Event> {
        self.events()
            .take_while(move |event| !has_reason(event, &["SuccessfulAttachVolume", "Pulling", "Pulled"]))
            .filter(move |event| has_reason(event, reasons))
    }

    pub(crate) fn containers(&self) -> impl Iterator<Item = ContainerView<'a>> {
        containers(self.pod)
    }
}

/// Returns whether a pod is unhealthy or was restarted recently.
pub(crate) fn needs_check(index: &Index<'_>, pod: &Pod) -> bool {
    let is_unhealthy = if is_finished(pod) {
        failure_reason(pod).is_some()
    } else {
        !is_ready(pod) || (has_restarted(pod) && containers(pod).any(|container| restarted_recently(index, &container)))
    };
    is_unhealthy && pod.metadata.deletion_timestamp.is_none() && !runs_on_failed_node(index, pod)
}

/// Returns whether the pod's node is not ready. The symptom about the node then covers the pod,
/// unless the pod can be the network plugin for which the node waits.
fn runs_on_failed_node(index: &Index<'_>, pod: &Pod) -> bool {
    let node = node_name(pod).and_then(|name| index.node(name));
    node.filter(|node| !node::is_ready(node)).is_some_and(|node| {
        let is_new = created(&node.metadata).is_some_and(|time| index.age(time) < node::START_TIME);
        let uses_host_network = pod.spec.as_ref().and_then(|spec| spec.host_network) == Some(true);
        is_new || node::is_being_removed(node) || !(uses_host_network && node::lacks_network(node))
    })
}

/// Returns whether a container has ended in the last ten minutes and was started again. In a slow
/// loop, the time is twice the length of the last run.
pub(crate) fn restarted_recently(index: &Index<'_>, container: &ContainerView<'_>) -> bool {
    let finished = container.last_end();
    let window = slow_loop_run(index, container).map_or(RECENT_RESTART, |run| RECENT_RESTART.max(run * 2));
    container.status.restart_count > 0 && finished.is_some_and(|finished| index.age(finished) <= window)
}

/// Returns the length of the last run of a container that has failed all through the life of its
/// pod, as one with a memory leak does.
pub(crate) fn slow_loop_run(index: &Index<'_>, container: &ContainerView<'_>) -> Option<SignedDuration> {
    let least = if container.is_out_of_memory() {
        MIN_OUT_OF_MEMORY_RESTARTS
    } else {
        MIN_SLOW_LOOP_RESTARTS
    };
    let restarts = Some(container.status.restart_count).filter(|count| *count >= least)?;
    let ended = container.terminated().filter(|ended| ended.exit_code != 0)?;
    let run = run_time(ended)?;
    let mean = index.age(container.pod.metadata.creation_timestamp.as_ref()?.0) / restarts;
    (run.max(mean) <= MAX_SLOW_LOOP_RUN).then_some(run)
}
