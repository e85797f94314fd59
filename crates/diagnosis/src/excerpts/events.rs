//! Applies the rules to the events of an object whose state is unknown.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::diagnosis::EvidenceOrigin;
use serde_json::json;

use crate::{
    facts::{
        Cluster, Index,
        event::{event_message, event_time, is_warning},
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, text::between},
    report::Finding,
    rules::{admission, images::NO_PULL_SECRET, pods},
};

/// Completes the words "the node" and "the container". The real names are unknown.
const UNNAMED: &str = "of this pod";
/// A probe that has not failed for this long, and only right after the start, has succeeded since.
const PROBE_PAUSE: SignedDuration = SignedDuration::from_mins(1);
/// Kubernetes keeps events for an hour, usually longer than their problem lasts.
const MAX_AGE: SignedDuration = SignedDuration::from_mins(10);
/// Reasons with their cause and advice, for messages that no rule knows. The first ones tell most.
#[rustfmt::skip]
const REASONS: &[(&str, Cause, &str)] = &[
    ("Evicted", Cause::Evicted, "Compare the requests and limits of the pod with its use of what the event names."),
    ("FailedPostStartHook", Cause::ApplicationCrash, "Correct or remove the postStart hook, or repair what it waits for."),
    ("Unhealthy", Cause::ProbeFailed, "Compare port, path and timeout of the probe with the application, and read its log. If it only starts slowly, add a startup probe."),
    ("BackOff", Cause::ApplicationCrash, "Read the log of the last run, with kubectl logs --previous."),
    ("BackoffLimitExceeded", Cause::JobFailed, "Find the reason in the log, then run it again."),
    ("ProvisioningFailed", Cause::VolumePending, "Check the StorageClass of the claim, and the log of its provisioner."),
    ("FailedBinding", Cause::VolumePending, "Give the claim a StorageClass, or create a volume that fits it."),
];

/// A row of a table of events.
#[derive(Debug)]
pub struct BareEvent {
    pub is_warning: bool,
    pub reason: String,
    pub message: String,
    pub age: SignedDuration,
}

impl BareEvent {
    /// Returns whether another event shows that this failure is over.
    fn is_ended_by(&self, other: &Self) -> bool {
        let successes: &[&str] = match self.reason.as_str() {
            "FailedScheduling" => &["Scheduled", "Pulling", "Pulled", "Started"],
            "FailedAttachVolume" => &["SuccessfulAttachVolume", "Pulling", "Pulled", "Started"],
            "FailedMount" | "FailedCreatePodSandBox" | "NetworkNotReady" => &["Pulling", "Pulled", "Started"],
            "Failed" | "BackOff" if self.message.to_lowercase().contains("pull") => &["Started"],
            "FailedCreate" => &["SuccessfulCreate"],
            "ProvisioningFailed" | "FailedBinding" => &["ProvisioningSucceeded"],
            "SyncLoadBalancerFailed" => &["EnsuredLoadBalancer"],
            "NodeNotReady" | "InvalidDiskCapacity" => &["NodeReady", "NodeAllocatableEnforced"],
            _ => &[],
        };
        other.age <= self.age && successes.contains(&other.reason.as_str())
    }

    fn is_probe_of_start(&self, all: &[Self]) -> bool {
        let is_start = |it: &Self| it.reason == "Started" && it.age.saturating_sub(self.age) <= PROBE_PAUSE;
        let is_restart = |it: &Self| it.reason == "BackOff" || it.message.contains("will be restarted");
        self.reason == "Unhealthy" && self.age > PROBE_PAUSE && all.iter().any(is_start) && !all.iter().any(is_restart)
    }
}

/// Returns the recent events of each object, with masked messages.
pub fn recent_events(cluster: &Cluster, now: Timestamp) -> BTreeMap<ResourceRef, Vec<BareEvent>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for event in cluster.trusted_events() {
        let object = &event.involved_object;
        let age = now.duration_since(event_time(event).unwrap_or(now));
        if let (Some(kind), Some(name)) = (&object.kind, &object.name)
            && age <= MAX_AGE
        {
            let namespace = object.namespace.as_deref().unwrap_or_default();
            all.entry(ResourceRef::new(kind, namespace, name))
                .or_default()
                .push(BareEvent {
                    is_warning: is_warning(event),
                    reason: event.reason.as_deref().unwrap_or_default().into(),
                    message: cluster.credentials(namespace).mask(event_message(event)),
                    age,
                });
        }
    }
    all
}

/// Returns the failure that the events of one object show, unless a success has followed it.
pub fn diagnose_events(resource: ResourceRef, events: &[BareEvent]) -> Option<Finding> {
    let is_failure =
        |it: &&BareEvent| it.is_warning || matches!(&*it.reason, "BackOff" | "FailedBinding" | "NodeNotReady");
    let mut open: Vec<_> = events.iter().rev().filter(is_failure).collect();
    open.retain(|it| !events.iter().any(|other| it.is_ended_by(other)) && !it.is_probe_of_start(events));
    open.sort_by_key(|it| it.age);
    let newest = *open.first()?;
    let (symptom, message) = by_rules(&resource, &open).unwrap_or_else(|| {
        let known = REASONS.iter().find_map(|&(reason, cause, advice)| {
            let same = open.iter().filter(|it| it.reason == reason);
            // Only the other probes stop a container.
            Some((
                *same.min_by_key(|it| it.message.starts_with("Readiness"))?,
                cause,
                advice,
            ))
        });
        let advice = "Correct what the warning names, unless it is expected.";
        let (event, cause, advice) = known.unwrap_or((newest, Cause::UnknownCause, advice));
        let detail = "An event reports a failure, and no later one shows its end.";
        let symptom = Symptom::new(cause, resource.clone(), Severity::Medium, detail).fix(Fix::new(advice));
        let title = if known.is_some() { cause.title() } else { &event.reason };
        (symptom.titled(title), event.message.clone())
    });
    let evidence = Evidence::new(EvidenceOrigin::Event, resource, "event", message);
    Some(Finding::of_excerpt(symptom.evidence([evidence])))
}

/// Gives the events to a pod in the state that they imply. Returns its symptom, and the message.
fn by_rules(resource: &ResourceRef, open: &[&BareEvent]) -> Option<(Symptom, String)> {
    let find = |reason: &str| open.iter().find(|it| it.reason == reason);
    let of_images = open.iter().filter(|it| it.reason != "Unhealthy");
    let pull = of_images.filter_map(|it| Some((between(&it.message, "image \"", "\"")?, &it.message)));
    let pull = pull.min_by_key(|(_, message)| message.starts_with("Back-off"));
    let waiting = match (pull, find("Failed")) {
        (Some((_, message)), _) => json!({"reason": "ErrImagePull", "message": message}),
        (None, Some(failed)) => json!({"reason": "CreateContainerConfigError", "message": failed.message}),
        (None, None) => json!({"reason": "ContainerCreating"}),
    };
    let (now, namespace) = (Timestamp::UNIX_EPOCH, &resource.namespace);
    let container =
        json!({"name": UNNAMED, "image": pull.unzip().0.unwrap_or_default(), "state": {"waiting": waiting}});
    let pod = json!({
        "metadata": {"name": resource.name, "namespace": namespace},
        "spec": {"nodeName": find("FailedScheduling").is_none().then_some(UNNAMED), "containers": []},
        "status": {"phase": "Pending", "containerStatuses": [container]},
    });
    let events = open.iter().enumerate().map(|(number, it)| {
        json!({
            "metadata": {"name": number.to_string(), "namespace": namespace},
            "involvedObject": {"kind": "Pod", "name": resource.name, "namespace": namespace},
            "type": "Warning", "reason": it.reason, "message": it.message, "lastTimestamp": now,
        })
    });
    let mut cluster = Cluster::default();
    cluster.add("Pod", vec![pod]).ok()?;
    cluster.add("Event", events.collect()).ok()?;
    cluster.pods.mark_incomplete(None);
    let index = &Index::new(&cluster, now);
    let workload = index.workloads.first()?;
    let (known, message) = match find("FailedCreate") {
        Some(event) => (
            admission::explain(index, workload, &event.message)?,
            event.message.clone(),
        ),
        None => {
            let known = pods::check(index).pop()?;
            let message = known.evidence.first()?.text.to_string();
            (known, message)
        }
    };
    let detail = known
        .detail
        .replace(workload.replicas().as_str(), "")
        .replace(NO_PULL_SECRET, "");
    let symptom = Symptom::new(known.cause, resource.clone(), Severity::Medium, detail.trim()).titled(&known.title);
    Some((symptom.fix(Fix::new(known.fix?.text)), message))
}
