//! The key of a sender of alerts is removed while two replicas run.

use crate::{
    rbac::NAMESPACE,
    server::{KEYS, MIRA, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
};
use opsdeck_resources::API_VERSION;
use opsdeck_testkit::{
    receivers::{Receiver, Vendor},
    wait::wait_until_within,
};
use serde_json::json;
use std::time::Duration;

const OLD: &str = "old-key-of-alertmanager";
const NEW: &str = "new-key-of-alertmanager";
const WARNING: &str = "API key first, so they page nobody";

/// Starts a replica that knows one key for alerts.
async fn replica(cluster: &TestCluster, key: &str, name: &str) -> TestServer {
    let keys = format!("{KEYS}\n- {{key: {key}, role: alerts, name: {name}}}");
    let server = TestServer::start_with(&cluster.kubeconfig(ADMIN), &keys, &["--allowed-networks=127.0.0.1"]).await;
    server.wait_until_ready().await;
    server
}

fn send(server: &TestServer, key: &str) -> u16 {
    server.post(key, "/api/v1/alerts", r#"{"alerts": []}"#).status
}

fn stored_state(cluster: &TestCluster) -> String {
    let template = r#"'{{index .data "channels.json" | base64decode}}'"#;
    let get = format!("kubectl -n {NAMESPACE} get secret opsdeck-notifications -o go-template={template}");
    String::from_utf8(cluster.shell(&get).output().unwrap().stdout).unwrap()
}

#[ignore = "slow: waits for timers"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_sender_warns_until_it_works() {
    let (cluster, hook) = (TestCluster::start().await, Receiver::start(Vendor::Webhook));
    cluster.install_crds(|_| true).await;
    let policy = json!({
        "apiVersion": API_VERSION, "kind": "NotificationPolicy",
        "metadata": {"name": "all", "namespace": NAMESPACE},
        "spec": {
            "enabled": true, "channels": [{"name": "hook", "type": "webhook", "config": hook.settings()}],
            "rules": [{"name": "all", "channels": ["hook"]}],
        },
    });
    cluster.create_objects(vec![policy]).await;
    let first = replica(&cluster, OLD, "first").await;
    assert_eq!([send(&first, "stranger"), send(&first, OLD)], [401, 200]);
    wait_until("the sender is stored", async || {
        stored_state(&cluster).contains("keyName")
    })
    .await;
    assert_eq!(first.get("/api/v1/warnings").body["items"], json!([]));

    let second = replica(&cluster, NEW, "second").await;
    assert_eq!(send(&second, OLD), 401);
    first
        .wait_until("/api/v1/warnings", |it| it.text.contains(WARNING))
        .await;
    assert!(second.post(MIRA, "/api/v1/doctor", "").text.contains(WARNING));
    let page = second.get("/settings").text;
    assert!(page.contains(WARNING) && !page.contains("Accepts the alerts of Alertmanager"));
    wait_until("the channel is told", async || {
        stored_state(&cluster).contains("warned")
    })
    .await;
    assert!(!stored_state(&cluster).contains(OLD));

    first.terminate();
    second.terminate();
    let third = replica(&cluster, NEW, "second").await;
    third
        .wait_until("/api/v1/warnings", |it| it.text.contains(WARNING))
        .await;
    assert_eq!(send(&third, NEW), 200);
    assert_eq!(third.get("/api/v1/warnings").body["items"], json!([]));
    wait_until_within(Duration::from_secs(60), "the end", async || hook.accepted().len() > 1).await;
    let messages = Vec::from_iter(hook.accepted().into_iter().map(|request| request.json));
    assert!(
        messages.len() == 2 && messages.iter().all(|it| it["event"] == "warning"),
        "{messages:?}"
    );
    assert!(messages[0].to_string().contains(WARNING) && messages[1].to_string().contains("works again"));
}
