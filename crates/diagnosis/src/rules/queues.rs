//! Runs that wait for their turn, as they do with Kueue, Volcano or YuniKorn.

use jiff::{SignedDuration, Timestamp};

use super::scheduling::usable_nodes;
use crate::{
    facts::{
        Index, PodContext,
        event::event_message,
        metadata::controller,
        pod::{condition, is_working, node_name, not_ready_since, runs_to_completion, scheduler_name},
    },
    logs::vocabulary::TERMS,
    model::{Cause, Symptom, settings::words, text::has_any, time::after},
};

/// A queue that has not reached a run in this time is stuck.
pub(super) const MAX_QUEUE_TIME: SignedDuration = SignedDuration::from_hours(24);

/// Returns whether a message says that work waits in a queue that will reach it.
pub(super) fn tells_of_queue(message: &str) -> bool {
    TERMS.queued.occur_in(&own_words(message)) && !TERMS.dead_end.occur_in(&words(message))
}

/// Returns the words of a message without the taints, which a scheduler quotes in braces.
fn own_words(message: &str) -> Vec<String> {
    message.split(['{', '}']).step_by(2).flat_map(words).collect()
}

/// Returns whether a run waits for a lock while another run of its kind works, and has not done so
/// for too long.
pub(super) fn waits_for_lock(index: &Index<'_>, symptom: &Symptom) -> bool {
    let is_young = symptom.since.is_some_and(|since| index.age(since) < MAX_QUEUE_TIME);
    if symptom.cause != Cause::ResourceStuck || !is_young {
        return false;
    }
    let names_lock = symptom.evidence.iter().any(|fact| {
        let words = words(&fact.text);
        has_any(&words, "waiting|waits") && TERMS.locks.occur_in(&words) && !TERMS.dead_end.occur_in(&words)
    });
    let mut runs = symptom.affected.iter().chain([&symptom.resource]);
    names_lock
        && runs.any(|run| {
            let (kind, namespace, name) = run.key();
            let mut pods = index.workloads_in(namespace).flat_map(|workload| &workload.pods);
            pods.any(|pod| {
                let owner = controller(&pod.metadata);
                is_working(pod) && owner.is_some_and(|owner| owner.kind == kind && owner.name != name)
            })
        })
}

/// Returns whether a pod waits for its turn, and has not done so for too long.
pub(super) fn is_queued(pod: &PodContext<'_, '_>) -> bool {
    deadline(pod).is_some_and(|deadline| pod.index.now < deadline)
}

/// Returns the time by which a queue must have admitted a pod. None if the pod is in no queue.
pub(super) fn deadline(pod: &PodContext<'_, '_>) -> Option<Timestamp> {
    if node_name(pod.pod).is_some() || !runs_to_completion(pod.pod) || !is_held_back(pod) {
        return None;
    }
    Some(after(not_ready_since(pod.pod)?, MAX_QUEUE_TIME))
}

fn is_held_back(pod: &PodContext<'_, '_>) -> bool {
    let scheduled = condition(pod.pod, "PodScheduled");
    let mut gates = pod
        .pod
        .spec
        .iter()
        .flat_map(|spec| spec.scheduling_gates.iter().flatten());
    if gates.next().is_some() || scheduled.is_some_and(|it| it.reason.as_deref() == Some("SchedulingGated")) {
        return true;
    }
    let in_status = scheduled.and_then(|it| it.message.as_deref());
    let Some(message) = in_status.or_else(|| pod.events().next().map(event_message)) else {
        return false;
    };
    if tells_of_queue(message) {
        return true;
    }
    !TERMS.dead_end.occur_in(&words(message)) && follows_other_runs(pod, &own_words(message))
}

/// Returns whether a pod gets room when runs of its own Job or earlier groups end. `reason` has the
/// words of the scheduler.
fn follows_other_runs(pod: &PodContext<'_, '_>, reason: &[String]) -> bool {
    let waits_as_group = TERMS.pod_groups.occur_in(reason);
    // The pods of a group wait for each other, so only those of a Job take turns.
    if pod.workload.is_batch() && pod.workload.pods.iter().any(|other| is_working(other)) {
        return waits_as_group || TERMS.no_room.occur_in(reason);
    }
    // The name of a scheduler shows no queue, because providers rename the ordinary one.
    waits_as_group && pod.index.has_working_pod_of(scheduler_name(pod.pod)) && !usable_nodes(pod).is_empty()
}
