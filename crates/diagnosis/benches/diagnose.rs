//! Measures the diagnosis of 10 000 pods with their events. The targets are 20 ms after a change
//! and 150 MB of memory.
//!
//! `cargo bench -p opsdeck-diagnosis`

use divan::Bencher;
use opsdeck_diagnosis::{BuiltInKind, Cluster, ObjectList, containers_to_explain, diagnose};
use serde_json::{Value, json};
use std::{fs, sync::Arc};

const NODES: usize = 100;
const WORKLOADS: usize = 1000;
const PODS_PER_WORKLOAD: usize = 10;
/// Every tenth workload crashes.
const CRASH_INTERVAL: usize = 10;
/// The server reads the last lines of this many containers.
const MAX_LOGS: usize = 50;
const LOG_LINES: usize = 200;
const NOW: &str = "2026-01-01T12:00:00Z";
const NAMESPACE: &str = "shop";

fn main() {
    let before = resident_megabytes();
    let cluster = cluster(MAX_LOGS);
    if let Some((before, after)) = before.zip(resident_megabytes()) {
        println!("memory of {} pods: {} MB", cluster.pods.len(), after - before);
    }
    divan::main();
}

/// Returns the resident memory of the process. Works only on Linux.
fn resident_megabytes() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kibibytes: u64 = line.trim().trim_end_matches(" kB").parse().ok()?;
    Some(kibibytes * 1024 / 1_000_000)
}

/// Repeats the work of the server after a change: copy the lists, select the logs, and diagnose.
#[divan::bench]
fn diagnose_after_change(bencher: Bencher) {
    let watched = cluster(MAX_LOGS);
    let now = NOW.parse().expect("a time");
    bencher.bench(|| {
        let cluster = watched.clone();
        (containers_to_explain(&cluster, now), diagnose(&cluster, now))
    });
}

#[divan::bench(args = [0, MAX_LOGS])]
fn diagnose_10_000_pods(bencher: Bencher, logs: usize) {
    let cluster = cluster(logs);
    let now = NOW.parse().expect("a time");
    assert_eq!(
        diagnose(&cluster, now).healthy_workloads,
        WORKLOADS - WORKLOADS / CRASH_INTERVAL
    );
    bencher.bench(|| diagnose(&cluster, now));
}

/// Builds a namespace with workloads that use each other, and the logs of some crashed containers.
fn cluster(logs: usize) -> Cluster {
    let mut cluster = Cluster::default();
    add(&mut cluster.nodes, (0..NODES).map(node));
    add(&mut cluster.namespaces, [json!({"metadata": {"name": NAMESPACE}})]);
    add(&mut cluster.deployments, (0..WORKLOADS).map(deployment));
    add(&mut cluster.replica_sets, (0..WORKLOADS).map(replica_set));
    add(&mut cluster.services, (0..WORKLOADS).map(service));
    let pods = || (0..WORKLOADS).flat_map(|workload| (0..PODS_PER_WORKLOAD).map(move |pod| (workload, pod)));
    add(
        &mut cluster.pods,
        pods().map(|(workload, number)| pod(workload, number)),
    );
    add(
        &mut cluster.events,
        pods().map(|(workload, number)| event(workload, number)),
    );
    let containers = containers_to_explain(&cluster, NOW.parse().expect("a time"));
    for container in containers.into_iter().take(logs) {
        let lines = (0..LOG_LINES).map(|line| format!("level=info line={line} msg=\"request handled\""));
        cluster.logs.add(container, lines, true);
    }
    cluster
}

/// Parses and trims objects one by one, as a watch does.
fn add<K: BuiltInKind>(list: &mut ObjectList<K>, objects: impl IntoIterator<Item = Value>) {
    list.extend(objects.into_iter().map(|object| {
        let mut object = K::from_value(&object).expect("a valid object");
        object.trim();
        Arc::new(object)
    }));
}

fn crashes(workload: usize) -> bool {
    workload.is_multiple_of(CRASH_INTERVAL)
}

fn name(workload: usize) -> String {
    format!("app-{workload}")
}

fn pod_name(workload: usize, number: usize) -> String {
    format!("app-{workload}-7d4b-{number}")
}

fn node(number: usize) -> Value {
    json!({
        "metadata": {"name": format!("node-{number}")},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    })
}

fn resources() -> Value {
    json!({"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}})
}

fn pod_spec(workload: usize) -> Value {
    json!({"containers": [{
        "name": "app",
        "image": "registry.example/app:1",
        "ports": [{"containerPort": 8080, "protocol": "TCP"}],
        "env": [
            {"name": "MODE", "value": "production"},
            {"name": "DATABASE", "value": "postgres://user@db.example.com:5432/app"},
            {"name": "NEXT", "value": format!("http://{}:80", name((workload + 1) % WORKLOADS))},
        ],
        "resources": resources(),
        "readinessProbe": {"httpGet": {"path": "/", "port": 8080}},
    }]})
}

fn deployment(workload: usize) -> Value {
    let ready = if crashes(workload) { 0 } else { PODS_PER_WORKLOAD };
    let labels = json!({"app": name(workload), "part-of": "shop"});
    json!({
        "metadata": {"name": name(workload), "namespace": NAMESPACE},
        "spec": {
            "replicas": PODS_PER_WORKLOAD,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod_spec(workload)},
        },
        "status": {"replicas": PODS_PER_WORKLOAD, "readyReplicas": ready},
    })
}

fn owner(kind: &str, name: &str) -> Value {
    json!([{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": "a", "controller": true}])
}

fn replica_set(workload: usize) -> Value {
    json!({
        "metadata": {
            "name": format!("app-{workload}-7d4b"),
            "namespace": NAMESPACE,
            "annotations": {"deployment.kubernetes.io/revision": "1"},
            "ownerReferences": owner("Deployment", &name(workload)),
        },
        "status": {"replicas": PODS_PER_WORKLOAD},
    })
}

fn service(workload: usize) -> Value {
    json!({
        "metadata": {"name": name(workload), "namespace": NAMESPACE},
        "spec": {
            "clusterIP": "10.96.0.1",
            "selector": {"app": name(workload), "part-of": "shop"},
            "ports": [{"port": 80, "targetPort": 8080, "protocol": "TCP"}],
        },
    })
}

fn pod(workload: usize, number: usize) -> Value {
    let crash = json!({
        "name": "app",
        "ready": false,
        "restartCount": 30,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 1, "finishedAt": "2026-01-01T11:59:00Z"}},
    });
    let running = json!({
        "name": "app",
        "ready": true,
        "restartCount": 0,
        "resources": resources(),
        "state": {"running": {"startedAt": "2026-01-01T08:00:00Z"}},
    });
    let (ready, status) = if crashes(workload) {
        ("False", crash)
    } else {
        ("True", running)
    };
    let mut spec = pod_spec(workload);
    spec["nodeName"] = format!("node-{}", number * workload % NODES).into();
    json!({
        "metadata": {
            "name": pod_name(workload, number),
            "namespace": NAMESPACE,
            "creationTimestamp": "2026-01-01T08:00:00Z",
            "labels": {"app": name(workload), "part-of": "shop", "pod-template-hash": "7d4b"},
            "ownerReferences": owner("ReplicaSet", &format!("app-{workload}-7d4b")),
        },
        "spec": spec,
        "status": {
            "phase": "Running",
            "conditions": [
                {"type": "PodScheduled", "status": "True"},
                {"type": "PodReadyToStartContainers", "status": "True"},
                {"type": "Initialized", "status": "True"},
                {"type": "ContainersReady", "status": ready},
                {"type": "Ready", "status": ready, "lastTransitionTime": "2026-01-01T11:00:00Z"},
            ],
            "containerStatuses": [status],
        },
    })
}

fn event(workload: usize, number: usize) -> Value {
    json!({
        "metadata": {"name": format!("{}.1", pod_name(workload, number)), "namespace": NAMESPACE},
        "involvedObject": {"kind": "Pod", "namespace": NAMESPACE, "name": pod_name(workload, number)},
        "type": "Warning",
        "reason": "BackOff",
        "message": "Back-off restarting failed container app in pod",
        "lastTimestamp": "2026-01-01T11:59:00Z",
    })
}
