//! Reads the messages of one object: those in its status, and its warnings.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::diagnosis::EvidenceOrigin;

use super::{Detail, Link, Message, Step, detail};
use crate::{
    facts::{
        Index,
        dynamic::{DynamicObject, Health},
        event::{event_evidence, event_message, event_time, first_time, has_reason, is_warning},
        job,
        lean::{Event, Pod},
        node,
        pod::{self, containers, gate_evidence, node_name, status_evidence, unmet_condition},
    },
    model::{
        Evidence, ResourceRef,
        clue::{Fact, Traits, Weight},
        text::contains_any,
    },
};

/// A warning can come this long before the status shows the problem.
const MAX_LEAD: SignedDuration = SignedDuration::from_mins(10);
/// The most events of an object that are read, from the newest one.
const MAX_EVENTS: usize = 20;
/// Parts of the reasons of normal events that report a success.
const SUCCESSES: &[&str] = &["Succe", "Synced", "Completed", "Finished", "Reconciled", "Issued"];
/// Warnings about the steps before a container runs.
const START_FAILURES: &[&str] = &[
    "Failed",
    "FailedAttachVolume",
    "FailedCreatePodSandBox",
    "FailedMapVolume",
    "FailedMount",
    "NetworkNotReady",
];
/// Warnings of the kubelet that seldom stop a pod, or that only repeat that its program fails.
const HINTS: &[&str] = &[
    "DNSConfigForming",
    "FailedToRetrieveImagePullSecret",
    "ProbeWarning",
    "Unhealthy",
];
const NODE_FAULTS: [&str; 4] = ["MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable"];

/// Adds the messages of an object. A text that is known only raises the count of its message.
pub(super) fn add(index: &Index<'_>, step: &Step<'_>, start: Option<Timestamp>, all: &mut Vec<Message>) {
    let (object, link, pod) = (&step.object, step.link, step.pod);
    let dynamic = index.dynamic(object);
    let of_status = match (dynamic, pod) {
        (Some(dynamic), _) => of_dynamic(dynamic),
        (None, Some(pod)) => of_pod(pod),
        (None, None) => of_built_in(index, object),
    };
    for evidence in of_status {
        if all.iter().all(|known| known.fact.evidence.text != evidence.text) {
            // The status of a dynamic object is quoted as "Ready is False (Reason): message".
            let message = match dynamic {
                Some(_) => evidence.text.split_once(": ").map_or("", |(_, message)| message),
                None => evidence.text.as_str(),
            };
            let detail = detail(message, &object.name);
            all.push(new_message(evidence, detail, Weight::Error, link));
        }
    }

    let events = index.events_of(object);
    let events = &events[..events.len().min(MAX_EVENTS)];
    let works = dynamic.is_some_and(|it| matches!(it.summary().health, Health::Good));
    for event in events
        .iter()
        .filter(|it| is_warning(it) && !is_back_off(event_message(it)))
    {
        let last_time = event_time(event);
        let times = start.zip(last_time);
        let is_old = times.is_some_and(|(start, last)| start.duration_since(last) > MAX_LEAD);
        let has_ended = match pod {
            Some(pod) => is_over(pod, event),
            None => (works && !index.is_recent(event)) || events.iter().any(|other| ends(other, event)),
        };
        if !is_old && !has_ended {
            add_event(event, object, link, all);
        }
    }
}

/// Recognizes the messages in which the kubelet only says that it waits before the next attempt.
/// Most failing pods have no others, so they are dropped before anything is built.
fn is_back_off(message: &str) -> bool {
    let is_of_restart = message.starts_with("back-off ") || message.starts_with("Back-off restarting");
    is_of_restart || (message.starts_with("Back-off pulling image") && message.ends_with('"'))
}

fn add_event(event: &Event, object: &ResourceRef, link: Link, all: &mut Vec<Message>) {
    let text = event_message(event).trim();
    let count = event.series.as_ref().and_then(|series| series.count).or(event.count);
    let count = count.and_then(|count| u32::try_from(count).ok()).unwrap_or(1).max(1);
    if text.is_empty() {
        return;
    }
    let is_same = |known: &&mut Message| {
        let known = &known.fact.evidence;
        known.object.kind == object.kind && known.text.trim_end().ends_with(text)
    };
    if let Some(Message { fact, .. }) = all.iter_mut().find(is_same) {
        // A status that repeats an event is no further occurrence.
        let is_event = fact.evidence.origin == EvidenceOrigin::Event;
        fact.count = if is_event {
            fact.count.saturating_add(count)
        } else {
            fact.count.max(count)
        };
        fact.evidence.time = fact.evidence.time.into_iter().chain(first_time(event)).min();
        fact.last_time = fact.last_time.max(event_time(event));
        return;
    }
    let (detail, weight) = if has_reason(event, HINTS) {
        (Detail::Plain, Weight::Hint)
    } else {
        (detail(text, &object.name), Weight::Error)
    };
    let mut evidence = event_evidence(event).at(first_time(event));
    evidence.object = object.clone();
    let mut message = new_message(evidence, detail, weight, link);
    (message.fact.count, message.fact.last_time) = (count, event_time(event));
    all.push(message);
}

fn new_message(evidence: Evidence, detail: Detail, weight: Weight, link: Link) -> Message {
    let traits = Traits {
        weight,
        specificity: detail.into(),
        ..Traits::default()
    };
    let fact = Fact::new(evidence, traits);
    Message { fact, detail, link }
}

/// Returns whether a success has begun after a warning. One that is repeated between the warnings
/// is that of another step.
fn ends(success: &Event, warning: &Event) -> bool {
    let reason = success.reason.as_deref().unwrap_or_default();
    let times = first_time(success).zip(event_time(warning));
    !is_warning(success) && contains_any(reason, SUCCESSES) && times.is_some_and(|(good, bad)| good > bad)
}

/// Returns whether a pod has passed the step that a warning is about.
fn is_over(pod: &Pod, warning: &Event) -> bool {
    if has_reason(warning, &["FailedScheduling"]) {
        return node_name(pod).is_some();
    }
    if event_message(warning).starts_with("Startup probe") {
        let mut main = containers(pod).filter(|container| !container.is_init);
        return main.all(|container| container.status.started == Some(true));
    }
    let ends = containers(pod).filter_map(|container| pod::finished_at(container.terminated()?));
    let last_run = ends.chain(pod::started_at(pod)).max();
    has_reason(warning, START_FAILURES) && last_run.zip(event_time(warning)).is_some_and(|(run, time)| run > time)
}

fn of_dynamic(object: &DynamicObject) -> Vec<Evidence> {
    let summary = object.summary();
    let of_problem = summary.health.problem().into_iter().flat_map(|problem| &problem.quotes);
    let quotes = of_problem.chain(&summary.notes);
    quotes
        .map(|quote| Evidence::status(object.resource(), &quote.text).at(quote.time))
        .collect()
}

fn of_pod(pod: &Pod) -> Vec<Evidence> {
    let waiting = containers(pod).filter(|it| !it.waiting_message().is_empty() && !is_back_off(it.waiting_message()));
    let waiting = waiting.map(|container| container.status_evidence(container.waiting_message()));
    let of_whole = [
        status_evidence(pod),
        unmet_condition(pod, "PodScheduled"),
        gate_evidence(pod),
    ];
    of_whole.into_iter().flatten().chain(waiting).collect()
}

fn of_built_in(index: &Index<'_>, object: &ResourceRef) -> Vec<Evidence> {
    let cluster = index.cluster;
    let mut conditions = Vec::new();
    for condition in index.deployment_conditions(object) {
        if (condition.type_ == "ReplicaFailure") == (condition.status == "True") {
            conditions.push((&condition.message, &condition.last_transition_time));
        }
    }
    let failed = cluster.jobs.find(object).and_then(|it| job::condition(it, "Failed"));
    conditions.extend(failed.map(|it| (&it.message, &it.last_transition_time)));
    if object.kind == "Node"
        && let Some(node) = index.node(&object.name)
    {
        let faults = NODE_FAULTS.iter().filter_map(|type_| node::condition(node, type_));
        let unready = node::condition(node, "Ready").filter(|it| it.status != "True");
        let bad = faults.filter(|it| it.status == "True").chain(unready);
        conditions.extend(bad.map(|it| (&it.message, &it.last_transition_time)));
    }
    if let Some(claim) = index.claim_of(object) {
        let all = claim
            .status
            .iter()
            .flat_map(|status| status.conditions.iter().flatten());
        let errors = all.filter(|it| it.type_.ends_with("Error") && it.status == "True");
        conditions.extend(errors.map(|it| (&it.message, &it.last_transition_time)));
    }
    let quotes = conditions.into_iter().filter_map(|(message, time)| {
        Some(Evidence::status(object.clone(), message.as_ref()?).at(time.as_ref().map(|time| time.0)))
    });
    quotes.collect()
}
