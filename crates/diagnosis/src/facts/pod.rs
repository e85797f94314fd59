//! Access to the state of pods and their containers.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{
    api::core::v1::{Container, ContainerStateTerminated, ContainerStateWaiting},
    apimachinery::pkg::apis::meta::v1::Time,
};
use opsdeck_api::{Phrase, phrase};

use super::{
    lean::{ContainerStatus, Pod, PodCondition},
    metadata::{label, name, namespace, owner},
};
use crate::model::{ContainerRef, Evidence, ResourceRef};

pub(crate) const DEFAULT_SCHEDULER: &str = "default-scheduler";

/// The conditions of a pod whose resize in place is not complete.
pub(crate) const RESIZE_CONDITIONS: [&str; 2] = ["PodResizePending", "PodResizeInProgress"];

/// Reasons of a waiting container that do not end by themselves.
pub const PERMANENT_ERRORS: &[&str] = &[
    "CreateContainerConfigError",
    "CreateContainerError",
    "ErrImageNeverPull",
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
];

/// A container of a pod with its reported status.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ContainerView<'a> {
    pub pod: &'a Pod,
    pub status: &'a ContainerStatus,
    pub spec: Option<&'a Container>,
    pub is_init: bool,
}

impl<'a> ContainerView<'a> {
    pub(crate) fn waiting(&self) -> Option<&'a ContainerStateWaiting> {
        self.status.state.as_ref()?.waiting.as_deref()
    }

    /// Returns the reason why the container waits, or an empty string.
    pub(crate) fn waiting_reason(&self) -> &'a str {
        self.waiting()
            .and_then(|waiting| waiting.reason.as_deref())
            .unwrap_or_default()
    }

    pub(crate) fn waiting_message(&self) -> &'a str {
        self.waiting()
            .and_then(|waiting| waiting.message.as_deref())
            .unwrap_or_default()
    }

    /// Returns the latest end of the container: the present one, or the one before the last
    /// restart.
    pub(crate) fn terminated(&self) -> Option<&'a ContainerStateTerminated> {
        let states = [&self.status.state, &self.status.last_state];
        states
            .into_iter()
            .flatten()
            .find_map(|state| state.terminated.as_deref())
    }

    /// Returns whether the rule `RestartAllContainers` of a container has ended the last run.
    pub(crate) fn is_restarted_with_pod(&self) -> bool {
        self.terminated().and_then(|ended| ended.reason.as_deref()) == Some("RestartingAllContainers")
    }

    /// Returns the time of the latest end. After a restart of the whole pod, it has none, but the
    /// present run has begun at once.
    pub(crate) fn last_end(&self) -> Option<Timestamp> {
        match finished_at(self.terminated()?) {
            None if self.is_restarted_with_pod() => self.started_at(),
            time => time,
        }
    }

    pub(crate) fn is_running(&self) -> bool {
        self.status.state.as_ref().is_some_and(|state| state.running.is_some())
    }

    pub(crate) fn is_creating(&self) -> bool {
        matches!(self.waiting_reason(), "ContainerCreating" | "PodInitializing")
    }

    pub(crate) fn is_out_of_memory(&self) -> bool {
        self.terminated().and_then(|ended| ended.reason.as_deref()) == Some("OOMKilled")
    }

    /// Returns the limit in force. After a resize in place, the spec has only the wanted one.
    pub(crate) fn limit(&self, resource: &str) -> Option<&'a str> {
        let limits = self.status.resources.as_ref().and_then(|it| it.limits.as_ref());
        let applied = limits.and_then(|limits| limits.get(resource));
        applied.map(|it| it.0.as_str()).or_else(|| self.wanted_limit(resource))
    }

    /// Returns the limit in the spec of the pod.
    pub(crate) fn wanted_limit(&self, resource: &str) -> Option<&'a str> {
        let limits = self.spec?.resources.as_ref()?.limits.as_ref()?;
        Some(limits.get(resource)?.0.as_str())
    }

    /// Returns the start of the present run, or None if the container does not run.
    pub(crate) fn started_at(&self) -> Option<Timestamp> {
        Some(self.status.state.as_ref()?.running.as_ref()?.started_at.as_ref()?.0)
    }

    /// Returns whether the container has ended without an error, and was not started again.
    pub(crate) fn has_completed(&self) -> bool {
        let ended = self.status.state.as_ref().and_then(|state| state.terminated.as_ref());
        ended.is_some_and(|ended| ended.exit_code == 0)
    }

    /// Returns whether the container is an init container that runs beside the others.
    pub(crate) fn is_native_sidecar(&self) -> bool {
        self.is_init
            && self
                .spec
                .is_some_and(|spec| spec.restart_policy.as_deref() == Some("Always"))
    }

    /// Returns a text as a fact from the status of the container.
    pub(crate) fn status_evidence(&self, text: impl Into<Phrase>) -> Evidence {
        Evidence::status(ResourceRef::of(self.pod), text).in_container(&self.status.name)
    }

    pub(crate) fn reference(&self) -> ContainerRef {
        ContainerRef {
            namespace: namespace(&self.pod.metadata).into(),
            pod: name(&self.pod.metadata).into(),
            container: self.status.name.clone(),
        }
    }
}

pub(crate) fn finished_at(ended: &ContainerStateTerminated) -> Option<Timestamp> {
    ended.finished_at.as_ref().map(|time| time.0)
}

/// Returns how long a run has lasted.
pub(crate) fn run_time(ended: &ContainerStateTerminated) -> Option<SignedDuration> {
    Some(finished_at(ended)?.duration_since(ended.started_at.as_ref()?.0))
}

/// Returns the containers of a pod that have a status, init containers first.
pub(crate) fn containers(pod: &Pod) -> impl Iterator<Item = ContainerView<'_>> {
    let (status, spec) = (pod.status.as_ref(), pod.spec.as_ref());
    let init = status.and_then(|status| status.init_container_statuses.as_deref());
    let main = status.and_then(|status| status.container_statuses.as_deref());
    let lists = [
        (init, spec.and_then(|spec| spec.init_containers.as_deref()), true),
        (main, spec.map(|spec| spec.containers.as_slice()), false),
    ];
    lists.into_iter().flat_map(move |(statuses, specs, is_init)| {
        statuses.unwrap_or_default().iter().map(move |status| ContainerView {
            pod,
            status,
            spec: specs.unwrap_or_default().iter().find(|spec| spec.name == status.name),
            is_init,
        })
    })
}

pub(crate) fn condition<'a>(pod: &'a Pod, type_: &str) -> Option<&'a PodCondition> {
    let conditions = pod.status.as_ref()?.conditions.as_deref()?;
    conditions.iter().find(|condition| condition.type_ == type_)
}

pub(crate) fn is_ready(pod: &Pod) -> bool {
    if let Some(ready) = condition(pod, "Ready") {
        return ready.status == "True";
    }
    // Recordings can lack the conditions.
    let statuses = pod
        .status
        .as_ref()
        .and_then(|status| status.container_statuses.as_deref());
    let statuses = statuses.unwrap_or_default();
    !statuses.is_empty() && statuses.iter().all(|container| container.ready)
}

/// Returns whether a container was ever started again.
pub fn has_restarted(pod: &Pod) -> bool {
    let status = pod.status.iter();
    let lists = status.flat_map(|status| [&status.init_container_statuses, &status.container_statuses]);
    lists.flatten().flatten().any(|container| container.restart_count > 0)
}

pub(crate) fn phase(pod: &Pod) -> &str {
    pod.status
        .as_ref()
        .and_then(|status| status.phase.as_deref())
        .unwrap_or_default()
}

pub(crate) fn is_finished(pod: &Pod) -> bool {
    matches!(phase(pod), "Succeeded" | "Failed")
}

/// Returns whether a pod has neither ended nor been deleted.
pub(crate) fn is_active(pod: &Pod) -> bool {
    !is_finished(pod) && pod.metadata.deletion_timestamp.is_none()
}

pub(crate) fn newest<'a>(pods: impl Iterator<Item = &'a Pod>) -> Option<&'a Pod> {
    pods.max_by_key(|&pod| (&pod.metadata.creation_timestamp, name(&pod.metadata)))
}

/// Returns the reason if the node has stopped or refused the whole pod, for example "Evicted".
pub(crate) fn failure_reason(pod: &Pod) -> Option<&str> {
    pod.status
        .as_ref()
        .filter(|_| phase(pod) == "Failed")?
        .reason
        .as_deref()
}

/// Returns the reason and the message that the node has given for the whole pod.
pub(crate) fn status_evidence(pod: &Pod) -> Option<Evidence> {
    let status = pod.status.as_ref()?;
    let parts: Vec<&str> = status
        .reason
        .iter()
        .chain(&status.message)
        .map(|it| it.as_str())
        .collect();
    (!parts.is_empty()).then(|| Evidence::status(ResourceRef::of(pod), parts.join(": ")))
}

/// Returns the message of the controller that keeps a readiness gate of the pod closed.
pub(crate) fn gate_evidence(pod: &Pod) -> Option<Evidence> {
    let mut gates = pod.spec.as_ref()?.readiness_gates.iter().flatten();
    gates.find_map(|gate| unmet_condition(pod, &gate.condition_type))
}

/// Quotes a condition of a pod that is not true.
pub(crate) fn unmet_condition(pod: &Pod, type_: &str) -> Option<Evidence> {
    let unmet = condition(pod, type_).filter(|condition| condition.status != "True")?;
    quote_condition(pod, unmet)
}

/// Quotes the reason why a resize in place is not complete.
pub(crate) fn resize_evidence(pod: &Pod) -> Option<Evidence> {
    let mut conditions = RESIZE_CONDITIONS.iter().filter_map(|type_| condition(pod, type_));
    quote_condition(pod, conditions.find(|condition| condition.status == "True")?)
}

fn quote_condition(pod: &Pod, condition: &PodCondition) -> Option<Evidence> {
    let type_ = &condition.type_;
    let source = phrase!("condition {type_} of pod {}", name(&pod.metadata));
    let text = condition.message.as_deref().or(condition.reason.as_deref())?;
    Some(Evidence::status(ResourceRef::of(pod), text).named(source))
}

/// Returns whether a pod does a piece of work and ends, instead of serving.
pub(crate) fn runs_to_completion(pod: &Pod) -> bool {
    let policy = pod.spec.as_ref().and_then(|spec| spec.restart_policy.as_deref());
    matches!(policy, Some("Never" | "OnFailure")) || owner("Pod", &pod.metadata).is_some_and(|(kind, _)| kind == "Job")
}

/// Returns whether a pod that runs to completion has begun its work. It does not have to be ready.
pub(crate) fn is_working(pod: &Pod) -> bool {
    let works = |container: ContainerView<'_>| {
        container.is_init
            && !container.is_native_sidecar()
            && (container.is_running() || container.status.restart_count > 0)
    };
    runs_to_completion(pod) && (phase(pod) == "Running" || (phase(pod) == "Pending" && containers(pod).any(works)))
}

/// Returns the hash of the template from which the pod was created.
pub(crate) fn revision(pod: &Pod) -> Option<&str> {
    label(&pod.metadata, "pod-template-hash").or(label(&pod.metadata, "controller-revision-hash"))
}

pub(crate) fn node_name(pod: &Pod) -> Option<&str> {
    pod.node_name.as_deref().filter(|name| !name.is_empty())
}

/// Returns since when the pod is not ready, or when it was created.
pub(crate) fn not_ready_since(pod: &Pod) -> Option<Timestamp> {
    let ready = condition(pod, "Ready").filter(|condition| condition.status != "True");
    ready
        .and_then(|condition| condition.last_transition_time.as_ref())
        .or(pod.metadata.creation_timestamp.as_ref())
        .map(|Time(time)| *time)
}

/// Returns since when the pod is ready.
pub fn ready_since(pod: &Pod) -> Option<Timestamp> {
    let ready = condition(pod, "Ready").filter(|condition| condition.status == "True")?;
    Some(ready.last_transition_time.as_ref()?.0)
}

/// Returns the start of the container that has started last.
pub(crate) fn started_at(pod: &Pod) -> Option<Timestamp> {
    containers(pod).filter_map(|container| container.started_at()).max()
}

/// Returns whether a pod has never been ready, and no container of it has failed.
pub(crate) fn is_starting(pod: &Pod) -> bool {
    let was_ready = started_at(pod).is_some_and(|started| not_ready_since(pod) > Some(started));
    let is_on_its_way = |it: ContainerView<'_>| it.is_running() || it.is_creating() || it.has_completed();
    !is_ready(pod) && !was_ready && !has_restarted(pod) && containers(pod).all(is_on_its_way)
}

/// Returns the time that the containers of a ready pod have needed to become ready.
pub(crate) fn start_duration(pod: &Pod) -> Option<SignedDuration> {
    // The condition tells only the last change, which can follow a later failure of the probe.
    const MAX: SignedDuration = SignedDuration::from_mins(15);
    Some(ready_since(pod)?.duration_since(started_at(pod)?)).filter(|time| !time.is_negative() && *time <= MAX)
}

pub(crate) fn scheduler_name(pod: &Pod) -> &str {
    let name = pod.spec.as_ref().and_then(|spec| spec.scheduler_name.as_deref());
    name.unwrap_or(DEFAULT_SCHEDULER)
}

/// Returns the ports that a pod takes on its node, with their protocols.
pub(crate) fn host_ports(pod: &Pod) -> impl Iterator<Item = (i32, &str)> {
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    containers
        .flat_map(|container| container.ports.iter().flatten())
        .filter_map(|port| {
            Some((
                port.host_port.filter(|number| *number > 0)?,
                port.protocol.as_deref().unwrap_or("TCP"),
            ))
        })
}
