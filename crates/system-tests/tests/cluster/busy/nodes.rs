//! The nodes, with the labels of Amazon EKS. A node dies when its Lease is no longer renewed.

use super::{inventory::teams, kubelet::Shared, lab::Lab, pause, world::Fault};
use crate::{
    bad_commits::{items, now, text},
    fixes::workloads::{api, apply},
};
use futures_util::future::join_all;
use jiff::Timestamp;
use kube::{
    Client,
    api::{Patch, PatchParams},
};
use serde_json::{Value, json};
use std::ops::Range;

pub(super) const POOL: &str = "eks.amazonaws.com/nodegroup";
pub(super) const CAPACITY: &str = "eks.amazonaws.com/capacityType";
pub(super) const ZONES: [&str; 3] = ["eu-west-1a", "eu-west-1b", "eu-west-1c"];
/// The only node of its pool.
pub(super) const LICENSED: usize = 1;

pub(super) fn count() -> usize {
    teams().next_multiple_of(ZONES.len()).max(9)
}

/// Returns the nodes that a routine upgrade may drain. All later ones are spot nodes.
pub(super) fn upgradable() -> Range<usize> {
    2..count() * 4 / 5
}

pub(super) fn name(number: usize) -> String {
    format!("node-{number:02}")
}

impl Lab {
    /// Registers a node, or starts a stopped one.
    pub(super) async fn start_node(&self, number: usize, is_ready: bool) {
        let pool = match number {
            0 => "data",
            LICENSED => "licensed",
            2..5 => "queue",
            _ if upgradable().contains(&number) => "general",
            _ => "spot",
        };
        let labels = json!({
            "kubernetes.io/hostname": name(number), "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64",
            "topology.kubernetes.io/region": "eu-west-1", "topology.kubernetes.io/zone": ZONES[number % ZONES.len()],
            POOL: pool, CAPACITY: if pool == "spot" { "SPOT" } else { "ON_DEMAND" },
        });
        let condition = |kind: &str, status: &str, reason: &str, message: &str| {
            json!({
                "type": kind, "status": status, "reason": reason, "message": message,
                "lastHeartbeatTime": now(), "lastTransitionTime": now(),
            })
        };
        let no_network = "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady \
                          message:Network plugin returns error: cni plugin not initialized";
        let ready = match is_ready {
            true => condition("Ready", "True", "KubeletReady", "kubelet is posting ready status"),
            false => condition("Ready", "False", "KubeletNotReady", no_network),
        };
        let resources = json!({"cpu": "16", "memory": "64Gi", "pods": "110"});
        let status = json!({
            "capacity": resources, "allocatable": resources,
            "conditions": [
                condition("MemoryPressure", "False", "KubeletHasSufficientMemory", ""),
                condition("DiskPressure", "False", "KubeletHasNoDiskPressure", ""),
                condition("PIDPressure", "False", "KubeletHasSufficientPID", ""),
                ready,
            ],
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self.log_port}},
            "nodeInfo": {"kubeletVersion": "v1.34.3", "containerRuntimeVersion": "containerd://2.1.4"},
        });
        let node = json!({"metadata": {"name": name(number), "labels": labels}, "status": status});
        apply(&self.client, "Node", None, node).await.unwrap();
        self.kubelet().nodes.insert(name(number));
        self.repair(&name(number));
    }

    /// Takes over a node of the snapshot, and keeps the age of its conditions.
    pub(super) async fn adopt_node(&self, mut node: Value) {
        let (mut status, name) = (node["status"].take(), text(&node["metadata"]["name"]));
        status["daemonEndpoints"]["kubeletEndpoint"]["Port"] = self.log_port.into();
        for condition in status["conditions"].as_array_mut().unwrap() {
            condition["lastHeartbeatTime"] = now();
        }
        let update = json!({"metadata": {"name": name}, "status": status});
        apply(&self.client, "Node", None, update).await.unwrap();
        self.kubelet().nodes.insert(name.into());
    }

    pub(super) async fn stop_node(&self, number: usize) {
        self.assert_nodes_are_ready().await;
        self.kubelet().nodes.remove(&name(number));
        self.fail(&name(number), Fault::Down);
    }

    pub(super) async fn drain(&self, number: usize) {
        let flags = "--ignore-daemonsets --force --timeout 10m";
        self.kubectl(&format!("drain {} {flags}", name(number))).await;
    }

    /// Panics if a Lease was renewed too late. The status of that node stays unknown.
    pub(super) async fn assert_nodes_are_ready(&self) {
        let running = self.kubelet().nodes.clone();
        for node in self.list("Node").await {
            let (name, conditions) = (text(&node["metadata"]["name"]), items(&node["status"]["conditions"]));
            let is_lost = running.contains(name) && conditions.iter().any(|condition| condition["status"] == "Unknown");
            assert!(!is_lost, "{name} has failed unplanned: lower OPSDECK_BUSY_JOBS");
        }
    }
}

pub(super) async fn renew_leases(client: Client, kubelet: Shared) {
    let (leases, params) = (
        &api(&client, "Lease", Some("kube-node-lease")),
        &PatchParams::apply("kubelet"),
    );
    loop {
        let nodes = kubelet.lock().unwrap().nodes.clone();
        let renew = |name: String| async move {
            let time = format!("{:.6}", Timestamp::now());
            let spec = json!({"holderIdentity": name, "leaseDurationSeconds": 40, "renewTime": time});
            let lease = json!({
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": name}, "spec": spec,
            });
            if let Err(error) = leases.patch(&name, params, &Patch::Apply(lease)).await {
                eprintln!("kubelet: the Lease of {name} is not renewed: {error}");
            }
        };
        tokio::join!(join_all(nodes.into_iter().map(renew)), pause(10));
    }
}
