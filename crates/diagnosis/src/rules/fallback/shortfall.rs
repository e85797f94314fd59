//! The difference between the desired and the present state of a workload.

use jiff::Timestamp;
use k8s_openapi::api::batch::v1::Job;
use opsdeck_api::WorkloadKind;

use crate::{
    facts::{
        Index, PodContext, Workload,
        event::{event_time, first_time},
        job::awaits_first_pod,
        lean::{Event, Pod},
        metadata::name,
        pod::{
            condition, containers, failure_reason, is_active, is_finished, is_ready, is_working, newest,
            not_ready_since, ready_since,
        },
    },
    model::{ResourceRef, time::after},
    rules::{
        jobs,
        waiting::{self, START_TIME},
    },
};

/// Reasons of pods that their node has stopped. Their replacements can run.
const STOP_REASONS: &[&str] = &[
    "DeadlineExceeded",
    "Evicted",
    "NodeLost",
    "NodeShutdown",
    "Preempting",
    "Shutdown",
    "Terminated",
];
/// A controller that has created this many pods for each replica gets no more time for new ones.
const MAX_CREATIONS: i64 = 10;
/// Only the pods of a StatefulSet up to this ordinal are searched for events.
const MAX_ORDINAL: i32 = 100;

/// A part of a workload that is not as desired.
#[derive(Debug)]
pub(crate) struct Shortfall<'a> {
    pub(super) subject: Subject<'a>,
    pub(super) since: Option<Timestamp>,
    /// None if there is no reason to wait.
    deadline: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Subject<'a> {
    UnreadyPod(&'a Pod),
    /// The newest of many pods that were replaced before they became ready.
    RecreatedPod(&'a Pod),
    /// A pod that the kubelet has refused to run.
    RejectedPod(&'a Pod),
    /// A pod that has no replacement while it ends.
    TerminatingPod(&'a Pod),
    MissingPods,
    JobWithoutPods(&'a Job),
}

impl<'a> Shortfall<'a> {
    /// Returns the most urgent shortfall of a workload, or None if the workload is as desired.
    pub(crate) fn find(index: &Index<'a>, workload: &Workload<'a>) -> Option<Self> {
        rejected_pod(workload)
            .or_else(|| unready_pod(index, workload))
            .or_else(|| missing_pods(index, workload))
            .or_else(|| job_without_pods(index, workload))
    }

    pub(super) fn is_overdue(&self, index: &Index<'_>) -> bool {
        self.deadline.is_none_or(|deadline| index.now >= deadline)
    }

    /// Returns whether all pods that are not ready still have time.
    pub(crate) fn is_starting(&self, index: &Index<'_>) -> bool {
        matches!(self.subject, Subject::UnreadyPod(_)) && !self.is_overdue(index)
    }

    fn after_start_time(subject: Subject<'a>, since: Option<Timestamp>) -> Self {
        Self {
            subject,
            since,
            deadline: since.map(|since| after(since, START_TIME)),
        }
    }
}

fn rejected_pod<'a>(workload: &Workload<'a>) -> Option<Shortfall<'a>> {
    let has_only_finished_pods = workload.template.is_none() && workload.desired == 0;
    if workload.is_batch() || (workload.has_all_replicas() && !has_only_finished_pods) {
        return None;
    }
    let is_rejected = |pod: &Pod| failure_reason(pod).is_some_and(|reason| !STOP_REASONS.contains(&reason));
    // The controller replaces a rejected pod at once, so the newest pod often has no status yet.
    let pods = workload.pods.iter().copied();
    let handled = pods.filter(|pod| is_rejected(pod) || containers(pod).next().is_some());
    let pod = newest(handled)?;
    is_rejected(pod).then(|| Shortfall {
        subject: Subject::RejectedPod(pod),
        since: not_ready_since(pod),
        deadline: None,
    })
}

fn unready_pod<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Option<Shortfall<'a>> {
    let pods = workload.pods.iter().copied();
    let unready = pods.filter(|pod| is_active(pod) && !is_ready(pod) && !is_working(pod));
    let deadlines = unready.map(|pod| (waiting::deadline(&PodContext { index, workload, pod }), pod));
    let (deadline, pod) = deadlines.min_by_key(|&(deadline, pod)| (deadline, name(&pod.metadata)))?;
    let shortfall = Shortfall {
        subject: Subject::UnreadyPod(pod),
        since: not_ready_since(pod),
        deadline,
    };
    match recreated_since(index, workload) {
        Some(since) if !shortfall.is_overdue(index) => {
            Some(Shortfall::after_start_time(Subject::RecreatedPod(pod), Some(since)))
        }
        _ => Some(shortfall),
    }
}

/// Returns since when a controller has created pods again and again, while none of them serves.
/// Such pods are always new.
fn recreated_since(index: &Index<'_>, workload: &Workload<'_>) -> Option<Timestamp> {
    if workload.is_batch() || workload.ready > 0 {
        return None;
    }
    let events = controller_events(index, workload).into_iter();
    let creations: Vec<&Event> = events
        .filter(|event| event.reason.as_deref() == Some("SuccessfulCreate") && index.is_recent(event))
        .collect();
    let count: i64 = creations.iter().map(|event| i64::from(event.count.unwrap_or(1))).sum();
    let since = creations.into_iter().filter_map(first_time).min();
    since.filter(|_| count >= MAX_CREATIONS * i64::from(workload.desired.max(1)))
}

fn missing_pods<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Option<Shortfall<'a>> {
    if workload.is_batch() || workload.has_all_replicas() {
        return None;
    }
    let pods = workload.pods.iter().copied();
    let terminating = pods.filter(|pod| pod.metadata.deletion_timestamp.is_some());
    let last = terminating.max_by_key(|&pod| (&pod.metadata.deletion_timestamp, name(&pod.metadata)));
    let subject = last.map_or(Subject::MissingPods, Subject::TerminatingPod);
    let since = recreated_since(index, workload).or_else(|| last_activity(index, workload));
    let next_creation = next_creation(workload);
    Some(Shortfall::after_start_time(subject, since.max(next_creation)))
}

/// Returns when a StatefulSet with `minReadySeconds` may create its next pod.
fn next_creation(workload: &Workload<'_>) -> Option<Timestamp> {
    let delay = Some(workload.creation_delay).filter(|delay| delay.is_positive())?;
    let times = workload.pods.iter().filter_map(|pod| ready_since(pod));
    Some(after(times.max()?, delay))
}

/// Returns the last time at which a workload or its pods changed. The objects do not tell since
/// when a replica is missing.
fn last_activity(index: &Index<'_>, workload: &Workload<'_>) -> Option<Timestamp> {
    let resource = &workload.resource;
    let mut times = Vec::new();
    for replica_set in index.replica_sets(resource) {
        times.push(&replica_set.metadata.creation_timestamp);
        let conditions = replica_set.status.iter().flat_map(|status| &status.conditions);
        times.extend(conditions.flatten().map(|condition| &condition.last_transition_time));
    }
    for condition in index.deployment_conditions(resource) {
        times.extend([&condition.last_transition_time, &condition.last_update_time]);
    }
    // Pods that fail one after the other must not extend the time.
    for pod in workload.pods.iter().filter(|pod| !is_finished(pod)) {
        times.push(&pod.metadata.deletion_timestamp);
        times.extend(condition(pod, "Ready").map(|ready| &ready.last_transition_time));
    }
    times.extend(workload.metadata.map(|metadata| &metadata.creation_timestamp));
    let mut changes = index.cluster.observed_changes.iter();
    let change = changes.rfind(|change| change.resource == *resource);
    let events = controller_events(index, workload).into_iter();
    times
        .into_iter()
        .flatten()
        .map(|time| time.0)
        .chain(events.filter_map(first_time))
        .chain(change.and_then(|change| change.time))
        .chain(last_stop(index, workload))
        .chain(index.cluster.past.served.get(resource).and_then(|it| it.complete_until))
        .max()
}

/// Returns when the last pod of a StatefulSet was stopped. For a moment, it has no replacement.
fn last_stop(index: &Index<'_>, workload: &Workload<'_>) -> Option<Timestamp> {
    let resource = &workload.resource;
    if !WorkloadKind::has_ordinals(&resource.kind) {
        return None;
    }
    let stops = (0..workload.desired.min(MAX_ORDINAL)).filter_map(|ordinal| {
        let pod = ResourceRef::new("Pod", &resource.namespace, &format!("{}-{ordinal}", resource.name));
        event_time(index.event(&pod, "Killing")?)
    });
    stops.max()
}

fn job_without_pods<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Option<Shortfall<'a>> {
    // Only the owners of Jobs have to be looked up.
    if !workload.is_batch() && workload.template.is_some() {
        return None;
    }
    let jobs = index.jobs(&workload.resource).iter().copied();
    let unstarted = jobs.filter(|job| awaits_first_pod(job) && jobs::pods(workload, job).next().is_none());
    let shortfalls = unstarted.map(|job| {
        let started = job.status.as_ref().and_then(|status| status.start_time.as_ref());
        let since = started.or(job.metadata.creation_timestamp.as_ref());
        Shortfall::after_start_time(Subject::JobWithoutPods(job), since.map(|time| time.0))
    });
    shortfalls.min_by_key(|shortfall| shortfall.deadline)
}

/// Returns the events of a workload and of its ReplicaSets.
pub(crate) fn controller_events<'a>(index: &Index<'a>, workload: &Workload<'_>) -> Vec<&'a Event> {
    let resource = &workload.resource;
    let mut events = index.events_of(resource).to_vec();
    if resource.kind != "ReplicaSet" {
        for replica_set in index.replica_sets(resource) {
            events.extend(index.events("ReplicaSet", &resource.namespace, name(&replica_set.metadata)));
        }
    }
    events
}
