//! Finds the objects whose messages can explain the problem of another one.

use k8s_openapi::{api::core::v1::PersistentVolumeClaim, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use opsdeck_api::WorkloadKind;

use super::{Link, Message, Step};
use crate::{
    facts::{
        Index, Workload,
        dynamic::{DynamicObject, Health},
        metadata::{any_owner, controller, created, name, namespace, namespaced_name},
        pod_context::needs_check,
    },
    graph::claims::has_say,
    model::{ResourceRef, text::has_word},
};

/// The pods of a workload mostly fail in the same way.
const MAX_PODS: usize = 3;
const MAX_CHILDREN: usize = 4;
/// The most words of a message that are looked up.
const MAX_WORDS: usize = 100;
/// The length of `pvc-` and a UID, the name that Kubernetes gives to the volume of a claim.
const VOLUME_NAME_LENGTH: usize = 40;

/// Returns the owner and the parts of an object. `messages` are those of the object.
pub(super) fn of<'a>(index: &Index<'a>, step: &Step<'a>, messages: &[Message]) -> Vec<Step<'a>> {
    let Step { object, link, .. } = step;
    let (workload, dynamic) = (index.workload(object), index.dynamic(object));
    let to = |object: ResourceRef, link: Link| Step::new(index, object, link);
    let mut next = Vec::new();
    if let Some(workload) = workload {
        next.extend(parts(index, workload, *link));
    }
    let claim = index.claim_of(object);
    if let Some(claim) = claim {
        let records = volume_name(index, claim, messages).map(|volume| index.dynamic_named(volume));
        next.extend(records.into_iter().flatten().map(|it| to(it.resource(), Link::Volume)));
    }
    // The other parts of an owner have problems of their own.
    if let Some(dynamic) = dynamic
        && *link != Link::Owner
    {
        let children = index.dynamic_children(object).into_iter();
        // A task tells its result for ever, so only the rules know whether it still matters.
        let parts = children.filter(|child| !child.summary().is_run && may_fail(index, child));
        next.extend(parts.take(MAX_CHILDREN).map(|it| to(it.resource(), Link::Child)));
        next.extend(referenced(index, dynamic).map(|it| to(it.resource(), Link::Referenced)));
    }
    let metadata = (dynamic.map(|it| &it.metadata))
        .or(workload.and_then(|it| it.metadata))
        .or(claim.map(|it| &it.metadata));
    if matches!(link, Link::Own | Link::Owner) {
        next.extend(metadata.and_then(|it| owner(index, it)).map(|it| to(it, Link::Owner)));
    }
    next
}

/// Returns the failing pods of a workload with their ReplicaSets, Jobs and claims.
fn parts<'a>(index: &Index<'a>, workload: &Workload<'a>, link: Link) -> Vec<Step<'a>> {
    let place = &workload.resource.namespace;
    let (mut parts, mut others) = (Vec::new(), Vec::new());
    let failing = workload.pods.iter().copied().filter(|pod| needs_check(index, pod));
    for pod in failing.take(MAX_PODS) {
        let object = ResourceRef::of(pod);
        parts.push(Step {
            object,
            link,
            pod: Some(pod),
        });
        let job = controller(&pod.metadata).filter(|owner| owner.kind == "Job");
        others.extend(job.map(|job| ResourceRef::new("Job", place, &job.name)));
        let volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
        let claims = volumes.filter_map(|volume| volume.persistent_volume_claim.as_ref());
        others.extend(claims.map(|claim| ResourceRef::new("PersistentVolumeClaim", place, &claim.claim_name)));
    }
    let replica_sets = index.replica_sets(&workload.resource).iter().copied();
    let wanted = replica_sets.filter(|it| it.spec.as_ref().is_some_and(|spec| spec.replicas != Some(0)));
    let with_events = wanted.filter(|it| !index.events("ReplicaSet", place, name(&it.metadata)).is_empty());
    others.extend(with_events.map(ResourceRef::of));
    let jobs = index.jobs(&workload.resource).iter().copied();
    others.extend(jobs.max_by_key(|job| created(&job.metadata)).map(ResourceRef::of));
    parts.extend(others.into_iter().map(|object| Step::new(index, object, link)));
    parts
}

fn owner(index: &Index<'_>, metadata: &ObjectMeta) -> Option<ResourceRef> {
    let owner = any_owner(metadata)?;
    let places = [namespace(metadata), ""].into_iter();
    let mut candidates = places.map(|place| ResourceRef::of_owner(owner, place));
    candidates.find(|candidate| index.dynamic(candidate).is_some())
}

/// Returns the name of the volume of a claim. Storage drivers give it to their own objects, in a
/// namespace of their own. No other namespace can guess it, because it has the UID of the claim.
fn volume_name<'m>(index: &Index<'_>, claim: &'m PersistentVolumeClaim, messages: &'m [Message]) -> Option<&'m str> {
    let bound = claim.spec.as_ref().and_then(|spec| spec.volume_name.as_deref());
    let mentioned = messages.iter().flat_map(|message| words(&message.fact.evidence.text));
    let mut names = bound.into_iter().chain(mentioned);
    let volume_name = names.find(|word| word.starts_with("pvc-") && word.len() == VOLUME_NAME_LENGTH)?;
    // A team can write the name of any volume into its claim.
    let holder = index
        .volume(volume_name)
        .and_then(|it| it.spec.as_ref()?.claim_ref.as_ref());
    let is_own = match holder {
        Some(holder) => {
            holder.namespace.as_deref().zip(holder.name.as_deref()) == Some(namespaced_name(&claim.metadata))
        }
        None => volume_name.strip_prefix("pvc-") == claim.metadata.uid.as_deref(),
    };
    is_own.then_some(volume_name)
}

fn may_fail(index: &Index<'_>, object: &DynamicObject) -> bool {
    let summary = object.summary();
    match summary.health {
        Health::Bad(_) => true,
        Health::Unknown => !summary.notes.is_empty() || index.warning(&object.resource()).is_some(),
        Health::Good => false,
    }
}

/// Returns whether an object may lead to another one. Cluster-wide objects serve all namespaces.
fn may_follow(from: &ResourceRef, to: &ResourceRef) -> bool {
    from != to && (has_say(from, to) || to.namespace.is_empty())
}

fn referenced<'a>(index: &Index<'a>, object: &DynamicObject) -> impl Iterator<Item = &'a DynamicObject> + use<'a> {
    let (from, mut found) = (object.resource(), Vec::new());
    for reference in object.summary().links.iter().flat_map(|links| &links.references) {
        // `clusterRef` can stand for a `KafkaCluster`.
        let kind = reference.kind.to_lowercase();
        found.extend(index.dynamic_named(&reference.name).into_iter().filter(|other| {
            other.kind.to_lowercase().ends_with(&kind) && may_follow(&from, &other.resource()) && may_fail(index, other)
        }));
    }
    found.into_iter()
}

/// Returns the words of a text that can be names of objects.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let parts = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-' && c != '.');
    let trimmed = parts.map(|part| part.trim_matches(['.', '-']));
    trimmed.filter(|word| word.len() > 1).take(MAX_WORDS)
}

/// Returns the objects that a message of `from` names, unless they work.
pub(super) fn named(index: &Index<'_>, from: &ResourceRef, message: &str) -> Vec<ResourceRef> {
    let mut found = Vec::new();
    if index.cluster.dynamic_objects.is_empty() {
        return found;
    }
    let lower = message.to_lowercase();
    let kinds: &[WorkloadKind] = if from.group.is_empty() { &[] } else { &WorkloadKind::ALL };
    let kinds = kinds.iter().map(|kind| kind.name());
    let workload_kinds: Vec<&str> = kinds.filter(|kind| lower.contains(&kind.to_lowercase())).collect();
    for word in words(message) {
        // A plain word such as "default" is a name only beside its kind.
        let is_distinct = word.contains('-') && word != from.name;
        let is_meant = |kind: &str| is_distinct || lower.contains(&kind.to_lowercase());
        let dynamic = index.dynamic_named(word).into_iter();
        let dynamic = dynamic.filter(|it| is_meant(&it.kind) && may_fail(index, it));
        found.extend(dynamic.map(DynamicObject::resource));
        // The parts of a built-in object are known without its messages.
        if from.group.is_empty() {
            continue;
        }
        if let Some(claim) = index.claim(&from.namespace, word)
            && (is_meant("PersistentVolumeClaim") || has_word(&lower, "pvc"))
        {
            found.push(ResourceRef::of(claim));
        }
        for kind in &workload_kinds {
            let workload = index.workload(&ResourceRef::new(kind, &from.namespace, word));
            found.extend(
                workload
                    .filter(|it| !it.has_all_replicas())
                    .map(|it| it.resource.clone()),
            );
        }
    }
    found.retain(|to| may_follow(from, to));
    found.sort();
    found.dedup();
    found
}
