//! The pods, objects, events and revisions of one workload, for people who search a cause.
//!
//! Nothing here is masked. Each function returns nothing if the object is no workload.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::Timestamp;
use opsdeck_api::WorkloadKind;
use serde_json::Value;

use super::situation::{EventSummary, event_summary};
use crate::{
    changes::timeline::Timeline,
    facts::{
        Cluster, Index, Workload,
        config::used_config,
        event::{event_time, is_warning},
        lean::{Event, Pod},
        metadata::{annotation, created, name},
        pod::{containers, has_restarted, is_ready, node_name, phase},
        revisions,
    },
    model::{Change, ResourceRef},
};

const DEFAULT_CONTAINER_ANNOTATION: &str = "kubectl.kubernetes.io/default-container";
/// The length of the random end of a generated name.
const RANDOM_SUFFIX_LENGTH: usize = 5;
/// The API server cuts a longer `generateName`, so that the name has at most 63 characters.
const MAX_PREFIX_LENGTH: usize = 58;

#[derive(Clone, Debug, PartialEq)]
pub struct WorkloadPod {
    pub name: String,
    pub node: Option<String>,
    pub created: Option<Timestamp>,
    pub is_ready: bool,
    /// The container that fails comes first, or else that of the application.
    pub containers: Vec<String>,
}

/// One version of the pod template.
#[derive(Clone, Debug, PartialEq)]
pub struct WorkloadVersion {
    pub name: String,
    pub number: Option<i64>,
    pub time: Option<Timestamp>,
    pub template: Value,
    /// The differences to the next older version.
    pub changes: Vec<Change>,
    pub failing_pods: usize,
    pub can_roll_back: bool,
}

/// Returns the failing pods first, then those that have restarted, and the newest of each group.
pub fn workload_pods(cluster: &Cluster, resource: &ResourceRef, now: Timestamp) -> Vec<WorkloadPod> {
    let part = cluster.namespace_part(&resource.namespace);
    let index = Index::of_part(cluster, &part, now);
    let Some(workload) = index.workload(resource) else {
        return Vec::new();
    };
    let mut pods = workload.pods.clone();
    pods.sort_by_cached_key(|&pod| {
        let works = is_ready(pod) || phase(pod) == "Succeeded";
        let metadata = &pod.metadata;
        (works, !has_restarted(pod), Reverse(created(metadata)), name(metadata))
    });
    let describe = |pod: &Pod| WorkloadPod {
        name: name(&pod.metadata).into(),
        node: node_name(pod).map(Into::into),
        created: created(&pod.metadata),
        is_ready: is_ready(pod),
        containers: container_names(workload, pod),
    };
    pods.into_iter().map(describe).collect()
}

fn container_names(workload: &Workload<'_>, pod: &Pod) -> Vec<String> {
    let failing = containers(pod).filter(|it| !it.status.ready && !it.has_completed());
    // Init containers come first, and the others wait for them.
    let failing: Vec<&str> = failing.map(|it| it.status.name.as_str()).collect();
    let init = containers(pod).find(|it| it.is_init && failing.contains(&it.status.name.as_str()));
    let template = workload.template.and_then(|it| it.metadata.as_ref());
    let annotated = template.and_then(|it| annotation(it, DEFAULT_CONTAINER_ANNOTATION));
    // An injected sidecar can be the first container of a pod, but is not in the template.
    let declared: Vec<&str> = workload.containers().map(|it| it.name.as_str()).collect();
    let specified = pod.spec.iter().flat_map(|spec| &spec.containers);
    let reported = containers(pod).map(|it| it.status.name.as_str());
    let all: BTreeSet<&str> = specified.map(|it| it.name.as_str()).chain(reported).collect();
    let mut names: Vec<&str> = all.into_iter().collect();
    names.sort_by_key(|&name| {
        let position = declared.iter().position(|it| *it == name).unwrap_or(usize::MAX);
        let is_blocking = init.is_some_and(|it| it.status.name == name);
        (
            !is_blocking,
            !failing.contains(&name),
            annotated != Some(name),
            position,
        )
    });
    names.into_iter().map(Into::into).collect()
}

/// Returns the objects in the namespace of a workload that it uses, or that act on it.
pub fn used_objects(cluster: &Cluster, resource: &ResourceRef, now: Timestamp) -> BTreeSet<ResourceRef> {
    let part = cluster.namespace_part(&resource.namespace);
    let index = Index::of_part(cluster, &part, now);
    let used = index.workload(resource).map(|workload| used_by(cluster, workload));
    used.unwrap_or_default()
}

fn used_by(cluster: &Cluster, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
    let resource = &workload.resource;
    let mut used: BTreeSet<_> = used_config(workload).collect();
    used.extend(workload.services.iter().map(|service| ResourceRef::of(*service)));
    used.extend(cluster.autoscalers_of(resource).map(ResourceRef::of));
    let specs = workload.pods.iter().filter_map(|pod| pod.spec.as_ref());
    for volume in specs.flat_map(|spec| spec.volumes.iter().flatten()) {
        if let Some(claim) = &volume.persistent_volume_claim {
            let (namespace, name) = (&resource.namespace, &claim.claim_name);
            used.insert(ResourceRef::new("PersistentVolumeClaim", namespace, name));
        }
    }
    used
}

/// Returns the events of a workload, of its present and deleted pods and of what it uses, and the
/// warnings about its nodes. The newest comes first.
pub fn workload_events(cluster: &Cluster, resource: &ResourceRef, now: Timestamp) -> Vec<(ResourceRef, EventSummary)> {
    let part = cluster.namespace_part(&resource.namespace);
    let index = Index::of_part(cluster, &part, now);
    let Some(workload) = index.workload(resource) else {
        return Vec::new();
    };
    let in_namespace = |kind: &str, name: &str| ResourceRef::new(kind, &resource.namespace, name);
    let sets = index.replica_sets(resource).iter().map(|it| name(&it.metadata));
    let old_sets = index.controller_revisions(resource).into_iter();
    let sets = sets.chain(old_sets.map(|it| name(&it.metadata)));
    let jobs = index.jobs(resource).iter().map(|it| name(&it.metadata));
    let mut owners: BTreeSet<_> = sets.map(|name| in_namespace("ReplicaSet", name)).collect();
    owners.extend(jobs.map(|name| in_namespace("Job", name)));
    let mut prefixes: BTreeSet<&str> = owners.iter().map(|it| it.name.as_str()).collect();
    if WorkloadKind::owns_pods(&resource.kind) {
        prefixes.insert(&resource.name);
    }
    let mut objects = used_by(cluster, workload);
    objects.extend(workload.pods.iter().map(|pod| in_namespace("Pod", name(&pod.metadata))));
    objects.insert(in_namespace(&resource.kind, &resource.name));
    let was_own_pod = |object: &ResourceRef| {
        object.kind == "Pod"
            && prefixes.iter().any(|owner| is_named_after(&object.name, owner))
            && cluster.pods.find(object).is_none()
    };
    let mut events: Vec<(ResourceRef, &Event)> = Vec::new();
    for event in cluster.events.in_namespace(&resource.namespace) {
        let about = &event.involved_object;
        let [kind, name] = [&about.kind, &about.name].map(|text| text.as_deref().unwrap_or_default());
        let object = in_namespace(kind, name);
        if objects.contains(&object) || owners.contains(&object) || was_own_pod(&object) {
            events.push((object, event));
        }
    }
    let nodes: BTreeSet<&str> = workload.pods.iter().filter_map(|pod| node_name(pod)).collect();
    for event in cluster.trusted_events().filter(|event| is_warning(event)) {
        let about = &event.involved_object;
        if about.kind.as_deref() == Some("Node")
            && about.namespace.as_deref().is_none_or(str::is_empty)
            && let Some(node) = about.name.as_deref().filter(|node| nodes.contains(node))
        {
            events.push((ResourceRef::new("Node", "", node), event));
        }
    }
    events.sort_by_key(|(_, event)| Reverse(event_time(event)));
    let summaries = events.into_iter().map(|(object, event)| (object, event_summary(event)));
    summaries.collect()
}

/// Returns whether a pod has a name that its owner would generate.
fn is_named_after(pod: &str, owner: &str) -> bool {
    let is_random = |suffix: &str| suffix.len() == RANDOM_SUFFIX_LENGTH && !suffix.contains('-');
    if let Some(suffix) = pod.strip_prefix(owner).and_then(|rest| rest.strip_prefix('-')) {
        return is_random(suffix) || suffix.parse::<u32>().is_ok();
    }
    let suffix = owner.get(..MAX_PREFIX_LENGTH).and_then(|cut| pod.strip_prefix(cut));
    suffix.is_some_and(is_random)
}

/// Returns the versions of the pod template that the cluster still has, newest first.
pub fn workload_versions(cluster: &Cluster, resource: &ResourceRef, now: Timestamp) -> Vec<WorkloadVersion> {
    let part = cluster.namespace_part(&resource.namespace);
    let index = Index::of_part(cluster, &part, now);
    let versions = index.workload(resource).map(|workload| versions(&index, workload));
    versions.unwrap_or_default()
}

pub(super) fn versions<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Vec<WorkloadVersion> {
    let revisions = revisions::of(index, workload);
    let timeline = Timeline::new(workload, &revisions);
    let has_rollbacks = revisions::can_roll_back(index, &workload.resource);
    let mut versions = Vec::new();
    for (position, revision) in revisions.iter().enumerate() {
        let Some(template) = revision.template() else {
            continue;
        };
        let earlier = revisions.get(position + 1).and_then(revisions::Revision::template);
        let (rollout, changes) = timeline.step(position, earlier.as_ref().unwrap_or(&template), &template);
        // Most Jobs of a CronJob have the template of the Job before them.
        if revision.number.is_none() && earlier.is_some() && changes.is_empty() {
            continue;
        }
        versions.push(WorkloadVersion {
            name: revision.name.into(),
            number: revision.number,
            time: rollout.time,
            template,
            changes,
            failing_pods: revision.failing_pods.len(),
            can_roll_back: has_rollbacks && position > 0 && !revision.was_at_fault && revision.failing_pods.is_empty(),
        });
    }
    versions
}

#[cfg(test)]
mod tests {
    use super::is_named_after;

    #[test]
    fn pod_of_long_owner_is_recognized() {
        for length in [3, 57, 58, 70] {
            let owner = "a".repeat(length);
            let pod = format!("{:.58}x7k2p", format!("{owner}-"));
            assert!(is_named_after(&pod, &owner), "{pod}");
            assert!(!is_named_after(&pod, &"b".repeat(length)), "{pod}");
        }
        assert!(is_named_after("db-0", "db") && !is_named_after("db-old-0", "db"));
    }
}
