//! One hundred Instances.

use super::lab::{Lab, condition, instance};
use crate::{server::TestServer, testbed::wait_until};
use futures_util::{StreamExt as _, stream};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const COUNT: usize = 100;
/// Only some become ready, which keeps the test short.
const READY: usize = 10;
const WRITES: [&str; 5] = ["POST", "PUT", "PATCH", "APPLY", "DELETE"];
/// The Lease is renewed all the time, and the API server maintains some kinds itself.
const KINDS: &str = "auditevents configmaps deployments instances rolebindings secrets serviceaccounts services";

async fn for_each(count: usize, action: impl AsyncFn(String)) {
    let names = stream::iter(0..count).map(|index| format!("chat-{index}"));
    names.for_each_concurrent(8, |name| action(name)).await;
}

fn sum(metrics: &str, is_counted: impl Fn(&str) -> bool) -> f64 {
    let value = |line: &str| line.rsplit(' ').next().unwrap().parse::<f64>().unwrap();
    metrics.lines().filter(|line| is_counted(line)).map(value).sum()
}

/// Counts the requests that the API server has received, also those that changed nothing.
async fn writes(lab: &Lab) -> f64 {
    sum(&lab.send("GET", "/metrics", &Value::Null).await.unwrap(), |line| {
        line.starts_with("apiserver_request_total{")
            && WRITES.iter().any(|verb| line.contains(&format!("verb=\"{verb}\"")))
            && KINDS
                .split(' ')
                .any(|kind| line.contains(&format!("resource=\"{kind}\"")))
    })
}

async fn wait_for_reconciliations(server: &TestServer, count: usize) {
    let is_counted = |line: &str| line.starts_with("chatcli_operator_reconciliations_total");
    let is_done = async || sum(&server.metrics(), is_counted) >= count as f64;
    wait_until("all are reconciled", is_done).await;
}

/// Returns the time from the start of the server until every Instance has its objects and status.
async fn reconcile_all(lab: &Lab) -> (TestServer, Duration) {
    let patch = json!({"spec": {"resources": {"limits": {"cpu": "0.5", "memory": "1024Mi"}}}});
    for_each(COUNT, async |name| {
        drop(lab.create("chat/instances", instance(&name, patch.clone())).await)
    })
    .await;
    let started = Instant::now();
    let server = lab.start_server().await;
    wait_for_reconciliations(&server, COUNT).await;
    for_each(COUNT, async |name| drop(lab.reconciled(&name).await)).await;
    let elapsed = started.elapsed();
    assert_eq!(
        lab.get("chat/deployments").await["items"].as_array().unwrap().len(),
        COUNT
    );
    (server, elapsed)
}

#[ignore = "slow: writes many or large objects"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unchanged_instances_cause_no_writes() {
    let lab = Lab::new("").await;
    let (server, _) = reconcile_all(&lab).await;
    for_each(READY, async |name| lab.finish_rollout(&name).await).await;
    let is_serving = |instance: &Value| condition(instance, "ServerReachable")["reason"] == "Serving";
    for_each(READY, async |name| {
        drop(lab.wait_for(&format!("chat/instances/{name}"), is_serving).await)
    })
    .await;
    assert!(server.metrics().contains("chatcli_operator_managed_instances 100"));
    assert_eq!(
        lab.get("chat/auditevents").await["items"].as_array().unwrap().len(),
        COUNT
    );
    server.terminate();

    let (before, probes) = (writes(&lab).await, lab.stand_in.calls("GetServerInfo"));
    assert!(before > 6.0 * COUNT as f64, "{before}");
    let server = lab.start_server().await;
    let are_probed = async || lab.stand_in.calls("GetServerInfo") >= probes + READY;
    wait_until("all are probed again", are_probed).await;
    // The result of a probe starts the second reconciliation.
    wait_for_reconciliations(&server, COUNT + READY).await;
    assert_eq!(writes(&lab).await, before);
}

#[ignore = "measure: a benchmark"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn measure_instances() {
    let lab = Lab::new("").await;
    let (_server, elapsed) = reconcile_all(&lab).await;
    println!(
        "{COUNT} Instances: reconciled {} ms after the start",
        elapsed.as_millis()
    );
}
