//! Alerts of a real node-exporter with the labels of kube-prometheus-stack, under a silence.

use super::{
    pipeline::{ALERTS_KEY, documented_configuration},
    prometheus::{start_alertmanager, start_prometheus},
    service::Service,
};
use crate::{
    rbac::NAMESPACE as OPERATOR_NAMESPACE,
    server::TestServer,
    testbed::{ADMIN, TestCluster, tool_directory, wait_until},
};
use axum::Router;
use http::Uri;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Node;
use kube::{Api, api::PostParams};
use opsdeck_testkit::client;
use serde_json::json;
use std::net::SocketAddr;
use tokio::{net::TcpListener, sync::watch};

const RULE: &str = "NodeTextFileCollectorScrapeError";
const TEXT_FILE: &str = "own.prom";

/// Creates a node, and an exporter whose text file is invalid.
async fn start_node(cluster: &TestCluster, name: &str, address: &str) -> Service {
    let status = json!({
        "addresses": [{"type": "InternalIP", "address": address}], "conditions": [{"type": "Ready", "status": "True"}],
    });
    let node: Node = serde_json::from_value(json!({"metadata": {"name": name}, "status": status})).unwrap();
    let nodes = Api::all(cluster.client(ADMIN).await);
    nodes.create(&PostParams::default(), &node).await.unwrap();
    let program = tool_directory("node-exporter", "NODE_EXPORTER").join("usr/bin/prometheus-node-exporter");
    let arguments = "--web.listen-address={address} --collector.disable-defaults --collector.textfile --collector.textfile.directory=.";
    Service::start(&program, arguments, &[(TEXT_FILE, "not a metric\n")], "/metrics").await
}

/// Forwards Opsdeck's requests. Tells whether it has read a list with silenced alerts.
fn relay(listener: TcpListener, alertmanager: SocketAddr) -> watch::Receiver<bool> {
    let (sender, has_read) = watch::channel(false);
    let router = Router::new().fallback(async move |uri: Uri| {
        let response = client::get(alertmanager, &uri.to_string()).unwrap();
        sender.send_modify(|has_read| *has_read |= response.body[0]["status"]["state"] == "suppressed");
        response.text
    });
    tokio::spawn(axum::serve(listener, router).into_future());
    has_read
}

async fn wait_for_states(server: &TestServer, expected: [&str; 2]) {
    let mut last = Vec::new();
    wait_until(&format!("{expected:?}"), async || {
        let list = server.get("/api/v1/incidents").body;
        let states = list["items"].as_array().unwrap().iter().map(|item| {
            let parts = [&item["resource"]["kind"], &item["resource"]["name"], &item["state"]];
            parts.map(|part| part.as_str().unwrap_or_default()).join(" ")
        });
        let mut states = Vec::from_iter(states);
        states.sort();
        if states != last {
            eprintln!("{states:?}");
        }
        last = states;
        last == expected
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "alerting: needs etcd, kube-apiserver, node-exporter, Prometheus and Alertmanager"]
async fn silenced_alerts_of_nodes_end_separately() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace(OPERATOR_NAMESPACE).await;
    let (one, two) = tokio::join!(
        start_node(&cluster, "one", "127.0.0.1"),
        start_node(&cluster, "two", "localhost")
    );
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let keys = format!("[{{key: sre-mira, role: admin}}, {{key: {ALERTS_KEY}, role: alerts}}]");
    let server = TestServer::start_with(&cluster.kubeconfig(ADMIN), &keys, &["--alertmanager-url", &url]).await;
    server
        .wait_until("/api/v1/diagnosis", |status| {
            status.body["spec"]["checkedAt"].is_string()
        })
        .await;
    let alertmanager = start_alertmanager(&documented_configuration(&server)).await;
    let labels = json!({
        "namespace": "monitoring", "service": "kps-prometheus-node-exporter", "container": "node-exporter",
        "pod": "kps-prometheus-node-exporter-x2x4z",
    });
    let targets = [one.address.to_string(), format!("localhost:{}", two.address.port())];
    let job = json!({"job_name": "node-exporter", "static_configs": [{"targets": targets, "labels": labels}]});
    let rules = json!([{"alert": RULE, "expr": "last_over_time(node_textfile_scrape_error[1m]) > 0"}]);
    let _prometheus = start_prometheus(&job, &rules, &[alertmanager.address]).await;
    wait_for_states(&server, ["Node one Detected", "Node two Detected"]).await;

    let silence = json!({
        "matchers": [{"name": "alertname", "value": RULE, "isRegex": false}], "createdBy": "mira", "comment": "on it",
        "startsAt": Timestamp::now(), "endsAt": Timestamp::now() + SignedDuration::from_hours(1),
    });
    let response = client::send(
        alertmanager.address,
        "POST",
        "/api/v2/silences",
        &[],
        &silence.to_string(),
    )
    .unwrap();
    assert_eq!(response.status, 200, "{response:?}");
    let has_read = relay(listener, alertmanager.address);
    wait_until("Opsdeck has read the silenced alerts", async || *has_read.borrow()).await;

    one.write(TEXT_FILE, "own 1\n");
    wait_for_states(&server, ["Node one Resolved", "Node two Detected"]).await;
    let resolved = server.get("/api/v1/incidents?state=Resolved").body;
    let name = resolved["items"][0]["name"].as_str().unwrap();
    let report = server.get(&format!("/api/v1/incidents/{name}/diagnosis")).body;
    assert_eq!(
        report["spec"]["alerts"][0]["summary"],
        "Alertmanager no longer lists this alert."
    );
}
