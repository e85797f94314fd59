//! The replicas, pods and events around a finding, for people who want to check it.

use std::cmp::Reverse;

use jiff::Timestamp;
use opsdeck_api::{dependency::Relation, diagnosis::UnreadKind};

use super::{errors::FirstError, trends::Trend};
use crate::{
    changes::edit::Edit,
    facts::{
        Index, SourceState, Unread, Workload,
        event::{event_message, event_time, is_warning},
        lean::{Event, Pod},
        metadata::{created, name},
        pod::{ContainerView, containers, failure_reason, is_ready, node_name, phase},
    },
    model::{ContainerRef, ResourceRef},
};

const MAX_WORKLOADS: usize = 10;
const MAX_PODS: usize = 10;
const MAX_EVENTS: usize = 10;
/// Most normal events only tell that a pod has started.
const MAX_NORMAL_EVENTS: usize = 3;

/// The state of the objects that a finding is about.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Situation {
    /// Ready and desired replicas, if the object of the finding is a workload that serves.
    pub replicas: Option<(i32, i32)>,
    /// Pods of the object, or else of the affected workloads. Failing pods come first.
    pub pods: Vec<PodState>,
    /// Newest first. Warnings are preferred.
    pub events: Vec<EventSummary>,
    /// The containers of `pods` whose logs were read, failing ones first.
    pub logs: Vec<ContainerRef>,
    /// The quoted errors as they first appeared, or else the end of a log.
    pub errors: Vec<FirstError>,
    /// The creation of the newest of `pods`.
    pub newest_pod: Option<Timestamp>,
    /// The series that show the problem. Only findings have them.
    pub trends: Vec<Trend>,
    /// The latest change, if its effect is open. It can be the cause, or a repair.
    pub edit: Option<Edit>,
    /// The kinds of configuration that the object uses, and that Opsdeck may not list.
    pub unread: Vec<UnreadKind>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PodState {
    pub namespace: String,
    pub name: String,
    pub is_ready: bool,
    /// As in the output of kubectl: `Running`, `CrashLoopBackOff`.
    pub status: String,
    pub restarts: i32,
    pub node: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct EventSummary {
    /// Kind and name: `Pod checkout-7d4b`.
    pub object: String,
    pub reason: String,
    pub message: String,
    pub is_warning: bool,
    pub count: i32,
    pub time: Option<Timestamp>,
}

pub(crate) fn of(index: &Index<'_>, resource: &ResourceRef, affected: &[ResourceRef]) -> Situation {
    let own = index.workload(resource);
    let workloads: Vec<&Workload<'_>> = match own {
        Some(workload) => vec![workload],
        None => (affected.iter())
            .filter_map(|resource| index.workload(resource))
            .take(MAX_WORKLOADS)
            .collect(),
    };
    let mut pods: Vec<&Pod> = workloads.iter().flat_map(|workload| &workload.pods).copied().collect();
    pods.sort_by_cached_key(|pod| (is_ready(pod) || phase(pod) == "Succeeded", name(&pod.metadata)));
    pods.truncate(MAX_PODS);
    let mut logs: Vec<_> = pods.iter().flat_map(|pod| containers(pod)).collect();
    logs.sort_by_key(|container| container.status.ready || container.has_completed());
    let logs = logs.iter().map(ContainerView::reference);
    Situation {
        replicas: own
            .filter(|workload| !workload.is_batch())
            .map(|workload| (workload.ready, workload.desired)),
        events: events(index, resource, &pods),
        logs: logs.filter(|log| index.cluster.logs.runs(log).is_some()).collect(),
        errors: Vec::new(),
        newest_pod: pods.iter().filter_map(|pod| created(&pod.metadata)).max(),
        pods: pods.into_iter().map(pod_state).collect(),
        trends: Vec::new(),
        edit: None,
        unread: unread(index, resource),
    }
}

fn unread(index: &Index<'_>, resource: &ResourceRef) -> Vec<UnreadKind> {
    let kinds = [
        ("ConfigMap", &index.cluster.config_maps, "permissions.configMaps"),
        ("Secret", &index.cluster.secrets, "permissions.secretMetadata"),
    ];
    let used = index.needs(resource, Relation::Reads);
    let unread = kinds.into_iter().filter_map(|(kind, list, value)| {
        let is_forbidden = list.state_in(&resource.namespace) == SourceState::NotRead(Unread::Forbidden);
        let (kind, value) = (kind.to_owned(), value.to_owned());
        (is_forbidden && used.iter().any(|edge| edge.to.kind == kind)).then_some(UnreadKind { kind, value })
    });
    unread.collect()
}

pub(super) fn pod_state(pod: &Pod) -> PodState {
    let restarts = containers(pod).map(|container| container.status.restart_count);
    PodState {
        namespace: pod.metadata.namespace.clone().unwrap_or_default(),
        name: name(&pod.metadata).into(),
        is_ready: is_ready(pod),
        status: pod_status(pod).into(),
        restarts: restarts.fold(0, i32::saturating_add),
        node: node_name(pod).map(Into::into),
    }
}

fn pod_status(pod: &Pod) -> &str {
    if pod.metadata.deletion_timestamp.is_some() {
        return "Terminating";
    }
    let mut stopped = containers(pod).filter(|container| !container.is_running() && !container.has_completed());
    let of_container = stopped.find_map(|container| match container.waiting() {
        Some(waiting) => waiting.reason.as_deref(),
        None => container.terminated()?.reason.as_deref(),
    });
    failure_reason(pod).or(of_container).unwrap_or_else(|| phase(pod))
}

/// Returns the events of an object, of its ReplicaSets and Jobs, and of the pods.
fn events(index: &Index<'_>, resource: &ResourceRef, pods: &[&Pod]) -> Vec<EventSummary> {
    let replica_sets = index.replica_sets(resource).iter();
    let replica_sets = replica_sets.map(|set| ("ReplicaSet", name(&set.metadata)));
    let jobs = index.jobs(resource).iter().map(|job| ("Job", name(&job.metadata)));
    let own = (resource.kind.as_str(), resource.name.as_str());
    let objects = [own].into_iter().chain(replica_sets).chain(jobs);
    let mut all: Vec<&Event> = objects
        .flat_map(|(kind, name)| index.events(kind, &resource.namespace, name))
        .chain(pods.iter().flat_map(|pod| index.pod_events(pod)))
        .copied()
        .collect();
    all.sort_by_key(|event| (!is_warning(event), Reverse(event_time(event))));
    let mut shown: Vec<EventSummary> = Vec::new();
    for event in all {
        // The pods of a workload usually have the same events.
        if !shown.iter().any(|known| known.message == event_message(event)) {
            shown.push(event_summary(event));
        }
        let normal = shown.iter().filter(|event| !event.is_warning);
        if shown.len() == MAX_EVENTS || normal.count() == MAX_NORMAL_EVENTS {
            break;
        }
    }
    shown.sort_by_key(|event| Reverse(event.time));
    shown
}

pub(super) fn event_summary(event: &Event) -> EventSummary {
    let object = &event.involved_object;
    let [kind, name] = [&object.kind, &object.name].map(|text| text.as_deref().unwrap_or_default());
    let in_series = event.series.as_ref().and_then(|series| series.count);
    EventSummary {
        object: format!("{kind} {name}"),
        reason: event.reason.as_deref().unwrap_or_default().into(),
        message: event_message(event).into(),
        is_warning: is_warning(event),
        count: in_series.or(event.count).unwrap_or(1),
        time: event_time(event),
    }
}
