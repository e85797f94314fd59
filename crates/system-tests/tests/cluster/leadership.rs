//! The election of the replica that runs the controllers.

use crate::{
    proxy::{Mode, Proxy},
    rbac::{NAMESPACE, apply_rbac},
    server::TestServer,
    testbed::{ADMIN, TestCluster, wait_until},
};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::coordination::v1::Lease;
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams},
};
use opsdeck_resources::Kind;
use serde_json::{Value, json};

const LEASE: &str = "opsdeck-diagnosis";
const REPORT: &str = "/api/v1/controllers";
const APPROVALS_ONLY: [&str; 2] = ["--controllers", "approvals"];

/// Two servers with the permissions of `opsdeck rbac`.
pub(crate) struct Replicas(Vec<TestServer>);

impl Replicas {
    pub(crate) async fn start(cluster: &TestCluster, args: &[&str]) -> Self {
        let kubeconfig = cluster.kubeconfig(&apply_rbac(cluster).await);
        let mut servers = Vec::new();
        for host in ["one", "other"] {
            let server = TestServer::start_replica_with(&kubeconfig, host, args).await;
            server.wait_until_ready().await;
            servers.push(server);
        }
        Self(servers)
    }

    pub(crate) fn servers(&self) -> [&TestServer; 2] {
        [&self.0[0], &self.0[1]]
    }

    /// Waits for a leader, and returns its position.
    pub(crate) async fn leader(&self) -> usize {
        let position = || self.0.iter().position(|server| report(server)["leader"] == true);
        wait_until("a replica leads", async || position().is_some()).await;
        position().unwrap()
    }

    pub(crate) fn remove(&mut self, position: usize) -> TestServer {
        self.0.remove(position)
    }
}

/// Writes the Lease of an operator that has stopped `idle` ago, and has removed its name.
pub(crate) async fn operator_lease(cluster: &TestCluster, idle: SignedDuration) {
    cluster.create_namespace(NAMESPACE).await;
    let renewed = format!("{:.6}", Timestamp::now() - idle);
    let lease = json!({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "chatcli-operator-lock"},
        "spec": {"holderIdentity": "", "leaseDurationSeconds": 1, "renewTime": renewed},
    });
    let (leases, params) = (leases(cluster).await, PatchParams::apply("operator"));
    leases
        .patch("chatcli-operator-lock", &params, &Patch::Apply(lease))
        .await
        .unwrap();
}

async fn start_cluster() -> TestCluster {
    let cluster = TestCluster::start().await;
    cluster
        .install_crds(|kind| matches!(kind, Kind::ApprovalRequest | Kind::ApprovalPolicy))
        .await;
    cluster.create_namespace(NAMESPACE).await;
    cluster
}

async fn leases(cluster: &TestCluster) -> Api<Lease> {
    Api::namespaced(cluster.client(ADMIN).await, NAMESPACE)
}

async fn holder(cluster: &TestCluster) -> String {
    let lease = leases(cluster).await.get_opt(LEASE).await.unwrap();
    lease.and_then(|lease| lease.spec?.holder_identity).unwrap_or_default()
}

fn report(server: &TestServer) -> Value {
    server.get(REPORT).body["spec"].take()
}

async fn wait_for_state(server: &TestServer, state: &str) {
    let has_state = async || report(server)["controllers"][1]["state"] == state;
    wait_until(&format!("the controller `approvals` is {state}"), has_state).await;
}

#[ignore = "slow: starts several replicas"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stopping_leader_gives_up_lease() {
    let cluster = start_cluster().await;
    let mut replicas = Replicas::start(&cluster, &["--detect", "off", "--drain-delay", "0s"]).await;
    let leader = replicas.leader().await;
    let (leader, follower) = (replicas.remove(leader), replicas.remove(0));
    wait_for_state(&leader, "running").await;
    wait_for_state(&follower, "standby").await;
    assert_eq!(
        report(&leader)["controllers"][0],
        json!({"name": "incidents", "state": "off", "restarts": 0})
    );
    let metrics = leader.metrics();
    for line in [
        "opsdeck_leader 1",
        r#"opsdeck_controller_state{controller="approvals",state="running"} 1"#,
        r#"opsdeck_controller_state{controller="approvals",state="failing"} 0"#,
        r#"opsdeck_controller_restarts_total{controller="approvals"} 0"#,
    ] {
        assert!(metrics.lines().any(|other| other == line), "{line} is not in {metrics}");
    }

    let old_holder = holder(&cluster).await;
    leader.terminate();
    assert_ne!(holder(&cluster).await, old_holder);
    wait_for_state(&follower, "running").await;
}

#[ignore = "slow: waits through an outage"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn disconnected_leader_stops_before_successor_starts() {
    let cluster = start_cluster().await;
    let proxy = Proxy::start(cluster.ports.api, 0).await;
    let first =
        TestServer::start_replica_with(&cluster.kubeconfig_via(ADMIN, proxy.port), "first", &APPROVALS_ONLY).await;
    wait_for_state(&first, "running").await;
    let second = TestServer::start_replica_with(&cluster.kubeconfig(ADMIN), "second", &APPROVALS_ONLY).await;
    proxy.set_mode(Mode::Blackhole);
    wait_for_state(&second, "running").await;
    assert_eq!(report(&first)["leader"], false);
    wait_for_state(&first, "standby").await;
}

#[ignore = "slow: waits for timers"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn state_follows_both_leases() {
    let cluster = start_cluster().await;
    let kubeconfig = cluster.kubeconfig(ADMIN);
    let passive = TestServer::start_replica_with(&kubeconfig, "passive", &["--controllers", "none"]).await;
    let server = TestServer::start_replica_with(&kubeconfig, "active", &APPROVALS_ONLY).await;
    wait_for_state(&server, "running").await;
    let with_incidents = TestServer::start_replica(&kubeconfig, "follower").await;
    let states = async || [0, 1].map(|index| report(&with_incidents)["controllers"][index]["state"].take());
    wait_until("the follower misses a controller", async || {
        states().await == ["blocked", "standby"]
    })
    .await;
    drop(with_incidents);

    operator_lease(&cluster, SignedDuration::from_mins(5)).await;
    wait_for_state(&server, "paused").await;
    passive
        .wait_until(REPORT, |response| response.body["spec"]["operatorActive"] == true)
        .await;
    assert_eq!(report(&passive)["controllers"][1]["state"], "off");
    operator_lease(&cluster, SignedDuration::from_mins(11)).await;
    wait_for_state(&server, "running").await;

    let leases = leases(&cluster).await;
    let taken = Patch::Merge(json!({"spec": {"holderIdentity": "somebody", "leaseDurationSeconds": 3600}}));
    leases.patch(LEASE, &PatchParams::default(), &taken).await.unwrap();
    wait_for_state(&server, "standby").await;
    assert_eq!(holder(&cluster).await, "somebody");
    leases.delete(LEASE, &DeleteParams::default()).await.unwrap();
    wait_for_state(&server, "running").await;
    assert!(holder(&cluster).await.starts_with("active_"));
}
