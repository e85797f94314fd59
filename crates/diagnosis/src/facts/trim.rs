//! Removes the fields that no rule reads, to save memory while a cluster is watched.
//!
//! The tests of the rules run with complete and with trimmed objects, and compare the results.

use std::sync::Arc;

use k8s_openapi::{
    api::core::v1::{Node, PodSpec},
    apimachinery::pkg::apis::meta::v1::{FieldsV1, LabelSelector, ObjectMeta},
};
use opsdeck_api::WorkloadKind;

use super::{
    annotations::{self, HOLD_ANNOTATION},
    config::writes_data,
    helm::OWNER_ANNOTATIONS,
    identity::IDENTITY_ANNOTATIONS,
    lean::{Event, Pod, PodStatus, ReplicaSet},
    metadata::{
        CHANGE_CAUSE_ANNOTATION, HOOK_ANNOTATIONS, IGNORE_ANNOTATION, INGRESS_CLASS_ANNOTATION, REPOSITORY_ANNOTATION,
        REVISION_ANNOTATION, SYNC_ANNOTATIONS, TUNNEL_ANNOTATION, controller, label, owner,
    },
    pod::{RESIZE_CONDITIONS, has_restarted, host_ports, is_ready, runs_to_completion},
    revisions::{HISTORY_ANNOTATIONS, ROLLOUT_REVISION_ANNOTATION, TEMPLATE_ANNOTATION, compact_template},
    selection::is_of_cluster_dns,
    tracked::trim_managers,
};
use crate::model::remedy::written_fields;

/// Trims the metadata of a built-in kind. Keeps the managers of the fields whose changes matter.
pub(crate) fn trim_metadata_of(kind: &str, metadata: &mut ObjectMeta) {
    let notes = annotations::to_keep(kind, metadata);
    let managers = trim_managers(kind, metadata.managed_fields.take());
    let uid = metadata.uid.take();
    trim_metadata(metadata);
    metadata.managed_fields = managers;
    if !notes.is_empty() {
        metadata.annotations.get_or_insert_default().extend(notes);
    }
    // The volume of a claim is named after its UID.
    if kind == "PersistentVolumeClaim" {
        metadata.uid = uid;
    }
}

pub(crate) fn trim_metadata(metadata: &mut ObjectMeta) {
    metadata.managed_fields = None;
    // Finalizers can explain why an object is not deleted.
    if metadata.deletion_timestamp.is_none() {
        metadata.finalizers = None;
    }
    metadata.uid = None;
    metadata.generate_name = None;
    if let Some(owners) = &mut metadata.owner_references {
        owners.shrink_to_fit();
        owners.iter_mut().for_each(|owner| owner.uid = String::new());
    }
    if let Some(annotations) = &mut metadata.annotations {
        let used = [
            CHANGE_CAUSE_ANNOTATION,
            HOLD_ANNOTATION,
            IGNORE_ANNOTATION,
            REPOSITORY_ANNOTATION,
            ROLLOUT_REVISION_ANNOTATION,
            TEMPLATE_ANNOTATION,
            REVISION_ANNOTATION,
            INGRESS_CLASS_ANNOTATION,
            TUNNEL_ANNOTATION,
        ];
        let lists: [&[&str]; 6] = [
            &used,
            &HISTORY_ANNOTATIONS,
            &HOOK_ANNOTATIONS,
            &IDENTITY_ANNOTATIONS,
            &OWNER_ANNOTATIONS,
            &SYNC_ANNOTATIONS,
        ];
        annotations.retain(|key, _| lists.iter().any(|list| list.contains(&key.as_str())));
        if annotations.is_empty() {
            metadata.annotations = None;
        }
    }
}

/// Reduces the metadata of a Secret or ConfigMap to name, labels, owners, times and the names of
/// its keys. Annotations can contain the values, so only a hold and the Helm release stay.
pub fn trim_config_metadata(metadata: &mut ObjectMeta) {
    if let Some(annotations) = &mut metadata.annotations {
        annotations.retain(|key, _| key == HOLD_ANNOTATION || OWNER_ANNOTATIONS.contains(&key.as_str()));
    }
    metadata.annotations.take_if(|annotations| annotations.is_empty());
    if let Some(entries) = &mut metadata.managed_fields {
        entries.retain(writes_data);
    }
    for entry in metadata.managed_fields.iter_mut().flatten() {
        let keys = entry
            .fields_v1
            .take()
            .and_then(|fields| written_fields(&fields.0).get("f:data").cloned());
        entry.fields_v1 = keys.map(|keys| FieldsV1(serde_json::json!({"f:data": keys})));
    }
}

/// Turns the keys in trimmed metadata into JSON text, which needs a tenth of their memory.
pub fn shrink_config_metadata(metadata: &mut ObjectMeta) {
    for entry in metadata.managed_fields.iter_mut().flatten() {
        (entry.api_version, entry.fields_type) = (None, None);
        entry.fields_v1 = entry
            .fields_v1
            .take()
            .map(|fields| FieldsV1(fields.0.to_string().into()));
    }
    // A copy has no spare capacity.
    *metadata = metadata.clone();
}

/// Reduces a trimmed pod of a large cluster. `others` are pods that can be of the same workload.
pub fn shrink_pod<'a>(pod: &mut Pod, others: impl IntoIterator<Item = &'a Pod>) {
    remove_only_container(pod);
    // A webhook or a resize can change a single replica, so the owner proves nothing.
    if let Some(equal) = others.into_iter().find(|other| other.spec == pod.spec) {
        pod.spec.clone_from(&equal.spec);
    }
}

/// Rules read the only container of a healthy pod of a Deployment from the template.
fn remove_only_container(pod: &mut Pod) {
    let is_of_deployment = controller(&pod.metadata).is_some_and(|owner| owner.kind == "ReplicaSet")
        && label(&pod.metadata, "pod-template-hash").is_some();
    let is_plain = is_of_deployment && is_ready(pod) && !has_restarted(pod) && host_ports(pod).next().is_none();
    if is_plain
        && let Some(spec) = pod.spec.as_mut().map(Arc::make_mut)
        && spec.containers.len() == 1
        && spec.init_containers.iter().all(Vec::is_empty)
    {
        let image = std::mem::take(&mut spec.containers).pop().and_then(|it| it.image);
        let status = pod
            .status
            .as_mut()
            .and_then(|it| it.container_statuses.as_mut()?.first_mut());
        // The runtime can report another name of the same image.
        if let Some((status, image)) = status.zip(image) {
            status.image = image;
        }
    }
}

pub(crate) fn trim_pod(pod: &mut Pod) {
    if let Some(status) = &mut pod.status {
        trim_pod_status(status, pod.spec.as_deref());
    }
    let is_stable = is_ready(pod) && !has_restarted(pod);
    // A recording can have a failing pod without its workload.
    let keeps_mounts = !is_ready(pod) && has_restarted(pod);
    // The remarks on a fix ask which Secrets a single run has used.
    let is_single_run = runs_to_completion(pod) && owner("Pod", &pod.metadata).is_none_or(|(kind, _)| kind != "Job");
    let Some(spec) = pod.spec.as_mut().map(Arc::make_mut) else {
        return;
    };
    spec.preemption_policy = None;
    spec.service_account = None;
    let is_running = pod.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Running");
    let has_template = controller(&pod.metadata).is_some_and(|owner| WorkloadKind::owns_pods(&owner.kind));
    if is_running {
        if let Some(volumes) = &mut spec.volumes {
            volumes.retain(|volume| keeps_mounts || is_single_run || volume.persistent_volume_claim.is_some());
            volumes.shrink_to_fit();
        }
        spec.volumes.take_if(|volumes| volumes.is_empty());
        spec.affinity = None;
        spec.tolerations = None;
        spec.topology_spread_constraints = None;
        if let Some(containers) = &mut spec.init_containers {
            // Init containers with a restart policy are sidecars. They have ports and probes.
            containers.retain(|container| container.restart_policy.is_some());
            containers.shrink_to_fit();
        }
    }
    // The template lacks the limits of an injected sidecar.
    let has_sidecar = spec.containers.len() + spec.init_containers.as_ref().map_or(0, Vec::len) > 1;
    for container in spec
        .containers
        .iter_mut()
        .chain(spec.init_containers.iter_mut().flatten())
    {
        if !is_single_run {
            container.env_from = None;
        }
        container.security_context = None;
        container.image_pull_policy = None;
        container.termination_message_path = None;
        container.termination_message_policy = None;
        // Rules read these fields from the pod template of the workload, if it has one.
        if has_template {
            container.env = None;
            container.volume_mounts.take_if(|_| !keeps_mounts);
            container.args = None;
        }
        // Requests only matter for scheduling.
        if is_running && let Some(resources) = &mut container.resources {
            resources.requests = None;
        }
        // Limits only explain failures. Even a small map takes more than 500 bytes.
        if is_stable && !has_sidecar {
            container.resources = None;
        }
    }
    // A copy has no spare capacity. A parsed spec has room for four containers.
    *spec = spec.clone();
}

fn trim_pod_status(status: &mut PodStatus, spec: Option<&PodSpec>) {
    let gates = spec.and_then(|it| it.readiness_gates.as_deref()).unwrap_or_default();
    if let Some(conditions) = &mut status.conditions {
        conditions.retain(|condition| {
            let is_gate = gates.iter().any(|gate| gate.condition_type == condition.type_);
            matches!(condition.type_.as_str(), "Ready" | "PodScheduled" | "DisruptionTarget")
                || RESIZE_CONDITIONS.contains(&condition.type_.as_str())
                || (is_gate && condition.status != "True")
        });
        conditions.shrink_to_fit();
    }
    let lists = [&mut status.init_container_statuses, &mut status.container_statuses];
    for containers in lists.into_iter().flatten() {
        containers.shrink_to_fit();
        for container in containers {
            // The limits in force differ from those of the spec only during a resize in place.
            let wanted = (spec.iter())
                .flat_map(|spec| spec.containers.iter().chain(spec.init_containers.iter().flatten()))
                .find(|it| it.name == container.name)
                .and_then(|it| it.resources.as_ref()?.limits.as_ref());
            container.resources.take_if(|it| it.limits.as_ref() == wanted);
        }
    }
}

pub(crate) fn trim_event(event: &mut Event) {
    event.metadata.labels = None;
}

pub(crate) fn trim_node(node: &mut Node) {
    if let Some(status) = &mut node.status {
        status.images = None;
        status.volumes_attached = None;
        status.volumes_in_use = None;
    }
}

/// Compacts the pod template, unless the ReplicaSet has no owner and is a workload itself.
pub(crate) fn trim_replica_set(replica_set: &mut ReplicaSet) {
    if controller(&replica_set.metadata).is_none() {
        return;
    }
    compact_template(replica_set);
    // Most ReplicaSets are old revisions without pods.
    if replica_set.spec.as_ref().is_some_and(|spec| spec.replicas == Some(0)) {
        shrink_replica_set(replica_set);
    }
}

/// Rules read the labels of a ReplicaSet with an owner from its template.
pub fn shrink_replica_set(replica_set: &mut ReplicaSet) {
    // A recording that is limited to some namespaces finds the cluster DNS by its label.
    if controller(&replica_set.metadata).is_some()
        && !is_of_cluster_dns(&replica_set.metadata)
        && let Some(spec) = &mut replica_set.spec
    {
        spec.selector = LabelSelector::default();
        replica_set.metadata.labels = None;
    }
}
