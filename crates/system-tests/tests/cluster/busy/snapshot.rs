//! An aged copy of the cluster. The real controllers build the cluster once, and each row gets its
//! objects straight into etcd, because the API server lets nobody set a time of creation.

use super::{
    inventory::{self, LEGACY},
    kubelet::Kubelet,
    lab::Lab,
    nodes, pause,
    world::{clock, timestamp},
};
use crate::{
    bad_commits::{items, text},
    testbed::TestCluster,
};
use base64::{Engine as _, prelude::BASE64_STANDARD as BASE64};
use opsdeck_testkit::wait::wait_until_within;
use serde_json::{Value, json};
use std::time::Duration;

const AGE_DAYS: i64 = 21;
const BUILD_TIMEOUT: Duration = Duration::from_secs(900);
const OBJECTS_PER_REQUEST: usize = 100;
const FLAGS: &[&str] = &[
    "--storage-media-type=application/json",
    "--service-cluster-ip-range=10.96.0.0/16",
];
/// The folders of etcd that are copied.
const FOLDERS: &str = "namespaces minions pods deployments replicasets statefulsets daemonsets controllerrevisions \
                       services endpointslices ipaddresses ingress ingressclasses secrets configmaps serviceaccounts \
                       poddisruptionbudgets";
const INGRESS_CLASS: &str = "
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: nginx}
spec: {controller: k8s.io/ingress-nginx}";

/// Operations for a transaction of etcd.
#[derive(Default)]
pub(super) struct Snapshot {
    healthy: Vec<Value>,
    old_faults: Vec<Value>,
}

impl Snapshot {
    pub(super) async fn build() -> Self {
        let kubelet = Kubelet {
            is_building: true,
            ..Kubelet::default()
        };
        let lab = Lab::start(TestCluster::start_with(FLAGS).await, kubelet).await;
        for number in 0..nodes::count() {
            lab.start_node(number, true).await;
        }
        let has_no_taints = async || {
            lab.list("Node")
                .await
                .iter()
                .all(|node| node["spec"]["taints"].is_null())
        };
        wait_until_within(BUILD_TIMEOUT, "the nodes take pods", has_no_taints).await;
        lab.create(INGRESS_CLASS).await;
        lab.install(&inventory::old_faults()).await;
        lab.install(&inventory::healthy()).await;
        wait_until_within(BUILD_TIMEOUT, "the workloads are ready", async || {
            pause(5).await;
            let table = lab.kubectl("get deployments,statefulsets -A --no-headers").await;
            let rows = table.lines().filter(|row| !row.starts_with(LEGACY));
            let mut counts = rows.filter_map(|row| row.split_whitespace().nth(2)?.split_once('/'));
            counts.all(|(ready, wanted)| ready == wanted)
        })
        .await;
        lab.assert_nodes_are_ready().await;
        let mut snapshot = Self::default();
        for folder in FOLDERS.split(' ') {
            snapshot.read(&lab.cluster, folder);
        }
        snapshot
    }

    pub(super) async fn start(&self, has_old_faults: bool) -> Lab {
        let mut cluster = TestCluster::start_with(FLAGS).await;
        // A running API server would repair the addresses of half-copied Services.
        cluster.kill_api_server();
        let old_faults = self.old_faults.chunks(OBJECTS_PER_REQUEST).filter(|_| has_old_faults);
        for operations in self.healthy.chunks(OBJECTS_PER_REQUEST).chain(old_faults) {
            cluster.post_to_etcd("/v3/kv/txn", &json!({ "success": operations }));
        }
        cluster.restart_api_server().await;
        let mut kubelet = Kubelet::default();
        kubelet.world.add(&inventory::healthy());
        kubelet.world.add(&inventory::old_faults());
        Lab::start(cluster, kubelet).await
    }

    fn read(&mut self, cluster: &TestCluster, folder: &str) {
        let decode = |value: &Value| String::from_utf8(BASE64.decode(text(value)).unwrap()).unwrap();
        let date = |days: i64| timestamp(clock() + days * 86_400).strftime("\"%FT").to_string();
        // The build may cross midnight.
        let dates = [-1, 0, 1].map(|day| (date(day), date(day - AGE_DAYS)));
        let (mut key, end) = (
            format!("/registry/{folder}/"),
            BASE64.encode(format!("/registry/{folder}0")),
        );
        loop {
            let range = json!({"key": BASE64.encode(&key), "range_end": end, "limit": OBJECTS_PER_REQUEST});
            let page = cluster.post_to_etcd("/v3/kv/range", &range);
            for entry in items(&page["kvs"]) {
                key = decode(&entry["key"]) + "\0";
                let object = dates
                    .iter()
                    .fold(decode(&entry["value"]), |object, (new, old)| object.replace(new, old));
                let put = json!({"requestPut": {"key": entry["key"], "value": BASE64.encode(&object)}});
                if object.contains(LEGACY) {
                    self.old_faults.push(put);
                } else if !key.contains("/default/") {
                    self.healthy.push(put);
                }
            }
            if page["more"] != true {
                return;
            }
        }
    }
}
