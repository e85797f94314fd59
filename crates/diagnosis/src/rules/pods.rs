//! Finds the cause for each pod that does not run as it should.

use std::{cmp::Reverse, collections::BTreeSet, iter::repeat};

use opsdeck_api::{WorkloadKind, phrase};

use super::{configuration, explanation::list, images, jobs, logs, nodes, probes, runtime, scheduling, storage, twins};
use crate::{
    facts::{
        Index, PodContext, Workload,
        lean::Pod,
        metadata::name,
        pod::{ContainerView, containers, is_finished, is_ready, node_name, ready_since, run_time},
        pod_context::needs_check,
    },
    model::{ContainerRef, Severity, Symptom},
};

type Rule = fn(&PodContext<'_, '_>) -> Option<Symptom>;

/// The rules for pods that do not start. The first one that finds a cause wins, so specific causes
/// come first.
const START_RULES: &[Rule] = &[
    scheduling::check,
    images::check,
    configuration::check,
    nodes::check_sandbox,
    storage::check_mounts,
];

/// The rules for pods whose containers have started.
const RUN_RULES: &[Rule] = &[runtime::check, probes::check];

/// The rules for pods that their node has stopped or refused.
const FAILURE_RULES: &[Rule] = &[runtime::check_eviction, scheduling::check_refusal];

/// Returns one symptom for each workload with unhealthy pods.
pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let symptoms = index.workloads.iter().filter_map(|workload| {
        let pods = unhealthy_pods(index, workload);
        let symptom = pods
            .iter()
            .find_map(|&pod| check_pod(&PodContext { index, workload, pod }))?;
        Some(name_nodes(index, workload, &pods, symptom))
    });
    symptoms.collect()
}

/// Adds the nodes on which a workload fails, if the same template works on others.
fn name_nodes(index: &Index<'_>, workload: &Workload<'_>, unhealthy: &[&Pod], mut symptom: Symptom) -> Symptom {
    let is_per_node = WorkloadKind::runs_per_node(&workload.resource.kind);
    let is_twin_elsewhere = |failing: &Pod, other: &Pod| {
        (is_per_node || other.metadata.labels == failing.metadata.labels)
            && node_name(other) != node_name(failing)
            && outlasts(index, other, failing)
    };
    let works_elsewhere = |failing: &&Pod| workload.pods.iter().any(|other| is_twin_elsewhere(failing, other));
    // The healthy pods of a DaemonSet can be missing in a recording.
    let is_of_nodes = unhealthy.first().is_some_and(works_elsewhere)
        || (is_per_node && workload.pods.iter().all(|pod| !is_ready(pod)));
    if !is_of_nodes || workload.ready == 0 || symptom.resource != workload.resource {
        return symptom;
    }
    let unready = unhealthy.iter().filter(|pod| !is_ready(pod) && !is_finished(pod));
    let nodes: BTreeSet<&str> = unready.clone().filter_map(|pod| node_name(pod)).collect();
    let named = symptom.detail.values();
    if nodes.iter().any(|node| !named.iter().any(|value| value.contains(node))) {
        // A single replica has to run somewhere, so its node is no more suspect than its data.
        symptom.detail = if unready.count() == 1 && !is_per_node {
            phrase!("{} The failing pod runs on {}.", symptom.detail, list(nodes))
        } else {
            phrase!("{} It fails only on {}.", symptom.detail, list(nodes))
        };
    }
    symptom
}

/// Returns whether a pod has been ready for longer than the last run of a failing one. Pods that
/// fail in turn are also ready between their failures.
fn outlasts(index: &Index<'_>, pod: &Pod, failing: &Pod) -> bool {
    let ended = containers(failing).filter(|it| !it.has_completed());
    let cycle = ended.filter_map(|it| run_time(it.terminated()?)).max();
    let times = ready_since(pod).zip(cycle);
    is_ready(pod) && !needs_check(index, pod) && times.is_none_or(|(since, cycle)| index.age(since) > cycle)
}

fn check_pod(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let apply = |rules: &[Rule]| rules.iter().find_map(|rule| rule(pod));
    if is_finished(pod.pod) {
        return apply(FAILURE_RULES);
    }
    apply(START_RULES).or_else(|| {
        if jobs::has_tries(pod) {
            return None;
        }
        let symptom = apply(RUN_RULES)?;
        Some(twins::compare(pod, logs::explain_missing_peer(pod, symptom)))
    })
}

/// Returns the unhealthy pods of a workload. The newest pod that is not ready comes first, because
/// it shows the present problem best.
fn unhealthy_pods<'a>(index: &Index<'_>, workload: &Workload<'a>) -> Vec<&'a Pod> {
    let mut pods: Vec<&Pod> = workload
        .pods
        .iter()
        .copied()
        .filter(|pod| needs_check(index, pod))
        .collect();
    pods.sort_by_cached_key(|&pod| {
        let created = Reverse(pod.metadata.creation_timestamp.as_ref());
        // With the name, all replicas of the server choose the same pod.
        (is_finished(pod), is_ready(pod), created, name(&pod.metadata))
    });
    pods
}

/// Returns the containers of unhealthy pods and failed Jobs, most useful log first.
///
/// The first pod of each workload comes before the second pod of any workload. Within such a turn,
/// the most severe problem comes first.
pub(crate) fn containers_to_explain(index: &Index<'_>) -> Vec<ContainerRef> {
    let unhealthy = index.workloads.iter().flat_map(|workload| {
        // The node has deleted the logs of evicted pods.
        let pods = unhealthy_pods(index, workload).into_iter();
        pods.filter(|pod| !is_finished(pod))
            .enumerate()
            .zip(repeat(workload.severity()))
    });
    let pods = unhealthy.chain(jobs::failed_pods(index).map(|pod| ((0, pod), Severity::High)));
    let has_run = |container: &ContainerView<'_>| container.is_running() || container.terminated().is_some();
    let mut ranked: Vec<_> = pods
        .flat_map(|((rank, pod), severity)| {
            let (containers, urgency) = (containers(pod).filter(has_run), (is_finished(pod), Reverse(severity)));
            containers.map(move |container| (rank, container.status.ready, urgency, container.reference()))
        })
        .collect();
    ranked.sort_unstable();
    ranked.into_iter().map(|(.., container)| container).collect()
}
