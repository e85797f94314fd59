//! Describes a shortfall, and quotes what Kubernetes says about it.

use opsdeck_api::{Phrase, phrase};

use super::shortfall::{Shortfall, Subject, controller_events};
use crate::{
    facts::{
        Index, PodContext, Workload,
        event::{event_evidence, event_time, is_warning},
        lean::{Event, Pod},
        metadata::name,
        pod::{containers, gate_evidence, newest, node_name, status_evidence, unmet_condition},
    },
    model::{Cause, Evidence, Fix, ResourceRef, Symptom},
    rules::{
        logs,
        waiting::{present_warnings, waits_with_error},
    },
};

pub(super) fn symptom<'a>(index: &Index<'a>, workload: &Workload<'a>, shortfall: &Shortfall<'a>) -> Symptom {
    let evidence = evidence(index, workload, shortfall);
    let (cause, advice) = match shortfall.subject {
        Subject::RejectedPod(_) => (
            Cause::PodRejected,
            "Remove the setting that the kubelet names from the workload, or allow it on the node.",
        ),
        Subject::RecreatedPod(_) => (Cause::UnknownCause, "Find out what deletes or stops the pods."),
        Subject::MissingPods | Subject::JobWithoutPods(_) => (
            Cause::UnknownCause,
            "Check the events of the workload, and that its controller runs.",
        ),
        Subject::UnreadyPod(_) | Subject::TerminatingPod(_) => (
            Cause::UnknownCause,
            "Start with the events of the pod. If they tell nothing, check its node.",
        ),
    };
    let object = match shortfall.subject {
        Subject::UnreadyPod(pod) | Subject::RejectedPod(pod) | Subject::TerminatingPod(pod) => ResourceRef::of(pod),
        Subject::JobWithoutPods(job) => ResourceRef::of(job),
        Subject::RecreatedPod(_) | Subject::MissingPods => workload.resource.clone(),
    };
    let detail = phrase!("{} {}", describe(index, shortfall.subject), workload.replicas());
    Symptom::new(cause, workload.resource.clone(), workload.severity(), detail.trim_end())
        .since(shortfall.since)
        .evidence(evidence)
        .fix(Fix::new(advice).describe(&object))
}

fn describe(index: &Index<'_>, subject: Subject<'_>) -> Phrase {
    match subject {
        Subject::UnreadyPod(pod) => describe_pod(pod),
        Subject::RecreatedPod(_) => "The pods are replaced again and again before they become ready.".into(),
        Subject::RejectedPod(pod) => phrase!(
            "The node {} refuses to run the pod {}.",
            node_name(pod).unwrap_or_default(),
            name(&pod.metadata)
        ),
        Subject::TerminatingPod(pod) => phrase!("The pod {} is terminating.", name(&pod.metadata)),
        Subject::MissingPods if index.cluster.pods.is_known() => "There are fewer pods than desired.".into(),
        Subject::MissingPods => "Replicas are missing, and the pods were not checked.".into(),
        Subject::JobWithoutPods(job) => phrase!("The Job {} has not started a pod.", name(&job.metadata)),
    }
}

/// Tells how far the start of a pod has come.
fn describe_pod(pod: &Pod) -> Phrase {
    let pod_name = name(&pod.metadata);
    let Some(node) = node_name(pod) else {
        return phrase!("The pod {pod_name} is not assigned to a node.");
    };
    let unready = containers(pod).find(|container| !container.status.ready && !container.has_completed());
    match unready {
        Some(container) if container.is_running() => {
            let container = &container.status.name;
            phrase!("The container {container} of the pod {pod_name} runs but is not ready.")
        }
        Some(_) => phrase!("The containers of the pod {pod_name} do not start on the node {node}."),
        None => phrase!("The pod {pod_name} on the node {node} is not ready."),
    }
}

/// Returns the messages about a shortfall, most specific first.
pub(crate) fn evidence<'a>(index: &Index<'a>, workload: &Workload<'a>, shortfall: &Shortfall<'a>) -> Vec<Evidence> {
    let of_pod = |pod: &'a Pod| pod_evidence(&PodContext { index, workload, pod });
    match shortfall.subject {
        Subject::UnreadyPod(pod) | Subject::RejectedPod(pod) | Subject::TerminatingPod(pod) => of_pod(pod),
        Subject::RecreatedPod(pod) => [workload_evidence(index, workload), of_pod(pod)].concat(),
        Subject::MissingPods => workload_evidence(index, workload),
        Subject::JobWithoutPods(job) => {
            let events = index.events("Job", &workload.resource.namespace, name(&job.metadata));
            newest_warning(events).into_iter().collect()
        }
    }
}

fn pod_evidence(pod: &PodContext<'_, '_>) -> Vec<Evidence> {
    let waiting = pod.containers().find(waits_with_error).map(|container| {
        let text = format!("{}: {}", container.waiting_reason(), container.waiting_message());
        container.status_evidence(text.trim_end_matches([':', ' ']))
    });
    let warning = present_warnings(pod).next().map(event_evidence);
    let mut unready = pod.containers().filter(|container| !container.status.ready);
    let log = unready.find_map(|container| logs::deciding_line(pod.index, &container));
    // Without a warning, the last event tells the step that does not end.
    let last_event = pod.events().next().filter(|_| warning.is_none()).map(event_evidence);
    let [scheduled, ready] = ["PodScheduled", "Ready"].map(|type_| unmet_condition(pod.pod, type_));
    // A gate is also closed while the containers are not ready.
    let gate = gate_evidence(pod.pod).filter(|_| pod.containers().all(|container| container.status.ready));
    let all = [
        status_evidence(pod.pod),
        waiting,
        gate,
        warning,
        scheduled,
        log,
        last_event,
        ready,
    ];
    all.into_iter().flatten().collect()
}

fn workload_evidence(index: &Index<'_>, workload: &Workload<'_>) -> Vec<Evidence> {
    let warning = newest_warning(&controller_events(index, workload));
    let conditions = index.deployment_conditions(&workload.resource).iter();
    let unavailable = conditions.filter(|condition| condition.type_ == "Available" && condition.status != "True");
    let messages = unavailable.filter_map(|condition| condition.message.as_deref());
    warning
        .into_iter()
        .chain(newest(workload.pods.iter().copied()).and_then(status_evidence))
        .chain(messages.map(|message| Evidence::status(workload.resource.clone(), message)))
        .collect()
}

fn newest_warning(events: &[&Event]) -> Option<Evidence> {
    let warnings = events.iter().copied().filter(|event| is_warning(event));
    warnings.max_by_key(|event| event_time(event)).map(event_evidence)
}
