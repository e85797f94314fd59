//! The catalog follows the objects in the cluster.

use crate::{
    catalog::{address, issue, new_catalog, versions},
    objects::{objects, put},
    server::{MIRA, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
};
use jiff::Timestamp;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams},
};
use opsdeck_cluster::ClusterAccess;
use opsdeck_resources::{Address, Kind};
use opsdeck_store::source::{Source as _, SyncState, kubernetes::Kubernetes, sample};
use serde_json::json;
use std::{collections::BTreeMap, path::PathBuf};

pub(crate) fn access(kubeconfig: PathBuf) -> ClusterAccess {
    ClusterAccess {
        kubeconfig: Some(kubeconfig),
        context: None,
        ..ClusterAccess::default()
    }
}

async fn list_everything(cluster: &TestCluster) -> BTreeMap<Address, String> {
    let mut versions = BTreeMap::new();
    for kind in Kind::ALL {
        versions.extend(cluster.versions(kind).await);
    }
    versions
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn catalog_follows_every_kind() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_objects(sample::objects(Timestamp::now())).await;
    let access = access(cluster.kubeconfig(ADMIN));
    let all = new_catalog();
    let source = Kubernetes::connect(&access, Vec::new(), all.clone()).await.unwrap();
    let two_namespaces = new_catalog();
    let namespaces = vec!["edge".into(), "shop".into()];
    let narrow = Kubernetes::connect(&access, namespaces.clone(), two_namespaces.clone())
        .await
        .unwrap();
    wait_until("initial sync", async || source.has_synced() && narrow.has_synced()).await;

    let before = list_everything(&cluster).await;
    for kind in Kind::ALL {
        assert!(
            before.keys().any(|address| address.kind == kind),
            "no {kind} in the sample"
        );
        assert_eq!(source.sync_state(kind), SyncState::Current);
    }
    let in_namespaces = |mut versions: BTreeMap<Address, String>| {
        versions.retain(|address, _| namespaces.contains(&address.namespace));
        versions
    };
    assert_eq!(versions(&all), before);
    assert_eq!(versions(&two_namespaces), in_namespaces(before.clone()));

    let client = cluster.client(ADMIN).await;
    let mut issues = before.keys().filter(|address| address.kind == Kind::Issue);
    let (changed, deleted) = (issues.next().unwrap(), issues.next().unwrap());
    let patch = Patch::Merge(json!({"metadata": {"annotations": {"example.com/touched": "yes"}}}));
    objects(&client, Kind::Issue, Some(&changed.namespace))
        .patch(&changed.name, &PatchParams::default(), &patch)
        .await
        .unwrap();
    objects(&client, Kind::Issue, Some(&deleted.namespace))
        .delete(&deleted.name, &DeleteParams::default())
        .await
        .unwrap();
    put(&client, &address(Kind::Issue, "new"), issue()).await;
    let after = list_everything(&cluster).await;
    assert_ne!(after, before);
    wait_until("watches deliver the changes", async || {
        versions(&all) == after && versions(&two_namespaces) == in_namespaces(after.clone())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits for timers"]
async fn missing_kind_is_unavailable_until_installed() {
    const INSTANCES: &str = "/api/v1/instances";

    let cluster = TestCluster::start().await;
    let is_missing = |kind| kind == Kind::Instance || kind == Kind::Runbook;
    cluster.install_crds(|kind| !is_missing(kind)).await;
    let server = TestServer::start(&cluster.kubeconfig(ADMIN)).await;
    server.wait_until_ready().await;
    assert_eq!(server.get("/api/v1/incidents").status, 200);
    let response = server.get(INSTANCES);
    response.assert_error(503, "kind_unavailable");
    assert!(response.header("retry-after").is_some());
    let message = response.body["message"].as_str().unwrap();
    assert!(message.contains("instances.platform.chatcli.io"), "{message}");
    let delete_runbook = || server.send(MIRA, "DELETE", "/api/v1/runbooks/one", "");
    delete_runbook().assert_error(503, "kind_unavailable");

    cluster.install_crds(is_missing).await;
    server.wait_until(INSTANCES, |response| response.status == 200).await;
    wait_until("writes work", async || delete_runbook().status == 404).await;

    let crds: Api<CustomResourceDefinition> = Api::all(cluster.client(ADMIN).await);
    let name = "instances.platform.chatcli.io";
    crds.delete(name, &DeleteParams::default()).await.unwrap();
    server
        .wait_until(INSTANCES, |response| response.reason() == "kind_unavailable")
        .await;
    assert_eq!(server.get("/readyz").status, 200, "the server stays ready");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn replica_sets_wait_for_foreign_request() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    let all = sample::objects(Timestamp::now());
    let of_kind = |kind: &str| Vec::from_iter(all.iter().filter(|it| it["kind"] == kind).cloned());
    cluster.create_objects(of_kind("ReplicaSet")).await;
    let (access, catalog) = (access(cluster.kubeconfig(ADMIN)), new_catalog());
    let source = Kubernetes::connect(&access, Vec::new(), catalog.clone()).await.unwrap();
    wait_until("initial sync", async || source.has_synced()).await;
    let has_replica_sets = || versions(&catalog).keys().any(|it| it.kind == Kind::ReplicaSet);
    assert!(!has_replica_sets());
    cluster.create_objects(of_kind("ApprovalRequest")).await;
    wait_until("ReplicaSets", async || has_replica_sets()).await;
}
