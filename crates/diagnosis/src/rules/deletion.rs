//! Objects that are not deleted, although somebody has asked for it.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{api::core::v1::Namespace, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use opsdeck_api::{Phrase, WorkloadKind, phrase};

use super::settle::mark_undated;
use crate::{
    facts::{
        Index, Workload, event::event_evidence, lean::Pod, metadata::name, node, objects::find_objects, pod::node_name,
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, Verb},
};

/// Controllers may need this long to clean up. The time of a pod includes its grace period.
const MAX_DELETION_TIME: SignedDuration = SignedDuration::from_mins(5);
/// The finalizers of custom resources often wait for a cloud provider.
const MAX_CUSTOM_DELETION_TIME: SignedDuration = SignedDuration::from_mins(15);
/// The finalizer of a node waits until the node is drained.
const MAX_NODE_DELETION_TIME: SignedDuration = SignedDuration::from_hours(1);

/// Finalizers of Kubernetes, and the steps after which it removes them.
const FINALIZERS: &[(&str, &str)] = &[
    (
        "kubernetes.io/pvc-protection",
        "Back up the data if it is still needed. Deleting the pods that use the claim then ends the wait, and can lose the data.",
    ),
    (
        "kubernetes.io/pv-protection",
        "Back up the data if it is still needed. Deleting the claim of the volume then ends the wait, and can lose the data.",
    ),
    (
        "foregroundDeletion",
        "Find out why the objects that it owns are not deleted.",
    ),
    (
        "service.kubernetes.io/load-balancer-cleanup",
        "Find out why the cloud controller cannot delete the load balancer.",
    ),
];

/// An object that waits for a finalizer.
struct StuckObject<'a> {
    resource: ResourceRef,
    finalizer: &'a str,
    since: Timestamp,
}

pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    // One controller that is gone leaves many objects behind. They are one problem.
    let mut groups: BTreeMap<(String, &str), Vec<StuckObject<'_>>> = BTreeMap::new();
    let mut contents: BTreeMap<String, Vec<StuckObject<'_>>> = BTreeMap::new();
    for object in stuck_objects(index) {
        let namespace = object.resource.namespace.clone();
        if index.is_terminating(&namespace) {
            contents.entry(namespace).or_default().push(object);
        } else {
            groups.entry((namespace, object.finalizer)).or_default().push(object);
        }
    }
    let namespaces = index.cluster.namespaces.iter().filter_map(|namespace| {
        let content = contents.get(name(&namespace.metadata));
        check_namespace(index, namespace, content.map(Vec::as_slice).unwrap_or_default())
    });
    let pods = index.workloads.iter().flat_map(|workload| {
        let pods = workload.pods.iter();
        pods.filter_map(move |pod| check_pod(index, workload, pod))
    });
    let others = groups.values().filter_map(|group| check_group(index, group));
    namespaces.chain(pods).chain(others).collect()
}

/// Returns since when an object should be gone, if this is longer ago than `limit`.
fn stuck_since(index: &Index<'_>, metadata: &ObjectMeta, limit: SignedDuration) -> Option<Timestamp> {
    let time = metadata.deletion_timestamp.as_ref()?.0;
    (index.age(time) > limit).then_some(time)
}

fn first_finalizer(metadata: &ObjectMeta) -> Option<&str> {
    metadata.finalizers.as_ref()?.first().map(String::as_str)
}

/// Returns the stuck objects other than pods and namespaces, oldest first.
fn stuck_objects<'a>(index: &Index<'a>) -> Vec<StuckObject<'a>> {
    let deleted = find_objects(index.cluster, |metadata| metadata.deletion_timestamp.is_some());
    let stuck = deleted.into_iter().filter_map(|(resource, metadata)| {
        let finalizer = first_finalizer(metadata)?;
        let has_pods = index
            .workload(&resource)
            .is_some_and(|workload| !workload.pods.is_empty());
        let limit = match resource.kind.as_str() {
            _ if finalizer == "foregroundDeletion" && (has_pods || resource.kind == "ReplicaSet") => return None,
            _ if !resource.group.is_empty() => MAX_CUSTOM_DELETION_TIME,
            "Pod" | "Namespace" => return None,
            "Node" if index.node(&resource.name).is_some_and(|node| !node::is_ready(node)) => return None,
            "Node" => MAX_NODE_DELETION_TIME,
            _ => MAX_DELETION_TIME,
        };
        Some(StuckObject {
            since: stuck_since(index, metadata, limit)?,
            resource,
            finalizer,
        })
    });
    let mut stuck: Vec<_> = stuck.collect();
    stuck.sort_by(|left, right| (left.since, &left.resource).cmp(&(right.since, &right.resource)));
    stuck
}

/// Reports the first of the objects that wait for the same finalizer.
fn check_group(index: &Index<'_>, group: &[StuckObject<'_>]) -> Option<Symptom> {
    let (first, others) = group.split_first()?;
    let StuckObject {
        resource,
        finalizer,
        since,
    } = first;
    let detail = phrase!(
        "The {} should be deleted, but its finalizer {finalizer} remains.",
        resource.kind
    );
    let symptom = stuck(resource.clone(), Severity::Medium, detail, *since)
        .evidence(index.warning(resource).map(event_evidence))
        .affects(others.iter().map(|other| other.resource.clone()));
    Some(symptom.fix(finalizer_fix(resource, finalizer)))
}

fn finalizer_fix(resource: &ResourceRef, finalizer: &str) -> Fix {
    match FINALIZERS.iter().find(|(known, _)| *known == finalizer) {
        Some((_, advice)) => Fix::new(*advice).describe(resource),
        None => Fix::new(phrase!(
            "Repair the controller that handles {finalizer}. If it is gone for good, remove the finalizer. That skips \
             its cleanup."
        ))
        .edit(resource),
    }
}

fn check_namespace(index: &Index<'_>, namespace: &Namespace, content: &[StuckObject<'_>]) -> Option<Symptom> {
    let since = namespace.metadata.deletion_timestamp.as_ref()?.0;
    let resource = ResourceRef::of(namespace);
    let conditions = namespace.status.iter().flat_map(|status| &status.conditions).flatten();
    let mut problems: Vec<_> = conditions.filter(|condition| condition.status == "True").collect();
    let is_young = index.age(since) <= MAX_DELETION_TIME;
    // A routine deletion has remaining content, but no failure.
    let has_failure = problems.iter().any(|condition| condition.type_.ends_with("Failure"));
    if is_young && !(has_failure && index.may_be_older(since)) {
        return None;
    }
    // Later conditions are more specific, but nothing is deleted without the list of APIs.
    problems.reverse();
    problems.sort_by_key(|condition| condition.type_ != "NamespaceDeletionDiscoveryFailure");
    let messages = || problems.iter().filter_map(|condition| condition.message.as_deref());
    let api_services: Vec<_> = messages().flat_map(failing_api_services).collect();
    let (reason, fix) = if let Some(api_service) = api_services.first() {
        let fix = Fix::new("Repair the server behind the APIService. If it was removed, delete the APIService.");
        let command = Verb::Get.of(api_service);
        (phrase!("the {api_service} does not respond"), fix.command(command))
    } else if let Some(StuckObject {
        resource, finalizer, ..
    }) = content.first()
    {
        let reason = phrase!("{resource} has the finalizer {finalizer}");
        (reason, finalizer_fix(resource, finalizer))
    } else if let Some(finalizer) = first_finalizer(&namespace.metadata).filter(|_| problems.is_empty()) {
        let reason = phrase!("its finalizer {finalizer} remains");
        (reason, finalizer_fix(&resource, finalizer))
    } else {
        let fix = Fix::new("Find the remaining objects, and start the controller that should remove their finalizers.");
        ("some of its objects remain".into(), fix.describe(&resource))
    };
    let detail = phrase!("The namespace cannot be deleted, because {reason}.");
    let mut symptom = stuck(resource, Severity::Medium, detail, since)
        .evidence(messages().map(|message| Evidence::status(ResourceRef::of(namespace), message)))
        .affects(content.iter().map(|object| object.resource.clone()))
        .fix(fix);
    if is_young {
        mark_undated(&mut symptom);
    }
    Some(symptom.consequence_of(api_services))
}

/// Parses "… list of server APIs: metrics.k8s.io/v1beta1: stale GroupVersion discovery: …".
fn failing_api_services(message: &str) -> impl Iterator<Item = ResourceRef> {
    let (_, failures) = message.split_once("list of server APIs: ").unwrap_or_default();
    failures.split(", ").filter_map(|failure| {
        let (api, _) = failure.split_once(": ").filter(|(api, _)| !api.contains(' '))?;
        let (group, version) = api.split_once('/')?;
        Some(ResourceRef::new("APIService", "", &format!("{version}.{group}")))
    })
}

fn check_pod(index: &Index<'_>, workload: &Workload<'_>, pod: &Pod) -> Option<Symptom> {
    let since = stuck_since(index, &pod.metadata, MAX_DELETION_TIME)?;
    let node = node_name(pod);
    // The symptom about a failed node covers its pods.
    if node
        .and_then(|node| index.node(node))
        .is_some_and(|node| !node::is_ready(node))
    {
        return None;
    }
    let resource = ResourceRef::of(pod);
    let (reason, fix) = match first_finalizer(&pod.metadata) {
        Some(finalizer) => (
            phrase!("no controller removes its finalizer {finalizer}"),
            finalizer_fix(&resource, finalizer),
        ),
        None => (
            phrase!("the node {} does not stop it", node?),
            Fix::new("Find out why the pod does not end. Its volumes can still be in use.").describe(&resource),
        ),
    };
    let detail = phrase!("The pod {} should be deleted, but {reason}.", resource.name);
    // Without the workload, only a pod with a fixed name is known to block its replacement.
    let is_replaced = workload.template.is_some() || WorkloadKind::has_ordinals(&workload.resource.kind);
    let (severity, detail) = if is_replaced && !workload.is_batch() && !index.is_being_deleted(workload) {
        (workload.severity(), phrase!("{detail} {}", workload.replicas()))
    } else {
        (Severity::Medium, detail)
    };
    let event = index.event(&resource, "FailedKillPod");
    let symptom = stuck(workload.resource.clone(), severity, detail, since);
    Some(symptom.evidence(event.map(event_evidence)).fix(fix))
}

fn stuck(resource: ResourceRef, severity: Severity, detail: Phrase, since: Timestamp) -> Symptom {
    Symptom::new(Cause::DeletionStuck, resource, severity, detail).since(Some(since))
}
