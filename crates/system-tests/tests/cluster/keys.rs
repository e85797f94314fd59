//! API keys in the Secret and the ConfigMap of a cluster.

use crate::{
    catalog::{address, issue, new_catalog},
    helm::{CHART, render, run_helm},
    objects::{objects, put},
    rbac::{NAMESPACE, apply_rbac, create_token, wait_for_permissions},
    testbed::{ADMIN, TestCluster, wait_until},
    watches::access,
};
use arc_swap::ArcSwap;
use futures_util::future::join_all;
use jiff::Timestamp;
use k8s_openapi::{
    ByteString,
    api::core::v1::{ConfigMap, Secret},
};
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams, PostParams},
};
use opsdeck_resources::Kind;
use opsdeck_server::{
    auth::{
        key_reload::{cluster_key_updater, first_keys},
        keys::KeySet,
    },
    telemetry::metrics::KeyMetrics,
};
use opsdeck_store::source::kubernetes::{Kubernetes, StoredKeys};
use serde_json::{Value, json};
use std::{process::Command, sync::Arc};
use tokio::sync::watch;

/// A replica that reads its API keys from the cluster.
struct KeyWatchingReplica {
    keys: Arc<ArcSwap<KeySet>>,
    source: Kubernetes,
}

// === impl KeyWatchingReplica ===

impl KeyWatchingReplica {
    async fn start(cluster: &TestCluster, token: &str, secret: &str, initial: Option<StoredKeys>) -> Self {
        let access = access(cluster.kubeconfig(token));
        let mut source = Kubernetes::connect(&access, Vec::new(), new_catalog()).await.unwrap();
        let keys: Arc<ArcSwap<KeySet>> = Arc::default();
        let on_change = cluster_key_updater(keys.clone(), None, KeyMetrics::default());
        source.watch_keys(NAMESPACE, secret, initial, on_change).await;
        Self { keys, source }
    }

    fn has_only(&self, expected: &[&str]) -> bool {
        let keys = self.keys.load();
        let is_valid = |key: &&str| keys.find(key, Timestamp::UNIX_EPOCH).is_some();
        keys.len() == expected.len() && expected.iter().all(is_valid)
    }

    async fn wait_for_keys(&self, expected: &[&str]) {
        wait_until(&format!("the keys are {expected:?}"), async || self.has_only(expected)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits for timers"]
async fn api_keys_follow_secret_and_config_map() {
    const SECRET: &str = "chatcli-operator-secrets";
    const CONFIG_MAP: &str = "chatcli-operator-config";

    let cluster = TestCluster::start().await;
    let token = apply_rbac(&cluster).await;
    let replica = KeyWatchingReplica::start(&cluster, &token, SECRET, None).await;

    let admin = cluster.client(ADMIN).await;
    let config_maps: Api<ConfigMap> = Api::namespaced(admin.clone(), NAMESPACE);
    let secrets: Api<Secret> = Api::namespaced(admin, NAMESPACE);
    let set_secret = async |yaml: &str| {
        let object = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": SECRET}, "stringData": {"api-keys": yaml},
        });
        let params = PatchParams::apply("test").force();
        secrets.patch(SECRET, &params, &Patch::Apply(object)).await.unwrap();
    };
    let config_map = json!({"metadata": {"name": CONFIG_MAP}, "data": {"api-keys": "- {key: m, role: viewer}"}});
    let config_map = serde_json::from_value(config_map).unwrap();
    config_maps.create(&PostParams::default(), &config_map).await.unwrap();
    replica.wait_for_keys(&["m"]).await;
    set_secret("- {key: s, role: viewer}\n- {key: t, role: admin}").await;
    replica.wait_for_keys(&["s", "t"]).await;
    set_secret("- {key: u, role: viewer}").await;
    replica.wait_for_keys(&["u"]).await;
    set_secret(" ").await;
    replica.wait_for_keys(&["m"]).await;
    secrets.delete(SECRET, &DeleteParams::default()).await.unwrap();
    config_maps.delete(CONFIG_MAP, &DeleteParams::default()).await.unwrap();
    replica.wait_for_keys(&[]).await;

    // With single sign-on, the Secret may have nothing but the secret of the sessions.
    let secret = json!({"metadata": {"name": SECRET}, "stringData": {"session-secret": "random"}});
    let secret = serde_json::from_value(secret).unwrap();
    secrets.create(&PostParams::default(), &secret).await.unwrap();
    let (sender, stored) = watch::channel(None);
    let mut source = replica.source;
    let on_change = move |keys: Option<StoredKeys>| drop(sender.send(keys.and_then(|keys| keys.session_secret)));
    source.watch_keys(NAMESPACE, SECRET, None, on_change).await;
    let is_read = async || *stored.borrow() == Some(b"random".to_vec());
    wait_until("the session secret is read", is_read).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver and helm"]
async fn release_keeps_admin_key_and_incidents() {
    let cluster = TestCluster::start().await;
    run_helm(&cluster, &["install", "opsdeck", CHART, "--create-namespace"]);
    let client = cluster.client(ADMIN).await;
    // The permissions of the release are sufficient to store the key.
    let token = create_token(&client, Value::Null).await;
    wait_for_permissions(&cluster, &token, &render("opsdeck", NAMESPACE, "{}").unwrap()).await;
    let replica = KeyWatchingReplica::start(&cluster, &token, "opsdeck-keys", Some(first_keys())).await;
    assert_eq!(replica.keys.load().len(), 1);

    let secrets: Api<Secret> = Api::namespaced(client.clone(), NAMESPACE);
    let created = secrets.get("opsdeck-keys").await.unwrap().data;
    run_helm(&cluster, &["upgrade", "opsdeck", CHART, "--set", "replicas=3"]);
    assert_eq!(secrets.get("opsdeck-keys").await.unwrap().data, created);

    cluster.create_namespace("shop").await;
    let issues = objects(&client, Kind::Issue, Some("shop"));
    cluster.wait_until_served(Kind::Issue).await;
    put(&client, &address(Kind::Issue, "one"), issue()).await;
    run_helm(&cluster, &["uninstall", "opsdeck"]);
    assert!(secrets.get_opt("opsdeck-keys").await.unwrap().is_none());
    issues.get("one").await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits for timers"]
async fn replicas_share_the_first_admin_key() {
    const SECRET: &str = "opsdeck-keys";

    let cluster = TestCluster::start().await;
    cluster.create_namespace(NAMESPACE).await;
    let secrets: Api<Secret> = Api::namespaced(cluster.client(ADMIN).await, NAMESPACE);
    let empty = serde_json::from_value(json!({"metadata": {"name": SECRET}})).unwrap();
    secrets.create(&PostParams::default(), &empty).await.unwrap();

    let starts = (0..4).map(|_| KeyWatchingReplica::start(&cluster, ADMIN, SECRET, Some(first_keys())));
    let replicas = join_all(starts).await;
    let stored_key = async || {
        let mut data = secrets.get(SECRET).await.unwrap().data.unwrap();
        let ByteString(key) = data.remove("admin-key").unwrap();
        String::from_utf8(key).unwrap()
    };
    let first = stored_key().await;
    for replica in &replicas {
        assert!(replica.has_only(&[&first]), "valid as soon as the replica has started");
    }

    let mut add = Command::new(crate::OPSDECK);
    add.args(["keys", "add", "--role", "alerts", "--name", "alertmanager"]);
    add.args(["--api-keys-secret", SECRET, "--kubeconfig"]);
    let added = add.arg(cluster.kubeconfig(ADMIN)).output().unwrap();
    assert!(added.status.success(), "{added:?}");
    let sender = String::from_utf8(added.stdout).unwrap().trim().to_owned();
    for replica in &replicas {
        replica.wait_for_keys(&[&first, &sender]).await;
    }

    // A replaced Secret gets its keys back, and they stay valid meanwhile.
    let before = secrets.get(SECRET).await.unwrap().data;
    secrets.replace(SECRET, &PostParams::default(), &empty).await.unwrap();
    wait_until("the keys are written back", async || {
        assert!(replicas.iter().all(|replica| replica.has_only(&[&first, &sender])));
        secrets.get(SECRET).await.unwrap().data == before
    })
    .await;

    // The reset works even if the list is invalid.
    let typo = Patch::Merge(json!({"stringData": {"api-keys": "- {key: ["}}));
    secrets.patch(SECRET, &PatchParams::default(), &typo).await.unwrap();
    let reset = Command::new(crate::OPSDECK)
        .args(["keys", "reset-admin", "--api-keys-secret", SECRET, "--kubeconfig"])
        .arg(cluster.kubeconfig(ADMIN))
        .output()
        .unwrap();
    assert!(reset.status.success(), "{reset:?}");
    let second = String::from_utf8(reset.stdout).unwrap().trim().to_owned();
    assert_eq!(stored_key().await, second);
    for replica in &replicas {
        replica.wait_for_keys(&[&second]).await;
    }

    // An empty list revokes all keys, and no new one is created.
    let revoke = Patch::Merge(json!({"data": {"admin-key": null}, "stringData": {"api-keys": "[]"}}));
    secrets.patch(SECRET, &PatchParams::default(), &revoke).await.unwrap();
    for replica in &replicas {
        replica.wait_for_keys(&[]).await;
    }
    assert!(
        !secrets
            .get(SECRET)
            .await
            .unwrap()
            .data
            .unwrap()
            .contains_key("admin-key")
    );
}
