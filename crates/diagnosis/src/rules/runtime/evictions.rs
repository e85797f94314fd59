//! Pods that their node has stopped or refused for lack of memory, disk space or process IDs.

use std::collections::BTreeMap;

use foldhash::HashMap;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, WorkloadKind, phrase};
use serde_json::json;

use super::memory::doubled;
use crate::{
    facts::{
        Index, PodContext, Workload,
        event::{event_evidence, event_time, first_time},
        lean::{Event, Pod},
        metadata::namespaced_name,
        pod::{containers, failure_reason, finished_at, is_finished, node_name, not_ready_since, revision},
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, Verb, quantity, text::join},
    rules::patch,
};

/// An eviction is reported for this long. Kubernetes keeps evicted pods much longer.
const REPORT_TIME: SignedDuration = SignedDuration::from_mins(10);
/// Evictions in this time count as repeated.
const COUNT_TIME: SignedDuration = SignedDuration::from_hours(1);
/// Evictions in this time count as repeated if they come from [`MIN_SLOW_SHORTAGES`] shortages.
const SLOW_COUNT_TIME: SignedDuration = SignedDuration::from_hours(24);
const MIN_SLOW_SHORTAGES: usize = 3;
/// A node that evicts several pods within this time had one shortage.
const SHORTAGE_TIME: SignedDuration = SignedDuration::from_mins(2);
/// A container that uses less of the memory of its node has not caused the shortage.
const MIN_NODE_PERCENT: i64 = 20;

/// The reason for an eviction, from the messages in `pkg/kubelet/eviction/helpers.go`.
#[derive(Clone, Copy, Debug)]
enum Reason<'a> {
    ContainerLimit {
        container: &'a str,
        limit: &'a str,
    },
    PodLimit {
        limit: &'a str,
    },
    VolumeLimit {
        volume: &'a str,
        limit: &'a str,
    },
    /// The node stopped a running pod.
    Shortage {
        resource: &'a str,
    },
    /// The node refused a new pod.
    Pressure {
        conditions: &'a str,
    },
    Unknown,
}

impl<'a> Reason<'a> {
    fn parse(message: &'a str) -> Self {
        let after = |text: &str, end: char| Some(message.split_once(text)?.1.split(end).next()?.trim_end_matches('.'));
        if let Some((volume, limit)) = after("EmptyDir volume \"", '"').zip(after("the limit \"", '"')) {
            Self::VolumeLimit { volume, limit }
        } else if let Some((container, limit)) = after("Container ", ' ').zip(after("storage limit \"", '"')) {
            Self::ContainerLimit { container, limit }
        } else if let Some(limit) = after("total limit of containers ", ' ') {
            Self::PodLimit { limit }
        } else if let Some(conditions) = after("had condition: [", ']').or_else(|| after("on resource: [", ']')) {
            Self::Pressure { conditions }
        } else if let Some(resource) = after("low on resource: ", ' ') {
            Self::Shortage { resource }
        } else {
            Self::Unknown
        }
    }

    /// Returns whether the pod exceeded a limit of its own, as its replacement will.
    fn is_own_limit(self) -> bool {
        matches!(
            self,
            Self::ContainerLimit { .. } | Self::PodLimit { .. } | Self::VolumeLimit { .. }
        )
    }
}

#[derive(Debug)]
struct Eviction<'a> {
    reason: Reason<'a>,
    /// None if a controller has deleted the pod.
    pod: Option<&'a Pod>,
    evidence: Evidence,
    /// One event can stand for several evictions of pods with the same name.
    count: usize,
    first: Option<Timestamp>,
}

impl<'a> Eviction<'a> {
    fn of_pod(pod: &'a Pod) -> Option<Self> {
        let status = pod.status.as_ref().filter(|_| failure_reason(pod) == Some("Evicted"))?;
        let message = status.message.as_deref().unwrap_or_default();
        // An evicted pod can lack its conditions.
        let ends = containers(pod).filter_map(|container| finished_at(container.terminated()?));
        let time = ends.chain(not_ready_since(pod)).max();
        Some(Self {
            count: 1,
            first: time,
            reason: Reason::parse(message),
            pod: Some(pod),
            evidence: Evidence::status(ResourceRef::of(pod), message.trim_end()).at(time),
        })
    }

    fn time(&self) -> Option<Timestamp> {
        self.evidence.time
    }

    /// Returns the symptom about the workload. `count` is a sentence, or empty.
    fn symptom(&self, workload: &Workload<'_>, count: &Phrase) -> Symptom {
        let node = self.pod.and_then(node_name);
        let (problem, fix) = describe(self.reason, workload, node);
        let detail = phrase!("{problem} {count}{}", workload.replicas());
        let symptom = Symptom::new(Cause::Evicted, workload.resource.clone(), workload.severity(), detail);
        let node = node.filter(|_| !self.reason.is_own_limit());
        let symptom = symptom.consequence_of(node.map(|node| ResourceRef::new("Node", "", node)));
        symptom.evidence([self.evidence.clone()]).fix(fix)
    }
}

fn describe(reason: Reason<'_>, workload: &Workload<'_>, node: Option<&str>) -> (Phrase, Fix) {
    let the_node = node.map_or("The node".into(), |node| phrase!("The node {node}"));
    let describe_node = Verb::Describe.with(&node.map_or(vec!["nodes"], |node| vec!["node", node]));
    let double = |container: &str, limit| patch::limit(workload, container, "ephemeral-storage", &doubled(limit));
    let raise = |what: &str, limit: &str| {
        Fix::new(phrase!(
            "Raise {what:tr} from {limit} to {}, or let the application write less.",
            doubled(limit)
        ))
    };
    match reason {
        Reason::ContainerLimit { container, limit } => (
            phrase!("The container {container} wrote more than its ephemeral-storage limit of {limit}."),
            raise("the limit", limit).remedies(double(container, limit)),
        ),
        Reason::PodLimit { limit } => {
            let remedy = match workload.spec().map(|spec| spec.containers.as_slice()) {
                Some([only]) => double(&only.name, limit),
                _ => None,
            };
            (
                phrase!("A pod wrote more than the ephemeral-storage limit of its containers, {limit}."),
                raise("the limit", limit).edit(&workload.resource).remedies(remedy),
            )
        }
        Reason::VolumeLimit { volume, limit } => (
            phrase!("The emptyDir volume {volume} grew beyond its sizeLimit of {limit}."),
            raise("the sizeLimit", limit).remedies(patch::pod(
                workload,
                [(format!("volumes[{volume}].emptyDir.sizeLimit"), json!(doubled(limit)))],
                "The volume needs more space than its limit.",
            )),
        ),
        Reason::Shortage { resource: "memory" } => (
            phrase!("{the_node} stopped a pod because the node was low on memory."),
            Fix::new("Set memory requests that match the real use of the containers.").edit(&workload.resource),
        ),
        Reason::Shortage { resource } => (
            phrase!("{the_node} stopped a pod because the node was low on {resource}."),
            Fix::new(relieve(resource)).command(describe_node),
        ),
        Reason::Pressure { conditions } => (
            phrase!("{the_node} refused a new pod because the node has {conditions}."),
            Fix::new(relieve(conditions)).command(describe_node),
        ),
        Reason::Unknown => (
            phrase!("{the_node} evicted a pod."),
            Fix::new("Check the conditions and events of the node.").command(describe_node),
        ),
    }
}

/// Returns the advice for a resource or a condition of a node.
fn relieve(shortage: &str) -> &'static str {
    match shortage {
        "pids" | "PIDPressure" => "Find the pod that starts too many processes on the node.",
        "MemoryPressure" => "Move pods away from the node, or set memory requests that match their real use.",
        _ => "Free disk space on the node, or enlarge its disk. Images, logs and emptyDir volumes use it.",
    }
}

/// Returns the container of an eviction for memory that had no request, and its use in bytes.
fn use_without_request(message: &str) -> Option<(&str, i64)> {
    let parts = message.split(". Container ").skip(1);
    let uses = parts.filter_map(|part| {
        let (container, rest) = part.split_once(" was using ")?;
        let (amount, request) = rest.split_once(", ")?;
        let has_none = request.starts_with("request is 0,") || request.contains("request of 0");
        has_none.then_some((container, quantity::bytes(amount)?))
    });
    uses.max_by_key(|(_, bytes)| *bytes)
}

/// Names the workload that has filled a node without a memory request. The scheduler reserves
/// nothing for its replacement either, so that can fill the next node.
pub(crate) fn explain_memory_pressure(index: &Index<'_>, symptoms: &mut [Symptom]) {
    let mut nodes = symptoms
        .iter_mut()
        .filter(|it| it.cause == Cause::NodeMemoryPressure)
        .peekable();
    if nodes.peek().is_none() {
        return;
    }
    let mut evicted = Vec::new();
    for (workload, evictions) in recent_evictions(index) {
        let recent = evictions.into_iter().filter(|it| {
            matches!(it.reason, Reason::Shortage { resource: "memory" })
                && it.time().is_some_and(|time| index.age(time) <= REPORT_TIME)
        });
        evicted.extend(recent.map(|eviction| (workload, eviction)));
    }
    for symptom in nodes {
        let node = symptom.resource.name.as_str();
        let on_node = evicted
            .iter()
            .filter(|(_, it)| it.pod.and_then(node_name) == Some(node));
        let uses = on_node.filter_map(|(workload, it)| Some((*workload, it, use_without_request(&it.evidence.text)?)));
        let Some((workload, eviction, (container, bytes))) = uses.max_by_key(|(.., (_, bytes))| *bytes) else {
            continue;
        };
        // The kubelet evicts pods without a request first, however little they use.
        let size = index
            .node(node)
            .and_then(|it| it.status.as_ref()?.allocatable.as_ref()?.get("memory"));
        if size
            .and_then(|it| quantity::bytes(&it.0))
            .is_some_and(|size| bytes < size / 100 * MIN_NODE_PERCENT)
        {
            continue;
        }
        let fact = phrase!(
            "It has evicted {workload}, whose container {container} used {}Mi and has no memory request.",
            bytes >> 20
        );
        symptom.detail = join([symptom.detail.trim_end(), fact]);
        symptom.evidence.push(eviction.evidence.clone());
        let text = phrase!("Give {workload} a memory request and a limit, or its new pod can fill another node.");
        symptom.fix = Some(Fix::new(text).edit(workload));
    }
}

/// Reports an evicted pod.
pub(crate) fn check_eviction(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let eviction = Eviction::of_pod(pod.pod)?;
    let mut symptom = eviction
        .symptom(pod.workload, &Phrase::default())
        .since(eviction.time());
    let is_old = eviction.time().is_some_and(|time| pod.index.age(time) > REPORT_TIME);
    let is_replaced = pod.workload.ready >= pod.workload.desired;
    symptom.severity = match pod.workload.resource.kind.as_str() {
        _ if is_old => Severity::Low,
        // No controller replaces a pod without an owner.
        "Pod" => Severity::Medium,
        _ if is_replaced || outdated(pod.workload)(pod.pod) => Severity::Low,
        _ => symptom.severity,
    };
    Some(symptom)
}

/// Reports workloads whose pods are evicted again and again, also while a replacement serves.
pub(crate) fn check_repeated_evictions(index: &Index<'_>) -> Vec<Symptom> {
    let evictions = recent_evictions(index).into_iter();
    let symptoms = evictions.filter_map(|(resource, mut evictions)| {
        let workload = index.workload(resource)?;
        let is_outdated = outdated(workload);
        evictions.retain(|eviction| !eviction.pod.is_some_and(&is_outdated));
        evictions.sort_by_key(Eviction::time);
        let times: Vec<Timestamp> = evictions.iter().filter_map(Eviction::time).collect();
        let pauses = times
            .windows(2)
            .filter(|pair| pair[1].duration_since(pair[0]) > SHORTAGE_TIME);
        if pauses.count() + 1 < MIN_SLOW_SHORTAGES {
            evictions.retain(|eviction| eviction.time().is_some_and(|time| index.age(time) <= COUNT_TIME));
        }
        let count: usize = evictions.iter().map(|eviction| eviction.count).sum();
        let first = evictions.iter().filter_map(|eviction| eviction.first).min()?;
        let last = evictions.last()?;
        let span = last.time()?.duration_since(first);
        // The next eviction is due after the usual time between two of them.
        let interval = span / i32::try_from(count - 1).ok()?.max(1);
        let is_over = index.age(last.time()?) > REPORT_TIME.max(interval * 2);
        if is_over || !(last.reason.is_own_limit() || span > SHORTAGE_TIME) {
            return None;
        }
        let count = match count {
            1 => Phrase::default(),
            count if index.age(first) > COUNT_TIME => phrase!("{count} pods were evicted over several hours. "),
            count => phrase!("{count} pods were evicted in the last hour. "),
        };
        // The higher confidence puts these texts before those about a single pod.
        Some(last.symptom(workload, &count).since(Some(first)).confidence(0.95))
    });
    symptoms.collect()
}

/// Returns a test for pods of a revision that a newer one has replaced.
fn outdated<'a>(workload: &Workload<'a>) -> impl Fn(&Pod) -> bool + use<'a> {
    let active = workload.pods.iter().copied().filter(|pod| !is_finished(pod));
    let newest = active.max_by_key(|pod| pod.metadata.creation_timestamp.clone());
    move |pod| newest.is_some_and(|newest| revision(newest) != revision(pod))
}

/// Returns the evictions of the last day by workload.
///
/// Some are only in events: StatefulSets and DaemonSets delete their evicted pods, and a pod whose
/// containers end with exit code 0 can lose the reason.
fn recent_evictions<'i, 'a>(index: &'i Index<'a>) -> BTreeMap<&'i ResourceRef, Vec<Eviction<'a>>> {
    let is_recent = |time: Option<Timestamp>| time.is_some_and(|time| index.age(time) <= SLOW_COUNT_TIME);
    let mut events: HashMap<(&str, &str), Vec<&Event>> = HashMap::default();
    for event in index.cluster.trusted_events() {
        // Other controllers use the same reason when they move pods on purpose.
        let is_of_kubelet = || {
            !matches!(
                Reason::parse(event.message.as_deref().unwrap_or_default()),
                Reason::Unknown
            )
        };
        if event.reason.as_deref() == Some("Evicted") && is_recent(event_time(event)) && is_of_kubelet() {
            let pod = &event.involved_object;
            let key = [&pod.namespace, &pod.name].map(|part| part.as_deref().unwrap_or_default());
            events.entry(key.into()).or_default().push(event);
        }
    }
    let of_event = |event: &'a Event, pod| Eviction {
        reason: Reason::parse(event.message.as_deref().unwrap_or_default()),
        pod,
        evidence: event_evidence(event),
        count: event
            .count
            .and_then(|count| usize::try_from(count).ok())
            .unwrap_or(1)
            .max(1),
        first: first_time(event),
    };
    let mut evictions: BTreeMap<_, Vec<_>> = BTreeMap::new();
    let has_replicas = |workload: &&Workload<'_>| workload.is_running();
    for workload in index.workloads.iter().filter(has_replicas) {
        for &pod in &workload.pods {
            let reported = (!events.is_empty()).then(|| events.remove(&namespaced_name(&pod.metadata)));
            let found: Vec<_> = match Eviction::of_pod(pod) {
                Some(eviction) => is_recent(eviction.time()).then_some(eviction).into_iter().collect(),
                None => {
                    let reported = reported.flatten().into_iter().flatten();
                    // A running pod has only the name of the evicted one.
                    reported
                        .map(|event| of_event(event, is_finished(pod).then_some(pod)))
                        .collect()
                }
            };
            if !found.is_empty() {
                evictions.entry(&workload.resource).or_default().extend(found);
            }
        }
    }
    let mut deleted: Vec<_> = events.into_iter().collect();
    deleted.sort_unstable_by_key(|(pod, _)| *pod);
    for ((namespace, pod), reported) in deleted {
        if let Some(workload) = owner_by_name(index, namespace, pod).filter(has_replicas) {
            let found = reported.into_iter().map(|event| of_event(event, None));
            evictions.entry(&workload.resource).or_default().extend(found);
        }
    }
    evictions
}

/// Returns the workload of a deleted pod. Controllers append one or two parts to its name.
fn owner_by_name<'i, 'a>(index: &'i Index<'a>, namespace: &str, pod: &str) -> Option<&'i Workload<'a>> {
    let (owner, _) = pod.rsplit_once('-')?;
    let find = |kind: WorkloadKind, name| index.workload(&ResourceRef::new(kind.name(), namespace, name));
    find(WorkloadKind::StatefulSet, owner)
        .or_else(|| find(WorkloadKind::DaemonSet, owner))
        .or_else(|| find(WorkloadKind::Deployment, owner.rsplit_once('-')?.0))
}
