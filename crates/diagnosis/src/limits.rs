//! The limits with which the measured use of a workload is compared.

use k8s_openapi::api::core::v1::Pod;

use crate::{
    pod::{containers, phase},
    quantity,
    workload::Workload,
};

/// Returns the limit of each container of a running pod, in cores or bytes. The template lacks
/// injected sidecars, and a stable pod is kept without the limits that its template has.
pub(crate) fn of_containers(workload: &Workload<'_>, pod: &Pod, resource: &str) -> Vec<Option<f64>> {
    let running = containers(pod).filter(|it| !it.has_completed());
    let limits = running.map(|container| {
        let declared = workload.containers().find(|it| it.name == container.status.name);
        let mut specs = container.spec.into_iter().chain(declared);
        let limit = specs.find_map(|spec| spec.resources.as_ref()?.limits.as_ref()?.get(resource))?;
        Some(quantity::millicores(&limit.0)? as f64 / 1000.0).filter(|limit| *limit > 0.0)
    });
    limits.collect()
}

/// Returns the memory limit of each running pod. None without one, or if a container has no limit.
pub(crate) fn memory_of_pods(workload: &Workload<'_>) -> Option<Vec<f64>> {
    let pods = workload.pods.iter().filter(|pod| phase(pod) == "Running");
    let sums = pods.map(|pod| of_containers(workload, pod, "memory").into_iter().sum::<Option<f64>>());
    sums.collect::<Option<Vec<_>>>()
        .filter(|all| all.iter().any(|limit| *limit > 0.0))
}

/// Returns the sum for the running pods, like the signal of their use.
pub(crate) fn total_memory(workload: &Workload<'_>) -> Option<f64> {
    Some(memory_of_pods(workload)?.iter().sum())
}
