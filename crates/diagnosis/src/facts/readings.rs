//! The signals that the objects give, and the facts that the other sources need about workloads.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use jiff::{SignedDuration, Timestamp};

use super::{
    cluster::Cluster,
    lean::Pod,
    metadata::name,
    node,
    pod::{containers, is_ready, node_name},
    workload::workloads,
};
use crate::{
    model::{ResourceRef, Signal},
    signals::{MAX_METRIC_DELAY, Point, Series, Signals},
};

/// A value that stays the same gets a new point after this time, because a gap means "unknown".
const REPEAT_AFTER: SignedDuration = SignedDuration::from_mins(1);
const HEALTHY_RATIO: f64 = 0.9;

/// Adds the ready replicas and the restarts of each workload.
pub fn add_workload_states(signals: &mut Signals, cluster: &Cluster, now: Timestamp) {
    for workload in workloads(cluster) {
        let all = workload.pods.iter().flat_map(|pod| containers(pod));
        let restarts: f64 = all.map(|container| f64::from(container.status.restart_count)).sum();
        // The sum of no numbers is -0.
        let values = [
            (Signal::ReadyReplicas, f64::from(workload.ready)),
            (Signal::Restarts, restarts.abs()),
        ];
        for (signal, value) in values {
            let last = signals.get(&workload.resource, signal).and_then(|series| series.last());
            if last.is_none_or(|last| last.value != value || now.duration_since(last.time) >= REPEAT_AFTER) {
                signals.add(&workload.resource, signal, Point { time: now, value });
            }
        }
    }
}

/// Returns the ready nodes that run ready pods. Suspects and the nodes of suspects come first.
pub fn nodes_to_sample(cluster: &Cluster, suspects: &BTreeSet<ResourceRef>) -> Vec<String> {
    let mut runs_suspect = BTreeMap::<&str, bool>::new();
    for workload in workloads(cluster) {
        let ready = workload.pods.iter().copied().filter(|pod| is_ready(pod));
        for node in ready.filter_map(node_name) {
            *runs_suspect.entry(node).or_default() |= suspects.contains(&workload.resource);
        }
    }
    let ready = cluster.nodes.iter().filter(|node| node::is_ready(node));
    let ranked = ready.filter_map(|node| {
        let (name, is_suspect) = (name(&node.metadata), suspects.contains(&ResourceRef::of(&**node)));
        Some((!is_suspect, !*runs_suspect.get(name)?, name))
    });
    let ranked: BTreeSet<_> = ranked.collect();
    ranked.into_iter().map(|(.., name)| name.to_owned()).collect()
}

/// Returns the workloads with ready pods, and for each whether the diagnosis has its logs.
pub fn log_coverage(cluster: &Cluster) -> Vec<(ResourceRef, bool)> {
    let counted: BTreeSet<&ResourceRef> = cluster.log_counts.workloads().collect();
    let with_log: BTreeSet<&str> = cluster.logs.pods().map(|(_, pod)| pod).collect();
    let has_lines = |pod: &Pod| {
        with_log.contains(name(&pod.metadata))
            && containers(pod).any(|container| cluster.logs.lines(&container.reference()).next().is_some())
    };
    let mut coverage = Vec::new();
    for workload in workloads(cluster) {
        if !workload.is_batch() && workload.pods.iter().any(|pod| is_ready(pod)) {
            let is_read = counted.contains(&workload.resource) || workload.pods.iter().copied().any(has_lines);
            coverage.push((workload.resource, is_read));
        }
    }
    coverage
}

impl Cluster {
    /// Returns the measured series if there is one, and else the one that the logs give.
    pub fn series(&self, resource: &ResourceRef, signal: Signal) -> Series {
        let measured = self.metric(resource, signal).cloned();
        measured.unwrap_or_else(|| self.log_counts.series(resource, signal))
    }

    /// Returns the time within a period in which the requests to a workload have succeeded.
    pub(crate) fn served_time(&self, workload: &ResourceRef, period: Range<Timestamp>) -> SignedDuration {
        let ratios = self.series(workload, Signal::SuccessRatio).within(period);
        let healthy = ratios
            .windows(2)
            .filter(|pair| pair.iter().all(|it| it.value >= HEALTHY_RATIO));
        healthy
            .map(|pair| pair[1].time.duration_since(pair[0].time).min(REPEAT_AFTER))
            .sum()
    }

    /// Returns whether a caller has served for a while within a period. A release that breaks its
    /// callee does so from its first calls.
    pub(crate) fn has_called_well(&self, caller: &ResourceRef, period: Range<Timestamp>) -> bool {
        const MIN_SERVED_TIME: SignedDuration = SignedDuration::from_secs(20);
        self.served_time(caller, period) >= MIN_SERVED_TIME
    }

    /// Returns whether a proxy fails requests, but none of those that it has passed to a backend.
    pub(crate) fn is_cleared_by_proxy(&self, proxy: &ResourceRef, backend: &ResourceRef, since: Timestamp) -> bool {
        let containers = self.log_counts.containers(proxy);
        let calls = containers.flat_map(|(_, counts)| counts.calls.iter());
        let to_backend = calls.filter(|call| call.callee == *backend);
        let totals: Vec<_> = to_backend.map(|call| call.totals_since(since)).collect();
        self.failed_share(proxy, since) > Some(1.0 - HEALTHY_RATIO)
            && totals.iter().any(|it| it.requests > 0)
            && totals.iter().all(|it| it.failed == 0)
    }

    /// Returns the share of the requests to a workload that have failed since a time.
    pub(crate) fn failed_share(&self, workload: &ResourceRef, since: Timestamp) -> Option<f64> {
        Some(1.0 - self.series(workload, Signal::SuccessRatio).within(since..).mean()?)
    }

    /// Returns a measured series, unless it has ended and the logs continue it.
    pub fn metric(&self, resource: &ResourceRef, signal: Signal) -> Option<&Series> {
        let measured = self.signals.get(resource, signal)?;
        let logged = self.log_counts.series(resource, signal);
        let ends = logged.last().zip(measured.last());
        let has_ended =
            ends.is_some_and(|(logged, measured)| logged.time.duration_since(measured.time) > MAX_METRIC_DELAY);
        (!has_ended).then_some(measured)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn pod(name: &str, node: &str, restarts: i32) -> Value {
        let status = json!({"name": "app", "image": "app", "imageID": "", "ready": true, "restartCount": restarts});
        json!({
            "metadata": {"name": name, "namespace": "shop"},
            "spec": {"nodeName": node, "containers": [{"name": "app"}]},
            "status": {
                "phase": "Running", "conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": [status],
            },
        })
    }

    fn cluster(pods: Vec<Value>) -> Cluster {
        let nodes = [("a", "True"), ("b", "True"), ("c", "Unknown")].map(|(name, status)| {
            json!({"metadata": {"name": name}, "status": {"conditions": [{"type": "Ready", "status": status}]}})
        });
        let mut cluster = Cluster::default();
        cluster.add("Pod", pods).unwrap();
        cluster.add("Node", nodes.to_vec()).unwrap();
        cluster
    }

    #[test]
    fn state_is_added_on_change_and_minutely() {
        let mut signals = Signals::default();
        for (second, restarts) in [(0, 0), (10, 0), (20, 1), (60, 1), (80, 1)] {
            let cluster = cluster(vec![pod("web", "a", restarts)]);
            add_workload_states(&mut signals, &cluster, Timestamp::from_second(second).unwrap());
        }
        let points = |signal| -> Vec<_> {
            let series = signals.get(&ResourceRef::new("Pod", "shop", "web"), signal).unwrap();
            series
                .iter()
                .map(|point| (point.time.as_second(), point.value))
                .collect()
        };
        assert_eq!(points(Signal::Restarts), [(0, 0.0), (20, 1.0), (80, 1.0)]);
        assert_eq!(points(Signal::ReadyReplicas), [(0, 1.0), (60, 1.0)]);
    }

    #[test]
    fn ready_nodes_of_suspects_come_first() {
        let cluster = cluster(vec![pod("web", "a", 0), pod("db", "b", 1), pod("lost", "c", 0)]);
        let nodes = nodes_to_sample(&cluster, &[ResourceRef::new("Pod", "shop", "db")].into());
        assert_eq!(nodes, ["b", "a"]);
    }
}
