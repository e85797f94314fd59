//! A control plane with simulated kubelets, and the means to change its cluster.

use super::{
    kubelet::{self, Kubelet, Shared},
    logs, nodes,
    workload::{Workload, image},
    world::{Fault, clock},
};
use crate::{
    fixes::workloads::api,
    kubelet_logs,
    testbed::{ADMIN, TestCluster, wait_until},
};
use k8s_openapi::api::networking::v1::Ingress;
use kube::{
    Api, Client,
    api::{ListParams, Patch, PatchParams},
};
use opsdeck_testkit::process::Process;
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    fs,
    sync::{Arc, Mutex, MutexGuard},
};
use tempfile::NamedTempFile;
use tokio::{process::Command, task::JoinSet};

pub(super) struct Lab {
    pub client: Client,
    pub log_port: u16,
    kubelet: Shared,
    tasks: JoinSet<()>,
    _controllers: [Process; 2],
    pub cluster: TestCluster,
}

impl Lab {
    pub(super) async fn start(cluster: TestCluster, kubelet: Kubelet) -> Self {
        let (client, kubelet) = (cluster.client(ADMIN).await, Arc::new(Mutex::new(kubelet)));
        let shared = kubelet.clone();
        let respond = move |request: &str| logs::respond(&shared.lock().unwrap(), request, clock());
        let mut lab = Self {
            client: client.clone(),
            log_port: kubelet_logs::serve(&cluster, respond).await,
            kubelet: kubelet.clone(),
            tasks: JoinSet::new(),
            _controllers: cluster.start_controllers(),
            cluster,
        };
        lab.tasks.spawn(nodes::renew_leases(client.clone(), kubelet.clone()));
        for node in lab.list("Node").await {
            lab.adopt_node(node).await;
        }
        lab.tasks.spawn(kubelet::watch_pods(client.clone(), kubelet.clone()));
        wait_until("the pods are listed", async || lab.kubelet().has_listed).await;
        lab.tasks.spawn(kubelet::sync_pods(client, kubelet));
        let accounts = api(&lab.client, "ServiceAccount", Some("default"));
        wait_until("the controllers run", async || accounts.get("default").await.is_ok()).await;
        lab
    }

    pub(super) fn kubelet(&self) -> MutexGuard<'_, Kubelet> {
        self.kubelet.lock().unwrap()
    }

    pub(super) fn fail(&self, subject: &str, fault: Fault) {
        self.kubelet().world.set(subject, Some(fault), clock());
    }

    pub(super) fn repair(&self, subject: &str) {
        self.kubelet().world.set(subject, None, clock());
    }

    pub(super) async fn kubectl(&self, arguments: &str) -> String {
        let mut command = Command::from(self.cluster.shell(&format!("exec kubectl {arguments}")));
        let output = command.kill_on_drop(true).output().await.unwrap();
        assert!(output.status.success(), "kubectl {arguments}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    pub(super) async fn list(&self, kind: &str) -> Vec<Value> {
        let list = api(&self.client, kind, None).list(&ListParams::default()).await;
        list.unwrap().iter().map(|object| json!(object)).collect()
    }

    pub(super) async fn create(&self, manifests: &str) {
        let file = NamedTempFile::new().unwrap();
        fs::write(&file, manifests).unwrap();
        self.kubectl(&format!("create --validate=false -f '{}'", file.path().display()))
            .await;
    }

    /// Creates workloads with their namespaces, and gives their Ingresses an address.
    pub(super) async fn install(&self, workloads: &[Workload]) {
        self.kubelet().world.add(workloads);
        for namespace in BTreeSet::from_iter(workloads.iter().map(|workload| &workload.namespace)) {
            self.cluster.create_namespace(namespace).await;
        }
        let manifests = workloads.iter().flat_map(Workload::manifests);
        self.create(&String::from_iter(manifests.map(|object| object.to_string())))
            .await;
        let address = Patch::Merge(json!({"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.80"}]}}}));
        for workload in workloads.iter().filter(|workload| workload.has_ingress) {
            let ingresses = Api::<Ingress>::namespaced(self.client.clone(), &workload.namespace);
            ingresses
                .patch_status(&workload.name, &PatchParams::default(), &address)
                .await
                .unwrap();
        }
    }

    pub(super) async fn release(&self, namespace: &str, name: &str, tag: &str) {
        let image = image(namespace, name, tag);
        self.kubectl(&format!("-n {namespace} set image deployment/{name} {name}={image}"))
            .await;
    }
}
