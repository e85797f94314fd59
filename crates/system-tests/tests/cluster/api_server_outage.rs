//! Behaviour while the API server is unreachable, and recovery.

use crate::{
    catalog::{address, issue, new_catalog, versions},
    objects::{objects, put},
    proxy::{Mode, Proxy},
    server::{INES, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
    watches::access,
};
use futures_util::StreamExt as _;
use kube::{
    Client,
    api::{DeleteParams, Patch, PatchParams, WatchEvent, WatchParams},
};
use opsdeck_resources::{Change, Kind, Verb};
use opsdeck_store::source::{Source as _, SyncState, WriteError, kubernetes::Kubernetes};
use serde_json::json;
use std::pin::pin;

const INCIDENTS: &str = "/api/v1/incidents";

async fn annotate(client: &Client, name: &str, note: &str) {
    let patch = Patch::Merge(json!({"metadata": {"annotations": {"example.com/note": note}}}));
    let api = objects(client, Kind::Issue, Some("shop"));
    api.patch(name, &PatchParams::default(), &patch).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits through an outage"]
async fn outage_serves_cached_reads_and_rejects_writes() {
    let mut cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    put(&cluster.client(ADMIN).await, &address(Kind::Issue, "one"), issue()).await;

    // Before the initial sync nothing can be served.
    cluster.kill_api_server();
    let server = TestServer::start(&cluster.kubeconfig(ADMIN)).await;
    let acknowledge = || server.post(INES, "/api/v1/incidents/one/acknowledge?namespace=shop", "");
    assert_eq!(server.get("/readyz").status, 503);
    server.get(INCIDENTS).assert_error(503, "unavailable");
    acknowledge().assert_error(503, "unavailable");

    cluster.restart_api_server().await;
    server.wait_until_ready().await;
    server
        .wait_until(INCIDENTS, |response| response.header("x-data-as-of").is_none())
        .await;
    assert_eq!(server.get(INCIDENTS).body["metadata"]["totalCount"], 1);

    cluster.kill_api_server();
    // The connection may break during the first write, so its outcome can be unknown.
    let response = acknowledge();
    assert!(matches!(response.status, 503 | 504), "{response:?}");
    server
        .wait_until(INCIDENTS, |response| response.header("x-data-as-of").is_some())
        .await;
    let stale = server.get(INCIDENTS);
    assert_eq!(stale.status, 200);
    assert_eq!(stale.body["metadata"]["totalCount"], 1);
    let response = acknowledge();
    response.assert_error(503, "unavailable");
    assert!(response.header("retry-after").is_some());
    let assert_ready = || assert_eq!(server.get("/readyz").status, 200, "the server stays ready");
    assert_ready();

    cluster.restart_api_server().await;
    for kind in Kind::ALL {
        cluster.wait_until_served(kind).await;
    }
    wait_until("writes work again", async || {
        assert_ready();
        acknowledge().status == 200
    })
    .await;
    annotate(&cluster.client(ADMIN).await, "one", "back").await;
    wait_until("data is current again", async || {
        assert_ready();
        let response = server.get(INCIDENTS);
        let note = &response.body["items"][0]["annotations"]["example.com/note"];
        note == "back" && response.header("x-data-as-of").is_none()
    })
    .await;
    assert_eq!(server.get(INCIDENTS).body["items"][0]["acknowledged"]["by"], INES);
    let audit_events = cluster.versions(Kind::AuditEvent).await.len();
    assert_eq!(audit_events, 1, "rejected writes have no effect");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits through an outage"]
async fn expired_resource_version_causes_relist() {
    let mut cluster = TestCluster::start().await;
    cluster.install_crds(|kind| kind == Kind::Issue).await;
    cluster.create_namespace("shop").await;
    let client = cluster.client(ADMIN).await;
    for name in ["kept", "changed", "deleted"] {
        put(&client, &address(Kind::Issue, name), issue()).await;
    }
    let proxy = Proxy::start(cluster.ports.api, 1).await;
    let catalog = new_catalog();
    let access = access(cluster.kubeconfig_via(ADMIN, proxy.port));
    let source = Kubernetes::connect(&access, Vec::new(), catalog.clone()).await.unwrap();
    wait_until("initial sync", async || {
        source.has_synced() && versions(&catalog).len() == 3
    })
    .await;
    let newest = |versions: &crate::catalog::Versions| {
        let versions = versions.values().map(|version| version.parse::<u64>().unwrap());
        versions.max().unwrap().to_string()
    };
    let last_seen = newest(&versions(&catalog));

    proxy.set_mode(Mode::Closed);
    annotate(&client, "changed", "offline").await;
    let api = objects(&client, Kind::Issue, Some("shop"));
    api.delete("deleted", &DeleteParams::default()).await.unwrap();
    put(&client, &address(Kind::Issue, "new"), issue()).await;
    let revision = newest(&cluster.versions(Kind::Issue).await);
    cluster.post_to_etcd("/v3/kv/compaction", &json!({"revision": revision, "physical": true}));
    // Clears the watch cache of the API server.
    cluster.kill_api_server();
    cluster.restart_api_server().await;
    cluster.wait_until_served(Kind::Issue).await;
    let mut events = pin!(api.watch(&WatchParams::default(), &last_seen).await.unwrap());
    let first = events.next().await.unwrap();
    assert!(
        matches!(&first, Ok(WatchEvent::Error(status)) if status.code == 410),
        "{first:?}"
    );

    proxy.set_mode(Mode::Forward);
    let expected = cluster.versions(Kind::Issue).await;
    wait_until("the catalog is current", async || {
        versions(&catalog) == expected && source.sync_state(Kind::Issue) == SyncState::Current
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits through an outage"]
async fn silently_dead_connections_are_replaced() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|kind| kind == Kind::Issue).await;
    cluster.create_namespace("shop").await;
    let client = cluster.client(ADMIN).await;
    put(&client, &address(Kind::Issue, "one"), issue()).await;
    let proxy = Proxy::start(cluster.ports.api, 1).await;
    let catalog = new_catalog();
    let access = access(cluster.kubeconfig_via(ADMIN, proxy.port));
    let source = Kubernetes::connect(&access, Vec::new(), catalog.clone()).await.unwrap();
    let state = || source.sync_state(Kind::Issue);
    wait_until("initial sync", async || state() == SyncState::Current).await;

    proxy.set_mode(Mode::Blackhole);
    wait_until("the outage is noticed", async || matches!(state(), SyncState::AsOf(_))).await;
    let write = async || {
        let change = Change {
            address: address(Kind::Issue, "one"),
            precondition: None,
            verb: Verb::Patch(json!({"spec": {"riskScore": 1}})),
        };
        source.write(change).await.unwrap_err()
    };
    // The first writes may be sent on connections that were open before the outage.
    wait_until("writes are refused without being sent", async || match write().await {
        WriteError::Timeout(_) => false,
        WriteError::Unavailable(_) => true,
        error => panic!("{error}"),
    })
    .await;
    annotate(&client, "one", "offline").await;

    proxy.set_mode(Mode::Forward);
    wait_until("the catalog is current", async || {
        // Listed each time, because the delayed write may still arrive.
        state() == SyncState::Current && versions(&catalog) == cluster.versions(Kind::Issue).await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits through an outage"]
async fn pings_end_only_dead_watches() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|kind| kind == Kind::Issue).await;
    cluster.create_namespace("shop").await;
    let proxy = Proxy::start(cluster.ports.api, 1).await;
    let watch = async |port| {
        let config = access(cluster.kubeconfig_via(ADMIN, port)).config().await.unwrap();
        let api = objects(&config.client().await.unwrap(), Kind::Issue, None);
        let params = WatchParams::default().disable_bookmarks();
        // The first watch is short, and shows that the server has HTTP/2.
        drop(api.watch(&params, "0").await.unwrap());
        api.watch(&params, "0").await.unwrap().boxed()
    };
    let (mut idle, mut dead) = (watch(cluster.ports.api).await, watch(proxy.port).await);
    proxy.set_mode(Mode::Blackhole);
    let end = tokio::time::timeout(opsdeck_testkit::wait::TIMEOUT, dead.next())
        .await
        .unwrap();
    assert!(!matches!(end, Some(Ok(_))), "{end:?}");
    put(&cluster.client(ADMIN).await, &address(Kind::Issue, "one"), issue()).await;
    assert!(matches!(idle.next().await, Some(Ok(WatchEvent::Added(_)))));
}
