//! Workloads with their pods.

use std::sync::Arc;

use foldhash::{HashMap, HashSet};
use jiff::SignedDuration;
use k8s_openapi::{
    api::{
        apps::v1::{DaemonSet, Deployment, StatefulSet},
        batch::v1::{CronJob, Job},
        core::v1::{Container, PodSpec, PodTemplateSpec, ReplicationController, Service},
    },
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use opsdeck_api::{Phrase, WorkloadKind, phrase};

use super::{
    cluster::{BuiltInKind, Cluster},
    job::has_ended,
    lean::{Pod, ReplicaSet},
    metadata::{ObjectKey, controller, name, namespace, owner},
    pod::{is_finished, is_ready, is_working},
};
use crate::model::{ResourceRef, Severity};

/// An object that runs pods: a Deployment, StatefulSet, DaemonSet, Job or CronJob, the custom
/// resource of an operator, or a pod without owner.
#[derive(Debug, Default)]
pub(crate) struct Workload<'a> {
    pub resource: ResourceRef,
    pub desired: i32,
    pub ready: i32,
    /// The time for which a pod must be ready before the controller creates the next one.
    pub creation_delay: SignedDuration,
    pub pods: Vec<&'a Pod>,
    pub template: Option<&'a PodTemplateSpec>,
    pub metadata: Option<&'a ObjectMeta>,
    /// Services that select the pods.
    pub services: Vec<&'a Service>,
}

impl<'a> Workload<'a> {
    /// Derives the severity from the number of replicas that serve.
    pub(crate) fn severity(&self) -> Severity {
        // Pods with a negative priority are usually placeholders that reserve capacity.
        let is_placeholder = |pod: &&Pod| {
            pod.spec
                .as_ref()
                .and_then(|spec| spec.priority)
                .is_some_and(|priority| priority < 0)
        };
        if self.pods.iter().any(is_placeholder) {
            return Severity::Low;
        }
        if self.is_batch() {
            return Severity::High;
        }
        match self.ready {
            0 if self.desired > 0 => Severity::Critical,
            ready if ready < self.desired => Severity::High,
            _ => Severity::Medium,
        }
    }

    pub(crate) fn is_batch(&self) -> bool {
        WorkloadKind::is_batch(&self.resource.kind)
    }

    /// Returns whether the workload is meant to have pods at all times.
    pub(crate) fn is_running(&self) -> bool {
        self.desired > 0 && !self.is_batch()
    }

    /// Returns the object whose controller manages the workload.
    pub(crate) fn controller(&self) -> Option<ResourceRef> {
        let owner = controller(self.metadata?)?;
        Some(ResourceRef::of_owner(owner, &self.resource.namespace))
    }

    /// Returns whether enough pods are ready. The status of a workload can lag behind its pods.
    pub(crate) fn has_all_replicas(&self) -> bool {
        let pods = self.pods.iter();
        let available =
            pods.filter(|pod| pod.metadata.deletion_timestamp.is_none() && (is_ready(pod) || is_working(pod)));
        self.ready >= self.desired || i32::try_from(available.count()).is_ok_and(|count| count >= self.desired)
    }

    /// Describes how many pods are ready: "2 of 3 pods are ready."
    pub(crate) fn replicas(&self) -> Phrase {
        match (self.ready, self.desired) {
            _ if self.is_batch() => Phrase::default(),
            (0, _) => "No pod is ready.".into(),
            (ready, desired) => phrase!("{ready} of {desired} pods are ready."),
        }
    }

    /// Returns the containers and init containers of the pods.
    pub(crate) fn containers(&self) -> impl Iterator<Item = &'a Container> + use<'a> {
        let spec = self.spec().into_iter();
        spec.flat_map(|spec| spec.containers.iter().chain(spec.init_containers.iter().flatten()))
    }

    /// Returns the image of the first container. Further ones are helpers, such as a proxy.
    pub(crate) fn image(&self) -> Option<&'a str> {
        self.containers().next()?.image.as_deref()
    }

    /// Returns the specification of the pods.
    pub(crate) fn spec(&self) -> Option<&'a PodSpec> {
        match self.template {
            Some(template) => template.spec.as_ref(),
            None => self.pods.first()?.spec.as_deref(),
        }
    }
}

/// A kind with a pod template.
trait PodOwner: BuiltInKind {
    /// Returns the number of desired and of ready replicas.
    fn replicas(&self) -> (i32, i32);
    fn template(&self) -> Option<&PodTemplateSpec>;
    fn creation_delay(&self) -> SignedDuration {
        SignedDuration::ZERO
    }
}

impl PodOwner for Deployment {
    fn replicas(&self) -> (i32, i32) {
        let ready = self.status.as_ref().and_then(|status| status.ready_replicas);
        replicas(self.spec.as_ref().map(|spec| spec.replicas), ready)
    }
    fn template(&self) -> Option<&PodTemplateSpec> {
        Some(&self.spec.as_ref()?.template)
    }
}

impl PodOwner for StatefulSet {
    fn creation_delay(&self) -> SignedDuration {
        let seconds = self.spec.as_ref().and_then(|spec| spec.min_ready_seconds);
        SignedDuration::from_secs(seconds.unwrap_or(0).into())
    }
    fn replicas(&self) -> (i32, i32) {
        let ready = self.status.as_ref().and_then(|status| status.ready_replicas);
        replicas(self.spec.as_ref().map(|spec| spec.replicas), ready)
    }
    fn template(&self) -> Option<&PodTemplateSpec> {
        Some(&self.spec.as_ref()?.template)
    }
}

impl PodOwner for ReplicaSet {
    fn replicas(&self) -> (i32, i32) {
        let ready = self.status.as_ref().and_then(|status| status.ready_replicas);
        replicas(self.spec.as_ref().map(|spec| spec.replicas), ready)
    }
    fn template(&self) -> Option<&PodTemplateSpec> {
        self.spec.as_ref()?.template.as_deref()
    }
}

/// Returns desired and ready replicas. If the specification has no number, one is desired.
fn replicas(desired: Option<Option<i32>>, ready: Option<i32>) -> (i32, i32) {
    (desired.map_or(0, |replicas| replicas.unwrap_or(1)), ready.unwrap_or(0))
}

impl PodOwner for ReplicationController {
    fn replicas(&self) -> (i32, i32) {
        let ready = self.status.as_ref().and_then(|status| status.ready_replicas);
        replicas(self.spec.as_ref().map(|spec| spec.replicas), ready)
    }
    fn template(&self) -> Option<&PodTemplateSpec> {
        self.spec.as_ref()?.template.as_ref()
    }
}

impl PodOwner for DaemonSet {
    fn replicas(&self) -> (i32, i32) {
        let status = self.status.as_ref();
        status.map_or((0, 0), |status| (status.desired_number_scheduled, status.number_ready))
    }
    fn template(&self) -> Option<&PodTemplateSpec> {
        Some(&self.spec.as_ref()?.template)
    }
}

impl PodOwner for Job {
    fn replicas(&self) -> (i32, i32) {
        let desired = self.spec.as_ref().map_or(1, |spec| spec.parallelism.unwrap_or(1));
        (
            desired,
            self.status.as_ref().and_then(|status| status.ready).unwrap_or(0),
        )
    }
    fn template(&self) -> Option<&PodTemplateSpec> {
        Some(&self.spec.as_ref()?.template)
    }
}

impl PodOwner for CronJob {
    fn replicas(&self) -> (i32, i32) {
        (0, 0)
    }
    fn template(&self) -> Option<&PodTemplateSpec> {
        Some(&self.spec.as_ref()?.job_template.spec.as_ref()?.template)
    }
}

/// Returns all workloads with their pods.
pub(crate) fn workloads(cluster: &Cluster) -> Vec<Workload<'_>> {
    let mut workloads = Workloads::default();
    workloads.positions.reserve(cluster.deployments.len());
    workloads.owners.reserve(cluster.replica_sets.len());
    workloads.add::<Deployment>(cluster);
    workloads.add::<StatefulSet>(cluster);
    workloads.add::<DaemonSet>(cluster);
    workloads.add::<ReplicaSet>(cluster);
    workloads.add::<ReplicationController>(cluster);
    workloads.add::<CronJob>(cluster);
    workloads.add::<Job>(cluster);
    workloads.add_replica_owners::<ReplicaSet>(cluster);
    workloads.add_replica_owners::<ReplicationController>(cluster);
    workloads.add_job_owners(cluster);
    let are_siblings = |a: &ObjectMeta, b: &ObjectMeta| {
        a.owner_references == b.owner_references
            && a.namespace == b.namespace
            && owner("Pod", a).is_some_and(|(kind, _)| kind != "Node")
    };
    for pods in cluster.pods.chunk_by(|a, b| are_siblings(&a.metadata, &b.metadata)) {
        workloads.add_pods(pods);
    }
    workloads.list
}

#[derive(Default)]
struct Workloads<'a> {
    list: Vec<Workload<'a>>,
    positions: HashMap<ObjectKey<'a>, usize>,
    /// The owners of ReplicaSets and Jobs.
    owners: HashMap<ObjectKey<'a>, Owner<'a>>,
    /// Positions of the workloads whose replicas are the sum of those of their ReplicaSets.
    summed: HashSet<usize>,
}

/// The owner of an object.
#[derive(Clone, Copy)]
struct Owner<'a> {
    api_version: &'a str,
    kind: &'a str,
    name: &'a str,
}

impl<'a> Owner<'a> {
    fn of(kind: &str, metadata: &'a ObjectMeta) -> Option<Self> {
        let (kind, name) = owner(kind, metadata)?;
        let api_version = controller(metadata).map_or("", |owner| owner.api_version.as_str());
        Some(Self {
            api_version,
            kind,
            name,
        })
    }

    fn built_in((kind, name): (&'a str, &'a str)) -> Self {
        Self {
            api_version: "",
            kind,
            name,
        }
    }
}

impl<'a> Workloads<'a> {
    /// Adds the objects of a kind. Objects with an owner, such as the ReplicaSet of a Deployment,
    /// are part of the owner's workload.
    fn add<K: PodOwner>(&mut self, cluster: &'a Cluster) {
        for object in K::list(cluster).iter() {
            let metadata = object.metadata();
            let key = (K::KIND, namespace(metadata), name(metadata));
            let can_have_owner = matches!(K::KIND, "ReplicaSet" | "ReplicationController" | "Job");
            if let Some(owner) = Owner::of(K::KIND, metadata).filter(|_| can_have_owner) {
                self.owners.insert(key, owner);
                continue;
            }
            let (desired, ready) = object.replicas();
            self.positions.insert(key, self.list.len());
            self.list.push(Workload {
                resource: ResourceRef::of(&**object),
                desired,
                ready,
                creation_delay: object.creation_delay(),
                template: object.template(),
                metadata: Some(metadata),
                ..Workload::default()
            });
        }
    }

    /// Adds the owners of ReplicaSets that are not among the objects, such as an Argo Rollout. They
    /// can want replicas without having a pod.
    fn add_replica_owners<K: PodOwner>(&mut self, cluster: &'a Cluster) {
        for object in K::list(cluster).iter() {
            let metadata = object.metadata();
            let (desired, ready) = object.replicas();
            let owner = Owner::of(K::KIND, metadata).filter(|_| desired > 0 && metadata.deletion_timestamp.is_none());
            let Some(owner) = owner else { continue };
            let position = self.position(namespace(metadata), owner);
            let workload = &mut self.list[position];
            if workload.metadata.is_none() {
                workload.desired = workload.desired.saturating_add(desired);
                workload.ready = workload.ready.saturating_add(ready);
                self.summed.insert(position);
            }
        }
    }

    /// Adds the owners of the Jobs that have not ended. They can fail before they have a pod.
    fn add_job_owners(&mut self, cluster: &'a Cluster) {
        for job in cluster.jobs.iter().filter(|job| !has_ended(job)) {
            if let Some(owner) = Owner::of("Job", &job.metadata) {
                self.position(namespace(&job.metadata), owner);
            }
        }
    }

    /// Returns the position of the workload of an owner. Adds the workload if it is new.
    fn position(&mut self, namespace: &'a str, owner: Owner<'a>) -> usize {
        let list = &mut self.list;
        let position = self.positions.entry((owner.kind, namespace, owner.name));
        *position.or_insert_with(|| {
            list.push(Workload {
                resource: ResourceRef::new(owner.kind, namespace, owner.name).in_api(owner.api_version),
                ..Workload::default()
            });
            list.len() - 1
        })
    }

    /// Adds pods with the same owner.
    fn add_pods(&mut self, pods: &'a [Arc<Pod>]) {
        let Some(pod) = pods.first() else { return };
        let pod_namespace = namespace(&pod.metadata);
        let owner = match Owner::of("Pod", &pod.metadata) {
            // Static pods are owned by their node.
            Some(owner) if owner.kind != "Node" => {
                let root = self.owners.get(&(owner.kind, pod_namespace, owner.name)).copied();
                root.or_else(|| deployment_of(pod, owner.kind, owner.name).map(Owner::built_in))
                    .unwrap_or(owner)
            }
            _ => Owner::built_in(("Pod", name(&pod.metadata))),
        };
        let position = self.position(pod_namespace, owner);
        let workload = &mut self.list[position];
        if owner.kind == "Pod" {
            workload.metadata.get_or_insert(&pod.metadata);
        }
        // Without the owner, the pods tell how many replicas there are.
        if workload.template.is_none() && !self.summed.contains(&position) {
            for pod in pods.iter().filter(|pod| !is_finished(pod)) {
                workload.desired += 1;
                workload.ready += i32::from(is_ready(pod));
            }
        }
        workload.pods.extend(pods.iter().map(|pod| &**pod));
    }
}

/// Derives the Deployment of a pod from the name of its ReplicaSet, if the ReplicaSet cannot be
/// read.
fn deployment_of<'a>(pod: &'a Pod, kind: &str, owner_name: &'a str) -> Option<(&'a str, &'a str)> {
    let hash = pod.metadata.labels.as_ref()?.get("pod-template-hash")?;
    let deployment = owner_name.strip_suffix(hash.as_str())?.strip_suffix('-')?;
    (kind == "ReplicaSet").then_some(("Deployment", deployment))
}
