//! The journal and the healthy states outlive the server.

use crate::{
    detection::{create, start_cluster},
    rbac::{NAMESPACE, apply_rbac_with},
    server::TestServer,
    testbed::{ADMIN, wait_until},
    watches::access,
};
use jiff::Timestamp;
use k8s_openapi::api::{
    apps::v1::Deployment,
    core::v1::{ConfigMap, Secret, Service},
};
use kube::{
    Api, Client,
    api::{DeleteParams, Patch, PatchParams},
};
use opsdeck_cluster::{
    ObjectWatches, Permissions,
    journal::{Journal, SHARD_KEY, shard_names},
};
use opsdeck_controllers::diagnoser::Diagnoser;
use opsdeck_store::memory::MemoryStore;
use serde_json::{Value, json};

async fn create_deployment(client: &Client, image: &str) {
    let labels = json!({"app": "web"});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": image}]}});
    let deployment = json!({
        "metadata": {"name": "web"}, "spec": {"selector": {"matchLabels": labels}, "template": template},
        "status": {"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1},
    });
    create(client, "Deployment", "apps/v1", deployment).await;
}

async fn set_mode(client: &Client, manager: &str, mode: &str) {
    let maps = Api::<ConfigMap>::namespaced(client.clone(), "shop");
    let map = Patch::Apply(
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "web"}, "data": {"mode": mode}}),
    );
    maps.patch("web", &PatchParams::apply(manager).force(), &map)
        .await
        .unwrap();
}

/// Returns whether a replica that starts now finds a change of this manager in the Secrets.
async fn is_stored(client: &Client, manager: &str) -> bool {
    let journal = Journal::default();
    let store = MemoryStore::in_secrets(
        journal.clone(),
        client.clone(),
        NAMESPACE,
        "opsdeck-memory",
        "opsdeck-fixes",
    );
    let read = wait_until("the Secrets are read", async || journal.is_stored());
    store.run(|| false, read).await;
    let changes = journal.entries(|change| change.manager.as_deref() == Some(manager));
    !changes.is_empty()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn healthy_state_survives_in_files() {
    let (cluster, client) = start_cluster().await;
    create_deployment(&client, "web:1").await;
    let metadata = json!({"name": "web", "namespace": "shop", "annotations": {"team": "a"}});
    let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80}]});
    create(&client, "Service", "v1", json!({"metadata": metadata, "spec": spec})).await;
    let folder = tempfile::tempdir().unwrap();
    let run = async || {
        let watches = ObjectWatches::connect(&access(cluster.kubeconfig(ADMIN)), &[]).await;
        let mut diagnoser = Diagnoser::new(watches.unwrap());
        diagnoser.check_access().await.unwrap();
        diagnoser.diagnose(Timestamp::now()).await.unwrap();
        let journal = diagnoser.watches.journal();
        let store = MemoryStore::beside(journal.clone(), folder.path().join("store"));
        store
            .run(
                || true,
                wait_until("the journal is stored", async || journal.is_stored()),
            )
            .await;
        let drifts = diagnoser.watches.cluster().drifts.into_iter();
        Vec::from_iter(
            drifts
                .flat_map(|drift| drift.changes)
                .filter_map(|change| change.earlier),
        )
    };
    assert!(run().await.is_empty());

    let params = DeleteParams::default();
    Api::<Deployment>::namespaced(client.clone(), "shop")
        .delete("web", &params)
        .await
        .unwrap();
    Api::<Service>::namespaced(client.clone(), "shop")
        .delete("web", &params)
        .await
        .unwrap();
    create_deployment(&client, "web:2").await;
    let earlier = run().await;
    assert_eq!(earlier.len(), 2, "{earlier:?}");
    assert_eq!((&earlier[0], &earlier[1]["metadata"]), (&json!("web:1"), &metadata));
    create(&client, "Service", "v1", earlier[1].clone()).await;
    assert_eq!(run().await, ["web:1"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn secret_appears_by_key_only() {
    let (cluster, client) = start_cluster().await;
    let metadata = json!({"name": "db", "annotations": {"copy": "hunter2"}});
    create(
        &client,
        "Secret",
        "v1",
        json!({"metadata": metadata, "stringData": {"user": "a", "password": "hunter2"}}),
    )
    .await;
    let watches = ObjectWatches::connect(&access(cluster.kubeconfig(ADMIN)), &[])
        .await
        .unwrap();
    wait_until("the Secrets are listed", async || watches.cluster().secrets.is_known()).await;
    let secrets = Api::<Secret>::namespaced(client, "shop");
    let patch = Patch::Merge(json!({"stringData": {"password": "hunter3"}}));
    secrets.patch("db", &PatchParams::apply("vault"), &patch).await.unwrap();
    secrets.delete("db", &DeleteParams::default()).await.unwrap();
    let entries = || watches.journal().entries(|change| change.resource.name == "db");
    wait_until("both changes are recorded", async || entries().len() == 2).await;
    let change = entries()[0].change.clone();
    assert_eq!(
        (&*change.field, change.to, change.manager.as_deref()),
        ("data.password", None, Some("vault"))
    );
    assert!(!format!("{:?}", entries()).contains("hunter"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: kills and restarts servers"]
async fn journal_survives_restart_unless_forged() {
    let (cluster, client) = start_cluster().await;
    cluster.install_crds(|_| true).await;
    let permissions = Permissions {
        diagnosis: true,
        config_maps: true,
        ..Permissions::default()
    };
    let kubeconfig = cluster.kubeconfig(&apply_rbac_with(&cluster, permissions).await);
    let secrets = Api::<Secret>::namespaced(client.clone(), NAMESPACE);
    let names = shard_names("opsdeck-memory");
    let shards = async || {
        let mut shards = Vec::new();
        for name in &names {
            shards.push(json!(secrets.get(name).await.unwrap())["data"][SHARD_KEY].take());
        }
        shards
    };
    let shows = |server: &TestServer, text: &str| server.get("/api/v1/changes?namespace=shop").text.contains(text);

    set_mode(&client, "helm", "alpha").await;
    let first = TestServer::start_replica(&kubeconfig, "one").await;
    wait_until("a shard is stored", async || {
        shards().await.iter().any(Value::is_string)
    })
    .await;
    first
        .wait_until("/api/v1/diagnosis", |response| response.text.contains("secrets"))
        .await;
    set_mode(&client, "first-editor", "beta").await;
    wait_until("the edit is shown", async || shows(&first, "first-editor")).await;
    // The save at a shutdown has a time limit, which a busy machine can miss.
    wait_until("the edit is stored", async || is_stored(&client, "first-editor").await).await;
    first.terminate();

    set_mode(&client, "second-editor", "gamma").await;
    let second = TestServer::start_replica(&kubeconfig, "two").await;
    wait_until("the unobserved edit is shown", async || shows(&second, "second-editor")).await;
    assert!(second.get("/api/v1/changes?kind=cm").text.contains("alpha"));
    assert!(shows(&second, "alpha") && shows(&second, "first-editor"));
    second.terminate();

    // A shard is valid only under its own name.
    for (name, shard) in names.iter().rev().zip(shards().await) {
        let patch = Patch::Merge(json!({"data": {SHARD_KEY: shard}}));
        secrets.patch(name, &PatchParams::default(), &patch).await.unwrap();
    }
    let forged = shards().await;
    let third = TestServer::start_replica(&kubeconfig, "three").await;
    wait_until("the shards are replaced", async || shards().await != forged).await;
    wait_until("the log tells why", async || {
        third.log().contains("ignoring a part of the memory")
    })
    .await;
    third.wait_until_ready().await;
    assert!(!shows(&third, "alpha"));
    third.terminate();

    let without_right = TestServer::start_replica_with(&kubeconfig, "four", &["--memory-secrets=other"]).await;
    wait_until("the log warns", async || {
        without_right.log().contains("cannot store the memory")
    })
    .await;
    without_right.wait_until_ready().await;
}
