//! Alerts that reach several replicas.

use crate::{
    leadership::{Replicas, operator_lease},
    rbac::NAMESPACE,
    server::{MIRA, TestServer},
    testbed::{ADMIN, TestCluster},
};
use jiff::SignedDuration;
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_resources::Kind;
use serde_json::{Value, json};
use std::{collections::BTreeSet, thread};

const WORKLOADS: usize = 10;

/// Returns one alert for each workload. The namespace of the first one does not exist.
fn webhook(name: &str, status: &str) -> String {
    let alerts = (0..WORKLOADS).map(|number| {
        let namespace = if number == 0 { "missing" } else { "shop" };
        let labels = json!({"alertname": name, "namespace": namespace, "deployment": format!("app-{number}")});
        json!({"status": status, "labels": labels, "startsAt": "2026-09-23T12:00:00Z"})
    });
    json!({ "alerts": alerts.collect::<Vec<_>>() }).to_string()
}

/// Sends a webhook to each replica at once. Returns the sum of one member of the receipts.
fn send_to_both(replicas: &Replicas, bodies: [String; 2], member: &str) -> usize {
    let send = |server: &TestServer, body: &str| {
        let response = server.post(MIRA, "/api/v1/alerts", body);
        assert_eq!(response.status, 200, "{response:?}");
        usize::try_from(response.body["spec"][member].as_u64().unwrap()).unwrap()
    };
    let [one, other] = replicas.servers();
    thread::scope(|scope| {
        let first = scope.spawn(|| send(one, &bodies[0]));
        send(other, &bodies[1]) + first.join().unwrap()
    })
}

/// Waits until both replicas have all incidents in a state, and returns them.
async fn wait_for_all(replicas: &Replicas, state: &str) -> Vec<Value> {
    let target = format!("/api/v1/incidents?state={state}");
    for server in replicas.servers() {
        (server.wait_until(&target, |list| list.body["metadata"]["totalCount"] == WORKLOADS)).await;
    }
    let all = replicas.servers()[0].get("/api/v1/incidents");
    all.body["items"].as_array().unwrap().clone()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn limited_sender_avoids_opsdeck_namespace() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let keys = "- {key: team, role: alerts, namespaces: [shop, missing]}";
    let server = TestServer::start_with(&cluster.kubeconfig(ADMIN), keys, &["--detect", "off"]).await;
    server.wait_until_ready().await;
    let response = server.post("team", "/api/v1/alerts", &webhook("Slow", "firing"));
    let receipt = &response.body["spec"];
    assert_eq!(
        (&receipt["opened"], &receipt["ignored"]),
        (&json!(WORKLOADS - 1), &json!(1)),
        "{response:?}"
    );
    let stored = cluster.versions(Kind::Issue).await;
    assert!(stored.keys().all(|incident| incident.namespace == "shop"), "{stored:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: starts several replicas"]
async fn replicas_share_incidents_beside_the_operator() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    operator_lease(&cluster, SignedDuration::ZERO).await;
    let replicas = Replicas::start(&cluster, &["--detect", "off"]).await;

    let same = ["Slow"; 2].map(|name| webhook(name, "firing"));
    assert_eq!(send_to_both(&replicas, same, "opened"), WORKLOADS);
    let incidents = wait_for_all(&replicas, "Detected").await;
    let numbers = incidents
        .iter()
        .filter_map(|incident| incident["labels"][NUMBER_LABEL].as_str());
    assert_eq!(
        (incidents.len(), numbers.collect::<BTreeSet<_>>().len()),
        (WORKLOADS, WORKLOADS)
    );
    let moved = incidents
        .iter()
        .find(|incident| incident["resource"]["namespace"] == "missing");
    assert_eq!(moved.unwrap()["namespace"], NAMESPACE);

    let different = ["Errors", "Full"].map(|name| webhook(name, "firing"));
    assert_eq!(send_to_both(&replicas, different, "joined"), 2 * WORKLOADS);
    for incident in &incidents {
        let target = format!("/api/v1/incidents/{}/diagnosis", incident["name"].as_str().unwrap());
        for server in replicas.servers() {
            server
                .wait_until(&target, |report| report.body["spec"]["alertCount"] == 3)
                .await;
        }
    }
    for names in [["Errors", "Full"], ["Slow"; 2]] {
        send_to_both(&replicas, names.map(|name| webhook(name, "resolved")), "resolved");
    }
    assert_eq!(wait_for_all(&replicas, "Resolved").await.len(), WORKLOADS);
}
