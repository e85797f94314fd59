//! Measures the logs of a workload against reading them from the API server.

use crate::{
    detection::create,
    kubelet_logs,
    measure::binary,
    signals::{create_node, create_workload},
    testbed::{ADMIN, TestCluster},
};
use futures_util::future::join_all;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, api::LogParams};
use opsdeck_testkit::{client, process::ServerProcess, wait::wait_until};
use serde_json::json;
use std::{
    fs,
    process::Command,
    sync::Arc,
    time::{Duration, Instant},
};
use tempfile::TempDir;
use tokio::task::block_in_place;

const PODS: usize = 10;
const LINES: i64 = 5000;
/// The best result is printed.
const RUNS: usize = 5;

/// Returns the log of a service with some warnings and errors.
fn log() -> String {
    let now = Timestamp::now();
    let line = |number: i64| {
        let time = now - SignedDuration::from_millis((LINES - number) * 100);
        let message = match number % 20 {
            0 => format!("ERROR gateway refused ch_{number:06x}: unknown signing key"),
            1 => format!("WARN ledger answered slowly: {} ms", 600 + number % 300),
            _ => format!("INFO charge ch_{number:06x} captured in {} ms", number % 200),
        };
        format!("{time:.9} {message}\n")
    };
    (0..LINES).map(line).collect()
}

async fn fastest(run: impl AsyncFn()) -> Duration {
    let mut best = Duration::MAX;
    for _ in 0..RUNS {
        let start = Instant::now();
        run().await;
        best = best.min(start.elapsed());
    }
    best
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "measure: a benchmark"]
async fn measure_workload_logs() {
    let (cluster, log) = (TestCluster::start().await, Arc::new(log()));
    cluster.create_namespace("shop").await;
    let admin = cluster.client(ADMIN).await;
    create_node(
        &admin,
        kubelet_logs::serve(&cluster, move |_| Ok(log.to_string())).await,
    )
    .await;
    create_workload(&admin, "web".into()).await;
    let pods = Api::<Pod>::namespaced(admin.clone(), "shop");
    let (first, mut names) = (json!(pods.get("web-1-a").await.unwrap()), vec!["web-1-a".to_owned()]);
    for number in 1..PODS {
        let (name, old) = (format!("web-1-{number}"), &first["metadata"]);
        let metadata = json!({"name": name, "labels": old["labels"], "ownerReferences": old["ownerReferences"]});
        let pod = json!({"metadata": metadata, "spec": first["spec"], "status": first["status"]});
        create(&admin, "Pod", "v1", pod).await;
        names.push(name);
    }

    let (directory, mut command) = (TempDir::new().unwrap(), Command::new(binary()));
    let keys = directory.path().join("keys");
    fs::write(&keys, "- {key: mira, role: operator}").unwrap();
    command.args(["serve", "--workload-logs", "--log-requests-per-second=0"]);
    command.arg("--kubeconfig").arg(cluster.kubeconfig(ADMIN));
    command.arg("--api-keys-file").arg(keys);
    let server = ServerProcess::start(command.env("XDG_DATA_HOME", directory.path())).await;
    let get = |path: &str| {
        block_in_place(|| client::send(server.address, "GET", path, &[("x-api-key", "mira")], "").unwrap())
    };
    let (route, page) = ("/api/v1/workloads/web/logs", "/workloads/shop/web?tab=logs");
    let is_complete = async || get(route).body["spec"]["total"] == LINES * PODS as i64;
    wait_until("the server reads all lines", is_complete).await;

    let parameters = LogParams {
        tail_lines: Some(LINES),
        timestamps: true,
        ..LogParams::default()
    };
    let read = async || {
        let logs = join_all(names.iter().map(|name| pods.logs(name, &parameters))).await;
        assert!(logs.iter().all(Result::is_ok));
    };
    let reading = fastest(read).await;
    println!("{PODS} logs of {LINES} lines from the API server: {reading:.0?}");
    for path in [route, page] {
        let time = fastest(async || drop(get(path))).await;
        let (ratio, bytes) = (time.div_duration_f64(reading), get(path).text.len());
        println!("{path}: {time:.0?}, {ratio:.1} times as long, {bytes} bytes");
    }
}
