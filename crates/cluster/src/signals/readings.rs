//! Turns the measurements of pods, nodes and claims into signals.

use jiff::Timestamp;
use opsdeck_diagnosis::{
    Cluster, MetricsSource, Point, ResourceRef, Signal, Signals, lean::Pod, quantity, workloads_of_pods,
};
use std::collections::{BTreeMap, HashMap, HashSet};

/// A measured value of a node, a claim, a pod, or one container of a pod.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Reading(pub(super) ResourceRef, pub(super) Signal, pub(super) f64);

/// Returns the readings of CPU in cores and of memory in bytes.
pub(super) fn usage(resource: &ResourceRef, cores: Option<f64>, bytes: Option<f64>) -> Vec<Reading> {
    let values = [(Signal::CpuCores, cores), (Signal::MemoryBytes, bytes)].into_iter();
    (values.filter_map(|(signal, value)| Some(Reading(resource.clone(), signal, value?)))).collect()
}

/// Returns the object of a reading that is compared with the limit of one container.
pub(super) fn container_of(namespace: &str, pod: &str, container: &str) -> ResourceRef {
    ResourceRef::new("Container", namespace, &format!("{pod}/{container}"))
}

fn limit<'a>(pod: &'a Pod, container: &str, resource: &str) -> Option<&'a str> {
    let spec = pod.spec.as_ref()?;
    let mut all = spec.containers.iter().chain(spec.init_containers.iter().flatten());
    let limits = all
        .find(|it| it.name == container)?
        .resources
        .as_ref()?
        .limits
        .as_ref()?;
    Some(&limits.get(resource)?.0)
}

/// Parses a quantity of CPU into cores, or one of memory into bytes.
pub(super) fn parse(signal: Signal, text: &str) -> Option<f64> {
    match signal {
        Signal::CpuCores => Some(quantity::millicores(text)? as f64 / 1000.0),
        _ => Some(quantity::bytes(text)? as f64),
    }
}

/// Sums the pods of each workload, and relates the usage of nodes to their allocatable resources.
/// Leaves out objects that the cluster lacks, such as those of other namespaces.
pub(super) fn to_signals(source: MetricsSource, readings: &[Reading], cluster: &Cluster, time: Timestamp) -> Signals {
    let workloads = workloads_of_pods(cluster);
    let mut partial = HashSet::<&ResourceRef>::new();
    // Only some kubelets are asked, and the usage of some pods would look like a drop.
    if source == MetricsSource::Kubelet {
        let measured: HashSet<(&str, &str)> = (readings.iter())
            .map(|Reading(object, ..)| (object.namespace.as_str(), object.name.as_str()))
            .collect();
        for pod in cluster.pods.iter() {
            let key = key(&pod.metadata.namespace, &pod.metadata.name);
            let phase = pod.status.as_ref().and_then(|status| status.phase.as_deref());
            if phase == Some("Running") && !measured.contains(&key) {
                partial.extend(workloads.get(&key));
            }
        }
    }
    let claims = cluster.persistent_volume_claims.iter();
    let claims: HashSet<_> = (claims.map(|claim| key(&claim.metadata.namespace, &claim.metadata.name))).collect();
    let nodes: HashMap<_, _> = (cluster.nodes.iter())
        .filter_map(|node| {
            Some((
                node.metadata.name.as_deref()?,
                node.status.as_ref()?.allocatable.as_ref()?,
            ))
        })
        .collect();
    let pods: HashMap<_, _> = (cluster.pods.iter())
        .map(|pod| (key(&pod.metadata.namespace, &pod.metadata.name), pod))
        .collect();
    let mut values = BTreeMap::<(&ResourceRef, Signal), f64>::new();
    for Reading(object, signal, value) in readings {
        let key = (object.namespace.as_str(), object.name.as_str());
        match object.kind.as_str() {
            "Pod" => {
                let is_usable =
                    |workload: &&ResourceRef| *signal == Signal::CpuThrottled || !partial.contains(workload);
                if let Some(workload) = workloads.get(&key).filter(is_usable) {
                    *values.entry((workload, *signal)).or_default() += value;
                }
            }
            "Container" => {
                let (pod, container) = key.1.split_once('/').unwrap_or_default();
                let (name, ratio) = match signal {
                    Signal::CpuCores => ("cpu", Signal::CpuLimitRatio),
                    _ => ("memory", Signal::MemoryLimitRatio),
                };
                let limit = pods.get(&(key.0, pod)).and_then(|pod| limit(pod, container, name));
                let limit = limit.and_then(|text| parse(*signal, text)).filter(|limit| *limit > 0.0);
                if let Some((workload, limit)) = workloads.get(&(key.0, pod)).zip(limit) {
                    let highest = values.entry((workload, ratio)).or_default();
                    *highest = highest.max(value / limit);
                }
            }
            "Node" => {
                let (name, ratio) = match signal {
                    Signal::CpuCores => ("cpu", Signal::CpuRatio),
                    _ => ("memory", Signal::MemoryRatio),
                };
                let allocatable = nodes.get(key.1).and_then(|all| parse(*signal, &all.get(name)?.0));
                values.extend(allocatable.map(|allocatable| ((object, ratio), value / allocatable)));
            }
            _ => values.extend(claims.contains(&key).then_some(((object, *signal), *value))),
        }
    }
    let mut signals = Signals::default();
    signals.sources.insert(source);
    for ((resource, signal), value) in values {
        signals.add(resource, signal, Point { time, value });
    }
    signals
}

fn key<'a>(namespace: &'a Option<String>, name: &'a Option<String>) -> (&'a str, &'a str) {
    (
        namespace.as_deref().unwrap_or_default(),
        name.as_deref().unwrap_or_default(),
    )
}
