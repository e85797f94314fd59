//! Lookups for pods that cannot start.

use std::cell::OnceCell;

use foldhash::{HashMap, HashMapExt as _};
use jiff::Timestamp;
use k8s_openapi::{
    api::core::v1::{PersistentVolume, PersistentVolumeClaim},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};

use super::Index;
use crate::{
    facts::{
        cluster::Cluster,
        lean::Pod,
        metadata::{controller, name, namespace, namespaced_name},
        pod::{condition, host_ports, is_finished, scheduler_name},
        workload::Workload,
    },
    model::Groups,
};

/// The lookups that read all pods are built on first use, because most clusters never need them.
#[derive(Debug)]
pub(super) struct Lookups<'a> {
    claims: HashMap<(&'a str, &'a str), &'a PersistentVolumeClaim>,
    volumes: HashMap<&'a str, &'a PersistentVolume>,
    /// The Secrets and ConfigMaps by kind and namespace.
    configs: Groups<(&'a str, &'a str), &'a ObjectMeta>,
    /// Positions of a workload and of its pod.
    pods_with_host_ports: OnceCell<Vec<(usize, usize)>>,
    last_scheduling: OnceCell<HashMap<String, Timestamp>>,
}

impl<'a> Lookups<'a> {
    pub(super) fn new(cluster: &'a Cluster) -> Self {
        let claims = cluster.persistent_volume_claims.iter();
        let volumes = cluster.persistent_volumes.iter();
        let lists = [("Secret", &cluster.secrets), ("ConfigMap", &cluster.config_maps)].into_iter();
        let configs: Vec<_> = lists
            .flat_map(|(kind, list)| list.iter().map(move |object| ((kind, namespace(object)), &**object)))
            .collect();
        Self {
            claims: claims
                .map(|claim| (namespaced_name(&claim.metadata), &**claim))
                .collect(),
            volumes: volumes.map(|volume| (name(&volume.metadata), &**volume)).collect(),
            configs: Groups::new(configs.into_iter()),
            pods_with_host_ports: OnceCell::new(),
            last_scheduling: OnceCell::new(),
        }
    }
}

impl<'a> Index<'a> {
    pub(crate) fn claim(&self, namespace: &str, name: &str) -> Option<&'a PersistentVolumeClaim> {
        self.start.claims.get(&(namespace, name)).copied()
    }

    pub(crate) fn volume(&self, name: &str) -> Option<&'a PersistentVolume> {
        self.start.volumes.get(name).copied()
    }

    /// Returns the Secrets or ConfigMaps of a namespace.
    pub(crate) fn configs<'i>(&'i self, kind: &'i str, namespace: &'i str) -> &'i [&'a ObjectMeta] {
        self.start.configs.get(&(kind, namespace))
    }

    /// Returns the unfinished pods that have host ports, with their workloads.
    pub(crate) fn pods_with_host_ports(&self) -> impl Iterator<Item = (&Workload<'a>, &'a Pod)> {
        let positions = self.start.pods_with_host_ports.get_or_init(|| {
            let workloads = self.workloads.iter().enumerate();
            let positions = workloads.flat_map(|(position, workload)| {
                let pods = workload.pods.iter().enumerate();
                pods.filter(|(_, pod)| !is_finished(pod) && host_ports(pod).next().is_some())
                    .map(move |(pod, _)| (position, pod))
            });
            positions.collect()
        });
        positions.iter().map(|(workload, pod)| {
            let workload = &self.workloads[*workload];
            (workload, workload.pods[*pod])
        })
    }

    /// Returns the last time at which a scheduler has decided about a pod.
    pub(crate) fn last_scheduling(&self, scheduler: &str) -> Option<Timestamp> {
        let times = self.start.last_scheduling.get_or_init(|| {
            let mut times: HashMap<&str, Timestamp> = HashMap::new();
            for pod in self.cluster.pods.iter() {
                // No scheduler writes the condition of static pods and of gated pods.
                let is_static = controller(&pod.metadata).is_some_and(|owner| owner.kind == "Node");
                let decision = condition(pod, "PodScheduled")
                    .filter(|condition| !is_static && condition.reason.as_deref() != Some("SchedulingGated"));
                if let Some(time) = decision.and_then(|condition| condition.last_transition_time.as_ref()) {
                    let latest = times.entry(scheduler_name(pod)).or_insert(time.0);
                    *latest = time.0.max(*latest);
                }
            }
            times.into_iter().map(|(name, time)| (name.to_owned(), time)).collect()
        });
        times.get(scheduler).copied()
    }
}
