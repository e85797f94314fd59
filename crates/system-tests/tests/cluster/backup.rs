//! `opsdeck export` and `opsdeck import` with real API servers.

use crate::{
    catalog::{address, issue},
    objects::{address_of, objects, put},
    rbac::NAMESPACE,
    server::TestServer,
    testbed::{ADMIN, OPSDECK, TestCluster, wait_until},
};
use jiff::Timestamp;
use kube::api::{ListParams, Patch, PatchParams};
use opsdeck_resources::{API_VERSION, Address, Kind, manifest};
use opsdeck_store::source::sample;
use opsdeck_testkit::receivers::{Receiver, Vendor};
use serde_json::{Value, json};
use std::{collections::BTreeMap, fs, path::Path, process::Command};
use tempfile::TempDir;

/// More than one page of a list.
const EVENTS: usize = 510;
const FINALIZER: &str = "platform.chatcli.io/issue-finalizer";
const PATHS: [&str; 9] = [
    "incidents",
    "aiinsights",
    "remediations",
    "approvals",
    "postmortems",
    "runbooks",
    "slos",
    "audit",
    "analytics/mttr",
];

#[derive(Debug)]
pub(crate) struct Output {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

fn run(command: &mut Command) -> Output {
    let output = command.output().unwrap();
    Output {
        code: output.status.code().unwrap(),
        stdout: String::from_utf8(output.stdout).unwrap(),
        stderr: String::from_utf8(output.stderr).unwrap(),
    }
}

fn opsdeck(args: &[&str]) -> Command {
    let mut command = Command::new(crate::OPSDECK);
    command.args(args);
    command
}

pub(crate) fn export(kubeconfig: &Path, args: &[&str]) -> Output {
    run(opsdeck(&["export", "--kubeconfig"]).arg(kubeconfig).args(args))
}

pub(crate) fn import(kubeconfig: &Path, backup: &str, args: &[&str]) -> Output {
    let directory = TempDir::new().unwrap();
    let file = directory.path().join("backup.yaml");
    fs::write(&file, backup).unwrap();
    let mut command = opsdeck(&["import", "--kubeconfig"]);
    run(command.arg(kubeconfig).arg("-f").arg(file).args(args))
}

fn items(backup: &Output) -> BTreeMap<Address, Value> {
    assert_eq!(backup.code, 0, "{}", backup.stderr);
    let objects = manifest::read(backup.stdout.as_bytes()).unwrap().into_iter();
    objects.map(|(_, object)| (address_of(&object), object)).collect()
}

/// Replaces the UIDs of owners by whether they are right, and removes what a cluster assigns.
fn comparable(backup: &Output) -> BTreeMap<Address, Value> {
    let mut all = items(backup);
    let uids: Vec<_> = all.values().map(|object| object["metadata"]["uid"].clone()).collect();
    for object in all.values_mut() {
        let metadata = &mut object["metadata"];
        metadata["uid"].take();
        metadata["annotations"]["opsdeck.io/notifications"].take();
        metadata["annotations"]["opsdeck.io/records-signature"].take();
        for owner in metadata["ownerReferences"].as_array_mut().into_iter().flatten() {
            owner["uid"] = uids.contains(&owner["uid"]).into();
        }
    }
    all
}

async fn fill(cluster: &TestCluster) {
    let mut samples = sample::objects(Timestamp::now());
    // The policies name receivers that do not exist.
    samples.retain(|object| object["apiVersion"] == API_VERSION && object["kind"] != "NotificationPolicy");
    let event = samples
        .iter()
        .find(|object| object["kind"] == "AuditEvent")
        .unwrap()
        .clone();
    samples.extend((0..EVENTS).map(|number| {
        let mut event = event.clone();
        event["metadata"]["name"] = format!("audit-copy-{number}").into();
        event
    }));
    // A restore ends the plans that would run.
    let running = ["Pending", "Executing", "Verifying"].map(Value::from);
    samples.retain(|object| object["kind"] != "RemediationPlan" || !running.contains(&object["status"]["state"]));
    cluster.create_objects(samples.clone()).await;
    let client = cluster.client(ADMIN).await;
    for insight in samples.iter().filter(|object| object["kind"] == "AIInsight") {
        let (at, name) = (
            address_of(insight),
            insight["spec"]["issueRef"]["name"].as_str().unwrap(),
        );
        let api = |kind| objects(&client, kind, Some(&at.namespace));
        let uid = api(Kind::Issue).get(name).await.unwrap().metadata.uid;
        let owner = json!({"apiVersion": API_VERSION, "kind": "Issue", "name": name, "uid": uid, "controller": true});
        let patch = Patch::Merge(json!({"metadata": {"ownerReferences": [owner]}}));
        api(at.kind)
            .patch(&at.name, &PatchParams::default(), &patch)
            .await
            .unwrap();
    }
}

fn responses(server: &TestServer) -> Vec<Value> {
    let response = |path: &str| {
        let mut response = server.get(&format!("/api/v1/{path}?pageSize=100"));
        assert_eq!(response.status, 200, "{path}: {response:?}");
        // The samples' records of notifications are unsigned, so a server that signs ignores them.
        for item in response.body["items"].as_array_mut().into_iter().flatten() {
            item.as_object_mut().unwrap().remove("paged");
        }
        json!([
            path,
            response.body["items"].take(),
            response.body["metadata"]["totalCount"].take()
        ])
    };
    PATHS.map(response).into()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: starts several API servers"]
async fn restored_cluster_equals_original() {
    let (source, target) = tokio::join!(TestCluster::start(), TestCluster::start());
    source.install_crds(|_| true).await;
    fill(&source).await;
    let (from, to) = (source.kubeconfig(ADMIN), target.kubeconfig(ADMIN));
    let backup = export(&from, &[]);
    let count = items(&backup).len();
    assert!(count > EVENTS, "{count}");

    let refused = import(&to, &backup.stdout, &[]);
    assert!(
        refused.code == 1 && refused.stderr.contains("opsdeck crds"),
        "{refused:?}"
    );
    target.install_crds(|_| true).await;
    target.create_namespace(NAMESPACE).await;
    let slack = Receiver::start(Vendor::SlackWebhook);
    let url = slack.url();
    let args = [
        "--controllers=notifications",
        "--allowed-networks=127.0.0.1",
        "--rate-limit-key=1000000",
        "--slack-webhook-url",
        &url,
    ];
    let restored = TestServer::start_replica_with(&to, "target", &args).await;
    restored.wait_until_ready().await;

    let summary = format!("{count} created, 0 already there, 0 in conflict, 0 rejected, 0 skipped");
    let planned = import(&to, &backup.stdout, &["--dry-run"]);
    assert_eq!(planned.stdout, format!("{summary} (dry run)\n"), "{planned:?}");
    assert_eq!(items(&export(&to, &[])).len(), 0);
    let imported = import(&to, &backup.stdout, &[]);
    assert_eq!(imported.stdout, format!("{summary}\n"), "{imported:?}");

    let (expected, actual) = (comparable(&backup), comparable(&export(&to, &["-o", "json"])));
    assert!(
        json!(Vec::from_iter(expected.values()))
            .to_string()
            .contains("\"uid\":true")
    );
    assert_eq!(actual.len(), count);
    for (address, object) in &expected {
        assert_eq!(&actual[address], object, "{address}");
    }
    let original = TestServer::start_replica_with(&from, "source", &["--controllers=none"]).await;
    original.wait_until_ready().await;
    for (actual, expected) in responses(&restored).iter().zip(responses(&original)) {
        assert_eq!(*actual, expected);
    }

    put(&target.client(ADMIN).await, &address(Kind::Issue, "new"), issue()).await;
    wait_until("the new incident is sent", async || !slack.requests().is_empty()).await;
    let requests = slack.requests();
    assert!(
        requests.len() == 1 && requests[0].json.to_string().contains("cart is slow"),
        "{requests:?}"
    );
    let repeated = import(&to, &backup.stdout, &[]).stdout;
    assert!(
        repeated.starts_with(&format!("0 created, {count} already there")),
        "{repeated}"
    );
}

fn incident(name: &str, state: &str) -> Value {
    let mut incident = issue();
    address(Kind::Issue, name).apply_to(&mut incident);
    incident["metadata"]["creationTimestamp"] = "2020-01-02T03:04:05Z".into();
    incident["metadata"]["finalizers"] = json!([FINALIZER]);
    incident["status"] = json!({"state": state, "remediationAttempts": 0, "maxRemediationAttempts": 0});
    incident
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: runs many commands"]
async fn failed_runs_are_reported_and_repeatable() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let (admin, limited) = (cluster.kubeconfig(ADMIN), cluster.kubeconfig(OPSDECK));
    let shell = |script: &str| assert_eq!(run(&mut cluster.shell(script)).code, 0, "{script}");
    let client = cluster.client(ADMIN).await;
    let backup = json!([incident("old", "Resolved")]).to_string();

    // Only a flag selects the cluster.
    let directory = TempDir::new().unwrap();
    fs::write(directory.path().join("backup.json"), &backup).unwrap();
    let mut embedded = opsdeck(&["import", "-f", "backup.json", "--data-dir", "data"]);
    embedded.env("KUBECONFIG", &admin).env("OPSDECK_SOURCE", "kubernetes");
    assert_eq!(run(embedded.current_dir(&directory)).code, 0);
    assert_eq!(items(&export(&admin, &[])).len(), 0);
    assert_eq!(run(embedded.arg("--dry-run")).code, 64);
    let backup = run(opsdeck(&["export", "--data-dir", "data"]).current_dir(&directory)).stdout;

    // Without the right to write the status, the import stops after the creation.
    shell(
        "kubectl create clusterrole creator --verb list,create --resource issues,aiinsights
         kubectl create clusterrolebinding creator --clusterrole creator --user opsdeck",
    );
    let issues = objects(&cluster.client(OPSDECK).await, Kind::Issue, None);
    wait_until("the role is bound", async || {
        issues.list(&ListParams::default()).await.is_ok()
    })
    .await;
    let partial = export(&limited, &[]);
    assert!(
        partial.code == 1 && partial.stderr.contains("cannot list anomalies"),
        "{partial:?}"
    );
    assert!(manifest::read(partial.stdout.as_bytes()).is_err());
    let stopped = import(&limited, &backup, &[]);
    assert!(
        stopped.code == 1 && stopped.stderr.contains("Repeat the import"),
        "{stopped:?}"
    );
    assert!(export(&admin, &[]).stderr.contains("Issue shop/old has not finished"));
    put(&client, &address(Kind::Issue, "taken"), issue()).await;
    let server = TestServer::start_replica_with(&admin, "one", &["--controllers=none"]).await;
    server.wait_until_ready().await;
    assert_eq!(server.get("/api/v1/incidents/old").status, 404);

    assert!(import(&admin, &backup, &[]).stdout.starts_with("1 created"));
    let is_restored = |spec: &Value| spec["state"] == "Resolved" && spec["creationTimestamp"] == "2020-01-02T03:04:05Z";
    (server.wait_until("/api/v1/incidents/old", |response| is_restored(&response.body["spec"]))).await;

    let others = json!([incident("taken", "Resolved"), incident("invalid", "Asleep")]).to_string();
    let mixed = import(&admin, &others, &[]);
    let summary = "0 created, 0 already there, 1 in conflict, 1 rejected, 0 skipped\n";
    assert_eq!((mixed.code, mixed.stdout.as_str()), (1, summary), "{mixed:?}");
    let stored = items(&export(&admin, &["-n", "shop"]));
    assert_eq!(stored.len(), 2);
    assert_eq!(stored[&address(Kind::Issue, "taken")].get("status"), None);
    let metadata = &stored[&address(Kind::Issue, "old")]["metadata"];
    assert_eq!(metadata["finalizers"], json!([FINALIZER]));
    let mistyped = export(&admin, &["-n", "shpo"]);
    assert_eq!(items(&mistyped).len(), 0);
    assert!(mistyped.stderr.contains("namespace shpo is missing"), "{mistyped:?}");

    let now = format!("{:.6}", Timestamp::now());
    let spec = json!({"holderIdentity": "operator", "leaseDurationSeconds": 600, "renewTime": now});
    let metadata = json!({"name": "chatcli-operator-lock"});
    let lease = json!({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata, "spec": spec});
    shell(&format!("echo '{lease}' | kubectl create -f -"));
    let refused = import(&admin, &backup, &[]);
    assert!(
        refused.code == 1 && refused.stderr.contains("Scale it to zero"),
        "{refused:?}"
    );
}
