//! The limits with which the measured use of a workload is compared.

use jiff::{SignedDuration, Timestamp};

use super::{
    index::Index,
    lean::Pod,
    pod::{containers, phase},
    workload::Workload,
};
use crate::model::{Signal, quantity};

/// The measured use of memory is the median of this period.
const PERIOD: SignedDuration = SignedDuration::from_mins(5);

/// Returns the limit of each container of a running pod, in cores or bytes. The template lacks
/// injected sidecars, and a stable pod is kept without the limits that its template has.
pub(crate) fn of_containers(workload: &Workload<'_>, pod: &Pod, resource: &str) -> Vec<Option<f64>> {
    let running = containers(pod).filter(|it| !it.has_completed());
    let limits = running.map(|container| {
        let declared = workload.containers().find(|it| it.name == container.status.name);
        let declared = declared.and_then(|spec| spec.resources.as_ref()?.limits.as_ref()?.get(resource));
        let limit = container.limit(resource).or(declared.map(|it| it.0.as_str()))?;
        Some(quantity::millicores(limit)? as f64 / 1000.0).filter(|limit| *limit > 0.0)
    });
    limits.collect()
}

/// Returns the memory limit of each running pod. None without one, or if a pod has no limit.
pub(crate) fn memory_of_pods(workload: &Workload<'_>) -> Option<Vec<f64>> {
    let pods = workload.pods.iter().filter(|pod| phase(pod) == "Running");
    let sums = pods.map(|pod| {
        let sum = of_containers(workload, pod, "memory").into_iter().sum::<Option<f64>>();
        sum.into_iter().chain(shared_memory(pod)).reduce(f64::min)
    });
    sums.collect::<Option<Vec<_>>>()
        .filter(|all| all.iter().any(|limit| *limit > 0.0))
}

/// Returns the memory limit that all containers of a pod share.
fn shared_memory(pod: &Pod) -> Option<f64> {
    let limits = pod.spec.as_ref()?.resources.as_ref()?.limits.as_ref()?;
    Some(quantity::bytes(&limits.get("memory")?.0)? as f64).filter(|limit| *limit > 0.0)
}

/// Returns the sum for the running pods, like the signal of their use.
pub(crate) fn total_memory(workload: &Workload<'_>) -> Option<f64> {
    Some(memory_of_pods(workload)?.iter().sum())
}

/// Returns the bytes that one pod has used before a time. None for pods with several containers,
/// because the signal is their sum.
pub(crate) fn measured_memory(index: &Index<'_>, workload: &Workload<'_>, until: Timestamp) -> Option<i64> {
    let series = index.cluster.signals.get(&workload.resource, Signal::MemoryBytes)?;
    let sum = series.within(until.checked_sub(PERIOD).ok()?..=until).quantile(0.5)?;
    let mut specs = workload.pods.iter().filter_map(|pod| pod.spec.as_ref());
    specs
        .all(|spec| {
            spec.containers.len() <= 1
                && spec
                    .init_containers
                    .iter()
                    .flatten()
                    .all(|it| it.restart_policy.is_none())
        })
        .then_some(sum as i64 / i64::from(workload.desired.max(1)))
}
