//! Decides what the result of a diagnosis rests on.

use opsdeck_api::diagnosis::Basis;
use opsdeck_diagnosis::{Cluster, MetricsSource, Signal, log_coverage};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the basis of one namespace, or that of all.
pub fn basis(cluster: &Cluster, namespace: Option<&str>) -> Basis {
    let mut all = by_namespace(cluster);
    all.retain(|name, _| namespace.is_none_or(|selected| selected == name));
    all.values().fold(Basis::default(), Basis::plus)
}

pub(crate) fn by_namespace(cluster: &Cluster) -> BTreeMap<String, Basis> {
    let mut all = BTreeMap::<&str, Basis>::new();
    for namespace in cluster.pods.iter().filter_map(|pod| pod.metadata.namespace.as_deref()) {
        all.entry(namespace).or_default().pods += 1;
    }
    let coverage = log_coverage(cluster);
    let end = cluster.signals.end().unwrap_or_default();
    let has_prometheus = cluster.signals.sources.contains(&MetricsSource::Prometheus);
    for (workload, has_logs) in &coverage {
        let basis = all.entry(&workload.namespace).or_default();
        basis.workloads += 1;
        basis.metrics_failed = cluster.unread_metrics.is_some();
        basis.workloads_with_logs += usize::from(*has_logs);
        let is_measured = has_prometheus && cluster.signals.measure_requests(workload, end);
        basis.workloads_with_metrics_only += usize::from(is_measured && !has_logs);
        basis.logs_forbidden = cluster.refused_logs.contains(&workload.namespace);
    }
    // Replicas and restarts need no source of metrics.
    let measured: BTreeSet<&str> = (cluster.signals.iter())
        .filter(|(_, signal, _)| !matches!(signal, Signal::ReadyReplicas | Signal::Restarts))
        .map(|(resource, ..)| resource.namespace.as_str())
        .collect();
    for namespace in measured.into_iter().filter(|namespace| !namespace.is_empty()) {
        all.entry(namespace).or_default().metrics = cluster.signals.sources.iter().copied().map(name).collect();
    }
    (all.into_iter().map(|(namespace, basis)| (namespace.to_owned(), basis))).collect()
}

/// Returns a name that needs no translation.
fn name(source: MetricsSource) -> String {
    let name = match source {
        MetricsSource::MetricsServer => "metrics-server",
        MetricsSource::Kubelet => "kubelet",
        MetricsSource::Prometheus => "Prometheus",
        MetricsSource::Recording => "signals.csv",
    };
    name.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::Timestamp;
    use opsdeck_diagnosis::{ContainerRef, Point, ResourceRef};
    use serde_json::json;

    #[test]
    fn each_namespace_has_its_own_basis() {
        let mut cluster = Cluster::default();
        for (namespace, name) in [("shop", "web"), ("shop", "db"), ("bank", "web")] {
            let status = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]});
            let pod = json!({"metadata": {"name": name, "namespace": namespace}, "status": status});
            cluster.add("Pod", vec![pod]).unwrap();
        }
        let (web, time) = (
            ResourceRef::new("Pod", "shop", "web"),
            Timestamp::from_second(60).unwrap(),
        );
        let container = ContainerRef::new("shop", "web", "app");
        (cluster.log_counts).add(
            &web,
            &container,
            Timestamp::UNIX_EPOCH..time,
            "",
            &Default::default(),
            str::to_owned,
        );
        cluster.signals.add(&web, Signal::CpuCores, Point { time, value: 1.0 });
        cluster.signals.sources.insert(MetricsSource::Prometheus);
        cluster.refused_logs.insert("bank".into());
        let line = |namespace| basis(&cluster, namespace).to_string();
        assert_eq!(
            line(Some("shop")),
            "Checked: 2 pods, logs of 1 of 2 workloads, metrics from Prometheus."
        );
        assert_eq!(
            line(Some("bank")),
            "Checked: 1 pod, no logs (permission denied), no metrics."
        );
        assert_eq!(
            line(None),
            "Checked: 3 pods, logs of 1 of 3 workloads (permission denied), metrics from Prometheus."
        );
        cluster.unread_metrics = Some(opsdeck_diagnosis::Unread::Failed);
        assert!(
            basis(&cluster, Some("bank"))
                .to_string()
                .ends_with("no metrics (queries to Prometheus failed).")
        );
    }
}
