//! Writes of the Kubernetes source: conditions, errors, and when readers see them.

use crate::{
    catalog::{address, issue, new_catalog},
    objects::objects,
    testbed::{ADMIN, OPSDECK, TestCluster, wait_until},
    watches::access,
};
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding};
use kube::{Api, api::PostParams};
use opsdeck_resources::{Address, Change, Kind, Verb};
use opsdeck_store::{
    catalog::Catalog,
    source::{Source, SyncState, UnavailableReason, WriteError, kubernetes::Kubernetes},
};
use serde_json::{Value, json};
use std::sync::Arc;

#[derive(Clone)]
struct Replica {
    catalog: Arc<Catalog>,
    source: Arc<Kubernetes>,
}

impl Replica {
    async fn connect(cluster: &TestCluster, token: &str) -> Self {
        let catalog = new_catalog();
        let access = access(cluster.kubeconfig(token));
        let source = Kubernetes::connect(&access, Vec::new(), catalog.clone()).await.unwrap();
        wait_until("initial sync", async || source.has_synced()).await;
        let source = Arc::new(source);
        Self { catalog, source }
    }

    async fn write(&self, address: &Address, precondition: Option<&str>, verb: Verb) -> Result<Value, WriteError> {
        let change = Change {
            address: address.clone(),
            precondition: precondition.map(str::to_owned),
            verb,
        };
        self.source.write(change).await
    }

    /// Returns the resourceVersion that readers see.
    fn cached_version(&self, address: &Address) -> Option<String> {
        let snapshot = self.catalog.snapshot();
        snapshot.metadata(address)?.resource_version.clone()
    }
}

fn version(object: &Value) -> &str {
    object["metadata"]["resourceVersion"].as_str().unwrap()
}

fn set_risk(score: i64) -> Verb {
    Verb::Patch(json!({"spec": {"riskScore": score}}))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn writes_are_conditional_and_visible() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let replica = Replica::connect(&cluster, ADMIN).await;
    let one = address(Kind::Issue, "one");
    let assert_visible = |object: &Value| {
        assert_eq!(replica.cached_version(&one).as_deref(), Some(version(object)));
    };

    let created = replica.write(&one, None, Verb::Create(issue())).await.unwrap();
    assert_visible(&created);
    assert!(created["metadata"].get("managedFields").is_none());
    let again = replica.write(&one, None, Verb::Create(issue())).await;
    assert!(matches!(again, Err(WriteError::Exists(_))), "{again:?}");

    let patched = replica.write(&one, Some(version(&created)), set_risk(7)).await.unwrap();
    assert_eq!(patched["spec"]["riskScore"], 7);
    assert_visible(&patched);
    let status = json!({"status": {"state": "Analyzing", "remediationAttempts": 0}, "spec": {"riskScore": 1}});
    let status = Verb::PatchStatus(status);
    let analyzing = replica.write(&one, Some(version(&patched)), status).await.unwrap();
    assert_eq!(analyzing["status"]["state"], "Analyzing");
    assert_eq!(analyzing["spec"]["riskScore"], 7);

    let outdated = replica.write(&one, Some(version(&created)), set_risk(9)).await;
    let Err(WriteError::Conflict(_, stored)) = outdated else {
        panic!("{outdated:?}")
    };
    assert_eq!(*stored, analyzing);
    let outdated = replica.write(&one, Some(version(&created)), Verb::Delete).await;
    assert!(matches!(outdated, Err(WriteError::Conflict(..))), "{outdated:?}");

    let deleted = replica
        .write(&one, Some(version(&analyzing)), Verb::Delete)
        .await
        .unwrap();
    assert_eq!(deleted["metadata"]["name"], "one");
    assert_eq!(replica.cached_version(&one), None);
    for verb in [set_risk(1), Verb::Delete] {
        let result = replica.write(&one, None, verb).await;
        assert!(matches!(result, Err(WriteError::NotFound(_))), "{result:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "slow: repeats a race"]
async fn concurrent_writers_lose_no_update() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|kind| kind == Kind::Issue).await;
    cluster.create_namespace("shop").await;
    let replicas = [
        Replica::connect(&cluster, ADMIN).await,
        Replica::connect(&cluster, ADMIN).await,
    ];
    let one = address(Kind::Issue, "one");
    replicas[0].write(&one, None, Verb::Create(issue())).await.unwrap();
    let writers = replicas.iter().cycle().take(6).cloned().map(|replica| {
        let one = one.clone();
        tokio::spawn(async move {
            for _ in 0..10 {
                let mut stored = replica.write(&one, None, Verb::Patch(json!({}))).await.unwrap();
                loop {
                    let next = set_risk(stored["spec"]["riskScore"].as_i64().unwrap_or_default() + 1);
                    match replica.write(&one, Some(version(&stored)), next).await {
                        Ok(_) => break,
                        Err(WriteError::Conflict(_, current)) => stored = *current,
                        Err(error) => panic!("{error}"),
                    }
                }
            }
        })
    });
    for writer in writers.collect::<Vec<_>>() {
        writer.await.unwrap();
    }
    let issues = objects(&cluster.client(ADMIN).await, Kind::Issue, Some("shop"));
    let stored = issues.get("one").await.unwrap();
    assert_eq!(stored.data["spec"]["riskScore"], 60);
    wait_until("both replicas are current", async || {
        let mut versions = replicas.iter().map(|replica| replica.cached_version(&one));
        versions.all(|version| version == stored.metadata.resource_version)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn api_server_errors_are_classified() {
    let mut cluster = TestCluster::start().await;
    cluster.install_crds(|kind| kind != Kind::Runbook).await;
    cluster.create_namespace("shop").await;
    allow_reading(&cluster).await;
    let replica = Replica::connect(&cluster, ADMIN).await;
    let one = address(Kind::Issue, "one");

    let elsewhere = Address {
        namespace: "missing".into(),
        ..one.clone()
    };
    let result = replica.write(&elsewhere, None, Verb::Create(issue())).await;
    assert!(
        matches!(&result, Err(WriteError::NoNamespace(name)) if name == "missing"),
        "{result:?}"
    );

    let mut invalid = issue();
    invalid["spec"]["riskScore"] = "high".into();
    let result = replica.write(&one, None, Verb::Create(invalid)).await;
    let Err(WriteError::Rejected(fields)) = result else {
        panic!("{result:?}")
    };
    assert!(
        fields.iter().any(|invalid| invalid.field == "spec.riskScore"),
        "{fields:?}"
    );

    let runbook = address(Kind::Runbook, "one");
    let result = replica.write(&runbook, None, Verb::Create(json!({"spec": {}}))).await;
    assert!(
        matches!(result, Err(WriteError::KindUnavailable(Kind::Runbook))),
        "{result:?}"
    );

    replica.write(&one, None, Verb::Create(issue())).await.unwrap();
    let reader = Replica::connect(&cluster, OPSDECK).await;
    assert!(reader.cached_version(&one).is_some());
    let result = reader.write(&one, None, set_risk(1)).await;
    assert!(matches!(result, Err(WriteError::ForbiddenByCluster(_))), "{result:?}");
    let forbidden = SyncState::Unavailable(UnavailableReason::Forbidden);
    assert_eq!(reader.source.sync_state(Kind::Deployment), forbidden);

    cluster.kill_api_server();
    // The first write may be sent before the client notices that its connection is closed.
    wait_until("writes are refused without being sent", async || {
        match replica.write(&one, None, set_risk(1)).await {
            Err(WriteError::Timeout(_)) => false,
            Err(WriteError::Unavailable(_)) => true,
            result => panic!("{result:?}"),
        }
    })
    .await;
}

/// Allows the user `opsdeck` to read the custom resources.
async fn allow_reading(cluster: &TestCluster) {
    let client = cluster.client(ADMIN).await;
    let role: ClusterRole = serde_json::from_value(json!({
        "metadata": {"name": "reader"},
        "rules": [{"apiGroups": ["platform.chatcli.io"], "resources": ["*"], "verbs": ["get", "list", "watch"]}],
    }))
    .unwrap();
    let binding: ClusterRoleBinding = serde_json::from_value(json!({
        "metadata": {"name": "reader"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "reader"},
        "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "opsdeck"}],
    }))
    .unwrap();
    let params = PostParams::default();
    Api::all(client.clone()).create(&params, &role).await.unwrap();
    Api::all(client).create(&params, &binding).await.unwrap();
}
