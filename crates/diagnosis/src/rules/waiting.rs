//! The time that a pod may take to become ready.
//!
//! A rule that sees no error returns nothing. The fallback reports the pod after its [`deadline`].
//! To allow a pod more time, add a function to [`REASONS`]. A rule that can name the wait returns a
//! symptom with a cause of the basis `Wait` instead.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{Container, Probe};
use opsdeck_api::WorkloadKind;

use super::{moves::move_deadline, probe_budget, queues, retry_deadline};
use crate::{
    facts::{
        PodContext,
        event::{event_message, event_time, first_time, has_reason, is_warning},
        lean::Event,
        node,
        pod::{ContainerView, condition, node_name, not_ready_since},
    },
    model::time::after,
};

/// A pod without errors may take this long to start.
pub(crate) const START_TIME: SignedDuration = SignedDuration::from_mins(5);
/// The kubelet repeats a failed step several times in this period.
const RETRY_TIME: SignedDuration = SignedDuration::from_mins(2);
const MAX_PULL_TIME: SignedDuration = SignedDuration::from_mins(15);
/// Some probes have a threshold that stands for "no limit".
const MAX_PROBE_BUDGET: SignedDuration = SignedDuration::from_hours(2);
/// After this many restarts, another start of a container earns no more time.
const MAX_RESTARTS: i32 = 5;

/// Reasons of the events with which the start of a pod advances.
const PROGRESS_EVENTS: &[&str] = &["SuccessfulAttachVolume", "Pulling", "Pulled", "Created", "Started"];
/// Reasons of warnings that do not keep a pod from starting.
const HARMLESS_WARNINGS: &[&str] = &[
    "DNSConfigForming",
    "FailedToRetrieveImagePullSecret",
    "MissingClusterDNS",
];

/// Good reasons for a pod to wait. Each function returns the end of the wait. That time must not
/// advance while the pod makes no progress.
const REASONS: &[fn(&PodContext<'_, '_>) -> Option<Timestamp>] = &[
    queues::deadline,
    node_in_transition,
    last_progress,
    container_start,
    retry_deadline,
];

/// Returns the time by which a pod should be ready, or None if the pod has no times.
pub(crate) fn deadline(pod: &PodContext<'_, '_>) -> Option<Timestamp> {
    let scheduled = condition(pod.pod, "PodScheduled").filter(|scheduled| scheduled.status == "True");
    let scheduled = scheduled.and_then(|scheduled| Some(scheduled.last_transition_time.as_ref()?.0));
    let limit = if has_start_error(pod) { RETRY_TIME } else { START_TIME };
    let normal = not_ready_since(pod.pod).max(scheduled).map(|since| after(since, limit));
    move_deadline(pod).or_else(|| REASONS.iter().filter_map(|reason| reason(pod)).chain(normal).max())
}

/// Returns whether the last step of the kubelet to start a pod has failed.
pub(crate) fn has_start_error(pod: &PodContext<'_, '_>) -> bool {
    // Both are normal at the start of a pod.
    let is_error = |event: &Event| !has_reason(event, &["Unhealthy", "FailedScheduling"]);
    pod.containers().any(|container| waits_with_error(&container)) || present_warnings(pod).any(is_error)
}

pub(crate) fn waits_with_error(container: &ContainerView<'_>) -> bool {
    !matches!(container.waiting_reason(), "" | "ContainerCreating" | "PodInitializing")
}

/// Returns the warnings since the last progress of a pod, newest first.
pub(crate) fn present_warnings<'a>(pod: &PodContext<'_, 'a>) -> impl Iterator<Item = &'a Event> {
    let is_scheduled = node_name(pod.pod).is_some();
    pod.events()
        .take_while(|event| !has_reason(event, PROGRESS_EVENTS))
        .filter(|event| is_warning(event) && !has_reason(event, HARMLESS_WARNINGS))
        .filter(move |event| !(is_scheduled && has_reason(event, &["FailedScheduling"])))
}

/// Returns whether the containers that are not ready use the time that their startup probes allow.
pub(crate) fn is_within_startup_budget(pod: &PodContext<'_, '_>) -> bool {
    // The readiness probe has its first success a moment after the startup probe.
    let has_just_started = || {
        let mut events = pod.events();
        let failure = events.find(|event| event_message(event).starts_with("Startup probe"));
        let time = failure.and_then(event_time);
        time.is_some_and(|time| pod.index.age(time) < SignedDuration::from_mins(1))
    };
    let is_starting = |container: ContainerView<'_>| {
        let probe = container.spec.and_then(|spec| spec.startup_probe.as_ref());
        let has_time = probe
            .zip(container.started_at())
            .is_some_and(|(probe, started)| pod.index.age(started) <= budget(probe));
        has_time && (container.status.started != Some(true) || has_just_started())
    };
    let mut unready = pod
        .containers()
        .filter(|container| container.is_running() && !container.status.ready)
        .peekable();
    unready.peek().is_some() && unready.all(is_starting)
}

/// Returns the time after which a probe that never succeeds has failed.
fn budget(probe: &Probe) -> SignedDuration {
    probe_budget(probe).clamp(SignedDuration::ZERO, MAX_PROBE_BUDGET)
}

/// Waits for a node that joins the cluster. The pods of DaemonSets also stay on a node that leaves.
fn node_in_transition(pod: &PodContext<'_, '_>) -> Option<Timestamp> {
    let node = pod.index.node(node_name(pod.pod)?)?;
    if WorkloadKind::runs_per_node(&pod.workload.resource.kind) && node::is_being_removed(node) {
        return Some(after(not_ready_since(pod.pod)?, node::MAX_REMOVAL_TIME));
    }
    Some(after(node.metadata.creation_timestamp.as_ref()?.0, node::START_TIME))
}

/// Waits for the step after the last progress, for example when a missing Secret was created.
fn last_progress(pod: &PodContext<'_, '_>) -> Option<Timestamp> {
    let event = pod.event(PROGRESS_EVENTS)?;
    let is_pulling = has_reason(event, &["Pulling"]) && !has_start_error(pod);
    let limit = if is_pulling { MAX_PULL_TIME } else { RETRY_TIME };
    // The repetition of a step is no progress.
    Some(after(first_time(event)?, limit))
}

/// Waits for containers that have just started, and for the delays of their probes.
fn container_start(pod: &PodContext<'_, '_>) -> Option<Timestamp> {
    let probe_time = |spec: &Container| {
        let probes = [&spec.startup_probe, &spec.readiness_probe];
        probes.into_iter().flatten().map(budget).max()
    };
    let containers = pod.containers();
    let containers = containers.filter(|container| container.status.restart_count < MAX_RESTARTS);
    let deadlines = containers.filter_map(|container| match container.started_at() {
        Some(_) if container.status.ready => None,
        Some(started) => {
            let probe_time = container.spec.and_then(probe_time).unwrap_or_default();
            Some(after(started, START_TIME.max(probe_time + RETRY_TIME)))
        }
        None => {
            let ended = container.terminated().filter(|_| container.is_init)?;
            Some(after(ended.finished_at.as_ref()?.0, RETRY_TIME))
        }
    });
    deadlines.max()
}
